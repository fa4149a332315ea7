/**
 * Estimates how many sessions were lost. Quorate never reads them, so it infers the loss from cluster membership:
 * sessions were probably lost if, since the backups were last in sync, more members have left than there are backup
 * copies. After a traffic switch, the estimate uses the report of session replication instead.
 */

import { ASSUMED_BACKUPS, backupsOf } from '../diagnosis/backups.ts';
import { findingsOf } from '../diagnosis/round.ts';
import { doubtAboutCopy } from '../failover/copy-problems.ts';
import { isRestoring, reportOf } from '../failover/sessions.ts';
import type { Assessment } from '../model/actions.ts';
import { clusterHasQuorum } from '../model/diagnosis.ts';
import { instanceIn } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState, evictionsOf, hostOf, type State } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import type { GroupState } from '../model/stored/group.ts';
import type { DataLoss, Holder, Summary } from '../model/stored/history.ts';
import { unservedIn } from './failing-share.ts';
import { isScaledToZero } from './impact.ts';

export type Estimate = Omit<DataLoss, 'atMs'>;

interface DataLossContext extends Assessment {
  readonly before: State;
}

export interface DataAccount {
  readonly summary: Pick<Summary, 'holders' | 'isOutOfSync'>;
  readonly holders: readonly Holder[];
  /** A loss that became known in this tick. */
  readonly loss: Estimate | null;
  /** Members have left, and nothing shows that their data had a copy. */
  readonly isUnchecked: boolean;
}

/**
 * The most members whose departures are tracked, which limits the size of the fleet's stored row. Larger clusters get
 * no loss estimate.
 */
const HOLDERS_MAX = 16;
/**
 * Members that leave within this time of each other count as leaving together, because no new backups can have been
 * made in between. It is about the time between two ticks of a healthy fleet.
 */
const TOGETHER_MS = 3_000;
/** A member that had been unresponsive for this long before it left is assumed not to have stopped gracefully. */
const SILENT_MS = 5_000;

export const dataAccountOf = (tick: DataLossContext): DataAccount => {
  const { before, state, cluster, observation } = tick;
  const side = activeGroupState(state);
  const fresh = { summary: {}, holders: holdersOf(side), isUnchecked: false };
  if (state.active !== before.active) return { ...fresh, loss: lossBySwitch(tick, before.failover) };
  if (isScaledToZero(observation)) return { ...fresh, loss: null };
  const known = before.summary?.holders ?? holdersOf(activeGroupState(before));
  const present = known.filter(({ goneAtMs }) => goneAtMs === undefined).length;
  const earlier = lossAmong(known);
  const holders = withJoiners(
    known.map((each) => withDeparture(tick, each, present)),
    fresh.holders,
  );
  const gone = holders.filter(({ goneAtMs }) => goneAtMs !== undefined);
  const estimate = lossAmong(holders);
  const isNew = estimate !== null && estimate.detail !== earlier?.detail;
  const isGoneForGood = gone.length === holders.length;
  const isSettled = clusterHasQuorum(cluster) && (gone.length === 0 || isInSync(tick, gone));
  const isOutOfSync = saysOutOfSync(tick) ?? before.summary?.isOutOfSync === true;
  return {
    summary: isSettled || isGoneForGood ? {} : { holders, ...(isOutOfSync && { isOutOfSync }) },
    holders,
    loss: ownerlessData(tick) ?? (isNew ? estimate : null),
    isUnchecked:
      holders.length === 0 ||
      gone.length > (backupsOf(activeGroupState(before)).members.length > 0 ? ASSUMED_BACKUPS : 0) ||
      (!clusterHasQuorum(cluster) && holders.some(({ uuid }) => uuid === '')),
  };
};

/** The processes that the cluster lists. */
const holdersOf = ({ nodes, core }: GroupState): readonly Holder[] => {
  const holders = Object.entries(nodes)
    .filter(([id, { listedSinceMs }]) => listedSinceMs !== null || core.includes(id))
    .map(([instanceId, { uuid }]) => ({ instanceId, uuid }));
  return holders.length > HOLDERS_MAX ? [] : holders;
};

/**
 * Adds newly listed processes to the known holders of data. They are added only if the cluster still has an earlier
 * holder, because otherwise nobody could have passed them the data.
 */
const withJoiners = (known: readonly Holder[], listed: readonly Holder[]): readonly Holder[] => {
  const present = known.filter(({ goneAtMs }) => goneAtMs === undefined);
  const isKnown = (each: Holder): boolean =>
    present.some(isSame(each)) || known.some((it) => isSame(each)(it) && it.uuid === each.uuid);
  const joiners = listed.filter((each) => !isKnown(each));
  const isSameCluster = listed.some((each) => present.some(isSame(each)));
  return isSameCluster ? [...known, ...joiners].slice(-2 * HOLDERS_MAX) : known;
};

/** Marks a holder as gone if its process has ended, or if a cluster with quorum has dropped it. */
const withDeparture = (tick: DataLossContext, holder: Holder, of: number): Holder => {
  const { state, before, cluster, observation } = tick;
  const { nowMs } = observation;
  const { instanceId, uuid, goneAtMs } = holder;
  const hasFailed = hostOf(state, instanceId)?.report?.service === 'failed';
  if (goneAtMs !== undefined) return hasFailed ? { ...holder, isAbrupt: true } : holder;
  const [was, node] = [before, state].map((each) => activeGroupState(each).nodes[instanceId]);
  const hasQuorum = clusterHasQuorum(cluster);
  const hasEnded =
    node === undefined ||
    node.refusedAtMs !== was?.refusedAtMs ||
    instanceIn(observation, instanceId)?.ec2State === 'terminated';
  // A changed uuid shows a new process, unless the member was separated from the cluster before (`wasApart`). A
  // split-brain merge also gives a running process a new uuid, and keeps its data.
  const isNewProcess = uuid !== '' && ![uuid, ''].includes(node?.uuid ?? '');
  const wasApart = was?.strayingSinceMs != null || activeGroupState(before).cluster === 'Split';
  if (!hasEnded && !(isNewProcess && !wasApart) && !(hasQuorum && node.listedSinceMs === null))
    return { ...holder, uuid: node.uuid || uuid };
  const isAbrupt =
    hasFailed ||
    before.summary?.isOutOfSync === true ||
    evictionsOf(before).some(isSame(holder)) ||
    (!hasQuorum && !hasEnded) ||
    Object.values(was?.streaks ?? {}).some(
      ({ sinceMs, faultSinceMs }) => (faultSinceMs ?? nowMs) - sinceMs >= SILENT_MS,
    );
  const isUnseen =
    nowMs - activeGroupState(before).lastTickMs > UNWATCHED_MS && !isAbrupt && (node?.failingSinceMs ?? null) === null;
  // Since when this member's data may have lacked a backup. Hazelcast makes no new backups while a member is failing,
  // so the risk starts with the failure. If the members already reported their backups as out of sync, it starts at 0.
  const riskSinceMs = before.summary?.isOutOfSync === true ? 0 : (was?.failingSinceMs ?? nowMs);
  return {
    ...holder,
    goneAtMs: nowMs,
    riskSinceMs,
    of,
    ...(isAbrupt && { isAbrupt }),
    ...(isUnseen && { isUnseen }),
  };
};

/**
 * Whether any member reported in this tick that backups are out of sync; `null` if no member reported on its backups.
 */
const saysOutOfSync = ({ cluster, observation }: DataLossContext): boolean | null => {
  const answers = cluster.core
    .flatMap((id) => findingsOf(id, observation.rounds))
    .flatMap(({ copies }) => (copies === undefined || copies.isUntold === true ? [] : [copies]));
  return answers.length === 0 ? null : answers.some(({ areMade }) => !areMade);
};

/**
 * Whether the backups are in sync again after members have left. That cannot be known while the cluster still lists a
 * process that has ended, because the members are asked about their backups only afterwards.
 */
const isInSync = ({ state }: DataLossContext, gone: readonly Holder[]): boolean => {
  const side = activeGroupState(state);
  const isStillListed = ({ instanceId }: Holder): boolean => {
    const { listedSinceMs = null, failingSinceMs = null } = side.nodes[instanceId] ?? {};
    return listedSinceMs !== null && failingSinceMs !== null;
  };
  return side.resync === null && backupsOf(side).askingSinceMs === null && !gone.some(isStillListed);
};

/**
 * The expected share of data that is lost, in percent: the chance that both the owner of a data partition and its
 * backup are among the members that are gone.
 */
export const lostPercent = (gone: number, all: number): number =>
  Math.round((100 * gone * (gone - 1)) / (all * (all - 1)));

const lossAmong = (holders: readonly Holder[]): Estimate | null => {
  const gone = holders
    .filter((each) => each.goneAtMs !== undefined)
    .toSorted((a, b) => (a.goneAtMs ?? 0) - (b.goneAtMs ?? 0));
  const seen = gone.filter(({ isUnseen }) => isUnseen !== true);
  if (gone.length > 0 && gone.length === holders.length) {
    return seen.length === gone.length
      ? { extent: 'all', detail: 'no member that held them survived' }
      : {
          extent: 'unknown',
          detail: 'every member was replaced or restarted between two checks',
          isUnseen: true,
        };
  }
  const isApart = ({ riskSinceMs = 0 }: Holder, at: number): boolean =>
    riskSinceMs - (seen[at - 1]?.goneAtMs ?? 0) > NEW_BACKUPS_MS;
  const last = seen.slice(Math.max(0, seen.findLastIndex(isApart)));
  const wereTogether = last.some(
    ({ goneAtMs = 0 }, at) => goneAtMs - (last[at - ASSUMED_BACKUPS]?.goneAtMs ?? 0) <= TOGETHER_MS,
  );
  if (last.length <= ASSUMED_BACKUPS || !(wereTogether || last.some(({ isAbrupt }) => isAbrupt))) return null;
  const all = Math.max(last.length + 1, ...last.map(({ of = 0 }) => of));
  const detail = `about ${lostPercent(last.length, all)} % with one backup, because ${last.length} of ${all} members left before backups were in sync again`;
  return { extent: 'some', detail };
};

/**
 * If two ticks are further apart than this, a member may have left unobserved: in the best case, it can restart and get
 * its backups within this time.
 */
const UNWATCHED_MS = 15_000;
/**
 * The time that the cluster is assumed to need for new backups, unless there is other evidence. Members that leave
 * further apart than this are not counted as one loss. Re-replication takes 7 to 20 s per GB.
 */
const NEW_BACKUPS_MS = 60_000;

const ownerlessData = (tick: DataLossContext): Estimate | null =>
  unservedIn(tick)?.cause === 'noOwner' &&
  tick.before.summary?.unserved?.cause === 'noOwner' &&
  tick.before.incident?.loss?.extent !== 'all'
    ? { extent: 'all', detail: 'the cluster has no member left that stores data' }
    : null;

const lossBySwitch = ({ observation }: DataLossContext, failover: Failover | null): Estimate | null => {
  if (failover === null) return null;
  const report = reportOf(observation, failover);
  const doubt = doubtAboutCopy(failover, report);
  if (doubt !== null) return { extent: 'unknown', detail: doubt };
  const { moved = 0, unreachable = 0, passes = 0 } = report ?? {};
  const isComplete = passes > 0 && unreachable === 0 && !isRestoring(failover);
  if (isComplete && failover.begunBy === 'order') return null;
  if (moved === 0) return { extent: 'all', detail: 'none was copied to the new group' };
  const detail = isRestoring(failover)
    ? `${moved} were restored from a snapshot, without the changes made since`
    : `${moved} were copied to the new group, but not those that only failed members held`;
  return { extent: 'some', detail };
};
