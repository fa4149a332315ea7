/** Counts how often traffic switched between groups, from the users' own requests. Pure. */
import type { Call } from '../traffic/clients/call.ts';

/**
 * Counts the traffic switches (flips) between groups. Requests in flight during a switch may complete in the old group,
 * so a flip counts only when a request began after a request in the previous group had ended. A clean switch counts
 * once; users who alternate between two clusters cause many flips.
 * @param sideOf the group of a server, by its address; `null`: neither group
 */
export const flipsOf = (calls: readonly Call[], sideOf: (address: string) => string | null): number => {
  const served = calls
    .filter(({ failed }) => !failed)
    .flatMap((call) => {
      const side = call.servedBy === null ? null : sideOf(call.servedBy);
      return side === null ? [] : [{ side, startMs: call.startMs, endMs: call.startMs + call.durationMs }];
    })
    .toSorted((a, b) => a.endMs - b.endMs);
  let [current] = served;
  let flips = 0;
  for (const call of served) {
    if (current === undefined || call.side === current.side) continue;
    if (call.startMs <= current.endMs) continue;
    current = call;
    flips += 1;
  }
  return flips;
};
