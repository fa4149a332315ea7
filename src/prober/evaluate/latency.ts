/**
 * Evaluates the latency of a member's canary replies. A late reply is never a failure by itself: the core decides what
 * sustained latency means.
 */
import type { Failure, ProbeResult } from '../../core/model/observed/probes.ts';
import type { Canary } from './responses.ts';

/** Healthy members reply within 10 ms (measured); full collections and migrations take up to 100 ms. */
export const SLOW_FROM_MS = 200;
/** The core evicts a member whose fastest reply stays above this limit. */
const UNUSABLE_ABOVE_MS = 2_000;

/** Returns `undefined` when no reply arrived in this round. */
export const latencyOf = (canary: Canary): ProbeResult['latency'] => {
  if (canary.answer === 'ok') {
    return { fastestMs: canary.fastestMs ?? canary.tookMs, slowestMs: canary.tookMs };
  }
  return canary.answer === 'silent' && canary.fastestMs !== undefined
    ? { fastestMs: canary.fastestMs, slowestMs: canary.fastestMs }
    : undefined;
};

/** In the final check before a kill, a reply that is this late does not count as a recovery. */
export const latencyFailure = (latency: ProbeResult['latency']): Failure | null =>
  latency !== undefined && latency.fastestMs > UNUSABLE_ABOVE_MS
    ? {
        says: 'fails',
        evidence: 'stuck',
        cause: `responds, but its fastest read took ${Math.round(latency.fastestMs)} ms`,
      }
    : null;
