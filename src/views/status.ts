/**
 * `status`: the state at the last tick. The report needs only the fleet's row in the state table, so it works even
 * while the controller and the probers are down.
 */

import { isLive } from '../controller/lease.ts';
import { withMemoryTrends } from '../controller/memory-trends.ts';
import type { Row, StateStore } from '../controller/ports.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { memoryCaveats } from './caveats.ts';
import { type CommandView, commandsReportOf } from './commands.ts';

/**
 * The status is stale if the last tick is older than this limit. A controller invocation starts every minute and runs
 * for two, so by then at least two invocations have been missed.
 */
const STALE_AFTER_MS = 150_000;
/** A running controller stores its state every 5 s (`RENEW_MS` in controller/tick.ts), and a tick takes up to 3 s. */
const CURRENT_FOR_MS = 8_000;

export interface FleetStatus {
  readonly fleet: string;
  readonly nowMs: number;
  /** `null`: the fleet has not been watched yet. */
  readonly state: State | null;
  readonly pause: Row['pause'];
  readonly lease: Row['lease'];
  readonly orders: readonly CommandView[];
  /**
   * Warnings about the JVM memory pools that are not monitored, each with the reason. Absent if the caller did not ask
   * for them (`withMemoryCaveats`).
   */
  readonly unwatched?: readonly string[];
}

export const statusOf = (fleet: string, row: Row, nowMs: number): FleetStatus => {
  const { state, pause, lease } = row;
  return {
    fleet,
    nowMs,
    state: state === null ? null : withOwnSummary(state),
    // An expired pause and an expired lease are not shown.
    pause: pause?.untilMs != null && pause.untilMs <= nowMs ? null : pause,
    lease: isLive(lease, nowMs) ? lease : null,
    orders: commandsReportOf(fleet, row).orders,
  };
};

/** Adds caveats from the members' memory trends, which are stored outside the row. */
export const withMemoryCaveats = async (
  status: FleetStatus,
  store: Pick<StateStore, 'notes'>,
): Promise<FleetStatus> => {
  if (status.state === null) return status;
  const state = await withMemoryTrends(store, status.fleet, status.state);
  if (state === null) return { ...status, unwatched: ["the note on members' memory cannot be read"] };
  const group = activeGroupState(state);
  return { ...status, unwatched: memoryCaveats(group, group.lastTickMs) };
};

/** Drops the summary if it belongs to an earlier tick. */
const withOwnSummary = ({ summary, ...state }: State): State =>
  summary?.atMs === activeGroupState(state).lastTickMs ? { ...state, summary } : state;

export const isStale = ({ state, nowMs }: Pick<FleetStatus, 'state' | 'nowMs'>): boolean =>
  state === null || nowMs - activeGroupState(state).lastTickMs > STALE_AFTER_MS;

/**
 * The age of the last tick, if it is too old to describe the present: the controller has stopped, or runs only once a
 * minute (low-cost mode). Otherwise `null`, also for a stale status, which says so itself.
 */
export const tickAgeOf = ({ state, nowMs }: Pick<FleetStatus, 'state' | 'nowMs'>): number | null => {
  const ageMs = state === null ? 0 : nowMs - activeGroupState(state).lastTickMs;
  return ageMs > CURRENT_FOR_MS && ageMs <= STALE_AFTER_MS ? ageMs : null;
};
