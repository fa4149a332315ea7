/** One pass reads partitions page by page and copies their entries. Only entries in flight are held in memory. */

import { idOf } from './changes.ts';
import type { Carrier } from './copy-entry.ts';
import type { KeyLocks } from './key-locks.ts';
import { inParallel } from './parallel.ts';
import type { Part, ReadFrom } from './partitions.ts';
import type { Bytes, Entry, PagePlace, Source } from './ports.ts';
import type { Rate } from './rate.ts';

export interface Passing {
  readonly source: Source;
  readonly carrier: Carrier;
  readonly locks: KeyLocks;
  readonly rate: Rate;
  /** `true`: this invocation may write. `false`: it has lost the row permanently. */
  readonly mayWrite: () => Promise<boolean>;
  /** Called for every copied entry. The read-back sample is drawn from these entries. */
  readonly saw: (map: number, key: Bytes, entry: Entry) => void;
  readonly carried: (part: Part, from: ReadFrom, entries: number) => void;
  readonly failed: (part: Part, error: string) => void;
}

/**
 * Concurrent requests share one network write, which accounts for most of the CPU time, and wait together for one
 * journal item. A page has 200 keys.
 */
const WIDTH = { partitions: 8, keys: 200 };

/** Never rejects. */
export const pass = async (passing: Passing, parts: readonly Part[]): Promise<void> =>
  await inParallel(parts, WIDTH.partitions, async (part) => {
    await carryPart(passing, part);
    passing.source.leave?.(part.map, part.partition);
  });

const carryPart = async (passing: Passing, part: Part): Promise<void> => {
  const { source, rate } = passing;
  const { map, partition } = part;
  const reader = source.readerOf(partition);
  const owner = source.ownerOf(partition);
  if (reader === null || owner === null) return;
  let entries = 0;
  let place: PagePlace | null = null;
  do {
    if (!(await passing.mayWrite())) return;
    const page = await source.page(map, partition, place);
    if (!page.ok) return passing.failed(part, page.error);
    await rate.take(page.value.keys.length);
    const error = await carryKeys(passing, part, page.value.keys);
    if (error !== null) return passing.failed(part, error);
    entries += page.value.keys.length;
    place = page.value.next;
  } while (place !== null);
  // Records the connection that was used. If another connection serves the partition by now, it is read again.
  passing.carried(part, { reader, owner }, entries);
};

/** @returns the first error, after which the rest of the page is skipped, or `null` on success */
const carryKeys = async (passing: Passing, part: Part, keys: readonly Bytes[]): Promise<string | null> => {
  const { source, carrier, locks, saw } = passing;
  let error: string | null = null;
  await inParallel(keys, WIDTH.keys, async (key) => {
    if (error !== null) return;
    const place = { ...part, key };
    await locks.withKey(idOf(place), async () => {
      const entry = await source.entry(place);
      if (!entry.ok) {
        error ??= entry.error;
        return;
      }
      if (entry.value === null) return;
      const done = await carrier.put(part.map, key, entry.value, false);
      if (done.ok) saw(part.map, key, entry.value);
      else error ??= done.error;
    });
  });
  return error;
};
