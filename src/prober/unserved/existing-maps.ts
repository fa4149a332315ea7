/**
 * Finds which of the maps in the fleets file the application has already created. The prober reads only those, because
 * the first request to a map has side effects: to look up the map's split-brain protection, the member makes the map's
 * configuration final and initializes its MapStore (measured on 4.2, 5.0 and 5.7).
 */
import type { Endpoint } from '../attempt.ts';
import { type ClientSettings, type ClusterLayout, openConnection } from '../client/connection.ts';
import { isOpenConnection } from '../client/login.ts';
import { within } from '../within.ts';

/**
 * The minimum interval between two listings of the maps. Listings are rare because each opens a connection, which the
 * member logs.
 */
const RELIST_MS = 60_000;
/** How long to wait for the list of maps, which a member serves from its own memory. */
const DEADLINE_MS = 3_000;
/**
 * How long a round waits for its listing. Lambda freezes the prober after the round, so a listing that is still running
 * then ends only if the next round follows within its deadline. A healthy member accepts a client within 100 ms
 * (client/connection.ts), and the controller allows a round 1.5 s beyond the probe deadline (aws/lambda/lambda-prober.ts).
 */
const WAIT_MS = 500;

/** Returns the maps that are known to exist, after a new listing if some are missing and one is due. Never rejects. */
export type ExistingMaps = (member: Endpoint, layout: ClusterLayout) => Promise<readonly string[]>;

export const createExistingMaps = (settings: ClientSettings, named: readonly string[]): ExistingMaps => {
  let cluster = { found: new Set<string>(), listedAtMs: -Infinity };
  let uuids: ReadonlySet<string> = new Set();

  // The listing uses its own connection. An oversized response closes the connection, which must not happen to the one
  // that the health probes use.
  const list = async (member: Endpoint, found: Set<string>): Promise<void> => {
    const connection = await openConnection(settings, member);
    if (!isOpenConnection(connection)) return;
    const maps = await within(connection.maps(), DEADLINE_MS);
    connection.close();
    if (maps === 'late') return;
    for (const map of named) if (maps.includes(map)) found.add(map);
  };
  return async (member, { members }) => {
    const isNewCluster = !members.some(({ uuid }) => uuids.has(uuid));
    if (isNewCluster) cluster = { found: new Set(), listedAtMs: -Infinity };
    uuids = new Set(members.map(({ uuid }) => uuid));
    const { found, listedAtMs } = cluster;
    if (named.some((map) => !found.has(map)) && performance.now() - listedAtMs >= RELIST_MS) {
      cluster.listedAtMs = performance.now();
      await within(list(member, found), WAIT_MS);
    }
    return [...found];
  };
};
