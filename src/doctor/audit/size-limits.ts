/**
 * Judges the size limits of maps. When a member leaves, the others take over its entries, and evict those above their
 * own limit: on real members, 2,040 entries fell to 1,669 after one of three had left gracefully.
 */
import type { Fleet } from '../../config/fleet.ts';
import type { HostFacts, MapFacts } from './facts.ts';
import { entryFor, sessionMaps } from './maps.ts';
import { listed } from './part.ts';

/** The maps with a size limit that may hold sessions. */
export const limitedMaps = (host: HostFacts, { sessions }: Fleet): readonly MapFacts[] =>
  sessionMaps(host, sessions).filter(({ sizeLimit }) => sizeLimit !== undefined);

/** The names that the frameworks of docs/frameworks.md give their session maps. */
const SESSION_NAME = /session|TicketsCache/i;
const USUAL_NAMES = ['sessions', 'spring:session:sessions', 'vertx-web.sessions'];

/**
 * The maps of the fleets file, else those named like sessions, else the configurations that such a name would get. A size
 * limit is right for a cache, and a fleet without a standby cannot name its session maps, so not every map counts.
 */
const likelySessionMaps = (host: HostFacts, { sessions }: Fleet): readonly MapFacts[] => {
  const maps = sessionMaps(host, sessions);
  if (sessions !== null) return maps;
  const named = maps.filter(({ name }) => SESSION_NAME.test(name));
  return named.length > 0 ? named : USUAL_NAMES.flatMap((name) => entryFor(name, maps) ?? []);
};

/** These policies allow the cluster the same number of entries at any size. The last two are those of 2.x. */
const CLUSTER_WIDE = ['PER_PARTITION', 'CLUSTER_WIDE_MAP_SIZE', 'PARTITIONS_WIDE_MAP_SIZE'];

const policyOf = ({ sizeLimit }: MapFacts, { member }: Fleet): string | null => {
  const policy = sizeLimit?.policy ?? null;
  if (policy !== 'default') return policy;
  return member.version === '2.x' ? 'cluster_wide_map_size' : 'PER_NODE';
};

const mapsAtRisk = (host: HostFacts, fleet: Fleet): readonly MapFacts[] =>
  likelySessionMaps(host, fleet).filter(
    (map) => map.sizeLimit?.isStored === false && !CLUSTER_WIDE.includes(policyOf(map, fleet)?.toUpperCase() ?? ''),
  );

const hasPlaceholder = ({ sizeLimit }: MapFacts): boolean => sizeLimit?.policy === null || sizeLimit?.size === null;

/** The session maps whose capacity falls when a member leaves. */
export const shrinkingMaps = (host: HostFacts, fleet: Fleet): readonly MapFacts[] =>
  mapsAtRisk(host, fleet).filter((map) => !hasPlaceholder(map));

export const hasUnreadSizeLimit = (host: HostFacts, fleet: Fleet): boolean =>
  mapsAtRisk(host, fleet).some(hasPlaceholder);

export const describeSizeLimits = (maps: readonly MapFacts[], fleet: Fleet): string => {
  const describe = (map: MapFacts): string =>
    `${map.name} (${hasPlaceholder(map) ? 'a placeholder' : `${policyOf(map, fleet)} ${map.sizeLimit?.size}`})`;
  return `a size limit is set for ${listed([...new Set(maps.map(describe))])}`;
};
