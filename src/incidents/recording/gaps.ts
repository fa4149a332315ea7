/** Finds the periods between two recorded ticks about which nothing is known. */
import type { RecordedTick } from './format.ts';

export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
  /** `not recorded`: ticks ran, and their record is lost. `not watched`: no tick ran. */
  readonly reason: 'not recorded' | 'not watched';
}

export type TickTimes = Pick<RecordedTick, 'atMs' | 'previousAtMs' | 'nextAtMs'>;

/**
 * A tick that starts more than this long after it was due marks a gap in monitoring. A slow tick, or a handover between
 * two Lambda invocations, takes up to 5 s. The control loop itself restarts its timers after 8 s without a tick.
 */
export const LATE_MS = 8_000;

export const gapBetween = (previous: TickTimes, next: TickTimes): Gap | null => {
  const period = { fromMs: Math.min(previous.nextAtMs, next.atMs), toMs: next.atMs };
  if (next.previousAtMs > previous.atMs) return { ...period, reason: 'not recorded' };
  return next.atMs - previous.nextAtMs > LATE_MS ? { ...period, reason: 'not watched' } : null;
};
