/**
 * I3 for a cluster of two, which has no quorum to keep. One member is evicted only if the other serves canary reads,
 * and the victim fails for both probers and for a third source: its peer, its host, EC2, or the operator who gives the
 * command. If two healthy members are split from each other, neither is evicted.
 */
import type { Situation } from '../acts.ts';
import { isCutOff } from '../judge/confirmation.ts';
import { findingsOf } from '../judge/round.ts';
import { type InstanceId, isSame } from '../observation.ts';
import { activeGroupState } from '../state.ts';
import { hangsOutsideCluster } from './dropped-member.ts';

/**
 * Whether the cluster consists of this member and one healthy other: in a fleet of two, or in a fleet of three whose
 * third member has left and whose backups were in sync without it.
 */
export const isOneOfTwo = ({ state, cluster }: Situation, instanceId: InstanceId): boolean => {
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
      members.some(
        ({ address, sinceMs }) => address === pair[0] && sinceMs === nodes[survivor]?.uuidSinceMs,
      ))
  );
};

/** Why this member of two may not be evicted; `null`: it may. */
export const twoMemberBlockReason = (
  situation: Situation,
  instanceId: InstanceId,
  isOrdered: boolean,
): string | null => {
  const { state, cluster, observation } = situation;
  const other = cluster.core.find((id) => id !== instanceId) ?? '';
  const servesCanary = findingsOf(other, observation.rounds).some(({ work }) => work === 'done');
  if (!servesCanary)
    return `fleet of two: it is unknown whether ${other} is processing operations (canary)`;
  const { streaks = {} } = activeGroupState(state).nodes[instanceId] ?? {};
  if (Object.keys(streaks).length < 2) return 'fleet of two: it does not fail for both probers';
  // A peer that has dropped the member has confirmed its failure, and cannot be asked about it any more.
  const isDropped = situation.nodes.some(
    (node) => node.instanceId === instanceId && hangsOutsideCluster(situation, node),
  );
  return isCutOff(situation, instanceId) || isDropped || isOrdered
    ? null
    : `fleet of two: neither ${other} nor its own host confirms the failure: npx quorate evict ${instanceId} --reason "..."`;
};
