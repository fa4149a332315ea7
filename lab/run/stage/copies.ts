/**
 * Asks the members which sessions they hold a copy of. Each member reads its own memory, without waiting for other
 * members.
 */
import type { LabHypervisor } from '../../hosts/hypervisor.ts';

const SWITCH_PORT = 9090;
const DEADLINE_MS = 15_000;
/** The last line of a response. A response without it was truncated. */
const END = 'end';

const ASK = `exec 5<>/dev/tcp/127.0.0.1/${SWITCH_PORT}
  printf 'GET /copies HTTP/1.0\\r\\n\\r\\n' >&5
  while IFS= read -r line; do echo "$line"; [[ $line == ${END} ]] && break; done <&5`;

const SESSION = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** @returns session ids. @throws Error when a member does not respond, which must not be read as "no copies". */
export const copiesOn = async (
  hypervisor: Pick<LabHypervisor, 'exec'>,
  instanceIds: readonly string[],
): Promise<ReadonlySet<string>> => {
  const told = await Promise.all(
    instanceIds.map(async (instanceId) => {
      const signal = AbortSignal.timeout(DEADLINE_MS);
      const { stdout, stderr } = await hypervisor.exec(instanceId, ASK, signal);
      const lines = stdout.split('\n').map((line) => line.trim());
      if (!lines.includes(END)) throw new Error(`${instanceId} tells no copies: ${stdout}${stderr}`);
      return lines.filter((line) => SESSION.test(line));
    }),
  );
  return new Set(told.flat());
};
