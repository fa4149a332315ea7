/**
 * Early drain: when exactly one member is failing, it is deregistered from the load balancer before its failure
 * tolerance has run out. So is a member that is shutting down, and a silent last copy or a degraded member, while its
 * remedy waits. Deregistering destroys nothing, so neither the safety gate nor the rate limit applies.
 * reversible/registrations.ts makes the change and undoes it.
 */

import { isUnsteady, keepsFailing } from '../diagnosis/degradation.ts';
import { losesPackets } from '../diagnosis/packet-loss.ts';
import { isFullyStalled, mayShortenWaits } from '../diagnosis/short-waits.ts';
import { mayOnlyBeUnreadable } from '../diagnosis/unreadable.ts';
import { standingOf } from '../facts/instance.ts';
import { isHealthyTarget } from '../facts/targets.ts';
import type { Member, PlanContext } from '../model/actions.ts';
import { isEvictable } from '../model/diagnosis.ts';
import { instanceIn } from '../model/observation.ts';
import { isSame } from '../model/observed/identity.ts';
import type { Instance, Inventory } from '../model/observed/inventory.ts';
import { activeGroupState } from '../model/state.ts';
import { hasRecentFailures } from '../model/stored/group.ts';
import { SYMPTOMS, stallsPeers } from '../model/symptoms.ts';
import { isDeploying } from '../safety/operator-intent.ts';
import { blocksDeregistration } from '../safety/rules.ts';
import { isAwaitedLastCopy } from '../safety/silent-member.ts';
import { isLeftToBalancer } from './application/checks.ts';

const PROBERS = 2;

export const mayDrainEarly = (tick: PlanContext, node: Member): boolean => {
  const { policy, state, observation } = tick;
  const { inventory, nowMs } = observation;
  const { deregisterAfterMs } = policy;
  const isDue =
    isDrainedAsDegraded(tick, node) ||
    isDrainedForShutdown(tick, node) ||
    (deregisterAfterMs !== undefined &&
      (isSoleSuspect(tick, node, deregisterAfterMs) ||
        (isEvictable(node, nowMs) && isAwaitedLastCopy(tick, node.facts))));
  if (!isDue || !inventory.ok || state.failover !== null) return false;
  const instance = instanceIn(observation, node.instanceId);
  // A suspect may be drained in the same tick, so it takes nothing over.
  const isSuspected = (other: Instance): boolean =>
    tick.nodes.find(isSame(other))?.suspicion != null ||
    activeGroupState(state).nodes[other.instanceId]?.shutdown !== undefined;
  return (
    instance !== undefined &&
    inventory.value.mayRegisterSlowly !== true &&
    standingOf(instance) === 'serving' &&
    instance.kept === undefined &&
    inventory.value.instances.some((each) => canTakeOver(each, instance, inventory.value) && !isSuspected(each)) &&
    blocksDeregistration(tick, node.instanceId).length === 0
  );
};

/** Writes through the member fail. A shutdown that ends within the fault tolerance, or a deployment's, is left alone. */
export const isDrainedForShutdown = ({ policy, state, observation }: PlanContext, { instanceId }: Member): boolean => {
  const { sinceMs = Infinity } = activeGroupState(state).nodes[instanceId]?.shutdown ?? {};
  return observation.nowMs - sinceMs >= policy.faultToleranceMs && !isDeploying(observation);
};

/** application/sequence.ts decides on the drain for a failing application. */
const isDrainedAsDegraded = (tick: PlanContext, node: Member): boolean =>
  tick.policy.leavesDegraded !== true &&
  node.degraded !== undefined &&
  stallsPeers(node.degraded.symptom) &&
  isDegradedAlone(tick, node) &&
  areOthersHealthy(tick, node);

/** Whether the member is degraded, and its peers are healthy apart from what its symptom does to them. */
export const isDegradedAlone = (tick: PlanContext, node: Member): boolean => {
  const { policy, state, observation } = tick;
  if (node.degraded === undefined) return false;
  const peers = tick.nodes.filter((each) => each.facts.isListed && !isSame(node)(each));
  const isSound = ({ instanceId }: Member): boolean =>
    SYMPTOMS.filter(stallsPeers).every(
      (each) => !keepsFailing(policy, activeGroupState(state).nodes[instanceId] ?? {}, each, observation.nowMs),
    );
  // Members with a cut link between them pass their probes, but may split once this one has left.
  const isPeer = (instanceId: string): boolean => peers.some(isSame({ instanceId }));
  const arePeersCut = activeGroupState(state).cuts.some(({ via, to }) => isPeer(via) && isPeer(to));
  return peers.length > 0 && !arePeersCut && peers.every(isSound) && areOthersHealthy({ ...tick, nodes: peers }, node);
};

const isSoleSuspect = (tick: PlanContext, node: Member, deregisterAfterMs: number): boolean => {
  const { state, observation } = tick;
  const { startedAtMs } = observation;
  const { instanceId, suspicion, facts } = node;
  if (suspicion === null || isLeftToBalancer(tick, node)) return false;
  const group = activeGroupState(state);
  if (mayOnlyBeUnreadable(group, facts)) return false;
  const { streaks = {}, hasWorked = false } = group.nodes[instanceId] ?? {};
  // Requests for a stalled member's data hang whichever member receives them. So it is drained only if its kill is so
  // near that the load balancer would otherwise send requests to a closed port.
  const isKillNear = isFullyStalled({ streaks }) && mayShortenWaits(tick, instanceId);
  if (suspicion.evidence === 'stuck' && !isKillNear) return false;
  const failing = Object.values(streaks).filter(
    ({ sinceMs, quietSinceMs }) => quietSinceMs === null && startedAtMs - sinceMs >= deregisterAfterMs,
  );
  // Once the member is deregistered, the load balancer no longer checks its health. So drain it only if a later
  // eviction will not need that health check to confirm the failure.
  // Peers cannot be asked about a member that they have dropped, but the drop confirms the failure.
  const isDropped = !facts.isListed && tick.facts.cluster.canServe;
  const isConfirmed =
    facts.isCutOff ||
    isDropped ||
    (failing.every(({ reached }) => reached) && (isKillNear || facts.probes.peers !== 'reached'));
  return hasWorked && failing.length >= PROBERS && isConfirmed && areOthersHealthy(tick, node);
};

/** Without cross-zone load balancing, a request that enters a zone without a target gets a 503. */
const canTakeOver = (other: Instance, drained: Instance, { isZonal }: Inventory): boolean =>
  !isSame(drained)(other) && isHealthyTarget(other) && (isZonal !== true || other.zone === drained.zone);

/**
 * Whether all other members are healthy and respond in time. A member is drained only then, because moving its requests
 * to members that are failing or slow would make an overload worse.
 */
export const areOthersHealthy = (
  { policy, state, nodes, observation }: PlanContext,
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
        !hasRecentFailures(memory) &&
        !isUnsteady(policy, memory, observation.nowMs)
      );
    });

/**
 * Whether a member that was drained early has been healthy for long enough to be registered again. One that keeps failing
 * must be steady first, unless no other target is healthy. Any other has no wait if its process has been restarted since
 * the failure began, or if only a prober's path makes it `Unreachable`.
 */
export const isStableAgain = (tick: PlanContext, node: Member, failingSinceMs: number): boolean => {
  const { policy, state, nodes, observation } = tick;
  const memory = activeGroupState(state).nodes[node.instanceId];
  const { worksSinceMs = null, refusedAtMs = 0 } = memory ?? {};
  const isServed = nodes.some(
    (each) => !isSame(node)(each) && isHealthyTarget(instanceIn(observation, each.instanceId)),
  );
  if (isServed && isUnsteady(policy, memory ?? {}, observation.nowMs)) return false;
  return (
    refusedAtMs >= failingSinceMs ||
    (node.condition === 'Unreachable' && !losesPackets(memory ?? {})) ||
    observation.nowMs - (worksSinceMs ?? Infinity) >= policy.stableAfterMs
  );
};
