/** How long one invocation of a courier works. */
import { REST_MS } from './job.ts';

/** Lambda allows 15 minutes. Shorter slices let the controller notice a dead courier sooner. */
const SLICE_MS = 540_000;
/** After `REST_MS`: for a clean end before Lambda ends the process. */
const MARGIN_MS = 15_000;

/** When it begins to wait for a successor. */
export const sliceUntilMs = (nowMs: number, remainingMs: number): number =>
  nowMs + Math.min(SLICE_MS, remainingMs - REST_MS - MARGIN_MS);
