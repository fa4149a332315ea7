/** Whether SSM confirmed a kill too late for a restart, by the emulator's own times. Pure. */
import type { Invocation } from '../aws/ssm/ssm-command.ts';

/**
 * The documented default of `fenceAfter`. If a kill is not confirmed within this time, the member is fenced, and then
 * replaced instead of restarted.
 */
export const FENCE_AFTER_MS = 4_000;

type Timed = Pick<Invocation, 'instanceId' | 'document' | 'requestedAtMs' | 'endedAtMs'>;

/**
 * Returns the time from the victim's last kill command until its result, or `null` if the result came within
 * `FENCE_AFTER_MS` or never came.
 */
export const slowKillMsOf = (invocations: readonly Timed[], victim: string): number | null => {
  const kill = invocations.findLast(
    ({ instanceId, document }) => instanceId === victim && document.endsWith('kill-member'),
  );
  if (kill?.endedAtMs == null) return null;
  const tookMs = kill.endedAtMs - kill.requestedAtMs;
  return tookMs > FENCE_AFTER_MS ? tookMs : null;
};
