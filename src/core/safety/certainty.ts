/** The insufficient-evidence rule (I2): Quorate takes no action on what it cannot observe or diagnose. */

import { blocksUnclearGroup } from '../group-by-tag.ts';
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { ClusterDiagnosis } from '../model/diagnosis.ts';
import { seconds } from '../seconds.ts';

export const blocksBlindAction = (situation: Assessment): readonly SafetyBlock[] => {
  const { policy, observation, cluster } = situation;
  const { inventory, nowMs } = observation;
  const lateMs = latenessOf(situation);
  return [
    ...(inventory.ok ? [] : [blockedBy('I2', `the inventory cannot be read: ${inventory.error}`)]),
    ...blocksUnclearGroup(inventory),
    ...(cluster.condition === 'Blind' ? [blockedBy('I2', 'no prober sees the cluster')] : []),
    ...(lateMs > policy.lateAfterMs ? [blockedBy('I2', `this tick is ${seconds(lateMs)} late`, null, nowMs)] : []),
  ];
};

/**
 * How late this tick is: by starting late or by taking too long to observe, whichever is worse. A late tick would
 * decide on stale facts.
 */
const latenessOf = ({ policy, observation }: Assessment): number => {
  const { dueAtMs, startedAtMs, nowMs } = observation;
  return Math.max(startedAtMs - dueAtMs, nowMs - startedAtMs - OBSERVATION_DEADLINES_MAX * policy.probeDeadlineMs);
};

/**
 * How many probe deadlines the observation may take before the tick counts as late. It normally takes one deadline plus
 * the calls around it, so three are generous.
 */
const OBSERVATION_DEADLINES_MAX = 3;

/** Without a healthy majority, Quorate cannot tell which member is the unhealthy one. */
export const blocksUnjudgedCluster = (
  { facts: { cluster, members } }: Assessment,
  { instanceId, holdsUpSplit, droppedBy, isOneOfTwo, isFailedLaunch, isEmptyIsland }: MemberFacts,
): readonly SafetyBlock[] => {
  if (!UNJUDGED.includes(cluster.condition) || holdsUpSplit || droppedBy.length > 0) return [];
  if (cluster.condition === 'Split' && isEmptyIsland) return [];
  // A failed launch may be replaced in a group that has no members at all, because there is no cluster that a wrong
  // diagnosis could harm.
  if (isFailedLaunch && cluster.expected.length === 0 && cluster.majority.length === 0) return [];
  // A cluster of two members is diagnosed as `Forming` while a third instance boots, and as `Unknown` while a third
  // member restarts in its slot. Neither holds data, so that must not block the eviction of one of the two.
  const isThirdStarting = cluster.expected.some(
    (id) => id !== instanceId && ['Starting', 'Dead'].includes(members.get(id ?? '')?.condition ?? ''),
  );
  if (isOneOfTwo && (cluster.condition === 'Forming' || (cluster.condition === 'Unknown' && isThirdStarting)))
    return [];
  return [blockedBy('I2', `the cluster is ${cluster.condition}: ${cluster.because}`, instanceId)];
};

const UNJUDGED: readonly ClusterDiagnosis['condition'][] = ['Unknown', 'Forming', 'Split'];
