/** Tracks which partitions of which maps have been copied, and from which member. */
import type { ReplicationCheckpoint, SessionSource } from './ports.ts';

/** One partition of one map. */
export interface MapPartition {
  readonly map: number;
  readonly partition: number;
}

export interface PartitionBacklog {
  /**
   * The data partitions that must be copied first, because they have not been read over the current connection to their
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
   * Partitions that were read long ago. They are read again, because an access extends an entry's life without sending
   * an event.
   */
  readonly old: readonly MapPartition[];
}

interface PartitionState {
  /**
   * The number of the connection over which this invocation fully read the partition. It is `null` if this invocation
   * has not done so yet, even if an earlier one has.
   */
  reader: number | null;
  /** The member that the partition was or will be read from. Empty if unknown. */
  owner: string;
  atMs: number;
  wasCarried: boolean;
  entries: number;
  /** When the last read attempt failed, or `null` if it did not. */
  failedAtMs: number | null;
}

/** Where a partition was read from. */
export interface PartitionReader {
  readonly reader: number;
  readonly owner: string;
}

export interface PartitionTracker {
  readonly carried: (part: MapPartition, from: PartitionReader, entries: number, nowMs: number) => void;
  readonly failed: (part: MapPartition, nowMs: number) => void;
  /** The partitions to read now. Those never copied come first, and those that failed come last. */
  readonly work: (nowMs: number) => PartitionBacklog;
  /** Estimates the number of entries in partitions that were never copied and are unreadable. */
  readonly unreachable: () => { readonly partitions: number; readonly entries: number };
  readonly parts: () => { readonly carried: number; readonly all: number };
  /** Serializes the progress for the checkpoint. */
  readonly text: () => Pick<ReplicationCheckpoint, 'carried' | 'owners'>;
}

interface PartitionTrackerOptions {
  /** The progress of an earlier invocation. */
  readonly before: Pick<ReplicationCheckpoint, 'carried' | 'owners'>;
  readonly repassMs: () => number;
  readonly nowMs: number;
}

/**
 * How long to wait before reading a partition again after a failure. Without the delay, every task would run into its
 * timeout while a member hangs.
 */
const RETRY_MS = 2_000;

export const createPartitionTracker = (
  source: Pick<SessionSource, 'partitionCount' | 'readerOf' | 'ownerOf'>,
  maps: number,
  { before, repassMs, nowMs: startedAtMs }: PartitionTrackerOptions,
): PartitionTracker => {
  const count = source.partitionCount();
  const states = Array.from({ length: maps * count }, (_, n): PartitionState => {
    const [map, partition] = [Math.floor(n / count), n % count];
    const wasCarried = before.carried[map]?.[partition] === '1';
    // Without an owner from an earlier invocation, the current owner is recorded at once: it has owned the partition
    // since listening for changes began. A successor needs the owner to tell logouts from lost entries, even if this
    // invocation crashes before copying anything.
    const owner = before.owners[map]?.[partition] ?? source.ownerOf(partition) ?? '';
    return { reader: null, owner, atMs: startedAtMs, wasCarried, entries: 0, failedAtMs: null };
  });
  const at = ({ map, partition }: MapPartition): PartitionState | undefined => states[map * count + partition];
  const partOf = (n: number): MapPartition => ({ map: Math.floor(n / count), partition: n % count });
  const isReadable = (state: PartitionState, n: number): boolean =>
    source.readerOf(n % count) !== null && state.failedAtMs === null;
  return {
    carried: (part, from, entries, nowMs) => {
      const state = at(part);
      if (state === undefined) return;
      Object.assign(state, from, { entries, atMs: nowMs, wasCarried: true, failedAtMs: null });
    },
    failed: (part, nowMs) => {
      const state = at(part);
      if (state !== undefined) state.failedAtMs = nowMs;
    },
    work: (nowMs) => {
      const urgent: MapPartition[] = [];
      const toReread: MapPartition[] = [];
      const failed: MapPartition[] = [];
      const old: MapPartition[] = [];
      let behindSinceMs: number | null = null;
      for (const [n, state] of states.entries()) {
        const reader = source.readerOf(n % count);
        if (reader === null) continue;
        if (state.failedAtMs !== null && nowMs - state.failedAtMs < RETRY_MS) continue;
        if (state.reader === reader) {
          if (nowMs - state.atMs >= repassMs()) old.push(partOf(n));
        } else {
          const list = state.wasCarried ? toReread : urgent;
          (state.failedAtMs === null ? list : failed).push(partOf(n));
          if (state.failedAtMs === null) behindSinceMs = Math.min(behindSinceMs ?? nowMs, state.atMs);
        }
      }
      return { urgent: [...urgent, ...toReread, ...failed], behindSinceMs, old };
    },
    unreachable: () => {
      let partitions = 0;
      let entries = 0;
      for (let map = 0; map < maps; map += 1) {
        const mapStates = states.slice(map * count, (map + 1) * count);
        const known = mapStates.filter(({ reader }) => reader !== null);
        const sum = known.reduce((total, state) => total + state.entries, 0);
        const averageEntries = known.length === 0 ? 1 : sum / known.length;
        const unreadable = mapStates.filter((state, n) => !state.wasCarried && !isReadable(state, n)).length;
        partitions += unreadable;
        // Never 0 while a partition is unread, because the controller treats 0 as a complete copy.
        entries += Math.max(Math.ceil(unreadable * averageEntries), Math.min(unreadable, 1));
      }
      return { partitions, entries };
    },
    parts: () => ({
      carried: states.filter(({ wasCarried }) => wasCarried).length,
      all: states.length,
    }),
    text: () => {
      const byMap = Array.from({ length: maps }, (_, map) => states.slice(map * count, (map + 1) * count));
      return {
        carried: byMap.map((mapStates) => mapStates.map(({ wasCarried }) => (wasCarried ? '1' : '0')).join('')),
        owners: byMap.map((mapStates) => mapStates.map(({ owner }) => owner)),
      };
    },
  };
};
