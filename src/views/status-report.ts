/** The machine-readable form of `status`, and its verdict. */

import { confirmedImpacts, impactOf, isOutage } from '../core/alerting/impact.ts';
import { isFailureAhead } from '../core/alerting/member-problems.ts';
import { backupSyncOf } from '../core/diagnosis/backup-sync.ts';
import { knownBackupCountOf } from '../core/model/backup-count.ts';
import { clusterHasQuorum } from '../core/model/diagnosis.ts';
import { oppositeGroup } from '../core/model/observed/identity.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import type { ClusterCondition } from '../core/model/stored/group.ts';
import { isConfirmedOut } from '../core/model/stored/reversible-changes.ts';
import { awaitsTermination, remediationsOf } from '../core/operations.ts';
import { usersClaimOf } from '../text/claims.ts';
import { canaryCaveat, describeProtectedInstances } from './caveats.ts';
import { copiesOf } from './copies.ts';
import { majorityRestartOf } from './majority-restart.ts';
import { quarantineViewsOf } from './quarantine.ts';
import { readinessOf } from './readiness.ts';
import { remediesOf } from './remedies.ts';
import { type FleetStatus, isStale } from './status.ts';
import { type ReportVerdict, verdictOfCluster } from './verdict.ts';

/**
 * The verdict of `status`. It is `unhealthy` while a confirmed problem (an impact) persists or a remediation is in
 * progress, even if every member is healthy.
 */
export const statusVerdict = (status: FleetStatus): ReportVerdict => {
  if (status.state === null || isStale(status)) return 'unknown';
  const { state, nowMs } = status;
  const verdict = isOnlyDraining(state) ? 'fine' : verdictOfCluster(activeGroupState(state).cluster);
  const isBusy = remediationsOf(state).some((each) => !(awaitsTermination(each) && isOnlyDraining(state)));
  // The text says that requests fail before a message is due, and the exit code must agree with it.
  const isFailing = ['failing', 'bypassed'].includes(usersClaimOf(state.summary).state);
  return hasImpact(state, nowMs) || (verdict === 'fine' && (isBusy || isFailing || isFailureAhead(state)))
    ? 'unhealthy'
    : verdict;
};

/** Whether the controller knows of something that hurts users or endangers their data. */
export const hasImpact = ({ summary }: State, nowMs: number): boolean => {
  const impacts = confirmedImpacts(summary?.impacts ?? [], nowMs);
  // A deployment may wait for this verdict before it restarts the next member.
  const isBetweenRestarts = summary?.outage?.isRolling === true && summary.signs === undefined;
  return (
    impacts.some((each) => each.kind !== 'blind' && !(isBetweenRestarts && isOutage(each))) ||
    (impactOf(summary, 'quorum') !== undefined && impactOf(summary, 'blind') === undefined)
  );
};

/** Every expected member is healthy, and every other instance was evicted and only waits for its termination. */
const isOnlyDraining = (state: State): boolean => {
  const { cluster, seats, nodes } = activeGroupState(state);
  const evictions = state.evictions;
  const isHealthy = (id: string | null): boolean => nodes[id ?? '']?.condition === 'Healthy';
  return (
    clusterHasQuorum({ condition: cluster }) &&
    evictions.length > 0 &&
    evictions.every(({ evictedAtMs }) => evictedAtMs !== null) &&
    seats.every(({ instanceId }) => isHealthy(instanceId)) &&
    Object.keys(nodes).every((id) => isHealthy(id) || evictions.some(({ instanceId }) => instanceId === id))
  );
};

/** Warnings about what Quorate could not detect or act on at the last tick. */
export const statusCaveats = ({
  state,
  nowMs,
  unwatched = [],
}: Pick<FleetStatus, 'state' | 'nowMs' | 'unwatched'>): readonly string[] => {
  const canaryWarning = state === null ? null : canaryCaveat(activeGroupState(state));
  return [
    ...(canaryWarning === null ? [] : [canaryWarning]),
    ...unwatched,
    ...describeProtectedInstances(state?.summary, nowMs),
  ];
};

/** The failover record, with the known state of its target group. */
const failoverOf = (state: State | null) => {
  if (state === null || state.failover === null) return null;
  const other = state.sides[oppositeGroup(state.active)];
  return { ...state.failover, side: other.lastTickMs === 0 ? null : other };
};

export const statusReport = (status: FleetStatus) => {
  const { fleet, nowMs, state, pause, lease, orders } = status;
  const group = state === null ? null : activeGroupState(state);
  const evictions = state === null ? [] : state.evictions;
  const verdict = statusVerdict(status);
  return {
    fleet,
    verdict,
    readiness: readinessOf(status, verdict),
    nowMs,
    lastTickMs: group?.lastTickMs ?? null,
    isStale: isStale(status),
    cluster:
      group === null
        ? null
        : {
            condition: group.cluster,
            sinceMs: group.clusterSinceMs,
            because: state?.summary?.because ?? null,
          },
    mode: state?.summary?.mode ?? null,
    holds: state?.summary?.holds ?? [],
    impacts: state?.summary?.impacts ?? [],
    counts: state?.summary?.counts ?? null,
    countsRead: state?.summary?.countsRead ?? null,
    kept: state?.summary?.kept ?? [],
    fills: state?.summary?.fills ?? [],
    degrading: state?.summary?.degrading ?? [],
    suspects: state?.summary?.suspects ?? [],
    nodes: Object.entries(group?.nodes ?? {}).map(([instanceId, member]) => ({
      instanceId,
      address: member.address,
      zone: member.zone ?? null,
      isMaster: member.view?.[0] === member.address,
      condition: member.condition,
      sinceMs: member.conditionSinceMs,
    })),
    seats: group?.seats ?? [],
    evictions,
    retirement: state?.retirement ?? null,
    restarts: state?.restarts ?? [],
    quarantines: quarantineViewsOf(state),
    deregistered: (state?.aside ?? []).filter(isConfirmedOut).map(({ instanceId }) => instanceId),
    active: state?.active ?? null,
    failover: failoverOf(state),
    retained: state?.retained ?? null,
    ...(state?.following && { following: state.following }),
    vault: state?.vault ?? null,
    backupSync: group && backupSyncOf(group),
    backupCount: state === null ? null : knownBackupCountOf(state, nowMs),
    copies: state === null ? null : copiesOf(state),
    majorityRestart: state === null ? null : majorityRestartOf(state),
    remedies: state === null ? null : remediesOf(state),
    fences: state?.fences ?? [],
    orders,
    pause,
    lease,
    caveats: statusCaveats(status),
  };
};

/**
 * The sort key for a list of fleets: lower values need more attention.
 * @param status `null`: the status cannot be read
 */
export const severityOf = (status: FleetStatus | null): number => {
  if (status === null || status.state === null || isStale(status)) return UNKNOWN_RANK;
  const rank = WORST_FIRST.indexOf(activeGroupState(status.state).cluster);
  return rank < 0 ? UNKNOWN_RANK : rank;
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
const UNKNOWN_RANK = WORST_FIRST.indexOf('Blind');
