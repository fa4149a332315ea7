/** Replicates changes from the source as their events arrive. */

import { type Changed, type Changes, idOf } from './changes.ts';
import type { Carrier } from './copy-entry.ts';
import type { KeyLocks } from './key-locks.ts';
import { inParallel } from './parallel.ts';
import type { Source } from './ports.ts';

export interface Following {
  readonly source: Source;
  readonly carrier: Carrier;
  readonly locks: KeyLocks;
  readonly changes: Changes;
}

const WIDTH = 64;

/** A removal can be replicated at once. A put needs its partition to be readable. */
export const readyWith =
  (source: Pick<Source, 'readerOf'>) =>
  ({ wasRemoved, wasPut, partition }: Changed): boolean =>
    wasRemoved || (wasPut && source.readerOf(partition) !== null);

/**
 * Replicates the changes that are ready now. Never rejects.
 * @returns whether any change was completed
 */
export const follow = async (following: Following): Promise<boolean> => {
  const taken = following.changes.take(WIDTH, readyWith(following.source));
  let isAny = false;
  await inParallel(taken, WIDTH, async (changed) => {
    const left = await following.locks.withKey(idOf(changed), async () => await carryChange(following, changed));
    if (left === null) {
      isAny = true;
      following.changes.settle(changed);
    } else {
      following.changes.putBack(changed, left);
    }
  });
  return isAny;
};

type Left = Pick<Changed, 'wasRemoved' | 'wasPut'>;

/** @returns the part of the change that remains to be replicated, or `null` if it is complete */
const carryChange = async ({ source, carrier }: Following, changed: Changed): Promise<Left | null> => {
  const { map, key, wasPut } = changed;
  if (changed.wasRemoved) {
    const removed = await carrier.remove(map, key);
    if (!removed.ok) return changed;
  }
  if (!wasPut) return null;
  const left = { wasRemoved: false, wasPut };
  if (source.readerOf(changed.partition) === null) return left;
  const entry = await source.entry(changed);
  if (!entry.ok) return left;
  if (entry.value === null) return null;
  const put = await carrier.put(map, key, entry.value, true);
  return put.ok ? null : left;
};
