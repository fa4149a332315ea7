/**
 * The last-copy rule (I13): a responsive member is not destroyed while it may hold the only copy of some data. It may
 * be destroyed only if backups were in sync before its fault, and every other member that was in the cluster then is
 * still there and healthy. No deadline overrides this.
 */
import type { Assessment } from '../model/actions.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import type { BackupCover, MemberFacts } from './facts/facts.ts';

const WITHOUT_BACKUP: Readonly<Record<Exclude<BackupCover, 'synced'>, string | null>> = {
  empty: null,
  neverSynced: 'backups have not been confirmed in sync',
  unsynced: 'backups were not confirmed in sync while it was a member',
  apart: 'it ran apart from the only other member',
};

/** Why the member may hold the only copy of some data; `null`: it does not. */
export const lastCopyRisk = (situation: Assessment, member: MemberFacts): string | null =>
  member.backups === 'synced'
    ? (otherLoss(situation, member) ?? unstablePeer(situation, member))
    : WITHOUT_BACKUP[member.backups];

/**
 * Names a peer that has been healthy only briefly, or returns `null`. A member that fails intermittently looks healthy
 * in some ticks, but the backups on it cannot be relied on.
 */
const unstablePeer = ({ facts }: Assessment, { instanceId }: MemberFacts): string | null => {
  const peer = facts.cluster.majority.find((id) => id !== instanceId && facts.members.get(id)?.isUnstable === true);
  return peer === undefined ? null : `${peer} has been healthy for only a few seconds`;
};

/**
 * Names another member that was lost, has failed or is being evicted since backups were last in sync. Returns `null` if
 * there is none.
 * @param responding members that still respond, and so do not count as lost although they are not healthy
 */
export const otherLoss = (
  { facts, state }: Assessment,
  { instanceId }: MemberFacts,
  responding: readonly InstanceId[] = [],
): string | null => {
  const lost = facts.cluster.synced.find(({ name, isIntact, isSameProcess }) => {
    const isThere = isIntact || (isSameProcess && responding.includes(name));
    return name !== instanceId && (!isThere || state.evictions.some(isSame({ instanceId: name })));
  });
  return lost === undefined ? null : `${lost.name} has failed or left since backups were last in sync`;
};
