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

/** @returns a member-level metric, or `null` if there is none of that name or the bytes have another format. */
export const metricIn = (packed: Buffer, prefix: string, name: string): number | null => {
  try {
    if (packed.readUInt16BE(0) !== VERSION) return null;
    const middle = 6 + packed.readUInt32BE(2);
    const words = wordsIn(inflated(packed.subarray(6, middle)));
    const wanted = { prefix: words.indexOf(prefix), name: words.indexOf(name) };
    const count = packed.readUInt32BE(middle);
    return find(inflated(packed.subarray(middle + 4)), count, wanted);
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
 * metric. `REST` lists the fields that this decoder skips, as pairs of the field's bit and its size in bytes.
 */
const PREFIX = 1;
const NAME = 2;
const TAGS = 64;
const REST = [
  [4, 4],
  [8, 4],
  [16, 1],
  [32, 1],
] as const;
const DOUBLE = 1;

const find = (
  bytes: Buffer,
  count: number,
  wanted: { readonly prefix: number; readonly name: number },
): number | null => {
  let [at, prefix, name, tags] = [0, -1, -1, 0];
  for (let left = count; left > 0; left -= 1) {
    const same = bytes.readUInt8(at);
    at += 1;
    if ((same & PREFIX) === 0) {
      prefix = bytes.readInt32BE(at);
      at += 4;
    }
    if ((same & NAME) === 0) {
      name = bytes.readInt32BE(at);
      at += 4;
    }
    for (const [bit, length] of REST) at += (same & bit) === 0 ? length : 0;
    if ((same & TAGS) === 0) {
      tags = bytes.readUInt8(at);
      at += 1;
    }
    at += 8 * tags;
    if (prefix === wanted.prefix && name === wanted.name) {
      return bytes.readUInt8(at) === DOUBLE ? bytes.readDoubleBE(at + 1) : Number(bytes.readBigInt64BE(at + 1));
    }
    at += 9;
  }
  return null;
};
