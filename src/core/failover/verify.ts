/** Verifies the new group before traffic is switched to it (I10): it serves requests, and its sessions are up to date. */

import { lostSinceMs } from '../diagnosis/quorum-loss.ts';
import { isLeaving } from '../facts/instance.ts';
import { isPartlyStalled } from '../facts/probes.ts';
import { certainlyServes, possiblyFailsUsers } from '../facts/serving.ts';
import { describeTargets, isHealthyTarget, isUncheckedTarget } from '../facts/targets.ts';
import type { Action, Assessment, GroupAction, PlanContext } from '../model/actions.ts';
import { clusterHasQuorum, type GroupDiagnosis, isEvictable, quorumOf } from '../model/diagnosis.ts';
import type { GroupFacts } from '../model/facts.ts';
import { inventoryOf } from '../model/observation.ts';
import { targetOf } from '../model/observed/identity.ts';
import type { Instance } from '../model/observed/inventory.ts';
import { activeGroupState, listedOn } from '../model/state.ts';
import { type Failover, isAutomatic, PHASES_BEFORE_SWITCH } from '../model/stored/failover.ts';
import { registerForFailback } from '../remediation/reversible/registrations.ts';
import { ownershipProblems } from '../safety/ownership.ts';
import { addPreviewRule, checkThroughBalancer, fatalRefusal, reasonForNoRule } from './balancer-check.ts';
import { sinceLastAdvance } from './copy-progress.ts';
import { backToIsolate } from './isolate.ts';
import { hasReplicationCaughtUp, isReplicationRequested } from './sessions.ts';

/** A planned switchover becomes an emergency failover if the cluster loses quorum in the meantime. */
export const escalateOnQuorumLoss = (tick: PlanContext, failover: Failover): Failover => {
  const { nowMs } = tick.observation;
  const { condition, because: how } = tick.cluster;
  if (!failover.isPlanned || !PHASES_BEFORE_SWITCH.includes(failover.phase)) return failover;
  const sinceMs = lostSinceMs(tick);
  if (sinceMs === null || nowMs < sinceMs + tick.policy.confirmMs) return failover;
  const because = `${failover.because}; since then ${condition}: ${how}`;
  // Users begin to wait only now, so the time in which the copy advanced does not count toward its deadline.
  const rescue = { because, begunBy: 'loss', isPlanned: false, ...sinceLastAdvance(failover) } as const;
  return backToIsolate({ ...failover, ...rescue }, nowMs);
};

/** Why the failover should be cancelled before the switch, for a reason that is not the standby's fault. */
export const reasonToCancel = (tick: PlanContext, failover: Failover): string | null => {
  const { begunBy, isPlanned, phase } = failover;
  if (!PHASES_BEFORE_SWITCH.includes(phase)) return null;
  const { condition } = tick.cluster;
  if (begunBy === 'loss' && condition === 'Quorate') return 'the old cluster has recovered';
  // Members that wake after they were dropped run apart until Hazelcast merges them, and only one side could be copied.
  if (isAutomatic(failover) && condition === 'Split') return 'the old members respond again, and may merge';
  return isPlanned ? (fatalRefusal(failover) ?? pendingEvictionReason(tick)) : null;
};

/** Why the new group must not get the traffic; `null` if no problem is known. */
export const reasonAgainstNewGroup = (
  tick: PlanContext,
  { phase, size }: Failover,
  seen: GroupDiagnosis | null,
): string | null => {
  if (!PHASES_BEFORE_SWITCH.includes(phase) || seen === null) return null;
  return mixedWithOldCluster(tick, seen) ?? (phase === 'form' ? failsToForm(tick, seen, size) : null);
};

/**
 * Why a planned switchover must be cancelled in favour of an eviction; `null` if it need not be. No eviction runs while
 * a switchover is being prepared, but an unhealthy member makes requests fail now. Without quorum no member can be
 * evicted, so the switchover continues as the remediation.
 */
const pendingEvictionReason = ({ nodes, cluster, observation }: PlanContext): string | null => {
  const sick = nodes.find((node) => isEvictable(node, observation.nowMs));
  return sick === undefined || !clusterHasQuorum(cluster)
    ? null
    : `${sick.instanceId} is ${sick.condition} and is evicted first: try again when the cluster has recovered`;
};

const mixedWithOldCluster = ({ state, observation }: PlanContext, seen: GroupDiagnosis): string | null => {
  const old = activeGroupState(state);
  const standby = observation.move?.other?.inventory;
  const address =
    listedOn(seen.memory, Object.values(old.nodes)) ??
    listedOn(old, standby?.ok === true ? standby.value.instances : []);
  return address === undefined
    ? null
    : `the standby joined the old cluster (${address} is a member of both): give its members another cluster name, and let them find only each other`;
};

const DISCOVERY_HINT = ': look at their discovery, their cluster name, and what lies between them';

/**
 * How long a responsive new member gets to join the others. Members that start together form one cluster within
 * seconds. A member that has found no other by then looks again only after minutes (Hazelcast's `merge.first.run.delay`
 * is 300 s), so a longer wait does not help.
 */
const JOIN_TIMEOUT_MS = 30_000;

/**
 * Text to append to the message that the cluster did not form. It names the first member whose health is unknown,
 * because the cluster may have formed without the probers seeing it. It is empty if there is no such member.
 */
export const unknownMemberSuffix = (seen: GroupDiagnosis | null): string => {
  const node = seen?.nodes.find(({ condition }) => condition === 'Unknown');
  return node === undefined ? '' : `: ${node.instanceId} ${node.because}`;
};

const failsToForm = ({ observation: { nowMs } }: PlanContext, seen: GroupDiagnosis, size: number): string | null => {
  const { memory, cluster } = seen;
  const working = Object.values(memory.nodes).filter(
    ({ worksSinceMs }) => worksSinceMs !== null && nowMs - worksSinceMs >= JOIN_TIMEOUT_MS,
  );
  return working.length < size || cluster.core.length >= quorumOf(size)
    ? null
    : `the standby cluster does not form: its ${size} members respond, but do not find each other${unknownMemberSuffix(seen) || DISCOVERY_HINT}`;
};

/**
 * Replaces running members of the new group that have not joined its cluster, because requests routed to them would reach
 * a different cluster. They hold no sessions yet. This requires that the others have quorum; otherwise the failover is
 * rolled back.
 */
const dismissIslands = ({ state, observation }: PlanContext, { to, size }: Failover): readonly GroupAction[] => {
  const standby = inventoryOf({ state, observation }, to);
  const side = state.sides[to];
  if (!standby.ok || side.core.length < quorumOf(size)) return [];
  return standby.value.instances
    .filter((instance) => {
      const { instanceId } = instance;
      const { worksSinceMs = null, view = null } = side.nodes[instanceId] ?? {};
      return (
        worksSinceMs !== null &&
        // A member whose member list is unreadable may well have joined.
        view !== null &&
        observation.nowMs - worksSinceMs >= JOIN_TIMEOUT_MS &&
        !side.core.includes(instanceId) &&
        !isLeaving(instance) &&
        ownershipProblems(standby.value, instanceId).length === 0
      );
    })
    .map((each) => ({ kind: 'dismiss', side: to, node: targetOf(each) }));
};

/** Prepares the new group for traffic: starts the load balancer's checks, and replaces members that have not joined. */
export const prepareForTraffic = (tick: PlanContext, failover: Failover): readonly Action[] => [
  ...addPreviewRule(tick, failover),
  ...dismissIslands(tick, failover),
];

/** All members of the new group are healthy, and the application check fails on none of them. */
export const areUp = ({ size }: Failover, seen: GroupDiagnosis | null): boolean =>
  Object.entries(seen?.memory.nodes ?? {}).filter(
    ([id, { worksSinceMs }]) => worksSinceMs !== null && !possiblyFailsUsers(seen?.facts.members.get(id)),
  ).length >= size;

export interface Verification {
  /** Why the new group must not get the traffic yet; `null`: it is verified. */
  readonly problem: string | null;
  /** Why the nodes are verified directly although the fleet has an Application Load Balancer; `null`: they are not. */
  readonly directBecause: string | null;
}

/**
 * The new group responds, a majority of its members is healthy, all healthy members form one cluster, and its sessions
 * are up to date where required.
 */
export const verifyNewGroup = (tick: PlanContext, failover: Failover, facts: GroupFacts | undefined): Verification => {
  const check = tick.policy.verifyBy === 'balancer' ? checkThroughBalancer(tick, failover) : null;
  if (check?.result === 'failed') return { problem: check.reason, directBecause: null };
  const problem =
    problemWithMembers(tick, failover, facts, check?.result !== 'passed') ?? problemWithSessions(tick, failover);
  return { problem, directBecause: check?.result === 'direct' ? check.reason : null };
};

const problemWithSessions = (tick: PlanContext, failover: Failover): string | null => {
  // After a loss of quorum, or with no readable member left, replication is not awaited.
  const mayLag = failover.begunBy === 'loss' || isAllGone(tick);
  const isUpToDate = mayLag || !isReplicationRequested(failover) || hasReplicationCaughtUp(tick, failover);
  return isUpToDate ? null : 'session replication has not caught up';
};

/**
 * Why the new group's members are not ready for traffic; `null` if they are.
 *
 * @param isDirect the probers' application checks stand in for the request through the load balancer
 */
const problemWithMembers = (
  tick: PlanContext,
  failover: Failover,
  facts: GroupFacts | undefined,
  isDirect: boolean,
): string | null => {
  const { to, size } = failover;
  const standby = inventoryOf(tick, to);
  if (!standby.ok) return `the new group cannot be read: ${standby.error}`;
  const [unregistered] = registerForFailback(tick, failover);
  if (unregistered !== undefined) return 'deregistered members could not be registered again';

  const targets = standby.value.instances.filter((each) => isAcceptedTarget(tick, failover, each));
  if (targets.length < quorumOf(size)) {
    const states = describeTargets(standby.value.instances);
    return `too few targets of the new group are healthy (${states}; quorum: ${quorumOf(size)}): check the target group's health check and the nodes' security group`;
  }
  const answering = targets.filter(({ instanceId }) => !isDirect || certainlyServes(facts?.members.get(instanceId)));
  if (answering.length < quorumOf(size))
    return `only ${answering.length} of ${size} nodes of the new group pass the application check`;
  // Every healthy target gets traffic, so a healthy member outside the majority partition would be a second cluster.
  const { core } = tick.state.sides[to];
  const outsider = targets
    .filter((each) => isHealthyTarget(each) || answering.includes(each))
    .find(({ instanceId }) => !core.includes(instanceId));
  return outsider === undefined
    ? null
    : `${outsider.instanceId} would get requests, but has not joined the new cluster`;
};

/**
 * Whether a target in this state is acceptable before the traffic switch. Without a verification rule, the load
 * balancer does not check the new targets until the switch, so unchecked targets are accepted. old-group.ts waits for
 * their health checks afterwards.
 */
const isAcceptedTarget = (tick: PlanContext, failover: Failover, instance: Instance): boolean => {
  if (tick.policy.verifyBy === 'nodes') return true;
  const isChecked = reasonForNoRule(tick, failover) === null;
  return isHealthyTarget(instance) || (!isChecked && isUncheckedTarget(instance));
};

/** No member of the old group can be read any more, for certain. A single failed probe round is not enough. */
export const isAllGone = ({ cluster, state }: Assessment): boolean => {
  const { loss, nodes } = activeGroupState(state);

  return (
    cluster.condition === 'Down' && (loss?.sureSinceMs ?? null) !== null && !Object.values(nodes).some(isPartlyStalled)
  );
};
