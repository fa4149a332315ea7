/** Where recordings are stored, and how their segments are named. A bucket and a folder use the same names. */

export interface SegmentWriter {
  /** @throws when the segment was not stored. */
  put(name: string, bytes: Uint8Array): Promise<void>;
}

export interface SegmentReader {
  /** The bucket or folder, for display in messages. */
  readonly location: string;
  /** The names of all segments in one `dayFolder`. @throws StoreUnavailable */
  list(folder: string): Promise<readonly string[]>;
  /** @throws StoreUnavailable */
  get(name: string): Promise<Uint8Array>;
}

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export const DAY_MS = 86_400_000;
/**
 * How long recordings are kept, which is as long as incidents stay in the history. The bucket's lifecycle rule in
 * infra/stack/state.yml repeats this number.
 */
export const RETENTION_DAYS = 90;

export const dayFolder = (fleet: string, atMs: number): string =>
  `${fleet}/${new Date(atMs).toISOString().slice(0, 10)}`;

/** Names sort by time and contain the segment's period, so that a reader downloads only what it needs. */
export const segmentName = (fleet: string, { fromMs, toMs }: Period, unique: string): string =>
  `${dayFolder(fleet, fromMs)}/${Math.floor(fromMs)}-${Math.ceil(toMs)}-${unique}.jsonl.gz`;

const periodOf = (name: string): Period | null => {
  const [, from, to] = /\/(\d+)-(\d+)-\w+\.jsonl\.gz$/.exec(name) ?? [];
  return from === undefined ? null : { fromMs: Number(from), toMs: Number(to) };
};

/**
 * The longest time that one segment can cover. A search for a period's segments starts this much earlier, to find a
 * segment that began before the period and reaches into it.
 */
const SEGMENT_MAX_MS = 600_000;
/**
 * How many segments are downloaded in parallel. An incident has a few dozen segments of some KB each, so the time goes
 * into latency, not transfer.
 */
const READ_AHEAD = 8;

/** The segments that overlap a period, oldest first. @throws StoreUnavailable */
export async function* segmentsIn(
  readers: readonly SegmentReader[],
  fleet: string,
  { fromMs, toMs }: Period,
): AsyncGenerator<Uint8Array> {
  const found: { reader: SegmentReader; name: string; fromMs: number }[] = [];
  const firstDayMs = Math.floor((fromMs - SEGMENT_MAX_MS) / DAY_MS) * DAY_MS;
  for (let dayMs = firstDayMs; dayMs <= toMs; dayMs += DAY_MS) {
    for (const reader of readers) {
      for (const name of await reader.list(dayFolder(fleet, dayMs))) {
        const period = periodOf(name);
        if (period !== null && period.fromMs <= toMs && period.toMs >= fromMs) {
          found.push({ reader, name, fromMs: period.fromMs });
        }
      }
    }
  }
  found.sort((a, b) => a.fromMs - b.fromMs);
  for (let at = 0; at < found.length; at += READ_AHEAD) {
    const batch = found.slice(at, at + READ_AHEAD);
    yield* await Promise.all(batch.map(async ({ reader, name }) => await reader.get(name)));
  }
}
