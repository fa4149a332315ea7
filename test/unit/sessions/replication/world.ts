/** Two small in-memory clusters, each with users, for the replication engine. All values are distinct strings. */
import type {
  ConditionalWriteResult,
  EntryChange,
  KeyPage,
  SessionEntry,
  SessionSource,
  SessionTarget,
  VersionedEntry,
  WriteCondition,
} from '../../../../src/sessions/replication/ports.ts';

export const PARTITIONS = 2;

/** A map that keeps a version number for each entry and increments it on every update, as Hazelcast does. */
class VersionedMap extends Map<string, SessionEntry> {
  readonly versions = new Map<string, number>();

  override set(key: string, entry: SessionEntry): this {
    this.versions.set(key, this.has(key) ? (this.versions.get(key) ?? 0) + 1 : 0);
    return super.set(key, entry);
  }
}

export interface World {
  /**
   * The map configuration of the new group. With `isObjectFormat`, reads return different bytes than were written.
   * `store` holds the entries that its MapStore would load.
   */
  readonly setUp: { isObjectFormat: boolean; readonly store: Map<string, SessionEntry> };
  readonly source: { -readonly [Name in keyof SessionSource]: SessionSource[Name] };
  readonly target: SessionTarget;
  readonly old: Map<string, SessionEntry>;
  readonly fresh: VersionedMap;
  /** Change events not yet delivered, by partition, oldest first. */
  readonly told: EntryChange[][];
  readonly put: (key: string, value: string) => void;
  readonly remove: (key: string) => void;
  /** Removes a key without an event, as a lost partition does. */
  readonly lose: (key: string) => void;
  /** Moves the partition to another member. */
  readonly handOver: (partition: number) => void;
  readonly hang: (partition: number) => void;
  readonly recover: (partition: number) => void;
  readonly isHung: (partition: number) => boolean;
  /** Listeners that receive each change immediately. */
  readonly hearers: Set<(change: EntryChange) => void>;
  /** The keys that replication wrote or changed in the new group. */
  readonly writes: string[];
}

export const entryOf = (value: string, life: Partial<SessionEntry> = {}): SessionEntry => ({
  value: Buffer.from(value),
  ttlMs: 0,
  maxIdleMs: 0,
  endsInMs: Infinity,
  ...life,
});

export const partitionOf = (key: string): number => (key.codePointAt(0) ?? 0) % PARTITIONS;

const NO_ANSWER = { ok: false, error: 'no answer within 3000 ms' } as const;

const pageOf = (side: ReadonlyMap<string, SessionEntry>, partition: number): KeyPage => ({
  keys: [...side.keys()].filter((key) => partitionOf(key) === partition).map((key) => Buffer.from(key)),
  next: null,
});

/** @param turn yields to other work before and after each cluster call */
export const createWorld = (turn: () => Promise<void> = async () => {}): World => {
  const old = new Map<string, SessionEntry>();
  const fresh = new VersionedMap();
  const setUp = { isObjectFormat: false, store: new Map<string, SessionEntry>() };
  const told: EntryChange[][] = Array.from({ length: PARTITIONS }, () => []);
  const readers: (number | null)[] = [1, 2];
  const owners = ['member-0', 'member-1'];
  const writes: string[] = [];
  const hearers = new Set<(change: EntryChange) => void>();
  let lastReader = 2;
  const asked = async <T>(answer: () => T): Promise<{ ok: true; value: T }> => {
    await turn();
    const value = answer();
    await turn();
    return { ok: true, value };
  };
  const isHung = (partition: number): boolean => readers[partition] === null;
  const tell = (key: string, what: EntryChange['what']): void => {
    const partition = partitionOf(key);
    const change: EntryChange = { map: 0, partition, key: Buffer.from(key), what };
    told[partition]?.push(change);
    for (const hear of hearers) hear(change);
  };
  const write = (key: string, entry: SessionEntry | null): void => {
    writes.push(key);
    if (entry === null) fresh.delete(key);
    else fresh.set(key, entry);
  };
  const stored = (key: Buffer): VersionedEntry | null => {
    const there = fresh.get(String(key));
    if (there === undefined) return null;
    const value = setUp.isObjectFormat ? Buffer.from(there.value.toReversed()) : there.value;
    return { value, version: fresh.versions.get(String(key)) ?? 0 };
  };
  const change = (key: Buffer, entry: SessionEntry | null, condition: WriteCondition): ConditionalWriteResult => {
    const found = stored(key);
    const isDone = condition(found);
    if (isDone) write(String(key), entry);
    return { isDone, found };
  };
  return {
    setUp,
    old,
    fresh,
    told,
    writes,
    hearers,
    isHung,
    put: (key, value) => {
      old.set(key, entryOf(value));
      tell(key, 'put');
    },
    remove: (key) => {
      if (old.delete(key)) tell(key, 'gone');
    },
    lose: (key) => void old.delete(key),
    handOver: (partition) => {
      owners[partition] = `${owners[partition]}-heir`;
    },
    hang: (partition) => {
      readers[partition] = null;
    },
    recover: (partition) => {
      lastReader += 1;
      readers[partition] = lastReader;
    },
    source: {
      partitionCount: () => PARTITIONS,
      readerOf: (partition) => readers[partition] ?? null,
      ownerOf: (partition) => owners[partition] ?? null,
      page: async (_map, partition) => {
        const page = await asked(() => pageOf(old, partition));
        return isHung(partition) ? NO_ANSWER : page;
      },
      entry: async ({ key, partition }) => {
        const entry = await asked(() => old.get(String(key)) ?? null);
        return isHung(partition) ? NO_ANSWER : entry;
      },
      close: () => {},
    },
    target: {
      putIfAbsent: async (_map, key, entry) =>
        await asked(() => {
          const loaded = setUp.store.get(String(key));
          if (loaded !== undefined && !fresh.has(String(key))) fresh.set(String(key), loaded);
          const there = stored(key);
          if (there === null) write(String(key), entry);
          return there?.value ?? null;
        }),
      putIf: async (_map, key, entry, condition) => await asked(() => change(key, entry, condition)),
      removeIf: async (_map, key, condition) => await asked(() => change(key, null, condition)),
      evictIf: async (_map, key, condition) => await asked(() => change(key, null, condition)),
      get: async (_map, key) => await asked(() => stored(key)),
      keepsBytes: () => !setUp.isObjectFormat,
      partitionCount: () => PARTITIONS,
      page: async (_map, partition) => await asked(() => pageOf(fresh, partition)),
      close: () => {},
    },
  };
};
