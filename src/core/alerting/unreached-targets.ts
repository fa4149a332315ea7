/**
 * Detects that the load balancer reaches no target although the probers reach the members, as after a change to a
 * security group. Every request then fails.
 *
 * Only health checks that time out show this. If the targets answer them with an error, the load balancer fails open,
 * and may serve every request.
 */

import { isListedByAny } from '../facts/membership.ts';
import { awaitsRepeat } from '../facts/serving.ts';
import { isCheckedTarget } from '../facts/targets.ts';
import type { Assessment, Member } from '../model/actions.ts';
import type { Inventory } from '../model/observed/inventory.ts';
import { activeGroupState } from '../model/state.ts';
import type { Summary } from '../model/stored/history.ts';
import { isLowCost } from '../policy.ts';

/**
 * How long a target can stay unhealthy after its member answers again: by default five health checks 30 s apart, plus
 * one slow check.
 */
export const RECOVERY_MS = 180_000;

export const unreachedTargetsOf = (
  situation: Assessment,
  before: Summary | undefined,
): Pick<Summary, 'probedFault' | 'areTargetsUnreached'> => {
  const { state, observation } = situation;
  const { inventory, nowMs } = observation;
  const last = seesFault(situation) ? { side: state.active, atMs: nowMs } : before?.probedFault;
  const probedFault = last?.side === state.active && nowMs - last.atMs < RECOVERY_MS ? last : undefined;
  const was = before?.areTargetsUnreached === true;
  // A check that awaits its repeat may yet prove to be such a fault. If it was only slow, it explains nothing afterwards.
  const isExplained = probedFault !== undefined || Object.values(activeGroupState(state).nodes).some(awaitsRepeat);
  const areTargetsUnreached = inventory.ok ? areUnreached(inventory.value, was, isExplained) : was;
  return { ...(probedFault && { probedFault }), ...(areTargetsUnreached && { areTargetsUnreached }) };
};

/**
 * @param was the result of the previous tick. It holds until a target answers, even if all members are replaced.
 * @param isExplained the probers have recently seen a fault, of which the timeouts may be a symptom
 */
const areUnreached = ({ instances, desired }: Inventory, was: boolean, isExplained: boolean): boolean => {
  const judged = instances.filter(isCheckedTarget);
  if (desired === 0 || judged.some(({ isTargetSilent }) => isTargetSilent !== true)) return false;
  return was || (judged.length > 0 && !isExplained);
};

/** Whether the probers see a fault that can make a health check time out. */
const seesFault = ({ policy, state, nodes }: Assessment): boolean => {
  const { nodes: known, cuts } = activeGroupState(state);
  // In low-cost mode the repeat comes a minute later, so its success does not show that the check was only slow.
  const mayBeSlow = (id: string): boolean => !isLowCost(policy.tickEveryMs) && awaitsRepeat(known[id] ?? {});
  const isFaulty = ({ instanceId, suspicion, facts }: Member): boolean =>
    suspicion !== null || (facts.serving.errors.includes('timeout') && !mayBeSlow(instanceId));
  // Every instance that a deployment terminates goes silent, but no request waits for one that has left the cluster.
  const hasLeft = ({ facts, address }: Member): boolean =>
    facts.isLeaving && !isListedByAny(Object.values(known), address);
  return (
    cuts.length > 0 ||
    nodes.some((node) => known[node.instanceId]?.hasWorked === true && isFaulty(node) && !hasLeft(node))
  );
};
