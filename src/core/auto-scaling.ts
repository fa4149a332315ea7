/**
 * Suspends Auto Scaling's health checks while they would do harm, and resumes them once they would replace no healthy
 * member.
 *
 * With health check type ELB, Auto Scaling replaces what the load balancer finds unhealthy, and may replace a
 * deregistered target. One unhealthy member or a shared dependency can fail that check on every member. So the checks
 * are suspended from the second such round on. They stay suspended while Auto Scaling would destroy what the gate
 * protects, or the application fails on several responsive members. If no responsive member is at risk and nothing was
 * evicted for 5 min, remediation is left to Auto Scaling.
 *
 * Before the suspension, an EventBridge schedule is created that resumes the checks if Quorate stops running. Quorate
 * postpones it for as long as it runs. A failover resumes the processes that it suspended itself.
 */

import {
  type ActionOutcome,
  actionPlan,
  type GroupAction,
  idlePlan,
  type MaintenanceActions,
  type Planned,
  type Tick,
} from './acts.ts';
import type { Diagnosis } from './diagnosis.ts';
import { hasTrafficLeft } from './following.ts';
import { inventoryOf } from './observation.ts';
import { type GroupColor, isSame, oppositeGroup, targetOf } from './observed/identity.ts';
import { type Instance, type Inventory, isLeaving } from './observed/inventory.ts';
import { failingApplications } from './observed/probes.ts';
import { blocksDestruction } from './safety/gate.ts';
import { activeGroupState, evictionsOf, type State } from './state.ts';
import type { FailoverChange, FailoverPhase } from './stored/failover.ts';
import type { HealthCheckSuspension } from './stored/reversible-changes.ts';

/** The time from a suspension, or its last renewal, until the schedule resumes the processes. */
export const SUSPENDED_MS = 600_000;
/** A call that AWS refused, or whose response was lost, is retried after this long. */
const RETRY_AFTER_MS = 5_000;
/** A suspension ends only after this long without a failed round, because an unhealthy member may flap. */
const QUIET_MS = 10_000;

/** `HealthCheck` marks instances, and `ReplaceUnhealthy` replaces those that are marked. */
const HEALTH_CHECK_PROCESSES = ['HealthCheck', 'ReplaceUnhealthy'] as const;

interface SuspensionPlan extends MaintenanceActions {
  readonly still: HealthCheckSuspension | null;
}

const withoutActions = (still: HealthCheckSuspension | null): SuspensionPlan => ({
  still,
  acts: [],
  reason: '',
});

/**
 * Returns the new suspension record (`still`) and the actions that suspend, renew or resume the health checks.
 *
 * @param state the state including what this tick has planned so far
 */
export const planHealthCheckSuspension = (tick: Tick, state: State): SuspensionPlan => {
  const { observation } = tick;
  const { inventory, nowMs } = observation;
  const { still, failover, active: side } = state;
  if (!inventory.ok) return withoutActions(still);
  const { isCheckedByBalancer = false } = inventory.value;
  if (still === null && !isCheckedByBalancer) return withoutActions(null);
  const failing = failingMembers(tick, inventory.value);
  const isProtecting = protectsMembers({ ...tick, state }, inventory.value, failing);
  if (tick.holds.length > 0)
    return isProtecting ? renewedWhileBlocked(tick, still, inventory.value) : withoutActions(still);
  // The changeover to the group that now receives the traffic waits for this suspension to end.
  if (hasTrafficLeft(inventory) && failover === null)
    return still === null ? withoutActions(null) : resumeNow(still);
  const isBad = isProtecting || failing.length > 1 || mayBeRestarting(tick, inventory.value);
  // A failover suspends the processes that are running when it begins, and resumes them itself.
  if (
    failoverEntry(state) !== undefined &&
    (still === null || !isInForce(still, inventory.value)) &&
    still?.side !== oppositeGroup(side)
  )
    return withoutActions(null);
  if (still === null)
    return withoutActions(
      isBad ? { side, processes: [], badAtMs: nowMs, curingAtMs: nowMs, untilMs: 0 } : null,
    );
  if (still.side !== side) {
    // Traffic has left that group, but it may yet be retained or get the traffic back. If the single call to resume
    // fails, the schedule resumes the processes.
    const isUndecided = failover?.phase === 'drain' || failover?.to === still.side;
    return isUndecided ? withoutActions(still) : resumeNow(still);
  }
  const isFailingOver = failover !== null && isInForce(still, inventory.value);
  const isRemediating = isFailingOver || isProtecting || isEvicting(tick, state);
  const curingAtMs = isRemediating ? nowMs : (still.curingAtMs ?? nowMs);
  const now = { ...still, curingAtMs, ...((isBad || isFailingOver) && { badAtMs: nowMs }) };
  const isOver = nowMs - now.badAtMs >= QUIET_MS;
  if (isOver) return resumeWhenSafe(tick, now, { sinceMs: now.badAtMs, left: null });
  if (isLeftToAutoScaling(now))
    return resumeWhenSafe(tick, now, { sinceMs: curingAtMs, left: now });
  return now.badAtMs === nowMs ? suspendOrRenew(now, inventory.value) : withoutActions(now);
};

/** What a failover has suspended in the active group. */
const failoverEntry = ({ failover, active }: State): Processes | undefined =>
  failover?.changed
    .filter((entry) => entry.what === 'processes')
    .find(({ side, processes }) => side === active && processes.includes('ReplaceUnhealthy'));

const ENDING: readonly FailoverPhase[] = ['retire', 'settle', 'undo'];

/**
 * A failover that ends would resume the health checks that it suspended. While members need protection, the checks stay
 * suspended and the suspension moves to `state.still`.
 */
export const withSuspensionTakenOver = (tick: Tick, planned: Planned): Planned => {
  const { plan, state } = planned;
  const { failover, still, active: side } = state;
  const { inventory, nowMs } = tick.observation;
  const entry = failoverEntry(state);
  if (entry === undefined || failover === null || !ENDING.includes(failover.phase)) return planned;
  if (!inventory.ok || inventory.value.isCheckedByBalancer !== true || tick.holds.length > 0)
    return planned;
  if (!protectsMembers({ ...tick, state }, inventory.value, failingMembers(tick, inventory.value)))
    return planned;
  const processes = HEALTH_CHECK_PROCESSES.filter((each) => entry.processes.includes(each));
  const rest = entry.processes.filter((each) => !processes.some((taken) => taken === each));
  const changed = failover.changed.flatMap((each) =>
    each === entry ? (rest.length === 0 ? [] : [{ ...entry, processes: rest }]) : [each],
  );
  const acts = [
    ...(plan.kind === 'act' ? plan.acts : []).filter(
      (act) => act.kind !== 'unsuspend' || act.side !== side,
    ),
    ...(still === null || still.side === side ? [] : resumeNow(still).acts),
  ];
  const next = {
    ...state,
    failover: { ...failover, changed },
    still: { side, processes, badAtMs: nowMs, curingAtMs: nowMs, untilMs: 0 },
  };
  if (acts.length === 0) return plan.kind === 'act' ? idlePlan(plan, next) : { plan, state: next };
  return plan.kind === 'act'
    ? { plan: { ...plan, acts }, state: next }
    : actionPlan(plan, next, acts, 'the old group has no traffic');
};

/** Renews a suspension while Quorate is paused or blind. Otherwise the schedule would resume the health checks. */
const renewedWhileBlocked = (
  tick: Tick,
  still: HealthCheckSuspension | null,
  inventory: Inventory,
): SuspensionPlan => {
  const { policy, state, observation } = tick;
  const isRenewed =
    policy.mode === 'act' && still?.side === state.active && isInForce(still, inventory);
  const { nowMs } = observation;
  return isRenewed
    ? suspendOrRenew({ ...still, badAtMs: nowMs, curingAtMs: nowMs }, inventory)
    : withoutActions(still);
};

/** Requests fail on several members, none of which Quorate protects, and for minutes it has evicted nothing. */
export const isLeftToAutoScaling = ({
  badAtMs,
  curingAtMs = badAtMs,
}: HealthCheckSuspension): boolean => badAtMs - curingAtMs >= RECHECK_MS;

/**
 * Whether Auto Scaling would replace members that must stay.
 * @param failing members that fail the application's check
 */
const protectsMembers = (
  tick: Tick,
  { instances }: Inventory,
  failing: readonly Instance[],
): boolean => {
  const { state, nodes } = tick;
  const staying = nodes.filter(
    (node) =>
      (node.isResponsive === true ||
        activeGroupState(state).nodes[node.instanceId]?.hasWorked === true) &&
      instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );
  const isDeregistered = (node: Diagnosis): boolean =>
    state.aside.some(
      (each) =>
        isSame(node)(each) && each.deregistrations !== undefined && each.service !== 'failed',
    );
  const isThreatened = (node: Diagnosis): boolean =>
    node.suspicion !== null || failing.some(isSame(node));
  const responsive = staying.filter(
    (node) => node.isResponsive === true && failing.some(isSame(node)),
  );
  // Load and long calls follow the data to the next member, and the remedy check would not see Auto Scaling's kill.
  const isBusy = ({ instanceId, suspicion }: Diagnosis): boolean =>
    suspicion?.evidence === 'stuck' ||
    activeGroupState(state).nodes[instanceId]?.late !== undefined;
  return (
    responsive.length > 1 ||
    responsive.some(isBusy) ||
    staying.some(
      (node) =>
        isDeregistered(node) ||
        (isThreatened(node) && blocksDestruction(tick, node.instanceId).length > 0),
    )
  );
};

/** Whether a member may be restarting. A check every 5 s makes its target unhealthy before its tolerance ends. */
const mayBeRestarting = (
  { state, nodes, observation: { nowMs } }: Tick,
  { instances }: Inventory,
): boolean =>
  nodes.some(
    (node) =>
      node.suspicion?.evidence === 'fault' &&
      nowMs < node.suspicion.ripeAtMs &&
      activeGroupState(state).nodes[node.instanceId]?.hasWorked === true &&
      instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );

/** A member is being evicted, or is within its tolerance and may be evicted soon. */
const isEvicting = ({ nodes, observation: { nowMs } }: Tick, state: State): boolean =>
  evictionsOf(state).some(({ evictedAtMs }) => evictedAtMs === null) ||
  nodes.some(({ suspicion }) => suspicion !== null && nowMs < suspicion.ripeAtMs);

/** @param left the record to keep after the processes are resumed */
const resumeWhenSafe = (
  tick: Tick,
  still: HealthCheckSuspension,
  { sinceMs, left }: { readonly sinceMs: number; readonly left: HealthCheckSuspension | null },
): SuspensionPlan => {
  const { side, processes } = still;
  if (processes.length === 0) return withoutActions(left);
  const acts = actionsToResume(tick, { what: 'processes', side, processes }, sinceMs);
  if (acts.some(({ kind }) => kind === 'unsuspend'))
    return { ...resumeNow(still), still: left && { ...left, processes: [] } };
  // Until the health marks are cleared, the schedule must not resume the processes either.
  const untilMs = tick.observation.nowMs + SUSPENDED_MS;
  const isDue = untilMs - still.untilMs >= SUSPENDED_MS / 2;
  return {
    still: isDue ? { ...still, untilMs } : still,
    acts: isDue ? [{ kind: 'suspend', side, processes, untilMs }, ...acts] : acts,
    reason: 'Auto Scaling would replace healthy members that it has marked unhealthy',
  };
};

const isInForce = ({ processes }: HealthCheckSuspension, { suspended }: Inventory): boolean =>
  processes.length > 0 && processes.every((each) => suspended.includes(each));

/** Members that were healthy once and now fail Quorate's application check or the load balancer's health check. */
const failingMembers = (
  { state, observation: { rounds } }: Tick,
  { instances }: Inventory,
): readonly Instance[] => {
  const failing = failingApplications(rounds);
  const { nodes } = activeGroupState(state);
  return instances.filter(
    (each) =>
      !isLeaving(each) &&
      nodes[each.instanceId]?.hasWorked === true &&
      (each.target === 'unhealthy' || failing.includes(each.instanceId)),
  );
};

const suspendOrRenew = (still: HealthCheckSuspension, inventory: Inventory): SuspensionPlan => {
  const { side, untilMs, badAtMs: nowMs } = still;
  const isNew = still.processes.length === 0;
  // Processes that others have suspended are not Quorate's to resume.
  const processes = isNew
    ? HEALTH_CHECK_PROCESSES.filter((each) => !inventory.suspended.includes(each))
    : still.processes;
  const { scheduleMisses = 0 } = still;
  const renewAfterMs =
    isInForce(still, inventory) && scheduleMisses === 0 ? SUSPENDED_MS / 2 : RETRY_AFTER_MS;
  // The first miss is retried in the next tick. Later ones wait, because each costs the tick a second.
  const isDue = isNew || scheduleMisses === 1 || nowMs - (untilMs - SUSPENDED_MS) >= renewAfterMs;
  if (processes.length === 0 || !isDue) return withoutActions(still);
  const next = { ...still, processes, untilMs: nowMs + SUSPENDED_MS };
  return {
    still: next,
    acts: [{ kind: 'suspend', side, processes, untilMs: next.untilMs }],
    reason: 'suspend Auto Scaling health checks, which would replace healthy or restarting members',
  };
};

/** Records whether the schedule that resumes the processes still has to be created. */
export const withScheduleOutcome = (
  still: HealthCheckSuspension,
  { kind, needsSchedule }: ActionOutcome,
): HealthCheckSuspension => {
  if (kind !== 'suspend') return still;
  const { scheduleMisses = 0, ...scheduled } = still;
  return needsSchedule === true ? { ...still, scheduleMisses: scheduleMisses + 1 } : scheduled;
};

const resumeNow = ({ side, processes }: HealthCheckSuspension): SuspensionPlan => ({
  still: null,
  acts: processes.length === 0 ? [] : [{ kind: 'unsuspend', side, processes, isScheduled: true }],
  reason: 'resume Auto Scaling health checks',
});

/**
 * The processes that a failover suspends. Health checks can cut a slow boot short, and their marks outlast the boot: an
 * instance marked while `ReplaceUnhealthy` was suspended is terminated when that process resumes. `AZRebalance` would
 * replace instances while the cluster forms.
 */
const FAILOVER_SUSPENDED_PROCESSES = ['HealthCheck', 'ReplaceUnhealthy', 'AZRebalance'] as const;

/** The processes to suspend in a group, excluding those that Quorate or others have already suspended. */
export const processesToSuspend = (tick: Tick, side: GroupColor): FailoverChange | null => {
  const inventory = inventoryOf(tick, side);
  if (!inventory.ok) return null;
  const processes = FAILOVER_SUSPENDED_PROCESSES.filter(
    (each) => !inventory.value.suspended.includes(each),
  );
  return processes.length === 0 ? null : { what: 'processes', side, processes };
};

export type Processes = Extract<FailoverChange, { what: 'processes' }>;

/** The healthy members that Auto Scaling would replace if its processes were resumed now. */
export const membersAtRiskOnResume = (
  tick: Tick,
  { side, processes }: Processes,
): { readonly marked: readonly Instance[]; readonly failing: readonly Instance[] } => {
  const inventory = inventoryOf(tick, side);
  if (!inventory.ok || !processes.includes('ReplaceUnhealthy')) return { marked: [], failing: [] };
  const { instances, isCheckedByBalancer = false } = inventory.value;
  const { nodes } = tick.state.sides[side];
  const working = instances.filter((each) => {
    const { worksSinceMs = null, failingSinceMs = null } = nodes[each.instanceId] ?? {};
    // If a member's probe responses are unreadable, only the load balancer shows that it is healthy.
    const isServing = failingSinceMs === null && each.target === 'healthy';
    // An impairment reported by AWS is not the result of a slow boot.
    const isUnimpaired = each.impairments.length === 0 && !isLeaving(each);
    return isUnimpaired && (worksSinceMs !== null || isServing);
  });
  const isFailing = ({ target }: Instance): boolean =>
    isCheckedByBalancer && target === 'unhealthy';
  return {
    marked: working.filter((each) => each.isMarkedUnhealthy === true && !isFailing(each)),
    failing: working.filter(isFailing),
  };
};

/**
 * The load balancer finds a slowly booted member healthy after five successful checks, by default 30 s apart. A target
 * that stays unhealthy for twice that time is left to Auto Scaling.
 */
const RECHECK_MS = 300_000;

/**
 * The next actions towards resuming Auto Scaling's processes, which are resumed once they would replace no healthy
 * member.
 *
 * @param sinceMs an inventory read at or before this time is too old to decide on
 */
export const actionsToResume = (
  tick: Tick,
  entry: Processes,
  sinceMs: number,
): readonly GroupAction[] => {
  const { side, processes } = entry;
  const inventory = inventoryOf(tick, side);
  // Auto Scaling may have marked an instance since the inventory was read.
  if (inventory.ok && inventory.value.readAtMs <= sinceMs) return [];
  const { marked, failing } = membersAtRiskOnResume(tick, entry);
  if (failing.length > 0 && tick.observation.nowMs - sinceMs < RECHECK_MS) return [];
  return marked.length === 0
    ? [{ kind: 'unsuspend', side, processes }]
    : marked.map((each) => ({ kind: 'markHealthy', side, node: targetOf(each) }));
};
