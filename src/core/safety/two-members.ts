/**
 * I3 for a cluster of two, which has no quorum to keep. One member is evicted only if the other serves canary reads,
 * and the victim fails for both probers and for a third source: its peer, its host, EC2, or the operator who gives the
 * command. If two healthy members are split from each other, neither is evicted.
 */
import type { Facts, MemberFacts } from '../facts/facts.ts';

/** Why this member of two may not be evicted; `null`: it may. */
export const twoMemberBlockReason = (
  { cluster, members }: Facts,
  { instanceId, failingProbers, isTooSlow, isCutOff, hangsOutsideCluster }: MemberFacts,
  isOrdered: boolean,
): string | null => {
  const other = cluster.majority.find((id) => id !== instanceId) ?? '';
  if (members.get(other)?.servesReads !== true)
    return `fleet of two: it is unknown whether ${other} is processing operations (canary)`;
  // Such a member fails no probe and answers its peer. The comparison with that peer is the third source.
  if (isTooSlow) return null;
  if (failingProbers < 2) return 'fleet of two: it does not fail for both probers';
  // A peer that has dropped the member has confirmed its failure, and cannot be asked about it any more.
  return isCutOff || hangsOutsideCluster || isOrdered
    ? null
    : `fleet of two: neither ${other} nor its own host confirms the failure: npx quorate evict ${instanceId} --reason "..."`;
};
