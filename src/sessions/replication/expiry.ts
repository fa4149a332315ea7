/** How long an entry has left, from the times that the old side reports. Pure. */
import type { Life } from './ports.ts';

/** Times of an entry as a member reports them, in ms since the epoch on its own clock; `Long.MAX_VALUE` stands for never. */
export interface Times {
  readonly ttlMs: number;
  readonly maxIdleMs: number;
  /** By time to live or by idle time, whichever comes first. */
  readonly endsAtMs: number;
  /** Not positive where the map keeps no statistics and the entry never ends. */
  readonly updatedAtMs: number;
}

/** Longer than any configured time, shorter than a member's value for "never". */
const NEVER_MS = 2 ** 62;

const ends = (ms: number): boolean => ms > 0 && ms < NEVER_MS;

/**
 * The time to live that is left, the full idle time (a cluster cannot be told when an entry was last read), and when it ends.
 * Clocks of two hosts differ by some ms; an entry that is about to expire is not carried anyway.
 */
export const lifeLeft = (times: Times, nowMs: number): Life & { readonly endsInMs: number } => {
  const endsInMs = ends(times.endsAtMs) ? times.endsAtMs - nowMs : Infinity;
  return {
    ttlMs: ends(times.ttlMs) ? Math.max(1, ttlLeft(times, nowMs)) : 0,
    maxIdleMs: ends(times.maxIdleMs) ? times.maxIdleMs : 0,
    endsInMs,
  };
};

const ttlLeft = ({ ttlMs, maxIdleMs, endsAtMs, updatedAtMs }: Times, nowMs: number): number => {
  // Without an idle time the end is all that is needed.
  if (!ends(maxIdleMs) && ends(endsAtMs)) return endsAtMs - nowMs;
  return updatedAtMs > 0 ? ttlMs - (nowMs - updatedAtMs) : ttlMs;
};

/** Time until the entry expires on the new side if it is not used there. `Infinity`: never. */
export const endsThereInMs = ({ ttlMs, maxIdleMs }: Life): number =>
  Math.min(ttlMs > 0 ? ttlMs : Infinity, maxIdleMs > 0 ? maxIdleMs : Infinity);
