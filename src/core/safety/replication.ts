/**
 * The backup-sync rule (I4): after the loss of a member, the next kill waits until backups are in sync again, unless a
 * counted copy remains. The wait has a deadline, and is skipped for a member that cannot hand
 * its data over. The last-copy rule (last-copy.ts, silent-member.ts) applies as well.
 */

import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import { activeGroupState } from '../model/state.ts';
import { remainingCopy } from './remaining-copy.ts';

export const blocksDuringReplication = (situation: Assessment, member: MemberFacts): readonly SafetyBlock[] => {
  const { policy, state, observation, facts } = situation;
  const { instanceId, condition, suspicion, isCutOff } = member;
  // `resync` is set by the diagnosis when a member leaves, and also by planners when they add or remove a member.
  const resync =
    activeGroupState(state).resync ?? (facts.cluster.hasUnconfirmedLoss ? { sinceMs: observation.nowMs } : null);
  const evidence = suspicion?.evidence;
  const cannotHandOver = evidence === 'silence' || evidence === 'stuck' || isCutOff;
  if (cannotHandOver) return [];
  if (resync === null || OUTSIDE_CLUSTER.includes(condition)) return [];
  if (remainingCopy(situation, member).answer === 'yes') return [];
  const untilMs = resync.sinceMs + policy.safetyDeadlineMs;
  if (observation.nowMs >= untilMs) return [];
  const reason = 'backups are still re-replicating';
  return [blockedBy('I4', reason, instanceId, untilMs)];
};

/** A member outside the cluster holds none of the cluster's backups. */
const OUTSIDE_CLUSTER: readonly Diagnosis['condition'][] = ['Dead', 'Ghost', 'Island'];
