/** The rules for terminating the instances of a whole group. They read AWS's present state, because a stored role may be outdated. */
import { type Assessment, blockedBy, type SafetyBlock } from '../model/actions.ts';
import { inventoryOf } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import { isInForeignStandby } from '../model/observed/inventory.ts';
import type { GroupDestruction } from './destruction.ts';
import { blocksDestruction } from './gate.ts';
import { blocksKept } from './operator-intent.ts';
import { harmProblems, untagged } from './ownership.ts';

/**
 * Blocks the action if the group cannot be read (insufficient evidence, I2), lacks the fleet's tag (opt-in tag, I11),
 * or would lose an instance that an operator protects with `quorate:keep-until` (operator control, I5).
 */
export const blocksForeignOrKept = (situation: Assessment, destruction: GroupDestruction): readonly SafetyBlock[] => {
  const { side } = destruction;
  const group = inventoryOf(situation, side);
  if (!group.ok) return [blockedBy('I2', `the ${side} group cannot be read: ${group.error}`)];
  if (!group.value.groupTagged) return [blockedBy('I11', untagged(`the ${side} group`))];
  if (destruction.kind === 'dismiss') return harmProblems(group.value, destruction.instanceId);
  return destruction.desired > 0
    ? []
    : group.value.instances.flatMap(({ instanceId }) => blocksKept(group, instanceId));
};

/**
 * The failover-verification rule (I10): a group may be scaled in only if the other group is the active one, and the
 * load balancer shows that all traffic goes there.
 */
export const blocksGroupWithTraffic = (
  situation: Assessment,
  destruction: GroupDestruction,
): readonly SafetyBlock[] => {
  const { state, observation } = situation;
  const { side } = destruction;
  const group = inventoryOf(situation, side);
  // An instance in Auto Scaling's Standby state gets no traffic, so the routing is irrelevant. In the active group it
  // may still be a cluster member with data, so the gate decides.
  if (destruction.kind === 'dismiss' && group.ok) {
    const instance = group.value.instances.find(isSame(destruction));
    if (instance !== undefined && isInForeignStandby(instance))
      return blocksDestruction(situation, instance.instanceId);
  }
  const { routing } = observation.move ?? {};
  if (routing?.ok !== true) {
    const reason = `it is unknown whether the ${side} group has traffic: ${routing?.error ?? 'the load balancer was not read'}`;
    return [blockedBy('I2', reason)];
  }
  if (side === state.active) return [blockedBy('I10', `the ${side} group is the active one`)];
  if (routing.value.side === state.active && routing.value.isHalf !== true) return [];
  const routed =
    routing.value.side === side
      ? `routes the traffic to the ${side} group`
      : `does not route all traffic to the ${state.active} group`;
  const reason = `the load balancer ${routed}, so the ${side} group is not scaled in. Point the listener at the ${state.active} group first`;
  return [blockedBy('I10', reason)];
};
