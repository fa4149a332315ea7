/** Limits how long one invocation of the replication function runs. */
import { HANDOVER_WAIT_MS } from './job.ts';

/**
 * How long one invocation works before it waits for a successor. Lambda allows 15 minutes, but a shorter time lets the
 * controller notice a dead invocation sooner.
 */
const SLICE_MS = 540_000;
/** The time left after `HANDOVER_WAIT_MS` to shut down cleanly before Lambda ends the process. */
const MARGIN_MS = 15_000;

/** The time at which the invocation starts to wait for a successor. */
export const sliceUntilMs = (nowMs: number, remainingMs: number): number =>
  nowMs + Math.min(SLICE_MS, remainingMs - HANDOVER_WAIT_MS - MARGIN_MS);
