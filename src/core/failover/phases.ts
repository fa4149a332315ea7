/**
 * The phases of a failover or planned switchover to the standby group.
 *
 *   launch -> form -> copy -> isolate -> level -> verify -> switch -> drain -> retire
 *      |        |       |        |         |        |         |         |
 *      '--------+-------+--------+---------+--------+---------'         '--> failback
 *                         undo: roll back every change
 *
 * Until the switch, traffic stays on the old group, and a missed deadline can roll everything back. All traffic is
 * switched at once, because a session lives on one cluster only. Quorate never fails back automatically (I10).
 */

import { diagnoseOtherSide } from '../diagnosis/diagnose.ts';
import { graceOf } from '../facts/grace.ts';
import { isLeaving, isRunning, isTerminated } from '../facts/instance.ts';
import { blockedPlan, type GroupAction, type PlanAndState, type PlanContext, withBlocks } from '../model/actions.ts';
import { type GroupDiagnosis, quorumOf } from '../model/diagnosis.ts';
import { inventoryOf } from '../model/observation.ts';
import type { ReplicationReport } from '../model/observed/failover.ts';
import { oppositeGroup, targetOf } from '../model/observed/identity.ts';
import { type Instance, isDetached } from '../model/observed/inventory.ts';
import { type State, withCommandResult, withGroupState } from '../model/state.ts';
import { type Failover, type FailoverPhase, type ForwardPhase, isEnding } from '../model/stored/failover.ts';
import { withDeregisteredMembers } from '../remediation/reversible/registrations.ts';
import { seconds } from '../seconds.ts';
import { addPreviewRule, fatalRefusal } from './balancer-check.ts';
import {
  isOldGroupServing,
  isReplicationAbandoned,
  reasonToStay,
  reasonToStopSwitchover,
  withCopyProblem,
} from './copy-problems.ts';
import { sinceLastAdvance, withAdvancePostponed } from './copy-progress.ts';
import { withOldMembers } from './holdings.ts';
import { blocksUntilDropped, isWaitingForKills, withKills, withUrgentKills } from './isolate.ts';
import { drain, retire, terminateLeftoverInstances } from './old-group.ts';
import { dropUnreachableUndo, withChange } from './rollback.ts';
import { ensureReplication, hasReplicationCaughtUp, isReplicationRequested, reportOf, withReport } from './sessions.ts';
import {
  beginFailback,
  beginUndo,
  isLate,
  nextPhase,
  overtakenAt,
  planFailoverActions,
  planUndo,
} from './transitions.ts';
import {
  areUp,
  escalateOnQuorumLoss,
  isAllGone,
  prepareForTraffic,
  reasonAgainstNewGroup,
  reasonToCancel,
  unknownMemberSuffix,
  verifyNewGroup,
} from './verify.ts';

export const planStandbyFailover = (given: PlanContext, known: Failover): PlanAndState => {
  const { policy, state: before, observation } = given;
  const other = oppositeGroup(before.active);
  const seen = diagnoseOtherSide(policy, before, observation);
  const state = seen === null ? before : withGroupState(before, other, seen.memory);
  const tick = { ...given, state };
  const escalated = escalateOnQuorumLoss(tick, withReport(known, observation));
  const current = withOldMembers(tick, withCopyProblem(tick, escalated));
  const { holds } = tick;
  if (holds.length > 0) {
    const { lastTickMs } = before.sides[other];
    return blockedPlan(tick, { ...state, failover: withoutBlockedTime(tick, current, lastTickMs) }, holds);
  }
  const routed = afterSwitch(tick, current);
  if ('plan' in routed) return routed;
  const kept = isEnding(routed) ? dropUnreachableUndo(tick, routed) : routed;
  return kept === routed ? advancePhases(tick, kept, seen) : planFailoverActions(tick, kept, [], '');
};

/**
 * A tick stops on entering one of these phases, so that the event that announces the phase is published before any of
 * its actions runs.
 */
const ANNOUNCED_PHASES: readonly FailoverPhase[] = ['switch', 'undo'];

/**
 * Advances through as many phases as this tick's observation allows. A completed phase leads to the next one at once; the
 * first phase that acts or has to wait ends the tick. All transitions are committed before any action runs.
 */
const advancePhases = (tick: PlanContext, failover: Failover, seen: GroupDiagnosis | null): PlanAndState => {
  const needless = reasonToCancel(tick, failover) ?? reasonToStopSwitchover(tick, failover);
  const why = needless ?? reasonAgainstNewGroup(tick, failover, seen);
  const planned =
    why === null
      ? PHASE_PLANNERS[failover.phase](tick, failover, seen)
      : beginUndo(tick, failover, why, needless === null ? {} : { isStandbyFit: true });
  const { plan, state } = planned;
  const next = state.failover;
  const isOn = plan.kind === 'watch' && next !== null && next.phase !== failover.phase;
  return isOn && !ANNOUNCED_PHASES.includes(next.phase)
    ? checkAgainNow(tick, advancePhases({ ...tick, state }, next, seen))
    : planned;
};

/** After a completed phase, the next tick runs immediately. */
const checkAgainNow = ({ observation: { nowMs } }: PlanContext, planned: PlanAndState): PlanAndState =>
  planned.plan.kind === 'watch' ? { ...planned, plan: { ...planned.plan, nextCheckAtMs: nowMs } } : planned;

/** Time during which a safety rule blocks the failover does not count toward any deadline. */
const withoutBlockedTime = (
  { observation: { nowMs } }: PlanContext,
  failover: Failover,
  seenAtMs: number,
): Failover => {
  // The phase's start moves forward by the time since the other group was last observed (`seenAtMs`). That may be
  // longer than the block has lasted, so the result is capped at the current time.
  const blockedMs = nowMs - (seenAtMs || nowMs);
  const phaseSinceMs = Math.min(nowMs, failover.phaseSinceMs + blockedMs);
  return withAdvancePostponed({ ...failover, phaseSinceMs }, blockedMs, nowMs);
};

/**
 * Once the switch was requested, only the load balancer's state shows which group has the traffic. If the new group has
 * it, the failover continues, unless that group is already being scaled in. No action is taken while the load balancer
 * cannot be read.
 */
const afterSwitch = (tick: PlanContext, failover: Failover): Failover | PlanAndState => {
  const { state, observation } = tick;
  const { routing } = observation.move ?? {};
  const { phase, to, size } = failover;
  const isAsked = phase === 'undo' ? failover.isSwitchAsked : phase === 'switch';
  if (!isAsked) return failover;
  if (routing?.ok !== true) return planFailoverActions(tick, failover, [], '');
  const isThere = routing.value.side === to;
  const there = inventoryOf(tick, to);
  const isGoing = phase === 'undo' && there.ok && there.value.desired < size;
  const isSeen = state.sides[to].lastTickMs > 0;
  if (isThere && isSeen && !isGoing) return completeSwitch(tick, failover);
  if (phase === 'undo' && (isThere || routing.value.isHalf === true)) {
    const back = { kind: 'switch', side: failover.from } as const;
    return planFailoverActions(tick, failover, [back], 'routing traffic back to the old group');
  }
  return failover;
};

const completeSwitch = (tick: PlanContext, { refused: _over, ...switched }: Failover): PlanAndState => {
  const { state } = tick;
  const failover = withDeregisteredMembers(switched, state);
  // The new group has the traffic, so its size is no longer a change to roll back.
  const changed = failover.changed.filter(({ what }) => what !== 'size');
  const { retirement } = state;
  const next = withChange({ ...failover, changed }, [
    retirement && { what: 'standby', side: failover.from, node: targetOf(retirement) },
  ]);
  const there = withGroupsSwapped(withCommandsOvertaken(state, tick.observation.nowMs));
  const abortedFor = failover.phase === 'undo' ? failover.abortedFor : null;
  return abortedFor === null ? nextPhase(tick, next, 'drain', there) : beginFailback(tick, next, abortedFor, there);
};

/** Ends the accepted commands about instances, because the switch drops the operations that they began. */
const withCommandsOvertaken = (state: State, atMs: number): State => {
  const end = overtakenAt(atMs);
  const overtaken = state.orders.filter(({ kind, instanceId }) => instanceId !== null || kind === 'retire');
  return { ...state, orders: overtaken.reduce((all, { id }) => withCommandResult(all, id, end), state.orders) };
};

/**
 * Makes the other group the active one. Its members are assigned member slots at once, so that a loss of quorum among
 * them is detected from the start.
 */
const withGroupsSwapped = (state: State): State => {
  const active = oppositeGroup(state.active);
  const seats = state.sides[active].core.map((instanceId, at) => ({ seat: at + 1, instanceId }));
  // These records all refer to members of the old group.
  const ended = { evictions: [], aside: [], retirement: null };
  const {
    restarts: _restarts,
    remedy: _remedy,
    earlierRemedy: _earlierRemedy,
    retained: _retained,
    ...rest
  } = withGroupState(state, active, { seats });
  return { ...rest, active, ...ended };
};

/** Launches the standby group's instances. */
const launch = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy, observation } = tick;
  const { size, to } = failover;
  const standby = inventoryOf(tick, to);
  if (!standby.ok) {
    return isLate(tick, failover, policy.launchDeadlineMs)
      ? beginUndo(tick, failover, `the standby cannot be read: ${standby.error}`)
      : planFailoverActions(tick, failover, [], '');
  }
  const { instances } = standby.value;
  // Instances from an earlier failover hold stale sessions, which would override the ones replicated now.
  const leaving = instances.filter(
    (each) => isLeaving(each) && !isDetached(each) && !isTerminated(each) && each.launchedAtMs < failover.phaseSinceMs,
  );
  const staying = instances.filter((each) => !isLeaving(each));
  // Instances above the desired capacity that the group has kept are also left from an earlier failover.
  if (staying.length > standby.value.desired) {
    const kept = terminateLeftoverInstances(to, standby.value, failover.phaseSinceMs);
    if (kept.length > 0) return planFailoverActions(...withUrgentKills(tick, failover, kept), LEFT_OVER);
  }
  const running = staying.filter(isRunning).length;
  if ((running < size || leaving.length > 0) && isLate(tick, failover, policy.launchDeadlineMs)) {
    const count = `${running} of ${size} instances run after ${seconds(policy.launchDeadlineMs)}`;
    return beginUndo(tick, failover, `${count}: ${shortageOf(leaving)}`);
  }
  // The phase ends as soon as the group has all its instances, even if one of its actions was rejected and is still
  // being retried.
  if (running >= size && leaving.length === 0) return nextPhase(tick, failover, 'form');
  const acts: GroupAction[] = [];
  if (standby.value.desired < size && leaving.length === 0) {
    const { inventory } = observation;
    const min = Math.min(size, inventory.ok ? inventory.value.min : size);
    acts.push({ kind: 'scale', side: to, min, desired: size });
  }
  return planFailoverActions(
    ...withUrgentKills(tick, failover, acts),
    `launching ${size} instances in the standby group`,
  );
};

const LEFT_OVER = 'terminating instances left from an earlier failover';

const shortageOf = ([first]: readonly Instance[]): string =>
  first === undefined ? 'is there capacity?' : `${first.instanceId} from an earlier failover has not terminated yet`;

/**
 * The `form` phase: waits until all new members list each other and no other member. At the deadline a quorum of them
 * is enough, and the rest are evicted later.
 */
const form = (tick: PlanContext, failover: Failover, seen: GroupDiagnosis | null): PlanAndState => {
  const { policy } = tick;
  const standby = inventoryOf(tick, failover.to);
  const leaving = (standby.ok ? standby.value.instances : []).filter(isLeaving);
  const core = (seen?.cluster.core ?? []).filter((id) => leaving.every(({ instanceId }) => instanceId !== id));
  const lists = core.map((id) => seen?.memory.nodes[id]?.view?.length ?? 0);
  const isWhole = core.length >= failover.size && lists.every((count) => count === core.length);
  const graceAfter = (boots: readonly number[]): number =>
    graceOf(policy, { ...(standby.ok && standby.value), boots }, 'planned');
  // A standby group rarely has boots of its own, so those of the active group count too.
  const graceMs = Math.max(...Object.values(tick.state.sides).map(({ boots }) => graceAfter(boots)));
  const isOver = isLate(tick, failover, graceMs);
  // Users are waiting, so slow boots only put off the rollback. They do not keep a quorum waiting for the others.
  if (isWhole || (isLate(tick, failover, graceAfter([])) && core.length >= quorumOf(failover.size))) {
    return nextPhase(tick, failover, afterForm(tick));
  }
  const done = `${core.length} of ${failover.size} members found each other`;
  const acts = areUp(failover, seen) ? prepareForTraffic(tick, failover) : [];
  return isOver
    ? beginUndo(
        tick,
        failover,
        `the standby cluster does not form: ${done} after ${seconds(graceMs)}${unknownMemberSuffix(seen)}`,
      )
    : planFailoverActions(...withUrgentKills(tick, failover, acts), done);
};

/** Sessions are copied from readable members, or restored from a snapshot if there is none. */
const afterForm = (tick: PlanContext): ForwardPhase => {
  const { policy } = tick;
  if (isAllGone(tick)) return policy.vault === null ? 'verify' : 'restore';
  return policy.sessions ? 'copy' : 'verify';
};

/**
 * Whether a wait for session replication is over. After a loss of quorum users wait too, so the deadline bounds the
 * whole phase. Otherwise it bounds the time without progress.
 */
const isCopyLate = (tick: PlanContext, failover: Failover, deadlineMs: number): boolean =>
  isLate(tick, failover.begunBy === 'loss' ? failover : sinceLastAdvance(failover), deadlineMs);

const copy = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy } = tick;
  if (isAllGone(tick) || isReplicationAbandoned(tick, failover)) return nextPhase(tick, failover, 'verify');
  const report = reportOf(tick.observation, failover);
  if (report !== null && report.passes >= 1) return nextPhase(tick, failover, 'isolate');
  if (isCopyLate(tick, failover, policy.copyDeadlineMs)) {
    const why = `the sessions were not copied after ${seconds(policy.copyDeadlineMs)} without progress`;
    if (failover.begunBy !== 'loss') return beginUndo(tick, failover, why);
    return nextPhase(tick, failover, 'verify');
  }
  return planFailoverActions(...withUrgentKills(...continueReplication(tick, failover)), 'copying the sessions');
};

/** Keeps session replication running while the load balancer checks the new group's targets. */
const continueReplication = (tick: PlanContext, before: Failover): ReturnType<typeof ensureReplication> => {
  const [, failover, acts] = ensureReplication(tick, before);
  return [tick, failover, [...prepareForTraffic(tick, failover), ...acts]];
};

const isolate = (tick: PlanContext, failover: Failover): PlanAndState => {
  if (failover.isPlanned) return nextPhase(tick, failover, 'level');
  const [killing, recorded, kills] = withKills(tick, failover, []);
  if (kills.length > 0) return planFailoverActions(killing, recorded, kills, 'killing the unhealthy members');
  const blocks = blocksUntilDropped(tick, failover);
  if (blocks.length === 0 && !isWaitingForKills(tick, failover)) return nextPhase(tick, failover, 'level');
  // A kill that is permitted only later, as by an operator's command, still gets the phase's whole deadline.
  const waiting = blocks.length === 0 ? failover : { ...failover, phaseSinceMs: tick.observation.nowMs };
  const { state, plan } = planFailoverActions(...continueReplication(tick, waiting), 'copying the sessions');
  return { state, plan: withBlocks(plan, blocks) };
};

/**
 * Whether to delay the traffic switch because some data partitions could not be read yet, and switching would log their
 * users out. The delay applies only while the old group still serves requests.
 */
const awaitsUnreadSessions = (tick: PlanContext, failover: Failover): boolean =>
  failover.begunBy === 'loss' &&
  isOldGroupServing(tick) &&
  (reportOf(tick.observation, failover)?.unreachable ?? 0) > 0 &&
  !isLate(tick, failover, tick.policy.levelDeadlineMs);

const catchUp = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy } = tick;
  if (isAllGone(tick) || isReplicationAbandoned(tick, failover)) return nextPhase(tick, failover, 'verify');
  if (hasReplicationCaughtUp(tick, failover) && !awaitsUnreadSessions(tick, failover))
    return nextPhase(tick, failover, 'verify');
  if (isCopyLate(tick, failover, policy.levelDeadlineMs)) {
    if (failover.begunBy === 'order') {
      const { detail = '' } = reportOf(tick.observation, failover) ?? {};
      return beginUndo(tick, failover, `session replication did not catch up in time${detail && ` (${detail})`}`);
    }
    return nextPhase(tick, failover, 'verify');
  }
  return planFailoverActions(...withUrgentKills(...continueReplication(tick, failover)), 'copying the sessions');
};

/**
 * Restores the latest snapshot into the new group when no member of the old group can be read. A failed restore never
 * stops the failover, because a cluster without sessions is better than no cluster. A restore that advances is awaited
 * for as long as a copy.
 */
const restoreSnapshot = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy, observation } = tick;
  const report = reportOf(observation, failover);
  const isFailing = report?.phase === 'failed' && isLate(tick, sinceLastAdvance(failover), RESTORE_RETRY_MS);
  const isStalled = isLate(tick, sinceLastAdvance(failover), policy.levelDeadlineMs);
  const isOverdue = isStalled || isLate(tick, failover, policy.copyDeadlineMs);
  const isOver = report?.phase === 'ended' || hasReplicationCaughtUp(tick, failover);
  if (isOver || isFailing || isReplicationAbandoned(tick, failover) || isOverdue) {
    const because = `${failover.because}; ${describeRestored(report)}`;
    return nextPhase(tick, { ...failover, because }, 'verify');
  }
  const [, asked, acts] = ensureReplication(tick, failover, true);
  const all = [...addPreviewRule(tick, failover), ...acts];
  return planFailoverActions(tick, asked, all, 'restoring the latest session snapshot');
};

/** How long after its last advance a failing restore is retried. A transient error clears within seconds, not minutes. */
const RESTORE_RETRY_MS = 15_000;

/** Describes what was restored and its age, for all later messages about this failover. */
const describeRestored = (report: ReplicationReport | null): string =>
  report === null
    ? 'the snapshot was not restored in time: session replication did not report'
    : `snapshot: ${report.moved} sessions restored, ${report.detail}`;

/** Proceeds to the switch once the new group is verified and the load balancer still routes to the old group. */
const verify = (tick: PlanContext, failover: Failover, seen: GroupDiagnosis | null): PlanAndState => {
  const { policy } = tick;
  if (policy.sessions && canStartReplicationLate(tick, failover)) return nextPhase(tick, failover, 'copy');
  const { problem, directBecause } = verifyNewGroup(tick, failover, seen?.facts);
  const why = problem ?? problemWithRouting(tick, failover);
  if (why === null) {
    const stay = reasonToStay(tick, failover);
    if (stay !== null) return beginUndo(tick, failover, stay);
    const note = directBecause === null ? '' : `; nodes verified directly, because ${directBecause}`;
    return nextPhase(tick, { ...failover, because: `${failover.because}${note}` }, 'switch');
  }
  if (isLate(tick, failover, policy.verifyDeadlineMs)) return beginUndo(tick, failover, why);
  const carried = isReplicationRequested(failover) ? continueReplication(tick, failover) : null;
  return planFailoverActions(
    ...(carried ?? [tick, failover, prepareForTraffic(tick, failover)]),
    'verifying the new group',
  );
};

const problemWithRouting = ({ observation }: PlanContext, { from }: Failover): string | null => {
  const { routing } = observation.move ?? {};
  if (routing?.ok !== true) return `the load balancer cannot be read: ${routing?.error ?? 'it was not asked'}`;
  return routing.value.side === from ? null : 'the routing was changed from outside Quorate';
};

/**
 * Whether session replication can start after all. It was skipped because no member of the old group could be read, and
 * now one can.
 */
const canStartReplicationLate = (tick: PlanContext, failover: Failover): boolean => {
  const [, , acts] = ensureReplication(tick, failover);
  return !isReplicationRequested(failover) && !isAllGone(tick) && acts.length > 0;
};

/** The switch is requested only while the new group still passes verification. */
const switchOver = (tick: PlanContext, failover: Failover, seen: GroupDiagnosis | null): PlanAndState => {
  const refusal = fatalRefusal(failover);
  if (refusal !== null) return beginUndo(tick, failover, refusal);
  const { problem } = verifyNewGroup(tick, failover, seen?.facts);
  if (isLate(tick, failover, tick.policy.switchDeadlineMs))
    return beginUndo(tick, failover, problem ?? 'the load balancer did not apply the change');
  const acts = problem === null ? [{ kind: 'switch', side: failover.to } as const] : [];
  return planFailoverActions(tick, failover, acts, 'routing all traffic to the new group');
};

type PhasePlanner = (tick: PlanContext, failover: Failover, seen: GroupDiagnosis | null) => PlanAndState;

const PHASE_PLANNERS: Readonly<Record<FailoverPhase, PhasePlanner>> = {
  launch,
  form,
  copy,
  isolate,
  level: catchUp,
  restore: restoreSnapshot,
  verify,
  switch: switchOver,
  drain,
  retire,
  undo: planUndo,
  settle: planUndo,
  // Only a rebuild has this phase.
  replace: planUndo,
};
