/** The two ends of a quarantine: the member's data is given up, or is merged into the cluster. */
import { areBackupsInSync } from '../../diagnosis/backups.ts';
import { isTerminating } from '../../facts/instance.ts';
import { blockedBy, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { inventoryOf } from '../../model/observation.ts';
import { targetOf } from '../../model/observed/identity.ts';
import { inPhase, quarantinesOf } from '../../model/quarantines.ts';
import { activeGroupState } from '../../model/state.ts';
import type { Quarantine } from '../../model/stored/quarantine.ts';
import { blocksKept } from '../../safety/operator-intent.ts';
import { describeFailure, QUARANTINE_EXITS } from '../host-commands.ts';
import {
  ANSWERED_WITHIN_MS,
  answerOf,
  type Case,
  commandTo,
  isRetryDue,
  OVERDUE_MS,
  type Progress,
  send,
  withBreach,
} from './step.ts';

/** By default Hazelcast first looks for a cluster to merge with after 5 min, and then every 2 min. */
export const MERGES_WITHIN_MS = 600_000;
/** A member sends its entries only after it has joined. In a trial, that took up to 30 s. */
const MERGING_MS = 60_000;
/** A process that systemd has started in place of the quarantined one has joined by then, if it ever does. */
const RESTARTS_WITHIN_MS = 120_000;

const RELEASING: readonly Quarantine['phase'][] = ['release', 'merge', 'stop'];

/** Why an operator's `evict` or `release` of this member is refused. */
export const blocksQuarantineCommand = (
  tick: PlanContext,
  kind: string,
  record: Quarantine,
): readonly SafetyBlock[] => {
  const { state, cluster, policy } = tick;
  const { instanceId, phase } = record;
  const block = (rail: SafetyBlock['rail'], reason: string): readonly SafetyBlock[] => [
    blockedBy(rail, reason, instanceId),
  ];
  const group = inventoryOf(tick, record.side);
  const all = group.ok
    ? { ...group, value: { ...group.value, instances: [...group.value.instances, ...(group.value.quarantined ?? [])] } }
    : group;
  const general = [...tick.holds, ...blocksKept(all, instanceId)];
  if (general.length > 0) return general;
  // A release can take minutes, and its member may fail again meanwhile.
  const isWaiting =
    (record.orderId === null && ['asked', 'held'].includes(phase)) || (phase === 'merge' && kind === 'evict');
  if (!isWaiting) return block('I1', `the quarantine of ${instanceId} is being ended already`);
  if (kind === 'evict') return policy.fleetKillsMax > 0 ? [] : block('I9', 'fleetKillsMax is 0');
  if (kind !== 'release') return block('I13', `${instanceId} is in quarantine: evict it, or release it`);
  if (record.side !== state.active) return block('I13', `${instanceId} is in the old group, which serves nobody`);
  if (phase === 'asked' || record.isSetAside !== true) return block('I1', `${instanceId} has no successor yet`);
  if (state.failover !== null || quarantinesOf(state).some((each) => RELEASING.includes(each.phase)))
    return block('I1', 'a failover or another release is under way: try again when that is done');
  // The side with fewer members merges into the other, and its own values are discarded.
  return cluster.core.length > 1 && cluster.condition === 'Quorate'
    ? []
    : block('I3', 'a release needs a healthy cluster of at least two members, or the merge may discard its changes');
};

export const endQuarantine = (it: Case): Progress => {
  const { phase } = it.record;
  if (phase === 'release') return release(it);
  if (phase === 'merge') return awaitMerge(it);
  return phase === 'terminate' ? terminate(it) : endProcess(it);
};

const release = (it: Case): Progress => {
  const { record, tick } = it;
  const { nowMs } = tick.observation;
  const answer = answerOf(it);
  if (answer?.status === 'succeeded') return { record: inPhase(record, 'merge', nowMs) };
  if (answer?.exitCode === QUARANTINE_EXITS.ended) return failed(it, 'merge', 'ended', 'its process has ended');
  // Whether the host has carried out a command that it has not answered is unknown, so the member is suspended again.
  if (nowMs - record.phaseSinceMs >= 2 * ANSWERED_WITHIN_MS || answer !== null)
    return failed(it, 'asked', 'unmerged', answer === null ? 'its host does not answer' : describeFailure(answer));
  return isRetryDue(it) ? send(it, { kind: 'release', ...commandTo(it) }) : { record };
};

const failed = ({ tick, record }: Case, phase: Quarantine['phase'], kind: string, detail: string): Progress => {
  const { nowMs } = tick.observation;
  return {
    record: withBreach({ ...inPhase(record, phase, nowMs), orderId: null }, kind, nowMs),
    result: { status: 'refused', detail },
  };
};

/** A member that has merged owns live partitions, so it leaves only a whole cluster. */
const canSpareMember = ({ state, cluster }: PlanContext): boolean =>
  cluster.condition === 'Quorate' && areBackupsInSync(activeGroupState(state));

/** `sentAtMs` is when the cluster was first seen to list the member. */
const awaitMerge = (it: Case): Progress => {
  const { record, tick } = it;
  const { state, cluster, observation } = tick;
  const { nowMs } = observation;
  const group = activeGroupState(state);
  if (cluster.core.length === 0) return { record };
  if (!cluster.core.some((id) => group.nodes[id]?.view?.includes(record.address))) {
    const hasEnded = record.breach?.kind === 'ended';
    if (nowMs - record.phaseSinceMs < (hasEnded ? RESTARTS_WITHIN_MS : MERGES_WITHIN_MS)) return { record };
    return hasEnded
      ? { record: inPhase(record, 'kill', nowMs) }
      : failed(it, 'asked', 'unmerged', 'it has not merged, and is in quarantine again');
  }
  const { sentAtMs = nowMs } = record;
  const isSettled = nowMs - sentAtMs >= MERGING_MS && canSpareMember(tick);
  if (!isSettled && nowMs - sentAtMs >= MERGES_WITHIN_MS)
    return failed(it, 'asked', 'unmerged', 'the cluster has not settled since it joined, so it is in quarantine again');
  return { record: isSettled ? inPhase(record, 'stop', nowMs) : { ...record, sentAtMs } };
};

/** The phases `stop` and `kill`. A stop that fails is followed by a new quarantine, and a kill that fails by a forced termination. */
const endProcess = (it: Case): Progress => {
  const { record, tick } = it;
  const { nowMs } = tick.observation;
  const answer = answerOf(it);
  const isStop = record.phase === 'stop';
  const stopMs = tick.policy.stopDeadlineMs;
  if (answer?.status === 'succeeded') return { record: inPhase(record, 'terminate', nowMs) };
  // The time in which an operator keeps the instance does not count.
  if (answer === null && record.commandId === null && it.instance.kept !== undefined)
    return { record: inPhase(record, record.phase, nowMs) };
  const isOverdue =
    record.sentAtMs !== undefined && nowMs - record.phaseSinceMs >= 2 * ANSWERED_WITHIN_MS + (isStop ? stopMs : 0);
  if (answer !== null || isOverdue) {
    const failure = answer === null ? 'its host does not answer' : describeFailure(answer);
    return isStop
      ? failed(it, 'asked', 'unmerged', `it has merged, but could not be stopped: ${failure}`)
      : { record: { ...inPhase(record, 'terminate', nowMs), failure } };
  }
  if (record.commandId !== null || !isRetryDue(it)) return { record };
  if (isStop && !canSpareMember(tick)) return { record: inPhase(record, 'merge', nowMs) };
  return send(
    it,
    isStop ? { kind: 'stop', ...commandTo(it), stopMs } : { kind: 'kill', ...commandTo(it), startedBeforeMs: nowMs },
  );
};

/** Until a group that is being retired is scaled to zero, Auto Scaling would launch a successor in it. */
const awaitsScaleIn = ({ tick: { state }, record, inventory }: Case): boolean =>
  state.retained?.side === record.side && state.retained.retiring !== undefined && inventory.desired > 0;

/** An orderly shutdown of the instance could resume a process that is not known to be dead. */
const terminate = (it: Case): Progress => {
  const { record, instance, tick } = it;
  const { nowMs } = tick.observation;
  const isForced = record.failure !== undefined;
  if (isTerminating(instance) && !isForced)
    return {
      record,
      result: { status: 'done', detail: 'its process has ended, and its instance is being terminated' },
    };
  if (nowMs - (record.sentAtMs ?? 0) < ANSWERED_WITHIN_MS) return { record };
  if (nowMs - record.phaseSinceMs >= OVERDUE_MS && tick.holds.length === 0 && record.breach?.kind !== 'unterminated')
    return { record: withBreach(record, 'unterminated', nowMs) };
  // Auto Scaling rejects every call until the load balancer has drained the instance (300 s by default).
  if (instance.lifecycle === 'EnteringStandby' && !isForced) return { record };
  if (awaitsScaleIn(it) && !isForced) return { record };
  const on = { target: targetOf(record), ...(record.side !== tick.state.active && { side: record.side }) };
  const isListed = !instance.lifecycle.startsWith('Terminat');
  const progress = send(it, isForced ? { kind: 'terminate', ...on } : { kind: 'replace', ...on, shrink: false });
  // Auto Scaling does not notice that EC2 has ended an instance in Standby.
  return isForced && isListed && progress.acts
    ? { ...progress, acts: [...progress.acts, { kind: 'replace', ...on, shrink: false }] }
    : progress;
};
