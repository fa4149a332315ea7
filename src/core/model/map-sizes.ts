/** The maps and queues that a cluster holds, compared with those that the fleets file names. */
import * as v from 'valibot';

export const MapSize = v.object({
  name: v.string(),
  /** The kind of a data structure that is not a map, such as `queue`. */
  kind: v.exactOptional(v.string()),
  /** The number of entries; `null`: the cluster did not answer in time. */
  size: v.nullable(v.number()),
  /** The fleets file names this map in `sessions.maps`. */
  isNamed: v.boolean(),
  /** The fleets file names it in `sessions.discard`. */
  isDiscarded: v.exactOptional(v.literal(true)),
});
export type MapSize = Readonly<v.InferOutput<typeof MapSize>>;

/** The maximum number of maps outside `sessions.maps` that a message lists. */
const LISTED_MAX = 5;

export const describeMapSize = ({ name, size, kind }: Pick<MapSize, 'name' | 'size' | 'kind'>): string =>
  `${kind === undefined ? '' : `${kind} `}"${name}" (${size === null ? 'size unknown' : `${size} ${size === 1 ? 'entry' : 'entries'}`})`;

/** The list may have been cut before, so the rest is not counted. */
const listSizes = (maps: readonly MapSize[]): string =>
  `${maps.slice(0, LISTED_MAX).map(describeMapSize).join(', ')}${maps.length > LISTED_MAX ? ' and others' : ''}`;

export const withDiscarded = (maps: readonly MapSize[], discard: readonly string[]): readonly MapSize[] =>
  maps.map((each) => (!each.isNamed && discard.includes(each.name) ? { ...each, isDiscarded: true } : each));

/** What is not replicated and may hold entries: first what is not discarded, and then the largest. */
export const otherMapsInUse = (maps: readonly MapSize[]): readonly MapSize[] =>
  maps
    .filter(({ isNamed, size }) => !isNamed && size !== 0)
    .toSorted(
      (a, b) => Number(a.isDiscarded ?? false) - Number(b.isDiscarded ?? false) || (b.size ?? 0) - (a.size ?? 0),
    );

/** What may hold entries, and is in neither `sessions.maps` nor `sessions.discard`. It keeps the old group after a failover. */
const unnamedInUse = (maps: readonly MapSize[]): readonly MapSize[] =>
  otherMapsInUse(maps).filter(({ isDiscarded }) => isDiscarded !== true);

export const describeUnnamed = (maps: readonly MapSize[]): string | null => {
  const unnamed = unnamedInUse(maps);
  return unnamed.length === 0
    ? null
    : `data that is in neither sessions.maps nor sessions.discard: ${listSizes(unnamed)}`;
};

export const UNNAMED_REMEDY =
  'Add a name to sessions.discard if its entries may be lost, or to sessions.maps if it is a map that may be copied';

/** Says that the named maps are empty while maps that nobody has named are not, which suggests a wrong name; `null` if that is not the case. */
export const describeWrongMapNames = (maps: readonly MapSize[]): string | null => {
  const named = maps.filter(({ isNamed }) => isNamed);
  const others = unnamedInUse(maps).filter(({ kind }) => kind === undefined);
  if (others.length === 0 || named.some(({ size }) => size !== 0)) return null;
  const names = named.map(({ name }) => `"${name}"`).join(', ');
  return `sessions.maps names only empty maps (${names}), but the cluster also has ${listSizes(others)}`;
};
