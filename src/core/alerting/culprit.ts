/** Relates an outage to the degraded member that causes it, and to that member's remedy. */

import { isSame } from '../model/observed/identity.ts';
import { isUnfinished, unfinishedRestarts } from '../model/restarts.ts';
import type { State } from '../model/state.ts';
import type { Degrading } from '../model/stored/degraded.ts';
import { completesRemedy } from '../model/stored/eviction.ts';
import { stallsPeers } from '../model/symptoms.ts';
import type { Situation } from './problem.ts';

export type Culprit = Pick<Degrading, 'instanceId' | 'symptom' | 'because' | 'isNetworkFault'>;

/** The degraded members that fail requests on their peers too. */
export const stallingMembersOf = ({ summary }: Pick<Situation, 'summary'>): readonly Degrading[] =>
  (summary.degrading ?? []).filter(({ symptom }) => stallsPeers(symptom));

/** Whether the outage's last signs concern only this member, or a link of it. */
const explainsOutage = ({ summary }: Situation, { instanceId }: Pick<Culprit, 'instanceId'>): boolean =>
  summary.outage?.signs?.every(
    ({ kind, count, instanceIds }) => instanceIds.includes(instanceId) && count <= (kind === 'cut' ? 2 : 1),
  ) === true;

/** The symptom ends with its process, so during a restart only that record has it. */
export const culpritOf = (situation: Situation): Culprit | undefined => {
  const stopping = unfinishedRestarts(situation.state).flatMap(({ instanceId, remedy, phase }) =>
    remedy?.because !== undefined && stallsPeers(remedy.symptom) && phase === 'stop'
      ? [{ instanceId, symptom: remedy.symptom, because: remedy.because }]
      : [],
  );
  return [...stallingMembersOf(situation), ...stopping].find((each) => explainsOutage(situation, each));
};

/** The members that a remedy is restarting or taking out of the cluster. */
export const remediedMembersOf = (state: State): readonly Pick<Culprit, 'instanceId'>[] => [
  ...unfinishedRestarts(state).filter(({ remedy }) => remedy !== undefined && stallsPeers(remedy.symptom)),
  ...state.evictions.filter(
    (each) =>
      completesRemedy(each) && each.evictedAtMs === null && state.summary?.degrading?.some(isSame(each)) === true,
  ),
];

export const isBeingRemedied = (situation: Situation): boolean =>
  remediedMembersOf(situation.state).some((each) => explainsOutage(situation, each));

/** Whether a restart has ended the process that caused the outage, and nothing has failed since. */
export const wasRemedied = (situation: Situation): boolean => {
  const { signs, outage, degrading } = situation.summary;
  if (signs !== undefined || degrading !== undefined || outage === undefined) return false;
  return (situation.state.restarts ?? []).some(
    (each) =>
      each.remedy !== undefined &&
      stallsPeers(each.remedy.symptom) &&
      (isUnfinished(each) || (each.phase === 'rejoined' && each.phaseSinceMs > outage.seenAtMs)) &&
      explainsOutage(situation, each),
  );
};
