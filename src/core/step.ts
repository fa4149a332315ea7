/**
 * The decision of one tick. Start here to learn why a member was or was not killed.
 *
 * 1. Observations: `interpret` relates what was read to the earlier ticks.
 * 2. Facts (facts/): what is true of each member's instance, process, membership, service, grace and operation.
 * 3. Diagnosis (diagnosis/): each member gets a condition. A failing member becomes evictable when its tolerance ends.
 * 4. Plan (plan.ts): the next actions. Each destructive one must pass the safety rules in safety/permit.ts.
 * 5. Alerts (alerting/): the summary and the incident, from which messages and `status` are made.
 *
 * The caller (controller/tick.ts) commits the new state, runs the actions, and records their outcome with
 * record-outcome.ts. `step` is pure: the same policy, state and observation give the same plan (invariant I7), so every
 * decision can be replayed.
 */

import { countsSummaryOf } from './alerting/balancer-counts.ts';
import { dataOutcomeOf } from './alerting/data-loss.ts';
import { impactSummaryOf } from './alerting/impact.ts';
import { incidentAfter } from './alerting/incident.ts';
import { situationOf } from './alerting/problem.ts';
import { problemsOf } from './alerting/problems.ts';
import { healthOf } from './alerting/recovery.ts';
import { withCrashes } from './alerting/repeated-exits.ts';
import { shadowSummaryOf, summaryOf } from './alerting/summary.ts';
import { withAcceptedOverrides } from './commands.ts';
import { withDataAccount } from './data/account.ts';
import { withMeasurement } from './data/measurement.ts';
import { assess } from './derived/assess.ts';
import { policyInForce } from './derived/policy-in-force.ts';
import { withCountedCopies } from './diagnosis/counted-copies.ts';
import { diagnose } from './diagnosis/diagnose.ts';
import { withExits } from './diagnosis/exits.ts';
import { withFilteredProbers } from './diagnosis/filtered-probers.ts';
import { withHostReports } from './diagnosis/host-reports.ts';
import { withOptionalReads } from './diagnosis/optional-reads.ts';
import { withQuarantinesKnown } from './diagnosis/quarantined.ts';
import { withSilences } from './diagnosis/silences.ts';
import { awaitsRepeat, membersWhere, possiblyFailsUsers } from './facts/serving.ts';
import { withSilenceExcused } from './failover/sessions.ts';
import { withFollowedGroup } from './group-by-tag.ts';
import {
  type Assessment,
  blocksOf,
  type Change,
  type Diagnosed,
  type HostQuery,
  type Plan,
  type PlanAndState,
} from './model/actions.ts';
import type { ClusterDiagnosis, Diagnosis } from './model/diagnosis.ts';
import type { Observation } from './model/observation.ts';
import type { InstanceId } from './model/observed/identity.ts';
import { withOwnStandby } from './model/observed/inventory.ts';
import { activeGroupState, type State } from './model/state.ts';
import { planNext, tickOf } from './plan.ts';
import type { Policy } from './policy.ts';
import { planHostQueries } from './remediation/host-queries.ts';
import { withWitnessedTolerance } from './remediation/triggers/silent-member.ts';
import { withRemedy } from './safety/remedy.ts';
import { withRechecksDue } from './safety/silent-member.ts';
import { withRemedyResults } from './safety/tried-remedies.ts';
import { type SummaryRecords, summaryRecordsOf } from './summary-records.ts';

export interface StepResult {
  readonly state: State;
  /** The state after this tick's diagnosis and before planning. */
  readonly learnt: State;
  readonly plan: Plan;
  /**
   * What Quorate would have planned in mode `act` and without `quorate pause`. This is set only in shadow mode when the
   * plan is blocked, and is otherwise `null`.
   */
  readonly unheld: PlanAndState | null;
  /** Read-only queries to hosts, sent in addition to the plan. */
  readonly questions: readonly HostQuery[];
  readonly nodes: readonly Diagnosis[];
  readonly cluster: ClusterDiagnosis;
  readonly changes: readonly Change[];
  /** The members whose application check fails. */
  readonly symptoms: readonly InstanceId[];
}

export const step = (configured: Policy, stored: State, given: Observation): StepResult => {
  const { state: before, observation } = interpret(stored, given);
  const policy = policyInForce(configured, before);
  const diagnosed = diagnose(
    withWitnessedTolerance(policy, before, observation),
    withDeadlineExtendedByGap(policy, before, observation),
    observation,
  );
  const situation = assess(RECORD_KEEPERS.reduce((each, update) => update(each, before), diagnosed));
  const decision = decide(situation);
  const records = summaryRecordsOf(situation, before, decision.state);
  const state = withAlerts(situation, before, decision, records);
  const { nodes, cluster, facts } = diagnosed;
  return {
    ...decision,
    state,
    learnt: situation.state,
    nodes,
    cluster,
    changes: changesSince(before, nodes, cluster),
    symptoms: membersWhere(facts, possiblyFailsUsers).filter(
      (id) => !awaitsRepeat(activeGroupState(diagnosed.state).nodes[id] ?? {}),
    ),
  };
};

const interpret = (stored: State, given: Observation): { readonly state: State; readonly observation: Observation } => {
  const { state, observation } = withOptionalReads(
    withFollowedGroup(stored, given.inventory),
    withQuarantinesKnown(stored, withFilteredProbers(given)),
  );
  if (!observation.inventory.ok) return { state, observation };
  const value = withOwnStandby(observation.inventory.value, state.retirement);
  return { state, observation: { ...observation, inventory: { ok: true, value } } };
};

/** The stages that update Quorate's records from the diagnosis. Each may read what an earlier one has recorded. */
const RECORD_KEEPERS: readonly ((diagnosed: Diagnosed, before: State) => Diagnosed)[] = [
  withSilences,
  withCountedCopies,
  withHostReports,
  withExits,
  withCrashes,
  withRemedy,
  withRemedyResults,
  withMeasurement,
  withDataAccount,
];

type Decision = Pick<StepResult, 'state' | 'plan' | 'unheld' | 'questions'>;

const decide = (situation: Assessment): Decision => {
  const { policy, observation } = situation;
  const planned = planNext(situation);
  const { state, questions } = planHostQueries(situation, planned);
  const unheld =
    policy.mode === 'shadow' && planned.plan.kind === 'hold'
      ? planNext({ ...situation, policy: { ...policy, mode: 'act' }, observation: { ...observation, pause: null } })
      : null;
  const { plan } = planned;
  const holds = blocksOf(plan).some(({ override }) => override !== undefined) && {
    holds: withAcceptedOverrides(tickOf({ ...situation, state }), blocksOf(plan)),
  };
  return { state: withRechecksDue(situation, state), plan: { ...plan, ...holds }, unheld, questions };
};

/** Stores the summary and the incident. What hurts users is taken from the situation, and does not depend on the plan. */
const withAlerts = (
  situation: Assessment,
  before: State,
  { state, plan, unheld }: Decision,
  records: SummaryRecords,
): State => {
  const { state: learnt, observation } = situation;
  const record = { ...situation, before, learnt, state };
  const data = dataOutcomeOf(record);
  const summary = {
    ...summaryOf({ ...situation, state }, plan, unheld),
    ...shadowSummaryOf(situation, before),
    ...impactSummaryOf(situation, before),
    ...countsSummaryOf(observation, before.summary),
    ...records,
  };
  const seen = situationOf({ ...state, summary }, observation.pause);
  const incident = incidentAfter(record, summary, data, healthOf(seen, problemsOf(seen)));
  const { incident: _, ...others } = state;
  return { ...others, summary, ...(incident !== null && { incident }) };
};

/** Extends a failover's deadlines by the time in which no controller ran, so that each phase gets its full time. */
const withDeadlineExtendedByGap = ({ blindGapMs }: Policy, state: State, { startedAtMs }: Observation): State => {
  const gapMs = startedAtMs - activeGroupState(state).lastTickMs;
  const { failover } = state;
  if (failover === null || gapMs <= blindGapMs) return state;
  const phaseSinceMs = failover.phaseSinceMs + gapMs;
  return { ...state, failover: { ...withSilenceExcused(failover, gapMs), phaseSinceMs } };
};

/** The conditions that changed in this tick. A member seen for the first time changes from `null`. */
const changesSince = (before: State, nodes: readonly Diagnosis[], cluster: ClusterDiagnosis): readonly Change[] => {
  const { nodes: known, cluster: was } = activeGroupState(before);
  const ofNodes = nodes.map(({ instanceId, condition, because }) => {
    return { instanceId, from: known[instanceId]?.condition ?? null, to: condition, because };
  });
  const ofCluster = {
    instanceId: null,
    from: was,
    to: cluster.condition,
    because: cluster.because,
  };
  return [...ofNodes, ofCluster].filter(({ from, to }) => from !== to);
};
