/** When the sessions of a run were lost. Pure. */
import type { Session } from '../traffic/clients/call.ts';

/** A response that was on its way can arrive this long after its member left: the users' timeout. */
const IN_FLIGHT_MS = 2_000;

/**
 * A user finds out only at the next response, which can be minutes later, and a message that denies the loss meanwhile is already wrong.
 * So a session counts as lost when the last member left between its last use and the forced logout; if none did, at the logout.
 * @param departuresAtMs when members left the cluster
 * @returns each moment once, in order
 */
export const lossMoments = (sessions: readonly Session[], departuresAtMs: readonly number[]): readonly number[] => {
  const moments = sessions.flatMap(({ lastOkMs, end }) => {
    if (end?.how !== 'forced') return [];
    const causes = departuresAtMs.filter((atMs) => atMs >= lastOkMs - IN_FLIGHT_MS && atMs <= end.atMs);
    return [causes.length === 0 ? end.atMs : Math.max(...causes)];
  });
  return [...new Set(moments)].toSorted((a, b) => a - b);
};
