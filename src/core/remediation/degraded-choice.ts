/**
 * Chooses the degraded member that gets a remedy, and which one. degraded.ts carries it out.
 *
 *   one member among healthy peers    a restart; a replacement if a restart cannot help, or has not
 *   several applications fail         a trial: one restart, and further ones only while the last one has helped
 *   several members pause or are slow nothing, because that means load
 */

import { areBackupsInSync, backupsOf } from '../diagnosis/backups.ts';
import { CURRENT_MS } from '../diagnosis/degradation.ts';
import { possiblyFailsUsers } from '../facts/serving.ts';
import { type Assessment, blockedBy, type Member, type PlanContext, type SafetyBlock } from '../model/actions.ts';
import { currentCountsOf } from '../model/copies.ts';
import { isEvictable, MIN_MEMBERS_FOR_QUORUM } from '../model/diagnosis.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { restartOf } from '../model/restarts.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { TriedRemedy } from '../model/stored/degraded.ts';
import { type Degradation, isTrial, type RemedyKind, stallsPeers } from '../model/symptoms.ts';
import { lastRemedyOn } from '../model/trials.ts';
import { blocksWithoutBackups } from '../safety/last-copy.ts';
import { blocksKept, isDeploying } from '../safety/operator-intent.ts';
import { blocksFor } from '../safety/permit.ts';
import { blocksMovedSymptom, blocksTooManyRemedies, openRemedyFor } from '../safety/tried-remedies.ts';
import { isDegradedAlone } from './early-drain.ts';
import { blocksGracefulReplacement } from './replacement.ts';
import { isHostFit, wasRestarted } from './restart-begin.ts';
import { isDeregisteredByOthers } from './reversible/registrations.ts';

type DegradedMember = Member & { readonly degraded: Degradation };

export interface Choice {
  readonly node: DegradedMember;
  readonly kind: RemedyKind;
}

/**
 * How many budgets after its own has run out a member gets a trial. By default the application has then failed for two
 * minutes, which outlasts the failover of a database.
 */
const TRIAL_AFTER_BUDGETS = 6;

/** The members that still have their symptom, the one that has failed longest first. Of equals, the master is last. */
const candidatesOf = (tick: PlanContext): readonly DegradedMember[] => {
  const { nodes, state, observation } = tick;
  const rankOf = ({ instanceId, address }: Member): number =>
    activeGroupState(state).nodes[instanceId]?.view?.indexOf(address) ?? 0;
  return (
    nodes
      .filter((node): node is DegradedMember => observation.nowMs - (node.degraded?.seenAtMs ?? 0) < CURRENT_MS)
      .filter(({ facts }) => facts.isListed && facts.isResponsive && !facts.isLeaving)
      .filter((node) => !isEvictable(node, observation.nowMs))
      // Deployments and operators take an application down on purpose.
      .filter(
        ({ instanceId, degraded }) =>
          stallsPeers(degraded.symptom) || !(isDeploying(observation) || isDeregisteredByOthers(tick, instanceId)),
      )
      .toSorted((a, b) => a.degraded.sinceMs - b.degraded.sinceMs || rankOf(b) - rankOf(a))
  );
};

export const chooseRemedy = (tick: PlanContext): Choice | null => {
  const candidates = candidatesOf(tick);
  const node = candidates.find(({ degraded }) => stallsPeers(degraded.symptom)) ?? candidates[0];
  if (node === undefined) return null;
  const trial = stallsPeers(node.degraded.symptom) ? null : chooseTrial(tick, candidates);
  if (trial !== null || !isDegradedAlone(tick, node)) return trial;
  if (!mayRestartHelp(tick, node)) return { node, kind: 'replacement' };
  // The last member of a trial fails alone, and still belongs to it.
  const last = stallsPeers(node.degraded.symptom) ? undefined : lastRestartOf(tick);
  const isLast = isTrial(last?.kind) && processSinceMs(tick.state, node.instanceId) < (last?.atMs ?? 0);
  return { node, kind: isLast ? 'followUp' : 'restart' };
};

const mayRestartHelp = (tick: PlanContext, { instanceId, degraded }: DegradedMember): boolean => {
  const { policy, state } = tick;
  const hasReturned = wasRestarted(state, instanceId) || lastRemedyOn(state, instanceId)?.kind === 'restart';
  return policy.restart === true && !degraded.isNetworkFault && !hasReturned && isHostFit(tick, instanceId);
};

const chooseTrial = (tick: PlanContext, candidates: readonly DegradedMember[]): Choice | null => {
  const { policy, state, observation } = tick;
  const { nowMs, inventory } = observation;
  const fit = candidates.filter(
    ({ instanceId }) =>
      isHostFit(tick, instanceId) &&
      blocksKept(inventory, instanceId).length === 0 &&
      restartOf(state, instanceId)?.phase !== 'failed',
  );
  const [first] = fit;
  if (first === undefined || !mayTry(tick)) return null;
  const last = lastRestartOf(tick);
  const next = last && fit.find(({ instanceId }) => processSinceMs(state, instanceId) < last.atMs);
  // When a dependency returns, the other members get a budget's time to recover by themselves.
  const hasHelped = nowMs - (last?.servesSinceMs ?? nowMs) >= policy.failureBudgetMs;
  if (next !== undefined && hasHelped) return { node: next, kind: 'followUp' };
  if (last !== undefined && last.isResolved !== true) return null;
  const isDue = nowMs - first.degraded.exhaustedAtMs >= TRIAL_AFTER_BUDGETS * policy.failureBudgetMs;
  return isDue && !isDegradedAlone(tick, first) ? { node: first, kind: 'trial' } : null;
};

const processSinceMs = (state: State, instanceId: InstanceId): number =>
  activeGroupState(state).nodes[instanceId]?.uuidSinceMs ?? 0;

/** The last restart for a failing application. One whose stop has never run, or whose instance has gone, shows nothing. */
const lastRestartOf = (tick: PlanContext): TriedRemedy | undefined => {
  const last = openRemedyFor(tick, 'application');
  if (last === undefined || last.kind === 'replacement') return undefined;
  return processSinceMs(tick.state, last.instanceId) > last.atMs ? last : undefined;
};

/** A trial rests on a guess, so it needs a healthy cluster and a counted copy of every map. */
export const mayTry = ({ policy, state, nodes, observation }: Assessment): boolean => {
  const group = activeGroupState(state);
  const counts = currentCountsOf(backupsOf(group), observation.nowMs);
  // Shadow mode reads no configuration from the hosts, so the entry counts alone decide what it would have done.
  const copies = state.summary?.mode === 'shadow' ? counts?.copies : backupsOf(group).copies;
  const listed = nodes.filter(({ facts }) => facts.isListed);
  return (
    policy.restart === true &&
    policy.leavesDegraded !== true &&
    !isDeploying(observation) &&
    listed.length >= MIN_MEMBERS_FOR_QUORUM &&
    listed.every(({ facts }) => facts.isHealthy) &&
    areBackupsInSync(group) &&
    (copies ?? 0) > 1
  );
};

/** Only a member that stalls nobody can wait for a spare. */
export const awaitsSpare = ({ node, kind }: Choice): boolean =>
  kind === 'replacement' && !stallsPeers(node.degraded.symptom);

export const blocksRemedy = (tick: PlanContext, choice: Choice): readonly SafetyBlock[] => {
  const { instanceId, degraded } = choice.node;
  if (tick.policy.leavesDegraded === true) return [blockedBy('I5', 'policy.failureBudget is off', instanceId)];
  return [
    ...(isTrial(choice.kind) ? [] : blocksMovedSymptom(tick, instanceId, degraded.symptom)),
    ...(choice.kind === 'followUp' ? [] : blocksTooManyRemedies(tick, instanceId)),
    ...(awaitsSpare(choice)
      ? [...blocksGracefulReplacement(tick, instanceId), ...blocksWithoutBackups(tick, choice.node.facts)]
      : blocksFor(tick, { kind: 'stop', purpose: 'degraded', instanceId })),
  ];
};

/** How long a restarted member may take to join, and then to serve, before a message says that it has not. */
const WARM_UP_MS = 60_000;

/** Says what was tried, once the restarted member has had its time and other applications still fail. */
export const blocksAfterFailedTrial = (tick: PlanContext): readonly SafetyBlock[] => {
  const { state, facts, observation } = tick;
  const last = lastRestartOf(tick);
  const next = last && candidatesOf(tick).find(({ instanceId }) => instanceId !== last.instanceId);
  if (last === undefined || last.isResolved === true || next?.degraded.symptom !== 'application') return [];
  const { instanceId, atMs } = last;
  const { listedSinceMs = null } = activeGroupState(state).nodes[instanceId] ?? {};
  const stopped = (result: string): readonly SafetyBlock[] => [
    blockedBy(
      'I14',
      `restarted ${instanceId}, but ${result}; no other member is restarted until it serves`,
      next.instanceId,
    ),
  ];
  const { retry, phase, phaseSinceMs = Infinity } = restartOf(state, instanceId) ?? {};
  const isOverdue = retry !== undefined || (phase === 'join' && observation.nowMs - phaseSinceMs >= WARM_UP_MS);
  if (listedSinceMs === null) return isOverdue ? stopped('it has not started yet') : [];
  const hasHadTime = listedSinceMs > atMs && observation.nowMs - listedSinceMs >= WARM_UP_MS;
  return hasHadTime && possiblyFailsUsers(facts.members.get(instanceId)) ? stopped('its application still fails') : [];
};
