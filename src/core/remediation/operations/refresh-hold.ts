/**
 * Decides when an instance refresh must wait. Auto Scaling takes the next instance once a new one has passed its health
 * check and its warm-up, whether or not its member serves and backups are in sync. It does the same in a rollback, and when it
 * replaces root volumes instead of instances. reversible/suspensions.ts suspends the refresh meanwhile.
 */

import { watchedBatchOf } from '../../data/refresh-batches.ts';
import { isLeaving, isReplacingRootVolume } from '../../facts/instance.ts';
import { hasServiceFailed } from '../../facts/process.ts';
import { certainlyFailsUsers, hasStoppedServing, TRAFFIC_DUE_MS } from '../../facts/serving.ts';
import type { Assessment, PlanContext } from '../../model/actions.ts';
import { isPaused } from '../../model/observation.ts';
import { type InstanceId, isSame } from '../../model/observed/identity.ts';
import {
  type ActiveRefresh,
  INVENTORY_MAX_AGE_MS,
  type Instance,
  type Inventory,
} from '../../model/observed/inventory.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import { isHolding, type RefreshHold, type WatchedRefresh } from '../../model/stored/departures.ts';
import { endsInRestart } from './restart-begin.ts';

export const REFRESH_PROCESS = 'InstanceRefresh';

/**
 * Updates `refreshHold`, the record that Quorate is making an instance refresh wait. The record is kept until the
 * suspension has ended. If an operator resumed the refresh, it is kept for as long as that refresh runs.
 */
export const withRefreshHold = (tick: PlanContext): State => {
  const { refreshHold: known, ...state } = tick.state;
  const { inventory } = tick.observation;
  if (!inventory.ok || tick.holds.length > 0 || isRefreshUnread(inventory.value)) return tick.state;
  const { refresh } = inventory.value;
  const isSameRefresh = known?.refreshId === refresh?.id && known?.side === state.active;
  const hold =
    refresh === undefined || (known !== undefined && !isSameRefresh)
      ? known && { ...known, status: 'over' }
      : holdOf(tick, inventory.value, refresh, known);
  const isDone = hold === undefined || (hold.status === 'over' && hold.processes.length === 0);
  return isDone ? state : { ...state, refreshHold: hold };
};

const isRefreshUnread = ({ refresh, otherActors }: Inventory): boolean =>
  refresh === undefined && otherActors.some(({ kind }) => kind === 'instanceRefresh');

const holdOf = (
  tick: PlanContext,
  { instances, suspended, desired, readAtMs }: Inventory,
  refresh: ActiveRefresh,
  known: RefreshHold | undefined,
): RefreshHold | undefined => {
  const { state, facts, observation } = tick;
  const { id, group, region, isAdvancing, startedAtMs, rollbackAtMs } = refresh;
  const isSuspended = suspended.includes(REFRESH_PROCESS);
  if (known?.status === 'resumed') return known;
  if (known?.status === 'held' && !isSuspended) return { ...known, status: 'resumed' };
  const staying = instances.filter((each) => !isLeaving(each));
  const joined = staying.filter(({ instanceId }) => facts.members.get(instanceId)?.isListed === true);
  const unjoined = staying.filter((each) => !joined.includes(each) && deployedAtMs(tick, refresh, each) >= startedAtMs);
  // A rollback is the remedy for the failed members of its refresh, so it must not wait for them.
  const discarded = unjoined.filter(
    (each) => deployedAtMs(tick, refresh, each) < (rollbackAtMs ?? -Infinity) && hasFailed(tick, each.instanceId),
  );
  const watched = watchedRefreshOf(tick);
  // A member that will have served steadily by the end of its warm-up needs no hold.
  const isUnsteady = (each: Instance): boolean => {
    const atMs = watched?.awaited.find(isSame(each))?.atMs;
    return atMs !== undefined && (isHolding(known) || atMs + PROBATION_MS > each.launchedAtMs + refresh.warmupMs);
  };
  const waiting = [...unjoined.filter((each) => !discarded.includes(each)), ...joined.filter(isUnsteady)];
  // Once suspended, the refresh also waits while fewer members have joined than the group should have. That covers a
  // failed new instance that Auto Scaling is still replacing. Members that only the refresh itself can bring back are
  // not expected. That includes a failed old member, because Quorate replaces nothing during a refresh.
  const failedOld = staying
    .filter((each) => !joined.includes(each) && !unjoined.includes(each))
    .filter((each) => hasFailed(tick, each.instanceId) || awaitsReplacement(tick, each));
  const expected = desired - new Set([...discarded, ...failedOld, ...instances.filter(isReplacingRootVolume)]).size;
  const awaited = [...waiting, ...awaitingBackups(tick, refresh, staying)];
  const isNeeded = isHolding(known)
    ? awaited.length > 0 || joined.length < expected
    : awaited.some((each) => mayTakeNextSoon(refresh, each, observation.nowMs));
  // Suspending the refresh is pointless if no instance is left to protect. It is also not begun if the cluster cannot
  // be read, because no new member would ever be seen to join.
  const isUseful =
    (rollbackAtMs === undefined ? staying : joined).some((each) => mayBeTaken(refresh, each)) &&
    (isHolding(known) || facts.cluster.majority.length > 0);
  if (!isAdvancing || !isNeeded || !isUseful) return known && { ...known, status: 'over' };
  const failed = waiting
    .map(({ instanceId }) => instanceId)
    .filter((each) => hasFailed(tick, each) || overdueIn(watched).includes(each));
  const isOurs = isSuspended && (known?.processes.length ?? 0) > 0 && (known?.untilMs ?? 0) > readAtMs;
  return {
    ...(known ?? { refreshId: id, group, region, side: state.active, processes: [], untilMs: 0 }),
    status: isOurs ? 'held' : 'asked',
    failed: failed.length > 0 || !isHolding(known) ? failed : known.failed,
  };
};

/** The longest wait for backups. If they stay out of sync, they have a page of their own before it ends. */
const MIGRATION_MAX_MS = 300_000;

/**
 * The refresh's latest instance, while the members report that backups are out of sync. The wait counts from the end of
 * its warm-up, or from its join if that is later, so that an old member which keeps crashing cannot prolong it.
 */
const awaitingBackups = (
  tick: PlanContext,
  refresh: ActiveRefresh,
  staying: readonly Instance[],
): readonly Instance[] => {
  const { state, observation } = tick;
  const [latest] = staying
    .filter((each) => deployedAtMs(tick, refresh, each) >= refresh.startedAtMs)
    .toSorted((a, b) => deployedAtMs(tick, refresh, b) - deployedAtMs(tick, refresh, a));
  if (latest === undefined || state.summary?.isOutOfSync !== true) return [];
  const joinedAtMs = activeGroupState(state).nodes[latest.instanceId]?.listedSinceMs ?? 0;
  const sinceMs = Math.max(deployedAtMs(tick, refresh, latest) + refresh.warmupMs, joinedAtMs);
  return observation.nowMs - sinceMs < MIGRATION_MAX_MS ? [latest] : [];
};

/** A new member must serve for this long, because a resumed refresh takes the next instance at once. */
const PROBATION_MS = 30_000;
/** How long a fault must last before it pages. Members do not all recover from a shared outage at the same moment. */
const OVERDUE_MS = { application: 60_000, traffic: TRAFFIC_DUE_MS } as const;

/** Updates the previous summary's record of the refresh. Alerts read it too, so it does not depend on a hold. */
export const watchedRefreshOf = (tick: Assessment): WatchedRefresh | undefined => {
  const { policy, state, facts, observation } = tick;
  const { inventory, nowMs } = observation;
  const known = state.summary?.refresh;
  if (!inventory.ok || isRefreshUnread(inventory.value)) return known;
  const { refresh, instances } = inventory.value;
  if (refresh === undefined) return undefined;
  const staying = instances.filter((each) => !isLeaving(each));
  // If the old members fail too, as without their database, the refresh waits but is not blamed.
  const doOldServe = staying.some((each) => mayBeTaken(refresh, each) && obstacleOf(tick, each) === null);
  const mayHold = policy.mode === 'act' && !isPaused(observation);
  const awaited = staying
    .filter((each) => deployedAtMs(tick, refresh, each) >= (refresh.rollbackAtMs ?? refresh.startedAtMs))
    .flatMap((each) => {
      const { instanceId } = each;
      const before = known?.awaited.find(isSame(each));
      const cause = obstacleOf(tick, each);
      if (cause === null) return before !== undefined && nowMs - before.atMs < PROBATION_MS ? before : [];
      if (cause === 'unknown' || before?.fault?.isOverdue) return { ...before, instanceId, atMs: nowMs };
      if (!doOldServe) return { instanceId, atMs: nowMs };
      const sinceMs = before?.fault?.sinceMs ?? nowMs;
      // Without a hold, a page that waited for the startup grace would come after the harm.
      const isStarting =
        !mayTakeNextSoon(refresh, each, nowMs) || (mayHold && facts.members.get(instanceId)?.grace !== 'none');
      const isOverdue = !isStarting && nowMs - sinceMs >= OVERDUE_MS[cause];
      return { instanceId, atMs: nowMs, fault: { cause, sinceMs, isOverdue } };
    });
  return { group: refresh.group, region: refresh.region, awaited, ...watchedBatchOf(state, refresh, nowMs) };
};

/**
 * Why a member does not serve; `null`: it does. An application check that has never passed in the group proves nothing,
 * and neither does a load balancer that sends requests to no member.
 */
const obstacleOf = (
  { state, facts }: Assessment,
  { instanceId }: Instance,
): 'application' | 'traffic' | 'unknown' | null => {
  const member = facts.members.get(instanceId);
  if (member?.membership !== 'member' || member.serving.application === 'unknown') return 'unknown';
  if (certainlyFailsUsers(member) && hasStoppedServing(member, activeGroupState(state))) return 'application';
  const { traffic } = member.serving;
  if (traffic === 'unread') return 'unknown';
  return traffic === 'no' && [...facts.members.values()].some(({ serving }) => serving.traffic === 'yes')
    ? 'traffic'
    : null;
};

/** The new members that have joined, and have had their time to serve. */
export const overdueIn = (refresh: WatchedRefresh | undefined): readonly InstanceId[] =>
  (refresh?.awaited ?? []).flatMap(({ instanceId, fault }) => (fault?.isOverdue ? instanceId : []));

/** The overdue members, and those whose application fails but may still be starting. */
export const failingIn = (refresh: WatchedRefresh | undefined): readonly InstanceId[] =>
  (refresh?.awaited ?? []).flatMap(({ instanceId, fault }) =>
    fault?.isOverdue || fault?.cause === 'application' ? instanceId : [],
  );

/**
 * When an instance got its release. AWS does not report when it replaced a root volume, so
 * the time at which the member's last process ended, or its new one began, stands in for that.
 */
const deployedAtMs = (tick: Assessment, { replacesRootVolume }: ActiveRefresh, instance: Instance): number => {
  const member = replacesRootVolume ? activeGroupState(tick.state).nodes[instance.instanceId] : undefined;
  const { failingSinceMs = null, uuidSinceMs = 0 } = member ?? {};
  // A replacement takes minutes, so a few missed probes of a slow member are none.
  const hasEnded = failingSinceMs !== null && tick.observation.nowMs - failingSinceMs >= tick.policy.faultToleranceMs;
  return Math.max(instance.launchedAtMs, hasEnded ? failingSinceMs : uuidSinceMs);
};

/**
 * Whether the new instance's warm-up may end before the inventory is read again. After a root volume replacement the
 * start of the warm-up is unknown, so it may end at any time.
 */
const mayTakeNextSoon = ({ replacesRootVolume, warmupMs }: ActiveRefresh, added: Instance, nowMs: number): boolean =>
  replacesRootVolume === true || nowMs >= added.launchedAtMs + warmupMs - INVENTORY_MAX_AGE_MS;

/**
 * Whether the refresh may still take this instance. A rollback takes those that the refresh has launched. The
 * inventory does not hold the instances' images, so any root volume may still be replaced.
 */
const mayBeTaken = (refresh: ActiveRefresh, { launchedAtMs }: Instance): boolean => {
  const { replacesRootVolume, startedAtMs, rollbackAtMs } = refresh;
  if (replacesRootVolume) return true;
  return rollbackAtMs === undefined
    ? launchedAtMs < startedAtMs
    : launchedAtMs >= startedAtMs && launchedAtMs < rollbackAtMs;
};

/**
 * Whether a running instance's member has failed to start: its service has failed, or it has not joined within its
 * startup grace period.
 */
const hasFailed = ({ state, nodes, facts }: PlanContext, instanceId: string): boolean =>
  facts.members.get(instanceId)?.instance === 'running' &&
  (hasServiceFailed(state, instanceId) ||
    nodes.some(
      (node) =>
        node.instanceId === instanceId &&
        ['Dead', 'Island'].includes(node.condition) &&
        node.facts.absence !== 'restarting',
    ));

/** An eviction has ended the member's process and will not start it again, so its restart grace is no reason to wait. */
const awaitsReplacement = (tick: PlanContext, instance: Instance): boolean => {
  const eviction = tick.state.evictions.find(isSame(instance));
  const isDown = tick.facts.members.get(instance.instanceId)?.probes.port === 'closed';
  return eviction !== undefined && isDown && !endsInRestart(tick, eviction);
};
