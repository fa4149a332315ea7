/**
 * The quorum-protection rule (I3) for a cluster of two, which has no quorum to keep. One member is evicted only if the
 * other serves canary reads, both probers see the victim fail, and a third source confirms that: its peer, its host,
 * EC2, or the operator who gives the command. If two healthy members are split from each other, neither is evicted.
 */

import { certainlyFailsUsers } from '../facts/serving.ts';
import { blockedBy, type SafetyBlock, withOverride } from '../model/actions.ts';
import type { Facts, MemberFacts } from '../model/derived-facts.ts';
import { stallsPeers } from '../model/symptoms.ts';

const isWorkingMember = ({ isHealthy, degradedBy }: MemberFacts): boolean =>
  isHealthy && (degradedBy === null || !stallsPeers(degradedBy));

export const blocksOneOfTwo = (
  { cluster, members }: Facts,
  member: MemberFacts,
  isOrdered: boolean,
): readonly SafetyBlock[] => {
  const { instanceId, failingProbers, degradedBy, isCutOff, hangsOutsideCluster } = member;
  const other = cluster.majority.find((id) => id !== instanceId) ?? '';
  const block = (why: string): SafetyBlock => blockedBy('I3', `with only two members, ${why}`, instanceId);
  const peer = members.get(other);
  if (peer?.servesReads !== true) return [block(`it is unknown whether ${other} is processing operations (canary)`)];
  // A degraded member still answers its peer, so the checks below would never pass. That the peer does not share its
  // symptom serves as the third source.
  if (degradedBy !== null && peer.degradedBy === null) return [];
  // A failing application says nothing against either member's copy of the data.
  if (certainlyFailsUsers(member) && [member, peer].every(isWorkingMember)) return [];
  if (failingProbers < 2) return [block('it does not fail for both probers')];
  // A peer that has dropped the member has confirmed its failure, and cannot be asked about it any more.
  return isCutOff || hangsOutsideCluster || isOrdered
    ? []
    : [withOverride(block(`neither ${other} nor its own host confirms the failure`), 'evict')];
};
