/**
 * Chooses the next actions from the diagnosis. `planNewEviction` decides whether a member is killed. An automatic eviction
 * starts only if all of the following hold:
 *
 * 1. The member's condition is evictable and its tolerance has ended (`isEvictable` in model/diagnosis.ts).
 * 2. No other eviction is in flight (one action at a time, I1), and no failover or rebuild is preparing or switching.
 * 3. The safety rules allow it: see the row `kill` in safety/permit.ts.
 *
 * Of several candidates, the one that has failed longest goes first, with any that have vanished together with it.
 * If all are blocked, the plan has kind `hold` and
 * lists every block. A final check (`lastLook`) just before the kill cancels the eviction if the member has recovered.
 *
 * The order of priority is: operators' commands, the restart of a hung majority, failover, a handover (stopping members
 * that AWS is about to take away), the eviction in flight, a new eviction, a degraded member, graceful replacement.
 * The remedies for failing applications (application/) begin only while none of these is in progress.
 * Firewall fences, snapshots, suspensions and deregistrations (reversible/) are maintained alongside.
 */

import { decideOperatorCommand } from './commands.ts';
import { losesPackets } from './diagnosis/packet-loss.ts';
import { isBeingStopped } from './facts/operation.ts';
import { awaitsRepeat } from './facts/serving.ts';
import { planQuorumLoss, withServing } from './failover/begin.ts';
import { withForecast } from './failover/forecast.ts';
import { planStandbyFailover } from './failover/phases.ts';
import { planRebuild } from './failover/rebuild.ts';
import { maintainRetainedGroup } from './failover/retained.ts';
import { planSessionSnapshot, withSnapshotReport } from './failover/sessions.ts';
import { hasTrafficLeft } from './group-by-tag.ts';
import {
  type Assessment,
  blockedBy,
  blockedUnlessEvicted,
  blocksOf,
  idlePlan,
  type MaintenanceActions,
  type Member,
  type Plan,
  type PlanAndState,
  type PlanContext,
  withBlocks,
} from './model/actions.ts';
import { type Diagnosis, isEvictable } from './model/diagnosis.ts';
import { inFlightOf } from './model/evictions.ts';
import { activeGroupState, evictionsOf } from './model/state.ts';
import { type Failover, PHASES_ALLOWING_EVICTION } from './model/stored/failover.ts';
import { hasRecentFailures } from './model/stored/group.ts';
import { operationsOf } from './operations.ts';
import { advanceApplicationRemedies } from './remediation/application/sequence.ts';
import { isInStartupGrace, trackRestarts } from './remediation/deregistered.ts';
import { beginEviction, planEviction } from './remediation/operations/eviction.ts';
import { maintainFences } from './remediation/operations/fence.ts';
import { advanceFinishingEvictions, isFinishing, releaseInFlightSlot } from './remediation/operations/finishing.ts';
import { planHandover, withoutHandover } from './remediation/operations/handover.ts';
import { awaitsJointEviction, withJointEvictions } from './remediation/operations/joint-eviction.ts';
import { planAfterStop, planDegraded, reviewDrain } from './remediation/operations/remedy.ts';
import { planReplacement } from './remediation/operations/replacement.ts';
import { planRestarts } from './remediation/operations/restart.ts';
import { withCrashRestarts } from './remediation/operations/restart-begin.ts';
import { awaitsTimedKill, planWitnessedKill } from './remediation/operations/witnessed-kill.ts';
import { planRegistrations } from './remediation/reversible/registrations.ts';
import { planSuspensions } from './remediation/reversible/suspensions.ts';
import { planTakeover } from './remediation/takeover.ts';
import { blocksMajorityRestart, planMajorityRestart } from './remediation/triggers/hung-majority.ts';
import { blocksOfBackOff, withAttemptsOf, withBackOff, withoutOldAttempts } from './safety/back-off.ts';
import { blocksNewFence } from './safety/ghost.ts';
import { withJoins } from './safety/limits.ts';
import { waitsFor } from './safety/one-at-a-time.ts';
import { blocksFor, withPermit } from './safety/permit.ts';
import { blocksAnyAction } from './safety/rules.ts';

/** Plans this tick's actions, and checks every destructive one against the safety rules (safety/permit.ts). */
export const planNext = (situation: Assessment): PlanAndState => {
  const { nowMs } = situation.observation;
  const tick = tickOf({
    ...situation,
    state: withJoins(withoutOldAttempts(situation.state, nowMs)),
  });
  const { plan, state } = withPermit(tick, withBackOff(tick, planAll(tick)));
  return { plan: withBlocks(plan, blocksOfBackOff(state, nowMs)), state };
};

export const tickOf = (situation: Assessment): PlanContext => ({
  ...situation,
  nextCheckAtMs: nextCheck(situation),
  holds: blocksAnyAction(situation),
});

const planAll = (seen: PlanContext): PlanAndState => {
  const { fences, acts: kept } = maintainFences(seen);
  const vault = withSnapshotReport(seen.state.vault, seen.observation);
  const { state, blocks } = advanceApplicationRemedies({ ...seen, state: { ...seen.state, fences, vault } });
  const tick = reviewDrain({ ...seen, state });
  const stages = [withBackOff, withRetained, planSessionSnapshot, withReversibleChanges];
  const planned = stages.reduce((each, stage) => stage(tick, each), planFleet(tick));
  // An eviction that ends in this tick no longer needs its fence.
  const evictions = evictionsOf(planned.state);
  const acts = kept.filter((each) => each.kind !== 'fence' || evictions.some(({ fence }) => fence === each.fence));
  const fencing = { acts, reason: "update the peers' firewall rules" };
  return { ...planned, plan: withUpkeep(planned.plan, { ...fencing, holds: blocks }) };
};

/**
 * Adds maintenance of the retained group (the previous group, left running after a failover), but only to a plan
 * without other actions. That work is never urgent, and if it were refused, it must not cancel an action on the active
 * group.
 */
const withRetained = (tick: PlanContext, planned: PlanAndState): PlanAndState => {
  if (planned.plan.kind === 'act') return planned;
  const kept = maintainRetainedGroup(tick, planned.state);
  return { state: kept.state, plan: withUpkeep(planned.plan, kept) };
};

const withReversibleChanges = (tick: PlanContext, given: PlanAndState): PlanAndState =>
  // Nothing is added in two cases. A plan with a final check concerns only its victims, and that check can cancel
  // all of its actions. In the tick of a traffic switch, the observation still describes the old group as the active one.
  (given.plan.kind === 'act' && given.plan.lastLook) || given.state.active !== tick.state.active
    ? given
    : [planOwnRestarts, planRegistrations, planSuspensions, planOwnDuties].reduce((planned, planOf) => {
        const due = planOf(tick, planned);
        return { state: due.state, plan: withUpkeep(planned.plan, due) };
      }, given);

const planOwnRestarts = (
  tick: PlanContext,
  { state }: PlanAndState,
): MaintenanceActions & Pick<PlanAndState, 'state'> => planRestarts(tick, state);

const planOwnDuties = (
  tick: PlanContext,
  { state }: PlanAndState,
): MaintenanceActions & Pick<PlanAndState, 'state'> => ({
  ...planTakeover(tick, state),
  state,
});

/** Adds maintenance actions to any plan, so that a host that does not respond cannot delay the next eviction step. */
const withUpkeep = (plan: Plan, { acts, reason, holds = [] }: MaintenanceActions): Plan => {
  if (acts.length === 0) return withBlocks(plan, holds);
  if (plan.kind === 'act') return withBlocks({ ...plan, acts: [...plan.acts, ...acts] }, holds);
  const { nextCheckAtMs } = plan;
  const upkeep: Plan = { kind: 'act', acts, lastLook: false, reason, nextCheckAtMs };
  return withBlocks(upkeep, [...blocksOf(plan), ...holds]);
};

/** Operators' commands come first, then the fleet as a whole (failover), then single members. */
const planFleet = (given: PlanContext): PlanAndState => {
  const commanded = decideOperatorCommand(given);
  if (commanded !== null) return withFirstFailoverStep(given, commanded);
  const other = { ...given, state: withoutHandover(given.state) };
  if (given.state.failover !== null) return planFailover(other, given.state.failover);
  if (hasTrafficLeft(given.observation.inventory)) return planRunningActions(other);
  const tick = withServing({ ...given, state: withCrashRestarts(given) });
  const restart = planMajorityRestart(tick);
  if (restart !== null) return restart;
  const { plan, state } = planRecovery(tick);
  return { state, plan: withBlocks(plan, plan.kind === 'hold' ? blocksMajorityRestart(tick) : []) };
};

const planRecovery = (tick: PlanContext): PlanAndState => {
  const lost = planQuorumLoss(tick);
  const begun = lost === null ? null : withFirstFailoverStep(tick, lost);
  if (begun?.plan.kind !== 'hold') return begun ?? planMembers(tick);
  // A blocked failover does not prevent an eviction that the safety rules allow.
  const { plan, state } = planMembers(lost?.plan.kind === 'hold' ? { ...tick, state: lost.state } : tick);
  return {
    state,
    plan: {
      ...(plan.kind === 'act' ? plan : begun.plan),
      holds: [...begun.plan.holds, ...blocksOf(plan)],
    },
  };
};

/** In a group that a deployment has replaced, actions in progress are completed and no other begins. */
const planRunningActions = (tick: PlanContext): PlanAndState => {
  const { state } = tick;
  const planned =
    planEvictionInFlight(tick) ?? (state.retirement === null ? idlePlan(tick, state) : planReplacement(tick));
  if (planned.plan.kind === 'act') return planned;
  const finished = advanceFinishingEvictions(tick, planned.state);
  return { plan: withUpkeep(planned.plan, finished), state: finished.state };
};

/** A new failover takes its first actions in the same tick. Its record is committed before any of them runs. */
const withFirstFailoverStep = (tick: PlanContext, begun: PlanAndState): PlanAndState => {
  const { failover } = begun.state;
  const isNew = failover !== null && tick.state.failover === null;
  return isNew ? planFailover({ ...tick, state: begun.state }, failover) : begun;
};

const planFailover = (given: PlanContext, known: Failover): PlanAndState => {
  const failover = withForecast(given, known);
  const tick = { ...given, state: { ...given.state, failover } };
  const planned = failover.path === 'move' ? planStandbyFailover(tick, failover) : planRebuild(tick, failover);
  const next = planned.state.failover;
  // If the failover has just swapped the groups, no member action is planned, because this tick's diagnosis describes
  // the previously active group.
  const hasSwapped = planned.state.active !== tick.state.active;
  if (next === null || hasSwapped) return planned;
  if (!PHASES_ALLOWING_EVICTION.includes(next.phase)) return planned;
  const node = planMembers({ ...tick, state: planned.state });
  if (planned.plan.kind === 'watch') return node;
  if (node.plan.kind !== 'act')
    return {
      state: withAttemptsOf(node.state, planned.state),
      plan: withBlocks(planned.plan, blocksOf(node.plan)),
    };
  // The failover's actions for this tick are dropped, so the state must not record a newly started replication job.
  const { courier } = failover;
  return { ...node, state: { ...node.state, failover: { ...next, courier } } };
};

const planMembers = (given: PlanContext): PlanAndState => {
  const tick = releaseInFlightSlot(trackRestarts(given));
  const planned = planMember(tick);
  // A final check can cancel all actions of its plan, so nothing is added to that plan.
  if (planned.plan.kind === 'act' && planned.plan.lastLook) return planned;
  const finished = advanceFinishingEvictions(tick, planned.state);
  // Actions that are waiting in back-off are removed here already. Otherwise they would take priority over a failover's
  // steps in this tick, and then not run.
  return withBackOff(tick, {
    plan: withUpkeep(planned.plan, finished),
    state: finished.state,
  });
};

/** The first stage that has something to do, or to wait for, gives the plan. */
const planMember = (given: PlanContext): PlanAndState => {
  const handover = planHandover(given);
  if (handover?.plan.kind === 'act') return handover;
  const tick = { ...given, state: handover?.state ?? withoutHandover(given.state) };
  return (
    planWitnessedKill(tick) ??
    planEvictionInFlight(tick) ??
    planNewEviction(tick) ??
    planAfterStop(tick) ??
    withMembersLeftToPeople(tick, planDegraded(tick, planGracefulReplacement))
  );
};

const planEvictionInFlight = (tick: PlanContext): PlanAndState | null => {
  const inFlight = inFlightOf(tick.state);
  return inFlight && planEviction(tick, inFlight);
};

/** Quorate's own stop has ended the member. The operation that requested the stop decides what follows. */
const hasStoppedOnRequest = ({ policy, state, observation }: PlanContext, node: Member): boolean =>
  node.suspicion?.evidence === 'fault' &&
  !node.facts.isListed &&
  isBeingStopped(policy, state, node.instanceId, observation.nowMs);

/** Each of these keeps a member from being evicted now, although its tolerance has ended. */
const REASONS_TO_WAIT = [isFinishing, isInStartupGrace, hasStoppedOnRequest, awaitsTimedKill, awaitsJointEviction];

const planNewEviction = (tick: PlanContext): PlanAndState | null => {
  const { state, nodes, observation } = tick;
  const judged = nodes
    .filter((node) => isEvictable(node, observation.nowMs) && !REASONS_TO_WAIT.some((applies) => applies(tick, node)))
    .sort((a, b) => sinceMs(a) - sinceMs(b) || (a.instanceId < b.instanceId ? -1 : 1))
    .map((node) => ({
      node,
      holds: [
        ...blocksFor(tick, { kind: 'kill', purpose: 'eviction', instanceId: node.instanceId }),
        ...blocksNewFence(state, node),
      ],
    }));
  if (judged.length === 0) return null;
  // If a member's eviction is waiting in back-off, it does not begin, and the next candidate is tried.
  let waiting = state;
  const permitted = judged.filter(({ holds }) => holds.length === 0).map(({ node }) => node);
  for (const node of permitted) {
    const begun = startEviction({ ...tick, state: waiting }, node);
    if (inFlightOf(begun.state) !== null) return withJointEvictions(tick, begun, node, permitted);
    waiting = begun.state;
  }
  const blocks = judged.flatMap(({ holds }) => holds);
  return { state: waiting, plan: withBlocks(idlePlan(tick, waiting).plan, blocks) };
};

/**
 * A graceful replacement waits during a handover or a restart, unless it is already stopping its member or rolling back.
 * In a handover its spare instance would arrive too late, and two members must not be stopped at once.
 */
const planGracefulReplacement = (tick: PlanContext): PlanAndState => {
  const { state } = tick;
  const isStopping = waitsFor(state, 'replacementStep') !== undefined;
  return isStopping && !['stop', 'undo'].includes(state.retirement?.phase ?? '')
    ? idlePlan(tick, state)
    : planReplacement(tick);
};

/** A plan with nothing else to do or to report is blocked by the members that only operators may remove. */
const withMembersLeftToPeople = (tick: PlanContext, planned: PlanAndState): PlanAndState => {
  const blocks = tick.nodes
    .filter(({ isLeftToPeople }) => isLeftToPeople === true)
    .map(({ instanceId, because, mayBeEvictedByCommand }) =>
      (mayBeEvictedByCommand ? blockedUnlessEvicted : blockedBy)('I5', `${instanceId} ${because}`, instanceId),
    );
  return planned.plan.kind === 'watch' ? { ...planned, plan: withBlocks(planned.plan, blocks) } : planned;
};

const sinceMs = ({ suspicion }: Diagnosis): number => suspicion?.sinceMs ?? 0;

/**
 * Begins an automatic eviction. If the member failed during a graceful replacement that an operator commanded, the
 * eviction takes over that command and completes it.
 */
const startEviction = (tick: PlanContext, node: Diagnosis): PlanAndState => {
  const { retirement } = tick.state;
  const isRetiring = retirement?.instanceId === node.instanceId;
  return beginEviction(tick, node, {
    begunBy: 'tolerance',
    orderId: isRetiring ? retirement.orderId : null,
  });
};

/**
 * When the next tick is due. Ticks are more frequent while a member is suspect or an action is in progress. Probing an
 * unresponsive member takes a full probe timeout, so the deciding tick is timed for its probe round to end exactly when
 * the tolerance does.
 */
const nextCheck = (situation: Assessment): number => {
  const { policy, nodes, state, observation } = situation;
  const { startedAtMs, nowMs } = observation;
  const suspicions = nodes.flatMap(({ suspicion }) => suspicion ?? []);
  // A member that has just recovered may be flapping, and packet loss shows only in many samples, so both get the higher rate too.
  // So does the repeat of an application check, whose answer is news.
  const isDoubtful = Object.values(activeGroupState(state).nodes).some(
    (each) => hasRecentFailures(each) || losesPackets(each) || awaitsRepeat(each),
  );
  const isBusy =
    activeGroupState(state).loss !== null ||
    isDoubtful ||
    // The suspension of an instance refresh does not need fast ticks: it lasts minutes, and nothing in it is timed to
    // the second.
    operationsOf(state).some(({ kind }) => kind !== 'refreshHold') ||
    state.fences.length > 0;
  if (suspicions.length === 0 && !isBusy) return startedAtMs + policy.tickEveryMs;
  const fastTickAtMs = Math.max(nowMs, startedAtMs + policy.suspectTickEveryMs);
  const decisive = [
    ...suspicions.map(({ ripeAtMs, evidence }) =>
      evidence === 'fault' ? ripeAtMs : ripeAtMs - policy.probeDeadlineMs,
    ),
    ...lossConfirmationTicksMs(situation),
  ].filter((atMs) => atMs >= nowMs && atMs < fastTickAtMs + policy.probeDeadlineMs);
  return decisive.length > 0 ? Math.min(...decisive) : fastTickAtMs;
};

/**
 * The two tick start times at which a loss of quorum can be confirmed without delay. The earlier one suits a probe
 * round that runs into its timeout, and the later one a round that returns at once.
 */
const lossConfirmationTicksMs = ({ policy, state }: Assessment): readonly number[] => {
  const { confirmMs, probeDeadlineMs } = policy;
  const sureSinceMs = state.failover === null ? (activeGroupState(state).loss?.sureSinceMs ?? null) : null;
  return sureSinceMs === null ? [] : [sureSinceMs + confirmMs - probeDeadlineMs, sureSinceMs + confirmMs];
};
