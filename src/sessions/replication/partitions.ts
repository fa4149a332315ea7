/** Tracks which partitions of which maps have been copied, and from which member. */

import type { ReplicationCheckpoint, SessionSource, SyncedPartition } from './ports.ts';
import type { EntryCounts } from './progress.ts';

/** One partition of one map. */
export interface MapPartition {
  readonly map: number;
  readonly partition: number;
}

export interface PartitionBacklog {
  /**
   * The data partitions that must be copied first, because they are not in sync over the current connection to their
   * owner and changes may have been missed.
   */
  readonly urgent: readonly MapPartition[];
  /**
   * The time since which the target may be missing entries of the urgent partitions: the earliest of their last copy
   * times, or the start of this invocation for one that it has not copied. It is `null` if only unreadable partitions
   * may be missing entries.
   */
  readonly behindSinceMs: number | null;
  /**
   * Partitions that were read long ago, the oldest first. They are read again, because an access extends an entry's
   * life without sending an event.
   */
  readonly old: readonly MapPartition[];
  /**
   * The time since which copies of sessions in use may have expired, because their partition was not read again within
   * the idle time; `null` if every partition was.
   */
  readonly expiredSinceMs: number | null;
}

interface PartitionState extends MapPartition {
  /**
   * The number of the connection whose events keep the partition in sync. It is `null` until this invocation has read
   * the partition, or has inherited it from its predecessor.
   */
  reader: number | null;
  /**
   * The first member that the partition was or will be read from. Empty if unknown. A later owner never replaces it,
   * because entries that were copied from the first may have been lost with it.
   */
  owner: string;
  atMs: number;
  wasCarried: boolean;
  /** The number of entries at the last complete read, or `null` if unknown. */
  entries: number | null;
  /** The number of entries that the read in progress has copied. */
  readSoFar: number;
  /** When the last read attempt failed, or `null` if it did not. */
  failedAtMs: number | null;
  /** The owner when the map was cleared, until the partition has been read again. */
  ownerAtClear?: string | null;
}

/** Where a partition was read from. */
export interface PartitionReader {
  readonly reader: number;
  readonly owner: string;
}

export interface PartitionTracker {
  readonly carried: (part: MapPartition, from: PartitionReader, entries: number, nowMs: number) => void;
  readonly reading: (part: MapPartition, entries: number) => void;
  readonly failed: (part: MapPartition, nowMs: number) => void;
  /** Makes every partition of a map urgent. No partition may be being read. */
  readonly cleared: (map: number, atMs: number) => void;
  /** `null` if the partition has been read since the map was last cleared. */
  readonly ownerAtClear: (part: MapPartition) => string | null;
  /** Whether this invocation has read or inherited the partition. */
  readonly wasInSync: (part: MapPartition) => boolean;
  /** The partitions that are in sync now. */
  readonly synced: (nowMs: number) => readonly SyncedPartition[];
  /** Accepts a partition that the predecessor kept in sync, and whose changes have since arrived over `reader`. */
  readonly inherit: (synced: SyncedPartition, reader: number, nowMs: number) => void;
  /** The partitions to read now. Those never copied come first, and those that failed come last. */
  readonly work: (nowMs: number) => PartitionBacklog;
  /** Estimates the number of entries in partitions that were never copied and are unreadable. */
  readonly unreachable: () => { readonly partitions: number; readonly entries: number };
  /** Counts the entries of the readable partitions; `null` if all of those are in sync. */
  readonly counts: () => EntryCounts | null;
  readonly parts: () => { readonly carried: number; readonly all: number };
  /** Serializes the progress for the checkpoint. */
  readonly text: () => Pick<ReplicationCheckpoint, 'carried' | 'owners'>;
}

type PartitionedSource = Pick<SessionSource, 'partitionCount' | 'readerOf' | 'ownerOf' | 'entriesIn'>;

interface PartitionTrackerOptions {
  /** The progress of an earlier invocation. */
  readonly before: Pick<ReplicationCheckpoint, 'carried' | 'owners'>;
  readonly repassMs: () => number;
  /** How long the copy of a session lives if its partition is not read again. */
  readonly expiryMs: () => number;
  readonly nowMs: number;
}

/**
 * How long to wait before reading a partition again after a failure. Without the delay, every task would run into its
 * timeout while a member hangs.
 */
const RETRY_MS = 2_000;

export const createPartitionTracker = (
  source: PartitionedSource,
  maps: number,
  options: PartitionTrackerOptions,
): PartitionTracker => {
  const byMap = Array.from({ length: maps }, (_, map) => initialStates(source, map, options));
  // The maps take turns, so that the first partitions tell the size of every map.
  const states = byMap.flat().toSorted((a, b) => a.partition - b.partition);
  const update = ({ map, partition }: MapPartition, change: (state: PartitionState) => Partial<PartitionState>) => {
    const state = byMap[map]?.[partition];
    if (state !== undefined) Object.assign(state, change(state));
  };
  const carried: PartitionTracker['carried'] = (part, from, entries, atMs) =>
    update(part, ({ owner }) => ({
      reader: from.reader,
      owner: owner === '' ? from.owner : owner,
      entries,
      readSoFar: 0,
      atMs,
      wasCarried: true,
      failedAtMs: null,
      ownerAtClear: null,
    }));
  return {
    carried,
    reading: (part, readSoFar) => update(part, () => ({ readSoFar })),
    failed: (part, failedAtMs) => update(part, () => ({ failedAtMs, readSoFar: 0 })),
    cleared: (map, atMs) => {
      for (const part of byMap[map] ?? []) {
        update(part, () => ({ reader: null, atMs, ownerAtClear: source.ownerOf(part.partition) }));
      }
    },
    ownerAtClear: ({ map, partition }) => byMap[map]?.[partition]?.ownerAtClear ?? null,
    wasInSync: ({ map, partition }) => (byMap[map]?.[partition]?.reader ?? null) !== null,
    synced: (nowMs) =>
      states
        .filter((state) => isInSync(source, state))
        .map(({ map, partition, entries, atMs }) => {
          const owner = source.ownerOf(partition) ?? '';
          return { map, partition, owner, entries: entries ?? 0, ageMs: nowMs - atMs };
        }),
    inherit: (synced, reader, nowMs) =>
      carried(synced, { reader, owner: synced.owner }, synced.entries, nowMs - synced.ageMs),
    work: (nowMs) => backlogOf(source, states, { nowMs, repassMs: options.repassMs(), expiryMs: options.expiryMs() }),
    unreachable: () => unreachableOf(source, byMap),
    counts: () => countsOf(source, byMap),
    parts: () => ({ carried: states.filter(({ wasCarried }) => wasCarried).length, all: states.length }),
    text: () => ({
      carried: byMap.map((mapStates) => mapStates.map(({ wasCarried }) => (wasCarried ? '1' : '0')).join('')),
      owners: byMap.map((mapStates) => mapStates.map(({ owner }) => owner)),
    }),
  };
};

const initialStates = (
  source: PartitionedSource,
  map: number,
  { before, nowMs }: PartitionTrackerOptions,
): readonly PartitionState[] =>
  Array.from({ length: source.partitionCount() }, (_, partition) => {
    // Without an owner from an earlier invocation, the current owner is recorded at once: it has owned the partition
    // since listening for changes began. A successor needs the owner to tell logouts from lost entries, even if this
    // invocation crashes before copying anything.
    const owner = before.owners[map]?.[partition] ?? source.ownerOf(partition) ?? '';
    const wasCarried = before.carried[map]?.[partition] === '1';
    const entries = source.entriesIn?.(map, partition) ?? null;
    // A snapshot never changes, so its restored parts stay in sync even after a crash.
    const isRestored = entries !== null && wasCarried && owner === source.ownerOf(partition);
    const reader = isRestored ? source.readerOf(partition) : null;
    return { map, partition, reader, owner, atMs: nowMs, wasCarried, entries, readSoFar: 0, failedAtMs: null };
  });

const isInSync = (source: PartitionedSource, { reader, partition }: PartitionState): boolean =>
  reader !== null && reader === source.readerOf(partition);

const isReadable = (source: PartitionedSource, { partition, failedAtMs }: PartitionState): boolean =>
  source.readerOf(partition) !== null && failedAtMs === null;

const backlogOf = (
  source: PartitionedSource,
  states: readonly PartitionState[],
  { nowMs, repassMs, expiryMs }: Readonly<Record<'nowMs' | 'repassMs' | 'expiryMs', number>>,
): PartitionBacklog => {
  const fresh: PartitionState[] = [];
  const toReread: PartitionState[] = [];
  const failed: PartitionState[] = [];
  const old: PartitionState[] = [];
  let behindSinceMs: number | null = null;
  for (const state of states) {
    const reader = source.readerOf(state.partition);
    if (reader === null) continue;
    if (state.failedAtMs !== null && nowMs - state.failedAtMs < RETRY_MS) continue;
    if (state.reader === reader) {
      if (nowMs - state.atMs >= repassMs) old.push(state);
    } else if (state.failedAtMs === null) {
      (state.wasCarried ? toReread : fresh).push(state);
      behindSinceMs = Math.min(behindSinceMs ?? nowMs, state.atMs);
    } else {
      failed.push(state);
    }
  }
  // A failed read counts as a turn, so that partitions that keep failing do not hold up the others.
  const triedAtMs = ({ atMs, failedAtMs }: PartitionState): number => failedAtMs ?? atMs;
  const expiresAtMs = old.reduce((earliest, { atMs }) => Math.min(earliest, atMs + expiryMs), Infinity);
  return {
    expiredSinceMs: expiresAtMs < nowMs ? expiresAtMs : null,
    urgent: [...fresh, ...toReread, ...failed].map(partOf),
    behindSinceMs,
    old: old.toSorted((a, b) => triedAtMs(a) - triedAtMs(b)).map(partOf),
  };
};

const partOf = ({ map, partition }: MapPartition): MapPartition => ({ map, partition });

/** Keys are spread evenly, so the partitions that were read tell the size of the others. `null`: none was read. */
const averageEntries = (mapStates: readonly PartitionState[]): number | null => {
  const known = mapStates.flatMap(({ entries }) => entries ?? []);
  return known.length === 0 ? null : known.reduce((sum, entries) => sum + entries, 0) / known.length;
};

const countsOf = (source: PartitionedSource, byMap: readonly (readonly PartitionState[])[]): EntryCounts | null => {
  const isPending = (state: PartitionState): boolean => !isInSync(source, state) && isReadable(source, state);
  if (!byMap.some((mapStates) => mapStates.some(isPending))) return null;
  let [done, left] = [0, 0];
  for (const mapStates of byMap) {
    // An unknown size makes the sum unknown too.
    const average = averageEntries(mapStates) ?? Number.NaN;
    for (const state of mapStates) if (isInSync(source, state)) done += state.entries ?? 0;
    for (const { entries, readSoFar } of mapStates.filter(isPending)) {
      done += readSoFar;
      left += Math.max(0, (entries ?? average) - readSoFar);
    }
  }
  return { done, total: Number.isNaN(left) ? null : done + Math.round(left) };
};

const unreachableOf = (
  source: PartitionedSource,
  byMap: readonly (readonly PartitionState[])[],
): ReturnType<PartitionTracker['unreachable']> => {
  let partitions = 0;
  let entries = 0;
  for (const mapStates of byMap) {
    const unreadable = mapStates.filter((state) => !state.wasCarried && !isReadable(source, state)).length;
    partitions += unreadable;
    // Never 0 while a partition is unread, because the controller treats 0 as a complete copy.
    entries += Math.max(Math.ceil(unreadable * (averageEntries(mapStates) ?? 1)), Math.min(unreadable, 1));
  }
  return { partitions, entries };
};
