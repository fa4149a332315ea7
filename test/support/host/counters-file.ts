/** Writes the counters file that a JVM writes for `jstat`. The test process stands in for the JVM. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';

const HEADER_BYTES = 32;
const ENTRY_BYTES = 20;

const entry = (name: string, value: number | string): Buffer => {
  const at = ENTRY_BYTES + Math.ceil((name.length + 1) / 8) * 8 + 4;
  const bytes = Buffer.alloc(at + (typeof value === 'string' ? value.length + 1 : 8));
  bytes.writeUInt32LE(bytes.length, 0);
  bytes.writeUInt32LE(ENTRY_BYTES, 4);
  bytes.writeUInt32LE(at, 16);
  bytes.write(name, ENTRY_BYTES);
  if (typeof value === 'string') bytes.write(value, at);
  else bytes.writeBigUInt64LE(BigInt(Math.round(value)), at);
  return bytes;
};

/**
 * Keeps the counters file of this process up to date.
 * @param counters returns the counter values, given the elapsed time in ms
 * @returns a function that stops the updates
 */
export const countAs = (counters: (ms: number) => Readonly<Record<string, number | string>>): (() => void) => {
  const folder = `/tmp/hsperfdata_quorate-${process.pid}`;
  const sinceMs = performance.now();
  const write = (): void => {
    const counterEntries = Object.entries(counters(performance.now() - sinceMs));
    const entries = counterEntries.map(([name, value]) => entry(name, value));
    const text = Buffer.concat([Buffer.alloc(HEADER_BYTES), ...entries]);
    writeFileSync(`${folder}/${process.pid}`, text, { flag: 'r+' });
  };
  mkdirSync(folder);
  writeFileSync(`${folder}/${process.pid}`, '');
  write();
  const timer = setInterval(write, 50);
  return () => {
    clearInterval(timer);
    rmSync(folder, { recursive: true });
  };
};
