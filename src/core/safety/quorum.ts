/**
 * The quorum-protection rule (I3): the cluster must keep quorum without the victim. New members do not count towards
 * quorum, nor does a member that failed a moment ago: an unhealthy member may flap, and a memory leak hits all members
 * at the same time.
 *
 * When quorum is already lost, members that are gone may still be replaced, because the serving or stalled members lose nothing.
 * The same holds for a new member that never started. An island (a member that runs outside the majority partition) is
 * not evicted then: Quorate cannot tell which network partition is the real cluster, and partitions merge by
 * themselves. That also covers a cluster that splits before it was stable, when only one partition has member slots
 * (`seats`).
 */

import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { MIN_MEMBERS_FOR_QUORUM, quorumOf } from '../model/diagnosis.ts';
import { blocksOneOfTwo } from './two-members.ts';

/** The circumstances of a member's removal. */
export interface Removal {
  /**
   * An operator has commanded the removal. That lifts the fleet's rate limit, because the operator may know why a
   * fourth member fails within the hour. In a fleet of two, the command also counts as the third source that confirms
   * the failure.
   */
  readonly isOrdered?: boolean;
  /** The member leaves only after a spare has joined; quorum is checked again then. */
  readonly hasSpare?: boolean;
}

export const blocksQuorumLoss = (
  { facts, observation }: Assessment,
  member: MemberFacts,
  { isOrdered = false, hasSpare = false }: Removal = {},
): readonly SafetyBlock[] => {
  const { instanceId, condition, slot } = member;
  const { majority, expected, desired, isRepairable, isStalled } = facts.cluster;
  if (member.isFailedLaunch || (member.isGone && (isRepairable || isStalled))) return [];
  if (member.holdsUpSplit || member.droppedBy.length > 0) return [];
  if (member.isEmptyIsland && majority.every((id) => facts.members.get(id)?.servesReads === true)) return [];
  if (condition === 'Island' && slot === null && majority.length < quorumOf(desired)) {
    const reason = `${majority.length} of ${desired} members are together, which is no quorum: the separated members may be the real cluster`;
    return [blockedBy('I3', reason, instanceId)];
  }
  const needed = quorumOf(expected.length);
  const countsAtMs = expected
    .flatMap((id) => (id === instanceId ? [] : (facts.members.get(id ?? '') ?? [])))
    // Members that cannot reach each other are no quorum. That matters only while the victim is still one of them.
    .filter(({ reachesNoPeer }) => !reachesNoPeer || !member.isListed)
    .flatMap(({ countsForQuorumAtMs }) => countsForQuorumAtMs ?? [])
    .sort((a, b) => a - b);
  const left = countsAtMs.filter((atMs) => observation.nowMs >= atMs).length;
  const isSmall = expected.length < MIN_MEMBERS_FOR_QUORUM;
  // With fewer than three expected members, the stricter checks below apply, unless the victim is not an expected
  // member (it is new, or in Auto Scaling's Standby state).
  if (left >= needed && (!isSmall || slot === null)) return [];
  if (isSmall || (left === 1 && member.isOneOfTwo)) {
    if (left === 1 && hasSpare) return [];
    return left === 1
      ? blocksOneOfTwo(facts, member, isOrdered)
      : [blockedBy('I3', describeTooFewMembers(expected.length), instanceId)];
  }
  const reason = `eviction would break quorum: it would leave ${left} of ${expected.length} healthy, ${needed} required`;
  // The block ends when enough members have been healthy for long enough.
  return [blockedBy('I3', reason, instanceId, countsAtMs[needed - 1])];
};

const describeTooFewMembers = (seats: number): string =>
  seats === 0 ? 'no member has been stable yet' : `no member of the ${seats} would be left that is known to be healthy`;
