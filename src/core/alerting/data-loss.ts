/**
 * The session loss that an incident reports. It comes from the measurement, or else from the account of the data
 * (core/data), and after a traffic switch also from the report of session replication.
 */

import { type DataAccount, dataAccountOf, FASTEST_MIGRATION_MS, isGone } from '../data/account.ts';
import { isLeftToMeasurement, type LostShare, lossWithOnly, probableLossOf } from '../data/loss.ts';
import { lostPartitionsOf } from '../data/lost-partitions.ts';
import { HEARD_WITHIN_MS, isMeasured, isResultAwaited } from '../data/measurement.ts';
import { awaitsSnapshot } from '../data/snapshot.ts';
import { backupsOf } from '../diagnosis/backups.ts';
import { doubtAboutCopy } from '../failover/copy-problems.ts';
import { isRestoring, readableMembersOf, reportOf } from '../failover/sessions.ts';
import type { Assessment } from '../model/actions.ts';
import { describeBackups } from '../model/backup-count.ts';
import { clusterHasQuorum } from '../model/diagnosis.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import type { DataLoss, Holder } from '../model/stored/history.ts';
import { STALE_AFTER_MS } from './balancer-counts.ts';
import { unservedCauseOf } from './signs.ts';

export type Estimate = Omit<DataLoss, 'atMs'>;

/** One tick, with the previous state (`before`) and the state after diagnosis but before planning (`learnt`). */
interface DataLossContext extends Assessment {
  readonly before: State;
  readonly learnt: State;
}

export interface DataOutcome {
  /** A loss that became known in this tick. */
  readonly loss: Estimate | null;
  /** Members have left, and nothing shows that their data had a copy. */
  readonly isUnchecked: boolean;
  /** Members have left, and their data had a copy only if the maps have Hazelcast's default backup count. */
  readonly isBackupAssumed: boolean;
}

export const dataOutcomeOf = (tick: DataLossContext): DataOutcome => {
  const { before, state, learnt, cluster } = tick;
  const account = dataAccountOf(learnt);
  const { holders, backups } = account;
  if (state.active !== before.active) {
    return { loss: lossBySwitch(tick, before.failover), isUnchecked: false, isBackupAssumed: false };
  }
  const gone = holders.filter(isGone);
  const isNew = !isLeftToMeasurement(account) && basisOf(account) !== basisOf(dataAccountOf(before));
  const estimate = isNew ? lossByDepartures(tick, account) : null;
  const isInDoubt =
    gone.length === holders.length ||
    followsUnwatchedChange(tick) ||
    gone.length > (backupsOf(activeGroupState(before)).members.length > 0 ? backups.count : 0) ||
    (!clusterHasQuorum(cluster) && holders.some(({ uuid }) => uuid === ''));
  return {
    loss: ownerlessData(tick) ?? unrestoredData(tick) ?? withHeardLoss(tick, estimate),
    isUnchecked: isInDoubt && !isLeftToMeasurement(account),
    isBackupAssumed: backups.isAssumed && gone.length > 0,
  };
};

/** The loss that the probers have heard of, if that is news. Unless they have heard everything, it only raises the estimate. */
const withHeardLoss = (tick: DataLossContext, estimate: Estimate | null): Estimate | null => {
  const { measurement } = tick.learnt.summary ?? {};
  const known = tick.before.incident?.loss;
  const { lost, of, doubtful, percent } = lostPartitionsOf(measurement);
  if (
    measurement === undefined ||
    lost === 0 ||
    (estimate === null && isResultAwaited({ ...tick, state: tick.learnt }, HEARD_WITHIN_MS))
  )
    return estimate;
  const isExact = isMeasured(measurement);
  const heard = { partitions: { lost, of }, ...(isExact && { isMeasured: isExact }) };
  const isTold = estimate === null && known?.partitions?.lost === lost && (known.isMeasured === true || !isExact);
  if (isTold || (!isExact && percent <= ((estimate ?? known)?.percent ?? 0))) return estimate;
  if (lost === of && doubtful < lost) return { ...totalLossOf(tick), ...heard };
  const count = `${isExact ? '' : 'at least '}${lost} of ${of} partitions were lost`;
  const share = isExact ? `, about ${percent} % of the sessions` : ', and not every member was heard';
  if (doubtful < lost) {
    const assumption = doubtful === 0 ? '' : ', assuming one backup';
    return { extent: 'some', percent, detail: count + share + assumption, ...heard };
  }
  const detail = `${count}, about ${percent} % of the sessions, unless the maps have a second backup. Their backup count is unconfirmed`;
  return estimate ?? { extent: 'unknown', code: 'backupCount', detail, ...heard };
};

/** Whether members have just been replaced between rare ticks, which cannot show in which order the others left. */
const followsUnwatchedChange = ({ policy, state, observation: { nowMs } }: DataLossContext): boolean =>
  policy.tickEveryMs > FASTEST_MIGRATION_MS &&
  Object.values(activeGroupState(state).nodes).some(
    ({ listedSinceMs }) => nowMs - (listedSinceMs ?? 0) < STALE_AFTER_MS,
  );

const isUnseenLoss = ({ holders }: DataAccount): boolean =>
  holders.every(isGone) && holders.some(({ isUnseen }) => isUnseen);

/** What an estimate rests on. The estimate is new if this has changed. */
const basisOf = (account: DataAccount): string => {
  if (isLeftToMeasurement(account)) return 'measured';
  if (isUnseenLoss(account)) return 'unseen';
  const { gone, of, percent, isUpperBound } = probableLossOf(account) ?? { percent: 0 };
  if (percent === 100 && !isUpperBound) return 'total';
  const { count, isAssumed } = account.backups;
  return percent > 0 && gone === of ? 'lastHolder' : [gone, of, count, isAssumed].join();
};

const lossByDepartures = (tick: DataLossContext, account: DataAccount): Estimate | null => {
  if (isUnseenLoss(account)) return unseenLoss(tick, account.holders);
  const share = probableLossOf(account);
  if (share === null) return null;
  // Unreadable members do not show whether a new process has joined in time to get the data.
  const isUpperBound = share.isUpperBound || activeGroupState(tick.state).isUnreadable === true;
  if (share.percent < 100 || isUpperBound) return partialLoss(share, account);
  return totalLossOf(tick);
};

const totalLossOf = (tick: DataLossContext): Estimate => {
  if (isOldGroupIntact(tick.state))
    return { extent: 'some', detail: 'those created since the switch; the old group still holds the earlier ones' };
  if (mayRestore(tick)) return LOSS_SINCE_SNAPSHOT;
  return tick.state.quarantines === undefined
    ? TOTAL_LOSS
    : { ...TOTAL_LOSS, detail: 'only members in quarantine may still hold some' };
};

const TOTAL_LOSS: Estimate = { extent: 'all', percent: 100, detail: 'no member that held them survived' };
const LOSS_SINCE_SNAPSHOT: Estimate = {
  extent: 'some',
  code: 'snapshot',
  detail: 'those created since the snapshot, from which a failover can restore the others',
};

/** A rebuild in place restores no snapshot, and a restore helps only until the traffic is switched. */
const mayRestore = (tick: DataLossContext): boolean => {
  const { failover, active } = tick.state;
  if (failover?.path === 'rebuild') return false;
  return awaitsSnapshot(tick) || (failover !== null && failover.to !== active && isRestoring(failover));
};

/** The loss becomes total if the snapshot gets too old, or the cluster forms again without it. */
const unrestoredData = (tick: DataLossContext): Estimate | null =>
  tick.before.incident?.loss?.code === 'snapshot' && !mayRestore(tick) ? TOTAL_LOSS : null;

const partialLoss = ({ gone, of, percent, sinceMs }: LostShare, { backups }: DataAccount): Estimate => {
  const estimate = (detail: string): Estimate => ({ extent: 'some', percent, detail, ...(sinceMs && { sinceMs }) });
  if (gone === of)
    return estimate('the last member that held them left before the new ones had confirmed their copies');
  const left = `${gone} of ${of} members left`;
  return backups.count === 0
    ? estimate(`${left}, and the maps have no synchronous backup`)
    : estimate(`${left} before backups were confirmed in sync, ${describeBackups(backups)}`);
};

const isOldGroupIntact = ({ failover, sides }: State): boolean =>
  failover?.phase === 'drain' && clusterHasQuorum({ condition: sides[failover.from].cluster });

/** The time that a careful deployment leaves for each member to restart and receive its data. */
const RESTART_MS = 60_000;

const unseenLoss = ({ observation, before }: DataLossContext, holders: readonly Holder[]): Estimate => ({
  extent: 'unknown',
  detail: 'every member was replaced or restarted between two checks',
  isUnseen: true,
  ...(observation.nowMs - activeGroupState(before).lastTickMs < holders.length * RESTART_MS && { isLikely: true }),
});

const ownerlessData = (tick: DataLossContext): Estimate | null => {
  const { summary, incident } = tick.before;
  const { unserved } = tick.facts.cluster;
  const isConfirmed = unserved && unservedCauseOf(unserved) === 'noOwner' && summary?.unserved?.cause === 'noOwner';
  return isConfirmed && incident?.loss?.extent !== 'all'
    ? { extent: 'all', percent: 100, detail: 'the cluster has no member left that stores data' }
    : null;
};

const lossBySwitch = (tick: DataLossContext, failover: Failover | null): Estimate | null => {
  if (failover === null) return null;
  const report = reportOf(tick.observation, failover);
  const doubt = doubtAboutCopy(failover, report);
  if (doubt !== null) {
    // A recorded problem with the copy has a page of its own.
    const isLikely = failover.copyProblem === undefined && tick.before.incident?.loss?.isPending === true;
    return { extent: 'unknown', detail: doubt, ...(isLikely && { isLikely }) };
  }
  const { moved = 0, unreachable = 0, passes = 0 } = report ?? {};
  const isComplete = passes > 0 && unreachable === 0 && !isRestoring(failover);
  // A failback returns to members that still hold the sessions from before the first switch.
  if (failover.wasCopied !== undefined && !isComplete)
    return { extent: 'some', detail: 'those created since the first switch could not all be copied back' };
  if (!isComplete && moved === 0) return { extent: 'all', percent: 100, detail: 'none was copied to the new group' };
  if (isRestoring(failover))
    return { extent: 'some', detail: `${moved} were restored from a snapshot, without the changes made since` };
  const share = lossWithOnly(tick.learnt, tick.cluster.core);
  if (isComplete && share === null) return null;
  if (isComplete && share?.percent === 100) {
    // A copy of a new, empty cluster is complete too. Stalled members are not part of the cluster, but can be read.
    const staying = readableMembersOf(tick.learnt, failover.from).map(({ instanceId }) => instanceId);
    return lossWithOnly(tick.learnt, staying)?.percent === 100
      ? { extent: 'unknown', detail: 'no member that held them responded when traffic was switched', isLikely: true }
      : null;
  }
  // After a total loss, the members that were copied had started empty.
  if (isComplete && tick.before.incident?.loss?.extent === 'all') return null;
  const detail = `${moved} were copied to the new group, but not those that only failed members held`;
  return share === null || share.percent === 100 || !isComplete
    ? { extent: 'some', detail }
    : { extent: 'some', percent: share.percent, detail };
};
