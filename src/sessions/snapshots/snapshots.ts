/** Determines which snapshots exist, and which can be deleted. Pure. */
import type { SnapshotObject } from '../replication/ports.ts';
import { manifestName } from './manifest.ts';

export interface ListedSnapshot {
  readonly name: string;
  /** The snapshot has its manifest. */
  readonly isWhole: boolean;
  /** The modification time of the snapshot's newest object. */
  readonly modifiedAtMs: number;
  readonly objects: readonly SnapshotObject[];
}

/** A name starts with the time, so that names sort by age, and ends with the invocation that took the snapshot. */
export const snapshotName = (beganAtMs: number, holder: string): string =>
  `${new Date(beganAtMs).toISOString().replaceAll(/[:.]/g, '')}-${holder.slice(0, 8)}`;

/** Matches the objects that belong to a snapshot. Other objects in the bucket are never read or deleted. */
const SNAPSHOT_NAME_PATTERN = /^\d{4}-\d\d-\d\dT\d{9}Z-[\w-]{1,8}\//;

/** Groups the objects into snapshots, newest first. */
export const snapshotsIn = (objects: readonly SnapshotObject[]): readonly ListedSnapshot[] => {
  const snapshotObjects = objects.filter(({ name }) => SNAPSHOT_NAME_PATTERN.test(name));
  const byName = Map.groupBy(snapshotObjects, ({ name }) => name.split('/')[0] ?? '');
  return [...byName]
    .map(([name, all]) => ({
      name,
      isWhole: all.some((each) => each.name === manifestName(name)),
      modifiedAtMs: Math.max(...all.map(({ modifiedAtMs }) => modifiedAtMs)),
      objects: all,
    }))
    .toSorted((a, b) => (a.name < b.name ? 1 : -1));
};

/** Two snapshots are retained, because the newest may turn out to be damaged when it is needed. */
const RETAINED_COUNT = 2;
/**
 * An incomplete snapshot is deleted once its newest object is this old. The time is Lambda's maximum run time, so no
 * invocation can still be writing the snapshot.
 */
const ABANDONED_AFTER_MS = 900_000;

/**
 * @returns the names of the objects to delete, manifests first so that a half-deleted snapshot does not look complete
 */
export const objectsToDelete = (objects: readonly SnapshotObject[], nowMs: number): readonly string[] => {
  const all = snapshotsIn(objects);
  const retained = all.filter(({ isWhole }) => isWhole).slice(0, RETAINED_COUNT);
  const surplus = all.filter(
    (each) => !retained.includes(each) && (each.isWhole || nowMs - each.modifiedAtMs >= ABANDONED_AFTER_MS),
  );
  const names = surplus.flatMap((each) => each.objects.map(({ name }) => name));
  const isManifest = (name: string): boolean => name === manifestName(name.split('/')[0] ?? '');
  return [...names.filter(isManifest), ...names.filter((name) => !isManifest(name))];
};
