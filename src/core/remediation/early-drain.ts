/**
 * Drain first: a sole suspect is deregistered within its tolerance. That destroys nothing, so neither the gate nor the rate limit is asked.
 * reversible/registrations.ts makes the change and undoes it.
 */

import { peerVerdict } from '../diagnosis/peers.ts';
import { recentSilencesOf } from '../diagnosis/silences.ts';
import type { Member, PlanContext } from '../model/actions.ts';
import { instanceIn } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import { standingOf } from '../model/observed/lifecycle.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures } from '../model/stored/group.ts';
import { blocksDeregistration } from '../safety/rules.ts';

const PROBERS = 2;

export const mayDrainEarly = (tick: PlanContext, node: Member): boolean => {
  const { policy, state, observation } = tick;
  const { inventory, rounds, startedAtMs } = observation;
  const { instanceId, suspicion, facts } = node;
  const { deregisterAfterMs } = policy;
  // Requests to a stalled member's data hang on every target, so draining it helps nobody.
  if (deregisterAfterMs === undefined || suspicion === null || suspicion.evidence === 'stuck') return false;
  const instance = instanceIn(observation, instanceId);
  if (!inventory.ok || instance === undefined || state.failover !== null) return false;
  const { streaks = {}, hasWorked = false } = activeGroupState(state).nodes[instanceId] ?? {};
  const failing = Object.values(streaks).filter(
    ({ sinceMs, quietSinceMs }) => quietSinceMs === null && startedAtMs - sinceMs >= deregisterAfterMs,
  );
  // A deregistered target is no evidence any more, so the eviction must not need it: neither to confirm the failure, nor to skip a cooldown.
  const isCoolingDown = state.kills.some(({ atMs }) => startedAtMs - atMs < policy.cooldownMs);
  const isConfirmed =
    facts.isCutOff ||
    (failing.every(({ reached }) => reached) &&
      !isCoolingDown &&
      peerVerdict(instanceId, rounds, tick.cluster.core) !== 'reached');
  return (
    hasWorked &&
    inventory.value.mayRegisterSlowly !== true &&
    failing.length >= PROBERS &&
    isConfirmed &&
    standingOf(instance) === 'serving' &&
    instance.kept === undefined &&
    areOthersHealthy(tick, node) &&
    inventory.value.instances.some((each) => !isSame(node)(each) && each.target === 'healthy') &&
    blocksDeregistration(tick, instanceId).length === 0
  );
};

/** Moving a member's requests to peers that are suspect or slow would deepen an overload. */
export const areOthersHealthy = (
  { state, nodes, observation }: PlanContext,
  { instanceId }: Pick<Member, 'instanceId'>,
): boolean =>
  nodes
    .filter((each) => each.instanceId !== instanceId && (each.facts.isListed || each.facts.slot !== null))
    .every((each) => {
      const memory = activeGroupState(state).nodes[each.instanceId];
      return (
        each.facts.isHealthy &&
        observation.nowMs >= (each.facts.countsForQuorumAtMs ?? Infinity) &&
        memory !== undefined &&
        memory.late === undefined &&
        !hasRecentFailures(memory)
      );
    });

/** The longest wait is 8 times `stableAfterMs`, 80 s by default. */
const DOUBLINGS_MAX = 3;

/** A member that pauses often stays deregistered for longer each time. A new process owes nothing. */
export const isStableAgain = (
  tick: PlanContext,
  { instanceId, condition }: Member,
  failingSinceMs: number,
): boolean => {
  const { policy, state, observation } = tick;
  const { worksSinceMs = null, refusedAtMs = 0 } = activeGroupState(state).nodes[instanceId] ?? {};
  const doublings = Math.min(DOUBLINGS_MAX, Math.max(0, recentSilencesOf(state, instanceId) - 1));
  return (
    refusedAtMs >= failingSinceMs ||
    condition === 'Unreachable' ||
    observation.nowMs - (worksSinceMs ?? Infinity) >= policy.stableAfterMs * 2 ** doublings
  );
};
