/**
 * I13, last copy: a responsive member is not destroyed while it may hold the only copy of some data. It may be
 * destroyed only if backups were in sync before its fault, and every other member of that time is still there and
 * healthy. No deadline overrides this.
 */
import type { Situation } from '../acts.ts';
import { backupsOf, nodeAt } from '../judge/backups.ts';
import { type Address, type InstanceId, instanceIn, isSame } from '../observation.ts';
import type { Backups } from '../side.ts';
import { activeGroupState, type Diagnosis, evictionsOf } from '../state.ts';

/** Why the member may hold the only copy of some data; `null`: it does not. */
export const lastCopyRisk = (situation: Situation, node: Diagnosis): string | null => {
  const side = activeGroupState(situation.state);
  const backups = backupsOf(side);
  if (hasNeverJoined(situation, node, backups)) return null;
  if (backups.members.length === 0) return 'backups have not been confirmed in sync';
  const isMember = backups.members.some(
    ({ address, sinceMs }) =>
      address === node.address && sinceMs === side.nodes[node.instanceId]?.uuidSinceMs,
  );
  if (!isMember && !backups.covered.includes(node.instanceId))
    return 'backups were not confirmed in sync while it was a member';
  // In a split of two, neither member is the island: each may have served users alone.
  if (
    isMember &&
    backups.members.length === 2 &&
    side.nodes[node.instanceId]?.listedSinceMs === null
  )
    return 'it ran apart from the only other member';
  return otherLoss(situation, node, healthyMembers(situation)) ?? unstablePeer(situation, node);
};

/** A member that fails only some probes looks healthy in some ticks, but the backups on it cannot be relied on. */
const unstablePeer = (
  { policy, state, cluster, observation: { nowMs } }: Situation,
  node: Diagnosis,
): string | null => {
  const { nodes } = activeGroupState(state);
  const peer = cluster.core.find(
    (id) =>
      id !== node.instanceId && nowMs - (nodes[id]?.worksSinceMs ?? nowMs) < policy.stableAfterMs,
  );
  return peer === undefined ? null : `${peer} has been healthy for only a few seconds`;
};

export const healthyMembers = ({ cluster, nodes }: Situation): readonly InstanceId[] =>
  cluster.core.filter((instanceId) => nodes.find(isSame({ instanceId }))?.suspicion === null);

/** Names another member that was lost or has failed since backups were in sync; `null`: there is none. */
export const otherLoss = (
  situation: Situation,
  node: Diagnosis,
  healthy: readonly InstanceId[],
): string | null => {
  const side = activeGroupState(situation.state);
  const { nodes } = side;
  const lost = backupsOf(side).members.find(
    (each) => each.address !== node.address && !isIntact(situation, each, healthy),
  );
  if (lost === undefined) return null;
  const [name = lost.address] = nodeAt(nodes, lost.address) ?? [];
  return `${name} has failed or left since backups were last in sync`;
};

/** The same process is still a healthy member. For a member outside the group, only its peers' views are known. */
const isIntact = (
  situation: Situation,
  { address, sinceMs }: Backups['members'][number],
  healthy: readonly InstanceId[],
): boolean => {
  const { state } = situation;
  const known = nodeAt(activeGroupState(state).nodes, address);
  if (known === undefined) return sinceMs === 0 && isListed(situation, address);
  const [instanceId, memory] = known;
  const isEvicted = evictionsOf(state).some(isSame({ instanceId }));
  return memory.uuidSinceMs === sinceMs && healthy.includes(instanceId) && !isEvicted;
};

const isListed = ({ state, cluster: { core } }: Situation, address: Address): boolean =>
  core.length > 0 &&
  core.every((id) => activeGroupState(state).nodes[id]?.lastView?.includes(address) === true);

/** The process started under observation, and the cluster has never listed it. It holds only its own writes. */
const hasNeverJoined = (
  { state, observation, cluster }: Situation,
  { instanceId }: Diagnosis,
  { watchedSinceMs }: Backups,
): boolean => {
  const memory = activeGroupState(state).nodes[instanceId];
  if (memory === undefined || cluster.core.length === 0) return false;
  if (memory.listedSinceMs !== null || memory.coreUuid === memory.uuid) return false;
  const startedAtMs =
    memory.coreUuid === null
      ? (instanceIn(observation, instanceId)?.launchedAtMs ?? 0)
      : memory.uuidSinceMs;
  return startedAtMs > watchedSinceMs;
};
