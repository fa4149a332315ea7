/**
 * The control loop: it runs ticks until a newer invocation takes over or the time is up.
 *
 * The scheduler is only precise to a minute, so each invocation watches for up to two and hands over to the next. The
 * new invocation registers as successor and waits until the lease is free. The holder sees the registration at its next
 * tick, releases the lease and returns. If it has rechecks running, it starts no more and keeps ticking until their
 * answers are stored. The lease of a crashed invocation expires. At most one invocation acts,
 * because every write is conditional on the row's version.
 */

import { withBackupReading } from '../core/model/backup-count.ts';
import { INITIAL_STATE } from '../core/model/state.ts';
import { isLowCost, type Policy } from '../core/policy.ts';
import { BackgroundProbes } from './background-probes.ts';
import { loadBackupReading } from './backup-reading.ts';
import { CountsPoller } from './counts-poller.ts';
import { StateUnreadable, StoreUnavailable } from './errors.ts';
import { InventoryCache } from './inventory-cache.ts';
import { isLive } from './lease.ts';
import { createMemoryTrendStore } from './memory-trends.ts';
import type { Deps, Row, TickReport } from './ports.ts';
import { type LeasedRow, tick, tickWithoutStore } from './tick.ts';

export interface LoopOptions {
  readonly fleet: string;
  readonly policy: Policy;
  /** Unique for each invocation. */
  readonly id: string;
  /** When the loop stops, unless a newer invocation has taken over before then. */
  readonly untilMs: number;
  /** Ends the loop after the current tick. */
  readonly signal?: AbortSignal;
}

export interface LoopResult {
  readonly ticks: number;
  readonly ended: 'superseded' | 'time' | 'aborted';
}

/** How often a successor checks whether the lease is free. */
const LEASE_POLL_MS = 250;
const STORE_DEADLINE_MS = 2_000;
const REPORT_DEADLINE_MS = 2_000;

export const runLoop = async (deps: Deps, options: LoopOptions): Promise<LoopResult> => {
  try {
    return await runTicks(deps, options);
  } finally {
    await deps.recorder?.finish();
  }
};

const runTicks = async (deps: Deps, options: LoopOptions): Promise<LoopResult> => {
  const { clock } = deps;
  const rechecks = new BackgroundProbes();
  const isSingleTick = isLowCost(options.policy.tickEveryMs);
  const readers = { cache: new InventoryCache(), counts: new CountsPoller(isSingleTick) };
  const memoryTrends = createMemoryTrendStore(deps.store, options.fleet);
  const backupReading = await loadBackupReading(deps.store, options.fleet);
  let leasedRow: LeasedRow | null = null;
  // The state of the last tick, used for reporting while the store is unavailable.
  let lastState = INITIAL_STATE;
  let dueAtMs = clock.nowMs();
  let ticks = 0;
  let registered = false;
  const isOver = (): boolean => options.signal?.aborted === true || clock.nowMs() >= options.untilMs;
  while (!isOver()) {
    const context = { ...options, ...readers, deps, dueAtMs };
    let hasWriteConflict = false;
    try {
      registered ||= await register(deps, options);
      if (!registered) return { ticks, ended: 'superseded' };
      const row = await deps.store.load(options.fleet, AbortSignal.timeout(STORE_DEADLINE_MS));
      const hasSuccessor = row.watcher !== null && row.watcher.id !== options.id;
      if (hasSuccessor && !(rechecks.isPending && row.lease?.holder === options.id)) {
        await releaseLease(deps, options, row, leasedRow);
        return { ticks, ended: 'superseded' };
      }
      if (isLeasedByOther(row, options.id, clock.nowMs())) {
        await clock.sleep(LEASE_POLL_MS, options.signal);
        dueAtMs = clock.nowMs();
        continue;
      }
      const { pause, orders } = row;
      const currentRow = leasedRowFrom(row, leasedRow, options.id);
      const recalled = currentRow.state === row.state ? await memoryTrends.recall(row.state) : currentRow.state;
      const state = withBackupReading(recalled, backupReading);
      // An invocation that runs only one tick waits for the rechecks here, because it has no later tick to collect
      // their responses.
      const isAwaited = isSingleTick && !rechecks.isPending;
      const waitedMs = isAwaited ? await timed(clock, () => rechecks.ask(context, state)) : 0;
      const now = { pause, orders, rechecks: () => rechecks.take(), dueAtMs: dueAtMs + waitedMs };
      const tickResult = await tick({ ...context, ...now }, { ...currentRow, state });
      leasedRow = tickResult.leasedRow;
      hasWriteConflict = leasedRow === null;
      lastState = leasedRow?.state ?? lastState;
      if (hasWriteConflict) readers.counts.allowRepeat();
      else rechecks.markCommitted();
      if (!isSingleTick && !hasSuccessor) void rechecks.ask(context, lastState);
      [dueAtMs] = await Promise.all([sendReport(deps, tickResult.report), memoryTrends.note(lastState)]);
    } catch (error) {
      leasedRow = null;
      if (!(error instanceof StoreUnavailable || error instanceof StateUnreadable)) throw error;
      const blank = { ...context, pause: null, orders: [] };
      const storelessResult = await tickWithoutStore(blank, lastState, error.message);
      lastState = storelessResult.state;
      dueAtMs = await sendReport(deps, storelessResult.report);
    }
    ticks += 1;
    // A write fails if a successor's registration, a pause request or an operator command changed the row first. The
    // tick is then repeated soon, or its actions and notifications would be late by a whole interval.
    if (hasWriteConflict) dueAtMs = Math.min(dueAtMs, clock.nowMs() + LEASE_POLL_MS);
    else if (isSingleTick) break;
    await clock.sleep(Math.max(0, Math.min(dueAtMs, options.untilMs) - clock.nowMs()), options.signal);
  }
  await releaseOnExit(deps, options, leasedRow);
  return { ticks, ended: options.signal?.aborted === true ? 'aborted' : 'time' };
};

/** @returns how long the work took, in ms */
const timed = async (clock: Deps['clock'], work: () => Promise<void>): Promise<number> => {
  const begunMs = clock.nowMs();
  await work();
  return clock.nowMs() - begunMs;
};

const register = async ({ store, clock }: Deps, { fleet, id }: LoopOptions): Promise<boolean> =>
  await store.register(fleet, { id, sinceMs: clock.nowMs() }, AbortSignal.timeout(STORE_DEADLINE_MS));

const isLeasedByOther = ({ lease }: Row, id: string, nowMs: number): boolean =>
  isLive(lease, nowMs) && lease.holder !== id;

/**
 * Chooses the state for the next tick. The in-memory state, which includes ticks that were not saved, is valid while
 * the lease is ours, because then no other invocation has written a state. A pause or a successor's registration does
 * not invalidate it.
 */
const leasedRowFrom = (row: Row, leasedRow: LeasedRow | null, id: string): LeasedRow => {
  const isOurs = row.lease?.holder === id;
  return {
    version: row.version,
    state: leasedRow !== null && isOurs ? leasedRow.state : (row.state ?? INITIAL_STATE),
    lease: { holder: id, untilMs: isOurs ? row.lease.untilMs : 0 },
    savedAtMs: leasedRow !== null && leasedRow.version === row.version ? leasedRow.savedAtMs : 0,
  };
};

/**
 * Sends the tick's report. If a slow action or report has used up the interval, the next tick is due now rather than in
 * the past. It then does not count as late, because lateness is meant to show that the loop did not get to run.
 *
 * @returns when the next tick is due
 */
const sendReport = async ({ reporter, clock }: Deps, report: TickReport): Promise<number> => {
  await reporter.report(report, AbortSignal.timeout(REPORT_DEADLINE_MS));
  return Math.max(report.plan.nextCheckAtMs, clock.nowMs());
};

const releaseLease = async (
  { store }: Deps,
  { fleet, id }: LoopOptions,
  row: Row,
  leasedRow: LeasedRow | null,
): Promise<void> => {
  if (row.lease?.holder !== id || row.state === null) return;
  // A write conflict is ignored here: it means that another invocation already has the lease.
  await store.save(
    fleet,
    { expectedVersion: row.version, state: leasedRow?.state ?? row.state, lease: null },
    AbortSignal.timeout(STORE_DEADLINE_MS),
  );
};

/** Releases the lease on exit if the store is available. Otherwise the lease expires. */
const releaseOnExit = async (deps: Deps, options: LoopOptions, leasedRow: LeasedRow | null): Promise<void> => {
  try {
    const row = await deps.store.load(options.fleet, AbortSignal.timeout(STORE_DEADLINE_MS));
    await releaseLease(deps, options, row, leasedRow);
  } catch (error) {
    if (!(error instanceof StoreUnavailable || error instanceof StateUnreadable)) throw error;
  }
};
