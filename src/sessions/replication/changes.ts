/**
 * A queue of keys that changed on the source and are not yet replicated: each key once, oldest first. The value is read
 * when the change is replicated, because an event has no time to live and only the latest state matters.
 */
import type { Change, Place } from './ports.ts';

export interface Changed extends Place {
  /** The entry was removed, perhaps before it was put again. */
  readonly wasRemoved: boolean;
  readonly wasPut: boolean;
  readonly sinceMs: number;
}

type IsReady = (changed: Changed) => boolean;

export interface Changes {
  readonly hear: (change: Change, nowMs: number) => void;
  /** Takes up to `count` ready changes, oldest first. The caller must settle each one or put it back. */
  readonly take: (count: number, isReady: IsReady) => readonly Changed[];
  readonly settle: (changed: Changed) => void;
  /** Requeues a change that was not fully replicated. It keeps its age, and newer changes to the key apply after it. */
  readonly putBack: (changed: Changed, left: Pick<Changed, 'wasRemoved' | 'wasPut'>) => void;
  /** Counts the unsettled changes. `oldestMs` is when the oldest ready change arrived, or `null` if none is ready. */
  readonly waiting: (isReady: IsReady) => {
    readonly ready: number;
    readonly stuck: number;
    readonly oldestMs: number | null;
  };
}

export const idOf = ({ map, key }: Pick<Place, 'map' | 'key'>): string => `${map}:${key.toString('latin1')}`;

export const createChanges = (): Changes => {
  const queue = new Map<string, Changed>();
  const underWay = new Set<Changed>();
  return {
    hear: ({ map, partition, key, what }, nowMs) => {
      const id = idOf({ map, key });
      const before = queue.get(id);
      // The key is copied because it is a slice of a larger buffer.
      const place = before ?? { map, partition, key: Buffer.from(key), sinceMs: nowMs };
      const wasRemoved = (before?.wasRemoved ?? false) || what === 'gone';
      if (what === 'put' || wasRemoved) {
        queue.set(id, { ...place, wasRemoved, wasPut: what === 'put' });
      } else {
        queue.delete(id);
      }
    },
    take: (count, isReady) => {
      const taken: Changed[] = [];
      for (const [id, changed] of queue) {
        if (taken.length >= count) break;
        if (!isReady(changed)) continue;
        taken.push(changed);
        underWay.add(changed);
        queue.delete(id);
      }
      return taken;
    },
    settle: (changed) => void underWay.delete(changed),
    putBack: (changed, left) => {
      underWay.delete(changed);
      const id = idOf(changed);
      const since = queue.get(id);
      const wasRemoved = left.wasRemoved || (since?.wasRemoved ?? false);
      const wasPut = since === undefined ? left.wasPut : since.wasPut;
      queue.set(id, { ...changed, wasRemoved, wasPut });
    },
    waiting: (isReady) => {
      let ready = 0;
      let oldestMs: number | null = null;
      for (const changed of [...queue.values(), ...underWay]) {
        if (!isReady(changed)) continue;
        ready += 1;
        oldestMs = Math.min(oldestMs ?? Infinity, changed.sinceMs);
      }
      return { ready, stuck: queue.size + underWay.size - ready, oldestMs };
    },
  };
};
