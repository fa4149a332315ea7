/**
 * The last phases of a failover, after the traffic switch: the old group's last writes are replicated, and then the group
 * is removed, unless it holds more than the new one (holdings.ts). A failback is possible until then, so the old group is kept while only it has quorum, and until the load
 * balancer reports the new targets as healthy.
 */

import { isLeaving, isTerminated } from '../facts/instance.ts';
import { describeTargets, isHealthyTarget, isUnhealthyTarget, mayFailHealthCheck } from '../facts/targets.ts';
import {
  blockedBy,
  blockedPlan,
  type GroupAction,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
  withOverride,
} from '../model/actions.ts';
import { clusterHasQuorum, type GroupDiagnosis, quorumOf } from '../model/diagnosis.ts';
import { inventoryOf, type Observation } from '../model/observation.ts';
import { type GroupColor, targetOf } from '../model/observed/identity.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import { activeGroupState } from '../model/state.ts';
import type { Failover } from '../model/stored/failover.ts';
import { blocksGroupWithTraffic } from '../safety/group.ts';
import { blocksKept } from '../safety/operator-intent.ts';
import { harmProblems } from '../safety/ownership.ts';
import { holdingsOf } from './holdings.ts';
import { endReplication, isReplicationOver, restore, withRetainedGroup } from './rollback.ts';
import { ensureReplication, hasReplicationCaughtUp, isReplicationRequested, reportOf } from './sessions.ts';
import { isLate, nextPhase, planFailoverActions, planUndo } from './transitions.ts';

const OLD_GROUP_KEPT_BLOCK = withOverride(
  blockedBy('I10', 'the new group has lost quorum, so the old group, which has quorum, is kept. Abort to switch back'),
  'abort',
);

/**
 * Whether the old group has quorum and the new, active group does not.
 *
 * @param seen the old group's diagnosis; `null` if no prober can see it
 */
const hasOnlyOldGroupQuorum = ({ cluster }: PlanContext, seen: GroupDiagnosis | null): boolean =>
  seen !== null && clusterHasQuorum(seen.cluster) && !clusterHasQuorum(cluster);

/**
 * Whether the new cluster has itself lost quorum for `confirmMs`. It then needs another failover, so the current one
 * ends without waiting for the new targets to become healthy.
 */
const hasLostQuorumAgain = ({ policy, state, observation }: PlanContext): boolean =>
  observation.nowMs - (activeGroupState(state).loss?.sureSinceMs ?? Infinity) >= policy.confirmMs;

/**
 * Returns the new group's targets if too few of them are healthy, or `null` if they are
 * no reason to keep the old group. If the failover had no verification rule, the health checks of these targets began
 * only at the traffic switch.
 */
const unhealthyNewTargets = (tick: PlanContext, { to, size }: Failover): readonly Instance[] | null => {
  const group = inventoryOf(tick, to);
  if (!group.ok) return null;
  const targets = group.value.instances.filter((each) => !isLeaving(each));
  // Behind a Classic Load Balancer or a DNS record, the group may have no target group that reports anything.
  const isFit = (each: Instance): boolean =>
    tick.policy.verifyBy === 'balancer' ? isHealthyTarget(each) : !mayFailHealthCheck(each);
  // The group may have been scaled in since the switch.
  const needed = quorumOf(Math.min(size, group.value.desired));
  return targets.filter(isFit).length >= needed ? null : targets;
};

const unhealthyTargetsBlock = (targets: readonly Instance[]): SafetyBlock =>
  withOverride(
    blockedBy(
      'I10',
      `too few targets of the new group are healthy (${describeTargets(targets)}), so the old group is kept. Fix their health check, or abort to switch back`,
    ),
    'abort',
  );

/** The old group finishes its open requests and their writes are replicated. A replication worker that died is restarted. */
export const drain = (tick: PlanContext, failover: Failover, seen: GroupDiagnosis | null): PlanAndState => {
  const { policy, observation } = tick;
  const isBehind =
    isReplicationRequested(failover) &&
    !hasReplicationCaughtUp(tick, failover) &&
    !hasReplicationEnded(observation, failover);
  const isOver = isLate(tick, failover, policy.drainMs + (isBehind ? policy.levelDeadlineMs : 0));
  if (isOver && hasOnlyOldGroupQuorum(tick, seen)) {
    return blockedPlan(tick, { ...tick.state, failover }, [OLD_GROUP_KEPT_BLOCK]);
  }
  const unfit = unhealthyNewTargets(tick, failover);
  const unhealthy = hasLostQuorumAgain(tick) ? null : unfit;
  const needsOperator = unhealthy?.some(isUnhealthyTarget) === true || isLate(tick, failover, policy.verifyDeadlineMs);
  if (isOver && unhealthy !== null && needsOperator) {
    return blockedPlan(tick, { ...tick.state, failover }, [unhealthyTargetsBlock(unhealthy)]);
  }
  if (!isOver || unhealthy !== null) {
    return isReplicationRequested(failover)
      ? planFailoverActions(...ensureReplication(tick, failover), 'copying the last writes from the old group')
      : planFailoverActions(tick, failover, [], '');
  }
  if (!isReplicationRequested(failover) || isReplicationOver(observation, failover)) {
    const old = inventoryOf(tick, failover.from);
    const isDeleted = !old.ok && old.isGone === true;
    const isWayBack = unfit !== null && seen?.nodes.some(({ isResponsive }) => isResponsive) === true;
    const holdings = [...holdingsOf(tick, failover, seen), ...(isWayBack ? [WAY_BACK] : [])];
    return isDeleted || holdings.length === 0 ? nextPhase(tick, failover, 'retire') : retain(tick, failover, holdings);
  }
  return planFailoverActions(tick, failover, endReplication(failover, failover.fence), 'finishing session replication');
};

const WAY_BACK = 'sessions that the unhealthy new group has lost';

/** The failover ends, and the old group keeps running. */
const retain = (tick: PlanContext, failover: Failover, holdings: readonly string[]): PlanAndState => {
  const kept = withRetainedGroup(tick, failover, failover.from, holdings);
  return nextPhase(tick, kept.failover, 'settle', kept.state);
};

const hasReplicationEnded = (observation: Observation, failover: Failover): boolean =>
  reportOf(observation, failover)?.phase === 'ended';

/**
 * Removes the old group's instances and resumes Auto Scaling's processes. The removal waits while any instance is
 * tagged to be kept. If the group may still have traffic, it is left running as a retained group (retained.ts).
 */
export const retire = (tick: PlanContext, failover: Failover): PlanAndState => {
  const { policy, state, observation } = tick;
  const old = inventoryOf(tick, failover.from);
  const { left, acts } = restore(tick, failover);
  const holds = old.ok ? old.value.instances.flatMap((each) => blocksKept(old, each.instanceId)) : [];
  if (holds.length > 0) {
    // The removal deadline does not run out while the removal is blocked.
    const isHeld = isLate(tick, failover, SCALE_IN_WAIT_MS);
    const phaseSinceMs = isHeld ? observation.nowMs : failover.phaseSinceMs;
    const waiting = { ...failover, changed: left, phaseSinceMs };
    return acts.length > 0
      ? planFailoverActions(tick, waiting, acts, 'rolling back its changes')
      : blockedPlan(tick, { ...state, failover: waiting }, holds);
  }
  const isEmpty = old.ok ? old.value.desired === 0 && old.value.instances.every(isTerminated) : old.isGone === true;
  const isOver = isEmpty || isLate(tick, failover, policy.goDeadlineMs);
  const scaleIn = { kind: 'scale', side: failover.from, min: 0, desired: 0 } as const;
  const hasInstances = old.ok && old.value.desired > 0;
  if (isOver && hasInstances && blocksGroupWithTraffic(tick, scaleIn).length > 0)
    return retain(tick, { ...failover, changed: left }, ['sessions of users who are still routed there']);
  if (isOver && left.length === 0) return planUndo(tick, { ...failover, changed: [] });
  const isAsked = old.ok && old.value.desired === 0 && old.value.min === 0;
  const scale = isAsked ? [] : [scaleIn];
  const isKeeping = isAsked && isLate(tick, failover, SCALE_IN_WAIT_MS);
  const kept = isKeeping ? terminateLeftoverInstances(failover.from, old.value) : [];
  return planFailoverActions(
    tick,
    { ...failover, changed: left },
    [...scale, ...kept, ...acts],
    'retiring the old group',
  );
};

/** How long a scale-in may take before instances are terminated by id. Auto Scaling takes 12 to 15 s to act on a size. */
export const SCALE_IN_WAIT_MS = 60_000;

/**
 * Terminates the instances that a group keeps above its desired capacity. Scale-in protection does not prevent
 * termination by instance id (Auto Scaling User Guide, "Use instance scale-in protection").
 *
 * @param untilMs instances launched at or after this time are left alone
 */
export const terminateLeftoverInstances = (
  side: GroupColor,
  inventory: Inventory,
  untilMs: number = Number.POSITIVE_INFINITY,
): readonly GroupAction[] =>
  inventory.instances
    .filter(
      (each) =>
        !isLeaving(each) && each.launchedAtMs < untilMs && harmProblems(inventory, each.instanceId).length === 0,
    )
    .map((each) => ({ kind: 'dismiss', side, node: targetOf(each) }));
