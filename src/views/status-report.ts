/** The machine-readable form of `status`, and its verdict. */

import { confirmedImpacts, impactOf } from '../core/alerting/impact.ts';
import { clusterHasQuorum } from '../core/model/diagnosis.ts';
import { oppositeGroup } from '../core/model/observed/identity.ts';
import { activeGroupState, evictionsOf, type State } from '../core/model/state.ts';
import type { ClusterCondition } from '../core/model/stored/group.ts';
import { awaitsTermination, remediationsOf } from '../core/operations.ts';
import { canaryCaveat, keptWords } from './caveats.ts';
import { isStale, type Status } from './status.ts';
import { type Verdict, verdictOfCluster } from './verdict.ts';

/** An open impact or remediation makes the verdict `unhealthy`, whatever the members report. */
export const statusVerdict = (told: Status): Verdict => {
  if (told.state === null || isStale(told)) return 'unknown';
  const { state, nowMs } = told;
  const { summary } = state;
  const verdict = isOnlyDraining(state) ? 'fine' : verdictOfCluster(activeGroupState(state).cluster);
  const impacts = confirmedImpacts(summary?.impacts ?? [], nowMs);
  const hasImpact =
    impacts.some(({ kind }) => kind !== 'blind') ||
    (impactOf(summary, 'quorum') !== undefined && impactOf(summary, 'blind') === undefined);
  const isBusy = remediationsOf(state).some((each) => !(awaitsTermination(each) && isOnlyDraining(state)));
  return hasImpact || (verdict === 'fine' && isBusy) ? 'unhealthy' : verdict;
};

/** Every expected member is healthy, and every other instance was evicted and only waits for its termination. */
const isOnlyDraining = (state: State): boolean => {
  const { cluster, seats, nodes } = activeGroupState(state);
  const evictions = evictionsOf(state);
  const isHealthy = (id: string | null): boolean => nodes[id ?? '']?.condition === 'Healthy';
  return (
    clusterHasQuorum({ condition: cluster }) &&
    evictions.length > 0 &&
    evictions.every(({ evictedAtMs }) => evictedAtMs !== null) &&
    seats.every(({ instanceId }) => isHealthy(instanceId)) &&
    Object.keys(nodes).every((id) => isHealthy(id) || evictions.some(({ instanceId }) => instanceId === id))
  );
};

/** The limitations of the last tick. */
export const statusCaveats = ({
  state,
  nowMs,
  unwatched = [],
}: Pick<Status, 'state' | 'nowMs' | 'unwatched'>): readonly string[] => {
  const mute = state === null ? null : canaryCaveat(activeGroupState(state));
  return [...(mute === null ? [] : [mute]), ...unwatched, ...keptWords(state?.summary, nowMs)];
};

/** The failover record, with the known state of its target group. */
const failoverOf = (state: State | null) => {
  if (state === null || state.failover === null) return null;
  const other = state.sides[oppositeGroup(state.active)];
  // Scripts read these three fields in every phase; the state has them only during a rollback.
  const always = {
    undoneFor: null,
    abortedFor: null,
    isSwitchAsked: state.failover.phase === 'switch',
  };
  return { ...always, ...state.failover, side: other.lastTickMs === 0 ? null : other };
};

export const statusReport = (told: Status) => {
  const { fleet, nowMs, state, pause, lease, orders } = told;
  const side = state === null ? null : activeGroupState(state);
  const evictions = state === null ? [] : evictionsOf(state);
  return {
    fleet,
    verdict: statusVerdict(told),
    nowMs,
    lastTickMs: side?.lastTickMs ?? null,
    isStale: isStale(told),
    cluster:
      side === null
        ? null
        : {
            condition: side.cluster,
            sinceMs: side.clusterSinceMs,
            because: state?.summary?.because ?? null,
          },
    mode: state?.summary?.mode ?? null,
    holds: state?.summary?.holds ?? [],
    impacts: state?.summary?.impacts ?? [],
    counts: state?.summary?.counts ?? null,
    countsRead: state?.summary?.countsRead ?? null,
    kept: state?.summary?.kept ?? [],
    fills: state?.summary?.fills ?? [],
    suspects: state?.summary?.suspects ?? [],
    nodes: Object.entries(side?.nodes ?? {}).map(([instanceId, node]) => ({
      instanceId,
      address: node.address,
      condition: node.condition,
      sinceMs: node.conditionSinceMs,
    })),
    seats: side?.seats ?? [],
    inFlight: evictions.at(-1) ?? null,
    evictions,
    retirement: state?.retirement ?? null,
    restarts: state?.restarts ?? [],
    deregistered: (state?.aside ?? []).filter(({ isOut }) => isOut).map(({ instanceId }) => instanceId),
    active: state?.active ?? null,
    failover: failoverOf(state),
    retained: state?.retained ?? null,
    ...(state?.following && { following: state.following }),
    vault: state?.vault ?? null,
    fences: state?.fences ?? [],
    orders,
    pause,
    lease,
    caveats: statusCaveats(told),
  };
};

/**
 * The sort key for a list of fleets: lower values need more attention.
 * @param status `null`: the status cannot be read
 */
export const severityOf = (told: Status | null): number => {
  if (told === null || told.state === null || isStale(told)) return UNTOLD;
  const rank = WORST_FIRST.indexOf(activeGroupState(told.state).cluster);
  return rank < 0 ? UNTOLD : rank;
};

const WORST_FIRST: readonly ClusterCondition[] = [
  'Down',
  'QuorumLost',
  'Split',
  'Blind',
  'Unknown',
  'Degraded',
  'Forming',
  'Quorate',
];
const UNTOLD = WORST_FIRST.indexOf('Blind');
