/** The phase transitions of a failover: advance, roll back, fail back and finish. */

import { latestStartOf } from '../diagnosis/host-reports.ts';
import {
  type Action,
  actionPlan,
  blockedBy,
  idlePlan,
  inapplicable,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
} from '../model/actions.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import { interrupted } from '../model/evictions.ts';
import { oppositeGroup, targetOf } from '../model/observed/identity.ts';
import {
  activeGroupState,
  INITIAL_STATE,
  type OperatorCommandRecord,
  type State,
  withCommandResult,
  withGroupState,
} from '../model/state.ts';
import {
  describeRetained,
  type Failover,
  type ForwardPhase,
  reasonToUndo,
  toForwardPhase,
} from '../model/stored/failover.ts';
import { purposeIn } from '../safety/destruction.ts';
import { blocksFor } from '../safety/permit.ts';
import { restore, shrinkOneByOne, withRetainedGroup, withStale } from './rollback.ts';
import { isReplicationRequested, jobToUndo } from './sessions.ts';

const enterPhase = (tick: PlanContext, state: State, failover: Failover): PlanAndState => {
  const phaseSinceMs = tick.observation.nowMs;
  // The next phase is checked immediately.
  return idlePlan({ ...tick, nextCheckAtMs: phaseSinceMs }, { ...state, failover: { ...failover, phaseSinceMs } });
};

export const nextPhase = (
  tick: PlanContext,
  failover: Failover,
  phase: ForwardPhase,
  state: State = tick.state,
): PlanAndState => enterPhase(tick, state, toForwardPhase(failover, phase));

export const beginUndo = (
  tick: PlanContext,
  given: Failover,
  undoneFor: string,
  more: { readonly abortedFor?: string; readonly isStandbyFit?: true } = {},
): PlanAndState => {
  // After a failed failback, the original group may hold the only copy of whatever was not replicated.
  const isRetained = given.wasCopied === false && given.phase !== 'undo';
  const { state, failover } = isRetained
    ? withRetainedGroup(tick, given, given.to, ['data from before the first switch that was not copied'])
    : { state: tick.state, failover: given };
  return enterPhase(tick, state, {
    abortedFor: null,
    isSwitchAsked: failover.phase === 'switch',
    ...failover,
    ...more,
    phase: 'undo',
    undoneFor,
    changed: withStale(failover, isReplicationRequested(failover)),
  });
};

export const planFailoverActions = (
  tick: PlanContext,
  failover: Failover,
  acts: readonly Action[],
  reason: string,
): PlanAndState => {
  const state = { ...tick.state, failover };
  if (acts.length === 0) return idlePlan(tick, state);
  return actionPlan(tick, state, acts, `failover: ${reason}`);
};

/** The result of a command whose operation a failover has ended. */
export const overtakenAt = (atMs: number): Pick<OperatorCommandRecord, 'status' | 'detail' | 'atMs'> => ({
  status: 'refused',
  detail: 'a failover took over',
  atMs,
});

/** Why a failover may not remove this member. */
export const blocksInFailover = (
  tick: PlanContext,
  failover: Failover,
  kind: 'kill' | 'replace',
  { instanceId }: Diagnosis,
): readonly SafetyBlock[] => blocksFor(tick, { kind, purpose: purposeIn(failover), instanceId });

/** The action that asks an unhealthy member's host to kill the process. */
export const killActionFor = (
  { policy, state, observation: { nowMs } }: PlanContext,
  node: Diagnosis,
  { fence }: Failover,
): Action => ({
  kind: 'kill',
  target: targetOf(node),
  fence,
  notAfterMs: nowMs + policy.killDeadlineMs,
  startedBeforeMs: latestStartOf(node.suspicion?.sinceMs ?? nowMs, activeGroupState(state).nodes[node.instanceId]),
});

/** Rolls back every recorded change, retrying until AWS shows the earlier state, and then ends the failover. */
export const planUndo = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy, state, observation } = tick;
  const { left, acts } = restore(tick, failover);
  if (left.length > 0) {
    const why = reasonToUndo(failover) ?? 'it is over';
    const shrinking = shrinkOneByOne(tick, failover, acts);
    const next = { ...tick, state: shrinking.state };
    const going = { ...failover, changed: left };
    return planFailoverActions(next, going, shrinking.acts, `rolling back its changes, ${why}`);
  }
  const { nowMs } = observation;
  const againMs = nowMs + policy.failoverBackoffMs;
  const undone = failover.phase === 'undo' ? failover : null;
  const isUnwanted = failover.begunBy === 'loss' && (undone?.abortedFor ?? null) !== null;
  const other = oppositeGroup(state.active);
  const ended: State = {
    ...withGroupState(state, other, INITIAL_STATE.sides[other]),
    failover: null,
    // These two times delay only automatic failovers; an operator may retry at once. After a failover to the standby
    // group has failed, a rebuild is tried first, and the standby again only after a backoff. After a failed rebuild,
    // or after an operator aborted an automatic failover, none begins automatically during the backoff. A planned
    // switchover that was rolled back does not delay an automatic failover.
    standbyAfterMs: undone?.path === 'move' && undone.isStandbyFit !== true ? againMs : state.standbyAfterMs,
    failoverAfterMs: undone !== null && (undone.path === 'rebuild' || isUnwanted) ? againMs : state.failoverAfterMs,
    orders: withCommandResult(state.orders, failover.orderId, {
      status: undone === null ? 'done' : 'refused',
      detail: undone === null ? describeDone(state, failover) : `undone: ${undone.undoneFor}`,
      atMs: nowMs,
    }),
  };
  const isFalseStart = failover.begunBy === 'loss' && undone?.isStandbyFit === true && !isUnwanted;
  return idlePlan(tick, isFalseStart ? withFalseStart(tick, ended) : ended);
};

const describeDone = ({ retained }: State, { from, path }: Failover): string =>
  path === 'move' && retained?.side === from ? `done, but ${describeRetained(retained)}` : 'done';

/**
 * The delay of the next automatic failover after the second false start in a row (see `withFalseStart`). It doubles
 * with each further one.
 */
const FALSE_START_DELAY_MS = 30_000;
/** The longest delay after repeated false starts. It is short, because the next outage may be real. */
const FALSE_START_DELAY_MAX_MS = 120_000;

/**
 * Records a false start: an automatic failover that was cancelled through no fault of the standby group, as when the
 * cluster recovers. Repeated false starts delay the next failover, because a flapping cluster would otherwise launch
 * and terminate the standby's instances without end. The first one causes no delay, because a real outage may follow
 * it.
 */
const withFalseStart = (
  { policy: { failoverBackoffMs }, observation: { nowMs } }: PlanContext,
  state: State,
): State => {
  const { falseStarts: last, failoverAfterMs } = state;
  const count = last !== undefined && nowMs - last.atMs < 2 * failoverBackoffMs ? last.count : 0;
  const delayMs = Math.min(FALSE_START_DELAY_MS * 2 ** (count - 1), FALSE_START_DELAY_MAX_MS);
  return {
    ...state,
    falseStarts: { count: count + 1, atMs: nowMs },
    failoverAfterMs: count === 0 ? failoverAfterMs : Math.max(failoverAfterMs, nowMs + delayMs),
  };
};

/** A phase gets at least one tick to act and one to see the result, even in a fleet that is probed once a minute. */
const MIN_TICKS_PER_PHASE = 2;

export const isLate = (
  { policy: { suspectTickEveryMs }, observation: { nowMs } }: PlanContext,
  { phaseSinceMs }: Pick<Failover, 'phaseSinceMs'>,
  deadlineMs: number,
): boolean => nowMs - phaseSinceMs >= Math.max(deadlineMs, MIN_TICKS_PER_PHASE * suspectTickEveryMs);

/**
 * Before the traffic switch, `abort` rolls everything back; after the switch, it fails back. Once the switch was
 * requested, the load balancer's state decides which of the two applies.
 */
export const abort = (tick: PlanContext, failover: Failover, by: string): PlanAndState => {
  const why = `aborted by ${by}`;
  return failover.phase === 'drain'
    ? beginFailback(tick, failover, why)
    : beginUndo(tick, failover, why, { abortedFor: why, isStandbyFit: true });
};

export const blocksAbort = (failover: Failover | null): readonly SafetyBlock[] => {
  if (failover === null) return [inapplicable('no failover is under way')];
  const isUndone = failover.phase === 'undo' && (!failover.isSwitchAsked || failover.abortedFor !== null);
  if (failover.phase === 'settle' || isUndone) return [inapplicable('it is already being rolled back')];
  return failover.phase === 'retire'
    ? [blockedBy('I1', 'it is too late: the old group is being retired; switch back when that is done')]
    : [];
};

/**
 * Begins a failback. The old cluster runs until it is retired, so a failback is an ordinary failover in the opposite
 * direction, which first replicates the new group's writes.
 */
export const beginFailback = (
  tick: PlanContext,
  failover: Failover,
  why: string,
  state: State = tick.state,
): PlanAndState => {
  const fence = state.fence + 1;
  const { copyProblem: _problem, oldMembers: _members, ...kept } = failover;
  const back: Failover = {
    ...kept,
    fence,
    undoes: jobToUndo(failover),
    because: why,
    begunBy: 'order',
    isPlanned: false,
    isForced: false,
    wasCopied: false,
    orderId: null,
    from: failover.to,
    to: failover.from,
    courier: null,
    // The new replication job supersedes the old one.
    changed: failover.changed.filter(({ what }) => what !== 'courier'),
  };
  const end = { ...overtakenAt(tick.observation.nowMs), detail: `traffic is switched back: ${why}` };
  const orders = withCommandResult(state.orders, failover.orderId, end);
  // Sessions are copied back even if none was copied forward, because users have logged in since.
  const phase = tick.policy.sessions || isReplicationRequested(failover) ? 'copy' : 'verify';
  return nextPhase(tick, back, phase, { ...state, fence, evictions: interrupted(state), orders });
};
