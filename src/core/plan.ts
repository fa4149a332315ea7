/**
 * Chooses the next actions from the diagnosis. `planFleet` and `planMember` list the stages in their order of priority.
 * The remedies for failing applications advance before them. Fences, quarantines, snapshots, suspensions and deregistrations are
 * maintained alongside.
 */

import { decideOperatorCommand } from './commands.ts';
import { nextCheck } from './diagnosis/next-check.ts';
import { planQuorumLoss, withServing } from './failover/begin.ts';
import { withForecast } from './failover/forecast.ts';
import { planStandbyFailover } from './failover/phases.ts';
import { planRebuild } from './failover/rebuild.ts';
import { maintainRetainedGroup } from './failover/retained.ts';
import { planSessionSnapshot, withSnapshotReport } from './failover/sessions.ts';
import { hasTrafficLeft } from './group-by-tag.ts';
import type { Upkeep } from './model/actions.ts';
import {
  type Assessment,
  actionPlan,
  blockedBy,
  blockedUnlessEvicted,
  blocksOf,
  idlePlan,
  type PlanAndState,
  type PlanContext,
  type StageResult,
  withBlocks,
} from './model/actions.ts';
import { inFlightOf } from './model/evictions.ts';
import type { RemedyIntent } from './model/intent.ts';
import { quarantinesOf } from './model/quarantines.ts';
import { type Failover, PHASES_ALLOWING_EVICTION } from './model/stored/failover.ts';
import { advanceApplicationRemedies } from './remediation/application/sequence.ts';
import { trackRestarts } from './remediation/deregistered.ts';
import { planEviction } from './remediation/operations/eviction.ts';
import { maintainFences } from './remediation/operations/fence.ts';
import { advanceFinishingEvictions, releaseInFlightSlot } from './remediation/operations/finishing.ts';
import { planHandover, withoutHandover } from './remediation/operations/handover.ts';
import { beginEvictions } from './remediation/operations/joint-eviction.ts';
import { beginRemedy, planAfterStop, reviewDrain } from './remediation/operations/remedy.ts';
import { beginReplacement, continueReplacement } from './remediation/operations/replacement.ts';
import { planRestarts } from './remediation/operations/restart.ts';
import { withCrashRestarts } from './remediation/operations/restart-begin.ts';
import {
  awaitMajorityKills,
  beginWitnessedKills,
  followMajorityKills,
  followWitnessedKills,
} from './remediation/operations/witnessed-kill.ts';
import { planQuarantines } from './remediation/quarantine/upkeep.ts';
import { planRegistrations } from './remediation/reversible/registrations.ts';
import { planSuspensions } from './remediation/reversible/suspensions.ts';
import { planTakeover } from './remediation/takeover.ts';
import { crashLoopingMember } from './remediation/triggers/crash-loop.ts';
import { degradedMember } from './remediation/triggers/degraded-member.ts';
import { failedMembers } from './remediation/triggers/failed-members.ts';
import { blocksMajorityRestart, hungMajority } from './remediation/triggers/hung-majority.ts';
import { impairedMember } from './remediation/triggers/impaired-member.ts';
import { silentMember } from './remediation/triggers/silent-member.ts';
import { blocksOfBackOff, withAttemptsOf, withBackOff, withoutOldAttempts } from './safety/back-off.ts';
import { withJoins } from './safety/limits.ts';
import { withPermit } from './safety/permit.ts';
import { blocksAnyAction } from './safety/rules.ts';

/** Plans this tick's actions, and checks every destructive one against the safety rules (safety/permit.ts). */
export const planNext = (situation: Assessment): PlanAndState => {
  const { nowMs } = situation.observation;
  const tick = tickOf({ ...situation, state: withJoins(withoutOldAttempts(situation.state, nowMs)) });
  const { plan, state } = withPermit(tick, withBackOff(tick, planAll(tick)));
  return { plan: withBlocks(plan, blocksOfBackOff(state, nowMs)), state };
};

export const tickOf = (situation: Assessment): PlanContext => ({
  ...situation,
  nextCheckAtMs: nextCheck(situation),
  holds: blocksAnyAction(situation),
});

type Stage = (tick: PlanContext) => StageResult;

/** The first stage that has something to do, or to wait for, gives the plan. */
const firstOf = (tick: PlanContext, [stage, ...later]: readonly Stage[]): PlanAndState => {
  if (stage === undefined) return idlePlan(tick, tick.state);
  const result = stage(tick) ?? {};
  if ('plan' in result) return result;
  const { plan, state } = firstOf(result.state ? { ...tick, state: result.state } : tick, later);
  return { plan: withBlocks(plan, result.blocks ?? []), state };
};

/** Joins a trigger to the operation that carries out its intent. */
const when =
  <Intent>(
    trigger: (tick: PlanContext) => Intent | null,
    begin: (tick: PlanContext, intent: Intent) => StageResult,
  ): Stage =>
  (tick) => {
    const intent = trigger(tick);
    return intent === null ? null : begin(tick, intent);
  };

const planFleet = (given: PlanContext): PlanAndState =>
  firstOf(given, [
    when(decideOperatorCommand, withFirstFailoverStep),
    continueFailover,
    planReplacedGroup,
    (tick) => ({ state: withCrashRestarts(tick) }),
    (tick) => ({ state: withServing(tick) }),
    followMajorityKills,
    when(hungMajority, beginWitnessedKills),
    awaitMajorityKills,
    planRecovery,
  ]);

const planMember = (given: PlanContext): PlanAndState =>
  firstOf(given, [
    planHandoverStop,
    followWitnessedKills,
    when(silentMember, beginWitnessedKills),
    continueEviction,
    when(failedMembers, beginEvictions),
    planAfterStop,
    unlessLeftToPeople([
      when(remedyWanted, beginRemedy),
      continueReplacement,
      when(crashLoopingMember, beginReplacement),
      when(impairedMember, beginReplacement),
    ]),
  ]);

/** The triggers of a restart or replacement without a spare, joined by `??`. They are asked again during the drain. */
const remedyWanted = (tick: PlanContext): RemedyIntent | null => degradedMember(tick);

const planAll = (seen: PlanContext): PlanAndState => {
  const { fences, acts: kept } = maintainFences(seen);
  const vault = withSnapshotReport(seen.state.vault, seen.observation);
  const { state, blocks } = advanceApplicationRemedies({ ...seen, state: { ...seen.state, fences, vault } });
  const tick = { ...seen, state: reviewDrain({ ...seen, state }, remedyWanted) };
  const stages = [withBackOff, withRetained, planSessionSnapshot, withReversibleChanges];
  const planned = stages.reduce((each, stage) => stage(tick, each), planFleet(tick));
  // An eviction that ends in this tick no longer needs its fence.
  const owners = [...planned.state.evictions, ...quarantinesOf(planned.state)];
  const acts = kept.filter((each) => each.kind !== 'fence' || owners.some(({ fence }) => fence === each.fence));
  return withUpkeep(planned, { state: planned.state, acts, reason: "update the peers' firewall rules", holds: blocks });
};

/**
 * Adds maintenance of the retained group (the previous group, left running after a failover), but only to a plan
 * without other actions. That work is never urgent, and if it were refused, it must not cancel an action on the active
 * group.
 */
const withRetained = (tick: PlanContext, planned: PlanAndState): PlanAndState =>
  planned.plan.kind === 'act' ? planned : withUpkeep(planned, maintainRetainedGroup(tick, planned.state));

const withReversibleChanges = (tick: PlanContext, given: PlanAndState): PlanAndState =>
  // Nothing is added in two cases. A plan with a final check concerns only its victims, and that check can cancel
  // all of its actions. In the tick of a traffic switch, the observation still describes the old group as the active one.
  (given.plan.kind === 'act' && given.plan.lastLook) || given.state.active !== tick.state.active
    ? given
    : UPKEEP.reduce((planned, planOf) => withUpkeep(planned, planOf(tick, planned)), given);

const UPKEEP = [planQuarantines, planRestarts, planRegistrations, planSuspensions, planTakeover];

/** Adds maintenance actions to any plan, so that a host that does not respond cannot delay the next eviction step. */
const withUpkeep = ({ plan }: PlanAndState, { state, acts, reason, holds = [] }: Upkeep): PlanAndState => {
  if (acts.length === 0) return { state, plan: withBlocks(plan, holds) };
  if (plan.kind === 'act') return { state, plan: withBlocks({ ...plan, acts: [...plan.acts, ...acts] }, holds) };
  return { state, plan: withBlocks(actionPlan(plan, state, acts, reason).plan, [...blocksOf(plan), ...holds]) };
};

/** A blocked failover does not prevent an eviction that the safety rules allow. */
const planRecovery = (tick: PlanContext): PlanAndState => {
  const lost = planQuorumLoss(tick);
  const begun = lost && withFirstFailoverStep(tick, lost);
  if (begun !== null && begun.plan.kind !== 'hold') return begun;
  const { plan: own, state } = planMembers(lost?.plan.kind === 'hold' ? { ...tick, state: lost.state } : tick);
  const holds = [...(begun ? blocksOf(begun.plan) : []), ...blocksOf(own)];
  const plan = begun?.plan.kind === 'hold' ? { ...(own.kind === 'act' ? own : begun.plan), holds } : own;
  return { state, plan: withBlocks(plan, plan.kind === 'hold' ? blocksMajorityRestart(tick) : []) };
};

/** In a group that a deployment has replaced, actions in progress are completed and no other begins. */
const planReplacedGroup: Stage = (given) => {
  if (!hasTrafficLeft(given.observation.inventory)) return null;
  const tick = { ...given, state: withoutHandover(given.state) };
  const planned = firstOf(tick, [continueEviction, continueReplacement]);
  return planned.plan.kind === 'act' ? planned : withUpkeep(planned, advanceFinishingEvictions(tick, planned.state));
};

/** A new failover takes its first actions in the same tick. Its record is committed before any of them runs. */
const withFirstFailoverStep = (tick: PlanContext, begun: PlanAndState): PlanAndState => {
  const { failover } = begun.state;
  const isNew = failover !== null && tick.state.failover === null;
  return isNew ? planFailover({ ...tick, state: begun.state }, failover) : begun;
};

const continueFailover: Stage = (tick) =>
  tick.state.failover && planFailover({ ...tick, state: withoutHandover(tick.state) }, tick.state.failover);

const planFailover = (given: PlanContext, known: Failover): PlanAndState => {
  const failover = withForecast(given, known);
  const tick = { ...given, state: { ...given.state, failover } };
  const planned = failover.path === 'move' ? planStandbyFailover(tick, failover) : planRebuild(tick, failover);
  const next = planned.state.failover;
  // If the failover has just swapped the groups, no member action is planned, because this tick's diagnosis describes
  // the previously active group.
  const hasSwapped = planned.state.active !== tick.state.active;
  if (next === null || hasSwapped || !PHASES_ALLOWING_EVICTION.includes(next.phase)) return planned;
  const node = planMembers({ ...tick, state: planned.state });
  if (planned.plan.kind === 'watch') return node;
  if (node.plan.kind !== 'act')
    return { state: withAttemptsOf(node.state, planned.state), plan: withBlocks(planned.plan, blocksOf(node.plan)) };
  // The failover's actions for this tick are dropped, so the state must not record a newly started replication job.
  const { courier } = failover;
  return { ...node, state: { ...node.state, failover: { ...next, courier } } };
};

const planMembers = (given: PlanContext): PlanAndState => {
  const tick = releaseInFlightSlot(trackRestarts(given));
  const planned = planMember(tick);
  // A final check can cancel all actions of its plan, so nothing is added to that plan.
  if (planned.plan.kind === 'act' && planned.plan.lastLook) return planned;
  // Actions that are waiting in back-off are removed here already. Otherwise they would take priority over a failover's
  // steps in this tick, and then not run.
  return withBackOff(tick, withUpkeep(planned, advanceFinishingEvictions(tick, planned.state)));
};

/** A handover that only waits holds nothing else up. */
const planHandoverStop: Stage = (tick) => {
  const handover = planHandover(tick);
  return handover?.plan.kind === 'act' ? handover : { state: handover?.state ?? withoutHandover(tick.state) };
};

const continueEviction = when(({ state }) => inFlightOf(state), planEviction);

/** If these stages have nothing to do or to report, the plan is blocked by the members that only operators may remove. */
const unlessLeftToPeople =
  (stages: readonly Stage[]): Stage =>
  (tick) => {
    const planned = firstOf(tick, stages);
    const blocks = tick.nodes
      .filter(({ isLeftToPeople }) => isLeftToPeople === true)
      .map(({ instanceId, because, mayBeEvictedByCommand }) =>
        (mayBeEvictedByCommand ? blockedUnlessEvicted : blockedBy)('I5', `${instanceId} ${because}`, instanceId),
      );
    return planned.plan.kind === 'watch' ? { ...planned, plan: withBlocks(planned.plan, blocks) } : planned;
  };
