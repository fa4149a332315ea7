/**
 * Decides when Auto Scaling's health checks would do harm in the active group. suspensions.ts suspends them for that
 * long.
 *
 * With health check type ELB, Auto Scaling replaces every instance that the load balancer finds unhealthy, and may
 * replace a deregistered target. One unhealthy member or a shared dependency can make that check fail on every member.
 * So the checks are suspended from the second probe round that shows such a risk.
 *
 * They stay suspended while Auto Scaling would destroy a member that the safety gate protects, or while the application
 * fails on several responsive members, or on one while another is being replaced. If no responsive member is at risk and Quorate has evicted nothing for 5 min,
 * remediation is left to Auto Scaling.
 */

import { isDraining, isLeaving } from '../../facts/instance.ts';
import { possiblyFailsUsers } from '../../facts/serving.ts';
import { isUnhealthyTarget } from '../../facts/targets.ts';
import { hasTrafficLeft } from '../../group-by-tag.ts';
import type { PlanContext } from '../../model/actions.ts';
import type { Diagnosis } from '../../model/diagnosis.ts';
import { isSame } from '../../model/observed/identity.ts';
import type { Instance, Inventory } from '../../model/observed/inventory.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import type { HealthCheckSuspension } from '../../model/stored/reversible-changes.ts';
import { blocksDestruction } from '../../safety/gate.ts';
import { isAwaitedLastCopy } from '../../safety/silent-member.ts';
import { applicationsNeedProtection } from '../application/steps.ts';
import { deregistrationNeedsProtection } from '../deregistered.ts';
import { restartsNeedProtection } from '../operations/restart-begin.ts';
import { RECHECK_MS } from './resuming.ts';
import { type Suspension, suspensionsOf } from './suspension-records.ts';

/**
 * A suspension ends only after this much time has passed since the last bad probe round, because an unhealthy member
 * may flap.
 */
const QUIET_MS = 10_000;

/**
 * The Auto Scaling processes to suspend. `HealthCheck` marks instances as unhealthy, and `ReplaceUnhealthy` replaces
 * those that are marked.
 */
export const HEALTH_CHECK_PROCESSES: readonly string[] = ['HealthCheck', 'ReplaceUnhealthy'];

export interface Protection {
  /**
   * The suspension record to store in `State.still`, with its timestamps updated for this tick; `null` if there is
   * none.
   */
  readonly still: HealthCheckSuspension | null;
  /** The processes that should be suspended now. */
  readonly processes: readonly string[];
  /** Set when the suspension is no longer needed. Its record is dropped once its processes are resumed. */
  readonly isOver?: true;
}

const NONE: Protection = { still: null, processes: [] };

/**
 * Decides which Auto Scaling processes should be suspended in the active group now.
 *
 * @param tick its state includes what this tick has planned so far
 */
export const protectionOf = (tick: PlanContext): Protection => {
  const { state, observation } = tick;
  const { inventory, nowMs } = observation;
  const { active: side } = state;
  const still = state.still?.side === side || tick.holds.length > 0 ? state.still : null;
  const unchanged = { still, processes: still?.processes ?? [] };
  if (!inventory.ok) return unchanged;
  if (still === null && inventory.value.isCheckedByBalancer !== true) return NONE;
  const failing = failingMembers(tick, inventory.value);
  const isProtecting = protectsMembers(tick, inventory.value, failing);
  const fresh = { side, processes: [], untilMs: 0, ...still, badAtMs: nowMs, curingAtMs: nowMs };
  // While Quorate is paused by an operator or cannot observe the fleet, it keeps up only a suspension that still
  // protects a member. Any other is not renewed, and its EventBridge schedule ends it.
  if (tick.holds.length > 0)
    return isProtecting && unchanged.processes.length > 0 ? { ...unchanged, still: fresh } : { still, processes: [] };
  // The traffic has moved to another group without a failover. The suspension ends, because Quorate changes over to
  // that group only afterwards.
  if (hasTrafficLeft(inventory) && state.failover === null) return NONE;
  // While a failover keeps these processes suspended, they are claimed here only if a member needs protection.
  // Otherwise the failures that the failover has already dealt with would prolong the suspension after it ends.
  if (suspensionsOf(state).some(isHeldByFailover(state)))
    return isProtecting ? { still: fresh, processes: HEALTH_CHECK_PROCESSES } : NONE;
  const isBad = isProtecting || failing.length > 1 || mayBeRestarting(tick, inventory.value);
  const isDeregistering = state.aside.some(({ isEarly, isOut }) => isEarly === true && !isOut);
  if (still === null) return isBad ? { still: fresh, processes: isDeregistering ? HEALTH_CHECK_PROCESSES : [] } : NONE;
  const curingAtMs = isProtecting || isEvicting(tick) ? nowMs : (still.curingAtMs ?? nowMs);
  const now = {
    ...still,
    curingAtMs,
    ...(isBad && { badAtMs: nowMs }),
    ...(failing.some(({ instanceId }) => possiblyFailsUsers(tick.facts.members.get(instanceId))) && {
      checkFailedAtMs: nowMs,
    }),
  };
  if (nowMs - now.badAtMs >= QUIET_MS) return { still: now, processes: [], isOver: true };
  if (isLeftToAutoScaling(now)) return { still: now, processes: [] };
  return { still: now, processes: isBad ? HEALTH_CHECK_PROCESSES : now.processes };
};

const isHeldByFailover =
  ({ active }: State) =>
  ({ owner, side, processes }: Suspension): boolean =>
    owner === 'failover' && side === active && processes.includes('ReplaceUnhealthy');

/**
 * Whether Quorate leaves remediation to Auto Scaling: requests still fail on several members, but for `RECHECK_MS` (5
 * min) Quorate has neither protected nor evicted a member.
 */
export const isLeftToAutoScaling = ({ badAtMs, curingAtMs = badAtMs }: HealthCheckSuspension): boolean =>
  badAtMs - curingAtMs >= RECHECK_MS;

/**
 * Whether Auto Scaling would replace members that must stay.
 * @param failing members that fail the application's check
 */
const protectsMembers = (tick: PlanContext, { instances }: Inventory, failing: readonly Instance[]): boolean => {
  const { state, nodes } = tick;
  const staying = nodes.filter(
    (node) =>
      (node.isResponsive === true || activeGroupState(state).nodes[node.instanceId]?.hasWorked === true) &&
      instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );
  const isThreatened = (node: Diagnosis): boolean => node.suspicion !== null || failing.some(isSame(node));
  const responsive = staying.filter((node) => node.isResponsive === true && failing.some(isSame(node)));
  // A stalled or slow member is protected too. If it were replaced, its load and its long calls would move with its
  // data to the next member. The remedy check (I14) would not stop that from repeating, because it does not see Auto
  // Scaling's terminations.
  const isBusy = ({ instanceId, suspicion }: Diagnosis): boolean =>
    suspicion?.evidence === 'stuck' || activeGroupState(state).nodes[instanceId]?.late !== undefined;
  const hasServed = ({ instanceId }: Diagnosis): boolean =>
    activeGroupState(state).nodes[instanceId]?.unservedSinceMs !== undefined;
  return (
    responsive.length > 1 ||
    responsive.some(isBusy) ||
    // A member that is already leaving counts as the first of several. Its load has moved to those that stay.
    (responsive.some(hasServed) && isShortOfMember(tick, instances)) ||
    failing.some(({ kept }) => kept !== undefined) ||
    staying.some((node) => isThreatened(node) && blocksDestruction(tick, node.instanceId).length > 0) ||
    // The claims of the other features.
    applicationsNeedProtection(tick) ||
    restartsNeedProtection(tick) ||
    staying.some((node) => isAwaitedLastCopy(tick, node.facts) || deregistrationNeedsProtection(tick, node))
  );
};

/** Whether Auto Scaling is terminating a member, or a new one has yet to join. */
const isShortOfMember = ({ nodes }: PlanContext, instances: readonly Instance[]): boolean =>
  instances.some(isDraining) || nodes.some(({ condition }) => condition === 'Starting');

/**
 * Whether a member is still within its failure tolerance, and may be restarting or be restarted afterwards. Auto Scaling
 * would replace it too soon: a load balancer that checks every 5 s marks the target unhealthy before the tolerance ends,
 * and an eviction deregisters it at once.
 */
const mayBeRestarting = ({ policy, state, nodes, observation }: PlanContext, { instances }: Inventory): boolean =>
  nodes.some(
    (node) =>
      node.suspicion !== null &&
      (node.suspicion.evidence === 'fault' || policy.restart === true) &&
      observation.nowMs < node.suspicion.ripeAtMs &&
      activeGroupState(state).nodes[node.instanceId]?.hasWorked === true &&
      instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );

/** A member is being evicted, or is within its tolerance and may be evicted soon. */
const isEvicting = ({ state, nodes, observation: { nowMs } }: PlanContext): boolean =>
  state.evictions.some(({ evictedAtMs }) => evictedAtMs === null) ||
  nodes.some(({ suspicion }) => suspicion !== null && nowMs < suspicion.ripeAtMs);

/** Members that were healthy once and now fail Quorate's application check or the load balancer's health check. */
const failingMembers = ({ state, facts }: PlanContext, { instances }: Inventory): readonly Instance[] => {
  const { nodes } = activeGroupState(state);
  return instances.filter(
    (each) =>
      !isLeaving(each) &&
      nodes[each.instanceId]?.hasWorked === true &&
      (isUnhealthyTarget(each) || possiblyFailsUsers(facts.members.get(each.instanceId))),
  );
};

/** The processes that Quorate keeps suspended. Those that it is resuming stay in the record until AWS confirms that. */
export const keptSuspended = ({ still }: Pick<State, 'still'>): readonly string[] =>
  still === null || isLeftToAutoScaling(still) ? [] : still.processes;
