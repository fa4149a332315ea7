/**
 * From evidence to names. Detection never repairs: this file says what each node and the cluster
 * *are*; whether anything may be done about it is decided in safety/.
 */

import type { Situation } from '../acts.ts';
import {
  type Address,
  type Instance,
  type InstanceId,
  type Inventory,
  isDetached,
  isSame,
  type Observation,
  otherSide,
} from '../observation.ts';
import type { Policy } from '../policy.ts';
import type { NodeCondition, NodeMemory, SideMemory } from '../side.ts';
import { activeSide, type SideDiagnosis, type State, withSide } from '../state.ts';
import { backupsAfter } from './backups.ts';
import { clusterOf, lossAfter, reseat, withOutsiders } from './cluster.ts';
import { diagnoseGhost, ghostsOf, missingNodes } from './gone.ts';
import { bootsAfter, graceOf } from './grace.ts';
import { isReplyDue, lateAfter } from './latency.ts';
import { coreAmong, isSettled, listsAfter, translated } from './membership.ts';
import { answerOf, areMostFilling, fillingAfter, toldByHost, toldIn, UNTOLD } from './memory.ts';
import { neighbourAfter } from './neighbour.ts';
import { type ClusterContext, type Core, diagnoseNode, islandSince, type Judged } from './node.ts';
import { cutsAfter } from './peers.ts';
import { answeredAfter, judgementFor, NO_ANSWERS, type Process, processIn } from './process.ts';
import { barredSince, findingsOf, unansweredIn, type Verdict, verdictOf } from './round.ts';
import { runTimers, STOPPED_TIMERS, type Timers } from './timers.ts';
import { unservedAfter, unservedAlone, usersAfter } from './users.ts';

/** What was begun: it explains some of what is seen. */
type Begun = Pick<State, 'retirement' | 'evictions' | 'failover' | 'asked'>;

/** Of the side that carries the traffic. */
export const diagnose = (policy: Policy, state: State, observation: Observation): Situation => {
  const { nodes, cluster, memory } = judge(policy, activeSide(state), state, observation);
  return { policy, observation, nodes, cluster, state: withSide(state, state.active, memory) };
};

/** By the same rules for either side. */
const judge = (
  given: Policy,
  state: SideMemory,
  begun: Begun,
  observed: Observation,
): SideDiagnosis => {
  // Of this side: another group may boot another image, on other machines.
  const policy = { ...given, startupGraceMs: graceOf(given, state.boots) };
  const rounds = translated(observed.rounds, hosts(state, observed));
  const observation = { ...observed, rounds };
  if (!observation.inventory.ok) return withoutInventory(policy, state, observation);
  const inventory = observation.inventory.value;
  const { nowMs } = observation;
  const seen = inventory.instances.map((instance) =>
    judgeInstance(policy, state, observation, instance),
  );
  const members = coreAmong(seen, state, inventory, rounds);
  const { core, listed } = members;
  const unserved = unservedAlone(core, rounds);
  const judged = seen.map((each) => ({
    ...each,
    memory: {
      ...withCore(policy, each, members, nowMs),
      ...unservedAfter(each, unserved, { rounds, nowMs }),
      ...fillingOf(state.nodes[each.instance.instanceId], each, begun, observation),
    },
  }));
  // A peer check waits for partition threads, so it also fails on an intact link to a slow or stalled member.
  const busy = judged.filter(isSlowOrStalled).map(({ instance }) => instance.instanceId);
  const cuts = cutsAfter(state.cuts, rounds, nowMs).filter(
    ({ via, to }) => !busy.includes(via) && !busy.includes(to),
  );
  const isEachFilling = areMostFilling(judged, nowMs);
  const context = { ...begun, ...members, policy, observation, cuts, isEachFilling };
  const { nodes, memory } = nameNodes(judged, context, state, inventory);
  const seats = reseat(state.seats, inventory, memory, nowMs - policy.stableAfterMs);
  const [loss, patienceMs] = [state.loss, policy.startupGraceMs];
  const inside = nodes.filter(({ instanceId }) => !isAtWorkOutside(judged, instanceId));
  const found = clusterOf({
    observation,
    nodes: inside,
    known: memory,
    core,
    seats,
    loss,
    patienceMs,
  });
  const cluster = withOutsiders(found, memory, inventory, listed);
  return {
    nodes,
    cluster,
    memory: {
      lastTickMs: nowMs,
      nodes: memory,
      seats,
      core: core.length > 0 ? core : state.core,
      cuts,
      ...backupsAfter(policy, state, { nodes: memory, core, listed }, observation),
      ...usersAfter(state, observation, { nodes, cluster, listed }),
      muteSinceMs: barredSince(state.muteSinceMs, rounds, nowMs),
      ...lossAfter({ ...begun, ...state }, { cluster, seats, nodes: memory, nowMs }),
      boots: bootsAfter(given, { ...begun, ...state }, memory, inventory.instances),
      cluster: cluster.condition,
      clusterSinceMs: cluster.condition === state.cluster ? state.clusterSinceMs : nowMs,
    },
  };
};

const isSlowOrStalled = ({ memory, verdict }: Judged): boolean =>
  verdict.verdict === 'works'
    ? memory.late !== undefined
    : verdict.verdict === 'fails' && verdict.evidence === 'stuck';

/** What each node is, and what is remembered of it from now on. */
const nameNodes = (
  judged: readonly Judged[],
  context: Omit<ClusterContext, 'troubled'>,
  state: SideMemory,
  inventory: Inventory,
): Pick<SideDiagnosis, 'nodes'> & { readonly memory: SideMemory['nodes'] } => {
  const { policy, observation, listed } = context;
  const { nowMs } = observation;
  const troubled = troubledInstances(judged);
  const ghosts = ghostsOf(state, inventory, listed).map((ghost) => ({
    node: diagnoseGhost(policy, ghost, nowMs),
    known: ghost.memory,
  }));
  const present = judged
    .filter(({ instance }) => !ghosts.some(({ node }) => isSame(instance)(node)))
    .map((each) => {
      const others = troubled.filter((id) => id !== each.instance.instanceId);
      const node = diagnoseNode(each, { ...context, troubled: others });
      return { node, known: remember(each, listed, nowMs) };
    });
  const memory = Object.fromEntries([
    ...missingNodes(state, inventory, listed),
    ...[...ghosts, ...present].map(
      ({ node, known }) => [node.instanceId, withCondition(known, node.condition, nowMs)] as const,
    ),
  ]);
  return { nodes: [...present, ...ghosts].map(({ node }) => node), memory };
};

/** Nodes with the addresses that EC2 gives now, and the names that they had last. */
const hosts = (
  { nodes }: SideMemory,
  { inventory }: Observation,
): Readonly<Record<InstanceId, Pick<NodeMemory, 'address' | 'uuid'>>> => {
  const there = inventory.ok ? inventory.value.instances : [];
  const present = there.map(({ instanceId, address }) => {
    const before = nodes[instanceId];
    return [instanceId, { address, uuid: before?.address === address ? before.uuid : '' }] as const;
  });
  return { ...nodes, ...Object.fromEntries(present) };
};

/** Without an inventory no node gets a condition. The known ones are still observed. */
const withoutInventory = (
  policy: Policy,
  state: SideMemory,
  observation: Observation,
): SideDiagnosis => {
  const { seats, loss } = state;
  const patienceMs = policy.startupGraceMs;
  const cluster = clusterOf({
    observation,
    nodes: [],
    known: {},
    core: [],
    seats,
    loss,
    patienceMs,
  });
  const nodes = Object.entries(state.nodes).map(([instanceId, node]) => {
    const seen = see(policy, state, observation, { ...node, instanceId });
    const lists = listsAfter({ ...node, instanceId }, seen.verdict, observation.rounds);
    return [instanceId, { ...node, ...lists, ...seen.process, ...seen.timers }] as const;
  });
  return {
    nodes: [],
    cluster,
    memory: {
      ...state,
      lastTickMs: observation.nowMs,
      nodes: Object.fromEntries(nodes),
      ...usersAfter(state, observation, { nodes: [], cluster, listed: new Set() }),
      cluster: cluster.condition,
      clusterSinceMs:
        cluster.condition === state.cluster ? state.clusterSinceMs : observation.nowMs,
    },
  };
};

/** What one round says of a node, whether AWS tells of it or not. */
interface Seen {
  readonly verdict: Verdict;
  readonly process: Process;
  readonly timers: Timers;
}

const see = (
  policy: Policy,
  { lastTickMs, nodes }: SideMemory,
  observation: Observation,
  before: NodeMemory & Pick<Instance, 'instanceId'>,
): Seen => {
  const { rounds, startedAtMs } = observation;
  const { instanceId } = before;
  // Also when the clock was set back: what is dated in the future cannot be counted from.
  const gapMs = Math.abs(startedAtMs - lastTickMs);
  const isBlindGap = gapMs > policy.blindGapMs;
  const process = processIn(before, observation, { gapMs, isBlindGap });
  const as = judgementFor(nodes[instanceId], process.answered);
  const verdict = verdictOf(
    instanceId,
    rounds,
    as,
    isReplyDue(policy, nodes[instanceId] ?? {}, observation.nowMs),
  );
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
  state: SideMemory,
  observation: Observation,
  instance: Instance,
): Judged => {
  const known = state.nodes[instance.instanceId];
  const { late: wasLate, ...before } =
    known?.address === instance.address ? known : newcomer(instance, observation);
  const { instanceId, tagged } = instance;
  const peers = Object.keys(state.nodes).filter((id) => id !== instanceId);
  const late = lateAfter(
    policy,
    { instanceId, ...(wasLate && { late: wasLate }) },
    peers,
    observation,
  );
  const { verdict, process, timers } = see(policy, state, observation, { ...before, instanceId });
  const [listedAs] = findingsOf(instanceId, observation.rounds).flatMap(
    (finding) => finding.listedAs ?? [],
  );
  return {
    instance,
    memory: {
      ...before,
      ...listsAfter({ ...before, instanceId }, verdict, observation.rounds),
      hasWorked: before.hasWorked || verdict.verdict === 'works',
      ...process,
      ...(late && { late }),
      ...(listedAs !== undefined && { listedAs }),
      canaryPartition: unansweredIn(instanceId, observation.rounds),
      tagged,
      missingSinceMs: null,
    },
    verdict,
    timers,
  };
};

/** How its memory fills, by its metrics or its host. Another process begins anew. */
const fillingOf = (
  before: NodeMemory | undefined,
  { instance: { instanceId }, memory, verdict }: Judged,
  begun: Begun,
  { rounds, nowMs, commands }: Observation,
): Pick<NodeMemory, 'filling'> => {
  if (verdict.verdict !== 'works') return {};
  const known = before?.uuidSinceMs === memory.uuidSinceMs ? before.filling : undefined;
  const told = toldIn(instanceId, rounds) ?? toldByHost(answerOf(begun, commands, instanceId));
  return told === null && memory.filling === undefined
    ? {}
    : { filling: fillingAfter(known ?? UNTOLD, told, nowMs) };
};

/** Adds what depends on the core. */
const withCore = (
  policy: Policy,
  { instance, memory, verdict }: Judged,
  members: Core,
  nowMs: number,
): NodeMemory => {
  const { core } = members;
  const isWorking = verdict.verdict === 'works';
  // A process that has just started again still counts by the list of the one before.
  const isMember = core.includes(instance.instanceId) && isSettled(memory);
  return {
    ...memory,
    coreUuid: isMember ? memory.uuid : memory.coreUuid,
    ...neighbourAfter(memory, instance, members, nowMs),
    strayingSinceMs: islandSince(policy, { instance, memory, isWorking }, members, nowMs),
  };
};

const newcomer = (instance: Instance, observation: Observation): NodeMemory => ({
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

/** One that was taken out of the group and works is no trouble of the cluster's. */
const isAtWorkOutside = (judged: readonly Judged[], id: InstanceId): boolean =>
  judged.some(
    ({ instance, verdict }) =>
      instance.instanceId === id && isDetached(instance) && verdict.verdict === 'works',
  );

/** Nodes that do not work, newcomers aside, or that the load balancer finds unhealthy: their trouble may affect other nodes. */
const troubledInstances = (judged: readonly Judged[]): readonly InstanceId[] =>
  judged
    .filter(({ memory, verdict }) => memory.hasWorked && verdict.verdict !== 'works')
    .concat(judged.filter(({ instance }) => instance.target === 'unhealthy'))
    .map(({ instance }) => instance.instanceId);

const remember = (
  { instance, memory, timers }: Judged,
  listed: ReadonlySet<Address>,
  nowMs: number,
): NodeMemory => ({
  ...memory,
  ...timers,
  listedSinceMs: listed.has(instance.address) ? (memory.listedSinceMs ?? nowMs) : null,
});

const withCondition = (
  memory: NodeMemory,
  condition: NodeCondition,
  nowMs: number,
): NodeMemory => ({
  ...memory,
  condition,
  conditionSinceMs: condition === memory.condition ? memory.conditionSinceMs : nowMs,
});

/** The side that does not carry the traffic. @returns `null` while it cannot be read */
export const diagnoseOtherSide = (
  policy: Policy,
  state: State,
  observation: Observation,
): SideDiagnosis | null => {
  const other = observation.move?.other ?? null;
  if (other === null || !other.inventory.ok) return null;
  const memory = state.sides[otherSide(state.active)];
  const begun = { ...state, retirement: null };
  return judge(policy, memory, begun, { ...observation, ...other });
};
