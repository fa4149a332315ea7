/** What a fault cost the users, over the whole run. Pure. */
import type { Call, Census, Session } from '../traffic/clients/call.ts';
import { mitigatedAt } from './mitigation.ts';
import type { ScenarioResult } from './result.ts';

/**
 * An outage that is still open at the end of the run counts as unmitigated only if it has lasted this long. This
 * excludes a single stray timeout.
 */
const LASTING_MS = 10_000;

/**
 * Adds up all outages, each from its first failed request until its mitigation. Measuring only to the first mitigation
 * would miss failures that come later, for example from a slow leak or a cluster merge.
 * @returns `null` when requests still failed at the end
 */
const outageMsOf = (calls: readonly Call[], faultAtMs: number, endMs: number): number | null => {
  let totalMs = 0;
  let calmSinceMs = faultAtMs;
  for (const call of calls.filter(({ failed }) => failed).sort((a, b) => a.startMs - b.startMs)) {
    if (call.startMs + call.durationMs < calmSinceMs) continue;
    const fromMs = Math.max(call.startMs, faultAtMs);
    const untilMs = mitigatedAt(calls, fromMs, endMs);
    if (untilMs === null) {
      return endMs - fromMs >= LASTING_MS ? null : totalMs + Math.max(0, endMs - fromMs);
    }
    totalMs += untilMs - fromMs;
    calmSinceMs = untilMs;
  }
  return totalMs;
};

const usersOf = (sessions: readonly Session[]): ReadonlySet<number> => new Set(sessions.map(({ user }) => user));

export const impactOf = (
  calls: readonly Call[],
  { sessions, unreachable }: Census,
  faultAtMs: number,
  endMs: number,
): NonNullable<ScenarioResult['impact']> => {
  const loggedOut = usersOf(sessions.filter(({ end }) => end?.how === 'forced'));
  const lockedOut = sessions.filter(({ id, user }) => unreachable.includes(id) && !loggedOut.has(user));
  const lastFailureMs = calls.reduce((last, call) => (call.failed ? Math.max(last, call.startMs) : last), faultAtMs);
  return {
    outageMs: outageMsOf(calls, faultAtMs, endMs),
    calmMs: Math.max(0, Math.round(endMs - lastFailureMs)),
    failed: calls.filter((call) => call.failed && call.startMs + call.durationMs >= faultAtMs).length,
    loggedOut: loggedOut.size,
    lockedOut: usersOf(lockedOut).size,
  };
};
