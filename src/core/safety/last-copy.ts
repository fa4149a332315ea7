/**
 * The last-copy rule (I13): a responsive member is destroyed only if a copy of all data remains (remaining-copy.ts), or
 * if it is the single failure of a cluster whose backups were in sync. No deadline overrides this.
 */

import { ASSUMED_IN_SYNC_MS, areBackupsInSync } from '../diagnosis/backups.ts';
import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import { knownBackupCountOf } from '../model/backup-count.ts';
import type { BackupCover, MemberFacts } from '../model/derived-facts.ts';
import { isSame } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import { remainingCopy } from './remaining-copy.ts';

const WITHOUT_BACKUP: Readonly<Record<Exclude<BackupCover, 'synced'>, string | null>> = {
  empty: null,
  neverSynced: 'backups have not been confirmed in sync',
  unsynced: 'backups were not confirmed in sync while it was a member',
  apart: 'it ran apart from the only other member',
};

/** A fenced process is never let back in, so the end of its eviction takes nothing more from the cluster. */
export const isFencedOut = ({ state }: Assessment, member: MemberFacts): boolean =>
  !member.isListed && state.fences.some(isSame(member));

/** Why the member may hold the only copy of some data; `null`: it does not. */
export const lastCopyRisk = (situation: Assessment, member: MemberFacts): string | null => {
  const { answer, otherLoss } = remainingCopy(situation, member);
  if (answer === 'yes' && isFencedOut(situation, member)) return null;
  if (member.backups !== 'synced') return WITHOUT_BACKUP[member.backups];
  // A member that still fails beside this one may share its cause, and a wrong diagnosis must cost at most one of them.
  const isCopied = answer === 'yes' && failingPeerOf(situation, member) === undefined;
  return (isCopied ? null : otherLoss) ?? unstablePeer(situation, member);
};

/** A degraded member still serves its sessions most of the time, so it is kept if they are known to have no backup. */
export const blocksWithoutBackups = (
  { state, observation }: Assessment,
  { instanceId }: MemberFacts,
): readonly SafetyBlock[] =>
  knownBackupCountOf(state, observation.nowMs)?.count === 0
    ? [blockedUnlessEvicted('I13', `${instanceId} responds, and its sessions have no backup`, instanceId)]
    : [];

/** Whether the risk ends by itself: every member is healthy, and the last change is too recent for backups to be confirmed. */
export const isSyncing = (situation: Assessment, member: MemberFacts): boolean => {
  const group = activeGroupState(situation.state);
  const changedAtMs = Math.max(
    group.resync?.sinceMs ?? 0,
    ...group.core.map((id) => group.nodes[id]?.worksSinceMs ?? 0),
  );
  return (
    member.isHealthy &&
    group.core.length > 1 &&
    failingPeerOf(situation, member) === undefined &&
    (!areBackupsInSync(group) || unstablePeer(situation, member) !== null) &&
    situation.observation.nowMs - changedAtMs < ASSUMED_IN_SYNC_MS
  );
};

/** Another member that fails, and is still in the cluster or runs apart from it. */
const failingPeerOf = ({ facts }: Assessment, member: MemberFacts): MemberFacts | undefined =>
  [...facts.members.values()].find(
    (each) => each !== member && !each.isHealthy && (each.isListed || each.isResponsive),
  );

/**
 * Names a peer that has been healthy only briefly, or returns `null`. A member that fails intermittently looks healthy
 * in some ticks, but the backups on it cannot be relied on.
 */
const unstablePeer = ({ facts }: Assessment, { instanceId }: MemberFacts): string | null => {
  const peer = facts.cluster.majority.find((id) => id !== instanceId && facts.members.get(id)?.isUnstable === true);
  return peer === undefined ? null : `${peer} has been healthy for only a few seconds`;
};
