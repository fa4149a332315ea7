/**
 * The operator-control rule (I5): what operators have decided takes precedence over Quorate's actions. That covers
 * shadow mode, `quorate pause`, a Hazelcast cluster state such as FROZEN, an instance tagged `quorate:keep-until`, and
 * changes that others are making to the group.
 */

import { ONE_MEMBER_PER_INSTANCE } from '../diagnosis/neighbour.ts';
import { standingOf } from '../facts/instance.ts';
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock, withOverride } from '../model/actions.ts';
import { instanceIn, isPaused, type Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';

export const blocksPausedFleet = ({ policy, facts, observation }: Assessment): readonly SafetyBlock[] => {
  const { pause } = observation;
  const chosen = facts.chosenState;
  return [
    ...(policy.mode === 'shadow' ? [blockedBy('I5', 'the fleet is in shadow mode')] : []),
    ...(isPaused(observation) && pause !== null
      ? [blockedBy('I5', `paused by ${pause.by}: ${pause.reason}`, null, pause.untilMs)]
      : []),
    ...(chosen === null ? [] : [blockedBy('I5', describeChosenState(chosen))]),
  ];
};

const describeChosenState = (state: string): string =>
  `the cluster state was set to ${state}, so nothing is evicted or replaced: set it back to ACTIVE when the work is done`;

/** Whether a deployment or an instance refresh is running, or may be. It stops and starts members as it needs to. */
export const isDeploying = ({ inventory }: Observation): boolean =>
  !inventory.ok || inventory.value.otherActors.some(({ kind }) => kind !== 'suspendedProcess');

/**
 * Blocks an automatic failover while somebody has suspended `Launch` or `Terminate`. That is how operators keep a group
 * as it is, for example to stop its instances.
 */
export const blocksFrozenGroup = ({ inventory }: Observation): readonly SafetyBlock[] =>
  (inventory.ok ? inventory.value.otherActors : [])
    .filter(({ kind }) => kind === 'suspendedProcess')
    .slice(0, 1)
    .map(({ detail }) => withOverride(blockedBy('I5', `${detail}, so the members may be down on purpose`), 'failover'));

/**
 * Blocks the replacement of an instance while others are changing the group, for example in an instance refresh. The
 * replacement would interfere with that change, or never start. Killing a member's process is still allowed.
 */
export const blocksReplacement = (
  { observation: { inventory } }: Assessment,
  instanceId: InstanceId,
): readonly SafetyBlock[] =>
  inventory.ok
    ? inventory.value.otherActors.map(({ detail }) => {
        const reason = `the group is being changed by others (${detail}): no replacement until that is over`;
        return blockedBy('I5', reason, instanceId);
      })
    : [];

/** An instance tagged `quorate:keep-until` is not killed, fenced or replaced, even if it harms the cluster. */
export const blocksKept = (inventory: Observation['inventory'], instanceId: InstanceId): readonly SafetyBlock[] => {
  const instance = instanceIn({ inventory }, instanceId);
  // An instance that is shutting down has nothing left to keep.
  if (instance?.kept === undefined || standingOf(instance) === 'gone') return [];
  const { kept } = instance;
  const block = blockedBy('I5', `${instanceId} is kept (${kept.reason})`, instanceId, kept.untilMs);
  return [{ ...block, code: 'kept' }];
};

/** An instance that somebody has detached or put in Standby is theirs, for example to debug it. */
export const blocksSetAside = (observation: Observation, instanceId: InstanceId): readonly SafetyBlock[] => {
  const instance = instanceIn(observation, instanceId);
  return instance !== undefined && standingOf(instance) === 'setAside'
    ? [blockedUnlessEvicted('I5', `${instanceId} was taken out of service (${instance.lifecycle})`, instanceId)]
    : [];
};

/**
 * Blocks the action if a second member runs on the same instance, because that member would not be stopped gracefully.
 */
export const blocksSharedInstance = (state: State, instanceId: InstanceId): readonly SafetyBlock[] =>
  activeGroupState(state).nodes[instanceId]?.neighbour == null
    ? []
    : [blockedBy('I5', `another member runs on ${instanceId}: ${ONE_MEMBER_PER_INSTANCE}`, instanceId)];
