/**
 * Finds which of the named maps the application has created. Only those maps are read: to look up a map's split-brain
 * protection, a member fixes the map's configuration and initializes its MapStore, unless an earlier request has done
 * so (measured on 4.2, 5.0 and 5.7).
 */
import type { Endpoint } from '../attempt.ts';
import { type ClientSettings, type ClusterLayout, isOpenConnection, openConnection } from '../client/connection.ts';
import { within } from '../within.ts';

/** Each listing opens a connection, which the member logs. */
const RELIST_MS = 60_000;
/** A member lists its maps from its own memory. */
const DEADLINE_MS = 3_000;

/** Returns the maps that are known to exist. A listing runs in the background, and counts from the next call on. */
export type ExistingMaps = (member: Endpoint, layout: ClusterLayout) => readonly string[];

export const createExistingMaps = (settings: ClientSettings, named: readonly string[]): ExistingMaps => {
  let cluster = { found: new Set<string>(), listedAtMs: -Infinity };
  let uuids: ReadonlySet<string> = new Set();

  // An oversized list closes its connection, so the listing must not use the connection that the member's health
  // depends on.
  const list = async (member: Endpoint, found: Set<string>): Promise<void> => {
    const connection = await openConnection(settings, member);
    if (!isOpenConnection(connection)) return;
    const maps = await within(connection.maps(), DEADLINE_MS);
    connection.close();
    if (maps === 'late') return;
    for (const map of named) if (maps.includes(map)) found.add(map);
  };
  return (member, { members }) => {
    const isNewCluster = !members.some(({ uuid }) => uuids.has(uuid));
    if (isNewCluster) cluster = { found: new Set(), listedAtMs: -Infinity };
    uuids = new Set(members.map(({ uuid }) => uuid));
    const { found, listedAtMs } = cluster;
    if (named.some((map) => !found.has(map)) && performance.now() - listedAtMs >= RELIST_MS) {
      cluster.listedAtMs = performance.now();
      void list(member, found);
    }
    return [...found];
  };
};
