/**
 * A member that hangs until its peers drop it (with a short heartbeat timeout) wakes as an island, and later merges
 * stale data: users are logged out, and logged-out sessions come back. So it is killed without the startup grace,
 * unless there is doubt. In doubt it is deregistered, and evicted after the grace.
 */
import { type Assessment, blockedUnlessEvicted, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from './facts/facts.ts';
import { otherLoss } from './last-copy.ts';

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
  const isKnown = covered.includes(instanceId) || synced.some(({ name }) => name === instanceId);
  return isKnown ? otherLoss(situation, member, droppedBy) : 'another member was lost at the same time';
};

/**
 * A dropped member can stall the connections on which a failover reads the remaining members (docs/adr/0019). If one of them misses
 * probes, its sessions count for more than the dropped member's stale copy. A host that has restarted meanwhile refuses the kill.
 */
export const mayStallSurvivors = (
  { policy, facts }: Assessment,
  { runsOutsideCluster, isStopping }: MemberFacts,
): boolean =>
  runsOutsideCluster &&
  !isStopping &&
  policy.prefer === 'mitigation' &&
  policy.sessions &&
  facts.cluster.majority.some((id) => facts.members.get(id)?.isUnstable === true);
