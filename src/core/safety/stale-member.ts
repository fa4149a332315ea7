/**
 * A member that hangs until its peers drop it (with a short heartbeat timeout) wakes as an island, and later merges
 * stale data: users are logged out, and logged-out sessions come back. So it is killed without the startup grace,
 * unless there is doubt. In doubt it is deregistered, and evicted after the grace.
 */
import { blockedBy, overrideFor, type SafetyBlock, type Situation } from '../acts.ts';
import { backupsOf } from '../judge/backups.ts';
import { canServeWithoutMember } from '../judge/quorum-loss.ts';
import { isSame } from '../observation.ts';
import { activeGroupState, type Diagnosis, hostOf, isSlotFilledFrom } from '../state.ts';
import { hangsOutsideCluster, quorumThatDropped } from './dropped-member.ts';
import { healthyMembers, otherLoss } from './last-copy.ts';
import { graceEndOf } from './restart-grace.ts';
import { isOneOfTwo } from './two-members.ts';

export const blocksDroppedMember = (
  situation: Situation,
  node: Diagnosis,
): readonly SafetyBlock[] => {
  const { instanceId } = node;
  const isHanging = hangsOutsideCluster(situation, node);
  const untilMs = graceEndOf(situation, node);
  const doubt =
    isHanging && situation.observation.nowMs < untilMs ? reasonToWait(situation, node) : null;
  if (doubt === null) return [];
  const reason = `${instanceId} hangs outside the cluster and may merge stale data when it wakes, but ${doubt}: ${overrideFor(instanceId)}`;
  return [blockedBy('I13', reason, instanceId, untilMs)];
};

const reasonToWait = (situation: Situation, node: Diagnosis): string | null => {
  const { state, cluster } = situation;
  const side = activeGroupState(state);
  const backups = backupsOf(side);
  if (hostOf(state, node.instanceId)?.report?.isStopping === true) return 'its service is stopping';
  const quorum = quorumThatDropped(situation, node.instanceId);
  const canServe = canServeWithoutMember(situation) || isOneOfTwo(situation, node.instanceId);
  if (quorum.length === 0 && !canServe) return 'the other members have no quorum';
  if (backups.members.length === 0) {
    const others = side.seats.filter((seat) => !isSame(node)(seat));
    return others.every(isSlotFilledFrom([...cluster.core, ...quorum]))
      ? null
      : 'another member is missing';
  }
  const isKnown =
    backups.covered.includes(node.instanceId) ||
    backups.members.some(({ address }) => address === node.address);
  const healthy = [...healthyMembers(situation), ...quorum];
  return isKnown ? otherLoss(situation, node, healthy) : 'another member was lost at the same time';
};
