/** The rules for actions that destroy nothing. permit.ts has those for the others. */
import type { Assessment, SafetyBlock } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { blocksBlindAction } from './certainty.ts';
import { blocksPausedFleet } from './operator-intent.ts';
import { blocksForeignTarget } from './ownership.ts';

/** The rules for every action, whether it is a first step or a later one. */
export const blocksAnyAction = (situation: Assessment): readonly SafetyBlock[] => [
  ...blocksBlindAction(situation),
  ...blocksPausedFleet(situation),
];

/** The rules for deregistering a node from the load balancer, which costs the cluster nothing and is easily undone. */
export const blocksDeregistration = (situation: Assessment, instanceId: InstanceId): readonly SafetyBlock[] => [
  ...blocksAnyAction(situation),
  ...blocksForeignTarget(situation, instanceId),
];
