/** What the loss of a member would mean for quorum. */

import { backupsOf } from '../diagnosis/backups.ts';
import { disconnectedPeers } from '../diagnosis/peers.ts';
import { onlyZoneSeen } from '../diagnosis/quorum-loss.ts';
import { hasJoined, isListedByAny } from '../facts/membership.ts';
import { hasServiceFailed } from '../facts/process.ts';
import { isUnhealthyTarget, mayBeHealthyTarget } from '../facts/targets.ts';
import type { Diagnosed } from '../model/actions.ts';
import { type ClusterDiagnosis, quorumOf } from '../model/diagnosis.ts';
import { instanceIn } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures, type MemberState } from '../model/stored/group.ts';
import { isConfirmedOut } from '../model/stored/reversible-changes.ts';
import { backupCoverOf } from './backup-cover.ts';

/**
 * Whether the instance has failed without ever becoming an expected member. The caller must have checked that it has no
 * member slot.
 */
export const isFailedLaunch = (diagnosed: Diagnosed, instanceId: InstanceId, memory: MemberState): boolean => {
  const { state, cluster, observation } = diagnosed;
  if (memory.condition !== 'Dead') return false;
  if (cluster.core.length === 0) return failsInEmptyGroup(diagnosed, instanceId, memory);
  // If the probers see only one zone, the member may have joined a partition in another zone.
  return onlyZoneSeen(state, observation) === null;
};

/**
 * Whether an instance has failed to launch in a group that has no members at all. The probes alone cannot show that,
 * because a wrong port in the fleets file would look the same. So the load balancer must have no healthy target, and a
 * second source must confirm the failure: either the host reports the service as failed, or the load balancer finds the
 * instance unhealthy and Quorate has observed it since its launch.
 */
const failsInEmptyGroup = ({ state, observation }: Diagnosed, instanceId: InstanceId, memory: MemberState): boolean => {
  const side = activeGroupState(state);
  const instance = instanceIn(observation, instanceId);
  const { inventory } = observation;
  if (side.seats.length > 0 || hasJoined(memory) || memory.hasWorked) return false;
  if (!inventory.ok || inventory.value.instances.some(mayBeHealthyTarget)) return false;
  const isWatched = (instance?.launchedAtMs ?? 0) > backupsOf(side).watchedSinceMs;
  return hasServiceFailed(state, instanceId) || (isWatched && isUnhealthyTarget(instance));
};

/**
 * Whether the member is `Dead` or a `Ghost`, and no member outside the majority partition lists it. The second
 * condition is needed because, without quorum, Quorate cannot tell which network partition is the real cluster.
 */
export const isDeadAndUnlisted = (
  { state, cluster }: Diagnosed,
  instanceId: InstanceId,
  { condition, address }: MemberState,
): boolean =>
  (condition === 'Dead' || condition === 'Ghost') &&
  !isListedByAny(
    Object.entries(activeGroupState(state).nodes).flatMap(([id, node]) =>
      id === instanceId || cluster.core.includes(id) ? [] : node,
    ),
    address,
  );

/**
 * Whether the cluster consists of this member and one healthy other: in a fleet of two, or in a fleet of three whose
 * third member has left and whose backups were in sync without it.
 */
export const isOneOfTwo = ({ state, cluster }: Diagnosed, instanceId: InstanceId): boolean => {
  const { seats, nodes, backups } = activeGroupState(state);
  const [survivor, ...more] = cluster.core;
  if (survivor === undefined || survivor === instanceId || more.length > 0) return false;
  if (cluster.condition === 'Split' || !seats.some(isSame({ instanceId }))) return false;
  const pair = [nodes[survivor]?.address, nodes[instanceId]?.address];
  const members = backups?.members ?? [];
  return (
    seats.length === 2 ||
    (seats.length === 3 &&
      members.length === 2 &&
      members.every(({ address }) => pair.includes(address)) &&
      members.some(({ address, sinceMs }) => address === pair[0] && sinceMs === nodes[survivor]?.uuidSinceMs))
  );
};

/**
 * Whether the member is an island that is no half of a split-brain. In a fleet of two, its process has never joined, and
 * Quorate keeps it out of traffic. The other member still runs the process that has all the data.
 */
export const isEmptyIsland = (diagnosed: Diagnosed, instanceId: InstanceId, memory: MemberState): boolean => {
  const { state, cluster } = diagnosed;
  const { seats, nodes } = activeGroupState(state);
  const [survivor = ''] = cluster.core;
  const other = nodes[survivor];
  if (memory.condition !== 'Island' || seats.length !== 2 || cluster.core.length !== 1 || other === undefined)
    return false;
  return (
    state.aside.some((each) => isSame({ instanceId })(each) && isConfirmedOut(each)) &&
    backupCoverOf(diagnosed, instanceId, memory) === 'empty' &&
    backupCoverOf(diagnosed, survivor, other) === 'synced'
  );
};

export const mayBeSplit = ({ condition }: ClusterDiagnosis): boolean =>
  condition === 'Split' || condition === 'Unknown';

/**
 * Whether this unhealthy member keeps a split cluster from merging. All network partitions can be waiting for one
 * member, and then do not merge until it is gone. That member is identified beyond doubt when all the others are
 * healthy, list it, and together have quorum.
 *
 * The cluster's condition may be `Unknown` as well as `Split`. One partition keeps listing the other until it has given
 * up on the master, and that step needs an answer from the unhealthy member.
 */
export const holdsUpSplit = (
  { policy, state, cluster, observation: { nowMs } }: Diagnosed,
  instanceId: InstanceId,
): boolean => {
  const { seats, nodes } = activeGroupState(state);
  const victim = nodes[instanceId];
  if (!mayBeSplit(cluster) || victim === undefined) return false;
  const others = seats.flatMap(({ instanceId: id }) => (id === null || id === instanceId ? [] : (nodes[id] ?? [])));
  return (
    others.length >= quorumOf(seats.length) &&
    others.every(
      ({ worksSinceMs, streaks, view }) =>
        worksSinceMs !== null &&
        nowMs - worksSinceMs >= policy.faultToleranceMs &&
        Object.keys(streaks).length === 0 &&
        view?.includes(victim.address) === true,
    )
  );
};

/** A cut counts once it has lasted a fault tolerance. Members that fail now and then are ignored: they miss peer checks too. */
export const reachesNoPeer = ({ policy, state, cluster, observation }: Diagnosed, instanceId: InstanceId): boolean => {
  const { cuts, nodes } = activeGroupState(state);
  const cut = disconnectedPeers(instanceId, cuts, observation.nowMs - policy.faultToleranceMs);
  const isSteady = (id: InstanceId): boolean => !hasRecentFailures(nodes[id] ?? { owed: {} });
  if (cut.length === 0 || !isSteady(instanceId)) return false;
  const peers = cluster.core.filter((id) => id !== instanceId && isSteady(id));
  return peers.length > 0 && peers.every((id) => cut.includes(id));
};
