/**
 * Fencing, eviction step 3: the peers' hosts reject the victim's address. Its connections break and the cluster drops
 * it, even if its own host runs no commands. For a live victim this is the point of no return: if the fence were
 * lifted, it would run on as a one-member cluster, acknowledge writes, and merge later. A fence shuts out that process, not its host: once
 * the host has confirmed the kill, the fence is lifted, and a new process may join.
 *
 * Measured with three members of Hazelcast 5.7 and a heartbeat timeout of 300 s:
 *
 *   victim      fenced on             result
 *   a member    the master            dropped after 0.4 s: by the master first, then by the others
 *   a member    another member        no effect
 *   the master  all others            dropped after 0.4 s
 *   the master  one of two others     after 120 s that peer permanently removes the other, *healthy* peer. This also
 *                                     happens if the fence is lifted after 5 s: the peer has begun to claim mastership
 *
 * A master is therefore fenced on all peers or on none. The fence starts only if every peer can run commands, is rolled
 * back only while no peer has applied it, and is completed once one has (docs/adr/0006). The next master waits for every
 * member that it lists, so members that have vanished with the master are fenced on all peers too.
 */

import { isTerminated } from '../../facts/instance.ts';
import type { Action, ActionOutcome, Assessment, PlanContext } from '../../model/actions.ts';
import type { CommandResult, CommandStatus } from '../../model/observed/commands.ts';
import { type Address, type InstanceId, targetOf } from '../../model/observed/identity.ts';
import type { Instance, Inventory } from '../../model/observed/inventory.ts';
import { quarantinesOf } from '../../model/quarantines.ts';
import { activeGroupState } from '../../model/state.ts';
import { type Eviction, evictionStepOf, type Fence, type FencedHost } from '../../model/stored/eviction.ts';
import { type Peers, peerIds, requiredPeers } from '../../safety/fence-peers.ts';

interface FenceContext extends Pick<Assessment, 'policy'> {
  readonly instance: Pick<Instance, 'otherAddresses'> | null;
  readonly peers: Peers;
  readonly nowMs: number;
  readonly isGone: boolean;
}

/**
 * Creates the fence record. An ordinary member is fenced on the master first; a master is fenced on all peers at once.
 *
 * @param isGone the instance is gone, so no live member can be harmed and all peers are asked at once. Measured: a
 * member that joins while the terminated member is still listed waits for a connection to it, and so do its requests,
 * until its own host rejects the address.
 */
export const beginFence = (
  { fence, instanceId, address }: Pick<Eviction, 'fence' | 'instanceId' | 'address'>,
  { policy, peers, instance, nowMs, isGone }: FenceContext,
): Fence => {
  const needed = requiredPeers(peers);
  const others = peers.hosts.filter((id) => !needed.includes(id) && !peers.unreachable.includes(id));
  const asked = isGone ? [...needed, ...others] : needed;
  const hosts = asked.map((id) => pendingHost(id, 'fence', nowMs));
  const { isMaster } = peers;
  const { otherAddresses } = instance ?? {};
  const victim = { instanceId, address, ...(otherAddresses !== undefined && { otherAddresses }) };
  return { fence, ...victim, isMaster, untilMs: nowMs + policy.fenceMs, hosts };
};

/**
 * Splits the hosts into SSM commands. The required peers get a command of their own, because SSM rejects a whole
 * command if it does not know one of its hosts.
 *
 * SSM delivers a command to one host first, and to more only after that host has acknowledged it. So the peers of a
 * master get one command each, unless SSM might reject one of them: a shared command then keeps the fence from being
 * half applied.
 */
export const commandBatchesOf = (
  { hosts, isMaster }: Fence,
  areAgentsOnline = false,
): readonly (readonly InstanceId[])[] => {
  const ids = hosts.map(({ instanceId }) => instanceId);
  if (isMaster && areAgentsOnline && ids.length <= SEPARATE_COMMANDS_MAX) {
    return ids.map((id) => [id]);
  }
  return isMaster ? inBatches(ids) : [ids.slice(0, 1), ...inBatches(ids.slice(1))];
};

/**
 * The most hosts that get one SSM command each. SSM accepts only a few commands per second, so for more hosts separate
 * commands would be no faster than a shared one.
 */
const SEPARATE_COMMANDS_MAX = 6;

/** SSM's limit on the number of instances in one command. */
const COMMAND_HOSTS_MAX = 50;

const inBatches = (ids: readonly InstanceId[]): readonly (readonly InstanceId[])[] =>
  Array.from({ length: Math.ceil(ids.length / COMMAND_HOSTS_MAX) }, (_, n) =>
    ids.slice(n * COMMAND_HOSTS_MAX, (n + 1) * COMMAND_HOSTS_MAX),
  );

const pendingHost = (instanceId: InstanceId, wanted: FencedHost['wanted'], askedAtMs: number): FencedHost => ({
  instanceId,
  wanted,
  status: 'asked',
  askedAtMs,
  commandId: null,
  detail: '',
});

/**
 * The end of the output of a command that has failed for only some of its peers (infra/host/fence-peer.sh). The list has
 * fence numbers, because the output is truncated and instance ids are long. A truncated list does not match.
 */
const FAILED_FENCES = /; failed fences: ([0-9 ]+)\)$/;

/** Whether the host has done its part for this fence. A failure without a list concerns all fences of the command. */
export const hasSucceededFor = (result: CommandStatus, fence: number): boolean => {
  if (result.status !== 'failed') return result.status === 'succeeded';
  const failed = FAILED_FENCES.exec(result.detail)?.[1]?.split(' ');
  return failed !== undefined && !failed.includes(`${fence}`);
};

/** Records each host's command result. */
const withResults = (fence: Fence, results: readonly CommandResult[]): Fence => ({
  ...fence,
  hosts: fence.hosts.map((host) => {
    if (host.status !== 'asked') return host;
    const result = results.find(
      ({ commandId, instanceId }) => commandId === host.commandId && instanceId === host.instanceId,
    );
    if (result === undefined || result.status === 'pending') return host;
    if (hasSucceededFor(result, fence.fence)) return { ...host, status: 'done', detail: result.detail };
    return result.status === 'failed' ? { ...host, status: 'failed', detail: result.detail } : host;
  }),
});

/** Records the outcome of an SSM call. If the outcome is unknown, the command is sent again later. */
export const withOutcome = (
  fence: Fence,
  { kind, outcome, commandId, detail, fence: number, hosts }: ActionOutcome,
): Fence =>
  fence.fence !== number
    ? fence
    : {
        ...fence,
        hosts: fence.hosts.map((host) => {
          if (host.wanted !== kind || host.status !== 'asked' || !hosts.includes(host.instanceId)) return host;
          return outcome === 'failed' ? { ...host, status: 'failed', detail } : { ...host, commandId };
        }),
      };

/**
 * Whether the required hosts have applied the fence: all (`holds`), some (`half`), none or being lifted (`failed`), or
 * an answer is still pending (`open`).
 */
export const stateOfFence = ({ hosts, isMaster }: Fence): 'open' | 'holds' | 'half' | 'failed' => {
  const needed = isMaster ? hosts : hosts.slice(0, 1);
  if (needed.some(({ wanted }) => wanted === 'lift')) return 'failed';
  if (needed.every(({ status }) => status === 'done')) return 'holds';
  if (needed.some(({ status }) => status === 'asked')) return 'open';
  return needed.some(({ status }) => status === 'done') ? 'half' : 'failed';
};

/** Whether SSM has accepted the commands of all hosts that have not answered yet, and the fence depends on one of them. */
export const isOnItsWay = (fence: Fence): boolean =>
  stateOfFence(fence) === 'open' &&
  fence.hosts.every(({ status, commandId }) => status !== 'asked' || commandId !== null);

/**
 * Whether only some peers have fenced the master. Such a peer has dropped the master and claims mastership. Lifting the
 * fence would not stop that claim, so the other peers must follow. A renewal also counts until all have confirmed it.
 */
export const isPartialMasterFence = (fence: Fence): boolean =>
  fence.isMaster &&
  isApplied(fence) &&
  fence.hosts.some(({ wanted, status }) => wanted === 'fence' && status !== 'done');

/** A host may have applied the fence unless its command has failed, because a result can be late, lost or unreadable. */
export const mayBeApplied = ({ hosts }: Fence): boolean =>
  hosts.some(({ wanted, status }) => wanted === 'fence' && status !== 'failed');

const isApplied = ({ hosts, wasApplied = false }: Fence): boolean =>
  hosts.some(({ wanted, status }) => wanted === 'fence' && (wasApplied || status === 'done'));

/** Once the master has applied the fence, the other peers are added, because any of them may become the master. */
const extendedToPeers = (fence: Fence, peers: readonly InstanceId[]): Fence => {
  if (fence.isMaster || stateOfFence(fence) !== 'holds') return fence;
  const known = new Set([fence.instanceId, ...fence.hosts.map(({ instanceId }) => instanceId)]);
  const more = peers.filter((id) => !known.has(id));
  return { ...fence, hosts: [...fence.hosts, ...more.map((id) => pendingHost(id, 'fence', 0))] };
};

/** Marks the fence for lifting on every host that may have applied it, but not where AWS never accepted the command. */
export const rollBackFence = (fence: Fence): Fence => ({
  ...fence,
  hosts: fence.hosts
    .filter(({ wanted, status, commandId }) => wanted === 'lift' || status !== 'failed' || commandId !== null)
    .map((host) => (host.wanted === 'lift' ? host : pendingHost(host.instanceId, 'lift', 0))),
});

/** The retry interval for a host that has refused the command, or could not carry it out. */
const RETRY_FAILED_MS = 5_000;
/** The retry interval for an SSM call that was throttled or got no response. */
const RETRY_LOST_CALL_MS = 1_000;
/** A fence is renewed when this fraction of its lifetime is left, which leaves time for several attempts. */
const RENEW_FRACTION = 0.5;
/** A fence or lift command expires this long after it is planned. */
const FENCE_COMMAND_EXPIRY_MS = 10_000;
/** By then, a fence that reached its host at the last moment shows in two rounds of member lists. */
export const FENCE_EFFECT_DUE_MS = FENCE_COMMAND_EXPIRY_MS + 3_000;
/**
 * The retry interval for a host that has not answered. Only the latest command's result is read, so an earlier retry
 * would discard the answer of a slow host every time.
 */
const RETRY_UNANSWERED_MS = FENCE_COMMAND_EXPIRY_MS + 5_000;
/**
 * The fence record is kept this long after the fence expires, because hosts remove the firewall rule by their own
 * clocks, which may be off by this much.
 */
const EXPIRY_MARGIN_MS = 10_000;

interface FenceUpdate {
  readonly fences: readonly Fence[];
  readonly acts: readonly Action[];
}

/**
 * Maintains all fences, independently of the evictions: retries hosts that have not answered, renews a fence while its
 * victim may be alive, and lifts it as soon as it is no longer needed. A pause or a lack of evidence blocks a retry, but
 * neither the lifting of a fence nor the renewal of one that is applied: its victim would merge stale data.
 */
export const maintainFences = (tick: PlanContext): FenceUpdate => {
  const { fences } = tick.state;
  const { inventory } = tick.observation;
  if (!inventory.ok || fences.length === 0) return { fences, acts: [] };
  const kept = fences.map((fence) => maintainFence(tick, fence, inventory.value));
  return { fences: kept.flatMap((each) => each.fences), acts: kept.flatMap((each) => each.acts) };
};

/** Maintains one fence. The result has no fence once it has expired or is lifted everywhere. */
const maintainFence = (tick: PlanContext, asked: Fence, inventory: Inventory): FenceUpdate => {
  const { instances, departed, outside = [] } = inventory;
  const { policy, state, observation } = tick;
  const { commands, nowMs } = observation;
  const present = instances.filter((each) => !isTerminated(each)).map(({ instanceId }) => instanceId);
  const victim = {
    mayRun: present.includes(asked.instanceId) || outside.includes(asked.instanceId),
    isHealthy: tick.facts.members.get(asked.instanceId)?.isHealthy === true,
  };
  const before = withResults(asked, commands);
  // A member stays fenced until its own host has confirmed its quarantine, and a new master has dropped it.
  const awaitsMaster = asked.isMaster && tick.facts.members.get(asked.instanceId)?.isListed === true;
  const isAwaited = quarantinesOf(state).some(
    ({ fence, phase }) => fence === asked.fence && (phase !== 'held' || awaitsMaster),
  );
  const isNeeded =
    isAwaited ||
    state.evictions.some(
      (each) => isNeededFor(each, before, victim) || (each.fence === asked.fence && hasUnrecordedFence(tick, each)),
    );
  const isLifting = !isNeeded || before.hosts.some((host) => host.wanted === 'lift');
  // Shadow mode has no permission to send commands, and the opt-in tag rule (I11) forbids acting on an instance outside
  // the group.
  const isBarred = policy.mode === 'shadow' || outside.includes(asked.instanceId) || isInDoubt(tick, before);
  const isHeld = isBarred || tick.holds.length > 0;
  const current = isBarred || (isHeld && !isApplied(before)) ? before : renewed(policy, before, nowMs);
  const wide = isHeld ? current : extendedToPeers(current, reachablePeers(tick, asked.instanceId));
  // Only a renewal sets `wasApplied`.
  const isFrozen = isBarred || (isHeld && current.wasApplied !== true);
  const due = isLifting ? rollBackFence(before) : wide;
  // A terminated host has no firewall rule any more. A host that is only missing from one inventory still has it.
  const terminated = instances.filter(isTerminated).map(({ instanceId }) => instanceId);
  const gone = new Set([...departed, ...terminated]);
  const hosts = due.hosts.filter(({ instanceId }) => !gone.has(instanceId));
  const open = hosts.filter(({ status }) => status !== 'done');
  if (nowMs >= due.untilMs + EXPIRY_MARGIN_MS || (isLifting && open.length === 0)) {
    return { fences: [], acts: [] };
  }
  // A host where the command failed is retried only if other hosts have already fenced the master.
  const isWorthwhile = ({ status }: FencedHost): boolean => status === 'asked' || isPartialMasterFence(due);
  const asking = open.filter(
    (host) =>
      present.includes(host.instanceId) && (isLifting || (isWorthwhile(host) && !isFrozen)) && isRetryDue(host, nowMs),
  );
  const fence = {
    ...withoutReassignedAddresses(due, instances),
    hosts: hosts.map((host) => (asking.includes(host) ? pendingHost(host.instanceId, host.wanted, nowMs) : host)),
  };
  const ids = asking.map(({ instanceId }) => instanceId);
  const seats = activeGroupState(state).seats.length;
  const acts = isLifting
    ? liftBatchesOf(asking).map((few) => liftAct(fence, few, nowMs, seats))
    : inBatches(ids).map((few) => fenceAct(fence, few, nowMs, seats));
  return { fences: [fence], acts };
};

/** Once its step has failed, a fence that no host has confirmed is sent again only while its victim is seen to fail. */
const isInDoubt = ({ state, facts }: PlanContext, fence: Fence): boolean =>
  !isApplied(fence) &&
  facts.members.get(fence.instanceId)?.suspicion == null &&
  state.evictions.some((each) => each.fence === fence.fence && evictionStepOf(each, 'fence')?.outcome === 'failed');

/**
 * SSM rejects a whole command if one of its hosts is gone. So hosts share a lift command only if there are many, and
 * not again once that has failed.
 */
const liftBatchesOf = (hosts: readonly FencedHost[]): readonly (readonly InstanceId[])[] => {
  const idsOf = (some: readonly FencedHost[]): readonly InstanceId[] => some.map(({ instanceId }) => instanceId);
  const many = hosts.filter(({ status }) => status !== 'failed');
  const sharing = many.length > SEPARATE_COMMANDS_MAX ? many : [];
  return [...inBatches(idsOf(sharing)), ...idsOf(hosts.filter((each) => !sharing.includes(each))).map((id) => [id])];
};

/** The victim's addresses that now belong to another instance. A public address can be reassigned at any time. */
export const reassignedAddresses = (
  instanceId: InstanceId,
  otherAddresses: readonly Address[] | undefined,
  instances: readonly Instance[],
): readonly Address[] => {
  const taken = instances
    .filter((each) => each.instanceId !== instanceId)
    .flatMap((each) => [each.address, ...(each.otherAddresses ?? [])]);
  return (otherAddresses ?? []).filter((each) => taken.includes(each));
};

const withoutReassignedAddresses = (fence: Fence, instances: readonly Instance[]): Fence => {
  const taken = reassignedAddresses(fence.instanceId, fence.otherAddresses, instances);
  return taken.length === 0
    ? fence
    : {
        ...fence,
        otherAddresses: fence.otherAddresses?.filter((each) => !taken.includes(each)) ?? [],
      };
};

/** A fence is needed while its eviction continues, and the victim may be alive or is still listed by a member. */
const isNeededFor = (
  eviction: Eviction,
  standing: Fence,
  victim: { readonly mayRun: boolean; readonly isHealthy: boolean },
): boolean => {
  if (eviction.fence !== standing.fence || eviction.confirmedAtMs === null) return false;
  const rung = evictionStepOf(eviction, 'fence');
  const isTried = rung !== undefined && rung.outcome !== 'failed' && rung.outcome !== 'skipped';
  // A fence whose step has failed without a rollback may be in place on some host, so it stays while its victim fails.
  // After a recovery, it stays only for a master that a peer has dropped (docs/adr/0006).
  const isKept =
    rung?.outcome === 'failed' &&
    standing.hosts.some(({ wanted }) => wanted === 'fence') &&
    (!victim.isHealthy || (standing.isMaster && isApplied(standing)));
  return (isTried || isKept) && (victim.mayRun || eviction.evictedAtMs === null);
};

/** Hazelcast's default heartbeat timeout. After that, the peers drop a silent member without any fence. */
const HEARTBEAT_TIMEOUT_MS = 60_000;

/**
 * Whether the fence of an unconfirmed eviction was sent, by an invocation that died before it could record that. Only
 * the effect shows it: the victim is still silent, and its peers have dropped it sooner than they would by themselves.
 * For a master one peer is enough (docs/adr/0006). A fence is sent only after the final check, so that has passed too.
 */
export const hasUnrecordedFence = (tick: Assessment, eviction: Eviction): boolean => {
  const { state, facts, observation } = tick;
  const { instanceId, address, confirmedAtMs, failingSinceMs, startedAtMs } = eviction;
  if (confirmedAtMs !== null || evictionStepOf(eviction, 'fence') === undefined) return false;
  const fence = state.fences.find((each) => each.fence === eviction.fence);
  if (fence === undefined || stateOfFence(fence) === 'failed') return false;
  const isSilent = facts.members.get(instanceId)?.suspicion?.evidence === 'silence';
  // Peers that still listed the victim after the wait for a last copy have a longer timeout.
  const fromMs = startedAtMs - failingSinceMs >= HEARTBEAT_TIMEOUT_MS ? startedAtMs : failingSinceMs;
  if (!isSilent || observation.nowMs - fromMs >= HEARTBEAT_TIMEOUT_MS) return false;
  const { nodes } = activeGroupState(state);
  const hasDropped = (host: FencedHost): boolean => nodes[host.instanceId]?.lastView?.includes(address) === false;
  // An ordinary member's fence begins on the master alone.
  return fence.hosts.some(hasDropped);
};

/** The peers whose hosts can run SSM commands. */
const reachablePeers = (tick: PlanContext, victim: InstanceId): readonly InstanceId[] => {
  const reachable = new Set(tick.nodes.filter(({ hostSilent }) => !hostSilent).map(({ instanceId }) => instanceId));
  return peerIds(tick, victim).filter((id) => reachable.has(id));
};

const isRetryDue = ({ status, commandId, askedAtMs }: FencedHost, nowMs: number): boolean => {
  if (status === 'failed') return nowMs - askedAtMs >= RETRY_FAILED_MS;
  return nowMs - askedAtMs >= (commandId === null ? RETRY_LOST_CALL_MS : RETRY_UNANSWERED_MS);
};

const renewed = ({ fenceMs }: Assessment['policy'], fence: Fence, nowMs: number): Fence =>
  fence.untilMs - nowMs > fenceMs * RENEW_FRACTION
    ? fence
    : {
        ...fence,
        untilMs: nowMs + fenceMs,
        wasApplied: isApplied(fence),
        hosts: fence.hosts.map((host) =>
          host.status === 'failed' ? host : { ...pendingHost(host.instanceId, 'fence', nowMs), askedAtMs: 0 },
        ),
      };

export const fenceAct = (fence: Fence, hosts: readonly InstanceId[], nowMs: number, seats: number): Action => ({
  kind: 'fence',
  target: targetOf(fence),
  ...(fence.otherAddresses !== undefined && { otherAddresses: fence.otherAddresses }),
  hosts,
  fence: fence.fence,
  notAfterMs: nowMs + FENCE_COMMAND_EXPIRY_MS,
  untilMs: fence.untilMs,
  seats,
});

const liftAct = (fence: Fence, hosts: readonly InstanceId[], nowMs: number, seats: number): Action => ({
  kind: 'lift',
  target: targetOf(fence),
  hosts,
  fence: fence.fence,
  notAfterMs: nowMs + FENCE_COMMAND_EXPIRY_MS,
  seats,
});
