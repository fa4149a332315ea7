/**
 * Rung 3: the core's hosts refuse the victim's address, so that its connections break and it is dropped although its own
 * host does nothing. For a live victim this is the point of no return: let back in, it would run on as an island,
 * acknowledge writes, and merge later.
 *
 * Measured (three members of 5.7, heart-beat 300 s):
 *
 *   victim      fenced on             what follows
 *   a member    the master            dropped by all after 0.4 s: by the master first, then by the others
 *   a member    another member        nothing
 *   the master  all others            dropped after 0.4 s
 *   the master  one of two others     after 120 s the fenced one throws the *healthy* other one out, for good;
 *                                     the same when the fence is undone after 5 s: it has begun to claim the lead
 *
 * So a master is fenced by all peers or by none: the fence is not begun unless all can be asked, it is undone as long as no peer has
 * applied it, and completed once one has (docs/adr/0006).
 */
import type { Act, ActOutcome, Situation, Tick } from '../acts.ts';
import {
  type Address,
  type CommandResult,
  type Instance,
  type InstanceId,
  type Inventory,
  targetOf,
} from '../observation.ts';
import { mayBeSplit } from '../safety/certainty.ts';
import {
  activeSide,
  type Eviction,
  evictionsOf,
  type Fence,
  type FencedHost,
  rungOf,
} from '../state.ts';

/** The members that could be asked to fence, and the master among them. */
export interface Peers {
  /** Members of the core without the victim, oldest first. */
  readonly hosts: readonly InstanceId[];
  /** The victim is the master: all of its peers list it first. */
  readonly isMaster: boolean;
  /** The member that all of them list first, if it is one of them. `null`: it is not, or they do not agree. */
  readonly master: InstanceId | null;
  /** Peers whose host runs no commands. */
  readonly unreachable: readonly InstanceId[];
  /** Other members that they list but that cannot be asked: sick, unseen, or of another group. */
  readonly unknownMembers: readonly Address[];
}

/** Why it cannot be begun; `null` when it can. */
export const refusalForFence = (peers: Peers, seats: number): string | null => {
  if (seats < FENCE_SEATS_MIN) return 'hosts refuse to fence a member of so small a cluster';
  const { hosts, isMaster, master, unreachable, unknownMembers } = peers;
  if (hosts.length === 0) return 'there is no peer to ask';
  if (!isMaster && master === null) return 'its peers do not agree on their master';
  if (isMaster && unknownMembers.length > 0) {
    return `it is the master, and ${unknownMembers.join(', ')} would go on following it`;
  }
  const needed = neededOf(peers);
  const without = needed.filter((id) => unreachable.includes(id));
  return without.length === 0
    ? null
    : `${without.join(', ')} must fence it, but cannot run SSM commands`;
};

/** Hosts refuse more than a minority (infra/documents/fence-peer.sh). */
const FENCE_SEATS_MIN = 3;

/** The peers that must refuse the victim so that all members drop it. */
const neededOf = ({ hosts, isMaster, master }: Peers): readonly InstanceId[] =>
  isMaster || master === null ? hosts : [master];

interface Beginning extends Pick<Situation, 'policy'> {
  readonly instance: Pick<Instance, 'otherAddresses'> | null;
  readonly peers: Peers;
  readonly nowMs: number;
  readonly isGone: boolean;
}

/**
 * The master first; a master's fence on all at once.
 * @param isGone the instance is gone: no live member can be harmed, so all peers are asked at once. Measured: a newcomer that the
 * ghost's peers have let in waits for a connection to the ghost, with its users' calls, until its own host refuses the address
 */
export const beginFence = (
  { fence, instanceId, address }: Eviction,
  { policy, peers, instance, nowMs, isGone }: Beginning,
): Fence => {
  const needed = neededOf(peers);
  const others = peers.hosts.filter(
    (id) => !needed.includes(id) && !peers.unreachable.includes(id),
  );
  const asked = isGone ? [...needed, ...others] : needed;
  const hosts = asked.map((id) => ask(id, 'fence', nowMs));
  const { isMaster } = peers;
  const { otherAddresses } = instance ?? {};
  const victim = { instanceId, address, ...(otherAddresses !== undefined && { otherAddresses }) };
  return { fence, ...victim, isMaster, untilMs: nowMs + policy.fenceMs, hosts };
};

/**
 * The needed peers in one order, the others in further ones: SSM refuses a whole order when it does not know one of its hosts.
 */
export const ordersOf = ({ hosts, isMaster }: Fence): readonly (readonly InstanceId[])[] => {
  const ids = hosts.map(({ instanceId }) => instanceId);
  return isMaster ? ordersTo(ids) : [ids.slice(0, 1), ...ordersTo(ids.slice(1))];
};

/** SSM's limit of hosts for one order. */
const ORDER_HOSTS_MAX = 50;

const ordersTo = (ids: readonly InstanceId[]): readonly (readonly InstanceId[])[] =>
  Array.from({ length: Math.ceil(ids.length / ORDER_HOSTS_MAX) }, (_, n) =>
    ids.slice(n * ORDER_HOSTS_MAX, (n + 1) * ORDER_HOSTS_MAX),
  );

const ask = (
  instanceId: InstanceId,
  wanted: FencedHost['wanted'],
  askedAtMs: number,
): FencedHost => ({ instanceId, wanted, status: 'asked', askedAtMs, commandId: null, detail: '' });

/** Records the hosts' results. */
const withResults = (fence: Fence, results: readonly CommandResult[]): Fence => ({
  ...fence,
  hosts: fence.hosts.map((host) => {
    const result = results.find(
      ({ commandId, instanceId }) => commandId === host.commandId && instanceId === host.instanceId,
    );
    if (host.status !== 'asked' || result === undefined) return host;
    if (result.status === 'succeeded') return { ...host, status: 'done', detail: result.detail };
    return result.status === 'failed' ? { ...host, status: 'failed', detail: result.detail } : host;
  }),
});

/** Records the outcome of a call to SSM. Hosts are asked again when the outcome is not known. */
export const withOutcome = (
  fence: Fence,
  { kind, outcome, commandId, detail, fence: number, hosts }: ActOutcome,
): Fence => ({
  ...fence,
  hosts: fence.hosts.map((host) => {
    const isMeant =
      fence.fence === number && host.wanted === kind && hosts.includes(host.instanceId);
    if (!isMeant || host.status !== 'asked') return host;
    return outcome === 'failed' ? { ...host, status: 'failed', detail } : { ...host, commandId };
  }),
});

/** Whether the fence holds on every needed host, on some of them, on none, or is still open. */
export const stateOfFence = ({ hosts, isMaster }: Fence): 'open' | 'holds' | 'half' | 'failed' => {
  const needed = isMaster ? hosts : hosts.slice(0, 1);
  if (needed.some(({ wanted }) => wanted === 'lift')) return 'failed';
  if (needed.every(({ status }) => status === 'done')) return 'holds';
  if (needed.some(({ status }) => status === 'asked')) return 'open';
  return needed.some(({ status }) => status === 'done') ? 'half' : 'failed';
};

/** A peer has dropped the master and claims mastership. The others must follow; undoing the fence would not stop the claim. */
export const isHalf = ({ isMaster, hosts }: Fence): boolean =>
  isMaster &&
  hosts.some(({ wanted, status }) => wanted === 'fence' && status === 'done') &&
  hosts.some(({ wanted, status }) => wanted === 'fence' && status !== 'done');

/** Once the master refuses the victim, the others are asked, too: one of them may become the master. */
const widened = (fence: Fence, peers: readonly InstanceId[]): Fence => {
  if (fence.isMaster || stateOfFence(fence) !== 'holds') return fence;
  const known = [fence.instanceId, ...fence.hosts.map(({ instanceId }) => instanceId)];
  const more = peers.filter((id) => !known.includes(id));
  return { ...fence, hosts: [...fence.hosts, ...more.map((id) => ask(id, 'fence', 0))] };
};

/** Undoes the fence on every host that may have applied it; not where AWS never accepted the order. */
export const undo = (fence: Fence): Fence => ({
  ...fence,
  hosts: fence.hosts
    .filter(
      ({ wanted, status, commandId }) =>
        wanted === 'lift' || status !== 'failed' || commandId !== null,
    )
    .map((host) => (host.wanted === 'lift' ? host : ask(host.instanceId, 'lift', 0))),
});

/** A host that did not answer is asked again after this long: SSM dispatches and reports in 3 s. */
const ASK_AGAIN_MS = 5_000;
/** A call without an answer, or one that was throttled. */
const ASK_LOST_MS = 1_000;
/** Renewed when this much of its time is left: several tries fit. */
const RENEW_SHARE = 0.5;
/** An order to a host is worth nothing after this: the next one is on its way. */
const ORDER_MS = 10_000;
/** Hosts remove the rule by their own clocks, which may be off by this much. */
const EXPIRY_MARGIN_MS = 10_000;

interface Kept {
  readonly fences: readonly Fence[];
  readonly acts: readonly Act[];
}

/**
 * The next acts for all fences, whatever the evictions do: ask hosts that have not answered, renew a fence while its victim may live, and
 * lift it as soon as it is no longer needed. Rails can hold back a repeated order to fence, but never its removal, which restores.
 */
export const keepFences = (tick: Tick): Kept => {
  const { fences } = tick.state;
  const { inventory } = tick.observation;
  if (!inventory.ok || fences.length === 0) return { fences, acts: [] };
  const kept = fences.map((fence) => keepFence(tick, fence, inventory.value));
  return { fences: kept.flatMap((each) => each.fences), acts: kept.flatMap((each) => each.acts) };
};

/** @returns no fence once nothing is left of it */
const keepFence = (tick: Tick, asked: Fence, inventory: Inventory): Kept => {
  const { instances, departed, outside = [] } = inventory;
  const { policy, state, observation } = tick;
  const { commands, nowMs } = observation;
  const present = instances
    .filter(({ ec2State }) => ec2State !== 'terminated')
    .map(({ instanceId }) => instanceId);
  const isNeeded = evictionsOf(state).some((each) =>
    isNeededFor(each, asked, [...present, ...outside]),
  );
  const before = withResults(asked, commands);
  const isLifting = !isNeeded || before.hosts.some((host) => host.wanted === 'lift');
  // What is outside the group is left alone (I11): the fence stays as it is.
  const isStill = tick.holds.length > 0 || outside.includes(asked.instanceId);
  const wide = isStill
    ? before
    : widened(renewed(policy, before, nowMs), reachablePeers(tick, asked.instanceId));
  const due = isLifting ? undo(before) : wide;
  // A host that is gone has no rule any more. One that a single reading leaves out still has its rule.
  const hosts = due.hosts.filter(
    ({ instanceId: id }) =>
      !departed.includes(id) &&
      !instances.some(({ instanceId, ec2State }) => instanceId === id && ec2State === 'terminated'),
  );
  const open = hosts.filter(({ status }) => status !== 'done');
  if (nowMs >= due.untilMs + EXPIRY_MARGIN_MS || (isLifting && open.length === 0)) {
    return { fences: [], acts: [] };
  }
  // A host that refused to fence is asked again only where others have done it already.
  const isWorthwhile = ({ status }: FencedHost): boolean => status === 'asked' || isHalf(due);
  const asking = open.filter(
    (host) =>
      present.includes(host.instanceId) &&
      (isLifting || (isWorthwhile(host) && !isStill)) &&
      isDue(host, nowMs),
  );
  const fence = {
    ...withoutTaken(due, instances),
    hosts: hosts.map((host) =>
      asking.includes(host) ? ask(host.instanceId, host.wanted, nowMs) : host,
    ),
  };
  const ids = asking.map(({ instanceId }) => instanceId);
  const seats = activeSide(state).seats.length;
  // One by one: SSM refuses an order as a whole when one of its hosts is gone.
  const acts = isLifting
    ? ids.map((id) => liftAct(fence, id, nowMs, seats))
    : ordersTo(ids).map((few) => fenceAct(fence, few, nowMs, seats));
  return { fences: [fence], acts };
};

/** Addresses of the victim that another instance has by now: a public one may move at any time. */
export const takenFrom = (
  instanceId: InstanceId,
  otherAddresses: readonly Address[] | undefined,
  instances: readonly Instance[],
): readonly Address[] => {
  const taken = instances
    .filter((each) => each.instanceId !== instanceId)
    .flatMap((each) => [each.address, ...(each.otherAddresses ?? [])]);
  return (otherAddresses ?? []).filter((each) => taken.includes(each));
};

const withoutTaken = (fence: Fence, instances: readonly Instance[]): Fence => {
  const taken = takenFrom(fence.instanceId, fence.otherAddresses, instances);
  return taken.length === 0
    ? fence
    : {
        ...fence,
        otherAddresses: fence.otherAddresses?.filter((each) => !taken.includes(each)) ?? [],
      };
};

/** While the eviction goes on and the victim may live, or members still list it. */
const isNeededFor = (
  eviction: Eviction,
  standing: Fence,
  running: readonly InstanceId[],
): boolean => {
  const { fence, instanceId } = standing;
  if (eviction.fence !== fence || eviction.confirmedAtMs === null) return false;
  const rung = rungOf(eviction, 'fence');
  const isTried = rung !== undefined && rung.outcome !== 'failed' && rung.outcome !== 'skipped';
  return (
    (isTried || isHalf(standing)) && (running.includes(instanceId) || eviction.evictedAtMs === null)
  );
};

/** The core's other members; while the cluster is split, those of every part: the victim is what they have in common. */
export const peerIds = (
  { state, cluster }: Situation,
  instanceId: InstanceId,
): readonly InstanceId[] => {
  const working = Object.entries(activeSide(state).nodes).flatMap(([id, { worksSinceMs }]) =>
    worksSinceMs === null ? [] : [id],
  );
  const all = mayBeSplit(cluster) ? working : cluster.core;
  return all.filter((id) => id !== instanceId);
};

/** Those whose hosts can be asked. */
const reachablePeers = (tick: Tick, victim: InstanceId): readonly InstanceId[] =>
  peerIds(tick, victim).filter((id) =>
    tick.nodes.some(({ instanceId, hostSilent }) => instanceId === id && !hostSilent),
  );

const isDue = ({ status, commandId, askedAtMs }: FencedHost, nowMs: number): boolean => {
  const isLost = status === 'asked' && commandId === null;
  return nowMs - askedAtMs >= (isLost ? ASK_LOST_MS : ASK_AGAIN_MS);
};

const renewed = ({ fenceMs }: Situation['policy'], fence: Fence, nowMs: number): Fence =>
  fence.untilMs - nowMs > fenceMs * RENEW_SHARE
    ? fence
    : {
        ...fence,
        untilMs: nowMs + fenceMs,
        hosts: fence.hosts.map((host) =>
          host.status === 'failed'
            ? host
            : { ...ask(host.instanceId, 'fence', nowMs), askedAtMs: 0 },
        ),
      };

export const fenceAct = (
  fence: Fence,
  hosts: readonly InstanceId[],
  nowMs: number,
  seats: number,
): Act => ({
  kind: 'fence',
  target: targetOf(fence),
  ...(fence.otherAddresses !== undefined && { otherAddresses: fence.otherAddresses }),
  hosts,
  fence: fence.fence,
  notAfterMs: nowMs + ORDER_MS,
  untilMs: fence.untilMs,
  seats,
});

const liftAct = (fence: Fence, host: InstanceId, nowMs: number, seats: number): Act => ({
  kind: 'lift',
  target: targetOf(fence),
  hosts: [host],
  fence: fence.fence,
  notAfterMs: nowMs + ORDER_MS,
  seats,
});
