/**
 * Turns an observation into a condition for each member and for the cluster. Diagnosis never remediates: safety/
 * decides whether any action is allowed.
 */

import { factsOfGroup } from '../facts/compute.ts';
import { findingsOf } from '../facts/findings.ts';
import { graceOf } from '../facts/grace.ts';
import { isRunning } from '../facts/instance.ts';
import { hasProcessJoined } from '../facts/membership.ts';
import { isUnhealthyTarget } from '../facts/targets.ts';
import type { Diagnosed } from '../model/actions.ts';
import type { GroupDiagnosis } from '../model/diagnosis.ts';
import type { GroupFacts } from '../model/facts.ts';
import { createListTable } from '../model/list-table.ts';
import type { Observation } from '../model/observation.ts';
import { type InstanceId, isSame, oppositeGroup } from '../model/observed/identity.ts';
import { type Instance, type Inventory, isDetached } from '../model/observed/inventory.ts';
import { isRestarting } from '../model/restarts.ts';
import { activeGroupState, answerOf, type State } from '../model/state.ts';
import type { GroupState, MemberState, NodeCondition } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { backupsAfter } from './backups.ts';
import { bootsAfter, healthCheckGraceIn, inServiceAfter } from './boots.ts';
import { withCheckFailure } from './check-failures.ts';
import { clusterOf, memberSlotsAfter, quorumLossAfter, withOutsiders } from './cluster.ts';
import { drainingAfter } from './draining.ts';
import { type ShortWaits, withFailingTime } from './failure-budget.ts';
import {
  areMostRunningOutOfMemory,
  EMPTY_MEMORY_HISTORY,
  memoryHistoryFrom,
  memoryLevelsFromHost,
  memoryLevelsFromMetrics,
} from './forecast/memory.ts';
import { diagnoseGhost, type Ghost, ghostsOf, missingNodes } from './gone.ts';
import { islandSince } from './island.ts';
import { rechecksAfter } from './late-responses.ts';
import { answersInTime, isReplyDue, lateAfter } from './latency.ts';
import { type ClusterContext, type Core, diagnoseNode, type ProbedInstance, type ProbedNode } from './member.ts';
import { findMajorityPartition, isMemberListConfirmed, listsAfter, withEc2Addresses } from './membership.ts';
import { neighbourAfter } from './neighbour.ts';
import { noTrafficAfter } from './no-traffic.ts';
import { cutsAfter, withoutLinksOf } from './peers.ts';
import { answeredAfter, judgementFor, NO_ANSWERS, type Process, processIn } from './process.ts';
import { applicationFailureAfter, onlyMemberFailingRequests, requestFailuresAfter } from './request-failures.ts';
import { canaryRejectedSince, sameAddresses, unansweredIn, type Verdict, verdictOf, withSharedLists } from './round.ts';
import { mayShortenWaits } from './short-waits.ts';
import { shutdownAfter } from './shutdown.ts';
import { slowCheckAfter } from './slow-checks.ts';
import { runTimers, STOPPED_TIMERS, type Timers } from './timers.ts';
import { unreadableAfter } from './unreadable.ts';

/** Operations in progress, which explain some of what is observed. */
type Operations = Pick<State, 'retirement' | 'evictions' | 'failover' | 'asked' | 'restarts' | 'handover'> & ShortWaits;

/** Diagnoses the active group. */
export const diagnose = (policy: Policy, state: State, observation: Observation): Diagnosed => {
  const hasShortWaits = (id: InstanceId): boolean => mayShortenWaits({ policy, state, observation }, id);
  const operations = { ...state, hasShortWaits };
  const { memory, ...diagnosis } = diagnoseGroup(policy, activeGroupState(state), operations, observation);
  // Other steps keep fields of their own in the group's state. This one ends when the diagnosis leaves it out.
  const { isUnreadable: _, ...others } = activeGroupState(state);
  const sides = { ...state.sides, [state.active]: { ...others, ...memory } };
  return { policy, observation, ...diagnosis, state: { ...state, sides } };
};

/**
 * Diagnoses one Auto Scaling group and its members. The same rules apply to the active group and to the standby group.
 */
const diagnoseGroup = (
  policy: Policy,
  state: GroupState,
  operations: Operations,
  observed: Observation,
): GroupDiagnosis => {
  const rounds = withSharedLists(withEc2Addresses(observed.rounds, memberIdentities(state, observed)));
  const observation = { ...observed, rounds };
  if (!observation.inventory.ok) return withoutInventory(policy, state, operations, observation);
  const inventory = observation.inventory.value;
  const { nowMs } = observation;
  const share = viewSharer(state);
  const probed = inventory.instances
    .map((instance) => judgeInstance(policy, state, observation, instance))
    .map((each) => ({ ...each, memory: { ...each.memory, ...share(each.memory) } }));
  const members = findMajorityPartition(withoutNewCluster(probed, operations), state, inventory, rounds);
  const { core, listed } = members;
  const seen = probed.map((each) => ({ ...each, memory: withMembership(each, members, nowMs) }));

  const ghosts = ghostsOf(state, inventory, listed);
  const tracked = trackedMembers(state, seen, { inventory, listed, ghosts });
  const grace = healthCheckGraceIn(state, observation);
  const group = { ...state, ...grace, nodes: tracked, core };
  const facts = factsOfGroup({ policy, observation, group, hosts: operations });
  const unserved = onlyMemberFailingRequests(core, facts);
  const judged = withFactsOf(seen, facts).map((each) => ({
    ...each,
    memory: {
      ...each.memory,
      strayingSinceMs: islandSince({ ...each, isWorking: each.verdict.verdict === 'works' }, members, nowMs),
      ...applicationFailureAfter(each, { ...operations, ...state }, unserved, nowMs),
      ...noTrafficAfter(each, state, nowMs),
      ...memoryUsageOf(state.nodes[each.instance.instanceId], each, operations, observation),
    },
  }));
  // Broken links of slow or stalled members are ignored. A peer check needs the target's partition threads, so it fails
  // for such a member even if the network link is intact.
  const busy = judged.filter(isSlowOrStalled).map(({ instance }) => instance.instanceId);
  // A member that has just rejoined has new connections, so its earlier broken links are forgotten.
  const joined = Object.entries(state.nodes)
    .filter(([, { address, listedSinceMs }]) => listedSinceMs === null && listed.has(address))
    .map(([id]) => id);
  const known = withoutLinksOf(joined, state.cuts, nowMs);
  const prompt = busy.filter((id) => answersInTime(id, rounds));
  const cuts = withoutLinksOf(busy, cutsAfter(known, rounds, nowMs), nowMs, prompt);
  const isEachFilling = areMostRunningOutOfMemory(judged, nowMs);
  const context = { ...operations, ...members, policy, observation, cuts, isEachFilling };
  const timed = withFailingTime(judged, { ...context, lastTickMs: state.lastTickMs }).map((each) => ({
    ...each,
    memory: withCheckFailure(each, policy, nowMs),
  }));
  const { nodes, memory } = diagnoseNodes(timed, context, tracked, ghosts);
  const seats = memberSlotsAfter(state.seats, inventory, memory, nowMs - policy.stableAfterMs);
  const patienceMs = graceOf(policy, group, 'boot');
  const detached = judged.filter(isHealthyAndDetached);
  const inside = nodes.filter((node) => !detached.some(({ instance }) => isSame(instance)(node)));
  const found = clusterOf({ observation, nodes: inside, known: memory, core, seats, loss: state.loss, patienceMs });
  const cluster = withOutsiders(found, memory, inventory, listed);
  return {
    facts,
    nodes,
    cluster,
    memory: {
      lastTickMs: nowMs,
      nodes: memory,
      seats,
      core: core.length > 0 ? core : state.core,
      cuts,
      ...backupsAfter(policy, state, { nodes: memory, core, listed }, observation),
      ...requestFailuresAfter(state, observation, { facts, nodes, cluster, listed }),
      ...unreadableAfter(state, facts),
      muteSinceMs: canaryRejectedSince(state.muteSinceMs, rounds, nowMs),
      ...quorumLossAfter({ ...operations, ...state }, { cluster, seats, nodes: memory, nowMs }),
      ...grace,
      boots: bootsAfter(policy, { ...operations, ...state }, memory, inventory.instances),
      cluster: cluster.condition,
      clusterSinceMs: cluster.condition === state.cluster ? state.clusterSinceMs : nowMs,
    },
  };
};

/** Every member that stays known: those in the inventory, the ghosts, and those that may only be omitted from it. */
const trackedMembers = (
  state: GroupState,
  seen: readonly ProbedInstance[],
  {
    inventory,
    listed,
    ghosts,
  }: Pick<Core, 'listed'> & { readonly inventory: Inventory; readonly ghosts: readonly Ghost[] },
): GroupState['nodes'] => {
  const present = seen.filter(({ instance }) => !ghosts.some(isSame(instance)));
  return Object.fromEntries([
    ...missingNodes(state, inventory, listed),
    ...ghosts.map(({ instanceId, memory }) => [instanceId, memory] as const),
    ...present.map(({ instance, memory }) => [instance.instanceId, memory] as const),
  ]);
};

const withFactsOf = (seen: readonly ProbedInstance[], { members }: GroupFacts): readonly ProbedNode[] =>
  seen.flatMap((each) => {
    const facts = members.get(each.instance.instanceId);
    return facts === undefined ? [] : [{ ...each, facts }];
  });

type Views = Pick<MemberState, 'view' | 'lastView'>;

/**
 * Returns a function that gives members with equal lists one array. A list that has not changed keeps the array that it
 * has in `before`, so comparing two states does not compare the lists' contents.
 */
const viewSharer = (before: GroupState): ((member: Views) => Views) => {
  const table = createListTable(sameAddresses);
  const share = ({ view, lastView }: Views): Views => ({
    view: view && table.shared(view),
    lastView: lastView && table.shared(lastView),
  });
  Object.values(before.nodes).forEach(share);
  return share;
};

/**
 * Discards the member lists of restarted members that have not yet joined a surviving member. They form an empty
 * cluster of their own, which must not be taken for the majority partition, however large it is.
 */
const withoutNewCluster = (seen: readonly ProbedInstance[], operations: Operations): readonly ProbedInstance[] => {
  const isNew = ({ instance }: ProbedInstance): boolean => isRestarting(operations, instance.instanceId);
  const survivors = seen.filter(
    (each) =>
      !isNew(each) &&
      isRunning(each.instance) &&
      hasProcessJoined(each.memory) &&
      !operations.evictions.some(isSame(each.instance)) &&
      each.verdict.byObserver.some((it) => it.says === 'works' || (it.says === 'fails' && it.isRefused !== true)),
  );
  const isApart = (each: ProbedInstance): boolean =>
    isNew(each) && survivors.some(({ instance }) => each.memory.view?.includes(instance.address) === false);
  return seen.map((each) =>
    isApart(each) ? { ...each, memory: { ...each.memory, view: null, lastView: null } } : each,
  );
};

const isSlowOrStalled = ({ memory, verdict }: ProbedNode): boolean =>
  verdict.verdict === 'works' ? memory.late !== undefined : verdict.verdict === 'fails' && verdict.evidence === 'stuck';

/** Returns the diagnosis of each member, and the state to store for it. */
const diagnoseNodes = (
  judged: readonly ProbedNode[],
  context: Omit<ClusterContext, 'troubled'>,
  tracked: GroupState['nodes'],
  gone: readonly Ghost[],
): Pick<GroupDiagnosis, 'nodes'> & { readonly memory: GroupState['nodes'] } => {
  const { policy, observation } = context;
  const { nowMs } = observation;
  const troubled = unhealthyInstances(judged);
  const ghosts = gone.map((ghost) => ({
    node: diagnoseGhost(policy, ghost, nowMs),
    known: ghost.memory,
  }));
  const present = judged
    .filter(({ instance }) => !ghosts.some(({ node }) => isSame(instance)(node)))
    .map((each) => {
      const others = troubled.filter((id) => id !== each.instance.instanceId);
      const node = diagnoseNode(each, { ...context, troubled: others });
      return { node, known: { ...each.memory, ...each.timers } };
    });
  const memory = Object.fromEntries([
    ...Object.entries(tracked),
    ...[...ghosts, ...present].map(
      ({ node, known }) => [node.instanceId, withCondition(known, node.condition, nowMs)] as const,
    ),
  ]);
  return { nodes: [...present, ...ghosts].map(({ node }) => node), memory };
};

/** The known members, with their current EC2 addresses and their last known UUIDs. */
const memberIdentities = (
  { nodes }: GroupState,
  { inventory }: Observation,
): Readonly<Record<InstanceId, Pick<MemberState, 'address' | 'uuid'>>> => {
  const there = inventory.ok ? inventory.value.instances : [];
  const present = there.map(({ instanceId, address }) => {
    const before = nodes[instanceId];
    return [instanceId, { address, uuid: before?.address === address ? before.uuid : '' }] as const;
  });
  return { ...nodes, ...Object.fromEntries(present) };
};

/** Without an inventory no member is diagnosed, but the timers and member lists of known members are still updated. */
const withoutInventory = (
  policy: Policy,
  state: GroupState,
  hosts: Operations,
  observation: Observation,
): GroupDiagnosis => {
  const { seats, loss } = state;
  const cluster = clusterOf({ observation, nodes: [], known: {}, core: [], seats, loss, patienceMs: 0 });
  const share = viewSharer(state);
  const known = Object.entries(state.nodes).map(([instanceId, node]) => {
    const seen = evaluateRound(policy, state, observation, { ...node, instanceId });
    const lists = share(listsAfter({ ...node, instanceId }, seen.verdict, observation.rounds));
    return [instanceId, { ...node, ...lists, ...seen.process, ...seen.timers }] as const;
  });
  const nodes = Object.fromEntries(known);
  const facts = factsOfGroup({ policy, observation, group: { ...state, nodes, core: [] }, hosts });
  return {
    facts,
    nodes: [],
    cluster,
    memory: {
      ...state,
      lastTickMs: observation.nowMs,
      nodes,
      ...requestFailuresAfter(state, observation, { facts, nodes: [], cluster, listed: new Set() }),
      cluster: cluster.condition,
      clusterSinceMs: cluster.condition === state.cluster ? state.clusterSinceMs : observation.nowMs,
    },
  };
};

/** The result of one probe round for a member. It does not depend on the inventory. */
interface RoundResult {
  readonly verdict: Verdict;
  readonly process: Process;
  readonly timers: Timers;
}

const evaluateRound = (
  policy: Policy,
  { lastTickMs, nodes }: GroupState,
  observation: Observation,
  before: MemberState & Pick<Instance, 'instanceId'>,
): RoundResult => {
  const { rounds, startedAtMs } = observation;
  const { instanceId } = before;
  // A clock that was set back also counts as a gap, because timers cannot run from a time in the future.
  const gapMs = Math.abs(startedAtMs - lastTickMs);
  const isBlindGap = gapMs > policy.blindGapMs;
  const process = processIn(before, observation, { gapMs, isBlindGap });
  const as = judgementFor(nodes[instanceId], process.answered);
  const verdict = verdictOf(instanceId, rounds, as, isReplyDue(policy, nodes[instanceId] ?? {}, observation.nowMs));
  const { uuidSinceMs } = process;
  const known = { ...before, ...(isBlindGap ? STOPPED_TIMERS : {}), uuidSinceMs };
  return {
    verdict,
    process: { ...process, answered: answeredAfter(process, instanceId, rounds) },
    timers: runTimers(policy, known, verdict, startedAtMs),
  };
};

const judgeInstance = (
  policy: Policy,
  state: GroupState,
  observation: Observation,
  instance: Instance,
): ProbedInstance => {
  const known = state.nodes[instance.instanceId];
  const {
    late: wasLate,
    rechecks: asked,
    slowCheck,
    shutdown,
    ...before
  } = known?.address === instance.address ? known : newNodeMemory(instance, observation);
  const { instanceId, tagged, zone } = instance;
  const { verdict, process, timers } = evaluateRound(policy, state, observation, {
    ...before,
    instanceId,
  });
  // Late replies and the results of rechecks (probes with a long deadline) say nothing about a new process.
  const isSameProcess = process.uuidSinceMs !== observation.nowMs;
  const late = lateAfter(policy, { instanceId, ...(isSameProcess && wasLate && { late: wasLate }) }, observation);
  const rechecks = rechecksAfter(policy, isSameProcess ? asked : undefined, instanceId, observation);
  // The application's check is the only evidence about an unreadable member, so a slow one is repeated for it too.
  const checked = { instanceId, isHealthy: verdict.verdict === 'works' || state.isUnreadable === true };
  const [listedAs] = findingsOf(instanceId, observation.rounds).flatMap((finding) => finding.listedAs ?? []);
  return {
    instance,
    memory: {
      ...before,
      ...listsAfter({ ...before, instanceId }, verdict, observation.rounds),
      hasWorked: before.hasWorked || verdict.verdict === 'works',
      ...inServiceAfter(instance, before, observation.nowMs),
      ...drainingAfter(instance, before, state),
      ...process,
      ...(late && { late }),
      ...(rechecks && { rechecks }),
      ...slowCheckAfter(policy, isSameProcess ? slowCheck : undefined, checked, observation),
      ...shutdownAfter(isSameProcess ? shutdown : undefined, instanceId, state, observation),
      ...(listedAs !== undefined && { listedAs }),
      canaryPartition: unansweredIn(instanceId, observation.rounds),
      tagged,
      ...(zone !== '' && { zone }),
      missingSinceMs: null,
    },
    verdict,
    timers,
  };
};

/** Updates the member's memory usage history from its metrics or its host. A new process starts a new history. */
const memoryUsageOf = (
  before: MemberState | undefined,
  { instance: { instanceId }, memory, verdict }: ProbedNode,
  operations: Operations,
  { rounds, nowMs, commands }: Observation,
): Pick<MemberState, 'filling'> => {
  if (verdict.verdict !== 'works') return {};
  const known = before?.uuidSinceMs === memory.uuidSinceMs ? before.filling : undefined;
  const metrics = memoryLevelsFromMetrics(instanceId, rounds);
  const host = memoryLevelsFromHost(answerOf(operations, commands, instanceId));
  return metrics === null && host === null && memory.filling === undefined
    ? {}
    : { filling: memoryHistoryFrom(known ?? EMPTY_MEMORY_HISTORY, { metrics, host }, nowMs) };
};

/** Updates the fields that depend on the majority partition. */
const withMembership = ({ instance, memory }: ProbedInstance, members: Core, nowMs: number): MemberState => {
  // A process that has just restarted can still be in `core` because of its predecessor's member list.
  const isMember = members.core.includes(instance.instanceId) && isMemberListConfirmed(memory);
  return {
    ...memory,
    coreUuid: isMember ? memory.uuid : memory.coreUuid,
    listedSinceMs: members.listed.has(instance.address) ? (memory.listedSinceMs ?? nowMs) : null,
    ...neighbourAfter(memory, instance, members, nowMs),
  };
};

const newNodeMemory = (instance: Instance, observation: Observation): MemberState => ({
  address: instance.address,
  firstSeenMs: observation.nowMs,
  hasWorked: false,
  ...STOPPED_TIMERS,
  listedSinceMs: null,
  lastView: null,
  view: null,
  uuid: '',
  uuidSinceMs: observation.nowMs,
  answered: NO_ANSWERS,
  coreUuid: null,
  strayingSinceMs: null,
  canaryPartition: null,
  tagged: instance.tagged,
  condition: 'Unknown',
  conditionSinceMs: observation.nowMs,
  missingSinceMs: null,
});

/** A healthy member that was detached from the group does not degrade the cluster. */
const isHealthyAndDetached = ({ instance, verdict }: ProbedNode): boolean =>
  isDetached(instance) && verdict.verdict === 'works';

/**
 * Members that were healthy before and are not now, or that fail the load balancer's health check. Their failure may
 * affect other members.
 */
const unhealthyInstances = (judged: readonly ProbedNode[]): readonly InstanceId[] =>
  judged
    .filter(({ memory, verdict }) => memory.hasWorked && verdict.verdict !== 'works')
    .concat(judged.filter(({ instance }) => isUnhealthyTarget(instance)))
    .map(({ instance }) => instance.instanceId);

const withCondition = (memory: MemberState, condition: NodeCondition, nowMs: number): MemberState => ({
  ...memory,
  condition,
  conditionSinceMs: condition === memory.condition ? memory.conditionSinceMs : nowMs,
});

/** Diagnoses the standby group. @returns `null` while that group cannot be read */
export const diagnoseOtherSide = (policy: Policy, state: State, observation: Observation): GroupDiagnosis | null => {
  const other = observation.move?.other ?? null;
  if (other === null || !other.inventory.ok) return null;
  const memory = state.sides[oppositeGroup(state.active)];
  const operations = { ...state, retirement: null };
  return diagnoseGroup(policy, memory, operations, { ...observation, ...other });
};
