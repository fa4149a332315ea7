/** Verifies the new group before traffic is switched to it (I10): it serves requests, and its sessions are up to date. */

import type { GroupAction, Situation, Tick } from '../acts.ts';
import { lostSinceMs } from '../judge/quorum-loss.ts';
import {
  failingApplications,
  type InstanceId,
  inventoryOf,
  isLeaving,
  type Probe,
  type Round,
  targetOf,
} from '../observation.ts';
import { ownershipProblems } from '../safety/ownership.ts';
import {
  activeGroupState,
  clusterHasQuorum,
  type Failover,
  type FailoverPhase,
  type GroupDiagnosis,
  isEvictable,
  listedOn,
  PREPARING_PHASES,
  quorumOf,
} from '../state.ts';
import { hasReplicationCaughtUp, isReplicationRequested } from './sessions.ts';

const PHASES_BEFORE_SWITCH: readonly FailoverPhase[] = ['launch', ...PREPARING_PHASES];

/** A planned switchover becomes an emergency failover if the cluster loses quorum in the meantime. */
export const escalateOnQuorumLoss = (tick: Tick, failover: Failover): Failover => {
  const { nowMs } = tick.observation;
  const { condition, because: how } = tick.cluster;
  if (!failover.isPlanned || !PHASES_BEFORE_SWITCH.includes(failover.phase)) return failover;
  const sinceMs = lostSinceMs(tick);
  if (sinceMs === null || nowMs < sinceMs + tick.policy.confirmMs) return failover;
  const because = `${failover.because}; since then ${condition}: ${how}`;
  const rescue = { because, begunBy: 'loss', isPlanned: false } as const;
  // A planned switchover skipped the killing of unhealthy members, so it returns to that phase.
  return failover.phase === 'level' || failover.phase === 'verify'
    ? { ...failover, ...rescue, phase: 'isolate', phaseSinceMs: nowMs }
    : { ...failover, ...rescue };
};

/** Why the failover should be cancelled before the switch, for a reason that is not the standby's fault. */
export const reasonToCancel = (
  tick: Tick,
  { begunBy, isPlanned, phase }: Failover,
): string | null => {
  if (!PHASES_BEFORE_SWITCH.includes(phase)) return null;
  const { condition } = tick.cluster;
  if (begunBy === 'loss' && condition === 'Quorate') return 'the old cluster has recovered';
  return isPlanned ? pendingEvictionReason(tick) : null;
};

/** Why the new group must not get the traffic; `null` if no problem is known. */
export const reasonAgainstNewGroup = (
  tick: Tick,
  { phase, size }: Failover,
  seen: GroupDiagnosis | null,
): string | null => {
  if (!PHASES_BEFORE_SWITCH.includes(phase) || seen === null) return null;
  return (
    mixedWithOldCluster(tick, seen) ?? (phase === 'form' ? failsToForm(tick, seen, size) : null)
  );
};

/**
 * Evictions are suspended before the switch, but an unhealthy member makes requests fail now, so the switchover gives
 * way. Without quorum no member can be evicted, and the switchover continues as the remediation.
 */
const pendingEvictionReason = ({ nodes, cluster, observation }: Tick): string | null => {
  const sick = nodes.find((node) => isEvictable(node, observation.nowMs));
  return sick === undefined || !clusterHasQuorum(cluster)
    ? null
    : `${sick.instanceId} is ${sick.condition} and is evicted first: try again when the cluster has recovered`;
};

const mixedWithOldCluster = ({ state, observation }: Tick, seen: GroupDiagnosis): string | null => {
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
 * Members that start together form one cluster within seconds. A member that has found no other by then looks again only after minutes
 * (Hazelcast's `merge.first.run.delay` is 300 s), so a longer wait does not help.
 */
const JOIN_TIMEOUT_MS = 30_000;

/** A message suffix that names the first member of unknown health, since the cluster may have formed unseen; else empty. */
export const unknownMemberSuffix = (seen: GroupDiagnosis | null): string => {
  const node = seen?.nodes.find(({ condition }) => condition === 'Unknown');
  return node === undefined ? '' : `: ${node.instanceId} ${node.because}`;
};

const failsToForm = (
  { observation: { nowMs } }: Tick,
  seen: GroupDiagnosis,
  size: number,
): string | null => {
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
const dismissIslands = (
  { state, observation }: Tick,
  { to, size }: Failover,
): readonly GroupAction[] => {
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

/**
 * Adds the verification rule, which makes the load balancer check the new targets. Callers wait until the targets can
 * pass: a target that was never checked is healthy after one successful check, but one that failed while booting must
 * reach the healthy threshold, by default five checks 30 s apart.
 */
export const addPreviewRule = (
  { policy, observation: { move } }: Tick,
  { to }: Failover,
): readonly GroupAction[] =>
  policy.verifyBy === 'balancer' && move?.routing.ok === true && move.routing.value.preview !== to
    ? [{ kind: 'preview', side: to }]
    : [];

/** Prepares the new group for traffic: starts the load balancer's checks, and replaces members that have not joined. */
export const prepareForTraffic = (tick: Tick, failover: Failover): readonly GroupAction[] => [
  ...addPreviewRule(tick, failover),
  ...dismissIslands(tick, failover),
];

/** All members of the new group are healthy, and the application check fails on none of them. */
export const areUp = (
  { observation: { move } }: Tick,
  { size }: Failover,
  seen: GroupDiagnosis | null,
): boolean => {
  const failing = failingApplications(move?.other?.rounds ?? []);
  const up = Object.entries(seen?.memory.nodes ?? {}).filter(
    ([id, { worksSinceMs }]) => worksSinceMs !== null && !failing.includes(id),
  );
  return up.length >= size;
};

/**
 * The new group responds, a majority of its members is healthy, all healthy members form one cluster, and its sessions
 * are up to date where required.
 */
export const isVerified = (tick: Tick, failover: Failover): boolean => {
  const { policy, state } = tick;
  const isAnswering =
    policy.verifyBy === 'balancer' ? respondsThroughBalancer(tick, failover) : true;
  // With `prefer: mitigation` after a loss of quorum, or with no readable member left, replication is not awaited.
  const mayLag = (failover.begunBy === 'loss' && policy.prefer === 'mitigation') || isAllGone(tick);
  const isUpToDate =
    mayLag || !isReplicationRequested(failover) || hasReplicationCaughtUp(tick, failover);
  const well = healthyNewMembers(tick, failover);
  // Every healthy target gets traffic, so a healthy member outside the majority partition would be a second cluster.
  const { core } = state.sides[failover.to];
  const isOneCluster = well.every((id) => core.includes(id));
  const isEnough = isOneCluster && well.length >= quorumOf(failover.size);
  return isAnswering && isEnough && isUpToDate;
};

/** Describes for operators why verification failed. */
export const describeFailedVerification = (tick: Tick, failover: Failover): string => {
  if (tick.policy.verifyBy === 'nodes') {
    const count = `${healthyNewMembers(tick, failover).length} of ${failover.size} nodes answer well`;
    return `the nodes of the new group do not answer, or session replication is behind: ${count}`;
  }
  const [bad] = (tick.observation.move?.previews ?? []).filter(({ answer }) => answer !== 'ok');
  const why =
    bad?.detail ??
    'too few targets are healthy, a member has not joined, or session replication is behind';
  return `the new group does not answer through the load balancer: ${why}`;
};

/** The new group responds through the load balancer. A prober that gets no response does not count. */
const respondsThroughBalancer = ({ observation: { move } }: Tick, { to }: Failover): boolean => {
  const { previews = [], routing } = move ?? {};
  // Without the verification rule, the response came from the old group.
  const hasVerificationRule = routing?.ok === true && routing.value.preview === to;
  return (
    hasVerificationRule &&
    previews.some(({ answer }) => answer === 'ok') &&
    previews.every(({ answer }) => answer !== 'wrong')
  );
};

/** The healthy members of the new group, according to the load balancer or to the probers' application checks. */
const healthyNewMembers = (
  { policy, state, observation }: Tick,
  { to }: Failover,
): readonly InstanceId[] => {
  const standby = inventoryOf({ state, observation }, to);
  const rounds = observation.move?.other?.rounds ?? [];
  return (standby.ok ? standby.value.instances : [])
    .filter(({ target, instanceId }) =>
      policy.verifyBy === 'balancer'
        ? target === 'healthy'
        : passesApplicationCheck(rounds, instanceId),
    )
    .map(({ instanceId }) => instanceId);
};

/** At least one application check succeeded, and none got a wrong response. */
const passesApplicationCheck = (rounds: readonly Round[], instanceId: string): boolean => {
  const answers = rounds.flatMap((round): readonly Probe<null>['answer'][] => {
    const finding = 'failed' in round ? undefined : round.findings[instanceId];
    return finding === undefined ? [] : [finding.application.answer];
  });
  return answers.includes('ok') && !answers.includes('wrong');
};

/** No member of the old group can be read any more, for certain. A single failed probe round is not enough. */
export const isAllGone = ({ cluster, state }: Situation): boolean => {
  const { loss, nodes } = activeGroupState(state);
  const isPartlyStalled = Object.values(nodes).some(({ streaks }) =>
    Object.values(streaks).some(({ stall }) => stall?.allMs === null && stall.seenAtMs !== null),
  );
  return cluster.condition === 'Down' && (loss?.sureSinceMs ?? null) !== null && !isPartlyStalled;
};
