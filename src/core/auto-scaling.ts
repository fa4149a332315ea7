/**
 * Suspends Auto Scaling's health checks while they would do harm, and resumes them once they would replace no healthy member.
 *
 * With health check type ELB, Auto Scaling replaces what the load balancer finds unhealthy, and may replace a deregistered target. One
 * unhealthy member or a shared dependency can fail that check on every member. So the checks are suspended from the second such round
 * on, and stay suspended while Auto Scaling would destroy what the gate protects, or the application fails on several responsive
 * members. Where no responsive member is at stake and nothing was evicted for 5 min, the cure is left to Auto Scaling.
 *
 * Before the suspension, an EventBridge schedule is created that resumes the checks if Quorate stops running; Quorate postpones it for
 * as long as it runs. What a failover suspends besides is the failover's to resume.
 */
import {
  type ActOutcome,
  acting,
  type MoveAct,
  type Planned,
  type Tick,
  type Upkeep,
  watching,
} from './acts.ts';
import {
  failingApplications,
  type Instance,
  type Inventory,
  inventoryOf,
  isLeaving,
  isSame,
  otherSide,
  type SideName,
  targetOf,
} from './observation.ts';
import { blocksDestruction } from './safety/gate.ts';
import {
  activeSide,
  type Changed,
  type Diagnosis,
  evictionsOf,
  type FailoverPhase,
  type State,
  type Still,
} from './state.ts';

/** From the suspension, or its last renewal, until the schedule. */
export const SUSPENDED_MS = 600_000;
/** A call that AWS refused, or whose answer was lost, is repeated after this long. */
const AGAIN_MS = 5_000;
/** A sick member may answer now and then, and a good round between bad ones ends nothing. */
const QUIET_MS = 10_000;

/** `HealthCheck` marks instances, and `ReplaceUnhealthy` replaces those that are marked. */
const HASTY = ['HealthCheck', 'ReplaceUnhealthy'] as const;

interface Kept extends Upkeep {
  readonly still: Still | null;
}

const kept = (still: Still | null): Kept => ({ still, acts: [], reason: '' });

/** @param state with what this tick has planned so far */
export const holdHealthChecks = (tick: Tick, state: State): Kept => {
  const { observation } = tick;
  const { inventory, nowMs } = observation;
  const { still, failover, active: side } = state;
  if (!inventory.ok) return kept(still);
  const { isCheckedByBalancer = false } = inventory.value;
  if (still === null && !isCheckedByBalancer) return kept(null);
  const failing = failingMembers(tick, inventory.value);
  const isProtecting = protectsMembers({ ...tick, state }, inventory.value, failing);
  if (tick.holds.length > 0)
    return isProtecting ? renewedWhileBlocked(tick, still, inventory.value) : kept(still);
  const isBad = isProtecting || failing.length > 1 || mayStartAgain(tick, inventory.value);
  // A failover suspends what runs when it begins, and resumes that itself.
  if (
    failoverEntry(state) !== undefined &&
    (still === null || !isInForce(still, inventory.value)) &&
    still?.side !== otherSide(side)
  )
    return kept(null);
  if (still === null)
    return kept(
      isBad ? { side, processes: [], badAtMs: nowMs, curingAtMs: nowMs, untilMs: 0 } : null,
    );
  if (still.side !== side) {
    // Traffic has left that group, but it may yet be retained or get the traffic back. Should the one call to resume fail, the schedule does it.
    const isUndecided = failover?.phase === 'drain' || failover?.to === still.side;
    return isUndecided ? kept(still) : letGo(still);
  }
  const isFailingOver = failover !== null && isInForce(still, inventory.value);
  const isCuring = isFailingOver || isProtecting || isEvicting(tick, state);
  const curingAtMs = isCuring ? nowMs : (still.curingAtMs ?? nowMs);
  const now = { ...still, curingAtMs, ...((isBad || isFailingOver) && { badAtMs: nowMs }) };
  const isOver = nowMs - now.badAtMs >= QUIET_MS;
  if (isOver) return resume(tick, now, { sinceMs: now.badAtMs, left: null });
  if (isLeftToAutoScaling(now)) return resume(tick, now, { sinceMs: curingAtMs, left: now });
  return now.badAtMs === nowMs ? hold(now, inventory.value) : kept(now);
};

/** What a failover has suspended in the active group. */
const failoverEntry = ({ failover, active }: State): Processes | undefined =>
  failover?.changed
    .filter((entry) => entry.what === 'processes')
    .find(({ side, processes }) => side === active && processes.includes('ReplaceUnhealthy'));

const ENDING: readonly FailoverPhase[] = ['retire', 'settle', 'undo'];

/** A failover that ends would resume the health checks it suspended. While members need protection, they stay suspended, and are ours. */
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
  const processes = HASTY.filter((each) => entry.processes.includes(each));
  const rest = entry.processes.filter((each) => !processes.some((taken) => taken === each));
  const changed = failover.changed.flatMap((each) =>
    each === entry ? (rest.length === 0 ? [] : [{ ...entry, processes: rest }]) : [each],
  );
  const acts = [
    ...(plan.kind === 'act' ? plan.acts : []).filter(
      (act) => act.kind !== 'unsuspend' || act.side !== side,
    ),
    ...(still === null || still.side === side ? [] : letGo(still).acts),
  ];
  const next = {
    ...state,
    failover: { ...failover, changed },
    still: { side, processes, badAtMs: nowMs, curingAtMs: nowMs, untilMs: 0 },
  };
  if (acts.length === 0) return plan.kind === 'act' ? watching(plan, next) : { plan, state: next };
  return plan.kind === 'act'
    ? { plan: { ...plan, acts }, state: next }
    : acting(plan, next, acts, 'the old group has no traffic');
};

/** While Quorate is paused or blind, things stay as they are: without renewal, the schedule would hand the members to Auto Scaling. */
const renewedWhileBlocked = (tick: Tick, still: Still | null, inventory: Inventory): Kept => {
  const { policy, state, observation } = tick;
  const isRenewed =
    policy.mode === 'act' && still?.side === state.active && isInForce(still, inventory);
  const { nowMs } = observation;
  return isRenewed ? hold({ ...still, badAtMs: nowMs, curingAtMs: nowMs }, inventory) : kept(still);
};

/** Requests fail on several members, none of which Quorate protects, and for minutes it has evicted nothing. */
export const isLeftToAutoScaling = ({ badAtMs, curingAtMs = badAtMs }: Still): boolean =>
  badAtMs - curingAtMs >= RECHECK_MS;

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
        activeSide(state).nodes[node.instanceId]?.hasWorked === true) &&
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
    suspicion?.evidence === 'stuck' || activeSide(state).nodes[instanceId]?.late !== undefined;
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

/** A check every 5 s makes a restarting member's target unhealthy before its tolerance is over. */
const mayStartAgain = (
  { state, nodes, observation: { nowMs } }: Tick,
  { instances }: Inventory,
): boolean =>
  nodes.some(
    (node) =>
      node.suspicion?.evidence === 'fault' &&
      nowMs < node.suspicion.ripeAtMs &&
      activeSide(state).nodes[node.instanceId]?.hasWorked === true &&
      instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );

/** A member is being evicted, or may be soon: its tolerance runs. */
const isEvicting = ({ nodes, observation: { nowMs } }: Tick, state: State): boolean =>
  evictionsOf(state).some(({ evictedAtMs }) => evictedAtMs === null) ||
  nodes.some(({ suspicion }) => suspicion !== null && nowMs < suspicion.ripeAtMs);

/** @param left what is remembered once they go on */
const resume = (
  tick: Tick,
  still: Still,
  { sinceMs, left }: { readonly sinceMs: number; readonly left: Still | null },
): Kept => {
  const { side, processes } = still;
  if (processes.length === 0) return kept(left);
  const acts = resuming(tick, { what: 'processes', side, processes }, sinceMs);
  if (acts.some(({ kind }) => kind === 'unsuspend'))
    return { ...letGo(still), still: left && { ...left, processes: [] } };
  // Until the health marks are cleared, the schedule must not resume the processes either.
  const untilMs = tick.observation.nowMs + SUSPENDED_MS;
  const isDue = untilMs - still.untilMs >= SUSPENDED_MS / 2;
  return {
    still: isDue ? { ...still, untilMs } : still,
    acts: isDue ? [{ kind: 'suspend', side, processes, untilMs }, ...acts] : acts,
    reason: 'Auto Scaling would replace healthy members that it has marked unhealthy',
  };
};

const isInForce = ({ processes }: Still, { suspended }: Inventory): boolean =>
  processes.length > 0 && processes.every((each) => suspended.includes(each));

/** Members that have worked and now fail users, by our own calls or by those of the load balancer. */
const failingMembers = (
  { state, observation: { rounds } }: Tick,
  { instances }: Inventory,
): readonly Instance[] => {
  const failing = failingApplications(rounds);
  const { nodes } = activeSide(state);
  return instances.filter(
    (each) =>
      !isLeaving(each) &&
      nodes[each.instanceId]?.hasWorked === true &&
      (each.target === 'unhealthy' || failing.includes(each.instanceId)),
  );
};

const hold = (still: Still, inventory: Inventory): Kept => {
  const { side, untilMs, badAtMs: nowMs } = still;
  const isNew = still.processes.length === 0;
  // Without those that others have suspended.
  const processes = isNew
    ? HASTY.filter((each) => !inventory.suspended.includes(each))
    : still.processes;
  const { scheduleMisses = 0 } = still;
  const restsMs = isInForce(still, inventory) && scheduleMisses === 0 ? SUSPENDED_MS / 2 : AGAIN_MS;
  // The first miss is retried in the next tick. Later ones wait, because each costs the tick a second.
  const isDue = isNew || scheduleMisses === 1 || nowMs - (untilMs - SUSPENDED_MS) >= restsMs;
  if (processes.length === 0 || !isDue) return kept(still);
  const next = { ...still, processes, untilMs: nowMs + SUSPENDED_MS };
  return {
    still: next,
    acts: [{ kind: 'suspend', side, processes, untilMs: next.untilMs }],
    reason: 'suspend Auto Scaling health checks, which would replace healthy or restarting members',
  };
};

/** Records whether the schedule that resumes the processes still has to be made. */
export const withScheduleOutcome = (still: Still, { kind, needsSchedule }: ActOutcome): Still => {
  if (kind !== 'suspend') return still;
  const { scheduleMisses = 0, ...scheduled } = still;
  return needsSchedule === true ? { ...still, scheduleMisses: scheduleMisses + 1 } : scheduled;
};

const letGo = ({ side, processes }: Still): Kept => ({
  still: null,
  acts: processes.length === 0 ? [] : [{ kind: 'unsuspend', side, processes, isScheduled: true }],
  reason: 'resume Auto Scaling health checks',
});

/**
 * Health checks that are too hasty cut boots short, and their marks outlast the boot: an instance that was marked while `ReplaceUnhealthy`
 * was suspended is terminated when it runs again. `AZRebalance` moves instances about while a cluster forms.
 */
const DISTURBING = ['HealthCheck', 'ReplaceUnhealthy', 'AZRebalance'] as const;

/** The processes to suspend on a side; without those that are suspended already, by Quorate or by others. */
export const processesToHold = (tick: Tick, side: SideName): Changed | null => {
  const inventory = inventoryOf(tick, side);
  if (!inventory.ok) return null;
  const processes = DISTURBING.filter((each) => !inventory.value.suspended.includes(each));
  return processes.length === 0 ? null : { what: 'processes', side, processes };
};

export type Processes = Extract<Changed, { what: 'processes' }>;

/** Members that work, and that Auto Scaling would replace if its processes ran now. */
export const threatenedOn = (
  tick: Tick,
  { side, processes }: Processes,
): { readonly marked: readonly Instance[]; readonly failing: readonly Instance[] } => {
  const inventory = inventoryOf(tick, side);
  if (!inventory.ok || !processes.includes('ReplaceUnhealthy')) return { marked: [], failing: [] };
  const { instances, isCheckedByBalancer = false } = inventory.value;
  const { nodes } = tick.state.sides[side];
  const working = instances.filter((each) => {
    const { worksSinceMs = null, failingSinceMs = null } = nodes[each.instanceId] ?? {};
    // Of a member that cannot be read only the load balancer tells that it works.
    const isServing = failingSinceMs === null && each.target === 'healthy';
    // What AWS has against an instance is no mark of a slow boot.
    const isSound = each.impairments.length === 0 && !isLeaving(each);
    return isSound && (worksSinceMs !== null || isServing);
  });
  const isFailing = ({ target }: Instance): boolean =>
    isCheckedByBalancer && target === 'unhealthy';
  return {
    marked: working.filter((each) => each.isMarkedUnhealthy === true && !isFailing(each)),
    failing: working.filter(isFailing),
  };
};

/**
 * A member that booted slowly is healthy for the load balancer after five good checks, by default 30 s apart. One that is unhealthy
 * to it for twice as long is left to Auto Scaling, as at any other time.
 */
const RECHECK_MS = 300_000;

/**
 * Auto Scaling's processes are resumed once they would replace no member that works.
 *
 * @param sinceMs what was read before says nothing of them
 */
export const resuming = (tick: Tick, entry: Processes, sinceMs: number): readonly MoveAct[] => {
  const { side, processes } = entry;
  const inventory = inventoryOf(tick, side);
  // A mark may be newer than what was read before.
  if (inventory.ok && inventory.value.readAtMs <= sinceMs) return [];
  const { marked, failing } = threatenedOn(tick, entry);
  if (failing.length > 0 && tick.observation.nowMs - sinceMs < RECHECK_MS) return [];
  return marked.length === 0
    ? [{ kind: 'unsuspend', side, processes }]
    : marked.map((each) => ({ kind: 'markHealthy', side, node: targetOf(each) }));
};
