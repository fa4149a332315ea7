/**
 * The only module that suspends and resumes Auto Scaling processes. Each tick, `claimsOf` computes which processes
 * should be suspended and why, and `reconcile` plans the calls.
 *
 * A process is recorded before it is suspended, and only recorded processes are resumed. Each group has one EventBridge
 * schedule that resumes them if Quorate stops running; Quorate keeps postponing it (a renewal) for as long as it runs.
 * While Quorate cannot observe the fleet or an operator has paused it, it only renews existing suspensions.
 */
import type { Upkeep } from '../../model/actions.ts';
import { type GroupAction, groupOfAction, type PlanAndState, type PlanContext } from '../../model/actions.ts';
import { inventoryOf } from '../../model/observation.ts';
import type { GroupColor } from '../../model/observed/identity.ts';
import type { State } from '../../model/state.ts';
import { isHolding } from '../../model/stored/departures.ts';
import { type Failover, isEnding } from '../../model/stored/failover.ts';
import { REFRESH_PROCESS, withRefreshHold } from '../operations/refresh-hold.ts';
import { HEALTH_CHECK_PROCESSES, isLeftToAutoScaling, type Protection, protectionOf } from './protection.ts';
import { actionsToResume } from './resuming.ts';
import { hasPlaceFor, type Suspension, suspensionsOf, withSuspensions } from './suspension-records.ts';

/** The time from a suspension, or its last renewal, until the schedule resumes the processes. */
export const SUSPENDED_MS = 600_000;
/**
 * A suspension is renewed this long after it was made or last renewed. That leaves time for a second attempt before
 * `SUSPENDED_MS` runs out, if the controller dies during the first.
 */
const RENEW_AFTER_MS = 240_000;
/** A call that AWS refused, or whose response was lost, is retried after this long. */
const RETRY_AFTER_MS = 5_000;

/**
 * The Auto Scaling processes that are suspended during a failover. Health checks could replace an instance that boots
 * slowly. Suspending `ReplaceUnhealthy` alone is not enough: an instance that `HealthCheck` marks meanwhile is
 * terminated when that process resumes. `AZRebalance` would replace instances while the cluster forms.
 */
export const FAILOVER_PROCESSES: readonly string[] = [...HEALTH_CHECK_PROCESSES, 'AZRebalance'];

interface Claim extends Pick<Suspension, 'owner' | 'side' | 'processes'> {
  /** If AWS shows one of these processes as running, the suspend call is repeated this long after the previous one. */
  readonly retryAfterMs: number;
  readonly reason: string;
}

/**
 * Lists the reasons (claims) to have processes suspended now. A process that several claims name is recorded under the
 * first of them.
 */
const claimsOf = (tick: PlanContext, protection: Protection, ledger: readonly Suspension[]): readonly Claim[] => {
  const { failover, retained, active, refreshHold } = tick.state;
  const failingOver =
    failover === null || (isEnding(failover) && !mayHaveSwitched(tick, failover))
      ? []
      : new Set([failover.from, failover.to]);
  return [
    ...[...failingOver].map(
      (side): Claim => ({
        owner: 'failover',
        side,
        processes: FAILOVER_PROCESSES,
        retryAfterMs: 0,
        reason: 'failover: suspending Auto Scaling health checks',
      }),
    ),
    ...(retained === undefined ? [] : [retained]).map(
      ({ side }): Claim => ({
        owner: 'retained',
        side,
        processes: isScaledIn(tick, side) ? [] : processesIn(ledger.filter((each) => each.side === side)),
        retryAfterMs: RENEW_AFTER_MS,
        reason: 'Auto Scaling must not replace the members of the retained group',
      }),
    ),
    {
      owner: 'protection',
      side: protection.still?.side ?? active,
      processes: protection.processes,
      retryAfterMs: RETRY_AFTER_MS,
      reason: 'suspend Auto Scaling health checks, which would replace healthy or restarting members',
    },
    {
      owner: 'refresh',
      side: refreshHold?.side ?? active,
      processes: isHolding(refreshHold) ? [REFRESH_PROCESS] : [],
      retryAfterMs: RETRY_AFTER_MS,
      reason: 'the instance refresh must wait until its new member serves',
    },
  ];
};

/** Whether the retained group is being emptied, so that it has no member left to protect while its instances drain. */
const isScaledIn = (tick: PlanContext, side: GroupColor): boolean => {
  const group = inventoryOf(tick, side);
  return tick.state.retained?.retiring !== undefined && group.ok && group.value.desired === 0;
};

/**
 * Whether a failover that is being rolled back may have left traffic on the new group. Once the switch was requested,
 * that is assumed until the load balancer shows all traffic on the old group.
 */
const mayHaveSwitched = ({ observation }: PlanContext, failover: Failover): boolean => {
  const routing = observation.move?.routing;
  const isBack = routing?.ok === true && routing.value.side === failover.from && routing.value.isHalf !== true;
  return failover.phase === 'undo' && failover.isSwitchAsked && !isBack;
};

/**
 * When a failover gives up on processes that cannot be resumed safely, moves them to the health check suspension record
 * (`still`). Without a record, the EventBridge schedule would resume them anyway.
 */
const withAbandoned = ({ state, observation }: PlanContext, planned: State): State => {
  const onActive = (each: State): Suspension | undefined =>
    suspensionsOf(each).find(({ owner, side }) => owner === 'failover' && side === planned.active);
  const had = onActive(state);
  if (had === undefined || had.untilMs === 0 || onActive(planned) !== undefined) return planned;
  const { side, untilMs } = had;
  const processes = [...had.processes, ...(planned.still?.processes ?? [])];
  return { ...planned, still: { side, processes, untilMs, badAtMs: observation.nowMs } };
};

/**
 * Plans the suspend and resume calls of this tick, for both groups.
 *
 * @param given the tick's context, with the state as it was before planning
 */
export const planSuspensions = (given: PlanContext, { plan, state: next }: PlanAndState): Upkeep => {
  const planned = withRefreshHold({ ...given, state: withAbandoned(given, next) });
  const protection = protectionOf({ ...given, state: planned });
  const tick = { ...given, state: { ...planned, still: protection.still } };
  const ledger = [
    ...suspensionsOf(tick.state),
    // Adds the suspensions whose record was dropped in this tick, so that they are still resumed. A failover's are not
    // among them, because a failover ends only after its suspensions have.
    ...suspensionsOf(given.state).filter((each) => each.owner !== 'failover' && !hasPlaceFor(tick.state, each)),
  ];
  const claims = claimsOf(tick, protection, ledger);
  // The inactive group's processes are not suspended in a tick whose actions all concern the other group. If that call
  // were refused, it would cancel those actions too.
  const mayCall = (side: GroupColor): boolean =>
    side === planned.active ||
    plan.kind !== 'act' ||
    plan.acts.some((act) => groupOfAction(act, planned.active) === side);
  const groups = (['blue', 'green'] as const).map((side) => {
    const isHere = (each: Pick<Claim, 'side'>): boolean => each.side === side;
    const group = { side, maySuspend: mayCall(side) };
    return reconcile(tick, group, claims.filter(isHere), ledger.filter(isHere));
  });
  const state = withSuspensions(
    tick.state,
    groups.flatMap((each) => each.ledger),
  );
  const isDone = protection.isOver === true && state.still?.processes.length === 0;
  return {
    state: isDone ? { ...state, still: null } : state,
    acts: groups.flatMap(({ acts }) => acts),
    reason: groups.find(({ acts }) => acts.length > 0)?.reason ?? '',
  };
};

interface Reconciled extends Omit<Upkeep, 'state'> {
  readonly ledger: readonly Suspension[];
}

const processesIn = (list: readonly Pick<Suspension, 'processes'>[]): readonly string[] => [
  ...new Set(list.flatMap(({ processes }) => processes)),
];

/** Brings one group's processes in line with the claims on it. */
const reconcile = (
  tick: PlanContext,
  { side, maySuspend }: { readonly side: GroupColor; readonly maySuspend: boolean },
  claims: readonly Claim[],
  recorded: readonly Suspension[],
): Reconciled => {
  const { nowMs } = tick.observation;
  const inventory = inventoryOf(tick, side);
  const group = inventory.ok && inventory.value.groupTagged ? inventory.value : null;
  const ours = processesIn(recorded);
  // Processes that others have suspended are not Quorate's to resume.
  const isOurs = (process: string): boolean =>
    ours.includes(process) || (tick.holds.length === 0 && group?.suspended.includes(process) === false);
  const held = claims
    .map((claim, at) => {
      const taken = processesIn(claims.slice(0, at));
      return {
        ...claim,
        processes: claim.processes.filter((p) => isOurs(p) && !taken.includes(p)),
      };
    })
    .filter(({ processes }) => processes.length > 0);
  const wanted = processesIn(held);
  const released = recorded
    .map((each) => ({ ...each, processes: each.processes.filter((p) => !wanted.includes(p)) }))
    .filter(({ processes }) => processes.length > 0)
    .map((each) => release(tick, each));
  const waiting = released.flatMap(({ left, acts }) =>
    left === null || left.untilMs === 0 || acts.some(isResume) ? [] : [left],
  );
  // While Quorate is paused by an operator or cannot observe the fleet, it only renews what is already suspended. A
  // suspension that is no longer needed is not renewed, unless it is a failover's, and its EventBridge schedule ends
  // it.
  const isFree = tick.holds.length === 0;
  const processes = processesIn([...held, ...waiting.filter(({ owner }) => isFree || owner === 'failover')]).filter(
    (each) => isFree || group?.suspended.includes(each) === true,
  );
  const isNew = wanted.some((each) => !ours.includes(each));
  const untilMs = isNew ? 0 : Math.max(0, ...recorded.map((each) => each.untilMs));
  const misses = Math.max(0, ...recorded.map(({ scheduleMisses = 0 }) => scheduleMisses));
  const lapsed = held.filter((each) => isFree && each.processes.some((p) => !group?.suspended.includes(p)));
  // A miss is a call to create the EventBridge schedule that timed out or was throttled. The first miss is retried in
  // the next tick. Later ones wait for `RETRY_AFTER_MS`, because each attempt delays the tick by a second.
  const afterMs = Math.min(
    [RENEW_AFTER_MS, 0][misses] ?? RETRY_AFTER_MS,
    ...lapsed.map(({ retryAfterMs }) => retryAfterMs),
  );
  const isAllowed = tick.policy.mode === 'act' && group !== null;
  const isDue = maySuspend && isAllowed && processes.length > 0 && nowMs - untilMs + SUSPENDED_MS >= afterMs;
  const schedule = {
    untilMs: isDue ? nowMs + SUSPENDED_MS : untilMs,
    ...(misses > 0 && { scheduleMisses: misses }),
  };
  const isLast = held.length === 0 && waiting.length === 0 && untilMs > 0;
  return {
    ledger: [
      ...held.map(({ owner, processes: own }) => ({ owner, side, processes: own, ...schedule })),
      ...released.flatMap(({ left }) =>
        left !== null && waiting.includes(left) ? { ...left, ...schedule } : (left ?? []),
      ),
    ],
    acts: [
      ...(isDue ? [{ kind: 'suspend', side, processes, untilMs: schedule.untilMs } as const] : []),
      ...released
        .flatMap(({ acts }) => acts)
        .map((act) => (isResume(act) && isLast ? { ...act, isScheduled: true as const } : act)),
    ],
    reason:
      (isDue ? held[0]?.reason : undefined) ??
      (waiting.length > 0
        ? 'Auto Scaling would replace healthy members that it has marked unhealthy'
        : recorded.every(({ owner }) => owner === 'refresh')
          ? 'resume the instance refresh'
          : 'resume Auto Scaling health checks'),
  };
};

const isResume = (act: GroupAction): act is Extract<GroupAction, { kind: 'unsuspend' }> => act.kind === 'unsuspend';

/**
 * Plans how to resume processes that no longer need to be suspended. Returns the next actions, and what is left of the
 * suspension's record.
 */
const release = (
  tick: PlanContext,
  suspension: Suspension,
): { readonly left: Suspension | null; readonly acts: readonly GroupAction[] } => {
  const { owner, side, processes, untilMs } = suspension;
  const mayResume = tick.holds.length === 0;
  const inventory = inventoryOf(tick, side);
  if (!hasPlaceFor(tick.state, suspension)) {
    // The suspension's record is gone from the state, so the resume call cannot be retried in a later tick. If it fails
    // or is not made, the EventBridge schedule resumes the processes.
    const isMoot = (!inventory.ok && inventory.isGone === true) || (untilMs > 0 && untilMs <= tick.observation.nowMs);
    return {
      left: null,
      acts: mayResume && !isMoot ? [{ kind: 'unsuspend', side, processes }] : [],
    };
  }
  // The record is kept until AWS shows the processes as resumed (invariant I8). A failover's record is removed by
  // failover/rollback.ts instead.
  const isResumed = inventory.ok && !processes.some((p) => inventory.value.suspended.includes(p));
  if (owner !== 'failover' && untilMs === 0 && isResumed) return { left: null, acts: [] };
  const acts = mayResume ? actionsToResume(tick, suspension, releasedAtMs(tick, suspension)) : [];
  return { left: acts.some(isResume) ? { ...suspension, untilMs: 0 } : suspension, acts };
};

const releasedAtMs = ({ state: { failover, still }, observation }: PlanContext, { owner }: Suspension): number => {
  if (owner === 'refresh') return 0;
  if (owner === 'failover' || still === null) return failover?.phaseSinceMs ?? 0;
  const { badAtMs, curingAtMs = badAtMs, checkFailedAtMs = 0 } = still;
  // The load balancer's checks can begin to pass only once the application has recovered.
  const recoveredAtMs = checkFailedAtMs < observation.nowMs ? checkFailedAtMs : 0;
  return Math.max(recoveredAtMs, isLeftToAutoScaling(still) ? curingAtMs : badAtMs);
};
