/**
 * A member can hang until its peers drop it from the cluster, if the heartbeat timeout is short. When it wakes, it runs
 * alone and later merges stale data: users are logged out, and logged-out sessions come back. So such a member is
 * killed without waiting for the startup grace period. If there is a reason to wait (`reasonToWait`), it is only
 * deregistered, and is evicted after the grace period.
 */

import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import { remainingCopy } from './remaining-copy.ts';

export const blocksDroppedMember = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { instanceId, hangsOutsideCluster, graceEndMs } = member;
  const isInGrace = hangsOutsideCluster && situation.observation.nowMs < graceEndMs;
  const doubt = isInGrace ? reasonToWait(situation, member) : null;
  if (doubt === null) return [];
  const reason = `${instanceId} hangs outside the cluster and may merge stale data when it wakes, but ${doubt}`;
  return [blockedUnlessEvicted('I13', reason, instanceId, graceEndMs)];
};

const reasonToWait = (situation: Assessment, member: MemberFacts): string | null => {
  const { instanceId, droppedBy, isOneOfTwo, isStopping } = member;
  const { canServe, synced, covered, expected, majority } = situation.facts.cluster;
  if (isStopping) return 'its service is stopping';
  if (droppedBy.length === 0 && !canServe && !isOneOfTwo) return 'the other members have no quorum';
  if (synced.length === 0) {
    const present = [instanceId, ...majority, ...droppedBy];
    return expected.every((id) => id !== null && present.includes(id)) ? null : 'another member is missing';
  }
  const { answer, otherLoss } = remainingCopy(situation, member, droppedBy);
  if (answer === 'yes') return null;
  const isKnown = covered.includes(instanceId) || synced.some(({ name }) => name === instanceId);
  return isKnown ? otherLoss : 'another member was lost at the same time';
};

/**
 * Whether a failover may kill this dropped member because it may be stalling the remaining members. A dropped member
 * can stall the connections over which their sessions are read (docs/adr/0019). If one of them has been missing probes,
 * its sessions matter more than the dropped member's stale copy. If the dropped member's process has restarted
 * meanwhile, its host refuses the kill.
 */
export const mayStallSurvivors = (
  { policy, facts, state }: Assessment,
  { instanceId, runsOutsideCluster, isStopping }: MemberFacts,
): boolean => {
  const { nodes } = activeGroupState(state);
  // A gap between ticks restarts the timers of all members at once, and is no sign that one has missed a probe.
  const hasMissedProbes = (id: InstanceId): boolean =>
    facts.members.get(id)?.isUnstable === true &&
    (nodes[id]?.worksSinceMs ?? Infinity) > (nodes[instanceId]?.failingSinceMs ?? Infinity);
  return (
    runsOutsideCluster &&
    !isStopping &&
    policy.prefer === 'mitigation' &&
    policy.sessions &&
    facts.cluster.majority.some(hasMissedProbes)
  );
};
