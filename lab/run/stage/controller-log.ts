/** Follows the controller's log, which has one line per tick. */
import { open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import * as v from 'valibot';

/** The part of a tick's log line that the lab reads. */
export interface TickLine {
  readonly atMs: number;
  readonly sentence: string;
  /** The cluster condition that the controller reported, such as `Quorate` or `Degraded`. */
  readonly cluster: string;
  /** The ids of unhealthy instances, whether or not their tolerance has ended. */
  readonly suspects: readonly string[];
}

const POLL_EVERY_MS = 100;

/**
 * Calls `onTick` for each tick in the log. Returns a function that stops following the log, and resolves when all of it
 * has been read.
 */
export const followTicks = (file: string, onTick: (tick: TickLine) => void): (() => Promise<void>) => {
  const stopping = new AbortController();
  const following = follow(file, stopping.signal, (line) => {
    const tick = tickOf(line);
    if (tick !== null) onTick(tick);
  });
  return async () => {
    stopping.abort();
    await following;
  };
};

const follow = async (file: string, stop: AbortSignal, onLine: (line: string) => void): Promise<void> => {
  let offset = 0;
  let rest = '';
  for (let last = false; !last; ) {
    last = stop.aborted;
    const text = await readFrom(file, offset);
    offset += Buffer.byteLength(text);
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) onLine(line);
    await sleep(POLL_EVERY_MS, undefined, { signal: stop }).catch(() => {});
  }
};

/** Returns an empty string while the file does not exist, because the function has not logged anything yet. */
const readFrom = async (file: string, offset: number): Promise<string> => {
  const handle = await open(file).catch(() => null);
  if (handle === null) return '';
  try {
    const { size } = await handle.stat();
    if (size <= offset) return '';
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(size - offset), 0, size - offset, offset);
    return buffer.subarray(0, bytesRead).toString();
  } finally {
    await handle.close();
  }
};

const logLine = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    message: v.string(),
    timestamp: v.pipe(v.string(), v.isoTimestamp()),
    cluster: v.string(),
    suspects: v.array(v.string()),
  }),
);

/** `null` for lines that do not describe a tick. */
const tickOf = (line: string): TickLine | null => {
  const parsed = v.safeParse(logLine, line);
  if (!parsed.success) return null;
  const { message, timestamp, cluster, suspects } = parsed.output;
  return { atMs: Date.parse(timestamp), sentence: message, cluster, suspects };
};
