/** The conditions as text shows them. State, JSON, events and metrics keep the stored names. */

import { confirmedImpacts, isOutage } from '../core/alerting/impact.ts';
import { isFailureAhead } from '../core/alerting/member-problems.ts';
import { isFlapping } from '../core/alerting/outage.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import type { ClusterCondition, NodeCondition } from '../core/model/stored/group.ts';
import type { StepResult } from '../core/step.ts';

/** What a tick knows beyond the state that it stores. */
type TickDiagnosis = Pick<StepResult, 'cluster' | 'symptoms'>;

type ClusterLabel = Exclude<ClusterCondition, 'Quorate'> | 'Healthy';

/** The member conditions that are no fault. */
const SOUND: readonly NodeCondition[] = ['Healthy', 'Starting', 'Retiring'];

/**
 * The condition `Quorate` shares its name with the product, so text says `Healthy`. That condition also holds while a
 * member fails within its tolerance, or while requests fail on healthy members; text then says `Degraded`.
 */
export const clusterLabelOf = (state: State, tick?: TickDiagnosis): ClusterLabel => {
  const { cluster, nodes } = activeGroupState(state);
  const condition = tick?.cluster.condition ?? cluster;
  if (condition !== 'Quorate') return condition;
  const { summary } = state;
  const { suspects = [], impacts = [], atMs = 0, outage } = summary ?? {};
  const hasFault =
    suspects.length > 0 ||
    isFailureAhead(state) ||
    (tick?.symptoms.length ?? 0) > 0 ||
    Object.values(nodes).some((member) => !SOUND.includes(member.condition) || member.unservedSinceMs != null) ||
    outage?.seenAtMs === atMs ||
    confirmedImpacts(impacts, atMs).some((each) => !isOutage(each) || isFlapping(outage));
  return hasFault ? 'Degraded' : 'Healthy';
};
