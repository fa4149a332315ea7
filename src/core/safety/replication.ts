/**
 * The backup-sync rule (I4): after the loss of a member, the next kill waits until backups are in sync again. With
 * `prefer: mitigation` the wait has a deadline, and is skipped for a member that cannot hand its data over. For
 * responsive members the last-copy rule (last-copy.ts) applies as well, and has no deadline.
 */
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import { activeGroupState } from '../model/state.ts';
import type { MemberFacts } from './facts/facts.ts';

export const blocksDuringReplication = (
  { policy, state, observation, facts }: Assessment,
  { instanceId, condition, suspicion, isCutOff }: MemberFacts,
): readonly SafetyBlock[] => {
  // `resync` is set by the diagnosis when a member leaves, and also by planners when they add or remove a member.
  const resync =
    activeGroupState(state).resync ?? (facts.cluster.hasUnconfirmedLoss ? { sinceMs: observation.nowMs } : null);
  const evidence = suspicion?.evidence;
  const cannotHandOver = evidence === 'silence' || evidence === 'stuck' || isCutOff;
  if (cannotHandOver && policy.prefer === 'mitigation') return [];
  if (resync === null || OUTSIDE_CLUSTER.includes(condition)) return [];
  const untilMs = policy.prefer === 'data' ? null : resync.sinceMs + policy.safetyDeadlineMs;
  if (untilMs !== null && observation.nowMs >= untilMs) return [];
  const reason = 'backups are still re-replicating';
  return [blockedBy('I4', reason, instanceId, untilMs)];
};

/** A member outside the cluster holds none of the cluster's backups. */
const OUTSIDE_CLUSTER: readonly Diagnosis['condition'][] = ['Dead', 'Ghost', 'Island'];
