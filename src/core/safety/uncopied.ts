/**
 * The last-copy rule (I13) in a failover to the standby group. Session replication reads only the cluster that the healthy
 * members form, so the entries that only other members hold stay behind. Quorate ends no such member by itself.
 */
import { type Assessment, blockedBy, type SafetyBlock, withOverride } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { lastCopyRisk } from './last-copy.ts';
import { remainingCopy } from './remaining-copy.ts';

/** Whether the member's process may still run, and has been part of the cluster. */
export const mayHoldEntries = ({ mayBeRunning, backups }: MemberFacts): boolean => mayBeRunning && backups !== 'empty';

/** Whether the member may hold entries that the healthy members lack. Without evidence, the answer is yes. */
export const mayHoldUncopied = (situation: Assessment, member: MemberFacts): boolean => {
  if (member.isHealthy || !mayHoldEntries(member)) return false;
  // A member that runs apart from the cluster may have accepted writes of its own.
  if (member.isResponsive && !member.isListed) return true;
  const { answer } = remainingCopy(situation, member);
  if (answer !== 'unknown') return answer === 'no';
  return situation.facts.cluster.majority.length === 0 || lastCopyRisk(situation, member) !== null;
};

export const blocksUncopied = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] =>
  mayHoldUncopied(situation, member)
    ? [withOverride(blockedBy('I13', `${member.instanceId} may hold entries that cannot be copied`), 'failover')]
    : [];
