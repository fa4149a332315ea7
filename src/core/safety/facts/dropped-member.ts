/**
 * Recognises a member that hangs outside the cluster. Killing it takes nothing from the members that have dropped it,
 * so for I2 and I3 it is enough that a quorum of them responds. They need not be healthy: a peer that reconnects to the
 * hung member stops sending on some of its other connections until that member answers or is killed (docs/adr/0019).
 */

import { isNewProcess } from '../../diagnosis/host-reports.ts';
import { isMemberListConfirmed } from '../../diagnosis/membership.ts';
import type { Diagnosed } from '../../model/actions.ts';
import { type Diagnosis, MIN_MEMBERS_FOR_QUORUM, quorumOf, toleratedSuspicion } from '../../model/diagnosis.ts';
import { instanceIn } from '../../model/observation.ts';
import { type InstanceId, isSame } from '../../model/observed/identity.ts';
import { passedSelfTest } from '../../model/observed/probes.ts';
import { activeGroupState, hostOf } from '../../model/state.ts';

/** The process that was a member still runs, answers nothing, and is no longer listed. */
export const hangsOutsideCluster = (
  { state, observation }: Diagnosed,
  { instanceId, condition, isResponsive }: Diagnosis,
): boolean => {
  const { outage, isExhausted } = hostOf(state, instanceId) ?? {};
  return (
    condition === 'Dead' &&
    isResponsive !== true &&
    outage?.mayRestart === false &&
    isExhausted !== true &&
    instanceIn(observation, instanceId)?.ec2State === 'running'
  );
};

export const runsOutsideCluster = (
  { state }: Diagnosed,
  { instanceId, condition, isResponsive }: Diagnosis,
): boolean => {
  const { outage, report } = hostOf(state, instanceId) ?? {};
  if (condition !== 'Dead' || isResponsive === true || outage === undefined) return false;
  const { streaks = {} } = activeGroupState(state).nodes[instanceId] ?? {};
  return (
    // A hung process accepts connections until its backlog is full. A member that is cut off accepts none, and may be healthy.
    Object.values(streaks).some(({ reached }) => reached) &&
    outage.port !== 'closed' &&
    report?.service === 'running' &&
    report.askedAtMs >= outage.changedAtMs &&
    report.startedAtMs !== null &&
    !isNewProcess(outage, report)
  );
};

/** The members that respond, and list each other without the hung one. Empty unless they are a quorum. */
export const quorumThatDropped = (diagnosed: Diagnosed, instanceId: InstanceId): readonly InstanceId[] => {
  const { seats, nodes } = activeGroupState(diagnosed.state);
  const victim = diagnosed.nodes.find(isSame({ instanceId }));
  if (victim === undefined || !hangsOutsideCluster(diagnosed, victim)) return [];
  const lists = (one: InstanceId, other: InstanceId): boolean =>
    nodes[one]?.lastView?.includes(nodes[other]?.address ?? '') === true;
  const working = seats
    .flatMap((seat) => seat.instanceId ?? [])
    .filter((id) => worksForOneProber(diagnosed, id) || isHeldUpBy(diagnosed, id, victim));
  const isTogether = working.every((one) => !lists(one, instanceId) && working.every((other) => lists(one, other)));
  const isQuorum = seats.length >= MIN_MEMBERS_FOR_QUORUM && working.length >= quorumOf(seats.length);
  return isTogether && isQuorum ? working : [];
};

/** A member that answers only now and then has recent failures for every prober. A stall is not counted as one. */
const worksForOneProber = ({ state, observation }: Diagnosed, id: InstanceId): boolean => {
  const { streaks = {}, owed = {} } = activeGroupState(state).nodes[id] ?? {};
  return observation.rounds.filter(passedSelfTest).some(({ observer, findings }) => {
    const failedMs = (streaks[observer]?.failedMs ?? 0) + (owed[observer]?.failedMs ?? 0);
    return findings[id]?.judgement.says === 'works' && failedMs === 0;
  });
};

/**
 * The member reported its confirmed list in this round, has given no wrong answer, and is within its tolerance. Its
 * current failure began only after the victim had hung for a while: failures that begin together suggest a shared cause.
 */
const isHeldUpBy = (diagnosed: Diagnosed, id: InstanceId, victim: Diagnosis): boolean => {
  const { policy, state, nodes, observation } = diagnosed;
  const memory = activeGroupState(state).nodes[id];
  const node = nodes.find(isSame({ instanceId: id }));
  if (memory === undefined || node === undefined || victim.suspicion === null) return false;
  if (!isMemberListConfirmed(memory)) return false;
  if (node.suspicion !== null && toleratedSuspicion(node, observation.nowMs) === null) return false;
  const [streaks, debts] = [Object.values(memory.streaks), Object.values(memory.owed)];
  const hasAnsweredWrongly =
    streaks.some(({ faultSinceMs }) => faultSinceMs !== null) || debts.some(({ faultMs }) => faultMs !== null);
  const sinceMs = Math.min(
    memory.failingSinceMs ?? Infinity,
    ...streaks.map((streak) => streak.sinceMs),
    ...debts.map((debt) => debt.sinceMs - debt.failedMs),
  );
  return !hasAnsweredWrongly && sinceMs >= victim.suspicion.sinceMs + policy.faultToleranceMs;
};
