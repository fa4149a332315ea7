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
import { instanceIn } from '../model/observation.ts';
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
  const known = before?.probedFault;
  const recent = known?.side === state.active && nowMs - known.atMs < RECOVERY_MS ? known : undefined;
  const probedFault = probedFaultAfter(situation, recent);
  const was = before?.areTargetsUnreached === true;
  // A check that awaits its repeat may yet prove to be such a fault. If it was only slow, it explains nothing afterwards.
  const isExplained =
    explainsAll(situation, probedFault) || Object.values(activeGroupState(state).nodes).some(awaitsRepeat);
  const areTargetsUnreached = inventory.ok ? areUnreached(inventory.value, was, isExplained) : was;
  return { ...(probedFault && { probedFault }), ...(areTargetsUnreached && { areTargetsUnreached }) };
};

/**
 * @param was the result of the previous tick. It holds until a target answers, even if all members are replaced.
 * @param isExplained the probers have recently seen a fault, of which the timeouts may be a symptom
 */
const areUnreached = (inventory: Inventory, was: boolean, isExplained: boolean): boolean =>
  inventory.instances.some(isCheckedTarget)
    ? areAllTargetsSilent(inventory) && (was || !isExplained)
    : was && inventory.desired > 0;

export const areAllTargetsSilent = ({ instances, desired }: Inventory): boolean => {
  const judged = instances.filter(isCheckedTarget);
  return desired > 0 && judged.length > 0 && judged.every(({ isTargetSilent }) => isTargetSilent === true);
};

/** One application's timeouts explain only those of its own target. A target that is slow explains its own. */
const explainsAll = ({ nodes, observation }: Assessment, fault: Summary['probedFault']): boolean =>
  fault !== undefined &&
  nodes.every(({ instanceId, facts }) => {
    const instance = instanceIn(observation, instanceId);
    const isJudged = instance !== undefined && isCheckedTarget(instance);
    return !isJudged || (fault.instanceId ?? instanceId) === instanceId || facts.serving.delay !== 'none';
  });

/** The last fault that the probers have seen, and that can make a health check time out. */
const probedFaultAfter = (situation: Assessment, recent: Summary['probedFault']): Summary['probedFault'] => {
  const { policy, state, nodes, observation } = situation;
  const { nodes: known, cuts } = activeGroupState(state);
  // In low-cost mode the repeat comes a minute later, so its success does not show that the check was only slow.
  const mayBeSlow = (id: string): boolean => !isLowCost(policy.tickEveryMs) && awaitsRepeat(known[id] ?? {});
  const isFaulty = ({ instanceId, suspicion, facts }: Member): boolean =>
    suspicion !== null || (facts.serving.errors.includes('timeout') && !mayBeSlow(instanceId));
  // Every instance that a deployment terminates goes silent, but no request waits for one that has left the cluster.
  const hasLeft = ({ facts, address }: Member): boolean =>
    facts.isLeaving && !isListedByAny(Object.values(known), address);
  const [first, second] = nodes.filter(
    (node) => known[node.instanceId]?.hasWorked === true && isFaulty(node) && !hasLeft(node),
  );
  const seen = { side: state.active, atMs: observation.nowMs };
  if (cuts.length > 0 || second !== undefined || first?.suspicion != null) return seen;
  if (first === undefined || (recent !== undefined && recent.instanceId === undefined)) return recent;
  const { instanceId } = first;
  return (recent?.instanceId ?? instanceId) === instanceId ? { ...seen, instanceId } : seen;
};
