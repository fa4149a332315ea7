/** When the sessions of a run were lost. Pure. */
import type { Session } from '../traffic/clients/call.ts';

/**
 * A response in flight can arrive this long after its member left the cluster. The value is the users' request timeout.
 */
const IN_FLIGHT_MS = 2_000;

/**
 * Estimates when sessions were lost. A loss is dated to the last departure of a member between the session's last use
 * and its forced logout, or to the logout if no member left. The logout alone can be minutes late, and a message that
 * denies the loss in between is already wrong.
 * @param departuresAtMs when members left the cluster
 * @param blackoutsAtMs when the last running member ended. No session outlives that, whatever the lists show later.
 * @returns each moment once, in order
 */
export const lossMoments = (
  sessions: readonly Session[],
  departuresAtMs: readonly number[],
  blackoutsAtMs: readonly number[] = [],
): readonly number[] => {
  const moments = sessions.flatMap(({ lastOkMs, end }) => {
    if (end?.how !== 'forced') return [];
    const isPossibleCause = (atMs: number): boolean => atMs >= lastOkMs - IN_FLIGHT_MS && atMs <= end.atMs;
    const causes = departuresAtMs.filter(isPossibleCause);
    const estimateMs = causes.length === 0 ? end.atMs : Math.max(...causes);
    return [Math.min(estimateMs, ...blackoutsAtMs.filter(isPossibleCause))];
  });
  return [...new Set(moments)].toSorted((a, b) => a - b);
};
