/**
 * Replicates logouts for which no event named the key: those by `IMap.clear()`, and those while no invocation was
 * listening for changes. After such a logout, the copied entry is still on the target but is missing on the source. The
 * copy is removed only if the source cannot have lost the entry in a failure. This file also evicts entries that the
 * target loaded from a shared MapStore at startup and that the source does not have.
 */

import type { ByteBudget } from './byte-budget.ts';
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
  /** The budget of the passes, which knows the sizes of the entries. */
  readonly budget: ByteBudget;
  /** Aborted when the invocation stops. */
  readonly stopped: AbortSignal;
}

interface LogoutSweepContext extends SweepContext {
  readonly hasEnded: IsMissingByLogout;
}

/** @returns whether the key could be checked */
type VisitKey = (place: EntryKey) => Promise<boolean>;

const CONCURRENCY = 8;

/**
 * Checks one partition that has just been read. Never rejects.
 * @param found the ids of the entries that the read found on the source, which need no check
 * @returns whether every key could be checked
 */
export const replicateMissedLogouts = async (
  sweep: LogoutSweepContext,
  part: MapPartition,
  found: ReadonlySet<string>,
): Promise<boolean> =>
  await visitTargetKeys(
    sweep,
    part,
    async (place) => found.has(idOf(place)) || (await removeIfLoggedOut(sweep, place)),
  );

/**
 * Evicts the entries that the target has loaded from a MapStore and that the source does not have. The MapStore is not
 * changed, so an entry that is still valid is loaded again on use. Never rejects.
 * @returns whether every entry could be checked
 */
export const evictLoadedLeftovers = async (context: SweepContext, maps: ReadonlySet<number>): Promise<boolean> => {
  const { source, target, locks, ledgers } = context;
  const evictIfLeftOver: VisitKey = async (place) =>
    await locks.withKey(idOf(place), async () => {
      const { map, key } = place;
      if (ledgers[map]?.get(digestOf(key))?.fate === 'written') return true;
      const entry = await source.entry(place);
      if (!entry.ok || entry.value !== null) return entry.ok;
      return (await target.evictIf(map, key, (found) => found?.version === 0)).ok;
    });
  const parts = [...maps].flatMap((map) =>
    Array.from({ length: target.partitionCount() }, (_, partition) => ({ map, partition })),
  );
  let isComplete = true;
  await inParallel(parts, CONCURRENCY, async (part) => {
    isComplete = (await visitTargetKeys(context, part, evictIfLeftOver)) && isComplete;
  });
  return isComplete;
};

const visitTargetKeys = async (
  { source, target, budget, stopped }: SweepContext,
  part: MapPartition,
  visit: VisitKey,
): Promise<boolean> => {
  // A key has the same partition in both clusters only if their partition counts are equal. Otherwise the key's owner
  // on the source is unknown, so no key is checked.
  if (source.partitionCount() !== target.partitionCount()) return true;
  let isComplete = true;
  let place: PageToken | null = null;
  do {
    const page = await target.page(part.map, part.partition, place);
    if (!page.ok || stopped.aborted) return false;
    await budget.forEach(part.map, page.value.keys, async (key) => {
      isComplete = (await visit({ ...part, key })) && isComplete;
      return 0;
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
