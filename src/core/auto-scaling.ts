/**
 * Auto Scaling's own processes: held still while they would do harm, and resumed once they would replace no member that works.
 *
 * With health check type ELB it replaces what the load balancer finds unhealthy. While one member is sick that may be every
 * member, and the healthy ones go first as often as not. So its checks are held still from the second round on that fails users on
 * several members, until the incident is over. They cure what Quorate does not, so they go on as well once nothing has been evicted
 * for minutes, and people are told. They are also held still for a member that may be starting again: it fails the check meanwhile.
 *
 * Before they are suspended, a schedule of AWS is made that resumes them: it comes when no watcher is left to do so, and is put off
 * while one is. What a failover suspends besides is its own.
 */
import type { ActOutcome, MoveAct, Tick, Upkeep } from './acts.ts';
import {
  failingApplications,
  type Instance,
  type Inventory,
  inventoryOf,
  isLeaving,
  isSame,
  type SideName,
  targetOf,
} from './observation.ts';
import { activeSide, type Changed, evictionsOf, type State, type Still } from './state.ts';

/** From the suspension, or its last renewal, until the schedule. */
const HELD_MS = 600_000;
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
  if (!inventory.ok || tick.holds.length > 0) return kept(still);
  const { isCheckedByBalancer = false } = inventory.value;
  const isBad =
    failsOnSeveral(tick, inventory.value) || mayStartAgain(tick, state, inventory.value);
  if (still === null) {
    const isFirst = isBad && isCheckedByBalancer && failover === null;
    const first = { side, processes: [], badAtMs: nowMs, curingAtMs: nowMs, untilMs: 0 };
    return kept(isFirst ? first : null);
  }
  // Users have left that side. Should this one call fail, the schedule does it.
  if (still.side !== side) return letGo(still);
  // It suspends what runs when it begins, and resumes that itself.
  if (failover !== null && !isInForce(still, inventory.value)) return kept(null);
  const isCuring = failover !== null || isEvicting(tick, state);
  const curingAtMs = isCuring ? nowMs : (still.curingAtMs ?? nowMs);
  const now = {
    ...still,
    curingAtMs,
    ...((isBad || failover !== null) && { badAtMs: nowMs }),
    ...(failingApplications(observation.rounds).length > 1 && { callsFailedAtMs: nowMs }),
  };
  const isOver = nowMs - now.badAtMs >= QUIET_MS;
  if (isOver) return resume(tick, now, { sinceMs: now.badAtMs, left: null });
  if (isLeftToAutoScaling(now)) return resume(tick, now, { sinceMs: curingAtMs, left: now });
  return now.badAtMs === nowMs ? hold(now, inventory.value) : kept(now);
};

/** Users fail on several members, and for minutes nothing was evicted that could be to blame. */
export const isLeftToAutoScaling = (still: Still): boolean => {
  const { badAtMs, curingAtMs = badAtMs, callsFailedAtMs = 0, processes } = still;
  // Applications that serve again are unhealthy to the load balancer for minutes more.
  const isRecovering = processes.length > 0 && callsFailedAtMs < badAtMs;
  return badAtMs - Math.max(curingAtMs, isRecovering ? callsFailedAtMs : 0) >= RECHECK_MS;
};

/** From the first wrong answer on: a check every 5 s makes a target unhealthy before its member is set aside. */
const mayStartAgain = (
  { nodes, observation: { nowMs } }: Tick,
  state: State,
  { instances }: Inventory,
): boolean =>
  nodes.some((node) => {
    const { suspicion, instanceId } = node;
    const aside = state.aside.find(isSame(node));
    const hasTime =
      aside === undefined
        ? suspicion?.evidence === 'fault' && nowMs < suspicion.ripeAtMs
        : aside.service !== 'failed' && nowMs < aside.untilMs;
    return (
      hasTime &&
      activeSide(state).nodes[instanceId]?.hasWorked === true &&
      instances.some((each) => isSame(node)(each) && !isLeaving(each))
    );
  });

/** A member is on its way out, or may be soon: its tolerance runs, or the time that it has to start again. */
const isEvicting = ({ nodes, observation: { nowMs } }: Tick, state: State): boolean =>
  evictionsOf(state).some(({ evictedAtMs }) => evictedAtMs === null) ||
  state.aside.some(({ untilMs }) => nowMs < untilMs) ||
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
  return acts.some(({ kind }) => kind === 'unsuspend')
    ? { ...letGo(still), still: left && { ...left, processes: [] } }
    : { still, acts, reason: 'these members work: Auto Scaling must not replace them' };
};

const isInForce = ({ processes }: Still, { suspended }: Inventory): boolean =>
  processes.length > 0 && processes.every((each) => suspended.includes(each));

/** Members that have worked and now fail users, by our own calls or by those of the load balancer. */
const failsOnSeveral = (
  { state, observation: { rounds } }: Tick,
  { instances }: Inventory,
): boolean => {
  const failing = failingApplications(rounds);
  const { nodes } = activeSide(state);
  const struck = instances.filter(
    (each) =>
      !isLeaving(each) &&
      nodes[each.instanceId]?.hasWorked === true &&
      (each.target === 'unhealthy' || failing.includes(each.instanceId)),
  );
  return struck.length > 1;
};

const hold = (still: Still, inventory: Inventory): Kept => {
  const { side, untilMs, badAtMs: nowMs } = still;
  const isNew = still.processes.length === 0;
  // Without those that others have suspended.
  const processes = isNew
    ? HASTY.filter((each) => !inventory.suspended.includes(each))
    : still.processes;
  const { scheduleMisses = 0 } = still;
  const restsMs = isInForce(still, inventory) && scheduleMisses === 0 ? HELD_MS / 2 : AGAIN_MS;
  // The first miss is retried in the next tick. Later ones wait, because each costs the tick a second.
  const isDue = isNew || scheduleMisses === 1 || nowMs - (untilMs - HELD_MS) >= restsMs;
  if (processes.length === 0 || !isDue) return kept(still);
  const next = { ...still, processes, untilMs: nowMs + HELD_MS };
  return {
    still: next,
    acts: [{ kind: 'suspend', side, processes, untilMs: next.untilMs }],
    reason:
      'Auto Scaling would replace members that work or start again: its health checks are held still',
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
  reason: "Auto Scaling's health checks go on",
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
