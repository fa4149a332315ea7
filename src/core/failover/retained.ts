/**
 * A retained group is an old group that is kept after a failover, because it may hold data that the new group lacks
 * (holdings.ts). It keeps running, with Auto Scaling's health checks suspended, until an operator retires it or scales it
 * to zero.
 */

import { isRunning, isTerminated } from '../facts/instance.ts';
import type { Upkeep } from '../model/actions.ts';
import {
  blockedBy,
  type GroupAction,
  idlePlan,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
} from '../model/actions.ts';
import { inventoryOf } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import { type Inventory, isDetached, isInForeignStandby } from '../model/observed/inventory.ts';
import { inPhase, quarantinesOf, withQuarantines } from '../model/quarantines.ts';
import { type State, withCommandResult } from '../model/state.ts';
import type { Retained } from '../model/stored/failover.ts';
import type { Quarantine } from '../model/stored/quarantine.ts';
import { blocksFor } from '../safety/permit.ts';
import { SCALE_IN_WAIT_MS, terminateLeftoverInstances } from './old-group.ts';

/** Why the `retire` command cannot run now. */
export const blocksRetiringGroup = (tick: PlanContext): readonly SafetyBlock[] => {
  const { retained } = tick.state;
  if (retained === undefined) return [blockedBy('I1', 'no group was kept running after a failover')];
  if (retained.retiring !== undefined) return [blockedBy('I1', 'the group is being retired already')];
  return blocksFor(tick, { kind: 'scale', side: retained.side, desired: 0 });
};

export const beginRetiringGroup = (tick: PlanContext, orderId: string): PlanAndState => {
  const { state, observation } = tick;
  const retiring = { orderId, sinceMs: observation.nowMs };
  const isHeld = ({ side, phase }: Quarantine): boolean =>
    side === state.retained?.side && ['asked', 'held'].includes(phase);
  const ending = quarantinesOf(state).map((each) => (isHeld(each) ? inPhase(each, 'kill', observation.nowMs) : each));
  return idlePlan(tick, {
    ...withQuarantines(state, ending),
    ...(state.retained && { retained: { ...state.retained, retiring } }),
  });
};

/**
 * Retires the retained group if an operator has asked for that.
 *
 * @param state includes what this tick has planned so far
 */
export const maintainRetainedGroup = (tick: PlanContext, state: State): Upkeep => {
  const { retained } = state;
  const idle = { state, acts: [], reason: '' };
  // Retiring the active group would end the service, so a record that names it is dropped, whatever wrote it.
  if (retained?.side === state.active)
    return { ...idle, state: withoutRetainedGroup(tick, state, `the ${retained.side} group is the active one`) };
  if (retained === undefined || tick.policy.mode === 'shadow') return idle;
  const group = inventoryOf(tick, retained.side);
  if (!group.ok) return group.isGone === true ? { ...idle, state: withoutRetainedGroup(tick, state) } : idle;
  if (!group.value.groupTagged || tick.holds.length > 0) return idle;
  if (isEmpty(group.value, retained)) return { ...idle, state: withoutRetainedGroup(tick, state) };
  if (retained.retiring === undefined) {
    const instances = group.value.instances.filter(isRunning).length;
    return { ...idle, state: { ...state, retained: { ...retained, instances } } };
  }
  // The shutdown of an instance could resume a quarantined member, so those are killed first.
  if (quarantinesOf(state).some(({ side, phase }) => side === retained.side && phase === 'kill')) return idle;
  const { nowMs } = tick.observation;
  const isLingering = nowMs - retained.retiring.sinceMs >= SCALE_IN_WAIT_MS;
  const acts = scaleInActions(group.value, retained, isLingering);
  return { state, acts, reason: 'retires the retained group' };
};

const isEmpty = ({ desired, instances }: Inventory, { standingBy }: Retained): boolean =>
  desired === 0 &&
  instances.every(
    (each) =>
      isTerminated(each) ||
      isDetached(each) ||
      (isInForeignStandby(each) && each.instanceId !== standingBy?.instanceId),
  );

/**
 * The actions that empty the retained group.
 *
 * @param isLingering the scale-in has had time to finish, so any remaining instances have scale-in protection and are
 * terminated by id
 */
const scaleInActions = (
  group: Inventory,
  { side, standingBy }: Retained,
  isLingering: boolean,
): readonly GroupAction[] => {
  if (group.desired > 0 || group.min > 0) return [{ kind: 'scale', side, min: 0, desired: 0 }];
  const isLeft =
    standingBy !== undefined && group.instances.some((each) => isSame(standingBy)(each) && isInForeignStandby(each));
  return [
    ...(isLeft ? [{ kind: 'dismiss', side, node: standingBy } as const] : []),
    ...(isLingering ? terminateLeftoverInstances(side, group) : []),
  ];
};

/** @param refusal why the group is not retired */
const withoutRetainedGroup = ({ observation }: PlanContext, { retained, ...state }: State, refusal?: string): State => {
  const status = refusal === undefined ? 'done' : 'refused';
  const end = { status, detail: refusal ?? 'the group is retired', atMs: observation.nowMs } as const;
  return { ...state, orders: withCommandResult(state.orders, retained?.retiring?.orderId ?? null, end) };
};
