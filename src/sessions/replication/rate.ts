/** How fast entries are read: the old cluster is sick, and the new one is young. */
import type { Clock } from '../../controller/ports.ts';

export interface Rate {
  /** Resolves when `count` more may be read. */
  readonly take: (count: number) => Promise<void>;
}

/** Unused allowance is kept for this long, so that a pause is not followed by a burst. */
const BURST_MS = 100;

/** @param entriesPerS `Infinity`: as fast as it goes. */
export const createRate = (entriesPerS: number, clock: Pick<Clock, 'nowMs' | 'sleep'>): Rate => {
  let freeAtMs = -Infinity;
  return {
    take: async (count) => {
      const nowMs = clock.nowMs();
      freeAtMs = Math.max(freeAtMs, nowMs - BURST_MS) + (count * 1_000) / entriesPerS;
      if (freeAtMs > nowMs) await clock.sleep(freeAtMs - nowMs);
    },
  };
};
