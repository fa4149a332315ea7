/**
 * Evaluates the latency of a member's canary replies. One slow reply is never a failure by itself: the decision code
 * (src/core) decides what sustained latency means.
 */
import type { Failure, ProbeResult } from '../../core/model/observed/probes.ts';
import type { Canary } from './responses.ts';

/**
 * A canary reply that takes at least this long is slow. Healthy members reply within 10 ms (measured), and within 100
 * ms during full garbage collections and partition migrations.
 */
export const SLOW_FROM_MS = 200;
/** A member is evicted if even its fastest canary reply keeps taking longer than this limit. */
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

/**
 * Returns a failure if even the fastest canary reply took longer than `UNUSABLE_ABOVE_MS`. The final check before a
 * kill uses it, so that such a slow reply is not mistaken for a recovery.
 */
export const latencyFailure = (latency: ProbeResult['latency']): Failure | null =>
  latency !== undefined && latency.fastestMs > UNUSABLE_ABOVE_MS
    ? {
        says: 'fails',
        evidence: 'stuck',
        cause: `responds, but its fastest read took ${Math.round(latency.fastestMs)} ms`,
      }
    : null;
