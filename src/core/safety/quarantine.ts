/** The rules for beginning a quarantine. It destroys nothing, but logs out the users whose sessions only that member holds. */
import { onlyZoneSeen } from '../diagnosis/quorum-loss.ts';
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { MIN_MEMBERS_FOR_QUORUM } from '../model/diagnosis.ts';
import { quarantinesOf } from '../model/quarantines.ts';
import { activeGroupState } from '../model/state.ts';
import { blocksUnjudgedCluster } from './certainty.ts';
import { blocksQuorumLoss } from './quorum.ts';
import { failedRemedy } from './remedy.ts';

export const blocksDoubtfulQuarantine = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { state, facts, observation } = situation;
  const { instanceId, suspicion } = member;
  const { condition, expected, canServe } = facts.cluster;
  // A failover has confirmed the loss of quorum by itself.
  const isConfirmed = state.failover !== null && state.failover.from === state.active;
  const isUnseen =
    activeGroupState(state).isUnreadable === true || (!canServe && onlyZoneSeen(state, observation) !== null);
  // A stall that began before the last quarantine has not followed the data of that member. A record without
  // a symptom has taken over from an eviction, which had suspended the member before the record began.
  const isIndependent = quarantinesOf(state).some(
    ({ fence, symptom, startedAtMs }) =>
      fence === state.remedy?.fence && symptom !== undefined && (suspicion?.sinceMs ?? Infinity) < startedAtMs,
  );
  const futile = isIndependent ? null : failedRemedy(situation, member);
  return [
    // Successors that are still starting say nothing about this member.
    ...(isConfirmed || condition === 'Forming' ? [] : blocksUnjudgedCluster(situation, member)),
    ...(isUnseen && !isConfirmed
      ? [blockedBy('I2', 'the probers may see only a part of the cluster', instanceId)]
      : []),
    ...(expected.length < MIN_MEMBERS_FOR_QUORUM && !isConfirmed ? blocksQuorumLoss(situation, member) : []),
    ...(futile === null ? [] : [blockedUnlessEvicted('I14', futile, instanceId)]),
  ];
};

/** Each quarantined instance is paid for until a person decides. */
export const blocksTooManyQuarantines = (
  { state, facts }: Assessment,
  { instanceId }: MemberFacts,
): readonly SafetyBlock[] => {
  const { length } = quarantinesOf(state);
  return length < facts.cluster.desired
    ? []
    : [blockedUnlessEvicted('I9', `${length} members are in quarantine already, as many as the group has`, instanceId)];
};
