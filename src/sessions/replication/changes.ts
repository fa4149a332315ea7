/**
 * A queue of keys that changed on the source and are not yet replicated: each key once, oldest first. The value is read
 * when the change is replicated, because an event has no time to live and only the latest state matters.
 */
import type { EntryKey, SourceEvent } from './ports.ts';

export interface PendingChange extends EntryKey {
  /** The entry was removed, perhaps before it was put again. */
  readonly wasRemoved: boolean;
  readonly wasPut: boolean;
  readonly sinceMs: number;
}

type IsChangeReady = (changed: PendingChange) => boolean;

export interface ChangeQueue {
  readonly hear: (event: SourceEvent, nowMs: number) => void;
  /** The maps that were cleared, each with the time of the event. The passes handle these, and then delete them. */
  readonly cleared: Map<number, number>;
  /** Takes up to `count` ready changes, oldest first. The caller must settle each one or put it back. */
  readonly take: (count: number, isReady: IsChangeReady) => readonly PendingChange[];
  readonly settle: (changed: PendingChange) => void;
  /** Requeues a change that was not fully replicated. It keeps its age, and newer changes to the key apply after it. */
  readonly putBack: (changed: PendingChange, remaining: Pick<PendingChange, 'wasRemoved' | 'wasPut'>) => void;
  readonly unsettled: () => readonly PendingChange[];
  /** Counts the unsettled changes. `oldestMs` is when the oldest ready change or clear arrived, or `null` for none. */
  readonly waiting: (isReady: IsChangeReady) => {
    readonly ready: number;
    readonly stuck: number;
    readonly oldestMs: number | null;
  };
}

export const idOf = ({ map, key }: Pick<EntryKey, 'map' | 'key'>): string => `${map}:${key.toString('latin1')}`;

export const createChangeQueue = (): ChangeQueue => {
  const queue = new Map<string, PendingChange>();
  const inFlight = new Set<PendingChange>();
  const cleared = new Map<number, number>();
  const unsettled = (): readonly PendingChange[] => [...queue.values(), ...inFlight];
  return {
    unsettled,
    cleared,
    hear: (event, nowMs) => {
      if (event.what === 'cleared') return void cleared.set(event.map, cleared.get(event.map) ?? nowMs);
      const { map, partition, key, what } = event;
      const id = idOf({ map, key });
      const before = queue.get(id);
      // The key is copied because it is a slice of a larger buffer.
      const queued = before ?? { map, partition, key: Buffer.from(key), sinceMs: nowMs };
      const wasRemoved = (before?.wasRemoved ?? false) || what === 'gone';
      if (what === 'put' || wasRemoved) {
        queue.set(id, { ...queued, wasRemoved, wasPut: what === 'put' });
      } else {
        queue.delete(id);
      }
    },
    take: (count, isReady) => {
      const taken: PendingChange[] = [];
      for (const [id, changed] of queue) {
        if (taken.length >= count) break;
        if (!isReady(changed)) continue;
        taken.push(changed);
        inFlight.add(changed);
        queue.delete(id);
      }
      return taken;
    },
    settle: (changed) => void inFlight.delete(changed),
    putBack: (changed, remaining) => {
      inFlight.delete(changed);
      const id = idOf(changed);
      const newer = queue.get(id);
      const wasRemoved = remaining.wasRemoved || (newer?.wasRemoved ?? false);
      const wasPut = newer === undefined ? remaining.wasPut : newer.wasPut;
      queue.set(id, { ...changed, wasRemoved, wasPut });
    },
    waiting: (isReady) => {
      let ready = 0;
      let oldestMs = cleared.size === 0 ? null : Math.min(...cleared.values());
      for (const changed of unsettled()) {
        if (!isReady(changed)) continue;
        ready += 1;
        oldestMs = Math.min(oldestMs ?? Infinity, changed.sinceMs);
      }
      return { ready, stuck: queue.size + inFlight.size - ready, oldestMs };
    },
  };
};
