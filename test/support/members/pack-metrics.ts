import { deflateSync } from 'node:zlib';

const int = (number: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(number);
  return bytes;
};

/**
 * Encodes partition metrics as a member does. A dummy metric with all its fields comes first. Each of `metrics` follows
 * it and omits the fields that it shares with the preceding metric.
 */
export const packMetrics = (metrics: Readonly<Record<string, number>>): Buffer => {
  const words = ['members', 'partitions', ...Object.keys(metrics)].sort();
  const idOf = (word: string): Buffer => int(words.indexOf(word));
  const letters = words.map((word, id) => {
    const text = Buffer.from(word, 'utf16le').swap16();
    return Buffer.concat([int(id), Buffer.from([0, word.length]), text]);
  });
  const named = [Buffer.from([0]), idOf('members'), idOf('partitions'), int(-1), int(-1)];
  // The dummy metric has no unit, no excluded targets, one tag, and a value of type double.
  const others = [Buffer.from([255, 0, 1]), int(0), int(0), Buffer.from([1]), Buffer.alloc(8, 7)];
  const before = Buffer.concat([...named, ...others]);
  const measured = Object.entries(metrics).map(([name, value]) => {
    const long = Buffer.alloc(8);
    long.writeBigInt64BE(BigInt(value));
    // This metric inherits discriminators, unit and targets from the previous one, and has no tags.
    const front = Buffer.concat([Buffer.from([4 + 8 + 16 + 32]), idOf('partitions'), idOf(name)]);
    return Buffer.concat([front, Buffer.from([0, 0]), long]);
  });
  const dictionary = deflateSync(Buffer.concat([int(words.length), ...letters]));
  const body = deflateSync(Buffer.concat([before, ...measured]));
  const count = int(measured.length + 1);
  return Buffer.concat([Buffer.from([0, 1]), int(dictionary.length), dictionary, count, body]);
};
