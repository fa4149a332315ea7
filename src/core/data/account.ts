/**
 * The account of the cluster's data: which processes hold it, which are still empty, and which have left since the
 * backups were last in sync. Forecasts are derived from this account, and so is a loss that was not measured (loss.ts,
 * departures.ts). The safety rules do not read it, because it is an estimate.
 */

import { backupsOf } from '../diagnosis/backups.ts';
import { exitsOf } from '../diagnosis/exits.ts';
import { isMemberListConfirmed, outsidersOf } from '../diagnosis/membership.ts';
import { hasServiceFailed } from '../facts/process.ts';
import type { Diagnosed } from '../model/actions.ts';
import { isPlacedByZone } from '../model/backup-config.ts';
import { type BackupCount, backupCountOf, zoneCountOf } from '../model/backup-count.ts';
import { clusterHasQuorum } from '../model/diagnosis.ts';
import { isScaledToZero } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { GroupState } from '../model/stored/group.ts';
import type { Holder, Summary } from '../model/stored/history.ts';
import { measuredDepartureOf } from './measurement.ts';

export interface DataAccount {
  /** Empty if the cluster has no member yet. */
  readonly holders: readonly Holder[];
  readonly backups: BackupCount;
  /** The group's state, whose backup record has the counted copies. */
  readonly group: Pick<GroupState, 'nodes' | 'backups'>;
}

interface AccountContext extends Diagnosed {
  readonly before: State;
}

/**
 * The most departures that are kept, which limits the size of the fleet's stored row. The largest group can leave
 * completely, so only members that restart again and again exceed it.
 */
const DEPARTURES_MAX = 200;
/** A member that had been unresponsive for this long before it left is assumed not to have stopped gracefully. */
const SILENT_MS = 5_000;
/**
 * The least time in which a member can restart and receive its data. If two ticks are further apart, a member may have
 * left unobserved.
 */
export const FASTEST_MIGRATION_MS = 15_000;

export const isGone = ({ goneAtMs }: Holder): boolean => goneAtMs !== undefined;

/** How many members have left, unless the measurement has shown that all their departures lost no session. */
export const unmeasuredCountOf = (summary: Pick<Summary, 'holders'> | undefined): number => {
  const gone = summary?.holders?.filter(isGone) ?? [];
  return gone.every(({ measured }) => measured === 'none') ? 0 : gone.length;
};

export const dataAccountOf = (state: State): DataAccount => {
  const group = activeGroupState(state);
  return {
    holders: state.summary?.holders ?? listedHolders(group),
    backups: backupCountOf(state, group.lastTickMs),
    group,
  };
};

/** The part of a summary that stores the account. */
export const storedAccount = (
  summary: Summary | undefined,
): Pick<Summary, 'holders' | 'isOutOfSync' | 'measurement'> => ({
  ...(summary?.measurement && { measurement: summary.measurement }),
  ...(summary?.holders && { holders: summary.holders }),
  ...(summary?.isOutOfSync && { isOutOfSync: true }),
});

/** Brings the account up to date with this tick's diagnosis. */
export const withDataAccount = (diagnosed: Diagnosed, before: State): Diagnosed => {
  const { state } = diagnosed;
  if (state.summary === undefined) return diagnosed;
  const { holders: _, isOutOfSync: __, ...others } = state.summary;
  return { ...diagnosed, state: { ...state, summary: { ...others, ...accountAfter({ ...diagnosed, before }) } } };
};

/** Nothing is stored while the listed members hold all the data, with its backups. */
const accountAfter = (tick: AccountContext): Pick<Summary, 'holders' | 'isOutOfSync'> => {
  const { before, state, cluster, observation } = tick;
  const known = dataAccountOf(before).holders;
  if (known.length === 0 || isScaledToZero(observation)) return {};
  // Once the last holder has gone, the account starts again with whichever cluster forms next.
  if (known.every(isGone) && cluster.core.length > 0) return {};
  const { backupsReport } = tick.facts;
  const isOutOfSync =
    backupsReport === 'unknown' ? before.summary?.isOutOfSync === true : backupsReport === 'outOfSync';
  const wasAnyStraying = Object.values(activeGroupState(before).nodes).some((each) => each.strayingSinceMs !== null);
  const left = [
    ...known.map((each) => withDeparture({ ...tick, wasAnyStraying }, each, known)),
    ...departedOutsiders(tick, known),
  ].map((each) => withMeasuredResult(tick, each));
  const isFilled =
    left.filter(({ isBackedUp }) => isBackedUp).length > known.filter(({ isBackedUp }) => isBackedUp).length;
  const holders = withJoiners(
    isFilled ? left.map(filled) : left,
    hasOutdatedList(activeGroupState(state)) ? [] : listedHolders(activeGroupState(state)),
    observation.nowMs,
  );
  const isUnchanged = holders.every((each) => !isGone(each) && each.emptySinceMs === undefined);
  const isComplete = holders.every((each) => isGone(each) || cluster.core.includes(each.instanceId));
  // A report of backups in sync says nothing about a holder that leaves in this tick, because it may have been dropped before.
  const isConfirmed = holders.every(({ goneAtMs }) => goneAtMs !== observation.nowMs) && isInSync(tick, holders);
  const isSettled = clusterHasQuorum(cluster)
    ? isUnchanged || isConfirmed
    : isComplete && cluster.core.length > 1 && isConfirmed;
  return isSettled && !holders.some(isAwaited) ? {} : { holders, ...(isOutOfSync && { isOutOfSync }) };
};

export const isAwaited = ({ measured }: Holder): boolean => measured === 'awaited';

const withMeasuredResult = (tick: AccountContext, holder: Holder): Holder => {
  if (!isGone(holder) || (holder.measured !== undefined && !isAwaited(holder))) return holder;
  const { measured: _, ...others } = holder;
  const measured = measuredDepartureOf(tick, holder);
  return { ...others, ...(measured && { measured }) };
};

/** Backups that are in sync include those of the new members. */
const filled = (holder: Holder): Holder => {
  const { emptySinceMs: _, ...full } = holder;
  return isGone(holder) ? holder : full;
};

/** A member outside the group is not probed, so it is recorded only once the cluster has stopped listing it. */
const departedOutsiders = (tick: AccountContext, known: readonly Holder[]): readonly Holder[] => {
  const { before, state, cluster, observation } = tick;
  if (hasOutdatedList(activeGroupState(before))) return [];
  const group = activeGroupState(state);
  // A new member can be listed before the inventory shows its instance, and a terminated one for longer than it does.
  const present = [...outsidersOf(group), ...Object.values(group.nodes).map(({ address }) => address)];
  const terminated = known.filter(
    ({ instanceId, uuid }) => uuid !== '' && activeGroupState(before).nodes[instanceId] === undefined,
  );
  return outsidersOf(activeGroupState(before))
    .filter(
      (address) =>
        cluster.core.length > 0 && !present.includes(address) && !known.some(isSame({ instanceId: address })),
    )
    .slice(terminated.length)
    .map((instanceId) => ({ instanceId, uuid: '' }))
    .map((outsider) => ({
      ...departed(before, outsider, known, observation.nowMs),
      ...(!hadTimeForBackups(tick, outsider, known) && { isAbrupt: true }),
    }));
};

/** For one tick, a restarted member has the confirmed list of its predecessor, which may name members that left long ago. */
const hasOutdatedList = ({ core, nodes, lastTickMs }: GroupState): boolean =>
  core.flatMap((id) => nodes[id] ?? []).some((node) => node.uuidSinceMs === lastTickMs && !isMemberListConfirmed(node));

/** The processes that the cluster lists. */
const listedHolders = ({ nodes, core }: GroupState): readonly Holder[] =>
  Object.entries(nodes)
    .filter(([id, { listedSinceMs }]) => listedSinceMs !== null || core.includes(id))
    .map(([instanceId, { uuid }]) => ({ instanceId, uuid }));

/**
 * Adds newly listed processes, which are empty at first. They are added only if the cluster still has an earlier
 * holder, because otherwise nobody could pass them the data.
 */
const withJoiners = (known: readonly Holder[], listed: readonly Holder[], nowMs: number): readonly Holder[] => {
  const present = new Set(known.filter((each) => !isGone(each)).map(({ instanceId }) => instanceId));
  const isPresent = ({ instanceId }: Holder): boolean => present.has(instanceId);
  // A process that has ended has no uuid, and stays listed while no peer can be read.
  const isKnown = (each: Holder): boolean => known.some((it) => isSame(each)(it) && [it.uuid, ''].includes(each.uuid));
  const joiners = listed
    .filter((each) => !isPresent(each) && !isKnown(each))
    .map((each) => ({ ...each, emptySinceMs: nowMs }));
  if (joiners.length === 0 || !listed.some(isPresent)) return known;
  const latestFirst = known.filter(isGone).sort((a, b) => (b.goneAtMs ?? 0) - (a.goneAtMs ?? 0));
  const forgotten = latestFirst.slice(DEPARTURES_MAX);
  return [...known.filter((each) => !forgotten.includes(each)), ...joiners];
};

/** Marks a holder as gone if its process has ended, or if a cluster has dropped it that has quorum or fails over automatically. */
const withDeparture = (
  tick: AccountContext & { readonly wasAnyStraying: boolean },
  holder: Holder,
  holders: readonly Holder[],
): Holder => {
  const { state, before, cluster, observation, wasAnyStraying } = tick;
  const { nowMs } = observation;
  const { instanceId, uuid } = holder;
  const hasFailed =
    hasServiceFailed(state, instanceId) ||
    exitsOf(state, instanceId).some(
      ({ isConfirmed, atMs }) => isConfirmed && atMs >= (holder.goneAtMs ?? nowMs) - SILENT_MS,
    );
  if (isGone(holder)) {
    const isBackedUp =
      !isAwaited(holder) &&
      (activeGroupState(state).resync?.safeRounds ?? 0) > 0 &&
      cluster.core.length > 1 &&
      holders.every((each) => isGone(each) || cluster.core.includes(each.instanceId));
    return { ...holder, ...(hasFailed && { isAbrupt: true }), ...(isBackedUp && { isBackedUp }) };
  }
  const [was, node] = [before, state].map((each) => activeGroupState(each).nodes[instanceId]);
  const hasQuorum = clusterHasQuorum(cluster);
  const hasEnded = node === undefined || tick.facts.members.get(instanceId)?.process === 'ended';
  const isUnwatched = nowMs - activeGroupState(before).lastTickMs > FASTEST_MIGRATION_MS;
  // A changed uuid shows a new process, unless members were apart from each other: a merge also gives a running
  // process a new uuid, and keeps its data. A restart would have closed its port, which frequent ticks do not miss.
  const wasApart =
    was?.strayingSinceMs != null ||
    (!isUnwatched && wasAnyStraying) ||
    activeGroupState(before).cluster === 'Split' ||
    (holder.wasApart === true && !isUnwatched);
  const isNewProcess = uuid !== '' && ![uuid, ''].includes(node?.uuid ?? '') && !wasApart;
  // Without quorum, a member that responds is one side of a split, and may be the side with the data.
  const isResponsive = tick.nodes.some((each) => isSame(holder)(each) && each.isResponsive === true);
  const isDropFinal = hasQuorum || (state.failover?.orderId === null && cluster.core.length > 0 && !isResponsive);
  if (!hasEnded && !isNewProcess && !(isDropFinal && node.listedSinceMs === null)) {
    const { wasApart: _, unsteadySinceMs: __, ...present } = holder;
    // A host that cannot be reached may be rebooting, and may never be seen with a closed port.
    const isHostUp = Object.values(node.streaks).every(({ reached }) => reached);
    const isApart = !hasQuorum && (node.failingSinceMs !== null || cluster.condition === 'Split');
    const isSteady = nowMs - (node.worksSinceMs ?? nowMs) >= FASTEST_MIGRATION_MS;
    const unsteadySinceMs = isSteady ? null : (holder.unsteadySinceMs ?? node.failingSinceMs);
    return {
      ...present,
      uuid: node.uuid || uuid,
      ...(isHostUp && (isApart || holder.wasApart) && { wasApart: true }),
      ...(unsteadySinceMs !== null && { unsteadySinceMs }),
    };
  }
  // Rare ticks miss a silence. A member that is still listed without its instance has not left gracefully either.
  const isUnseenGhost = isUnwatched && tick.nodes.some((each) => isSame(holder)(each) && each.condition === 'Ghost');
  const mayBeGraceful = !hasFailed && (hasEnded || hasQuorum) && !isUnseenGhost && !wasInTrouble(tick, holder);
  const isAbrupt = !mayBeGraceful || !hadTimeForBackups(tick, holder, holders);
  const isUnseen = isUnwatched && !isAbrupt && (node?.failingSinceMs ?? null) === null;
  return {
    ...departed(before, holder, holders, nowMs),
    ...(isAbrupt && { isAbrupt }),
    ...(isUnseen && { isUnseen }),
  };
};

/** Whether the holder was silent or being removed by Quorate when it left. */
const wasInTrouble = ({ before, observation: { nowMs } }: AccountContext, holder: Holder): boolean =>
  before.evictions.some(isSame(holder)) ||
  before.failover !== null ||
  Object.values(activeGroupState(before).nodes[holder.instanceId]?.streaks ?? {}).some(
    ({ sinceMs, faultSinceMs }) => (faultSinceMs ?? nowMs) - sinceMs >= SILENT_MS,
  );

/** Whether the holder left a healthy cluster that had had time for new backups, as in a careful deployment. */
const hadTimeForBackups = (
  { before, observation: { nowMs } }: AccountContext,
  holder: Holder,
  holders: readonly Holder[],
): boolean => {
  const { nodes, lastTickMs } = activeGroupState(before);
  // Hazelcast makes no new backups while a member fails.
  const isFailing = (each: Holder): boolean =>
    each !== holder && !isGone(each) && nowMs - (nodes[each.instanceId]?.failingSinceMs ?? nowMs) >= SILENT_MS;
  const healthyUntilMs = holder.unsteadySinceMs ?? nodes[holder.instanceId]?.failingSinceMs ?? nowMs;
  const isUnwatched = nowMs - lastTickMs > FASTEST_MIGRATION_MS;
  const changedAtMs = Math.max(
    ...holders.map((each) => (each.isBackedUp ? 0 : (each.goneAtMs ?? each.emptySinceMs ?? 0))),
  );
  return (
    before.summary?.isOutOfSync !== true &&
    !holders.some(isFailing) &&
    (isUnwatched || healthyUntilMs - changedAtMs >= FASTEST_MIGRATION_MS)
  );
};

/** The record of a holder that leaves at `nowMs`. */
export const departed = (state: State, holder: Holder, holders: readonly Holder[], nowMs: number): Holder => {
  const group = activeGroupState(state);
  // A newcomer is counted only for its own departure: what it has received must not be relied on, but can be lost.
  const sharing = holders.filter(
    (each) => !isGone(each) && (each.emptySinceMs === undefined || holder.emptySinceMs !== undefined),
  );
  // Hazelcast makes no new backups while a member is failing. Backups that are out of sync have been so since the last departure.
  const riskSinceMs =
    state.summary?.isOutOfSync === true ? 0 : (group.nodes[holder.instanceId]?.failingSinceMs ?? nowMs);
  const { unsteadySinceMs: _, ...known } = holder;
  const zones = isPlacedByZone(group) && { zones: zoneCountOf(group, sharing) };
  return { ...known, goneAtMs: nowMs, riskSinceMs, of: sharing.length + outsidersOf(group).length, ...zones };
};

/**
 * Whether the backups are in sync again after a change of membership. That cannot be known while the cluster still
 * lists a process that has ended, because the members are asked about their backups only afterwards.
 */
const isInSync = ({ state }: AccountContext, holders: readonly Holder[]): boolean => {
  const group = activeGroupState(state);
  const isStillListed = ({ instanceId }: Holder): boolean => {
    const { listedSinceMs = null, failingSinceMs = null } = group.nodes[instanceId] ?? {};
    return listedSinceMs !== null && failingSinceMs !== null;
  };
  return (
    group.resync === null && backupsOf(group).askingSinceMs === null && !holders.filter(isGone).some(isStillListed)
  );
};
