/** A member's place in the cluster. */

import { backupsOf } from '../../diagnosis/backups.ts';
import { onlyZoneSeen } from '../../diagnosis/quorum-loss.ts';
import type { Diagnosed } from '../../model/actions.ts';
import { type ClusterDiagnosis, quorumOf } from '../../model/diagnosis.ts';
import { instanceIn } from '../../model/observation.ts';
import { type InstanceId, isSame } from '../../model/observed/identity.ts';
import { activeGroupState, hostOf } from '../../model/state.ts';
import type { MemberState } from '../../model/stored/group.ts';

/** In doubt the member has joined: one that works without giving its uuid leaves no trace of having been in the majority partition. */
export const hasJoined = ({ coreUuid, listedSinceMs, hasWorked, uuid }: MemberState): boolean =>
  coreUuid !== null || listedSinceMs !== null || (hasWorked && uuid === '');

/** Applies to an instance without a member slot. */
export const isFailedLaunch = (diagnosed: Diagnosed, instanceId: InstanceId, memory: MemberState): boolean => {
  const { state, cluster, observation } = diagnosed;
  if (memory.condition !== 'Dead') return false;
  if (cluster.core.length === 0) return failsInEmptyGroup(diagnosed, instanceId, memory);
  // If the probers see only one zone, the member may have joined a partition in another zone.
  return onlyZoneSeen(state, observation) === null;
};

/**
 * In a group without any member, no peer shows that the probers can read a healthy one: a wrong port in the fleets file looks the same.
 * So no target may be healthy, and the host must report the service as failed, or the load balancer must fail an instance whose whole
 * life Quorate has watched.
 */
const failsInEmptyGroup = ({ state, observation }: Diagnosed, instanceId: InstanceId, memory: MemberState): boolean => {
  const side = activeGroupState(state);
  const instance = instanceIn(observation, instanceId);
  const { inventory } = observation;
  if (side.seats.length > 0 || hasJoined(memory) || memory.hasWorked) return false;
  if (!inventory.ok || inventory.value.instances.some(({ target }) => target === 'healthy')) return false;
  const isWatched = (instance?.launchedAtMs ?? 0) > backupsOf(side).watchedSinceMs;
  return hostOf(state, instanceId)?.report?.service === 'failed' || (isWatched && instance?.target === 'unhealthy');
};

/** Without quorum we cannot tell which partition is the real cluster, so a member that another one lists is not gone. */
export const isGone = (
  { state, cluster }: Diagnosed,
  instanceId: InstanceId,
  { condition, address }: MemberState,
): boolean =>
  (condition === 'Dead' || condition === 'Ghost') &&
  !Object.entries(activeGroupState(state).nodes).some(
    ([id, { lastView }]) => id !== instanceId && !cluster.core.includes(id) && lastView?.includes(address) === true,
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

export const mayBeSplit = ({ condition }: ClusterDiagnosis): boolean =>
  condition === 'Split' || condition === 'Unknown';

/**
 * The partitions of a split can all wait for one unhealthy member, and do not merge before it is gone. That member is
 * identified beyond doubt when all others are healthy, list it, and have quorum between them. A partition still lists
 * the other one until it has given up the master, which needs an answer from the unhealthy member; until then the
 * cluster is `Unknown`, not `Split`.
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
