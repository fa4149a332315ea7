/**
 * What a failover has changed, and how each change is undone. A change is recorded before it is made, and removed from the record only
 * when AWS shows the earlier state again (I8).
 */
import type { MoveAct, Tick } from '../acts.ts';
import { type Processes, resuming, threatenedOn } from '../auto-scaling.ts';
import {
  type Inventory,
  inventoryOf,
  isDetached,
  isSetAside,
  type Observation,
  type SideName,
} from '../observation.ts';
import {
  activeSide,
  type Changed,
  type Failover,
  listedOn,
  type State,
  withSide,
} from '../state.ts';

/** What still has to be held still, over and over until the world shows it. */
export const suspendAgain = (tick: Tick, { changed }: Failover): readonly MoveAct[] =>
  changed.flatMap((entry): MoveAct[] => {
    if (entry.what !== 'processes') return [];
    const inventory = inventoryOf(tick, entry.side);
    const isStill =
      !inventory.ok || entry.processes.every((each) => inventory.value.suspended.includes(each));
    return isStill ? [] : [{ kind: 'suspend', side: entry.side, processes: entry.processes }];
  });

/**
 * Whether AWS shows the earlier state. An unreadable state does not count as restored, nor does one that was read before the last
 * change could have been made.
 */
const isRestored = (tick: Tick, failover: Failover, entry: Changed): boolean => {
  switch (entry.what) {
    case 'preview': {
      const { routing } = tick.observation.move ?? {};
      return routing?.ok === true && routing.value.preview === null;
    }
    case 'courier':
      return isCourierOver(tick.observation, failover);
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
  entry: Extract<Changed, { what: 'processes' | 'size' | 'standby' }>,
  { suspended, min, desired, instances }: Inventory,
): boolean => {
  switch (entry.what) {
    case 'processes':
      return entry.processes.every((each) => !suspended.includes(each));
    case 'size':
      return entry.isStale === true
        ? desired === 0 &&
            instances.every((each) => each.ec2State === 'terminated' || isDetached(each))
        : min === entry.min && desired === entry.desired;
    case 'standby':
      return !instances.some(
        (each) => each.instanceId === entry.node.instanceId && isSetAside(each),
      );
  }
};

/**
 * The courier reported its end, or has not reported for long; or none is at work, and a late one will find the end of the job in the
 * row. A courier takes seconds to start, so a missing report does not prove that it will never begin.
 */
export const isCourierOver = ({ move, nowMs }: Observation, failover: Failover): boolean => {
  if (move === null || !move.courier.ok) return false;
  const report = move.courier.value?.job === failover.fence ? move.courier.value : null;
  if (report?.phase === 'ended') return true;
  const isAtWork = report !== null && report.phase !== 'failed';
  if (!isAtWork && isToldToEnd(failover)) return true;
  const heardAtMs = failover.courier?.heardAtMs ?? 0;
  // A silent courier may still live, so it must be told to end before the failover ends.
  const sinceMs = isToldToEnd(failover) ? heardAtMs : Math.max(heardAtMs, failover.phaseSinceMs);
  return nowMs - sinceMs >= GONE_MS;
};

const isToldToEnd = ({ changed }: Failover): boolean =>
  changed.some((entry) => entry.what === 'courier' && entry.isToldToEnd === true);

/** A courier reports every second. After a minute of silence it is gone. */
const GONE_MS = 60_000;

const undoing = (entry: Exclude<Changed, Processes>, { to }: Failover): MoveAct => {
  switch (entry.what) {
    case 'size': {
      const { min, desired } = entry.isStale === true ? { min: 0, desired: 0 } : entry;
      return { kind: 'scale', side: entry.side, min, desired };
    }
    case 'standby':
      return { kind: 'dismiss', side: entry.side, node: entry.node };
    case 'preview':
      return { kind: 'endPreview', side: entry.side };
    case 'courier':
      return { kind: 'endCarry', side: to, job: entry.job };
  }
};

/** The remaining changes and the acts that undo them, the last change first. */
export const restore = (
  tick: Tick,
  failover: Failover,
): { readonly left: readonly Changed[]; readonly acts: readonly MoveAct[] } => {
  const left = failover.changed.flatMap((entry) =>
    isRestored(tick, failover, entry) ? after(entry) : [entry],
  );
  const acts = left
    .toReversed()
    .flatMap((entry) =>
      entry.what === 'processes'
        ? resuming(tick, entry, failover.phaseSinceMs)
        : [undoing(entry, failover)],
    );
  return { left, acts };
};

/** What still has to be undone after this entry. */
const after = (entry: Changed): readonly Changed[] => {
  if (entry.what !== 'size' || entry.isStale !== true) return [];
  const { what, side, min, desired } = entry;
  return [{ what, side, min, desired }];
};

/** Members of a standby that was running before the move keep the sessions that were carried to them. They are replaced, so that a later
 * move does not find old sessions there. */
export const withStale = ({ changed, to }: Failover, isCarried: boolean): Failover['changed'] =>
  changed.map((entry) =>
    isCarried && entry.what === 'size' && entry.side === to && entry.desired > 0
      ? { ...entry, isStale: true }
      : entry,
  );

/** A group keeps running after the failover. What was changed there becomes the matter of retained.ts, and is not undone. */
export const withRetainedGroup = (
  { state, observation }: Tick,
  failover: Failover,
  side: SideName,
): { readonly state: State; readonly failover: Failover } => {
  const there = failover.changed.filter(
    (entry) => (entry.what === 'processes' || entry.what === 'standby') && entry.side === side,
  );
  const still = state.still?.side === side ? state.still : null;
  const processes = there.flatMap((entry) => (entry.what === 'processes' ? entry.processes : []));
  const standingBy = there.find((entry) => entry.what === 'standby')?.node;
  const retained = {
    side,
    sinceMs: observation.nowMs,
    processes: [...new Set([...processes, ...(still?.processes ?? [])])],
    untilMs: 0,
    ...(standingBy && { standingBy }),
  };
  return {
    state: { ...state, retained, still: still === null ? state.still : null },
    failover: { ...failover, changed: failover.changed.filter((entry) => !there.includes(entry)) },
  };
};

export const withChange = (failover: Failover, more: readonly (Changed | null)[]): Failover => ({
  ...failover,
  changed: [...failover.changed, ...more.filter((each) => each !== null)],
});

/** How long AWS must say that there is no such group: one reading may be wrong. */
const NO_GROUP_MS = 30_000;
/** Any other error may pass: as long as a side may take to be removed. */
const UNREAD_MS = 900_000;

/**
 * What was changed on a side that is gone, that cannot be read, or where Auto Scaling would replace members that work, is given up
 * in the end: while it is tried, no incident is handled.
 *
 * @returns the failover itself while nothing is given up
 */
export const dropUnreachableUndo = (tick: Tick, failover: Failover): Failover => {
  const isLost = (entry: Changed): boolean => unreachableBecause(tick, failover, entry) !== null;
  const [lost] = failover.changed.filter(isLost);
  if (lost === undefined || !('side' in lost)) return failover;
  const why = unreachableBecause(tick, failover, lost) ?? '';
  const words = `what was changed on ${lost.side} is left as it is: ${why}`;
  const changed = failover.changed.filter((entry) => !isLost(entry));
  return failover.phase === 'undo'
    ? { ...failover, changed, undoneFor: `${failover.undoneFor}; ${words}` }
    : { ...failover, changed, because: `${failover.because}; ${words}` };
};

/** The side that users are on is never given up: without its inventory nothing is done at all (I2). */
const unreachableBecause = (tick: Tick, failover: Failover, entry: Changed): string | null => {
  if (entry.what === 'preview' || entry.what === 'courier') return null;
  const { state, observation } = tick;
  const { phaseSinceMs } = failover;
  const { side } = entry;
  const inventory = inventoryOf(tick, side);
  if (entry.what === 'processes' && observation.nowMs - phaseSinceMs >= UNREAD_MS) {
    const [marked] = threatenedOn(tick, entry).marked;
    if (marked !== undefined) {
      return `Auto Scaling would replace ${marked.instanceId}, which is healthy but cannot be marked Healthy`;
    }
  }
  if (inventory.ok || side === state.active) return null;
  const sinceMs = Math.max(phaseSinceMs, state.sides[side].lastTickMs);
  const patienceMs = inventory.isGone === true ? NO_GROUP_MS : UNREAD_MS;
  return observation.nowMs - sinceMs >= patienceMs ? inventory.error : null;
};

/**
 * Members of the standby that joined the old cluster hold copies of its data. They leave one by one, each after the others have made all
 * copies again. If all left at once, data would be lost.
 *
 * @returns the acts of an undo, and the state that waits for the copies
 */
export const shrinkOneByOne = (
  tick: Tick,
  { path, from, to }: Failover,
  acts: readonly MoveAct[],
): { readonly acts: readonly MoveAct[]; readonly state: State } => {
  const { policy, state, observation } = tick;
  const { resync } = activeSide(state);
  const standby = inventoryOf(tick, to);
  const isMove = path === 'move' && state.active === from;
  if (!isMove || !standby.ok || listedOn(activeSide(state), standby.value.instances) === undefined)
    return { acts, state };
  const { desired, instances } = standby.value;
  const isSafe =
    resync === null ||
    (policy.prefer === 'mitigation' &&
      observation.nowMs - resync.sinceMs >= policy.safetyDeadlineMs);
  const isNext = isSafe && instances.length <= desired;
  const others = acts.filter((act) => !(act.kind === 'scale' && act.side === to));
  if (!isNext) return { acts: others, state };
  const smaller: readonly MoveAct[] = acts.flatMap((act) =>
    act.kind === 'scale' && act.side === to
      ? [{ ...act, desired: Math.max(act.desired, desired - 1) }]
      : [],
  );
  const waiting = { resync: { sinceMs: observation.nowMs, safeRounds: 0 } };
  return { acts: [...smaller, ...others], state: withSide(state, state.active, waiting) };
};
