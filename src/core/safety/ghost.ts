/** I3 for a `Ghost`, a terminated member that is still listed: only a fence removes it. */
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import { peersOf, refusalForFence } from '../remediation/fence.ts';
import type { MemberFacts } from './facts/facts.ts';

export const blocksUnfenceableGhost = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  if (member.condition !== 'Ghost') return [];
  const why = refusalForFence(peersOf(situation, member), situation.facts.cluster.expected.length);
  return why === null ? [] : [blockedBy('I3', `it cannot be fenced: ${why}`, member.instanceId)];
};
