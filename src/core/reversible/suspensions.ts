/**
 * The one owner of suspensions. Each tick computes which Auto Scaling processes should be suspended and why (`claimsOf`), and
 * `reconcile` makes that so. No planner suspends or resumes anything.
 *
 * A process is recorded before it is suspended, and only recorded processes are resumed. One EventBridge schedule for each group resumes
 * them if Quorate stops running; Quorate postpones it for as long as it runs. While Quorate is blind or paused, it only renews.
 */
import {
  type GroupAction,
  groupOfAction,
  type MaintenanceActions,
  type Planned,
  type Tick,
} from '../acts.ts';
import { inventoryOf } from '../observation.ts';
import type { GroupColor } from '../observed/identity.ts';
import { isEnding } from '../stored/failover.ts';
import {
  HEALTH_CHECK_PROCESSES,
  isLeftToAutoScaling,
  type Protection,
  protectionOf,
} from './protection.ts';
import { actionsToResume } from './resuming.ts';
import {
  hasPlaceFor,
  type Suspension,
  suspensionsOf,
  withSuspensions,
} from './suspension-records.ts';

/** The time from a suspension, or its last renewal, until the schedule resumes the processes. */
export const SUSPENDED_MS = 600_000;
const RENEW_AFTER_MS = SUSPENDED_MS / 2;
/** A call that AWS refused, or whose response was lost, is retried after this long. */
const RETRY_AFTER_MS = 5_000;

/**
 * Health checks can cut a slow boot short, and their marks outlast the boot: an instance marked while `ReplaceUnhealthy` was
 * suspended is terminated when that process resumes. `AZRebalance` would replace instances while the cluster forms.
 */
export const FAILOVER_PROCESSES: readonly string[] = [...HEALTH_CHECK_PROCESSES, 'AZRebalance'];

interface Claim extends Pick<Suspension, 'owner' | 'side' | 'processes'> {
  /** How soon a process that AWS shows as running is suspended again. */
  readonly retryAfterMs: number;
  readonly reason: string;
}

/** What should be suspended now. A process that several claims name is recorded with the first. */
const claimsOf = (
  { state: { failover, retained, active } }: Tick,
  protection: Protection,
  ledger: readonly Suspension[],
): readonly Claim[] => {
  const failingOver =
    failover === null || isEnding(failover) ? [] : new Set([failover.from, failover.to]);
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
        processes: processesIn(ledger.filter((each) => each.side === side)),
        retryAfterMs: RENEW_AFTER_MS,
        reason: 'Auto Scaling must not replace the members of the retained group',
      }),
    ),
    {
      owner: 'protection',
      side: protection.still?.side ?? active,
      processes: protection.processes,
      retryAfterMs: RETRY_AFTER_MS,
      reason:
        'suspend Auto Scaling health checks, which would replace healthy or restarting members',
    },
  ];
};

/** @param given its state is the one before planning */
export const planSuspensions = (
  given: Tick,
  { plan, state: planned }: Planned,
): MaintenanceActions & Pick<Planned, 'state'> => {
  const protection = protectionOf({ ...given, state: planned });
  const tick = { ...given, state: { ...planned, still: protection.still } };
  const ledger = [
    ...suspensionsOf(tick.state),
    // A failover ends only after its suspensions have. The other records may have been dropped in this tick.
    ...suspensionsOf(given.state).filter(
      (each) => each.owner !== 'failover' && !hasPlaceFor(tick.state, each),
    ),
  ];
  const claims = claimsOf(tick, protection, ledger);
  // A refusal that concerns the group without traffic must not cancel an action elsewhere.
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

interface Reconciled extends MaintenanceActions {
  readonly ledger: readonly Suspension[];
}

const processesIn = (list: readonly Pick<Suspension, 'processes'>[]): readonly string[] => [
  ...new Set(list.flatMap(({ processes }) => processes)),
];

/** Brings one group's processes in line with the claims on it. */
const reconcile = (
  tick: Tick,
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
    ours.includes(process) ||
    (tick.holds.length === 0 && group?.suspended.includes(process) === false);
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
  const processes = processesIn([...held, ...(tick.holds.length === 0 ? waiting : [])]);
  const isNew = wanted.some((each) => !ours.includes(each));
  const untilMs = isNew ? 0 : Math.max(0, ...recorded.map((each) => each.untilMs));
  const misses = Math.max(0, ...recorded.map(({ scheduleMisses = 0 }) => scheduleMisses));
  const lapsed = held.filter((each) => each.processes.some((p) => !group?.suspended.includes(p)));
  // The first miss is retried in the next tick. Later ones wait, because each costs the tick a second.
  const afterMs = Math.min(
    [RENEW_AFTER_MS, 0][misses] ?? RETRY_AFTER_MS,
    ...lapsed.map(({ retryAfterMs }) => retryAfterMs),
  );
  const isAllowed =
    tick.policy.mode === 'act' && group !== null && (tick.holds.length === 0 || !lapsed.length);
  const isDue =
    maySuspend && isAllowed && processes.length > 0 && nowMs - untilMs + SUSPENDED_MS >= afterMs;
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
        : 'resume Auto Scaling health checks'),
  };
};

const isResume = (act: GroupAction): act is Extract<GroupAction, { kind: 'unsuspend' }> =>
  act.kind === 'unsuspend';

/** The next actions for processes that nothing claims any more, and what is left of their record. */
const release = (
  tick: Tick,
  suspension: Suspension,
): { readonly left: Suspension | null; readonly acts: readonly GroupAction[] } => {
  const { owner, side, processes, untilMs } = suspension;
  const mayResume = tick.holds.length === 0;
  if (!hasPlaceFor(tick.state, suspension)) {
    // Without a record there is a single call. If it fails or is not made, the schedule resumes the processes.
    const inventory = inventoryOf(tick, side);
    const isMoot =
      (!inventory.ok && inventory.isGone === true) ||
      (untilMs > 0 && untilMs <= tick.observation.nowMs);
    return {
      left: null,
      acts: mayResume && !isMoot ? [{ kind: 'unsuspend', side, processes }] : [],
    };
  }
  const acts = mayResume ? actionsToResume(tick, suspension, releasedAtMs(tick, suspension)) : [];
  if (!acts.some(isResume)) return { left: suspension, acts };
  // A failover keeps each of its records until AWS shows the earlier state (I8).
  return { left: owner === 'failover' ? { ...suspension, untilMs: 0 } : null, acts };
};

const releasedAtMs = ({ state: { failover, still } }: Tick, { owner }: Suspension): number => {
  if (owner === 'failover' || still === null) return failover?.phaseSinceMs ?? 0;
  return (isLeftToAutoScaling(still) ? still.curingAtMs : undefined) ?? still.badAtMs;
};
