/** I2, certainty: Quorate takes no action on what it cannot see or judge. */
import { blockedBy, type SafetyBlock, type Situation } from '../acts.ts';
import { blocksUnclearGroup } from '../following.ts';
import type { InstanceId } from '../observation.ts';
import { seconds } from '../seconds.ts';
import { activeGroupState, type ClusterDiagnosis, quorumOf } from '../state.ts';
import { quorumThatDropped } from './dropped-member.ts';
import { isOneOfTwo } from './two-members.ts';

export const blocksBlindAction = (situation: Situation): readonly SafetyBlock[] => {
  const { policy, observation, cluster } = situation;
  const { inventory, nowMs } = observation;
  const lateMs = latenessOf(situation);
  return [
    ...(inventory.ok ? [] : [blockedBy('I2', `the inventory cannot be read: ${inventory.error}`)]),
    ...blocksUnclearGroup(inventory),
    ...(cluster.condition === 'Blind' ? [blockedBy('I2', 'no prober sees the cluster')] : []),
    ...(lateMs > policy.lateAfterMs
      ? [blockedBy('I2', `this tick is ${seconds(lateMs)} late`, null, nowMs)]
      : []),
  ];
};

/** A tick that began late, or that took too long to observe, would decide on stale facts. */
const latenessOf = ({ policy, observation }: Situation): number => {
  const { dueAtMs, startedAtMs, nowMs } = observation;
  return Math.max(
    startedAtMs - dueAtMs,
    nowMs - startedAtMs - OBSERVATION_DEADLINES_MAX * policy.probeDeadlineMs,
  );
};

/** Observing takes one probe deadline plus the calls around it; three deadlines are generous. */
const OBSERVATION_DEADLINES_MAX = 3;

/** Without a healthy majority, Quorate cannot tell which member is the unhealthy one. */
export const blocksUnjudgedCluster = (
  situation: Situation,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { cluster } = situation;
  if (!UNJUDGED.includes(cluster.condition) || isSplitWaitingFor(situation, instanceId)) return [];
  if (quorumThatDropped(situation, instanceId).length > 0) return [];
  // A booting third instance makes a cluster of two look as if it were forming.
  if (cluster.condition === 'Forming' && isOneOfTwo(situation, instanceId)) return [];
  return [blockedBy('I2', `the cluster is ${cluster.condition}: ${cluster.because}`, instanceId)];
};

const UNJUDGED: readonly ClusterDiagnosis['condition'][] = ['Unknown', 'Forming', 'Split'];

export const mayBeSplit = ({ condition }: ClusterDiagnosis): boolean =>
  condition === 'Split' || condition === 'Unknown';

/**
 * The partitions of a split can all wait for one unhealthy member, and do not merge before it is gone. That member is
 * identified beyond doubt when all others are healthy, list it, and have quorum between them. A partition still lists
 * the other one until it has given up the master, which needs an answer from the unhealthy member; until then the
 * cluster is `Unknown`, not `Split`.
 */
export const isSplitWaitingFor = (
  { policy, state, cluster, observation: { nowMs } }: Situation,
  instanceId: InstanceId,
): boolean => {
  const { seats, nodes } = activeGroupState(state);
  const victim = nodes[instanceId];
  if (!mayBeSplit(cluster) || victim === undefined) return false;
  const others = seats.flatMap(({ instanceId: id }) =>
    id === null || id === instanceId ? [] : (nodes[id] ?? []),
  );
  return (
    others.length >= quorumOf(seats.length) &&
    others.every(
      ({ worksSinceMs, streaks, view }) =>
        worksSinceMs !== null &&
        nowMs - worksSinceMs >= policy.faultToleranceMs &&
        Object.keys(streaks).length === 0 &&
        view?.includes(victim.address) === true,
    )
  );
};
