/**
 * What to do next, most urgent first: put back what must not stand any more, go on with the eviction in flight, start one
 * if a node is ripe and every rail agrees, obey people, replace in good order what still works, or watch. One at a time
 * (I1); of several ripe nodes the one that has hurt longest.
 */

import {
  blocksOf,
  heldBy,
  holding,
  type Plan,
  type Planned,
  type Situation,
  type Tick,
  type Upkeep,
  withBlocks,
} from './acts.ts';
import { holdHealthChecks, withSuspensionTakenOver } from './auto-scaling.ts';
import { blocksUselessKill, isWaitedFor, keepAsides, setAside } from './evict/aside.ts';
import { beginEviction, holdsGhost, planEviction } from './evict/eviction.ts';
import { keepFences } from './evict/fence.ts';
import { finish, isFinishing, release } from './evict/finishing.ts';
import { planReplacement } from './evict/replacement.ts';
import { inFlightOf } from './evictions.ts';
import { planLoss, withServing } from './failover/begin.ts';
import { planMove } from './failover/move.ts';
import { planRebuild } from './failover/rebuild.ts';
import { keepRetained } from './failover/retained.ts';
import { planGeneration, withVaultReport } from './failover/sessions.ts';
import { decideOrder } from './orders.ts';
import { blocksDestruction, blocksPlan } from './safety/gate.ts';
import { blocksAnyAction, blocksEviction } from './safety/rules.ts';
import { blocksDroppedMember } from './safety/stale-member.ts';
import { hasRecentFailures } from './side.ts';
import {
  activeSide,
  type Diagnosis,
  evictionsOf,
  type Failover,
  type FailoverPhase,
  isEvictable,
  isUnderWay,
} from './state.ts';

/** No plan leaves here without passing the gate. One that does not pass is dropped whole, together with its records. */
export const planNext = (situation: Situation): Planned => {
  const tick = tickOf(situation);
  const planned = planAll(tick);
  const blocks = blocksPlan(situation, planned);
  return blocks.length === 0 ? planned : holding(tick, situation.state, blocks);
};

export const tickOf = (situation: Situation): Tick => ({
  ...situation,
  nextCheckAtMs: nextCheck(situation),
  holds: blocksAnyAction(situation),
});

const planAll = (seen: Tick): Planned => {
  const { fences, acts: kept } = keepFences(seen);
  const vault = withVaultReport(seen.state.vault, seen.observation);
  const tick = { ...seen, state: { ...seen.state, fences, vault } };
  const planned = withHealthChecks(tick, planGeneration(tick, withRetained(tick, planFleet(tick))));
  // An eviction that ends in this tick needs its fence no more.
  const evictions = evictionsOf(planned.state);
  const acts = kept.filter(
    (each) => each.kind !== 'fence' || evictions.some(({ fence }) => fence === each.fence),
  );
  const fencing = { acts, reason: "update the peers' firewall rules" };
  return { ...planned, plan: withUpkeep(planned.plan, fencing) };
};

/** The retained group is never urgent, and a refusal about it must not cancel an action on the active one. */
const withRetained = (tick: Tick, planned: Planned): Planned => {
  if (planned.plan.kind === 'act') return planned;
  const kept = keepRetained(tick, planned.state);
  return { state: kept.state, plan: withUpkeep(planned.plan, kept) };
};

const withHealthChecks = (tick: Tick, given: Planned): Planned => {
  // A last look is about one victim, and may end all acts of its plan.
  if (given.plan.kind === 'act' && given.plan.lastLook) return given;
  const planned = withSuspensionTakenOver(tick, given);
  const kept = holdHealthChecks(tick, planned.state);
  const state = { ...planned.state, still: kept.still };
  return { state, plan: withUpkeep(planned.plan, kept) };
};

/** Beside whatever else is done: a host that does not answer must not keep the ladder from its next rung. */
const withUpkeep = (plan: Plan, { acts, reason, holds = [] }: Upkeep): Plan => {
  if (acts.length === 0) return withBlocks(plan, holds);
  if (plan.kind === 'act') return withBlocks({ ...plan, acts: [...plan.acts, ...acts] }, holds);
  const { nextCheckAtMs } = plan;
  const upkeep: Plan = { kind: 'act', acts, lastLook: false, reason, nextCheckAtMs };
  return withBlocks(upkeep, [...blocksOf(plan), ...holds]);
};

/** People first, then the fleet as a whole, then its members. */
const planFleet = (given: Tick): Planned => {
  const obeyed = decideOrder(given);
  if (obeyed !== null) return goOn(given, obeyed);
  if (given.state.failover !== null) return planFailover(given, given.state.failover);
  const tick = withServing(given);
  const lost = planLoss(tick);
  const begun = lost === null ? null : goOn(tick, lost);
  if (begun?.plan.kind !== 'hold') return begun ?? planMembers(tick);
  // A blocked failover blocks no eviction that is possible all the same.
  const { plan, state } = planMembers(tick);
  return {
    state,
    plan: {
      ...(plan.kind === 'act' ? plan : begun.plan),
      holds: [...begun.plan.holds, ...blocksOf(plan)],
    },
  };
};

/** What was begun just now makes its first changes in the same tick: its record is committed before any of them is made. */
const goOn = (tick: Tick, begun: Planned): Planned => {
  const { failover } = begun.state;
  const isNew = failover !== null && tick.state.failover === null;
  return isNew ? planFailover({ ...tick, state: begun.state }, failover) : begun;
};

/** In these phases users are on a side that works. Evictions there come first, and the failover's remaining steps go on after them. */
const GUARDED: readonly FailoverPhase[] = ['drain', 'retire', 'settle', 'undo'];

const planFailover = (tick: Tick, failover: Failover): Planned => {
  const planned = failover.path === 'move' ? planMove(tick, failover) : planRebuild(tick, failover);
  const next = planned.state.failover;
  // What was seen in this tick is of the side that users were on when it began.
  const hasSwapped = planned.state.active !== tick.state.active;
  if (next === null || hasSwapped || !GUARDED.includes(next.phase)) return planned;
  const node = planMembers({ ...tick, state: planned.state });
  if (planned.plan.kind === 'watch') return node;
  if (node.plan.kind !== 'act')
    return { ...planned, plan: withBlocks(planned.plan, blocksOf(node.plan)) };
  // The failover's acts of this tick are not done, so no courier was started that could be waited for.
  const { courier } = failover;
  return { ...node, state: { ...node.state, failover: { ...next, courier } } };
};

const planMembers = (given: Tick): Planned => {
  const tick = release(setAside(given));
  const planned = planMember(tick);
  // A last look is about one victim, and may end all acts of its plan.
  if (planned.plan.kind === 'act' && planned.plan.lastLook) return planned;
  const finished = finish(tick, planned.state);
  const kept = keepAsides(tick, finished.state);
  return {
    plan: withUpkeep(withUpkeep(planned.plan, finished), kept),
    state: { ...finished.state, aside: kept.aside },
  };
};

/** The eviction in flight, the next one, or what is not urgent. */
const planMember = (tick: Tick): Planned => {
  const { state, nodes, observation } = tick;
  const inFlight = inFlightOf(state);
  if (inFlight !== null) return planEviction(tick, inFlight);
  const ripe = nodes
    .filter((node) => isEvictable(node, observation.nowMs))
    .filter((node) => !isFinishing(tick, node) && !isWaitedFor(tick, node))
    .sort((a, b) => sinceMs(a) - sinceMs(b) || (a.instanceId < b.instanceId ? -1 : 1));
  const judged = ripe.map((node) => ({
    node,
    holds: [
      ...blocksEviction(tick, node.instanceId),
      ...holdsGhost(tick, node),
      ...blocksUselessKill(tick, node),
      ...blocksDroppedMember(tick, node),
      ...blocksDestruction(tick, node.instanceId),
    ],
  }));
  const free = judged.find(({ holds }) => holds.length === 0);
  if (free !== undefined) return startEviction(tick, free.node);
  if (judged.length > 0)
    return holding(
      tick,
      state,
      judged.flatMap(({ holds }) => holds),
    );
  const planned = planReplacement(tick);
  const left = nodes.filter(({ isLeftToPeople }) => isLeftToPeople === true);
  return planned.plan.kind === 'watch' && left.length > 0
    ? holding(
        tick,
        planned.state,
        left.map(({ instanceId, because }) => heldBy('I5', `${instanceId} ${because}`, instanceId)),
      )
    : planned;
};

const sinceMs = ({ suspicion }: Diagnosis): number => suspicion?.sinceMs ?? 0;

/** A member that falls sick while it is being replaced in good order is evicted. That carries out its order, too. */
const startEviction = (tick: Tick, node: Diagnosis): Planned => {
  const { retirement } = tick.state;
  const isRetiring = retirement?.instanceId === node.instanceId;
  return beginEviction(tick, node, {
    begunBy: 'tolerance',
    orderId: isRetiring ? retirement.orderId : null,
  });
};

/**
 * Dense ticks while anything is suspect or in flight. A silent node takes a whole probe deadline to
 * observe, so the last of them waits until its round ends just when the tolerance does, instead of
 * beginning earlier and ending in the middle of the next one.
 */
const nextCheck = (situation: Situation): number => {
  const { policy, nodes, state, observation } = situation;
  const { startedAtMs, nowMs } = observation;
  const suspicions = nodes.flatMap(({ suspicion }) => suspicion ?? []);
  // Also one that answers well again: it may be one that answers now and then.
  const isDoubtful = Object.values(activeSide(state).nodes).some(hasRecentFailures);
  const isBusy =
    activeSide(state).loss !== null || isDoubtful || isUnderWay(state) || state.fences.length > 0;
  if (suspicions.length === 0 && !isBusy) return startedAtMs + policy.tickEveryMs;
  const denseAtMs = Math.max(nowMs, startedAtMs + policy.suspectTickEveryMs);
  const decisive = [
    ...suspicions.map(({ ripeAtMs, evidence }) =>
      evidence === 'fault' ? ripeAtMs : ripeAtMs - policy.probeDeadlineMs,
    ),
    ...confirmingAtMs(situation),
  ].filter((atMs) => atMs >= nowMs && atMs < denseAtMs + policy.probeDeadlineMs);
  return decisive.length > 0 ? Math.min(...decisive) : denseAtMs;
};

/** A round that takes its whole deadline ends just when the loss is confirmed; one that is answered is asked again then. */
const confirmingAtMs = ({ policy, state }: Situation): readonly number[] => {
  const { confirmMs, probeDeadlineMs } = policy;
  const sureSinceMs =
    state.failover === null ? (activeSide(state).loss?.sureSinceMs ?? null) : null;
  return sureSinceMs === null
    ? []
    : [sureSinceMs + confirmMs - probeDeadlineMs, sureSinceMs + confirmMs];
};
