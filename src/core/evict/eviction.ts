/** One eviction from its record to its end: begun, resumed by a later invocation, or over. */

import { acting, type Hold, heldBy, holding, type Planned, type Tick, watching } from '../acts.ts';
import { withEviction, withoutEviction } from '../evictions.ts';
import { NEWER_PROCESS } from '../judge/host-reports.ts';
import { NO_ANSWERS } from '../judge/process.ts';
import { STOPPED_TIMERS } from '../judge/timers.ts';
import {
  type InstanceId,
  instanceIn,
  isDetached,
  isLeaving,
  isReused,
  isSame,
  isStandingBy,
  type Observation,
  type Target,
  targetOf,
} from '../observation.ts';
import { blocksDestruction } from '../safety/gate.ts';
import { blocksReplacement } from '../safety/operator-intent.ts';
import { symptomOf } from '../safety/remedy.ts';
import { blocksEviction, blocksNextEvictionStep } from '../safety/rules.ts';
import { blocksDroppedMember } from '../safety/stale-member.ts';
import { isOneOfTwo } from '../safety/two-members.ts';
import {
  activeSide,
  asUnconfirmed,
  commandInFlight,
  type Diagnosis,
  type Eviction,
  type Fence,
  isCurable,
  isEvictable,
  majorityOf,
  rungOf,
  type State,
  withEnd,
  withNode,
} from '../state.ts';
import { asideOf } from './aside.ts';
import { isHalf, type Peers, peerIds, refusalForFence } from './fence.ts';
import {
  climb,
  type EvictionContext,
  firstRungs,
  needsLook,
  type Step,
  terminated,
} from './ladder.ts';

type Origin = Pick<Eviction, 'begunBy' | 'orderId'>;

/** A new number, a record, and the first rungs. */
export const beginEviction = (tick: Tick, node: Diagnosis, how: Origin): Planned => {
  const reason = how.begunBy === 'tolerance' ? 'evict' : `evict, by ${how.begunBy}`;
  return evict(tick, recordOf(tick, node, how), reason);
};

/** The eviction of a member that was stopped in good order: only the proof and its instance are left to deal with. */
export const takeOver = (tick: Tick, node: Diagnosis, how: Origin): Planned => {
  const { policy, state, observation } = tick;
  const startedAtMs = observation.nowMs;
  const deadlineMs = startedAtMs + policy.killDeadlineMs;
  const rung = { startedAtMs, deadlineMs, outcome: 'done', commandId: null } as const;
  const eviction: Eviction = {
    ...recordOf(tick, node, how),
    rungs: [
      { ...rung, rung: 'deregister', detail: 'drained' },
      { ...rung, rung: 'kill', detail: 'stopped gracefully' },
    ],
  };
  return watching(tick, { ...withEviction(state, eviction), fence: eviction.fence });
};

const recordOf = (
  { state, observation: { nowMs } }: Tick,
  node: Diagnosis,
  how: Origin,
): Eviction => ({
  fence: state.fence + 1,
  ...targetOf(node),
  ...diagnosisOf(node, nowMs),
  startedAtMs: nowMs,
  confirmedAtMs: how.begunBy === 'tolerance' ? null : nowMs,
  evictedAtMs: null,
  ...how,
  rungs: [],
});

const diagnosisOf = (
  node: Diagnosis,
  otherwiseSinceMs: number,
): Pick<Eviction, 'condition' | 'failingSinceMs' | 'symptom'> => {
  const symptom = symptomOf(node);
  return {
    condition: node.condition,
    failingSinceMs: node.suspicion?.sinceMs ?? otherwiseSinceMs,
    ...(symptom !== null && { symptom }),
  };
};

const evict = (tick: Tick, eviction: Eviction, reason: string): Planned => {
  const context = contextOf(tick, eviction);
  return context.isGone
    ? carryOut(tick, climb(confirmed(eviction, tick), context))
    : carryOut(tick, { ...firstRungs(eviction, context), reason });
};

/** A victim whose instance is gone needs no last look. */
const confirmed = (eviction: Eviction, { observation: { nowMs } }: Tick): Eviction => ({
  ...eviction,
  confirmedAtMs: eviction.confirmedAtMs ?? nowMs,
});

const carryOut = (tick: Tick, step: Step): Planned => {
  const { state } = tick;
  const { eviction, fence } = step;
  const next = {
    ...withEviction(state, eviction),
    fence: Math.max(state.fence, eviction.fence),
    fences: withFence(state.fences, fence),
  };
  const { acts, lastLook, reason } = step;
  if (acts.length === 0) return watching(tick, next);
  return {
    plan: { kind: 'act', acts, lastLook, reason, nextCheckAtMs: tick.nextCheckAtMs },
    state: next,
  };
};

const withFence = (fences: readonly Fence[], fence: Fence | null): readonly Fence[] =>
  fence === null ? fences : [...fences.filter((each) => each.fence !== fence.fence), fence];

/** The next step of one eviction, whether it is in flight or finishing. */
export const planEviction = (tick: Tick, eviction: Eviction): Planned => {
  const { state, nodes, observation } = tick;
  const context = contextOf(tick, eviction);
  if (context.isGone && isOver(eviction, context)) {
    const detail = 'evicted and its instance terminated';
    return watching(tick, ended(state, observation, terminated(eviction), detail));
  }
  if (isRestarted(eviction, context)) return judgedAnew(tick, eviction);
  if (eviction.confirmedAtMs === null && !context.isGone) {
    return tick.holds.length > 0 ? holding(tick, state, tick.holds) : resume(tick, eviction);
  }
  const node = nodes.find(isSame(eviction));
  const step = climb(confirmed(eviction, tick), context);
  const isDestructive =
    tick.holds.length === 0 && step.acts.some(({ kind }) => kind !== 'deregister');
  const gated = isDestructive ? blocksDestruction(tick, eviction.instanceId) : [];
  const holds = node === undefined ? tick.holds : [...blocksNextEvictionStep(tick, node), ...gated];
  if (holds.length > 0) {
    // It works again, and the others cannot do without it: it is put back, and not left as it is after a kill that failed.
    const isBack = node?.suspicion === null && tick.holds.length === 0;
    return isBack && needsLook(eviction, context)
      ? watching(tick, withEviction(state, asUnconfirmed(eviction)))
      : holding(tick, state, holds);
  }
  if (isTakenOut(step.eviction, context)) {
    return rungOf(step.eviction, 'kill')?.outcome === 'done'
      ? watching(tick, ended(state, observation, step.eviction, TAKEN_OUT))
      : holding(tick, state, [heldBy('I11', TAKEN_OUT, eviction.instanceId)]);
  }
  const isReplacing = step.acts.some(({ kind }) => kind === 'replace' || kind === 'terminate');
  const others = isReplacing ? blocksReplacement(tick, eviction.instanceId) : [];
  return others.length > 0 ? holding(tick, state, others) : carryOut(tick, step);
};

const TAKEN_OUT =
  'out of the cluster; its instance was detached from the group and must be terminated manually';

/** People detached it meanwhile, to look at it perhaps: they keep the instance, unless they ordered its eviction. */
const isTakenOut = (
  { begunBy, evictedAtMs }: Eviction,
  { instance }: Pick<EvictionContext, 'instance'>,
): boolean =>
  begunBy !== 'order' && evictedAtMs !== null && instance !== null && isDetached(instance);

/** The process that failed has ended by itself or was restarted, before its peers were asked for anything. */
const isRestarted = ({ begunBy, rungs }: Eviction, { command }: EvictionContext): boolean =>
  begunBy === 'tolerance' &&
  command?.status === 'failed' &&
  command.exitCode === NEWER_PROCESS &&
  rungs.every(({ rung }) => rung === 'deregister' || rung === 'kill');

/** The process that is there now has its own tolerance; when it works it is put back. */
const judgedAnew = (tick: Tick, eviction: Eviction): Planned => {
  const fresh = { ...STOPPED_TIMERS, uuidSinceMs: tick.observation.nowMs, answered: NO_ANSWERS };
  const state = withNode(tick.state, eviction.instanceId, fresh);
  return watching(tick, withEviction(state, asUnconfirmed(eviction)));
};

/**
 * A victim that is gone hurts the others for as long as they list it: peers that saw no connection break
 * wait for it until their heart-beat time-out. When they cannot be made to drop it, it stays a ghost, but
 * other evictions no longer wait for it.
 */
const isOver = (eviction: Eviction, { policy, listed, fence, nowMs }: EvictionContext): boolean => {
  const outcome = rungOf(eviction, 'fence')?.outcome;
  const isAsked = fence !== null && isHalf(fence);
  const cannotBeShutOut = (outcome === 'failed' || outcome === 'skipped') && !isAsked;
  return (
    listed === false || cannotBeShutOut || nowMs >= eviction.startedAtMs + policy.ghostPatienceMs
  );
};

/**
 * The eviction is over, and so is the order that began it. If the victim was being replaced in good order, its spare keeps the place.
 * If EC2 took the victim while it was in standby, Auto Scaling goes on listing it, so it must be taken out of the group, too. An undo
 * that has begun is completed.
 */
const ended = (
  state: State,
  { inventory, nowMs }: Observation,
  eviction: Eviction,
  detail: string,
): State => {
  const { instanceId, orderId } = eviction;
  const { retirement, orders } = state;
  const isReplaced = retirement?.instanceId === instanceId && retirement.phase !== 'undo';
  const isLeft =
    inventory.ok &&
    inventory.value.instances.some((each) => isSame(eviction)(each) && isStandingBy(each));
  const undone = { phase: 'undo', phaseSinceMs: nowMs, isAsked: false, commandId: null } as const;
  const left = isReplaced && isLeft ? { ...retirement, ...undone } : null;
  return {
    ...withoutEviction(state, eviction),
    retirement: isReplaced ? left : retirement,
    // An operator may have evicted a member whose replacement was ordered before.
    orders: [orderId, isReplaced ? retirement.orderId : null].reduce(
      (all, id) => withEnd(all, id, { status: 'done', detail, atMs: nowMs }),
      orders,
    ),
  };
};

/**
 * Committed, but it is not known whether anything was done: the invocation crashed between commit and act,
 * or a later look found the victim working. It is judged from the start. A member that is not to be
 * evicted any more is put back into the load balancer, until AWS confirms that.
 */
const resume = (tick: Tick, eviction: Eviction): Planned => {
  const { state, nodes, observation } = tick;
  const { instanceId } = eviction;
  const instance = instanceIn(observation, instanceId);
  const node = nodes.find((each) => each.instanceId === instanceId);
  if (instance === undefined || node === undefined) return watching(tick, state);
  if (isLeaving(instance) && !isEvictable(node, observation.nowMs))
    return watching(tick, ended(state, observation, eviction, 'it is already leaving the group'));
  if (isEvictable(node, observation.nowMs) && instance.kept === undefined) {
    const isOrdered = eviction.begunBy === 'order';
    const gated = isOrdered
      ? []
      : [...blocksDestruction(tick, instanceId), ...blocksDroppedMember(tick, node)];
    // The member is outside the cluster and may come back. It may have been deregistered, so that is remembered.
    if (gated.length > 0 && (node.condition === 'Dead' || node.condition === 'Island')) {
      const others = state.aside.filter((each) => !isSame(node)(each));
      return watching(tick, {
        ...withoutEviction(state, eviction),
        aside: [...others, { ...asideOf(tick, node), deregistrations: 1 }],
      });
    }
    const holds = [...blocksEviction(tick, instanceId, { isOrdered }), ...gated];
    if (holds.length > 0) return holding(tick, state, holds);
    const again = { ...eviction, ...diagnosisOf(node, eviction.failingSinceMs) };
    return evict(tick, again, 'evict, resumed');
  }
  if (node.suspicion !== null && observation.nowMs < node.suspicion.ripeAtMs) {
    return watching(tick, state);
  }
  // A member that is being replaced in good order stays out of the load balancer, and its replacement goes on.
  if (state.retirement?.instanceId === instanceId)
    return watching(tick, withoutEviction(state, eviction));
  const acts = [{ kind: 'register', target: targetOf(eviction) } as const];
  return acting(tick, state, acts, 'the eviction is no longer needed: rolling it back');
};

/** Beyond the rails: a ghost can be shut out only if its peers can be asked to refuse it. */
export const holdsGhost = (
  tick: Tick,
  { condition, instanceId, address }: Diagnosis,
): readonly Hold[] => {
  if (condition !== 'Ghost') return [];
  const peers = peersOf(tick, { instanceId, address });
  const why = refusalForFence(peers, activeSide(tick.state).seats.length);
  return why === null ? [] : [heldBy('I3', `it cannot be fenced: ${why}`, instanceId)];
};

const contextOf = (tick: Tick, eviction: Eviction): EvictionContext => {
  const { state, nodes, observation } = tick;
  const { inventory, commands, nowMs } = observation;
  const { instanceId } = eviction;
  const instance = instanceIn(observation, instanceId) ?? null;
  const node = nodes.find((each) => each.instanceId === instanceId);
  const known = activeSide(state).nodes[instanceId];
  // Detached by a person, or left out for a while: AWS's lists agree with each other after minutes.
  const isMissing =
    inventory.ok &&
    inventory.value.outside?.includes(instanceId) === true &&
    nowMs < eviction.startedAtMs + tick.policy.ghostPatienceMs;
  const commandId = commandInFlight(eviction);
  return {
    policy: tick.policy,
    listed: isListed(tick, eviction),
    listedLast: peersIn(tick, instanceId).some(
      ({ lastView }) => lastView?.includes(eviction.address) === true,
    ),
    instance,
    isGone:
      inventory.ok &&
      (instance?.ec2State === 'terminated' ||
        inventory.value.departed.includes(instanceId) ||
        // Left out by so many readings of the inventory that it is a ghost, or no longer remembered.
        (instance === null && !isMissing && (known === undefined || known.condition === 'Ghost'))),
    command: commands.find((each) => each.commandId === commandId) ?? null,
    hostSilent: node?.hostSilent ?? false,
    peers: peersOf(tick, eviction),
    fence: state.fences.find(({ fence }) => fence === eviction.fence) ?? null,
    seats: activeSide(state).seats.length,
    nowMs,
  };
};

/** Whether any member of the core still lists the victim; `null` when there is no majority to ask. */
const isListed = (tick: Tick, { instanceId, address }: Eviction): boolean | null => {
  const { state, cluster, observation } = tick;
  const { inventory } = observation;
  if (inventory.ok && isReused(inventory.value, { instanceId, address })) return false;
  // Of two members the one that is left is no majority, and still the only one to ask.
  const isLastOfTwo =
    (activeSide(state).seats.length === 2 && cluster.core.length === 1) ||
    isOneOfTwo(tick, instanceId);
  const isSplit = cluster.condition === 'Split';
  // Stalled members still keep their lists up to date.
  const stalled = tick.nodes
    .filter((node) => node.instanceId !== instanceId && node.suspicion?.evidence === 'stuck')
    .flatMap((node) => activeSide(state).nodes[node.instanceId] ?? []);
  const peers = [...peersIn(tick, instanceId), ...stalled];
  const isAnswered =
    stalled.length > 0 && peers.length >= majorityOf(activeSide(state).seats.length);
  if (!isCurable(cluster) && !isLastOfTwo && !isSplit && !isAnswered) return null;
  return peers.some(({ view, lastView }) =>
    [...(view ?? []), ...(lastView ?? [])].includes(address),
  );
};

const peersIn = (tick: Tick, instanceId: InstanceId) =>
  peerIds(tick, instanceId).flatMap((id) => activeSide(tick.state).nodes[id] ?? []);

/** The core without the victim, and which member the others take for the master. */
const peersOf = (tick: Tick, { instanceId, address }: Target): Peers => {
  const { inventory } = tick.observation;
  const known = activeSide(tick.state).nodes;
  const hosts = peerIds(tick, instanceId);
  const views = hosts.flatMap((id) => [known[id]?.view ?? []]);
  const heads = new Set(views.flatMap(([head]) => head ?? []));
  const [head] = heads;
  const own = new Map(hosts.map((id) => [known[id]?.address ?? '', id] as const));
  const leader = heads.size === 1 && head !== undefined ? head : null;
  const isTagged = (id: InstanceId): boolean =>
    inventory.ok && inventory.value.instances.some((each) => each.instanceId === id && each.tagged);
  return {
    hosts,
    isMaster: leader === address,
    master: own.get(leader ?? '') ?? null,
    unreachable: hosts.filter(
      (id) => !isTagged(id) || tick.nodes.some((node) => node.instanceId === id && node.hostSilent),
    ),
    unknownMembers: [...new Set(views.flat())].filter((each) => each !== address && !own.has(each)),
  };
};
