/**
 * Estimates the share of sessions lost in each scenario. A session is lost if all members that hold a copy fail
 * together.
 */
import { canTakeEveryCopy } from '../../core/data/refresh-batches.ts';
import { handsDataOver, type RecoverySettings } from './recovery-settings.ts';
import { batchesIn, sizesIn } from './size-range.ts';
import { canQuorateAct } from './worst-cases.ts';
import { effectiveBackups } from './zones.ts';

/**
 * Returns the share of entries that lose all their `copies` when `gone` of the cluster's `members` fail at once.
 * Assumes that entries are spread evenly.
 */
export const lostShare = (members: number, copies: number, gone: number): number => {
  let share = 1;
  // A member holds at most one copy of an entry.
  for (let copy = 0; copy < Math.min(copies, members); copy += 1) {
    share *= Math.max(0, gone - copy) / Math.max(1, members - copy);
  }
  return share;
};

interface SessionLoss {
  readonly when: string;
  readonly share: number;
}

/** The most that one batch of an instance refresh loses, at any size of the group. */
export const batchLossOf = (recovery: RecoverySettings): number =>
  Math.max(
    0,
    ...batchesIn(recovery, recovery.healthyPercentages)
      .filter((batch) => canTakeEveryCopy(batch, effectiveBackups(recovery), handsDataOver(recovery)))
      .map(({ size, staying }) => lostShare(size + staying, effectiveBackups(recovery) + 1, size)),
  );

export const lossesOf = (recovery: RecoverySettings): readonly SessionLoss[] => {
  const { members, zoneMembers, zones, largest, surplus, pooled } = recovery;
  const backups = effectiveBackups(recovery);
  const lost = (gone: number, all = members): number => lostShare(all, backups + 1, Math.min(gone, all));
  const isSpread = recovery.isZoneAware && zoneMembers < members && backups > 0;
  // Auto Scaling spreads further instances evenly over the zones.
  const grown = sizesIn({ smallest: members + 1, largest }).map((size) => lost(Math.ceil(size / zones), size));
  // If the health check depends on the whole cluster, healthy members fail it too. Auto Scaling then terminates a
  // healthy member along with the unhealthy one, unless Quorate can act and prevents that.
  const isCulled =
    recovery.checkDependsOnCluster && recovery.usesElbChecks && recovery.replaces && !canQuorateAct(recovery);
  return [
    { when: 'a member is lost', share: lost(1) },
    { when: 'a zone is lost', share: isSpread ? 0 : Math.max(lost(zoneMembers), ...grown) },
    {
      when: 'Auto Scaling replaces healthy members along with an unhealthy one',
      share: isCulled ? lost(2) : 0,
    },
    { when: 'the group is scaled in', share: handsDataOver(recovery) ? 0 : lost(surplus, largest) },
    {
      when: 'a split heals',
      share: recovery.mergesMissingKeys ? 0 : Math.floor((members - 1) / 2) / members,
    },
    { when: 'the warm pool is stopped', share: pooled > 0 ? lost(pooled, members + pooled) : 0 },
    { when: 'a refresh replaces a batch', share: batchLossOf(recovery) },
  ];
};
