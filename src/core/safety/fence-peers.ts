/** Which peers must apply a fence, and whether they can. remediation/operations/fence.ts has the measurements. */

import { mayBeSplit } from '../derived/quorum.ts';
import { isTakenDown, killStateOf } from '../facts/operation.ts';
import type { Assessment } from '../model/actions.ts';
import { isEvictable } from '../model/diagnosis.ts';
import type { Address, InstanceId, InstanceRef } from '../model/observed/identity.ts';
import { quarantinesOf } from '../model/quarantines.ts';
import { activeGroupState } from '../model/state.ts';

/** The members that could fence the victim, and which of them is the master. */
export interface Peers {
  /** The members of the cluster other than the victim, oldest first. */
  readonly hosts: readonly InstanceId[];
  /** The victim is the master, or has vanished with it. The master is the member that all peers list first. */
  readonly isMaster: boolean;
  /** The peer that all peers list first. `null`: the master is not one of the peers, or they disagree. */
  readonly master: InstanceId | null;
  /** Peers whose host cannot run SSM commands, or whose instance is not tagged. */
  readonly unreachable: readonly InstanceId[];
  /** SSM has just reported the agent of every peer as online, so it will accept a command for each of them. */
  readonly areAgentsOnline?: boolean;
  /** Members that the peers list, that cannot apply a fence, and that may follow the old master: unhealthy, not probed,
   * or in another group. */
  readonly unknownMembers: readonly Address[];
}

/**
 * The victim's peers, and which member they regard as the master.
 * @param mayBeEvicted whether another lost member will be fenced too. The safety rules omit it, because it consults them.
 */
export const peersOf = (
  tick: Assessment,
  { instanceId, address }: InstanceRef,
  mayBeEvicted: (other: InstanceId) => boolean = () => true,
): Peers => {
  const { inventory } = tick.observation;
  const known = activeGroupState(tick.state).nodes;
  const hosts = peerIds(tick, instanceId);
  // Members with equal lists share one array.
  const views = [...new Set(hosts.map((id) => known[id]?.view ?? []))];
  const heads = new Set(views.flatMap(([head]) => head ?? []));
  const [head] = heads;
  const own = new Map(hosts.map((id) => [known[id]?.address ?? '', id] as const));
  const leader = heads.size === 1 && head !== undefined ? head : null;
  const lost = lostWithMaster(tick, instanceId, leader);
  const fenced = new Set(lost.filter((each) => mayBeEvicted(each.instanceId)).map((each) => each.address));
  const instances = new Map((inventory.ok ? inventory.value.instances : []).map((each) => [each.instanceId, each]));
  const silent = new Set(tick.nodes.filter(({ hostSilent }) => hostSilent).map((node) => node.instanceId));
  return {
    hosts,
    isMaster: leader === address || lost.length > 0,
    master: own.get(leader ?? '') ?? null,
    unreachable: hosts.filter((id) => instances.get(id)?.tagged !== true || silent.has(id)),
    areAgentsOnline: hosts.every((id) => instances.get(id)?.agentOnline === true),
    unknownMembers: [...new Set(views.flat())].filter(
      (each) => each !== address && !own.has(each) && !fenced.has(each),
    ),
  };
};

/**
 * The victim's peers: the other members of the cluster. If the cluster may be split (split-brain), these are the
 * healthy members on every side of the split, because the victim is the member that the sides have in common.
 */
export const peerIds = ({ state, cluster }: Assessment, instanceId: InstanceId): readonly InstanceId[] => {
  const working = Object.entries(activeGroupState(state).nodes).flatMap(([id, { worksSinceMs }]) =>
    worksSinceMs === null ? [] : [id],
  );
  const all = mayBeSplit(cluster) ? working : cluster.core;
  return all.filter((id) => id !== instanceId);
};

/**
 * The members that are fenced together with a vanished master, if the victim is one of them: those that have vanished
 * and are due for eviction, and those that their hosts have killed or quarantined, which stay listed while there is no
 * master.
 */
const lostWithMaster = (
  { state, nodes, observation }: Assessment,
  victim: InstanceId,
  master: Address | null,
): readonly InstanceRef[] => {
  const due = nodes.filter((node) => node.facts.hasVanished && isEvictable(node, observation.nowMs));
  if (!due.some(({ address }) => address === master)) return [];
  const killed = state.evictions.filter((each) => isTakenDown(killStateOf(each, observation)));
  const held = quarantinesOf(state).filter(({ phase }) => phase === 'held');
  const lost = [...due, ...killed, ...held];
  return lost.some(({ instanceId }) => instanceId === victim) ? lost : [];
};

/** Whether the member has to be fenced with a vanished master, whose successor would wait for it. */
export const isLostWithMaster = (tick: Assessment, instanceId: InstanceId): boolean => {
  const { nodes } = activeGroupState(tick.state);
  const heads = new Set(peerIds(tick, instanceId).map((id) => nodes[id]?.view?.[0] ?? null));
  return [...heads].some((head) => lostWithMaster(tick, instanceId, head).length > 0);
};

/** Why a fence cannot be started, or `null` if it can. */
export const refusalForFence = (peers: Peers, seats: number): string | null => {
  if (seats < FENCE_MEMBERS_MIN) return 'hosts refuse to fence a member of so small a cluster';
  const { hosts, isMaster, master, unreachable, unknownMembers } = peers;
  if (hosts.length === 0) return 'there is no peer to ask';
  if (!isMaster && master === null) return 'its peers do not agree on their master';
  if (isMaster && unknownMembers.length > 0) {
    return `it is the master, and ${unknownMembers.join(', ')} would go on following it`;
  }
  const needed = requiredPeers(peers);
  const without = needed.filter((id) => unreachable.includes(id));
  return without.length === 0 ? null : `${without.join(', ')} must fence it, but cannot run SSM commands`;
};

/**
 * The smallest cluster in which a member can be fenced. A host refuses to fence more than a minority of the members
 * (infra/host/fence-peer.sh), and one of two is not a minority.
 */
const FENCE_MEMBERS_MIN = 3;

/** The peers that must apply the fence for all members to drop the victim. */
export const requiredPeers = ({ hosts, isMaster, master }: Peers): readonly InstanceId[] =>
  isMaster || master === null ? hosts : [master];
