/** The format of one entry in a part: lengths, times, key, value. Pure. */
import type { Bytes, SessionEntry } from '../replication/ports.ts';

/** Two 32-bit lengths and four 64-bit floating-point times, which can be `Infinity`. */
const HEADER_BYTES = 40;

export const recordBytes = (key: Bytes, { value }: SessionEntry): number => HEADER_BYTES + key.length + value.length;

/**
 * @param readAtMs when the entry's remaining times were measured
 * @returns the offset of the next record
 */
export const writeRecord = (
  into: Buffer,
  at: number,
  record: { readonly key: Bytes; readonly entry: SessionEntry; readonly readAtMs: number },
): number => {
  const { key, entry, readAtMs } = record;
  const { value, ttlMs, maxIdleMs, endsInMs } = entry;
  into.writeUInt32LE(key.length, at);
  into.writeUInt32LE(value.length, at + 4);
  for (const [n, ms] of [readAtMs, ttlMs, maxIdleMs, endsInMs].entries()) {
    into.writeDoubleLE(ms, at + 8 + n * 8);
  }
  key.copy(into, at + HEADER_BYTES);
  value.copy(into, at + HEADER_BYTES + key.length);
  return at + HEADER_BYTES + key.length + value.length;
};

export interface SnapshotEntryRecord {
  readonly key: Bytes;
  /** The entry with its remaining time as of now, which is negative if it has expired. */
  readonly entry: SessionEntry;
  readonly next: number;
}

/** @returns `null` if there is no complete record at this offset */
export const readRecord = (from: Bytes, at: number, nowMs: number): SnapshotEntryRecord | null => {
  if (at + HEADER_BYTES > from.length) return null;
  const keyAt = at + HEADER_BYTES;
  const valueAt = keyAt + from.readUInt32LE(at);
  const next = valueAt + from.readUInt32LE(at + 4);
  if (next > from.length) return null;
  const ms = (n: number): number => from.readDoubleLE(at + 8 + n * 8);
  const ageMs = Math.max(0, nowMs - ms(0));
  const ttlMs = ms(1) === 0 ? 0 : Math.max(1, ms(1) - ageMs);
  const entry = {
    value: from.subarray(valueAt, next),
    ttlMs,
    maxIdleMs: ms(2),
    endsInMs: ms(3) - ageMs,
  };
  return { key: from.subarray(keyAt, valueAt), entry, next };
};
