/**
 * `plan`: what the next tick would do, and which safety rules block what. The report is based on one observation, and
 * nothing is stored.
 */

import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { blocksOf, type Plan } from '../core/model/actions.ts';
import { type Diagnosis, EVICTABLE } from '../core/model/diagnosis.ts';
import { isPaused } from '../core/model/observation.ts';
import { targetOf } from '../core/model/observed/identity.ts';
import { operationsOf, remediationsOf } from '../core/operations.ts';
import { step } from '../core/step.ts';
import { describeOperation } from '../text/operations.ts';
import { describeSnapshots, describeSuspicion, describeTick } from '../text/tick.ts';
import { BlockJson, blocksAgainstMember, isRemovalWanted, storedStateOf } from './blocks.ts';
import { briefingOf } from './briefing/briefing.ts';
import { caveatsOf } from './caveats.ts';
import { BriefingJson, ClusterJson, clusterJsonOf } from './cluster.ts';
import { list } from './list.ts';
import { ManualPlan } from './manual.ts';
import { QuarantineView, quarantineViewsOf } from './quarantine.ts';
import { ReportVerdict, verdictOfCluster } from './verdict.ts';

const PlannedStep = v.object({
  /** The actions in order. Empty: nothing would be done. */
  acts: list(
    v.object({
      kind: v.string(),
      /** The action's target: an instance with its address, or a group. */
      instanceId: v.nullable(v.string()),
      address: v.nullable(v.string()),
      side: v.nullable(v.string()),
      /**
       * Present for a conditional kill: the host waits until this time, and kills the member only if it is still
       * unresponsive.
       */
      ifSilentAtMs: v.optional(v.number()),
      /** The host only renews a quarantine that is in place. */
      isRenewal: v.optional(v.boolean()),
    }),
  ),
  reason: v.string(),
  /** The member to be evicted is first probed once more, and is not evicted if it has recovered. */
  lastLook: v.boolean(),
  holds: list(BlockJson),
});
export type PlannedStep = v.InferOutput<typeof PlannedStep>;

const MemberProblem = v.object({
  instanceId: v.string(),
  address: v.string(),
  condition: v.string(),
  because: v.string(),
  /**
   * The suspected fault and how long it has lasted. Present only while the member is failing but is still given time to
   * recover (its tolerance).
   */
  suspected: v.optional(v.string()),
  /**
   * How much longer the member is given to recover before it may be evicted. It is 0 if that time is over, and `null`
   * if no fault is suspected.
   */
  leftMs: v.nullable(v.number()),
  holds: list(BlockJson),
});

export const PlanReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  mode: v.picklist(['shadow', 'act']),
  verdict: ReportVerdict,
  cluster: ClusterJson,
  briefing: BriefingJson,
  next: PlannedStep,
  /**
   * What would be done if the fleet were in mode `act` and not paused. It is `null` if the fleet is in mode `act` and
   * not paused, because `next` then shows the same.
   */
  unheld: v.nullable(PlannedStep),
  /** In shadow mode, what an operator can do instead; `null`: nothing. */
  manual: v.optional(v.nullable(ManualPlan), null),
  /** The unhealthy or suspect members, whether or not an action is planned. */
  troubles: list(MemberProblem),
  quarantines: v.optional(list(QuarantineView), []),
  /** The status of the session snapshots. `null`: the fleet has none. */
  vault: v.nullable(v.string()),
  nextCheckAtMs: v.number(),
  sentence: v.string(),
  caveats: list(v.string()),
});
export type PlanReport = v.InferOutput<typeof PlanReport>;

export const planOf = (evaluation: FleetEvaluation, manual: ManualPlan | null = null): PlanReport => {
  const { fleet, policy, observation, decision } = evaluation;
  const { cluster, plan, nodes, symptoms, state } = decision;
  const { nowMs, inventory, move } = observation;
  return {
    fleet,
    atMs: nowMs,
    mode: policy.mode,
    verdict: verdictOf(evaluation),
    cluster: clusterJsonOf(decision),
    briefing: briefingOf(storedStateOf(evaluation), observation.pause),
    next: stepOf(decision),
    unheld: unblockedStepOf(evaluation),
    manual,
    troubles: nodes.filter(hasProblem).map((member) => problemOf(evaluation, member)),
    quarantines: quarantineViewsOf(evaluation.before),
    vault: describeSnapshots(state.vault, nowMs),
    nextCheckAtMs: plan.nextCheckAtMs,
    sentence: describeTick({
      nowMs,
      inventory,
      cluster,
      nodes,
      symptoms,
      state,
      carried: move?.courier.ok === true ? move.courier.value : null,
      plan,
      outcome: null,
    }),
    caveats: caveatsOf(evaluation),
  };
};

/** The verdict is `fine` only if the cluster is `Quorate` and no remediation is planned or in progress. */
const verdictOf = ({ decision }: FleetEvaluation): ReportVerdict => {
  const verdict = verdictOfCluster(decision.cluster.condition);
  const { plan, state } = decision;
  const isBusy = (plan.kind !== 'watch' && !isUpkeep(plan)) || remediationsOf(state).length > 0;
  return verdict === 'fine' && isBusy ? 'unhealthy' : verdict;
};

const stepOf = ({
  plan,
  cluster,
  nodes,
  state,
}: Pick<FleetEvaluation['decision'], 'plan' | 'cluster' | 'nodes' | 'state'>): PlannedStep => {
  switch (plan.kind) {
    case 'watch': {
      const isBlind = verdictOfCluster(cluster.condition) === 'unknown';
      const reason = isBlind
        ? 'the cluster cannot be evaluated'
        : operationsOf(state).map(describeOperation).join('; ') || 'no step is due';
      return { acts: [], reason, lastLook: false, holds: [] };
    }
    case 'hold':
      return { acts: [], reason: 'blocked', lastLook: false, holds: plan.holds };
    case 'act':
      return {
        acts: plan.acts.map((action) =>
          'target' in action
            ? {
                kind: action.kind,
                ...targetOf(action.target),
                side: null,
                ...('ifSilentAtMs' in action && { ifSilentAtMs: action.ifSilentAtMs }),
                ...('isRenewal' in action && { isRenewal: true }),
              }
            : { kind: action.kind, instanceId: null, address: null, side: action.side },
        ),
        reason: reasonOf(plan, nodes),
        lastLook: plan.lastLook,
        holds: blocksOf(plan),
      };
  }
};

/** The plan's reason only states that this is an eviction, so the victim's diagnosis is appended. */
const reasonOf = ({ acts, reason }: Extract<Plan, { kind: 'act' }>, nodes: readonly Diagnosis[]): string => {
  const victim = nodes.find(
    ({ instanceId, condition }) =>
      EVICTABLE.includes(condition) &&
      acts.some((action) => 'target' in action && action.target.instanceId === instanceId),
  );
  return victim === undefined ? reason : `${reason}: it ${victim.because}`;
};

/**
 * The plan without shadow mode or a pause. New fleets run in shadow mode so that operators can see what Quorate would
 * have done.
 */
const unblockedStepOf = ({ policy, before, observation }: FleetEvaluation): PlannedStep | null => {
  if (policy.mode === 'act' && !isPaused(observation)) return null;
  return stepOf(step({ ...policy, mode: 'act' }, before, { ...observation, pause: null }));
};

const hasProblem = ({ condition, suspicion }: Diagnosis): boolean =>
  suspicion !== null || (condition !== 'Healthy' && condition !== 'Starting');

const problemOf = (evaluation: FleetEvaluation, member: Diagnosis): v.InferOutput<typeof MemberProblem> => {
  const { instanceId, address, condition, because, suspicion } = member;
  const suspected = describeSuspicion(member, evaluation.observation.nowMs);
  return {
    instanceId,
    address,
    condition,
    because,
    ...(suspected === null ? {} : { suspected }),
    leftMs: suspicion === null ? null : Math.max(0, suspicion.ripeAtMs - evaluation.observation.nowMs),
    holds: isRemovalWanted(evaluation, member) ? blocksAgainstMember(evaluation, instanceId) : [],
  };
};

/** Whether the plan only takes a session snapshot or renews a quarantine. Neither changes the cluster. */
const isUpkeep = (plan: Plan): boolean =>
  plan.kind === 'act' && plan.acts.every((action) => action.kind === 'keep' || 'isRenewal' in action);
