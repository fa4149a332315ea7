/** What an eviction would lose, for the operator who is about to override the gate. */
import { dataAccountOf } from '../data/account.ts';
import { lostPercent } from '../data/loss.ts';
import { type BackupSync, backupSyncOf } from '../diagnosis/backup-sync.ts';
import type { Assessment } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import { lastCopyRisk } from './last-copy.ts';
import { blocksSilentLastCopy } from './silent-member.ts';

/** The safety rules rely on the last confirmation, which may be from before the fault, or only assumed. */
const GROUNDS: Readonly<Record<BackupSync, string>> = {
  synced: 'because backups are in sync',
  assumed: 'if those backups are complete: the members do not report on them',
  unconfirmed: 'if those backups are still complete: they are not confirmed in sync now',
  single: 'but a single member has no backups',
};

export const evictionLoss = (situation: Assessment, instanceId: InstanceId): string => {
  const member = situation.facts.members.get(instanceId);
  if (member === undefined) return 'unknown: the member was not evaluated';
  if (!member.isResponsive && !member.isListed && situation.facts.cluster.majority.length > 0)
    return blocksSilentLastCopy(situation, member).length > 0
      ? 'the entries that only this member holds. They are out of reach now, and would be destroyed'
      : 'nothing more, because the member has already left the cluster';
  const risk = lastCopyRisk(situation, member);
  if (risk !== null) return `all data of which this member holds the only copy (${risk})`;
  if (member.condition === 'Island') return 'what was written to this member while it was an island';
  const { holders, backups } = dataAccountOf(situation.state);
  return backups.count === 0
    ? `about ${lostPercent(1, Math.max(1, holders.length), 0)} % of the sessions, because the maps have no synchronous backup`
    : `none for maps with a synchronous backup, ${GROUNDS[backupSyncOf(activeGroupState(situation.state))]}`;
};
