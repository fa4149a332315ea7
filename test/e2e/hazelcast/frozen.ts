/** A prober in its own process, which can be frozen as Lambda freezes an environment between rounds. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';

const PROBER_SCRIPT = fileURLToPath(new URL('./prober-process.ts', import.meta.url));
const ROUND_TIMEOUT_MS = 30_000;

export interface FreezableProber {
  /** Runs one round, and returns the canary results of all members in order. */
  readonly look: () => Promise<string>;
  readonly freeze: (ms: number) => Promise<void>;
  readonly stop: () => void;
}

export const startFreezableProber = async (
  version: string,
  members: readonly InstanceRef[],
): Promise<FreezableProber> => {
  const targets = members.map(({ instanceId, address }) => ({ instanceId, address }));
  const args = [PROBER_SCRIPT, version, JSON.stringify(targets)];
  // The child exits when its standard input closes, which happens when this process ends.
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdout.setEncoding('utf8');
  await once(child, 'spawn');
  return {
    look: async () => {
      const line = once(child.stdout, 'data', { signal: AbortSignal.timeout(ROUND_TIMEOUT_MS) });
      child.stdin.write('look\n');
      const [text] = (await line) as [string];
      return text.trim();
    },
    freeze: async (ms) => {
      child.kill('SIGSTOP');
      await new Promise((resolve) => setTimeout(resolve, ms));
      child.kill('SIGCONT');
    },
    stop: () => void child.kill('SIGKILL'),
  };
};
