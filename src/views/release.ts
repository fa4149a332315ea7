/** `release --dry-run`: whether the controller would accept the command now. Nothing is stored. */

import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { instanceIn } from '../core/model/observation.ts';
import { type InstanceId, isSame } from '../core/model/observed/identity.ts';
import { clusterLabelOf } from '../text/conditions.ts';
import { ClusterJson } from './cluster.ts';
import { DryRunResult, dryRunOfMember, VERDICTS } from './dry-run.ts';
import { list } from './list.ts';
import { QuarantineView, quarantineViewsOf } from './quarantine.ts';
import { ReportVerdict } from './verdict.ts';

export const ReleaseReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  /** `fine`: the command would be accepted. */
  verdict: ReportVerdict,
  cluster: v.omit(ClusterJson, ['meaning']),
  instanceId: v.string(),
  answer: DryRunResult,
  /** `null`: the instance is not in quarantine. */
  quarantine: v.nullable(QuarantineView),
  /** The healthy members whose hosts can report the configuration of the maps. */
  readableMembers: list(v.string()),
});
export type ReleaseReport = v.InferOutput<typeof ReleaseReport>;

export const releaseReport = (evaluation: FleetEvaluation, instanceId: InstanceId): ReleaseReport => {
  const { fleet, before, observation, decision } = evaluation;
  const answer = dryRunOfMember(evaluation, 'release', instanceId);
  const { condition, because, core } = decision.cluster;
  return {
    fleet,
    atMs: observation.nowMs,
    verdict: VERDICTS[answer.status],
    cluster: { condition, label: clusterLabelOf(decision.state, decision), because },
    instanceId,
    answer,
    quarantine: quarantineViewsOf(before).find(isSame({ instanceId })) ?? null,
    readableMembers: core.filter((id) => instanceIn(observation, id)?.agentOnline !== false),
  };
};
