/**
 * The cluster as a whole: which seats it has, whether the core holds a majority of them, and for how long it has not.
 *
 * When it does not, each seat's holder is classified: certainly sick or gone, possibly coming back, or working apart from the others.
 * Members that are starting may still form a majority, but not for ever: Auto Scaling may keep cutting their boots short.
 */

import {
  type Address,
  type Instance,
  type InstanceId,
  type Inventory,
  isDetached,
  isLeaving,
  isSame,
  isSighted,
  isStandingBy,
  type Observation,
  type Round,
} from '../observation.ts';
import {
  GONE_AFTER_MS,
  hasRecentFailures,
  type Loss,
  type NodeCondition,
  type NodeMemory,
  type Seat,
  type SideMemory,
} from '../side.ts';
import {
  type ClusterDiagnosis,
  type Diagnosis,
  EVICTABLE,
  isHeldBy,
  majorityOf,
  type State,
  toleratedSuspicion,
} from '../state.ts';

interface Parts {
  readonly observation: Observation;
  readonly nodes: readonly Diagnosis[];
  readonly known: SideMemory['nodes'];
  readonly core: readonly InstanceId[];
  readonly seats: readonly Seat[];
  readonly loss: Loss | null;
  /** How long members that are starting are waited for. */
  readonly patienceMs: number;
}

export const clusterOf = (parts: Parts): ClusterDiagnosis => {
  const { observation, nodes, core, seats } = parts;
  const { inventory, rounds } = observation;
  if (!inventory.ok) return { condition: 'Unknown', because: inventory.error, core };
  if (!rounds.some(isSighted)) {
    return { condition: 'Blind', because: blindness(observation), core };
  }
  if (seats.length === 0) {
    const isForming = nodes.some(({ condition }) => condition === 'Starting');
    const because = 'no member has been stable yet';
    return { condition: isForming ? 'Forming' : 'Unknown', because, core };
  }
  const seated = seats.filter(isHeldBy(core));
  const count = `${seated.length} of ${seats.length} members healthy (quorum: ${majorityOf(seats.length)})`;
  if (seated.length < majorityOf(seats.length)) return withoutMajority(parts, seated.length, count);
  const sick = nodes.filter(({ condition }) => !isWell(condition) && condition !== 'Starting');
  const complete = seats.every(({ instanceId }) =>
    isWell(nodes.find((node) => node.instanceId === instanceId)?.condition),
  );
  const chosen = chosenState(rounds);
  const because = chosen === null ? count : `${count}, in the cluster state ${chosen}`;
  return { condition: sick.length === 0 && complete ? 'Quorate' : 'Degraded', because, core };
};

const withoutMajority = (parts: Parts, seated: number, count: string): ClusterDiagnosis => {
  const { observation, nodes, core, seats, loss, patienceMs } = parts;
  const { nowMs } = observation;
  const needed = majorityOf(seats.length);
  const holders = seats.map(({ instanceId }) =>
    nodes.find((node) => node.instanceId === instanceId),
  );
  const isPatient = loss === null || nowMs - loss.sinceMs < patienceMs;
  // Members that have joined and are not stable yet count as well: Auto Scaling may have replaced all others at once.
  const joined = core.filter((id) => seats.every(({ instanceId }) => instanceId !== id));
  const booting = nodes.filter(({ condition }) => condition === 'Starting');
  const starting = isPatient ? booting.length + joined.length : 0;
  const apart = holders.filter((node) => node?.condition === 'Island').length;
  const doubtful = seats.filter(
    ({ instanceId }, at) =>
      instanceId !== null && !core.includes(instanceId) && mayComeBack(holders[at], nowMs),
  ).length;
  const unclear = doubtful + unjudged(observation, nodes, seats).length;
  if (seated + apart >= needed) {
    const because = `${count}; ${apart} more ${apart === 1 ? 'runs' : 'run'} in separate partitions`;
    return { condition: 'Split', because, core };
  }
  if (seated + apart + unclear >= needed) {
    return {
      condition: 'Unknown',
      because: `${count}; the state of the others is not confirmed`,
      core,
    };
  }
  // A member that is within its tolerance may answer again, so the cluster is not down yet.
  const isDown =
    core.length === 0 && holders.every((node) => !node || toleratedSuspicion(node, nowMs) === null);
  const condition = isDown ? 'Down' : 'QuorumLost';
  const stalled = stalledMembers(parts);
  if (stalled > 0) {
    const because = `${seated} of ${seats.length} members healthy (quorum: ${needed}); ${stalled} ${stalled === 1 ? 'responds but is' : 'respond but are'} stalled`;
    return { condition, because, core, isStalled: true };
  }
  if (seated + apart + unclear + starting >= needed) {
    return { condition: 'Forming', because: `${count}; ${starting} starting`, core };
  }
  const isSilent = isDown && holders.every((node) => node?.isResponsive !== true);
  const because = isSilent ? `no member responds (quorum: ${needed})` : count;
  return { condition, because, core };
};

/**
 * How many members are stalled, if the responsive members that list each other would have quorum; else 0. Such a cluster waits for
 * something, and still has all its data. In a fleet of two, one stalled member is a matter for eviction.
 */
const stalledMembers = ({ nodes, known, core, seats }: Parts): number => {
  const responsive = nodes.filter((node) => node.isResponsive === true && seats.some(isSame(node)));
  const lists = (one: Diagnosis, other: Diagnosis): boolean =>
    known[one.instanceId]?.view?.includes(other.address) === true;
  const together = responsive.filter(
    (node) =>
      responsive.filter((other) => lists(node, other) && lists(other, node)).length >=
      majorityOf(seats.length),
  );
  const isEvictionCase = seats.length <= 2 && core.length > 0;
  return isEvictionCase ? 0 : together.filter(({ condition }) => condition === 'Stuck').length;
};

/** Others decide about a member outside the group, and may have forgotten that the core waits for it. */
export const withOutsiders = (
  cluster: ClusterDiagnosis,
  nodes: SideMemory['nodes'],
  { instances, outside = [], readAtMs }: Inventory,
  listed: ReadonlySet<Address>,
): ClusterDiagnosis => {
  const outsiders = [
    ...outside.filter((id) => readAtMs - (nodes[id]?.missingSinceMs ?? readAtMs) >= GONE_AFTER_MS),
    ...instances
      .filter((each) => isDetached(each) && listed.has(each.address))
      .map(({ instanceId }) => instanceId),
  ].map((id) => `, and ${id} is a member outside the group: stop its service, or attach it again`);
  return { ...cluster, because: [cluster.because, ...outsiders].join('') };
};

/** Newcomers without a seat that cannot be judged: they may be the cluster that serves users now. */
const unjudged = (
  { inventory }: Observation,
  nodes: readonly Diagnosis[],
  seats: readonly Seat[],
): readonly Diagnosis[] =>
  nodes.filter(
    (node) =>
      (node.condition === 'Unknown' || node.condition === 'Unreachable') &&
      !seats.some(isSame(node)) &&
      inventory.ok &&
      inventory.value.instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );

/** Its tolerance is not over, or witnesses do not agree, or the inventory left it out for the moment. */
const mayComeBack = (holder: Diagnosis | undefined, nowMs: number): boolean =>
  holder === undefined ||
  !EVICTABLE.includes(holder.condition) ||
  (holder.suspicion !== null && nowMs < holder.suspicion.ripeAtMs);

/**
 * The quorum base: one seat for each *established* member. A joiner takes a seat once the core has
 * listed it for `stableAfterMs`; so scaling from 3 to 6 raises the base one stable member at a time
 * and is never a loss of quorum. A seat outlives its holder: an evicted or vanished member leaves it
 * vacant, and it keeps counting until a newcomer is stable. An instance that is being taken out has
 * left its seat too, although it may drain for minutes: else its newcomer would come on top of it.
 * Only a deliberate scale-in, a desired capacity below the number of seats, removes vacant ones.
 */
export const reseat = (
  seats: readonly Seat[],
  inventory: Inventory,
  nodes: Readonly<Record<InstanceId, NodeMemory>>,
  stableBeforeMs: number,
): readonly Seat[] => {
  // A member that Quorate replaces in good order keeps its seat until it has stopped: then no member lists it any more.
  const isStopped = (instance: Instance): boolean =>
    isStandingBy(instance) && (nodes[instance.instanceId]?.listedSinceMs ?? null) === null;
  const staying = inventory.instances
    .filter((instance) => !isLeaving(instance) && !isStopped(instance))
    .map(({ instanceId }) => instanceId);
  const kept = seats.map(({ seat, instanceId }): Seat => {
    const stays =
      instanceId !== null &&
      (staying.includes(instanceId) || isMissing(nodes[instanceId], inventory));
    return { seat, instanceId: stays ? instanceId : null };
  });
  const joiners = staying
    .filter((id) => kept.every((seat) => seat.instanceId !== id))
    .filter((id) => {
      const listedSinceMs = nodes[id]?.listedSinceMs ?? null;
      return listedSinceMs !== null && listedSinceMs <= stableBeforeMs;
    })
    .sort();
  // Until then it is a member beside those that Auto Scaling's desired capacity counts.
  const standing = inventory.instances.filter(
    (instance) => isStandingBy(instance) && !isStopped(instance),
  ).length;
  return withoutSurplus(joiners.reduce(takeSeat, kept), inventory.desired + standing);
};

/** Left out by the inventory, perhaps because the reading is stale. A ghost is known to be gone. */
const isMissing = (node: NodeMemory | undefined, { readAtMs }: Inventory): boolean =>
  node !== undefined &&
  node.missingSinceMs !== null &&
  readAtMs - node.missingSinceMs < GONE_AFTER_MS &&
  node.condition !== 'Ghost';

const takeSeat = (seats: readonly Seat[], instanceId: InstanceId): readonly Seat[] => {
  const vacant = seats.find((seat) => seat.instanceId === null);
  if (vacant !== undefined) {
    return seats.map((seat) => (seat === vacant ? { ...seat, instanceId } : seat));
  }
  const highest = Math.max(0, ...seats.map(({ seat }) => seat));
  return [...seats, { seat: highest + 1, instanceId }];
};

const withoutSurplus = (seats: readonly Seat[], wanted: number): readonly Seat[] => {
  const surplus = Math.max(0, seats.length - wanted);
  const vacant = seats.filter(({ instanceId }) => instanceId === null).slice(-surplus);
  return surplus === 0 ? seats : seats.filter((seat) => !vacant.includes(seat));
};

interface SeenCluster {
  readonly cluster: ClusterDiagnosis;
  readonly seats: readonly Seat[];
  readonly nodes: SideMemory['nodes'];
  readonly nowMs: number;
}

type Lost = Pick<SideMemory, 'loss' | 'lostMs'>;
type Before = Lost & Pick<SideMemory, 'lastTickMs' | 'cluster'> & Pick<State, 'failover'>;

/**
 * How long there has been no majority. Time in which no observer can see is not counted. Members that answer now and then can form a
 * majority in some rounds (docs/adr/0011). It is not lost then, but the time of its loss is remembered until they have answered for
 * long enough.
 */
export const lossAfter = (before: Before, { cluster, seats, nodes, nowMs }: SeenCluster): Lost => {
  const { loss, lastTickMs, failover } = before;
  const passedMs = Math.max(0, nowMs - lastTickMs);
  // After a failover a loss is confirmed from the start.
  const lostMs = failover === null ? before.lostMs : 0;
  const sinceMs = loss?.sinceMs ?? nowMs;
  switch (cluster.condition) {
    case 'Quorate':
    case 'Degraded': {
      const sound = seats.filter(({ instanceId: id }) => {
        const node = id !== null && cluster.core.includes(id) ? nodes[id] : undefined;
        return node !== undefined && !hasRecentFailures(node);
      });
      return { loss: null, lostMs: sound.length >= majorityOf(seats.length) ? 0 : lostMs };
    }
    case 'Blind':
      return { loss: null, lostMs: 0 };
    case 'QuorumLost':
    case 'Down': {
      const wasLost = before.cluster === 'QuorumLost' || before.cluster === 'Down';
      const sureSinceMs = loss?.sureSinceMs ?? nowMs - lostMs;
      return { loss: { ...loss, sinceMs, sureSinceMs }, lostMs: lostMs + (wasLost ? passedMs : 0) };
    }
    case 'Unknown':
    case 'Forming':
    case 'Split': {
      // Uncertain time reduces it as well, and uncertainty during a loss ends it.
      const isDoubted = (loss?.sureSinceMs ?? null) !== null;
      const leftMs = isDoubted ? 0 : Math.max(0, lostMs - passedMs);
      return { loss: { ...loss, sinceMs, sureSinceMs: null }, lostMs: leftMs };
    }
  }
};

/** Works in the core, whatever AWS plans for its instance. */
const isWell = (condition: NodeCondition | undefined): boolean =>
  condition === 'Healthy' || condition === 'Impaired' || condition === 'Retiring';

const blindness = ({ rounds }: Observation): string => {
  if (rounds.length === 0) return 'there is no prober';
  const reasonOf = (round: Round): string => ('failed' in round ? round.failed : 'sees nothing');
  return [...new Set(rounds.map(reasonOf))]
    .map((reason) => {
      const observers = rounds.filter((round) => reasonOf(round) === reason);
      return `${observers.map(({ observer }) => observer).join(' and ')}: ${reason}`;
    })
    .join('; ');
};

/**
 * The state in which people have put the cluster: a member that is stopped then is to be brought back, and nothing takes its place. As more
 * than half of the members say that answer: one alone may be wrong, or merging. `null`: none.
 */
export const chosenState = (rounds: readonly Round[]): string | null => {
  const told = new Map<string, string | null>();
  for (const { findings } of rounds.filter(isSighted)) {
    for (const [id, { cluster }] of Object.entries(findings)) {
      if (cluster !== undefined) told.set(id, cluster.chosen);
    }
  }
  const states = [...told.values()];
  return (
    states.find((each) => 2 * states.filter((state) => state === each).length > states.length) ??
    null
  );
};
