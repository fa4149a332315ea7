/** The session replication function's read-only check of everything that a failover needs from it. */
import { createReplicationRow, type ReplicationTable } from '../aws/store/replication-row.ts';
import type { Fleet } from '../config/fleet.ts';
import { withDiscarded } from '../core/model/map-sizes.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import type { ReplicationCheck } from '../core/model/replication-check.ts';
import { checkClusterMaps } from '../sessions/hazelcast/connect.ts';
import { clusterAddressesOf } from '../sessions/hazelcast/endpoints.ts';
import type { GroupMembers } from '../sessions/replication/event.ts';
import type { ComposedSnapshots } from './snapshots.ts';

interface CheckParts {
  readonly own: ReplicationTable;
  readonly vault: ComposedSnapshots;
}

/** Never rejects. The three checks run in parallel, each with its own deadline. */
export const checkReplication = async (
  fleet: Fleet,
  end: GroupMembers,
  { own, vault }: CheckParts,
): Promise<ReplicationCheck> => {
  const [row, { listed, newest }, cluster] = await Promise.all([
    createReplicationRow(own).read(),
    vault.check(fleet),
    checkCluster(fleet, end),
  ]);
  return {
    row: withoutValue(row),
    bucket: listed && withoutValue(listed),
    ...(newest && { restore: withoutValue(newest) }),
    ...cluster,
  };
};

const checkCluster = async (fleet: Fleet, end: GroupMembers): ReturnType<typeof checkClusterMaps> => {
  const side = end.nodes.length === 0 ? NO_MEMBERS : clusterAddressesOf(fleet, end);
  if (!side.ok) return { member: side, maps: side };
  const { maps = [], discard = [] } = fleet.sessions ?? {};
  const check = await checkClusterMaps(side.value, maps);
  return check.maps.ok ? { ...check, maps: { ok: true, value: withDiscarded(check.maps.value, discard) } } : check;
};

const NO_MEMBERS = { ok: false, error: 'there is no healthy member to connect to' } as const;

const withoutValue = (reading: Fallible<unknown>): ReplicationCheck['row'] =>
  reading.ok ? { ok: true } : { ok: false, error: reading.error };
