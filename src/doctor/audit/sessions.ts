/**
 * Estimates the share of sessions lost in each scenario. A session is lost if all members that hold a copy fail
 * together.
 */
import type { RecoverySettings } from './recovery-settings.ts';
import { canQuorateAct } from './worst-cases.ts';

/** The share of entries, spread evenly over `members`, whose copies are all on the `gone` lost members. */
export const lostShare = (members: number, copies: number, gone: number): number => {
  let share = 1;
  for (let copy = 0; copy < copies; copy += 1) {
    share *= Math.max(0, gone - copy) / Math.max(1, members - copy);
  }
  return share;
};

interface SessionLoss {
  readonly when: string;
  readonly share: number;
}

export const lossesOf = (recovery: RecoverySettings): readonly SessionLoss[] => {
  const { members, backups, zoneMembers, surplus, pooled } = recovery;
  const lost = (gone: number, all = members): number => lostShare(all, backups + 1, Math.min(gone, all));
  const isSpread = recovery.spreadsCopies && zoneMembers < members && backups > 0;
  // Auto Scaling terminates a healthy member along with the unhealthy one, unless Quorate is active and prevents that.
  const isCulled = recovery.asksCluster && recovery.believesBalancer && recovery.replaces && !canQuorateAct(recovery);
  return [
    { when: 'a member is lost', share: lost(1) },
    { when: 'a zone is lost', share: isSpread ? 0 : lost(zoneMembers) },
    {
      when: 'Auto Scaling replaces healthy members along with an unhealthy one',
      share: isCulled ? lost(2) : 0,
    },
    { when: 'the group is scaled in', share: recovery.stopsGracefully ? 0 : lost(surplus) },
    {
      when: 'a split heals',
      share: recovery.mergesWrites ? 0 : Math.floor((members - 1) / 2) / members,
    },
    { when: 'the warm pool is stopped', share: pooled > 0 ? lost(pooled, members + pooled) : 0 },
  ];
};
