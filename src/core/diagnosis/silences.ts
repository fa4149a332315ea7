/** Keeps the fleet's own record of silences that ended by themselves. `audit` derives its advice from it, and the early drain its damping. */
import type { Diagnosed } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Silences } from '../model/stored/restart.ts';

const KEPT_MS = 30 * 86_400_000;
const RECENT_MS = 600_000;
const GAP_MS = 3_600_000;
/** Slower ticks miss the pauses that matter. */
const TICK_MAX_MS = 5_000;
/** Bounds the size of the row. */
const ENTRIES_MAX = 6;

export const withSilences = (before: State, diagnosed: Diagnosed): Diagnosed => {
  const { policy, observation } = diagnosed;
  const { silences: known, ...state } = diagnosed.state;
  const { nowMs, startedAtMs } = observation;
  if (policy.tickEveryMs > TICK_MAX_MS) return { ...diagnosed, state };
  const { nodes: earlier, lastTickMs } = activeGroupState(before);
  const ended = Object.entries(activeGroupState(state).nodes).flatMap(([instanceId, node]) => {
    const { failingSinceMs = null, streaks = {}, uuid, hasWorked } = earlier[instanceId] ?? {};
    // A host that no prober reached may have been a fault of the network, which a short tolerance must survive too.
    const wasSilent = Object.values(streaks).every(
      ({ faultSinceMs, stall }) => faultSinceMs === null && stall === undefined,
    );
    const isBack = hasWorked === true && node.worksSinceMs !== null && node.uuid === uuid;
    return failingSinceMs !== null && wasSilent && isBack
      ? [{ instanceId, endedAtMs: nowMs, lastedMs: Math.round(startedAtMs - failingSinceMs) }]
      : [];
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
    longest: longest.filter((_, at) => at < ENTRIES_MAX - 1 || at === longest.length - 1),
    recent: within(known?.recent, RECENT_MS).slice(-ENTRIES_MAX),
  };
  return { ...diagnosed, state: { ...state, silences } };
};

export const recentSilencesOf = ({ silences }: State, instanceId: InstanceId): number =>
  (silences?.recent ?? []).filter((each) => each.instanceId === instanceId).length;
