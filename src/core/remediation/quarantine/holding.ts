/** The phases in which a quarantine keeps its member: until the host confirms it, and from then until a decision. */
import { copiedLeaversOf, HEARD_WITHIN_MS, isResultAwaited, MEASURED_WITHIN_MS } from '../../data/measurement.ts';
import { NEWER_PROCESS } from '../../diagnosis/host-reports.ts';
import { standingOf } from '../../facts/instance.ts';
import { killStateOf } from '../../facts/operation.ts';
import type { Action } from '../../model/actions.ts';
import { isSame, targetOf } from '../../model/observed/identity.ts';
import { inPhase } from '../../model/quarantines.ts';
import { restartOf } from '../../model/restarts.ts';
import { activeGroupState } from '../../model/state.ts';
import type { Quarantine } from '../../model/stored/quarantine.ts';
import { isLostWithMaster, peersOf, refusalForFence } from '../../safety/fence-peers.ts';
import { blocksFor } from '../../safety/permit.ts';
import { awaitsBackupsWithout, BACKUPS_AWAITED_MS, blocksSilentLastCopy } from '../../safety/silent-member.ts';
import { describeFailure, QUARANTINE_EXITS } from '../host-commands.ts';
import { beginFence, commandBatchesOf, fenceAct, mayBeApplied } from '../operations/fence.ts';
import { isHostUnreached } from '../triggers/last-copy-holders.ts';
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

/** Flushed rules let the member stall its former peers, and keep successors from joining until they are back. */
export const RENEW_EVERY_MS = 60_000;
/** An SSM agent that restarts misses fewer. */
const MISSED_RENEWALS_MAX = 5;

const quarantineAct = (it: Case): Extract<Action, { kind: 'quarantine' }> => ({
  kind: 'quarantine',
  ...commandTo(it),
  startedBeforeMs: it.record.startedBeforeMs,
});

/** The phase `asked`. A member that recovers before its host has the command is left alone, unless its peers have fenced it. */
export const awaitHost = (it: Case): Progress => {
  const { tick, record, member } = it;
  const { nowMs } = tick.observation;
  const answer = answerOf(it);
  if (answer?.status === 'succeeded') {
    const { needsDecision: _, ...confirmed } = inPhase(record, 'held', nowMs);
    return { record: { ...confirmed, sentAtMs: nowMs } };
  }
  const hasEnded = answer?.exitCode === QUARANTINE_EXITS.ended || answer?.exitCode === NEWER_PROCESS;
  if (hasEnded && record.isSetAside === true) return { record: afterProcessEnded(record, nowMs) };
  if (hasEnded || member?.facts.mayBeRunning === false) return { record: null };
  if (answer !== null) return { record: { ...record, commandId: null, failure: describeFailure(answer) } };
  const isFenced = tick.state.fences.some((each) => each.fence === record.fence && mayBeApplied(each));
  const isBack = member !== undefined && (member.suspicion === null || member.condition === 'Island');
  // A command whose answer was lost can suspend the member until it expires.
  if (isBack && !isFenced)
    return { record: nowMs - (record.sentAtMs ?? -Infinity) < ANSWERED_WITHIN_MS ? record : null };
  const isOverdue = nowMs - record.startedAtMs >= ANSWERED_WITHIN_MS;
  const known = isOverdue ? withDecisionDue(it) : it;
  const isUnreached = member !== undefined && isHostUnreached(tick, member);
  // SSM may reach a host across a network cut, and would suspend a healthy member there.
  const asked = isRetryDue(it) && !isUnreached ? send(known, quarantineAct(it)) : { record: known.record };
  const needsFence = isUnreached || member?.hostSilent === true || record.failure !== undefined || isOverdue;
  return needsFence ? withFence(it, asked) : asked;
};

const withFence = ({ tick, record, instance, member }: Case, progress: Progress): Progress => {
  const { policy, state, observation } = tick;
  const { nowMs } = observation;
  if (member === undefined || state.fences.some(({ fence }) => fence === record.fence)) return progress;
  const peers = peersOf(tick, record, (other) => state.quarantines?.some(isSame({ instanceId: other })) === true);
  const seats = activeGroupState(state).seats.length;
  const blocks = blocksFor(tick, { kind: 'fence', purpose: 'quarantine', instanceId: record.instanceId });
  if (blocks.length > 0 || refusalForFence(peers, seats) !== null) return progress;
  const fence = beginFence(record, { policy, peers, instance, nowMs, isGone: false });
  const acts = commandBatchesOf(fence, peers.areAgentsOnline).map((hosts) => fenceAct(fence, hosts, nowMs, seats));
  return { ...progress, fence, acts: [...(progress.acts ?? []), ...acts] };
};

const withDecisionDue = (it: Case): Case => {
  const { percent } = it.tick.state.incident?.loss ?? {};
  const figure = it.member !== undefined && percent !== undefined && { lostPercent: percent };
  return { ...it, record: { ...it.record, needsDecision: true, ...figure } };
};

/** The phase `held`. */
export const hold = (given: Case): Progress => {
  const { tick, record, member } = given;
  const { state, observation } = tick;
  const eviction = state.evictions.find(isSame(record));
  // The tick that learns of the kill can already put a restart in the eviction's place.
  const isRestarted = (restartOf(state, record.instanceId)?.startedAtMs ?? -Infinity) > record.startedAtMs;
  if (isRestarted || killStateOf(eviction, observation) === 'done') return { record: null };
  if (eviction?.confirmedAtMs != null) return { record };
  const answered = withAnswer(given);
  if (answered !== null) return { record: answered };
  // The ordinary remedies take over an instance that is still in service.
  if (member?.facts.mayBeRunning === false) return { record: null };
  const it = awaitsMeasurement(given) ? given : withDecisionDue(given);
  if (observation.nowMs - (record.sentAtMs ?? 0) >= RENEW_EVERY_MS && tick.holds.length === 0) return renew(it);
  const progress: Progress = {
    record: it.record,
    ...(maySetAside(it) && { acts: [{ kind: 'enterStandby', target: targetOf(record) }] }),
  };
  const needsFence =
    eviction === undefined && member?.facts.isListed === true && isLostWithMaster(tick, record.instanceId);
  return needsFence ? withFence(it, progress) : progress;
};

/** A renewal also is the occasion to page for what is overdue, once. */
const renew = (it: Case): Progress => {
  const { tick, record, member } = it;
  const { nowMs } = tick.observation;
  const { missedRenewals = 0 } = record;
  const isUnreplaced =
    member !== undefined &&
    tick.state.failover?.path !== 'move' &&
    nowMs - record.phaseSinceMs >= OVERDUE_MS &&
    record.breach === undefined;
  const overdue = missedRenewals === MISSED_RENEWALS_MAX ? 'unrenewed' : isUnreplaced ? 'unreplaced' : null;
  const counted = { ...record, missedRenewals: missedRenewals + 1 };
  const next = overdue === null ? counted : withBreach(counted, overdue, nowMs);
  return send({ ...it, record: next }, { ...quarantineAct(it), isRenewal: true });
};

/** systemd may have started a new process, which has joined the cluster and must hand its data over. */
const afterProcessEnded = (record: Quarantine, nowMs: number): Quarantine =>
  inPhase(withBreach(record, 'ended', nowMs), record.isSetAside === true ? 'merge' : 'lifted', nowMs);

/** The record after the host's answer to a renewal; `null`: there is none. */
const withAnswer = (it: Case): Quarantine | null => {
  const { record, tick } = it;
  const { nowMs } = tick.observation;
  const answer = answerOf(it);
  if (answer === null) return null;
  const { failure: _, missedRenewals: __, ...known } = { ...record, commandId: null };
  if (answer.status === 'succeeded') return known;
  if (answer.exitCode === QUARANTINE_EXITS.resumed) return withBreach(known, 'resumed', nowMs);
  if (answer.exitCode === QUARANTINE_EXITS.lifted) return inPhase(withBreach(known, 'lifted', nowMs), 'lifted', nowMs);
  if (answer.exitCode === QUARANTINE_EXITS.ended) return afterProcessEnded(known, nowMs);
  return { ...record, commandId: null, failure: describeFailure(answer) };
};

/** Whether the measurement may yet permit an ordinary eviction, or has and that eviction is about to begin. */
const awaitsMeasurement = ({ tick, record, member }: Case): boolean => {
  const heldMs = tick.observation.nowMs - record.phaseSinceMs;
  if (member === undefined || record.needsDecision === true) return false;
  if (awaitsBackupsWithout(tick, record.instanceId)) return true;
  // A block that follows a harmless result can pass, as when a new member is listed before it is healthy.
  const isEvictionDue =
    copiedLeaversOf(tick.state).includes(record.instanceId) || blocksSilentLastCopy(tick, member.facts).length === 0;
  if (heldMs >= MEASURED_WITHIN_MS + (isEvictionDue ? BACKUPS_AWAITED_MS : 0)) return false;
  const isDropDue = member.facts.isListed && tick.cluster.core.length > 0 && heldMs < HEARD_WITHIN_MS;
  return isDropDue || isResultAwaited(tick, MEASURED_WITHIN_MS) || isEvictionDue;
};

/** Standby makes Auto Scaling launch a successor. A group that a failover leaves needs none. */
const maySetAside = ({ tick, record, instance, inventory, member }: Case): boolean =>
  record.needsDecision === true &&
  member !== undefined &&
  (!member.facts.isListed || tick.cluster.core.length === 0) &&
  tick.holds.length === 0 &&
  tick.state.failover?.path !== 'move' &&
  standingOf(instance) === 'serving' &&
  instance.kept === undefined &&
  inventory.otherActors.length === 0;
