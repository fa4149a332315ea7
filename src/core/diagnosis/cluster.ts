/**
 * Diagnoses the cluster as a whole: its expected members (`seats`, one slot each), whether the majority partition
 * (`core`) has quorum, and for how long quorum has been lost.
 *
 * Without quorum, the member in each slot is classified as certainly unhealthy or gone, as able to recover, or as
 * running in another partition. Starting members may still form a quorum, but the wait for them is limited, because
 * Auto Scaling may keep terminating them before they finish booting.
 */

import { isLeaving } from '../facts/instance.ts';
import { operatorClusterState } from '../facts/probes.ts';
import {
  type ClusterDiagnosis,
  type Diagnosis,
  EVICTABLE,
  isSlotFilledFrom,
  quorumOf,
  toleratedSuspicion,
} from '../model/diagnosis.ts';
import type { Observation } from '../model/observation.ts';
import { type Address, type InstanceId, isSame } from '../model/observed/identity.ts';
import { type Instance, type Inventory, isDetached, isInOwnStandby } from '../model/observed/inventory.ts';
import { passedSelfTest, type Round } from '../model/observed/probes.ts';
import type { State } from '../model/state.ts';
import {
  GONE_AFTER_MS,
  type GroupState,
  hasRecentFailures,
  type Loss,
  type MemberSlot,
  type MemberState,
  type NodeCondition,
} from '../model/stored/group.ts';
import { unprobedMembers } from './gone.ts';

interface ClusterInputs {
  readonly observation: Observation;
  readonly nodes: readonly Diagnosis[];
  readonly known: GroupState['nodes'];
  readonly core: readonly InstanceId[];
  readonly seats: readonly MemberSlot[];
  readonly loss: Loss | null;
  /** How long after quorum was lost the members that are still starting may count towards a future quorum. */
  readonly patienceMs: number;
}

export const clusterOf = (parts: ClusterInputs): ClusterDiagnosis => {
  const { observation, nodes, core, seats } = parts;
  const { inventory, rounds } = observation;
  if (!inventory.ok) return { condition: 'Unknown', because: inventory.error, core };
  if (!rounds.some(passedSelfTest)) {
    return { condition: 'Blind', because: blindReason(observation), core };
  }
  if (seats.length === 0) {
    const isForming = nodes.some(({ condition }) => condition === 'Starting');
    const because = 'no member has been stable yet';
    return { condition: isForming ? 'Forming' : 'Unknown', because, core };
  }
  const healthyCount = seats.filter(isSlotFilledFrom(core));
  const countOf = (size: number): string =>
    `${size} of ${seats.length} members healthy (quorum: ${quorumOf(seats.length)})`;
  const count = countOf(healthyCount.length);
  if (healthyCount.length < quorumOf(seats.length)) return diagnoseWithoutQuorum(parts, healthyCount.length, count);
  const unhealthy = nodes.filter(({ condition }) => !isHealthyCondition(condition) && condition !== 'Starting');
  const conditions = new Map(nodes.map(({ instanceId, condition }) => [instanceId, condition]));
  const complete = seats.every(
    ({ instanceId }) => instanceId !== null && isHealthyCondition(conditions.get(instanceId)),
  );
  const chosen = operatorClusterState(rounds);
  // A member that is shutting down still holds its data, so it counts for quorum.
  const leaving = healthyCount.filter(({ instanceId }) => parts.known[instanceId ?? '']?.shutdown !== undefined).length;
  const healthy = leaving === 0 ? count : `${countOf(healthyCount.length - leaving)}; ${leaving} shutting down`;
  const because = chosen === null ? healthy : `${healthy}, in the cluster state ${chosen}`;
  return { condition: unhealthy.length === 0 && complete ? 'Quorate' : 'Degraded', because, core };
};

const diagnoseWithoutQuorum = (parts: ClusterInputs, healthyCount: number, count: string): ClusterDiagnosis => {
  const { observation, nodes, core, seats, loss, patienceMs } = parts;
  const { nowMs } = observation;
  const needed = quorumOf(seats.length);
  const slotMembers = seats.map(({ instanceId }) => nodes.find((node) => node.instanceId === instanceId));
  const isWithinGrace = loss === null || nowMs - loss.sinceMs < patienceMs;
  // Members that have joined but have no member slot yet are counted as starting, because Auto Scaling may have
  // replaced all earlier members at once.
  const joined = core.filter((id) => seats.every(({ instanceId }) => instanceId !== id));
  const booting = nodes.filter(({ condition }) => condition === 'Starting');
  const starting = isWithinGrace ? booting.length + joined.length : 0;
  const apart = slotMembers.filter((node) => node?.condition === 'Island').length;
  const doubtful = seats.filter(
    ({ instanceId }, at) => instanceId !== null && !core.includes(instanceId) && mayRecover(slotMembers[at], nowMs),
  ).length;
  // Instances that run outside the Auto Scaling group are not probed. They count as unclear only if no member is
  // healthy, because a healthy member's list would show whether they are in the cluster.
  const unprobed =
    core.length === 0 && observation.inventory.ok
      ? unprobedMembers(parts.known, observation.inventory.value).filter(
          (instanceId) => !seats.some(isSame({ instanceId })),
        )
      : [];
  const unclear = doubtful + unprobed.length + undiagnosedNewMembers(observation, nodes, seats).length;
  if (healthyCount + apart >= needed) {
    const because = `${count}; ${apart} more ${apart === 1 ? 'is' : 'are'} running, but split off`;
    return { condition: 'Split', because, core };
  }
  if (healthyCount + apart + unclear >= needed) {
    return {
      condition: 'Unknown',
      because: `${count}; the state of the others is not confirmed`,
      core,
    };
  }
  // A member that is within its tolerance may answer again, so the cluster is not down yet.
  const isDown = core.length === 0 && slotMembers.every((node) => !node || toleratedSuspicion(node, nowMs) === null);
  const condition = isDown ? 'Down' : 'QuorumLost';
  const stalled = stalledMembers(parts);
  if (stalled > 0) {
    const because = `${healthyCount} of ${seats.length} members healthy (quorum: ${needed}); ${stalled} ${stalled === 1 ? 'responds but is' : 'respond but are'} stalled`;
    return { condition, because, core, isStalled: true };
  }
  if (healthyCount + apart + unclear + starting >= needed) {
    return { condition: 'Forming', because: `${count}; ${starting} starting`, core };
  }
  const isSilent = isDown && slotMembers.every((node) => node?.isResponsive !== true);
  const because = isSilent ? `no member responds (quorum: ${needed})` : count;
  return { condition, because, core };
};

/**
 * The number of stalled members, if the responsive members that list each other would have quorum; otherwise 0. Such a
 * cluster is blocked on something, but still has all its data. In a fleet of two, one stalled member is handled by
 * eviction.
 */
const stalledMembers = ({ nodes, known, core, seats }: ClusterInputs): number => {
  if (nodes.every(({ condition }) => condition !== 'Stuck')) return 0;
  const responsive = nodes.filter((node) => node.isResponsive === true && seats.some(isSame(node)));
  const views = new Set(responsive.map(({ instanceId }) => known[instanceId]?.view));
  const listed = new Map([...views].map((view) => [view, new Set(view)]));
  const lists = (one: Diagnosis, other: Diagnosis): boolean =>
    listed.get(known[one.instanceId]?.view)?.has(other.address) === true;
  const together = responsive.filter(
    (node) => responsive.filter((other) => lists(node, other) && lists(other, node)).length >= quorumOf(seats.length),
  );
  const isEvictionCase = seats.length <= 2 && core.length > 0;
  return isEvictionCase ? 0 : together.filter(({ condition }) => condition === 'Stuck').length;
};

/**
 * Appends a warning to the diagnosis text (`because`) for each cluster member that is outside the Auto Scaling group.
 * Quorate does not manage such members, and their operator may not know that the cluster still depends on them.
 */
export const withOutsiders = (
  cluster: ClusterDiagnosis,
  nodes: GroupState['nodes'],
  { instances, outside = [], readAtMs }: Inventory,
  listed: ReadonlySet<Address>,
): ClusterDiagnosis => {
  const outsiders = [
    ...outside.filter((id) => readAtMs - (nodes[id]?.missingSinceMs ?? readAtMs) >= GONE_AFTER_MS),
    ...instances.filter((each) => isDetached(each) && listed.has(each.address)).map(({ instanceId }) => instanceId),
  ].map((id) => `, and ${id} is a member outside the group: stop its service, or attach it again`);
  return { ...cluster, because: [cluster.because, ...outsiders].join('') };
};

/** New members that have no slot and cannot be diagnosed. They may be the cluster that now serves requests. */
const undiagnosedNewMembers = (
  { inventory }: Observation,
  nodes: readonly Diagnosis[],
  seats: readonly MemberSlot[],
): readonly Diagnosis[] =>
  nodes.filter(
    (node) =>
      (node.condition === 'Unknown' || node.condition === 'Unreachable') &&
      !seats.some(isSame(node)) &&
      inventory.ok &&
      inventory.value.instances.some((each) => isSame(node)(each) && !isLeaving(each)),
  );

/**
 * Whether the member in a slot may still recover: its condition does not allow eviction (for example, because the
 * probers disagree), its failure is still within the tolerance, or it is briefly missing from the inventory.
 */
const mayRecover = (holder: Diagnosis | undefined, nowMs: number): boolean =>
  holder === undefined ||
  !EVICTABLE.includes(holder.condition) ||
  (holder.suspicion !== null && nowMs < holder.suspicion.ripeAtMs);

/**
 * Updates the member slots, from which quorum is calculated.
 *
 * A joining member gets a slot once the cluster has listed it for `stableAfterMs`. Scaling from 3 to 6 therefore adds
 * one stable member at a time and never looks like a loss of quorum. The slot of an evicted or vanished member becomes
 * vacant, and still counts until a new member fills it. An instance that is leaving the group vacates its slot at once,
 * although it may drain for minutes; otherwise its replacement would add a slot. Only a deliberate scale-in (a desired
 * capacity below the number of slots) removes vacant slots.
 */
export const memberSlotsAfter = (
  seats: readonly MemberSlot[],
  inventory: Inventory,
  nodes: Readonly<Record<InstanceId, MemberState>>,
  stableBeforeMs: number,
): readonly MemberSlot[] => {
  // During a graceful replacement, the member keeps its slot until it has stopped and no member lists it.
  const isStopped = (instance: Instance): boolean =>
    isInOwnStandby(instance) && (nodes[instance.instanceId]?.listedSinceMs ?? null) === null;
  const staying = inventory.instances
    .filter((instance) => !isLeaving(instance) && !isStopped(instance))
    .map(({ instanceId }) => instanceId);
  const isStaying = new Set(staying);
  const kept = seats.map(({ seat, instanceId }): MemberSlot => {
    const stays = instanceId !== null && (isStaying.has(instanceId) || isMissing(nodes[instanceId], inventory));
    return { seat, instanceId: stays ? instanceId : null };
  });
  const seated = new Set(kept.map(({ instanceId }) => instanceId));
  const joiners = staying
    .filter((id) => !seated.has(id))
    .filter((id) => {
      const listedSinceMs = nodes[id]?.listedSinceMs ?? null;
      return listedSinceMs !== null && listedSinceMs <= stableBeforeMs;
    })
    .sort();
  // An instance that Quorate put in Auto Scaling's Standby state is not part of the desired capacity, but it keeps its
  // slot until its member has stopped.
  const standing = inventory.instances.filter((instance) => isInOwnStandby(instance) && !isStopped(instance)).length;
  return withoutSurplusSlots(joiners.reduce(assignSlot, kept), inventory.desired + standing);
};

/**
 * Whether the instance has been missing from the inventory so briefly that AWS's response may only be stale. This
 * excludes a `Ghost`, whose instance is known to be gone.
 */
const isMissing = (node: MemberState | undefined, { readAtMs }: Inventory): boolean =>
  node !== undefined &&
  node.missingSinceMs !== null &&
  readAtMs - node.missingSinceMs < GONE_AFTER_MS &&
  node.condition !== 'Ghost';

const assignSlot = (seats: readonly MemberSlot[], instanceId: InstanceId): readonly MemberSlot[] => {
  const vacant = seats.find((seat) => seat.instanceId === null);
  if (vacant !== undefined) {
    return seats.map((seat) => (seat === vacant ? { ...seat, instanceId } : seat));
  }
  const highest = Math.max(0, ...seats.map(({ seat }) => seat));
  return [...seats, { seat: highest + 1, instanceId }];
};

const withoutSurplusSlots = (seats: readonly MemberSlot[], wanted: number): readonly MemberSlot[] => {
  const surplus = Math.max(0, seats.length - wanted);
  const vacant = seats.filter(({ instanceId }) => instanceId === null).slice(-surplus);
  return surplus === 0 ? seats : seats.filter((seat) => !vacant.includes(seat));
};

interface ObservedCluster {
  readonly cluster: ClusterDiagnosis;
  readonly seats: readonly MemberSlot[];
  readonly nodes: GroupState['nodes'];
  readonly nowMs: number;
}

type QuorumLossFields = Pick<GroupState, 'loss' | 'lostMs'>;
type PreviousState = QuorumLossFields & Pick<GroupState, 'lastTickMs' | 'cluster'> & Pick<State, 'failover'>;

/**
 * Tracks how long quorum has been lost. Time in which no prober can see the cluster does not count. Members that answer
 * intermittently can form a quorum in some rounds (docs/adr/0011). Quorum is not lost in those rounds, but the
 * accumulated time (`lostMs`) is kept until the members have answered for long enough.
 */
export const quorumLossAfter = (
  before: PreviousState,
  { cluster, seats, nodes, nowMs }: ObservedCluster,
): QuorumLossFields => {
  const { loss, lastTickMs, failover } = before;
  const passedMs = Math.max(0, nowMs - lastTickMs);
  // During a failover the accumulated time is reset, so a later loss of quorum is confirmed from zero.
  const lostMs = failover === null ? before.lostMs : 0;
  const sinceMs = loss?.sinceMs ?? nowMs;
  switch (cluster.condition) {
    case 'Quorate':
    case 'Degraded': {
      const stable = seats.filter(({ instanceId: id }) => {
        const node = id !== null && cluster.core.includes(id) ? nodes[id] : undefined;
        return node !== undefined && !hasRecentFailures(node);
      });
      return { loss: null, lostMs: stable.length >= quorumOf(seats.length) ? 0 : lostMs };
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
      // While the loss of quorum is uncertain, the elapsed time is subtracted from `lostMs`. If the loss was certain in
      // the previous tick, `lostMs` is reset to 0 instead.
      const isDoubted = (loss?.sureSinceMs ?? null) !== null;
      const leftMs = isDoubted ? 0 : Math.max(0, lostMs - passedMs);
      return { loss: { ...loss, sinceMs, sureSinceMs: null }, lostMs: leftMs };
    }
  }
};

/** The member is healthy and in the cluster, even if its instance is due to be replaced. */
const isHealthyCondition = (condition: NodeCondition | undefined): boolean =>
  condition === 'Healthy' || condition === 'Impaired' || condition === 'Retiring';

const blindReason = ({ rounds }: Observation): string => {
  if (rounds.length === 0) return 'there is no prober';
  const reasonOf = (round: Round): string => ('failed' in round ? round.failed : 'sees nothing');
  return [...new Set(rounds.map(reasonOf))]
    .map((reason) => {
      const observers = rounds.filter((round) => reasonOf(round) === reason);
      return `${observers.map(({ observer }) => observer).join(' and ')}: ${reason}`;
    })
    .join('; ');
};
