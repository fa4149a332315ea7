/** What a courier needs: two clusters, a row for its reports, and a journal. All bytes are raw: nothing is deserialised. */
import * as v from 'valibot';
import type { MapSize } from '../../core/model/map-sizes.ts';
import { ReplicationReport, type SnapshotReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { Count, type DataOf } from '../../core/model/stored/fields.ts';

export type Bytes = Buffer;

/** How long an entry may live, in the form that a cluster takes. 0: for ever. */
export interface Life {
  readonly ttlMs: number;
  readonly maxIdleMs: number;
}

export interface Entry extends Life {
  readonly value: Bytes;
  /** Time until the entry expires where it was read if it is not used there; `Infinity`: never. */
  readonly endsInMs: number;
}

/** Where the next page begins; opaque. */
export type PagePlace = Bytes;

export interface Page {
  readonly keys: readonly Bytes[];
  /** `null`: that was the last page. */
  readonly next: PagePlace | null;
}

/** A change that the old side reported. `map` is the map's place in the job's list. */
export interface Change {
  readonly map: number;
  readonly partition: number;
  readonly key: Bytes;
  /** `gone`: removed by a user or program, not expired or lost. `ended`: expired. */
  readonly what: 'put' | 'gone' | 'ended';
}

/** The side that is read. Only members that report changes to us are read, so that no change after a read is missed. */
export interface Source {
  readonly partitionCount: () => number;
  /**
   * The connection over which this partition can be read now, as a number that stands for one unbroken connection to its owner.
   * `null`: there is none. A new number means that changes may have been missed, so the partition must be read again.
   */
  readonly readerOf: (partition: number) => number | null;
  /** The uuid of the owner's process, whatever the connection. The same uuid has kept its partitions all along. `null`: not known. */
  readonly ownerOf: (partition: number) => string | null;
  /** One page of keys. Never rejects, has a deadline of its own. */
  readonly page: (map: number, partition: number, place: PagePlace | null) => Promise<Fallible<Page>>;
  /** `null`: there is no such entry. Never rejects, has a deadline of its own. */
  readonly entry: (place: Place) => Promise<Fallible<Entry | null>>;
  /** The cluster's maps; absent when the source is a snapshot. Never rejects, has a deadline of its own. */
  readonly mapSizes?: () => Promise<Fallible<readonly MapSize[]>>;
  /** The reader is finished with this partition of this map, completely or not: buffers for it can be freed. */
  readonly leave?: (map: number, partition: number) => void;
  readonly close: () => void;
}

export interface Place {
  readonly map: number;
  readonly partition: number;
  readonly key: Bytes;
}

/** An entry in the memory of the side that is written to. */
export interface Stored {
  readonly value: Bytes;
  /** 0 when the entry is created or loaded from a MapStore, and one more with each update. It survives migrations. */
  readonly version: number;
}

/** Decides under the entry's lock whether a change is made. `null`: the entry is not in memory. */
export type Condition = (found: Stored | null) => boolean;

/** The outcome of a conditional change. */
export interface Attempt {
  readonly isDone: boolean;
  readonly found: Stored | null;
}

/**
 * The side that is written to. Nothing here rejects. An error means that it is not known whether the write happened.
 * Only `putIfAbsent` makes a member load the entry from its MapStore.
 */
export interface Target {
  /** Takes one request instead of four. @returns the value that was found or loaded, which stays; `null`: ours was put. */
  readonly putIfAbsent: (map: number, key: Bytes, entry: Entry) => Promise<Fallible<Bytes | null>>;
  readonly putIf: (map: number, key: Bytes, entry: Entry, condition: Condition) => Promise<Fallible<Attempt>>;
  readonly removeIf: (map: number, key: Bytes, condition: Condition) => Promise<Fallible<Attempt>>;
  /** Removes the entry from memory, but not from a MapStore. */
  readonly evictIf: (map: number, key: Bytes, condition: Condition) => Promise<Fallible<Attempt>>;
  readonly get: (map: number, key: Bytes) => Promise<Fallible<Stored | null>>;
  /** Whether the map is known to return the bytes that were written. With `in-memory-format: OBJECT` it serializes them anew. */
  readonly keepsBytes: (map: number) => boolean;
  readonly partitionCount: () => number;
  /** One page of this side's keys. */
  readonly page: Source['page'];
  readonly close: () => void;
}

/** How far one courier's journal goes. */
const Segment = v.looseObject({ holder: v.string(), items: Count });
export type Segment = DataOf<typeof Segment>;

/** From this another courier goes on after a crash. */
const Cursor = v.looseObject({
  /** The journal's segments, oldest first: everything that was written to the new side. */
  segments: v.array(Segment),
  /** For each map one character a partition: `1` when it was carried. Empty before the first. */
  carried: v.array(v.pipe(v.string(), v.regex(/^[01]*$/))),
  /** For each map and partition the member that it was read from, or would have been; empty: not known. */
  owners: v.optional(v.array(v.array(v.string())), []),
});
export type Cursor = DataOf<typeof Cursor>;

/** The earlier job that is undone. */
const EarlierJob = v.looseObject({
  job: Count,
  segments: v.array(Segment),
  /** Every member that the job wrote to is read now, so entries that are missing there were ended, not lost. */
  isWhole: v.boolean(),
  /** The job restored a generation of the vault: the other side may hold that entry, a newer one, or none. */
  isRestored: v.exactOptional(v.literal(true)),
});
export type EarlierJob = DataOf<typeof EarlierJob>;

/** A courier's row. */
export const Standing = v.looseObject({
  job: Count,
  holder: v.string(),
  word: ReplicationReport,
  cursor: Cursor,
  /** It is past its time and waits for its successor, which can take over at once. */
  isResting: v.boolean(),
  /** Instance ids of the members that are written to. */
  members: v.optional(v.array(v.string()), []),
  isRestoring: v.exactOptional(v.literal(true)),
  back: v.optional(v.nullable(EarlierJob), null),
});
export type Standing = DataOf<typeof Standing>;

export interface Instruction {
  /** Jobs up to this number are told to end. */
  readonly endJob: number;
}

/** Nothing here rejects; every write is conditional on the holder. */
export interface CourierRow {
  readonly read: () => Promise<Fallible<{ readonly standing: Standing | null; readonly instruction: Instruction }>>;
  /** Takes the row over if it is still as `before`. `false`: another courier was faster, or the holder is alive after all. */
  readonly claim: (own: Standing, before: Standing | null) => Promise<Fallible<boolean>>;
  /** `lost`: another courier holds the row now. */
  readonly report: (own: Standing) => Promise<Fallible<Instruction | 'lost'>>;
}

/** What was written to the new side, so that a successor knows it. Nothing here rejects. */
export interface Journal {
  readonly append: (segment: string, item: number, bytes: Bytes) => Promise<Fallible<null>>;
  /** `null`: there is no such item. */
  readonly read: (segment: string, item: number) => Promise<Fallible<Bytes | null>>;
}

export interface VaultObject {
  /** Within the fleet's part of the vault. */
  readonly name: string;
  readonly bytes: number;
  readonly modifiedAtMs: number;
}

/** `isPassing`: the read failed, and may work in a moment. Otherwise the object is unusable. */
export type StoredObject =
  | { readonly ok: true; readonly value: Bytes }
  | { readonly ok: false; readonly error: string; readonly isPassing?: true };

/** A store of encrypted objects, for generations of the maps. Nothing here rejects, and everything has a deadline. */
export interface Vault {
  readonly list: () => Promise<Fallible<readonly VaultObject[]>>;
  /** An error, too, when it is not encrypted with our key. */
  readonly get: (name: string) => Promise<StoredObject>;
  readonly put: (name: string, bytes: Bytes) => Promise<Fallible<null>>;
  readonly remove: (names: readonly string[]) => Promise<Fallible<null>>;
}

/** The row of the function that takes a generation: one at a time. Nothing here rejects. */
export interface KeeperRow {
  /** Held until `untilMs` at the latest. `taken`: another function is taking one now. */
  readonly claim: (
    holder: string,
    nowMs: number,
    untilMs: number,
  ) => Promise<Fallible<'taken' | { readonly before: SnapshotReport | null }>>;
  /** Writes the result, and frees the row. */
  readonly finish: (holder: string, word: SnapshotReport) => Promise<Fallible<null>>;
}

/** A schema of compact values, stored with the entries. */
export const SchemaText = v.looseObject({
  typeName: v.string(),
  fields: v.array(v.looseObject({ fieldName: v.string(), kind: v.number() })),
});
export type SchemaText = DataOf<typeof SchemaText>;

/** The side that a generation is taken from: read once, without listening for changes. */
export interface KeptSource extends Source {
  /** Fetches the schemas that an entry needs. An error: one of them could not be read. */
  readonly learn: (key: Bytes, value: Bytes) => Promise<Fallible<null>>;
  /** All that were found so far. */
  readonly schemas: () => readonly SchemaText[];
}
