/** Which generations exist, and which can be deleted. Pure. */
import type { VaultObject } from '../replication/ports.ts';
import { manifestName } from './manifest.ts';

export interface Generation {
  readonly name: string;
  /** It has its manifest. */
  readonly isWhole: boolean;
  /** Of its newest object. */
  readonly modifiedAtMs: number;
  readonly objects: readonly VaultObject[];
}

/** Starts with the time, so that names sort by age; ends with the invocation that took it. */
export const generationName = (beganAtMs: number, holder: string): string =>
  `${new Date(beganAtMs).toISOString().replaceAll(/[:.]/g, '')}-${holder.slice(0, 8)}`;

/** Other objects in the bucket are left alone. */
const OURS = /^\d{4}-\d\d-\d\dT\d{9}Z-[\w-]{1,8}\//;

/** Newest first. */
export const generationsIn = (objects: readonly VaultObject[]): readonly Generation[] => {
  const own = objects.filter(({ name }) => OURS.test(name));
  const byName = Map.groupBy(own, ({ name }) => name.split('/')[0] ?? '');
  return [...byName]
    .map(([name, all]) => ({
      name,
      isWhole: all.some((each) => each.name === manifestName(name)),
      modifiedAtMs: Math.max(...all.map(({ modifiedAtMs }) => modifiedAtMs)),
      objects: all,
    }))
    .toSorted((a, b) => (a.name < b.name ? 1 : -1));
};

/** Two, because the newest may turn out damaged when it is needed. */
const KEPT = 2;
/** Lambda's longest run: after it no function can be writing the generation any more. */
const HALF_WRITTEN_MS = 900_000;

/** @returns names of objects, manifests first: a half-deleted generation must not look complete */
export const surplusOf = (objects: readonly VaultObject[], nowMs: number): readonly string[] => {
  const all = generationsIn(objects);
  const kept = all.filter(({ isWhole }) => isWhole).slice(0, KEPT);
  const surplus = all.filter(
    (each) => !kept.includes(each) && (each.isWhole || nowMs - each.modifiedAtMs >= HALF_WRITTEN_MS),
  );
  const names = surplus.flatMap((each) => each.objects.map(({ name }) => name));
  const isManifest = (name: string): boolean => name === manifestName(name.split('/')[0] ?? '');
  return [...names.filter(isManifest), ...names.filter((name) => !isManifest(name))];
};
