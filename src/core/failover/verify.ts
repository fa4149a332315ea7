/** The last check before users are sent to another side (I10): it answers calls as users make them, and its sessions are up to date. */

import type { MoveAct, Situation, Tick } from '../acts.ts';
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
  activeSide,
  type Failover,
  type FailoverPhase,
  isCurable,
  isEvictable,
  listedOn,
  majorityOf,
  PREPARING_PHASES,
  type SideDiagnosis,
} from '../state.ts';
import { isCarried, isLevel } from './sessions.ts';

const USERS_ARE_STILL_THERE: readonly FailoverPhase[] = ['launch', ...PREPARING_PHASES];

/** A planned move becomes a rescue when the cluster loses its majority meanwhile: the move is the cure. */
export const asRescue = (tick: Tick, failover: Failover): Failover => {
  const { nowMs } = tick.observation;
  const { condition, because: how } = tick.cluster;
  if (!failover.isPlanned || !USERS_ARE_STILL_THERE.includes(failover.phase)) return failover;
  const sinceMs = lostSinceMs(tick);
  if (sinceMs === null || nowMs < sinceMs + tick.policy.confirmMs) return failover;
  const because = `${failover.because}; since then ${condition}: ${how}`;
  const rescue = { because, begunBy: 'loss', isPlanned: false } as const;
  // A planned move has isolated no sick members.
  return failover.phase === 'level' || failover.phase === 'verify'
    ? { ...failover, ...rescue, phase: 'isolate', phaseSinceMs: nowMs }
    : { ...failover, ...rescue };
};

/** Why a move is no longer needed, before users have moved. This is no evidence against the standby. */
export const reasonToStay = (
  tick: Tick,
  { begunBy, isPlanned, phase }: Failover,
): string | null => {
  if (!USERS_ARE_STILL_THERE.includes(phase)) return null;
  const { condition } = tick.cluster;
  if (begunBy === 'loss' && condition === 'Quorate') return 'the old cluster has recovered';
  return isPlanned ? sickMember(tick) : null;
};

/** Why users must not move: the new side is not as it should be. */
export const reasonAgainstNewSide = (
  tick: Tick,
  { phase, size }: Failover,
  seen: SideDiagnosis | null,
): string | null => {
  if (!USERS_ARE_STILL_THERE.includes(phase) || seen === null) return null;
  return (
    mixedWithOldCluster(tick, seen) ?? (phase === 'form' ? failsToForm(tick, seen, size) : null)
  );
};

/**
 * There are no evictions while users may be moved at any moment, but a sick member hurts them now. Without a majority no member can be
 * evicted: then the move is the cure.
 */
const sickMember = ({ nodes, cluster, observation }: Tick): string | null => {
  const sick = nodes.find((node) => isEvictable(node, observation.nowMs));
  return sick === undefined || !isCurable(cluster)
    ? null
    : `${sick.instanceId} is ${sick.condition} and is evicted first: try again when the cluster has recovered`;
};

const mixedWithOldCluster = ({ state, observation }: Tick, seen: SideDiagnosis): string | null => {
  const old = activeSide(state);
  const standby = observation.move?.other?.inventory;
  const address =
    listedOn(seen.memory, Object.values(old.nodes)) ??
    listedOn(old, standby?.ok === true ? standby.value.instances : []);
  return address === undefined
    ? null
    : `the standby joined the old cluster (${address} is a member of both): give its members another cluster name, and let them find only each other`;
};

const DISCOVERY = ': look at their discovery, their cluster name, and what lies between them';

/**
 * Members that start together form one cluster within seconds. A member that has found no other by then looks again only after minutes
 * (Hazelcast's `merge.first.run.delay` is 300 s), so a longer wait does not help.
 */
const APART_MS = 30_000;

/** Why it may have formed all the same: members that cannot be judged, in the words of the first; empty when there are none. */
export const unjudgedWords = (seen: SideDiagnosis | null): string => {
  const node = seen?.nodes.find(({ condition }) => condition === 'Unknown');
  return node === undefined ? '' : `: ${node.instanceId} ${node.because}`;
};

const failsToForm = (
  { observation: { nowMs } }: Tick,
  seen: SideDiagnosis,
  size: number,
): string | null => {
  const { memory, cluster } = seen;
  const working = Object.values(memory.nodes).filter(
    ({ worksSinceMs }) => worksSinceMs !== null && nowMs - worksSinceMs >= APART_MS,
  );
  return working.length < size || cluster.core.length >= majorityOf(size)
    ? null
    : `the standby cluster does not form: its ${size} members respond, but do not find each other${unjudgedWords(seen) || DISCOVERY}`;
};

/**
 * Members of the new side that work apart from the others. Users sent to them would be in another cluster. They hold no sessions
 * yet, so they are replaced before users come, while the others have a majority. Otherwise the whole move is undone.
 */
const dismissIslands = (
  { state, observation }: Tick,
  { to, size }: Failover,
): readonly MoveAct[] => {
  const standby = inventoryOf({ state, observation }, to);
  const side = state.sides[to];
  if (!standby.ok || side.core.length < majorityOf(size)) return [];
  return standby.value.instances
    .filter((instance) => {
      const { instanceId } = instance;
      const { worksSinceMs = null, view = null } = side.nodes[instanceId] ?? {};
      return (
        worksSinceMs !== null &&
        // Its list could not be read: it may well be with the others.
        view !== null &&
        observation.nowMs - worksSinceMs >= APART_MS &&
        !side.core.includes(instanceId) &&
        !isLeaving(instance) &&
        ownershipProblems(standby.value, instanceId).length === 0
      );
    })
    .map((each) => ({ kind: 'dismiss', side: to, node: targetOf(each) }));
};

/**
 * The rule for verifying makes the load balancer check the targets. Not before they can be well: one that was never checked is
 * healthy after a single good answer, one that failed while it booted only after as many as its group asks for, five of them
 * 30 s apart by default.
 */
export const addPreviewRule = (
  { policy, observation: { move } }: Tick,
  { to }: Failover,
): readonly MoveAct[] =>
  policy.verifyBy === 'balancer' && move?.routing.ok === true && move.routing.value.preview !== to
    ? [{ kind: 'preview', side: to }]
    : [];

/** Prepares the new side while it is waited for: the load balancer begins its checks, and members apart from the others are replaced. */
export const prepareForUsers = (tick: Tick, failover: Failover): readonly MoveAct[] => [
  ...addPreviewRule(tick, failover),
  ...dismissIslands(tick, failover),
];

/** All members of the new side work, and the application answers on each. */
export const areUp = (
  { observation: { move } }: Tick,
  { size }: Failover,
  seen: SideDiagnosis | null,
): boolean => {
  const failing = failingApplications(move?.other?.rounds ?? []);
  const up = Object.entries(seen?.memory.nodes ?? {}).filter(
    ([id, { worksSinceMs }]) => worksSinceMs !== null && !failing.includes(id),
  );
  return up.length >= size;
};

/**
 * The new side answers, a majority of it is healthy, all healthy members are one cluster, and its sessions are up to date where required.
 */
export const isVerified = (tick: Tick, failover: Failover): boolean => {
  const { policy, state } = tick;
  const isAnswering = policy.verifyBy === 'balancer' ? isAnswered(tick, failover) : true;
  // Users count for more than the last sessions when the majority is lost, and what cannot be read any more is not waited for.
  const mayLag = (failover.begunBy === 'loss' && policy.prefer === 'mitigation') || isAllGone(tick);
  const isUpToDate = mayLag || !isCarried(failover) || isLevel(tick, failover);
  const well = wellOf(tick, failover);
  // Every healthy target gets users, so a healthy member outside the core would be a second cluster for them.
  const { core } = state.sides[failover.to];
  const isOneCluster = well.every((id) => core.includes(id));
  const isEnough = isOneCluster && well.length >= majorityOf(failover.size);
  return isAnswering && isEnough && isUpToDate;
};

/** For people. */
export const missingProof = (tick: Tick, failover: Failover): string => {
  if (tick.policy.verifyBy === 'nodes') {
    const count = `${wellOf(tick, failover).length} of ${failover.size} nodes answer well`;
    return `the nodes of the new group do not answer, or session replication is behind: ${count}`;
  }
  const [bad] = (tick.observation.move?.previews ?? []).filter(({ answer }) => answer !== 'ok');
  const why =
    bad?.detail ??
    'too few targets are healthy, a member has not joined, or session replication is behind';
  return `the new group does not answer through the load balancer: ${why}`;
};

/** An observer that cannot see does not count. */
const isAnswered = ({ observation: { move } }: Tick, { to }: Failover): boolean => {
  const { previews = [], routing } = move ?? {};
  // Without the rule it was the old side that answered.
  const isLedThere = routing?.ok === true && routing.value.preview === to;
  return (
    isLedThere &&
    previews.some(({ answer }) => answer === 'ok') &&
    previews.every(({ answer }) => answer !== 'wrong')
  );
};

/** Healthy members of the new side: by the load balancer's checks, or by the application's answers to observers. */
const wellOf = ({ policy, state, observation }: Tick, { to }: Failover): readonly InstanceId[] => {
  const standby = inventoryOf({ state, observation }, to);
  const rounds = observation.move?.other?.rounds ?? [];
  return (standby.ok ? standby.value.instances : [])
    .filter(({ target, instanceId }) =>
      policy.verifyBy === 'balancer' ? target === 'healthy' : answersWell(rounds, instanceId),
    )
    .map(({ instanceId }) => instanceId);
};

/** One good answer and no bad one. */
const answersWell = (rounds: readonly Round[], instanceId: string): boolean => {
  const answers = rounds.flatMap((round): readonly Probe<null>['answer'][] => {
    const finding = 'failed' in round ? undefined : round.findings[instanceId];
    return finding === undefined ? [] : [finding.application.answer];
  });
  return answers.includes('ok') && !answers.includes('wrong');
};

/** It is certain that no member of the old side can be read any more. One bad round is not enough for that. */
export const isAllGone = ({ cluster, state }: Situation): boolean => {
  const { loss, nodes } = activeSide(state);
  const isPartlyStalled = Object.values(nodes).some(({ streaks }) =>
    Object.values(streaks).some(({ stall }) => stall?.allMs === null && stall.seenAtMs !== null),
  );
  return cluster.condition === 'Down' && (loss?.sureSinceMs ?? null) !== null && !isPartlyStalled;
};
