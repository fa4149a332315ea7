/**
 * Decides the startup grace: how long a starting member gets, and from when. A grace period that is too short terminates
 * instances that would have started, which is how Auto Scaling can fail to bring a cluster back. A grace period that is
 * too long waits for dead instances.
 */

import type { Diagnosed } from '../model/actions.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import type { Grace } from '../model/facts.ts';
import type { Observation } from '../model/observation.ts';
import { instanceIn } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { isSame } from '../model/observed/identity.ts';
import { type Instance, isInOwnStandby } from '../model/observed/inventory.ts';
import { unfinishedRestarts } from '../model/restarts.ts';
import { activeGroupState, hostOf } from '../model/state.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';

/** With fewer recorded boots, the grace period from the fleets file applies. */
const MIN_BOOTS = 5;
/** The grace period is twice the 90th percentile of the boot times. */
const SLOW_BOOT_QUANTILE = 0.9;
const SLOW_BOOT_FACTOR = 2;
/**
 * The lower limit of the learned grace period, because an instance can take a minute just to start its operating
 * system. A shorter grace period in the fleets file lowers this limit.
 */
const MIN_GRACE_MS = 60_000;
/** The learned grace period is at most three times the configured one. */
const MAX_GRACE_FACTOR = 3;

/**
 * What is starting.
 * - `boot`: a new instance.
 * - `restart`: a new process on an instance whose member has been in the cluster.
 * - `planned`: a spare or a standby group. Giving up on those early costs more than waiting.
 */
type Start = 'boot' | 'restart' | 'planned';

export const graceOf = (
  policy: Policy,
  group: Pick<GroupState, 'boots' | 'healthCheckGraceMs'>,
  start: Start,
): number =>
  Math.max(
    learnedGraceOf(policy, group.boots),
    // Short boots of new instances say little about a service that an operator or a deployment restarts.
    start === 'boot' ? 0 : policy.startupGraceMs,
    // The team has told Auto Scaling this about new instances. A restarted process that runs alone must not get it.
    start === 'restart' || policy.isStartupGraceSet === true ? 0 : (group.healthCheckGraceMs ?? 0),
  );

/** A process that answers but has never joined may be the first one or a restarted one, so it gets the longer grace. */
export const memberGraceOf = (
  policy: Policy,
  group: GroupState,
  instanceId: InstanceId,
  { inventory }: Observation,
): number => {
  const { hasWorked = true, coreUuid } = group.nodes[instanceId] ?? {};
  // While a graceful replacement keeps an instance in Standby, the new instance is its spare.
  if (!hasWorked)
    return graceOf(policy, group, inventory.ok && inventory.value.instances.some(isInOwnStandby) ? 'planned' : 'boot');
  return Math.max(graceOf(policy, group, 'restart'), coreUuid === null ? graceOf(policy, group, 'boot') : 0);
};

export const graceStateOf = (
  policy: Policy,
  group: GroupState,
  instanceId: InstanceId,
  observation: Observation,
): Grace => {
  const [instance, memory] = [instanceIn(observation, instanceId), group.nodes[instanceId]];
  if (instance === undefined || memory === undefined) return 'unknown';
  const { nowMs } = observation;
  // The next process has not started yet, so only `graceEndOf` can tell.
  if (memory.hasWorked && memory.refusedAtMs === nowMs) return 'unknown';
  const fromMs = Math.max(graceBeginsAtMs(instance, memory, nowMs), memory.hasWorked ? memory.uuidSinceMs : 0);
  if (nowMs - fromMs >= memberGraceOf(policy, group, instanceId, observation)) return 'none';
  return memory.hasWorked ? 'restart' : 'boot';
};

/**
 * When the grace of a member's current failure ends. It runs from the failure or from Quorate's restart, because the
 * start of a process whose port is closed is not known.
 */
export const graceEndOf = (diagnosed: Diagnosed, node: Pick<Diagnosis, 'instanceId' | 'suspicion'>): number => {
  const { policy, state, observation } = diagnosed;
  const restart = unfinishedRestarts(state).find(isSame(node));
  const fromMs = restart?.phaseSinceMs ?? hostOf(state, node.instanceId)?.outage?.graceFromMs;
  const instance = instanceIn(observation, node.instanceId);
  const memory = activeGroupState(state).nodes[node.instanceId];
  const bootMs = instance && memory ? graceBeginsAtMs(instance, memory, observation.nowMs) : 0;
  return (
    Math.max(fromMs ?? node.suspicion?.sinceMs ?? observation.nowMs, bootMs) +
    memberGraceOf(policy, activeGroupState(state), node.instanceId, observation)
  );
};

/**
 * When an instance's grace period begins: at its last start by EC2, or when it has come into service if that is later. A
 * launch lifecycle hook may hold it for an hour, and has a timeout of its own.
 */
const graceBeginsAtMs = ({ launchedAtMs }: Instance, { inServiceSinceMs = 0 }: MemberState, nowMs: number): number =>
  Math.max(launchedAtMs, inServiceSinceMs ?? nowMs);

export const learnedGraceOf = ({ startupGraceMs }: Policy, boots: readonly number[]): number => {
  if (boots.length < MIN_BOOTS) return startupGraceMs;
  const sorted = [...boots].sort((a, b) => a - b);
  const slow = sorted[Math.ceil(sorted.length * SLOW_BOOT_QUANTILE) - 1] ?? startupGraceMs;
  const minMs = Math.min(MIN_GRACE_MS, startupGraceMs);
  return Math.min(Math.max(slow * SLOW_BOOT_FACTOR, minMs), startupGraceMs * MAX_GRACE_FACTOR);
};
