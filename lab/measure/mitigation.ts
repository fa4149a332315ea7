/** Finds when users' requests succeed again. */
import type { Call } from '../traffic/clients/call.ts';

const CALM_MS = 3_000;

/**
 * Returns the start of the first 3 s without a failed request after the fault, `faultAtMs` if no request failed, or
 * `null` if there was no such period. A failed request counts as an outage from its start until its failure. The period
 * must be fully observed, and at least one request must have begun in it and succeeded.
 * @param endMs the end of the observation.
 */
export const mitigatedAt = (calls: readonly Call[], faultAtMs: number, endMs: number): number | null => {
  const failed = calls
    .filter((call) => call.failed && call.startMs + call.durationMs >= faultAtMs)
    .sort((a, b) => a.startMs - b.startMs);
  const isProven = (fromMs: number): boolean =>
    calls.some((call) => !call.failed && call.startMs >= fromMs && call.startMs <= fromMs + CALM_MS);
  let calmSinceMs = faultAtMs;
  for (const call of failed) {
    if (call.startMs >= calmSinceMs + CALM_MS && isProven(calmSinceMs)) return calmSinceMs;
    calmSinceMs = Math.max(calmSinceMs, call.startMs + call.durationMs + 1);
  }
  return calmSinceMs + CALM_MS <= endMs && isProven(calmSinceMs) ? calmSinceMs : null;
};
