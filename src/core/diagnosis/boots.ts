/** Records what the startup grace (facts/grace.ts) rests on: boot times, and what AWS says about new instances. */

import { learnedGraceOf } from '../facts/grace.ts';
import { isLeaving } from '../facts/instance.ts';
import type { Observation } from '../model/observation.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import type { Instance } from '../model/observed/inventory.ts';
import type { State } from '../model/state.ts';
import { causeOf } from '../model/stored/eviction.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';

const BOOTS_KEPT = 20;

const withBoot = (boots: readonly number[], bootMs: number): readonly number[] => [...boots, bootMs].slice(-BOOTS_KEPT);

/** The group's health check grace period, as last read. */
export const healthCheckGraceIn = (
  group: GroupState,
  { inventory }: Observation,
): Pick<GroupState, 'healthCheckGraceMs'> => {
  const graceMs = inventory.ok ? inventory.value.healthCheckGraceMs : group.healthCheckGraceMs;
  return (graceMs ?? group.healthCheckGraceMs) === undefined ? {} : { healthCheckGraceMs: graceMs ?? 0 };
};

/** AWS does not say when an instance came into service, so that is known only if Quorate saw it waiting. */
export const inServiceAfter = (
  { lifecycle }: Instance,
  { inServiceSinceMs }: MemberState,
  nowMs: number,
): Pick<MemberState, 'inServiceSinceMs'> => {
  if (lifecycle.startsWith('Pending')) return { inServiceSinceMs: null };
  return inServiceSinceMs === null ? { inServiceSinceMs: nowMs } : {};
};

type Nodes = Readonly<Record<InstanceId, MemberState>>;

/**
 * Records the boot times of members that the cluster lists for the first time. An instance that was evicted while
 * booting may only have been slow. If the learned grace period was shorter than the configured one, the recorded boots
 * are then discarded.
 */
export const bootsAfter = (
  policy: Policy,
  state: Pick<GroupState, 'boots' | 'nodes'> & Pick<State, 'evictions'>,
  nodes: Nodes,
  instances: readonly Instance[],
): readonly number[] => {
  const { boots } = state;
  const isCut = instances.some((each) => wasEvictedWhileBooting(each, state, nodes));
  if (isCut && learnedGraceOf(policy, boots) < policy.startupGraceMs) return [];
  return instances.reduce((known, { instanceId, launchedAtMs }) => {
    const before = state.nodes[instanceId];
    const node = nodes[instanceId];
    const isNew = before?.listedSinceMs == null && before?.coreUuid == null;
    if (node === undefined || node.listedSinceMs === null || !isNew) return known;
    const isWitnessed = wasBootObserved(policy, node, launchedAtMs);
    return isWitnessed ? withBoot(known, node.listedSinceMs - launchedAtMs) : known;
  }, boots);
};

/**
 * Whether Quorate observed the instance's boot: it first saw the instance soon after the launch, and before it was
 * healthy. Otherwise the time since launch is not a boot time, because the process was restarted or the instance booted
 * before Quorate saw it.
 */
const wasBootObserved = (
  { startupGraceMs }: Policy,
  { firstSeenMs, worksSinceMs }: MemberState,
  launchedAtMs: number,
): boolean => worksSinceMs !== null && firstSeenMs < worksSinceMs && firstSeenMs - launchedAtMs < startupGraceMs;

/** The instance is being replaced because it did not become healthy in time. */
const wasEvictedWhileBooting = (instance: Instance, state: Pick<State, 'evictions'>, nodes: Nodes): boolean =>
  state.evictions.some((each) => isSame(instance)(each) && causeOf(each) === 'failure') &&
  isLeaving(instance) &&
  nodes[instance.instanceId]?.hasWorked === false;
