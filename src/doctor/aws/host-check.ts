/** Runs the read-only document `check-host`, and measures when it was sent and answered. */

import { slicesOf } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { memberParameters } from '../../aws/ssm/member-parameters.ts';
import { outputOf, runDocument } from '../../aws/ssm/run-document.ts';
import type { Clock } from '../../controller/ports.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';

export interface HostReply {
  readonly instanceId: InstanceId;
  /** Empty if the script has not ended. */
  readonly output: string;
  /** SSM's status of the command on this host. */
  readonly status: string;
  readonly sentAtMs: number;
  readonly repliedAtMs: number;
}

/** SSM's limit of instances per command. */
const HOSTS_AT_ONCE = 50;

/**
 * The number of SSM commands over which the hosts are spread. Ideally each host gets its own, as with a real kill,
 * because SSM delivers a shared command in waves and so distorts the measured delay. The number is limited because each
 * command is polled once a second, and SSM limits the request rate.
 */
const COMMANDS_MAX = 5;

const hostsPerCommand = (hosts: number): number =>
  Math.min(HOSTS_AT_ONCE, Math.max(1, Math.ceil(hosts / COMMANDS_MAX)));

/** Waits until all hosts have answered or `signal` aborts. @throws QuorateError */
export const checkHosts = async (
  { clients, settings, fleet }: FleetParts,
  ids: readonly InstanceId[],
  clock: Pick<Clock, 'nowMs'>,
  signal: AbortSignal,
): Promise<readonly HostReply[]> => {
  if (signal.aborted) return [];
  const replies = slicesOf(ids, hostsPerCommand(ids.length)).map(async (hosts) => {
    const sentAtMs = clock.nowMs();
    const invocations = await runDocument(clients.retried.ssm, {
      document: `${settings.documents}-check-host`,
      hosts,
      comment: `quorate ${fleet.name} doctor`,
      parameters: { Hosts: hosts.join(','), ...memberParameters(fleet.member) },
      signal,
    });
    const repliedAtMs = clock.nowMs();
    return hosts.map((instanceId) => {
      const found = invocations.find(({ InstanceId: id }) => id === instanceId);
      const status = found?.StatusDetails ?? found?.Status ?? 'Pending';
      const output = found === undefined ? '' : outputOf(found);
      return { instanceId, output, status, sentAtMs, repliedAtMs };
    });
  });
  return (await Promise.all(replies)).flat();
};
