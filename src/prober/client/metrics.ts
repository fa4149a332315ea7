/**
 * Decodes the metrics that a member collects every five seconds, in its format for Management Center: a dictionary,
 * then metrics that omit the fields they share with the previous metric. Both parts are deflated, and all numbers are
 * big-endian.
 */
import { inflateSync } from 'node:zlib';

/**
 * The limit on the decompressed size of the metrics. A member with 1,000 maps produces 2 MB, so anything above the
 * limit is not plausible.
 */
const BYTES_MAX = 8 * 1024 * 1024;
const VERSION = 1;

const inflated = (bytes: Buffer): Buffer => inflateSync(bytes, { maxOutputLength: BYTES_MAX });

interface Metric {
  readonly name: string;
  /** What was measured, such as a map's name. Empty for a member-level metric. */
  readonly subject: string;
  readonly value: number;
}

/** @returns a member-level metric, or `null` if there is none of that name or the bytes have another format. */
export const metricIn = (packed: Buffer, prefix: string, name: string): number | null =>
  metricsNamed(packed, prefix, [name])?.[0]?.value ?? null;

/** @returns all metrics with one of these names, or `null` if the bytes have another format. */
export const metricsNamed = (packed: Buffer, prefix: string, names: readonly string[]): readonly Metric[] | null => {
  try {
    if (packed.readUInt16BE(0) !== VERSION) return null;
    const middle = 6 + packed.readUInt32BE(2);
    const words = wordsIn(inflated(packed.subarray(6, middle)));
    const count = packed.readUInt32BE(middle);
    return select(inflated(packed.subarray(middle + 4)), count, words, { prefix, names });
  } catch (error) {
    // The error comes from zlib, or from a truncated buffer.
    if (error instanceof RangeError || (error instanceof Error && 'code' in error)) return null;
    throw error;
  }
};

/** The dictionary is sorted, and each word omits the prefix that it shares with the previous word. */
const wordsIn = (bytes: Buffer): readonly string[] => {
  const words: string[] = [];
  let last = '';
  let at = 4;
  for (let left = bytes.readUInt32BE(0); left > 0; left -= 1) {
    const shared = bytes.readUInt8(at + 4);
    const end = at + 6 + 2 * bytes.readUInt8(at + 5);
    const letters = Buffer.from(bytes.subarray(at + 6, end)).swap16();
    last = last.slice(0, shared) + letters.toString('utf16le');
    words[bytes.readUInt32BE(at)] = last;
    at = end;
  }
  return words;
};

/**
 * Each metric starts with a bit mask. A set bit means that a field is omitted because it equals that of the previous
 * metric.
 */
const BITS = { prefix: 1, name: 2, subjectKind: 4, subject: 8, unit: 16, targets: 32, tags: 64 };
const DOUBLE = 1;

const select = (
  bytes: Buffer,
  count: number,
  words: readonly string[],
  wanted: { readonly prefix: string; readonly names: readonly string[] },
): readonly Metric[] => {
  const found: Metric[] = [];
  let [at, same, tags] = [0, 0, 0];
  let [prefix, name, subject] = ['', '', ''];
  const word = (bit: number, previous: string): string => {
    if ((same & bit) !== 0) return previous;
    at += 4;
    return words[bytes.readInt32BE(at - 4)] ?? '';
  };
  const byte = (bit: number, previous: number): number => ((same & bit) === 0 ? bytes.readUInt8(at++) : previous);
  for (let left = count; left > 0; left -= 1) {
    same = bytes.readUInt8(at++);
    prefix = word(BITS.prefix, prefix);
    name = word(BITS.name, name);
    word(BITS.subjectKind, '');
    subject = word(BITS.subject, subject);
    byte(BITS.unit, 0);
    byte(BITS.targets, 0);
    tags = byte(BITS.tags, tags);
    at += 8 * tags;
    if (prefix === wanted.prefix && wanted.names.includes(name)) {
      const value = bytes.readUInt8(at) === DOUBLE ? bytes.readDoubleBE(at + 1) : Number(bytes.readBigInt64BE(at + 1));
      found.push({ name, subject, value });
    }
    at += 9;
  }
  return found;
};
