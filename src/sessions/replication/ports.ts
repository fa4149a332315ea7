/**
 * The interfaces that the replication function depends on: two clusters, a row in the state table for its reports, and
 * a journal of its writes. Keys and values stay raw bytes and are never deserialized.
 */
import * as v from 'valibot';
import type { MapSize } from '../../core/model/map-sizes.ts';
import { ReadBack, ReplicationReport, type SnapshotReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { Count, type DataOf } from '../../core/model/stored/fields.ts';

export type Bytes = Buffer;

/** An entry's expiry settings, in the form that a cluster accepts. 0 means no limit. */
export interface EntryLifetime {
  readonly ttlMs: number;
  readonly maxIdleMs: number;
}

export interface SessionEntry extends EntryLifetime {
  readonly value: Bytes;
  /** The time until the entry expires on the source if it is not used there. `Infinity` means never. */
  readonly endsInMs: number;
}

/** An opaque token that marks where the next page begins. */
export type PageToken = Bytes;

export interface KeyPage {
  readonly keys: readonly Bytes[];
  /** `null` on the last page. */
  readonly next: PageToken | null;
}

/** A change that the source reported. `map` is the map's index in the job's list. */
export interface EntryChange {
  readonly map: number;
  readonly partition: number;
  readonly key: Bytes;
  /** `gone`: removed by a user or program, rather than expired or lost. `ended`: expired. */
  readonly what: 'put' | 'gone' | 'ended';
}

/** `IMap.clear()` has emptied a map. The event names no keys. */
export interface MapCleared {
  readonly map: number;
  readonly what: 'cleared';
}

export type SourceEvent = EntryChange | MapCleared;

/** The cluster that is read. Only members with an entry listener are read, so that no change after a read is missed. */
export interface SessionSource {
  readonly partitionCount: () => number;
  /**
   * Identifies the uninterrupted connection to the partition's owner, or returns `null` if there is none. A new number
   * means that changes may have been missed, so the partition must be read again.
   */
  readonly readerOf: (partition: number) => number | null;
  /**
   * The UUID of the owner's process, which is independent of the connection, or `null` if unknown. An unchanged UUID
   * means that the member has kept its partitions throughout.
   */
  readonly ownerOf: (partition: number) => string | null;
  /**
   * Returns the connections that have just answered a request, and so have delivered all events sent before it. Absent
   * when the source sends no events. Never rejects, and has its own timeout.
   */
  readonly confirmReaders?: () => Promise<readonly number[]>;
  /** Reads one page of keys. Never rejects, and has its own timeout. */
  readonly page: (map: number, partition: number, place: PageToken | null) => Promise<Fallible<KeyPage>>;
  /** Returns `null` if there is no such entry. Never rejects, and has its own timeout. */
  readonly entry: (place: EntryKey) => Promise<Fallible<SessionEntry | null>>;
  /** The number of entries in a partition. Present only for a snapshot, which never changes. */
  readonly entriesIn?: (map: number, partition: number) => number;
  /** Lists the cluster's maps. Absent when the source is a snapshot. Never rejects, and has its own timeout. */
  readonly mapSizes?: () => Promise<Fallible<readonly MapSize[]>>;
  /** Signals that the reader has finished or abandoned this partition of this map, so its buffers can be freed. */
  readonly leave?: (map: number, partition: number) => void;
  readonly close: () => void;
}

export interface EntryKey {
  readonly map: number;
  readonly partition: number;
  readonly key: Bytes;
}

/** An entry in the target cluster's memory. */
export interface VersionedEntry {
  readonly value: Bytes;
  /**
   * Starts at 0 when the entry is created or loaded from a MapStore, and increases with each update. Migrations
   * preserve it.
   */
  readonly version: number;
}

/** Decides, under the entry's lock, whether a change is made. `found` is `null` if the entry is not in memory. */
export type WriteCondition = (found: VersionedEntry | null) => boolean;

/** The outcome of a conditional change. */
export interface ConditionalWriteResult {
  readonly isDone: boolean;
  readonly found: VersionedEntry | null;
}

/**
 * The cluster that is written to. No method rejects. After an error it is unknown whether the write happened. Only
 * `putIfAbsent` makes a member load the entry from its MapStore.
 */
export interface SessionTarget {
  /**
   * Writes the entry unless the key exists. This takes one request, whereas `putIf` takes four.
   * @returns the value that was found or loaded, which is left unchanged, or `null` if the entry was written
   */
  readonly putIfAbsent: (map: number, key: Bytes, entry: SessionEntry) => Promise<Fallible<Bytes | null>>;
  readonly putIf: (
    map: number,
    key: Bytes,
    entry: SessionEntry,
    condition: WriteCondition,
  ) => Promise<Fallible<ConditionalWriteResult>>;
  readonly removeIf: (map: number, key: Bytes, condition: WriteCondition) => Promise<Fallible<ConditionalWriteResult>>;
  /** Removes the entry from memory, but not from a MapStore. */
  readonly evictIf: (map: number, key: Bytes, condition: WriteCondition) => Promise<Fallible<ConditionalWriteResult>>;
  readonly get: (map: number, key: Bytes) => Promise<Fallible<VersionedEntry | null>>;
  /** Whether the map is known to return the bytes that were written. With `in-memory-format: OBJECT` it serializes them anew. */
  readonly keepsBytes: (map: number) => boolean;
  readonly partitionCount: () => number;
  /** Reads one page of the target's keys. */
  readonly page: SessionSource['page'];
  readonly close: () => void;
}

/** The number of journal items that one invocation has written. */
const JournalSegment = v.looseObject({ holder: v.string(), items: Count });
export type JournalSegment = DataOf<typeof JournalSegment>;

/** The checkpoint from which a successor resumes after a crash. */
const ReplicationCheckpoint = v.looseObject({
  /** The journal's segments, oldest first. Together they record every write to the target. */
  segments: v.array(JournalSegment),
  /** For each map, one character per partition: `1` if it has been copied. Empty at first. */
  carried: v.array(v.pipe(v.string(), v.regex(/^[01]*$/))),
  /**
   * For each map and partition, the UUID of the member that owned the partition when listening began, or else when it
   * was first copied. The empty string means unknown.
   */
  owners: v.optional(v.array(v.array(v.string())), []),
  /** The maps whose entries the target loads from a MapStore. */
  loading: v.exactOptional(v.array(Count)),
});
export type ReplicationCheckpoint = DataOf<typeof ReplicationCheckpoint>;

/** A partition whose entries and changes have all reached the target. */
const SyncedPartition = v.looseObject({
  map: Count,
  partition: Count,
  /** The UUID of the member that owns the partition now. */
  owner: v.string(),
  entries: Count,
  /** The time since the partition was last read. */
  ageMs: v.number(),
});
export type SyncedPartition = DataOf<typeof SyncedPartition>;

/** What an invocation tells its successor: see `handover.ts`. The counts include the work since its last report. */
export const HandoverNote = v.looseObject({
  synced: v.array(SyncedPartition),
  moved: Count,
  expired: Count,
  conflicts: Count,
  readBack: v.nullable(ReadBack),
  /** The shortest max idle time of any entry; `null`: no entry has one. */
  idleMinMs: v.nullable(v.number()),
  /** The same for sessions, which leaves out short-lived entries. */
  sessionIdleMs: v.optional(v.nullable(v.number()), null),
});
export type HandoverNote = DataOf<typeof HandoverNote>;

/** The earlier job that is being rolled back. */
const EarlierJob = v.looseObject({
  job: Count,
  segments: v.array(JournalSegment),
  /**
   * All members that the earlier job wrote to are sources of the current job. An entry that is missing from them was
   * therefore logged out, not lost with a member.
   */
  isWhole: v.boolean(),
  /**
   * The earlier job restored a snapshot. The group that is now written to was never read, so it may hold the same entry
   * as the snapshot, a newer one, or none.
   */
  isRestored: v.exactOptional(v.literal(true)),
});
export type EarlierJob = DataOf<typeof EarlierJob>;

/** The contents of the replication row. */
export const ReplicationRecord = v.looseObject({
  job: Count,
  holder: v.string(),
  word: ReplicationReport,
  cursor: ReplicationCheckpoint,
  /** The holder has used up its time and is waiting for a successor, which may take over at once. */
  isResting: v.boolean(),
  /** Instance ids of the members that are written to. */
  members: v.optional(v.array(v.string()), []),
  isRestoring: v.exactOptional(v.literal(true)),
  back: v.optional(v.nullable(EarlierJob), null),
});
export type ReplicationRecord = DataOf<typeof ReplicationRecord>;

export interface ReplicationInstruction {
  /** Jobs up to this number have been asked to end. */
  readonly endJob: number;
}

/**
 * The row in the state table that records which invocation may replicate, and its progress. No method rejects. Every
 * write is conditional on who holds the row.
 */
export interface ReplicationRow {
  readonly read: () => Promise<
    Fallible<{ readonly standing: ReplicationRecord | null; readonly instruction: ReplicationInstruction }>
  >;
  /**
   * Takes over the row if it still matches `before`. Returns `false` if another invocation was faster, or the holder is
   * still alive.
   */
  readonly claim: (own: ReplicationRecord, before: ReplicationRecord | null) => Promise<Fallible<boolean>>;
  /** Returns `lost` if another invocation now holds the row. */
  readonly report: (own: ReplicationRecord) => Promise<Fallible<ReplicationInstruction | 'lost'>>;
}

/** Records the writes to the target, for a successor to read. No method rejects. */
export interface ReplicationJournal {
  readonly append: (segment: string, item: number, bytes: Bytes) => Promise<Fallible<null>>;
  /** Returns `null` if there is no such item. */
  readonly read: (segment: string, item: number) => Promise<Fallible<Bytes | null>>;
}

export interface SnapshotObject {
  /** The name relative to the fleet's prefix in the snapshot bucket. */
  readonly name: string;
  readonly bytes: number;
  readonly modifiedAtMs: number;
}

/** `isPassing` marks a transient read failure. Any other failure means that the object is unusable. */
export type ObjectReadResult =
  | { readonly ok: true; readonly value: Bytes }
  | { readonly ok: false; readonly error: string; readonly isPassing?: true };

/** Connects the check of a snapshot with the job that restores it. */
export interface SnapshotCheck {
  /** The snapshot that an earlier invocation has checked and begun to restore, or `null`. */
  readonly resumes: string | null;
  /** Called with the numbers of entries that are checked, and that the snapshot has. */
  readonly onChecked: (done: number, total: number) => void;
  readonly stopped: AbortSignal;
}

/** Stores session snapshots as encrypted objects. No method rejects, and each has a timeout. */
export interface SnapshotBucket {
  readonly list: () => Promise<Fallible<readonly SnapshotObject[]>>;
  /** Also returns an error if the object is not encrypted with the expected key. */
  readonly get: (name: string) => Promise<ObjectReadResult>;
  readonly put: (name: string, bytes: Bytes) => Promise<Fallible<null>>;
  readonly remove: (names: readonly string[]) => Promise<Fallible<null>>;
}

/** The row that ensures only one snapshot is taken at a time. No method rejects. */
export interface SnapshotRow {
  /** Claims the row until `untilMs` at the latest. Returns `taken` if another invocation is taking a snapshot. */
  readonly claim: (
    holder: string,
    nowMs: number,
    untilMs: number,
  ) => Promise<Fallible<'taken' | { readonly before: SnapshotReport | null }>>;
  /** Writes the result and releases the row. */
  readonly finish: (holder: string, word: SnapshotReport) => Promise<Fallible<null>>;
}

/** The schema of Compact values, which is stored with the entries. */
export const SchemaDefinition = v.looseObject({
  typeName: v.string(),
  fields: v.array(v.looseObject({ fieldName: v.string(), kind: v.number() })),
});
export type SchemaDefinition = DataOf<typeof SchemaDefinition>;

/** The cluster that a snapshot is taken from. It is read once, without listening for changes. */
export interface SnapshotSource extends SessionSource {
  /** Fetches the schemas that an entry needs. Returns an error if any of them cannot be read. */
  readonly learn: (key: Bytes, value: Bytes) => Promise<Fallible<null>>;
  /** All schemas found so far. */
  readonly schemas: () => readonly SchemaDefinition[];
}
