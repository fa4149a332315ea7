/**
 * Replicates logouts that happened on the source while no invocation was listening for changes. After such a logout,
 * the copied entry is still on the target but is missing on the source. The copy is removed only if the source cannot
 * have lost the entry in a failure. This file also evicts entries that the target loaded from a shared MapStore at
 * startup and that the source does not have.
 */

import { idOf } from './changes.ts';
import type { EntryCopier } from './copy-entry.ts';
import { digestOf } from './digest.ts';
import type { KeyLocks } from './key-locks.ts';
import type { Ledger } from './ledger.ts';
import { inParallel } from './parallel.ts';
import type { MapPartition } from './partitions.ts';
import type { EntryKey, PageToken, SessionSource, SessionTarget } from './ports.ts';

/** Whether entries that are missing from this partition were removed by a logout, rather than lost. */
export type IsMissingByLogout = (map: number, partition: number) => boolean;

interface SweepContext {
  readonly source: SessionSource;
  readonly target: SessionTarget;
  readonly carrier: EntryCopier;
  readonly locks: KeyLocks;
  readonly ledgers: readonly Ledger[];
}

interface LogoutSweepContext extends SweepContext {
  readonly hasEnded: IsMissingByLogout;
}

/** @returns whether the key could be checked */
type VisitKey = (place: EntryKey) => Promise<boolean>;

const CONCURRENCY = { partitions: 8, keys: 64 };

/**
 * Never rejects.
 * @returns whether every key could be checked
 */
export const replicateMissedLogouts = async (sweep: LogoutSweepContext): Promise<boolean> =>
  await visitTargetKeys(sweep, [...sweep.ledgers.keys()], async (key) => await removeIfLoggedOut(sweep, key));

/**
 * Evicts the entries that the target has loaded from a MapStore and that the source does not have. The MapStore is not
 * changed, so an entry that is still valid is loaded again on use. Never rejects.
 * @returns whether every entry could be checked
 */
export const evictLoadedLeftovers = async (context: SweepContext): Promise<boolean> => {
  const { source, target, carrier, locks, ledgers } = context;
  const maps = [...ledgers.keys()].filter(carrier.loadsEntries);
  return await visitTargetKeys(context, maps, async (place) => {
    const { map, key } = place;
    return await locks.withKey(idOf(place), async () => {
      if (ledgers[map]?.get(digestOf(key))?.fate === 'written') return true;
      const entry = await source.entry(place);
      if (!entry.ok || entry.value !== null) return entry.ok;
      return (await target.evictIf(map, key, (found) => found?.version === 0)).ok;
    });
  });
};

const visitTargetKeys = async (
  { source, target }: SweepContext,
  maps: readonly number[],
  visit: VisitKey,
): Promise<boolean> => {
  const partitions = Array.from({ length: target.partitionCount() }, (_, partition) => partition);
  // A key has the same partition in both clusters only if their partition counts are equal. Otherwise the key's owner
  // on the source is unknown, so no key is checked.
  if (source.partitionCount() !== partitions.length) return true;
  let isComplete = true;
  for (const map of maps) {
    await inParallel(partitions, CONCURRENCY.partitions, async (partition) => {
      isComplete = (await visitPartition(target, { map, partition }, visit)) && isComplete;
    });
  }
  return isComplete;
};

const visitPartition = async (target: SessionTarget, part: MapPartition, visit: VisitKey): Promise<boolean> => {
  let isComplete = true;
  let place: PageToken | null = null;
  do {
    const page = await target.page(part.map, part.partition, place);
    if (!page.ok) return false;
    await inParallel(page.value.keys, CONCURRENCY.keys, async (key) => {
      isComplete = (await visit({ ...part, key })) && isComplete;
    });
    place = page.value.next;
  } while (place !== null);
  return isComplete;
};

const removeIfLoggedOut = async (
  { source, carrier, locks, ledgers, hasEnded }: LogoutSweepContext,
  place: EntryKey,
): Promise<boolean> =>
  await locks.withKey(idOf(place), async () => {
    const { map, partition, key } = place;
    const fate = ledgers[map]?.get(digestOf(key))?.fate;
    if (fate !== 'written' && fate !== 'unsure') return true;
    const entry = await source.entry(place);
    if (!entry.ok) return false;
    // `hasEnded` tells whether a missing entry means a logout. It is called after the read, so that it also notices a
    // change of the partition's owner during the read.
    if (entry.value !== null || !hasEnded(map, partition)) return true;
    return (await carrier.remove(map, key)).ok;
  });
