/**
 * Resolves the source and target clusters of a replication request. The request names only members and groups. Ports,
 * cluster names and networks always come from the fleets file, as the target identity rule (I12) requires.
 */
import { describeMissingGroup, type Fleet, fleetOn } from '../../config/fleet.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { networksOf } from '../../prober/networks.ts';
import type { GroupMembers, ReplicateRequest } from '../replication/event.ts';
import type { ReplicationEndpoints } from './connect.ts';
import type { ClusterAddresses } from './members.ts';

export const endpointsOf = (fleet: Fleet, { from, to }: ReplicateRequest): Fallible<ReplicationEndpoints> => {
  if (fleet.sessions === null) {
    return { ok: false, error: `fleet "${fleet.name}" has no \`sessions\` in the fleets file` };
  }
  const [source, target] = [clusterAddressesOf(fleet, from), clusterAddressesOf(fleet, to)];
  if (!source.ok) return source;
  if (!target.ok) return target;
  const { maps } = fleet.sessions;
  return { ok: true, value: { from: source.value, to: target.value, maps } };
};

/** Resolves the one cluster that a snapshot is taken from or restored to. */
export const snapshotEndpointOf = (
  fleet: Fleet,
  end: GroupMembers,
): Fallible<{
  readonly side: ClusterAddresses;
  readonly sessions: NonNullable<Fleet['sessions']>;
  readonly vault: NonNullable<NonNullable<Fleet['sessions']>['vault']>;
}> => {
  const { sessions } = fleet;
  if (sessions === null || sessions.vault === null) {
    return { ok: false, error: `fleet "${fleet.name}" has no vault in the fleets file` };
  }
  const side = clusterAddressesOf(fleet, end);
  if (!side.ok) return side;
  return { ok: true, value: { side: side.value, sessions, vault: sessions.vault } };
};

export const clusterAddressesOf = (fleet: Fleet, { side, nodes }: GroupMembers): Fallible<ClusterAddresses> => {
  const groupFleet = fleetOn(fleet, side);
  if (groupFleet === null) return { ok: false, error: describeMissingGroup(fleet, side) };
  const addresses = nodes.map(({ address }) => address).filter(networksOf(fleet));
  if (addresses.length === 0) {
    return { ok: false, error: `no node of ${side} is in the networks of fleet "${fleet.name}"` };
  }
  const { cluster, port } = groupFleet.member;
  return { ok: true, value: { cluster, port, addresses } };
};
