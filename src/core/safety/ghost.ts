/**
 * The quorum-protection rule (I3) for a `Ghost`: a terminated member that the cluster still lists. Only a fence (a
 * firewall rule on its peers) can remove it, so its eviction is blocked if it cannot be fenced.
 */
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import { peersOf, refusalForFence } from '../remediation/fence.ts';
import type { MemberFacts } from './facts/facts.ts';

export const blocksUnfenceableGhost = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  if (member.condition !== 'Ghost') return [];
  const why = refusalForFence(peersOf(situation, member), situation.facts.cluster.expected.length);
  return why === null ? [] : [blockedBy('I3', `it cannot be fenced: ${why}`, member.instanceId)];
};
