/** The cluster's condition, with which the reports of a dry run begin. */
import * as v from 'valibot';
import { CLUSTER_CONDITIONS } from '../core/model/stored/group.ts';
import type { StepResult } from '../core/step.ts';
import { clusterLabelOf } from '../text/conditions.ts';
import { withDegradedMembers } from '../text/degrading.ts';
import type { Briefing } from './briefing/briefing.ts';

export const ClusterJson = v.object({
  condition: v.string(),
  /** The condition as text shows it. */
  label: v.string(),
  meaning: v.string(),
  because: v.string(),
});

export const clusterJsonOf = ({ cluster, state, symptoms }: StepResult): v.InferOutput<typeof ClusterJson> => ({
  condition: cluster.condition,
  label: clusterLabelOf(state, { cluster, symptoms }),
  meaning: CLUSTER_CONDITIONS[cluster.condition],
  because: withDegradedMembers(cluster.because, state.summary),
});

export const BriefingJson = v.custom<Briefing>((value) =>
  v.is(v.looseObject({ users: v.looseObject({}), activity: v.looseObject({}) }), value),
);
