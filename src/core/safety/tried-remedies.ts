/** The remedy check (I14) for degraded members, and the record of their remedies. */

import { spentShareOf } from '../diagnosis/degradation.ts';
import { operationOn } from '../facts/operation.ts';
import { type Assessment, blockedBy, type Diagnosed, type SafetyBlock } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { historyMsOf } from '../model/past-remedies.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { TriedRemedy } from '../model/stored/degraded.ts';
import { type RemedyKind, type Symptom, stallsPeers } from '../model/symptoms.ts';
import { SYMPTOM_GONE_AFTER_MS } from './remedy.ts';

/** A symptom has appeared on a member that has spent this share of its budget. A hot key may stay only until a restart ends. */
const APPEARED_SHARE = 0.2;

/** Whether the remedy's symptom has not gone yet, so that its next appearance shows what the remedy has achieved. */
const isOpen = ({ seenAtMs }: TriedRemedy, nowMs: number): boolean => nowMs - seenAtMs < SYMPTOM_GONE_AFTER_MS;

const openRemedyFor = ({ state, observation }: Assessment, symptom: Symptom): TriedRemedy | undefined =>
  state.triedRemedies?.findLast((each) => each.symptom === symptom && isOpen(each, observation.nowMs));

export const withTriedRemedy = (
  { state, observation: { nowMs } }: Assessment,
  remedy: Omit<TriedRemedy, 'atMs' | 'seenAtMs'> & { readonly symptom: Symptom; readonly kind: RemedyKind },
): State => ({
  ...state,
  triedRemedies: [...(state.triedRemedies ?? []), { ...remedy, atMs: nowMs, seenAtMs: nowMs }],
});

/** Records what has become of each remedy's symptom, and forgets the remedies that no longer count. */
export const withRemedyResults = (diagnosed: Diagnosed): Diagnosed => {
  const { policy, observation } = diagnosed;
  const { triedRemedies: known, ...state } = diagnosed.state;
  if (known === undefined || !observation.inventory.ok) return diagnosed;
  const keptMs = historyMsOf(policy);
  const triedRemedies = known
    .map((each) => (stallsPeers(each.symptom) ? withResult(diagnosed, each) : each))
    .filter((each) => isOpen(each, observation.nowMs) || observation.nowMs - each.atMs < keptMs);
  return { ...diagnosed, state: triedRemedies.length === 0 ? state : { ...state, triedRemedies } };
};

/** A symptom that stalls the peers may follow the data. remediation/application/ judges the remedies for applications. */
const withResult = ({ policy, state, observation: { nowMs } }: Diagnosed, remedy: TriedRemedy): TriedRemedy => {
  const { instanceId, symptom, kind, atMs } = remedy;
  const { nodes } = activeGroupState(state);
  const affected = Object.entries(nodes)
    .filter(([, node]) => node.failingTime?.[symptom]?.atMs === nowMs)
    .filter(([, node]) => spentShareOf(policy, node, symptom, nowMs) >= APPEARED_SHARE)
    .map(([id]) => id);
  const successor = affected.find((id) => kind === 'replacement' && (nodes[id]?.firstSeenMs ?? 0) > atMs);
  if (!isOpen(remedy, nowMs) && successor === undefined) return remedy;
  const movedTo = successor ?? affected.find((id) => id !== instanceId);
  const isInProgress = operationOn(state, instanceId) === 'restart';
  return {
    ...remedy,
    ...((affected.length > 0 || isInProgress) && { seenAtMs: nowMs }),
    ...(movedTo !== undefined && { movedTo }),
  };
};

export const blocksMovedSymptom = (
  situation: Assessment,
  instanceId: InstanceId,
  symptom: Symptom,
): readonly SafetyBlock[] => {
  const remedy = openRemedyFor(situation, symptom);
  if (remedy?.movedTo === undefined) return [];
  const tried = `${remedy.instanceId} was ${remedy.kind === 'replacement' ? 'replaced' : 'restarted'}`;
  return [blockedBy('I14', `after ${tried}, the same symptom appeared on ${remedy.movedTo}`, instanceId)];
};
