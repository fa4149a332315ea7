/** Replicates changes from the source as their events arrive. */

import { type ChangeQueue, idOf, type PendingChange } from './changes.ts';
import type { EntryCopier } from './copy-entry.ts';
import type { KeyLocks } from './key-locks.ts';
import { inParallel } from './parallel.ts';
import type { SessionSource } from './ports.ts';

export interface ChangeReplicationContext {
  readonly source: SessionSource;
  readonly carrier: EntryCopier;
  readonly locks: KeyLocks;
  readonly changes: ChangeQueue;
}

const CONCURRENCY = 64;

/** A removal can be replicated at once. A put needs its partition to be readable. */
export const readyWith =
  (source: Pick<SessionSource, 'readerOf'>) =>
  ({ wasRemoved, wasPut, partition }: PendingChange): boolean =>
    wasRemoved || (wasPut && source.readerOf(partition) !== null);

/**
 * Replicates the changes that are ready now. Never rejects.
 * @returns whether any change was completed
 */
export const replicateReadyChanges = async (context: ChangeReplicationContext): Promise<boolean> => {
  const taken = context.changes.take(CONCURRENCY, readyWith(context.source));
  let hasProgressed = false;
  await inParallel(taken, CONCURRENCY, async (changed) => {
    const remaining = await context.locks.withKey(idOf(changed), async () => await replicateChange(context, changed));
    if (remaining === null) {
      hasProgressed = true;
      context.changes.settle(changed);
    } else {
      context.changes.putBack(changed, remaining);
    }
  });
  return hasProgressed;
};

type RemainingChange = Pick<PendingChange, 'wasRemoved' | 'wasPut'>;

/** @returns the part of the change that remains to be replicated, or `null` if it is complete */
const replicateChange = async (
  { source, carrier }: ChangeReplicationContext,
  changed: PendingChange,
): Promise<RemainingChange | null> => {
  const { map, key, wasPut } = changed;
  if (changed.wasRemoved) {
    const removed = await carrier.remove(map, key);
    if (!removed.ok) return changed;
  }
  if (!wasPut) return null;
  const remaining = { wasRemoved: false, wasPut };
  if (source.readerOf(changed.partition) === null) return remaining;
  const entry = await source.entry(changed);
  if (!entry.ok) return remaining;
  if (entry.value === null) return null;
  const put = await carrier.put(map, key, entry.value, true);
  return put.ok ? null : remaining;
};
