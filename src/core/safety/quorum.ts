/**
 * I3, quorum: the cluster must keep quorum without the victim. New members do not count, nor does a member that failed
 * a moment ago: an unhealthy member may flap, and a memory leak hits all members at the same time.
 *
 * Without quorum, members that are gone may be replaced, because the serving members lose nothing. The same holds for a
 * new member that never started. An island is not evicted then: Quorate cannot tell which partition is the real
 * cluster, and partitions merge by themselves. That also covers a cluster that splits before it was stable, when only
 * one partition has member slots (`seats`).
 */
import { blockedBy, type SafetyBlock, type Situation } from '../acts.ts';
import { isRepairable, MIN_MEMBERS_FOR_QUORUM, onlyZoneSeen } from '../judge/quorum-loss.ts';
import type { InstanceId } from '../observation.ts';
import { activeGroupState, type Diagnosis, quorumOf } from '../state.ts';
import { isSplitWaitingFor } from './certainty.ts';
import { quorumThatDropped } from './dropped-member.ts';
import { isOneOfTwo, twoMemberBlockReason } from './two-members.ts';

/** The circumstances of a member's removal. */
export interface Removal {
  /**
   * An operator's command. The operator may know why a fourth member fails within the hour, and is a third source in a
   * fleet of two.
   */
  readonly isOrdered?: boolean;
  /** The member leaves only after a spare has joined; quorum is checked again then. */
  readonly hasSpare?: boolean;
}

const GONE: readonly Diagnosis['condition'][] = ['Dead', 'Ghost'];

export const blocksQuorumLoss = (
  situation: Situation,
  instanceId: InstanceId,
  { isOrdered = false, hasSpare = false }: Removal = {},
): readonly SafetyBlock[] => {
  const { policy, state, observation, cluster } = situation;
  const { nodes, seats } = activeGroupState(state);
  const condition = nodes[instanceId]?.condition ?? 'Unknown';
  const hasSlot = seats.some((seat) => seat.instanceId === instanceId);
  const hasNeverJoined =
    condition === 'Dead' &&
    !hasSlot &&
    cluster.core.length > 0 &&
    // If the probers see only one zone, the member may have joined a partition in another zone.
    onlyZoneSeen(state, observation) === null;
  const isGone = GONE.includes(condition) && !isListedByMinority(situation, instanceId);
  if (hasNeverJoined || (isGone && isRepairable(situation))) return [];
  if (isSplitWaitingFor(situation, instanceId)) return [];
  if (quorumThatDropped(situation, instanceId).length > 0) return [];
  const desired = observation.inventory.ok ? observation.inventory.value.desired : 0;
  if (condition === 'Island' && !hasSlot && cluster.core.length < quorumOf(desired)) {
    const reason = `${cluster.core.length} of ${desired} members are together, which is no quorum: the separated members may be the real cluster`;
    return [blockedBy('I3', reason, instanceId)];
  }
  const needed = quorumOf(seats.length);
  const healthyAtMs = seats
    .flatMap((seat) => seat.instanceId ?? [])
    .filter((id) => id !== instanceId && cluster.core.includes(id))
    // A member that one prober cannot reach may be in an isolated zone.
    .filter((id) => Object.keys(nodes[id]?.streaks ?? {}).length === 0)
    .flatMap((id) => nodes[id]?.worksSinceMs ?? [])
    .map((sinceMs) => sinceMs + policy.faultToleranceMs)
    .sort((a, b) => a - b);
  const left = healthyAtMs.filter((atMs) => observation.nowMs >= atMs).length;
  // A fleet of two has no member to spare, unless the victim has no slot (it is in Standby, or new).
  if (left >= needed && (seats.length >= MIN_MEMBERS_FOR_QUORUM || !hasSlot)) return [];
  if (seats.length < MIN_MEMBERS_FOR_QUORUM || (left === 1 && isOneOfTwo(situation, instanceId))) {
    if (left === 1 && hasSpare) return [];
    const reason =
      left === 1
        ? twoMemberBlockReason(situation, instanceId, isOrdered)
        : describeTooFewMembers(seats.length);
    return reason === null ? [] : [blockedBy('I3', reason, instanceId)];
  }

  const reason = `eviction would break quorum: ${left} of ${seats.length} healthy, ${needed} required`;
  // The block ends when enough members have been healthy for long enough.
  return [blockedBy('I3', reason, instanceId, healthyAtMs[needed - 1])];
};

/** Another partition still lists this member. Without quorum we cannot tell which partition is the real cluster. */
const isListedByMinority = ({ state, cluster }: Situation, instanceId: InstanceId): boolean => {
  const { nodes } = activeGroupState(state);
  const address = nodes[instanceId]?.address ?? '';
  return Object.entries(nodes).some(
    ([id, { lastView }]) =>
      id !== instanceId && !cluster.core.includes(id) && lastView?.includes(address) === true,
  );
};

const describeTooFewMembers = (seats: number): string =>
  seats === 0
    ? 'no member has been stable yet'
    : `no member of the ${seats} would be left that is known to be healthy`;
