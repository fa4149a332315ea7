/** Lists the source cluster's maps for the replication report. */
import { type MapSize, otherMapsInUse, withDiscarded } from '../../core/model/map-sizes.ts';
import type { CopyCounts } from './copy-entry.ts';
import type { SessionCopyJob } from './job.ts';
import type { SessionSource } from './ports.ts';

/** The most maps that are reported besides those in `sessions.maps`, which keeps the report small. */
const OTHERS_MAX = 20;

interface Listing {
  readonly source: SessionSource;
  readonly job: SessionCopyJob;
}

export const hasFoundNothing = ({ moved, expired, conflicts }: CopyCounts): boolean =>
  moved + expired + conflicts === 0;

/** Never rejects. @returns `null` if the maps cannot be listed */
export const listMaps = async ({ source, job }: Listing, counts: CopyCounts): Promise<readonly MapSize[] | null> => {
  const maps = await source.mapSizes?.();
  if (maps?.ok !== true) return null;
  const named = maps.value.filter(({ isNamed }) => isNamed);
  const others = otherMapsInUse(withDiscarded(maps.value, job.discard ?? []));
  // A copy that has found no entry proves the named maps empty. Unlike a size request, it does so while a member hangs.
  return [
    ...(hasFoundNothing(counts) ? named.map((map) => ({ ...map, size: 0 })) : named),
    ...others.slice(0, OTHERS_MAX),
  ];
};
