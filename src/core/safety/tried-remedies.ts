/**
 * The remedy check (I14) and the rate limit (I9) for degraded members. Their remedies have a count of their own, so that
 * they never use up the limit for evicting a hung member.
 */

import { spentShareOf } from '../diagnosis/degradation.ts';
import { operationOn } from '../facts/operation.ts';
import { certainlyServes, membersWhere, possiblyFailsUsers } from '../facts/serving.ts';
import { type Assessment, blockedBy, type Diagnosed, type SafetyBlock } from '../model/actions.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { isRestarting } from '../model/restarts.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { TriedRemedy } from '../model/stored/degraded.ts';
import type { Eviction } from '../model/stored/eviction.ts';
import { type RemedyKind, type Symptom, stallsPeers } from '../model/symptoms.ts';
import { lastRemedyOn } from '../model/trials.ts';
import { seconds } from '../seconds.ts';
import { GONE_AFTER_MS } from './remedy.ts';

/** A symptom has appeared on a member that has spent this share of its budget. A hot key may stay only until a restart ends. */
const APPEARED_SHARE = 0.2;

/** Whether the remedy's symptom has not gone yet, so that its next appearance shows what the remedy has achieved. */
const isOpen = ({ seenAtMs }: TriedRemedy, nowMs: number): boolean => nowMs - seenAtMs < GONE_AFTER_MS;

export const openRemedyFor = ({ state, observation }: Assessment, symptom: Symptom): TriedRemedy | undefined =>
  state.triedRemedies?.findLast((each) => each.symptom === symptom && isOpen(each, observation.nowMs));

/** The remedy whose stop this eviction completes, if any. */
export const remedyBehind = (state: State, { instanceId, begunBy, orderId }: Eviction): TriedRemedy | undefined =>
  begunBy === 'retirement' && orderId === null ? lastRemedyOn(state, instanceId) : undefined;

/** A follow-up takes the place of the restart that it follows, so a trial counts once. */
export const withTriedRemedy = (
  situation: Assessment,
  remedy: { readonly instanceId: InstanceId; readonly symptom: Symptom; readonly kind: RemedyKind },
): State => {
  const { state, observation } = situation;
  const followed = remedy.kind === 'followUp' ? openRemedyFor(situation, remedy.symptom) : undefined;
  const others = (state.triedRemedies ?? []).filter((each) => each !== followed);
  const tried = { ...remedy, atMs: followed?.atMs ?? observation.nowMs, seenAtMs: observation.nowMs };
  return { ...state, triedRemedies: [...others, tried] };
};

/** Records what has become of each remedy's symptom, and forgets the remedies that no longer count. */
export const withRemedyResults = (diagnosed: Diagnosed): Diagnosed => {
  const { policy, observation } = diagnosed;
  const { triedRemedies: known, ...state } = diagnosed.state;
  if (known === undefined || !observation.inventory.ok) return diagnosed;
  const triedRemedies = known
    .map((each) => withResult(diagnosed, each))
    .filter((each) => isOpen(each, observation.nowMs) || observation.nowMs - each.atMs < policy.fleetBudgetWindowMs);
  return { ...diagnosed, state: triedRemedies.length === 0 ? state : { ...state, triedRemedies } };
};

const withResult = ({ policy, state, facts, observation: { nowMs } }: Diagnosed, known: TriedRemedy): TriedRemedy => {
  const { servesSinceMs = nowMs, ...remedy } = known;
  const { instanceId, symptom, kind, atMs } = remedy;
  const { nodes } = activeGroupState(state);
  const affected = Object.entries(nodes)
    .filter(([, node]) => node.failingTime?.[symptom]?.atMs === nowMs)
    .filter(([, node]) => spentShareOf(policy, node, symptom, nowMs) >= APPEARED_SHARE)
    .map(([id]) => id);
  const successor = affected.find((id) => kind === 'replacement' && (nodes[id]?.firstSeenMs ?? 0) > atMs);
  if (!isOpen(remedy, nowMs) && successor === undefined) return remedy;
  // An application's failure does not follow the data, so the same failure on a peer says nothing about the remedy.
  const movedTo = successor ?? affected.find((id) => stallsPeers(symptom) && id !== instanceId);
  const member = facts.members.get(instanceId);
  const isServing = member?.membership === 'member' && certainlyServes(member) && !isRestarting(state, instanceId);
  const isInProgress = operationOn(state, instanceId) === 'restart';
  // A dependency's outage may reach one member first. Its restart then needs a trial's protection.
  const isShared = symptom === 'application' && membersWhere(facts, possiblyFailsUsers).some((id) => id !== instanceId);
  return {
    ...remedy,
    ...(kind === 'restart' && isShared && isRestarting(state, instanceId) && { kind: 'trial' }),
    ...(isServing && !isShared && nowMs - servesSinceMs >= policy.failureBudgetMs && { isResolved: true }),
    ...((affected.length > 0 || isInProgress) && { seenAtMs: nowMs }),
    ...(movedTo !== undefined && { movedTo }),
    ...(isServing && { servesSinceMs }),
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

export const blocksTooManyRemedies = (
  { policy, state, observation }: Assessment,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const { fleetKillsMax, fleetBudgetWindowMs } = policy;
  const endsMs = (state.triedRemedies ?? [])
    .map(({ atMs }) => atMs + fleetBudgetWindowMs)
    .filter((endMs) => endMs > observation.nowMs)
    .toSorted((a, b) => b - a);
  if (endsMs.length < fleetKillsMax) return [];
  const reason = `the limit for restarts of degraded members is reached (${fleetKillsMax} in ${seconds(fleetBudgetWindowMs)})`;
  return [blockedBy('I9', reason, instanceId, endsMs[fleetKillsMax - 1])];
};
