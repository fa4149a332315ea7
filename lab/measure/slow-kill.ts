/** Whether SSM confirmed a kill too late for a restart, by the emulator's own times. Pure. */
import type { Invocation } from '../aws/ssm/ssm-command.ts';

/** The manual's default of `fenceAfter`. A member that is fenced is replaced, and not restarted. */
export const FENCE_AFTER_MS = 4_000;

type Timed = Pick<Invocation, 'instanceId' | 'document' | 'requestedAtMs' | 'endedAtMs'>;

/** The time from the victim's last kill command until its result. `null`: it was in time, or has no result to measure. */
export const slowKillMsOf = (invocations: readonly Timed[], victim: string): number | null => {
  const kill = invocations.findLast(
    ({ instanceId, document }) => instanceId === victim && document.endsWith('kill-member'),
  );
  if (kill?.endedAtMs == null) return null;
  const tookMs = kill.endedAtMs - kill.requestedAtMs;
  return tookMs > FENCE_AFTER_MS ? tookMs : null;
};
