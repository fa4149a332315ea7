/**
 * Replaces instances that EC2 has ended while Quorate has Auto Scaling's health checks suspended. Without those checks,
 * Auto Scaling would never notice that the instances are gone.
 */

import { isUnnoticed } from '../facts/instance.ts';
import type { PlanAndState, PlanContext, Upkeep } from '../model/actions.ts';
import { targetOf } from '../model/observed/identity.ts';
import { HEALTH_CHECK_PROCESSES } from './reversible/protection.ts';
import { suspensionsOf } from './reversible/suspension-records.ts';

export const planTakeover = (
  { holds, observation: { inventory } }: PlanContext,
  { state }: Pick<PlanAndState, 'state'>,
): Upkeep => {
  const isSuspended = suspensionsOf(state).some(
    ({ side, processes }) => side === state.active && processes.some((each) => HEALTH_CHECK_PROCESSES.includes(each)),
  );
  // A group that a failover is leaving needs no new instances.
  const isLeft = state.failover?.path === 'move' && state.failover.from === state.active;
  const isDue = isSuspended && !isLeft && holds.length === 0;
  const ended =
    isDue && inventory.ok && inventory.value.groupTagged ? inventory.value.instances.filter(isUnnoticed) : [];
  return {
    state,
    acts: ended.map((each) => ({ kind: 'replace', target: targetOf(each), shrink: false })),
    reason: "EC2 has ended it while Auto Scaling's health checks are suspended",
  };
};
