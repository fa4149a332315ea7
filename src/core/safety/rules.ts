/**
 * Which safety rules are checked before which step. Every rule is checked every time and all blocks are reported, so
 * that "why did it not act?" gets a complete answer. A block carries the number of its rule:
 *
 * - I2, certainty.ts: the observation is missing, late or ambiguous.
 * - I3, quorum.ts and two-members.ts: the cluster would have no quorum without the member.
 * - I4, replication.ts: backups are still re-replicating after the last loss.
 * - I5, operator-intent.ts: shadow mode, a pause, a cluster state set by an operator, or a protected instance.
 * - I9, rate-limit.ts: there were too many recent kills.
 * - I11 and I12, ownership.ts: the instance is not the fleet's, or its address is not unique.
 *
 * Kills, fences and terminations must also pass gate.ts (I13 to I15). docs/safety.md lists all rules.
 */
import type { SafetyBlock, Situation } from '../acts.ts';
import { type InstanceId, instanceIn, isLeaving } from '../observation.ts';
import { activeGroupState, type Diagnosis } from '../state.ts';
import { blocksBlindAction, blocksUnjudgedCluster } from './certainty.ts';
import { blocksKept, blocksPausedFleet } from './operator-intent.ts';
import { blocksForeignTarget } from './ownership.ts';
import { blocksQuorumLoss, type Removal } from './quorum.ts';
import { blocksOverRateLimit } from './rate-limit.ts';
import { blocksDuringReplication } from './replication.ts';

/** The rules for every action, whether it is a first step or a later one. */
export const blocksAnyAction = (situation: Situation): readonly SafetyBlock[] => [
  ...blocksBlindAction(situation),
  ...blocksPausedFleet(situation),
];

/** The rules for deregistering a node from the load balancer, which costs the cluster nothing and is easily undone. */
export const blocksDeregistration = (
  situation: Situation,
  instanceId: InstanceId,
): readonly SafetyBlock[] => [
  ...blocksAnyAction(situation),
  ...blocksForeignTarget(situation, instanceId),
];

/** The rules for starting to remove one node. */
export const blocksEviction = (
  situation: Situation,
  instanceId: InstanceId,
  removal: Removal = {},
): readonly SafetyBlock[] => [
  ...blocksAnyAction(situation),
  ...blocksUnjudgedCluster(situation, instanceId),
  ...blocksQuorumLoss(situation, instanceId, removal),
  ...blocksDuringReplication(situation, instanceId),
  // Fencing a ghost kills no process.
  ...(activeGroupState(situation.state).nodes[instanceId]?.condition === 'Ghost'
    ? []
    : blocksOverRateLimit(situation, instanceId, removal)),
  ...blocksForeignTarget(situation, instanceId),
  ...blocksKept(situation.observation.inventory, instanceId),
];

/**
 * The rules for the next step of an eviction in progress. A victim that is seen to fail, or that AWS is terminating, no
 * longer counts towards quorum. A victim that has recovered, or that no prober saw, may count.
 */
export const blocksNextEvictionStep = (
  situation: Situation,
  { instanceId, suspicion }: Diagnosis,
): readonly SafetyBlock[] => {
  const instance = instanceIn(situation.observation, instanceId);
  const isOut = suspicion !== null || (instance !== undefined && isLeaving(instance));
  return [
    ...blocksAnyAction(situation),
    ...(isOut ? [] : blocksQuorumLoss(situation, instanceId)),
    ...blocksKept(situation.observation.inventory, instanceId),
  ];
};
