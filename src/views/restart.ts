/** `restart --dry-run`: whether the command would be accepted now, and what it would do. Nothing is stored. */

import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { withFacts } from '../core/derived/assess.ts';
import { type InstanceId, isSame } from '../core/model/observed/identity.ts';
import { quarantinesOf } from '../core/model/quarantines.ts';
import { evictionLoss } from '../core/safety/expected-loss.ts';
import { clusterLabelOf } from '../text/conditions.ts';
import { ClusterJson } from './cluster.ts';
import { DryRunResult, dryRunResultOf, stepWithCommand, UNDECIDED, VERDICTS } from './dry-run.ts';
import { ReportVerdict } from './verdict.ts';

export const RestartReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  /** `fine`: the command would be accepted. */
  verdict: ReportVerdict,
  cluster: v.omit(ClusterJson, ['meaning']),
  instanceId: v.string(),
  answer: DryRunResult,
  /** `null` unless the command would be accepted. */
  plan: v.nullable(v.object({ isGraceful: v.boolean(), expectedLoss: v.string() })),
});
export type RestartReport = v.InferOutput<typeof RestartReport>;

/** @returns `null` if the fleet has no such member */
export const restartReport = (evaluation: FleetEvaluation, instanceId: InstanceId): RestartReport | null => {
  const { fleet, policy, observation, decision } = evaluation;
  if (
    observation.inventory.ok &&
    ![...decision.nodes, ...quarantinesOf(evaluation.before)].some(isSame({ instanceId }))
  )
    return null;
  const commanded = stepWithCommand(evaluation, { kind: 'restart', instanceId });
  const answer = dryRunResultOf(commanded, UNDECIDED);
  const { condition, because } = decision.cluster;
  const plan = {
    isGraceful: !commanded.state.evictions.some(isSame({ instanceId })),
    expectedLoss: evictionLoss(withFacts({ ...decision, policy, observation }), instanceId),
  };
  return {
    fleet,
    atMs: observation.nowMs,
    verdict: VERDICTS[answer.status],
    cluster: { condition, label: clusterLabelOf(decision.state, decision), because },
    instanceId,
    answer,
    plan: answer.status === 'accepted' ? plan : null,
  };
};
