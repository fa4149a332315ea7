/**
 * I4, replication: after the loss of a member, the next kill waits until backups are in sync again. With `prefer:
 * mitigation` the wait has a deadline, and is skipped for a member that cannot hand its data over. For responsive
 * members last-copy.ts applies as well, and has no deadline.
 */
import { blockedBy, type SafetyBlock, type Situation } from '../acts.ts';
import { isCutOff } from '../judge/confirmation.ts';
import type { InstanceId } from '../observation.ts';
import { activeGroupState, type Diagnosis } from '../state.ts';

export const blocksDuringReplication = (
  situation: Situation,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { policy, state, observation, nodes: diagnoses } = situation;
  const { resync, nodes } = activeGroupState(state);
  const evidence = diagnoses.find((each) => each.instanceId === instanceId)?.suspicion?.evidence;
  const cannotHandOver =
    evidence === 'silence' || evidence === 'stuck' || isCutOff(situation, instanceId);
  if (cannotHandOver && policy.prefer === 'mitigation') return [];
  if (resync === null || OUTSIDE_CLUSTER.includes(nodes[instanceId]?.condition ?? 'Unknown'))
    return [];
  const untilMs = policy.prefer === 'data' ? null : resync.sinceMs + policy.safetyDeadlineMs;
  if (untilMs !== null && observation.nowMs >= untilMs) return [];
  const reason = 'backups are still re-replicating';
  return [blockedBy('I4', reason, instanceId, untilMs)];
};

/** A member outside the cluster holds none of the cluster's backups. */
const OUTSIDE_CLUSTER: readonly Diagnosis['condition'][] = ['Dead', 'Ghost', 'Island'];
