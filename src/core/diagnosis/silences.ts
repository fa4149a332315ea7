/**
 * Records silences: periods in which a member did not answer and then recovered by itself, such as GC pauses. `quorate
 * audit` bases its advice on this record, and alerting/repeated-silences.ts its message.
 */
import type { Diagnosed } from '../model/actions.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Silences } from '../model/stored/restart.ts';

const KEPT_MS = 30 * 86_400_000;
const RECENT_MS = 600_000;
const GAP_MS = 3_600_000;
/**
 * Silences are recorded only if the tick interval is at most this long. Less frequent probes would miss silences of a
 * few seconds, which are the ones of interest.
 */
const TICK_MAX_MS = 5_000;
/** The maximum number of silences in each stored list, to limit the size of the fleet's state row. */
const ENTRIES_MAX = 6;

export const withSilences = (diagnosed: Diagnosed, before: State): Diagnosed => {
  const { policy, observation } = diagnosed;
  const { silences: known, ...state } = diagnosed.state;
  const { nowMs, startedAtMs } = observation;
  if (policy.tickEveryMs > TICK_MAX_MS) return { ...diagnosed, state };
  const { nodes: earlier, lastTickMs } = activeGroupState(before);
  const ended = Object.entries(activeGroupState(state).nodes).flatMap(([instanceId, node]) => {
    const { failingSinceMs = null, streaks = {}, uuid, hasWorked } = earlier[instanceId] ?? {};
    // Only streaks of pure timeouts count, without wrong answers or stalls. That includes a host that no prober
    // reached: the cause may have been the network, but a short tolerance must outlast such faults too.
    const wasSilent = Object.values(streaks).every(
      ({ faultSinceMs, stall }) => faultSinceMs === null && stall === undefined,
    );
    const isBack = hasWorked === true && node.worksSinceMs !== null && node.uuid === uuid;
    // A member that served its peers meanwhile was only hidden from the probers.
    const wasHidden =
      Object.values(streaks).every(({ reached }) => !reached) &&
      before.summary?.signs?.some(({ instanceIds }) => instanceIds.includes(instanceId)) !== true;
    if (failingSinceMs === null || !wasSilent || wasHidden || !isBack) return [];
    const lastedMs = Math.round(startedAtMs - failingSinceMs);
    const isConfirmed = Object.values(streaks).filter(({ reached }) => reached).length > 1;
    return [{ instanceId, endedAtMs: nowMs, lastedMs, ...(isConfirmed && { isConfirmed }) }];
  });
  const within = (list: Silences['recent'] = [], ms: number): Silences['recent'] => [
    ...list.filter(({ endedAtMs }) => nowMs - endedAtMs < ms),
    ...ended,
  ];
  const longest = within(known?.longest, KEPT_MS).filter((each, at, all) =>
    all.slice(at + 1).every(({ lastedMs }) => lastedMs < each.lastedMs),
  );
  const silences = {
    watchedSinceMs: known === undefined || nowMs - lastTickMs > GAP_MS ? nowMs : known.watchedSinceMs,
    longest: longest
      .filter((_, at) => at < ENTRIES_MAX - 1 || at === longest.length - 1)
      .map(({ instanceId, endedAtMs, lastedMs }) => ({ instanceId, endedAtMs, lastedMs })),
    recent: within(known?.recent, RECENT_MS).slice(-ENTRIES_MAX),
  };
  return { ...diagnosed, state: { ...state, silences } };
};
