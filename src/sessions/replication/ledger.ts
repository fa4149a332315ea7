/**
 * Records what was written to the target: for each key's digest, the value's digest and the outcome. The ledger is an
 * open-addressing hash table in typed arrays, with 25 bytes per slot, so 1,000,000 entries take 52 MB.
 */
import { type Digest, digestOf, isSameDigest } from './digest.ts';
import type { VersionedEntry } from './ports.ts';

export type CopyOutcome =
  /** The target holds the copy, unless a user has changed it there. */
  | 'written'
  /** The entry may have been written, but the response was lost. */
  | 'unsure'
  /** A user changed the entry or logged out on the target. The entry is never written again. */
  | 'theirs'
  /** The entry was removed on the source, and then from the target. Only a new `put` brings it back. */
  | 'gone'
  /** The entry was about to expire, and was not copied. */
  | 'ending';

const OUTCOMES: readonly CopyOutcome[] = ['written', 'unsure', 'theirs', 'gone', 'ending'];

export interface LedgerEntry {
  readonly fate: CopyOutcome;
  readonly value: Digest;
  /** When the entry expires on the target, in seconds since the epoch, rounded down. 0 means never, or irrelevant. */
  readonly endsAtS: number;
  /** The entry's version after the write. Present only for maps that do not keep the bytes that were written. */
  readonly version?: number;
}

/**
 * Whether the entry found on the target is the one that replication wrote. A map in OBJECT format serializes a value
 * anew on each read, so there the version is compared as well as the bytes. An entry that was removed and created again
 * can have the same version, and is then mistaken for the copy (docs/frameworks.md, "OBJECT format").
 */
export const isOurWrite = (found: VersionedEntry, { value, version }: LedgerEntry): boolean =>
  found.version === version || isSameDigest(digestOf(found.value), value);

export interface Ledger {
  readonly size: () => number;
  readonly get: (key: Digest) => LedgerEntry | null;
  readonly set: (key: Digest, written: LedgerEntry) => void;
}

const INITIAL_CAPACITY = 1_024;
/** The table becomes slow above this load factor. */
const MAX_LOAD_FACTOR = 0.7;

interface LedgerTable {
  readonly mask: number;
  /** Per slot: key high, key low, value high, value low, expiry, and the version plus one (0 for none). */
  readonly numbers: Uint32Array;
  /** Per slot: 0 if free, otherwise the index in `OUTCOMES` plus one. */
  readonly fates: Uint8Array;
}
const NUMBERS_PER_SLOT = 6;

const tableOf = (capacity: number): LedgerTable => ({
  mask: capacity - 1,
  numbers: new Uint32Array(capacity * NUMBERS_PER_SLOT),
  fates: new Uint8Array(capacity),
});

/** Returns the slot that holds the key, or the free slot where it belongs. */
const slotOf = ({ mask, numbers, fates }: LedgerTable, { high, low }: Digest): number => {
  let slot = (high ^ low) & mask;
  while (
    fates[slot] !== 0 &&
    (numbers[slot * NUMBERS_PER_SLOT] !== high || numbers[slot * NUMBERS_PER_SLOT + 1] !== low)
  ) {
    slot = (slot + 1) & mask;
  }
  return slot;
};

const grown = (from: LedgerTable): LedgerTable => {
  const to = tableOf((from.mask + 1) * 2);
  for (let slot = 0; slot <= from.mask; slot += 1) {
    const fate = from.fates[slot] ?? 0;
    if (fate === 0) continue;
    const record = from.numbers.subarray(slot * NUMBERS_PER_SLOT, (slot + 1) * NUMBERS_PER_SLOT);
    const free = slotOf(to, { high: record[0] ?? 0, low: record[1] ?? 0 });
    to.numbers.set(record, free * NUMBERS_PER_SLOT);
    to.fates[free] = fate;
  }
  return to;
};

export const createLedger = (): Ledger => {
  let table = tableOf(INITIAL_CAPACITY);
  let size = 0;
  return {
    size: () => size,
    get: (key) => {
      const slot = slotOf(table, key);
      const fate = OUTCOMES[(table.fates[slot] ?? 0) - 1];
      if (fate === undefined) return null;
      const number = (n: number): number => table.numbers[slot * NUMBERS_PER_SLOT + n] ?? 0;
      const written = { fate, value: { high: number(2), low: number(3) }, endsAtS: number(4) };
      return number(5) === 0 ? written : { ...written, version: number(5) - 1 };
    },
    set: (key, { fate, value, endsAtS, version = -1 }) => {
      if (size > (table.mask + 1) * MAX_LOAD_FACTOR) table = grown(table);
      const slot = slotOf(table, key);
      if (table.fates[slot] === 0) size += 1;
      table.fates[slot] = OUTCOMES.indexOf(fate) + 1;
      const offset = slot * NUMBERS_PER_SLOT;
      table.numbers[offset] = key.high;
      table.numbers[offset + 1] = key.low;
      table.numbers[offset + 2] = value.high;
      table.numbers[offset + 3] = value.low;
      table.numbers[offset + 4] = endsAtS;
      table.numbers[offset + 5] = version + 1;
    },
  };
};

/** The size of one journal line. */
export const LINE_BYTES = 22;

export interface JournalLine {
  readonly map: number;
  readonly key: Digest;
  readonly written: LedgerEntry;
}

/**
 * A journal line with this value in place of an outcome holds the entry version for the line before it. Earlier Quorate
 * releases skip such a line.
 */
const VERSION_MARK = 255;

/**
 * Writes one line, or two for an entry with a version.
 * @returns the offset of the next line
 */
export const writeLine = (lines: Buffer, at: number, { map, key, written }: JournalLine): number => {
  lines.writeUInt8(map, at);
  lines.writeUInt8(OUTCOMES.indexOf(written.fate), at + 1);
  lines.writeUInt32LE(key.high, at + 2);
  lines.writeUInt32LE(key.low, at + 6);
  lines.writeUInt32LE(written.value.high, at + 10);
  lines.writeUInt32LE(written.value.low, at + 14);
  lines.writeUInt32LE(written.endsAtS, at + 18);
  const next = at + LINE_BYTES;
  if (written.version === undefined) return next;
  lines.copy(lines, next, at, next);
  lines.writeUInt8(VERSION_MARK, next + 1);
  lines.writeUInt32LE(written.version, next + 18);
  return next + LINE_BYTES;
};

/** Replays journal lines into the ledgers, one ledger per map. Lines with an unknown map or outcome are skipped. */
export const replay = (ledgers: readonly Ledger[], lines: Buffer): void => {
  for (let at = 0; at + LINE_BYTES <= lines.length; at += LINE_BYTES) {
    const number = (n: number): number => lines.readUInt32LE(at + 2 + n * 4);
    const fate = OUTCOMES[lines.readUInt8(at + 1)];
    const ledger = ledgers[lines.readUInt8(at)];
    if (fate === undefined || ledger === undefined) continue;
    const value = { high: number(2), low: number(3) };
    const next = at + LINE_BYTES;
    const hasVersion = next + LINE_BYTES <= lines.length && lines[next + 1] === VERSION_MARK;
    const version = hasVersion ? { version: lines.readUInt32LE(next + 18) } : null;
    ledger.set({ high: number(0), low: number(1) }, { fate, value, endsAtS: number(4), ...version });
  }
};
