/**
 * Replicates logouts that happened on the source while no invocation was listening. Such an entry was copied and is
 * still on the target, but is missing on the source. That counts as a logout only where the entry cannot have been
 * lost. The same can happen to an entry that the target loaded from a shared MapStore at startup.
 */

import { idOf } from './changes.ts';
import type { Carrier } from './copy-entry.ts';
import { digestOf } from './digest.ts';
import type { KeyLocks } from './key-locks.ts';
import type { Ledger } from './ledger.ts';
import { inParallel } from './parallel.ts';
import type { Part } from './partitions.ts';
import type { PagePlace, Place, Source, Target } from './ports.ts';

/** Whether entries that are missing from this partition were removed by a logout, rather than lost. */
export type WasEnded = (map: number, partition: number) => boolean;

interface Sides {
  readonly source: Source;
  readonly target: Target;
  readonly carrier: Carrier;
  readonly locks: KeyLocks;
  readonly ledgers: readonly Ledger[];
}

interface Ending extends Sides {
  readonly hasEnded: WasEnded;
}

/** @returns whether the key could be checked */
type Visit = (place: Place) => Promise<boolean>;

const WIDTH = { partitions: 8, keys: 64 };

/**
 * Never rejects.
 * @returns whether every key could be checked
 */
export const carryMissedLogOuts = async (ending: Ending): Promise<boolean> =>
  await visitTargetKeys(ending, [...ending.ledgers.keys()], async (key) => await endKey(ending, key));

/**
 * Evicts the entries that the target has loaded from a MapStore and that the source does not have. The MapStore is not
 * changed, so an entry that is still valid is loaded again on use. Never rejects.
 * @returns whether every entry could be checked
 */
export const evictLoadedLeftovers = async (sides: Sides): Promise<boolean> => {
  const { source, target, carrier, locks, ledgers } = sides;
  const maps = [...ledgers.keys()].filter(carrier.loadsEntries);
  return await visitTargetKeys(sides, maps, async (place) => {
    const { map, key } = place;
    return await locks.withKey(idOf(place), async () => {
      if (ledgers[map]?.get(digestOf(key))?.fate === 'written') return true;
      const entry = await source.entry(place);
      if (!entry.ok || entry.value !== null) return entry.ok;
      return (await target.evictIf(map, key, (found) => found?.version === 0)).ok;
    });
  });
};

const visitTargetKeys = async ({ source, target }: Sides, maps: readonly number[], visit: Visit): Promise<boolean> => {
  const partitions = Array.from({ length: target.partitionCount() }, (_, partition) => partition);
  // With equal partition counts, a key has the same partition in both clusters. Otherwise its owner is unknown.
  if (source.partitionCount() !== partitions.length) return true;
  let isAll = true;
  for (const map of maps) {
    await inParallel(partitions, WIDTH.partitions, async (partition) => {
      isAll = (await visitPartition(target, { map, partition }, visit)) && isAll;
    });
  }
  return isAll;
};

const visitPartition = async (target: Target, part: Part, visit: Visit): Promise<boolean> => {
  let isAll = true;
  let place: PagePlace | null = null;
  do {
    const page = await target.page(part.map, part.partition, place);
    if (!page.ok) return false;
    await inParallel(page.value.keys, WIDTH.keys, async (key) => {
      isAll = (await visit({ ...part, key })) && isAll;
    });
    place = page.value.next;
  } while (place !== null);
  return isAll;
};

const endKey = async ({ source, carrier, locks, ledgers, hasEnded }: Ending, place: Place): Promise<boolean> =>
  await locks.withKey(idOf(place), async () => {
    const { map, partition, key } = place;
    const fate = ledgers[map]?.get(digestOf(key))?.fate;
    if (fate !== 'written' && fate !== 'unsure') return true;
    const entry = await source.entry(place);
    if (!entry.ok) return false;
    // `hasEnded` is checked after the read, to be sure that it held during the read.
    if (entry.value !== null || !hasEnded(map, partition)) return true;
    return (await carrier.remove(map, key)).ok;
  });
