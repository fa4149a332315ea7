/**
 * The canaries test only the data partitions that the group's own members own. These pure functions divide the
 * remaining data into portions, each of which is tested separately.
 */
import * as v from 'valibot';
import type { UnservedData } from '../../core/model/observed/probes.ts';
import type { ClusterLayout } from '../client/connection.ts';
import { Host, MEMBERS_MAX } from '../evaluate/responses.ts';

/** Data that is served or unserved as a whole. */
export interface Portion {
  /** Stays the same from round to round. */
  readonly key: string;
  /** What it means if the portion's reads fail. */
  readonly cause: UnservedData['cause'];
  readonly names: readonly string[];
  readonly share: number;
  /** The map to read, and the partitions to read it on. */
  readonly map: string;
  readonly partitions: readonly number[];
}

/** How member lists name the group's members. */
export interface GroupNames {
  readonly hosts: ReadonlySet<string>;
  readonly uuids: ReadonlySet<string>;
}

/**
 * Returns one portion for each owner outside the group, and one for the data partitions without an owner. A member
 * pushes no partition table while a partition has no owner (measured on 4.2 and 5.7). A partition is therefore taken to
 * have no owner when its last known owner has left the member list.
 */
export const uncoveredPartitions = (
  { members, owners, partitionCount }: ClusterLayout,
  group: GroupNames,
  canaryMap: string,
): readonly Portion[] => {
  const hosts = new Map(members.map(({ uuid, address }) => [uuid, hostOf(address)]));
  const all = Array.from({ length: partitionCount }, (_, partition) => partition);
  const byOwner = Map.groupBy(all, (partition) => {
    const uuid = owners.get(partition);
    return uuid !== undefined && hosts.has(uuid) ? uuid : null;
  });
  return [...byOwner].flatMap(([uuid, partitions]): readonly Portion[] => {
    const data = { share: partitions.length / partitionCount, map: canaryMap, partitions };
    if (uuid === null) return [{ ...data, key: 'no owner', cause: 'noOwner', names: [] }];
    const host = hosts.get(uuid) ?? '';
    if (group.uuids.has(uuid) || group.hosts.has(host)) return [];
    const names = [v.is(Host, host) ? host : uuid];
    return [{ ...data, key: `owner ${uuid}`, cause: 'outsideOwner', names }];
  });
};

const hostOf = (address: string): string => address.slice(1, address.lastIndexOf(']'));

/**
 * Returns the portion that tests whether split-brain protection refuses a map. The owner of each data partition decides
 * that from its own member list. The map is therefore read on the partitions that the connected member owns, or on any
 * partition if it owns none.
 */
export const mapPortion = (
  { owners }: ClusterLayout,
  memberUuid: string,
  { map, name }: { readonly map: string; readonly name: string },
): Portion => {
  const own = [...owners].flatMap(([partition, uuid]) => (uuid === memberUuid ? [partition] : []));
  const partitions = own.length > 0 ? own : [...owners.keys()];
  return { key: `map ${map}`, cause: 'refused', names: [name], share: 1, map, partitions };
};

/**
 * Combines the unserved portions into one result. Their shares of the data are added, and the cause is that of the
 * largest portion.
 */
export const sumOf = (unserved: readonly Portion[]): UnservedData | undefined => {
  const [largest] = unserved.toSorted((a, b) => b.share - a.share);
  if (largest === undefined) return undefined;
  const { cause } = largest;
  const total = unserved.reduce((sum, { share }) => sum + share, 0);
  const names = new Set(unserved.flatMap((each) => (each.cause === cause ? each.names : [])));
  return { share: Math.min(1, total), cause, names: [...names].toSorted().slice(0, MEMBERS_MAX) };
};
