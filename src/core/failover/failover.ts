/** A failover from one phase to the next: on, back, and to its end. */

import { type Act, acting, type Hold, heldBy, type Planned, type Tick, watching } from '../acts.ts';
import { interrupted } from '../evictions.ts';
import { otherSide, targetOf } from '../observation.ts';
import { blocksDestruction, isForcedFailover } from '../safety/gate.ts';
import {
  type Diagnosis,
  type Failover,
  type ForwardPhase,
  INITIAL_STATE,
  onward,
  reasonToUndo,
  type State,
  withEnd,
  withSide,
} from '../state.ts';
import { isCarried, isRestoring, jobToUndo, reportOf } from './sessions.ts';
import { restore, shrinkOneByOne, withRetainedGroup, withStale } from './undo.ts';

const enter = (tick: Tick, state: State, failover: Failover): Planned => {
  const phaseSinceMs = tick.observation.nowMs;
  // Nothing is waited for between two steps.
  return watching(
    { ...tick, nextCheckAtMs: phaseSinceMs },
    { ...state, failover: { ...failover, phaseSinceMs } },
  );
};

export const nextPhase = (
  tick: Tick,
  failover: Failover,
  phase: ForwardPhase,
  state: State = tick.state,
): Planned => enter(tick, state, onward(failover, phase));

export const beginUndo = (
  tick: Tick,
  given: Failover,
  undoneFor: string,
  more: { readonly abortedFor?: string; readonly isStandbyFit?: true } = {},
): Planned => {
  // A move back that fails leaves the original group as the only holder of the sessions that were never copied.
  const isRetained = given.wasCopied === false && given.phase !== 'undo';
  const { state, failover } = isRetained
    ? withRetainedGroup(tick, given, given.to)
    : { state: tick.state, failover: given };
  return enter(tick, state, {
    abortedFor: null,
    isSwitchAsked: failover.phase === 'switch',
    ...failover,
    ...more,
    phase: 'undo',
    undoneFor,
    changed: withStale(failover, isCarried(failover)),
  });
};

export const carryOut = (
  tick: Tick,
  failover: Failover,
  acts: readonly Act[],
  reason: string,
): Planned => {
  const state = { ...tick.state, failover };
  if (acts.length === 0) return watching(tick, state);
  return acting(tick, state, acts, `failover: ${reason}`);
};

/** The gate's blocks for a member that a failover would remove. Without quorum, killing one stalled member cannot restore the cluster. */
export const blocksInFailover = (
  tick: Tick,
  { instanceId, isResponsive }: Diagnosis,
): readonly Hold[] => {
  const blocks = blocksDestruction(tick, instanceId);
  const isSpared = isResponsive === true && !isForcedFailover(tick.state);
  return blocks.length === 0 && isSpared
    ? [heldBy('I13', 'an automatic failover kills no responsive member', instanceId)]
    : blocks;
};

/** A sick member's host is asked to kill it. */
export const killing = (
  { policy, observation: { nowMs } }: Tick,
  node: Diagnosis,
  { fence }: Failover,
): Act => ({
  kind: 'kill',
  target: targetOf(node),
  fence,
  notAfterMs: nowMs + policy.killDeadlineMs,
  startedBeforeMs: node.suspicion?.sinceMs ?? nowMs,
});

/** Everything that was changed is changed back, over and over until the world shows it; then it is over. */
export const planUndo = (tick: Tick, failover: Failover): Planned => {
  const { policy, state, observation } = tick;
  const { left, acts } = restore(tick, failover);
  if (left.length > 0) {
    const why = reasonToUndo(failover) ?? 'it is over';
    const shrinking = shrinkOneByOne(tick, failover, acts);
    const next = { ...tick, state: shrinking.state };
    const going = { ...failover, changed: left };
    return carryOut(next, going, shrinking.acts, `rolling back its changes, ${why}`);
  }
  const { nowMs } = observation;
  const againMs = nowMs + policy.failoverBackoffMs;
  const undone = failover.phase === 'undo' ? failover : null;
  const isUnwanted = failover.begunBy === 'loss' && (undone?.abortedFor ?? null) !== null;
  const other = otherSide(state.active);
  const ended: State = {
    ...withSide(state, other, INITIAL_STATE.sides[other]),
    failover: null,
    // People may ask again at once. After a failed automatic failover the other way is tried, then the same one later. After a person
    // aborted one, none begins automatically for a while. An undone planned move does not delay an automatic failover.
    standbyAfterMs:
      undone?.path === 'move' && undone.isStandbyFit !== true ? againMs : state.standbyAfterMs,
    failoverAfterMs:
      undone !== null && (undone.path === 'rebuild' || isUnwanted)
        ? againMs
        : state.failoverAfterMs,
    orders: withEnd(state.orders, failover.orderId, {
      status: undone === null ? 'done' : 'refused',
      detail: undone === null ? 'done' : `undone: ${undone.undoneFor}`,
      atMs: nowMs,
    }),
  };
  return watching(tick, ended);
};

/** One look to act and one to see the result, also for a fleet that is looked at once a minute. */
const LOOKS_MIN = 2;

export const isLate = (
  { policy: { suspectTickEveryMs }, observation: { nowMs } }: Tick,
  { phaseSinceMs }: Failover,
  deadlineMs: number,
): boolean => nowMs - phaseSinceMs >= Math.max(deadlineMs, LOOKS_MIN * suspectTickEveryMs);

/**
 * Before users have moved, an `abort` changes everything back. Afterwards it moves users back. Once the load balancer was asked to
 * switch, its own state tells which of the two applies.
 */
export const abort = (tick: Tick, failover: Failover, by: string): Planned | string => {
  const why = `aborted by ${by}`;
  if (failover.phase === 'drain') return moveBack(tick, failover, why);
  const isUndone =
    failover.phase === 'undo' && (!failover.isSwitchAsked || failover.abortedFor !== null);
  if (failover.phase === 'settle' || isUndone) return 'it is already being rolled back';
  if (failover.phase === 'retire') {
    return 'it is too late: the old group is being retired; switch back when that is done';
  }
  return beginUndo(tick, failover, why, { abortedFor: why, isStandbyFit: true });
};

/**
 * The old cluster exists until it is retired, so the way back is a move like any other: the new side's writes are carried to it first.
 */
export const moveBack = (
  tick: Tick,
  failover: Failover,
  why: string,
  state: State = tick.state,
): Planned => {
  const fence = state.fence + 1;
  const report = reportOf(tick.observation, failover);
  const wasCopied =
    !tick.policy.sessions ||
    (!isRestoring(failover) && report?.unreachable === 0 && report.passes >= 1);
  const back: Failover = {
    ...failover,
    fence,
    undoes: jobToUndo(failover),
    because: why,
    begunBy: 'order',
    isPlanned: false,
    isForced: false,
    wasCopied,
    orderId: null,
    from: failover.to,
    to: failover.from,
    courier: null,
    // The new job ends the old one. If this move fails, the side that users have left is removed, unless it was never copied.
    changed: [
      ...failover.changed.filter(({ what }) => what !== 'courier'),
      ...(wasCopied ? [{ what: 'size', side: failover.from, min: 0, desired: 0 } as const] : []),
    ],
  };
  const { nowMs } = tick.observation;
  const end = {
    status: 'refused',
    detail: `traffic is switched back: ${why}`,
    atMs: nowMs,
  } as const;
  const orders = withEnd(state.orders, failover.orderId, end);
  // Also when no session was carried on the way there: users have logged in since.
  const phase = tick.policy.sessions || isCarried(failover) ? 'copy' : 'verify';
  return nextPhase(tick, back, phase, { ...state, fence, evictions: interrupted(state), orders });
};
