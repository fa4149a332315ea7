/**
 * What a failover has changed, and how each change is undone. A change is recorded before it is made, and removed from the record only
 * when AWS shows the earlier state again (I8).
 */

import { isBackupWaitOver } from '../diagnosis/backups.ts';
import { isTerminated } from '../facts/instance.ts';
import type { GroupAction, PlanContext } from '../model/actions.ts';
import { inventoryOf, type Observation } from '../model/observation.ts';
import type { GroupColor } from '../model/observed/identity.ts';
import { type Inventory, isDetached, isInForeignStandby } from '../model/observed/inventory.ts';
import { activeGroupState, listedOn, type State, withResync } from '../model/state.ts';
import type { Failover, FailoverChange } from '../model/stored/failover.ts';
import { membersAtRiskOnResume } from '../remediation/reversible/resuming.ts';
import { destructionOf } from '../safety/destruction.ts';
import { blocksGroupWithTraffic } from '../safety/group.ts';

/**
 * Whether AWS shows that this change has been undone. The answer is no if the state cannot be read, or if it was read
 * before the last change could have been made.
 */
const isRestored = (tick: PlanContext, failover: Failover, entry: FailoverChange): boolean => {
  switch (entry.what) {
    case 'preview': {
      const { routing } = tick.observation.move ?? {};
      return routing?.ok === true && routing.value.preview === null;
    }
    case 'courier':
      return isReplicationOver(tick.observation, failover);
    case 'processes':
    case 'size':
    case 'standby': {
      const inventory = inventoryOf(tick, entry.side);
      const isRead = inventory.ok && inventory.value.readAtMs > failover.phaseSinceMs;
      return isRead && isAsBefore(entry, inventory.value);
    }
  }
};

const isAsBefore = (
  entry: Extract<FailoverChange, { what: 'processes' | 'size' | 'standby' }>,
  { suspended, min, desired, instances }: Inventory,
): boolean => {
  switch (entry.what) {
    case 'processes':
      // `untilMs` must be cleared too, which shows that the resume call was made. That call also deletes the
      // EventBridge schedule that would resume the processes.
      return !entry.untilMs && entry.processes.every((each) => !suspended.includes(each));
    case 'size':
      return entry.isStale === true
        ? desired === 0 && instances.every((each) => isTerminated(each) || isDetached(each))
        : min === entry.min && desired === entry.desired;
    case 'standby':
      return !instances.some((each) => each.instanceId === entry.node.instanceId && isInForeignStandby(each));
  }
};

/**
 * Whether session replication is over. That is the case if the worker reported its end or has long been silent, or if
 * no worker is running and the job is marked as ended. The mark is needed because a worker takes seconds to start: one
 * that has not reported yet may still start, and must then find the job ended.
 */
export const isReplicationOver = ({ move, nowMs }: Observation, failover: Failover): boolean => {
  if (move === null || !move.courier.ok) return false;
  const report = move.courier.value?.job === failover.fence ? move.courier.value : null;
  if (report?.phase === 'ended') return true;
  const isAtWork = report !== null && report.phase !== 'failed';
  if (!isAtWork && isToldToEnd(failover)) return true;
  const heardAtMs = failover.courier?.heardAtMs ?? 0;
  // A silent worker may still be running. Unless it has been told to end, its silence is measured from the start of
  // this phase at the earliest, which leaves time to tell it before the failover ends.
  const sinceMs = isToldToEnd(failover) ? heardAtMs : Math.max(heardAtMs, failover.phaseSinceMs);
  return nowMs - sinceMs >= WORKER_GONE_MS;
};

const isToldToEnd = ({ changed }: Failover): boolean =>
  changed.some((entry) => entry.what === 'courier' && entry.isToldToEnd === true);

/** The replication worker reports every second, so after a minute of silence it is considered gone. */
const WORKER_GONE_MS = 60_000;

/**
 * Asks a replication job to end. The request is stored, so it is not repeated while the worker finishes its writes:
 * that can take long enough for the back-off rule (I16) to report the request as useless.
 */
export const endReplication = ({ changed, to }: Failover, job: number): readonly GroupAction[] =>
  changed.some((entry) => entry.what === 'courier' && entry.job === job && entry.isToldToEnd === true)
    ? []
    : [{ kind: 'endCarry', side: to, job }];

const rollbackActions = (entry: FailoverChange, failover: Failover): readonly GroupAction[] => {
  switch (entry.what) {
    case 'size': {
      const { min, desired } = entry.isStale === true ? { min: 0, desired: 0 } : entry;
      return [{ kind: 'scale', side: entry.side, min, desired }];
    }
    case 'standby':
      return [{ kind: 'dismiss', side: entry.side, node: entry.node }];
    case 'preview':
      return [{ kind: 'endPreview', side: entry.side }];
    case 'courier':
      return endReplication(failover, entry.job);
    case 'processes':
      // reversible/suspensions.ts resumes the processes.
      return [];
  }
};

/** The remaining changes and the actions that undo them, the last change first. */
export const restore = (
  tick: PlanContext,
  failover: Failover,
): { readonly left: readonly FailoverChange[]; readonly acts: readonly GroupAction[] } => {
  const left = failover.changed.flatMap((entry) =>
    isRestored(tick, failover, entry) ? followUpChanges(entry) : [entry],
  );
  const acts = left.toReversed().flatMap((entry) => rollbackActions(entry, failover));
  return { left, acts };
};

/**
 * The changes that remain once `entry` has been undone. A standby group that holds stale sessions is first scaled to
 * zero, and its original size must then still be restored.
 */
const followUpChanges = (entry: FailoverChange): readonly FailoverChange[] => {
  if (entry.what !== 'size' || entry.isStale !== true) return [];
  const { what, side, min, desired } = entry;
  return [{ what, side, min, desired }];
};

/**
 * Marks a standby that was already running before the failover as stale. Its members keep the replicated sessions, so
 * they are replaced; otherwise a later failover would find outdated sessions there.
 */
export const withStale = ({ changed, to }: Failover, isCarried: boolean): Failover['changed'] =>
  changed.map((entry) =>
    isCarried && entry.what === 'size' && entry.side === to && entry.desired > 0 ? { ...entry, isStale: true } : entry,
  );

/** The longest description of a retained group's data. It limits the size of the fleet's row, because map names can be long. */
const HOLDS_LENGTH_MAX = 500;

/**
 * Records that a group keeps running after the failover. An instance of it that is in Auto Scaling's Standby state
 * stays there until the group is retired (retained.ts).
 *
 * @param holdings what the group may hold
 */
export const withRetainedGroup = (
  { state, observation }: PlanContext,
  failover: Failover,
  side: GroupColor,
  holdings: readonly string[],
): { readonly state: State; readonly failover: Failover } => {
  const there = failover.changed.filter((entry) => entry.what === 'standby' && entry.side === side);
  const standingBy = there.find((entry) => entry.what === 'standby')?.node;
  const retained = {
    side,
    sinceMs: observation.nowMs,
    holds: holdings.join(', and ').slice(0, HOLDS_LENGTH_MAX),
    processes: [],
    untilMs: 0,
    ...(standingBy && { standingBy }),
  };
  return {
    state: { ...state, retained },
    failover: { ...failover, changed: failover.changed.filter((entry) => !there.includes(entry)) },
  };
};

export const withChange = (failover: Failover, more: readonly (FailoverChange | null)[]): Failover => ({
  ...failover,
  changed: [...failover.changed, ...more.filter((each) => each !== null)],
});

/**
 * How long AWS must report that a group does not exist before the rollback of its changes is abandoned. A single
 * reading may be wrong.
 */
const MISSING_GROUP_TIMEOUT_MS = 30_000;
/**
 * How long a rollback keeps retrying after any error other than a missing group. Such an error may be transient, so it
 * is tolerated for as long as the removal of a group may take.
 */
const ROLLBACK_TIMEOUT_MS = 900_000;
/** How long a rollback waits for the traffic to leave a group. It is short, because a rebuild may be waiting. */
const TRAFFIC_TIMEOUT_MS = 60_000;

/**
 * Eventually abandons the rollback of changes in a group that is deleted, is unreadable or may have traffic, or in which
 * Auto Scaling would replace healthy members. No other incident is handled while a rollback is being retried.
 *
 * @returns the same object while nothing is abandoned
 */
export const dropUnreachableUndo = (tick: PlanContext, failover: Failover): Failover => {
  const isLost = (entry: FailoverChange): boolean => reasonToAbandon(tick, failover, entry) !== null;
  const [lost] = failover.changed.filter(isLost);
  if (lost === undefined || !('side' in lost)) return failover;
  const why = reasonToAbandon(tick, failover, lost) ?? '';
  const words = `what was changed on ${lost.side} is left as it is: ${why}`;
  const changed = failover.changed.filter((entry) => !isLost(entry));
  return failover.phase === 'undo'
    ? { ...failover, changed, undoneFor: `${failover.undoneFor}; ${words}` }
    : { ...failover, changed, because: `${failover.because}; ${words}` };
};

/**
 * Why the rollback of this change should be abandoned; `null` to keep trying. A change in the active group is never
 * abandoned because the group is unreadable: without that inventory, the insufficient evidence rule (I2) blocks every
 * action anyway.
 */
const reasonToAbandon = (tick: PlanContext, failover: Failover, entry: FailoverChange): string | null => {
  if (entry.what === 'preview' || entry.what === 'courier') return null;
  const { state, observation } = tick;
  const { phaseSinceMs } = failover;
  const { side } = entry;
  const inventory = inventoryOf(tick, side);
  if (entry.what === 'processes' && observation.nowMs - phaseSinceMs >= ROLLBACK_TIMEOUT_MS) {
    const [marked] = membersAtRiskOnResume(tick, entry).marked;
    if (marked !== undefined) {
      return `Auto Scaling would replace ${marked.instanceId}, which is healthy but cannot be marked Healthy`;
    }
  }
  const [action] = rollbackActions(entry, failover);
  if (inventory.ok && action !== undefined) {
    const destruction = destructionOf(tick, state, action);
    const isDue = observation.nowMs - phaseSinceMs >= TRAFFIC_TIMEOUT_MS;
    if (isDue && destruction !== null && 'side' in destruction)
      return blocksGroupWithTraffic(tick, destruction)[0]?.reason ?? null;
  }
  if (inventory.ok || side === state.active) return null;
  const sinceMs = Math.max(phaseSinceMs, state.sides[side].lastTickMs);
  const patienceMs = inventory.isGone === true ? MISSING_GROUP_TIMEOUT_MS : ROLLBACK_TIMEOUT_MS;
  return observation.nowMs - sinceMs >= patienceMs ? inventory.error : null;
};

/**
 * Standby members that joined the old cluster hold some of its data. They are removed one at a time, each after the
 * backups are in sync again, because removing all at once would lose data.
 *
 * @returns the rollback actions, and the state that waits for the backups
 */
export const shrinkOneByOne = (
  tick: PlanContext,
  { path, from, to }: Failover,
  acts: readonly GroupAction[],
): { readonly acts: readonly GroupAction[]; readonly state: State } => {
  const { policy, state, observation } = tick;
  const { resync } = activeGroupState(state);
  const standby = inventoryOf(tick, to);
  const isMove = path === 'move' && state.active === from;
  if (!isMove || !standby.ok || listedOn(activeGroupState(state), standby.value.instances) === undefined)
    return { acts, state };
  const { desired, instances } = standby.value;
  const isSafe = isBackupWaitOver(policy, activeGroupState(state), resync?.sinceMs ?? 0, observation.nowMs);
  const isNext = isSafe && instances.length <= desired;
  const others = acts.filter((act) => !(act.kind === 'scale' && act.side === to));
  if (!isNext) return { acts: others, state };
  const smaller: readonly GroupAction[] = acts.flatMap((act) =>
    act.kind === 'scale' && act.side === to ? [{ ...act, desired: Math.max(act.desired, desired - 1) }] : [],
  );
  return { acts: [...smaller, ...others], state: withResync(state, observation.nowMs) };
};
