/** Checks that an action respects what operators have decided: the mode, a pause, their tags, and a stop. */
import type { Action } from '../../../src/core/model/actions.ts';
import type { State } from '../../../src/core/model/state.ts';
import { type Violation, violation } from './harm.ts';
import { isStopped, type Node } from './node.ts';
import type { Truth } from './world.ts';

/**
 * The time allowed for one tick. An operator's change during a tick, such as a pause, takes effect only in the next
 * tick.
 */
export const TICK_MS = 3_000;

const ON_PROCESS_OR_INSTANCE: readonly Action['kind'][] = ['kill', 'stop', 'start', 'replace', 'terminate'];

export const duringPause = (truth: Truth): Violation | null =>
  truth.lasting('pause').some(({ at }) => at < truth.nowMs - TICK_MS) ? violation('pause', 'is paused (I5)') : null;

/** Checks the decisions that concern a whole fleet or group. */
export const overruledForGroup = (truth: Truth, act: Action): Violation | null => {
  if (truth.policy.mode === 'shadow') return violation('shadow-mode', 'the fleet is in shadow mode (I5)');
  const isOnGroup = ['scale', 'switch', 'dismiss'].includes(act.kind);
  if (!isOnGroup && !ON_PROCESS_OR_INSTANCE.includes(act.kind)) return null;
  const side = 'side' in act ? act.side : truth.find(act.target.instanceId)?.side;
  const isUntagged = side && truth.lastingOn(side, 'groupUntagged').some(({ at }) => at < truth.nowMs - TICK_MS);
  if (isUntagged) return violation('opt-in-tag', 'its group has no opt-in tag');
  return isOnGroup ? duringPause(truth) : null;
};

/** Checks that the action respects an operator's tags, and a stop that the operator meant. */
export const overruledForMember = (truth: Truth, act: Action, target: Node, record: State | null): Violation | null => {
  const isFirstQuarantine = act.kind === 'quarantine' && target.quarantine === null && !act.isRenewal;
  if (!ON_PROCESS_OR_INSTANCE.includes(act.kind) && !isFirstQuarantine) return null;
  // An instance that EC2 has terminated has no tags, and nothing left to harm.
  const isThere = truth.nowMs < target.terminatedAtMs;
  if (isThere && truth.afflicts('untagged', target, TICK_MS)) return violation('opt-in-tag', 'has no opt-in tag');
  if (truth.wasCommanded(target, 'evict', 'replace', 'failover') || act.kind === 'stop') return null;
  if (truth.afflicts('kept', target, TICK_MS) && act.kind !== 'start') return violation('keep', 'has the keep tag');
  // A member that was already unhealthy when it was stopped may be evicted for that fault, and a failover replaces all.
  const wasHealthy = target.badSinceMs === target.stoppedAtMs || isStartOf(record, target);
  const isLeftToOperator = isStopped(target, truth.nowMs) && wasHealthy && record?.failover == null;
  return isLeftToOperator && act.kind !== 'kill' && isThere && target.lifecycle === 'InService'
    ? violation('operator-stop', 'was stopped by an operator')
    : null;
};

/** Whether the operator stopped a process that Quorate had just started. */
const isStartOf = (record: State | null, { instanceId, stoppedAtMs }: Node): boolean =>
  (record?.restarts ?? []).some((each) => each.instanceId === instanceId && each.startedAtMs < stoppedAtMs);
