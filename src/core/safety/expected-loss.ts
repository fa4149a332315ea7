/** What an eviction would lose, for the operator who is about to override the gate. */
import type { Assessment } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { lastCopyRisk } from './last-copy.ts';

export const evictionLoss = (situation: Assessment, instanceId: InstanceId): string => {
  const member = situation.facts.members.get(instanceId);
  if (member === undefined) return 'unknown: the member was not evaluated';
  if (!member.isResponsive && !member.isListed && situation.facts.cluster.majority.length > 0)
    return 'nothing more, because the member has already left the cluster';
  const risk = lastCopyRisk(situation, member);
  if (risk !== null) return `all data of which this member holds the only copy (${risk})`;
  return member.condition === 'Island'
    ? 'what was written to this member while it was an island'
    : 'none for maps with a synchronous backup, because backups are in sync';
};
