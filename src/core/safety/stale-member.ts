/**
 * A member that hangs until its peers drop it (with a short heartbeat timeout) wakes as an island, and later merges stale data: users
 * are logged out, and logged-out sessions come back. So it is killed without the startup grace, unless there is doubt. In doubt it is
 * deregistered, and evicted after the grace.
 */
import { type Hold, heldBy, overrideFor, type Situation } from '../acts.ts';
import { canServeWithoutMember } from '../judge/quorum-loss.ts';
import { instanceIn } from '../observation.ts';
import { activeSide, type Diagnosis, hostOf } from '../state.ts';
import { otherLoss } from './last-copy.ts';
import { graceEndOf } from './restart-grace.ts';

export const blocksDroppedMember = (situation: Situation, node: Diagnosis): readonly Hold[] => {
  const { instanceId, condition, isResponsive } = node;
  const { outage, isExhausted } = hostOf(situation.state, instanceId) ?? {};
  const isHanging =
    condition === 'Dead' &&
    isResponsive !== true &&
    outage?.mayRestart === false &&
    isExhausted !== true &&
    instanceIn(situation.observation, instanceId)?.ec2State === 'running';
  const untilMs = graceEndOf(situation, node);
  const doubt =
    isHanging && situation.observation.nowMs < untilMs ? doubtAbout(situation, node) : null;
  if (doubt === null) return [];
  const reason = `${instanceId} hangs outside the cluster and may merge stale data when it wakes, but ${doubt}: ${overrideFor(instanceId)}`;
  return [heldBy('I13', reason, instanceId, untilMs)];
};

const doubtAbout = (situation: Situation, node: Diagnosis): string | null => {
  const { state, cluster } = situation;
  const { backups, seats } = activeSide(state);
  if (hostOf(state, node.instanceId)?.report?.isStopping === true) return 'its service is stopping';
  if (!canServeWithoutMember(situation)) return 'the other members have no quorum';
  const isAnotherMissing = seats.some(
    ({ instanceId: id }) => id !== null && id !== node.instanceId && !cluster.core.includes(id),
  );
  const wasLeftBehind =
    backups !== undefined &&
    backups.members.length > 0 &&
    !backups.covered.includes(node.instanceId) &&
    backups.members.every(({ address }) => address !== node.address);
  if (wasLeftBehind) return 'another member was lost at the same time';
  if (backups !== undefined && backups.members.length > 0)
    return otherLoss(situation, node, backups);
  return isAnotherMissing ? 'another member is missing' : null;
};
