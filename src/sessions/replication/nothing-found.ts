/** A job that finds nothing to copy reports which maps the cluster has, because the fleets file may name the wrong ones. */
import { type MapSize, otherMapsInUse } from '../../core/model/map-sizes.ts';
import type { CopyCounts } from './copy-entry.ts';
import type { SessionSource } from './ports.ts';

/** The most maps that are reported besides those in the fleets file, which keeps the report small. */
const OTHERS_MAX = 20;

/** Never rejects. @returns `null` if an entry was found, or the maps cannot be listed */
export const mapsIfNothingFound = async (
  source: SessionSource,
  { moved, expired, conflicts }: CopyCounts,
): Promise<readonly MapSize[] | null> => {
  if (moved + expired + conflicts > 0) return null;
  const maps = await source.mapSizes?.();
  if (maps?.ok !== true) return null;
  // The maps in the fleets file are reported as empty, because the copy pass has just found no entry in them. Unlike a
  // size request, that result is available even while a member hangs.
  const named = maps.value.filter(({ isNamed }) => isNamed).map((map) => ({ ...map, size: 0 }));
  return [...named, ...otherMapsInUse(maps.value).slice(0, OTHERS_MAX)];
};
