/** The steps that disturb a member whose application fails: which one is next, when it is due, what blocks it, and its start. */

import { areBackupsInSync, backupsOf } from '../../diagnosis/backups.ts';
import { mayShortenWaits, SHORT_DRAIN_MS } from '../../diagnosis/short-waits.ts';
import { answersLate, answersWithError } from '../../facts/serving.ts';
import { isHealthyTarget, lacksTargetHealth } from '../../facts/targets.ts';
import { type Assessment, blockedBy, type Member, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { applicationRemediesOf } from '../../model/application-remedies.ts';
import { currentCountsOf } from '../../model/copies.ts';
import { instanceIn } from '../../model/observation.ts';
import { isSame } from '../../model/observed/identity.ts';
import { restartOf, withRestart } from '../../model/restarts.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import type { ApplicationRemedy } from '../../model/stored/application.ts';
import type { TriedRemedy } from '../../model/stored/degraded.ts';
import { isConfirmedOut } from '../../model/stored/reversible-changes.ts';
import { APPLICATION_FAILS, continuesOutage } from '../../model/symptoms.ts';
import { blocksWithoutBackups } from '../../safety/last-copy.ts';
import { blocksTooManyRemedies } from '../../safety/limits.ts';
import { willPass } from '../../safety/names.ts';
import { waitsFor } from '../../safety/one-at-a-time.ts';
import { isDeploying } from '../../safety/operator-intent.ts';
import { blocksFor } from '../../safety/permit.ts';
import { withTriedRemedy } from '../../safety/tried-remedies.ts';
import { blocksGracefulReplacement, newReplacement } from '../operations/replacement.ts';
import { isHostFit, newRestart, wasRestarted } from '../operations/restart-begin.ts';
import {
  brokenSinceMs,
  doMostFail,
  doOthersFail,
  failingMembers,
  failureOf,
  followsHelpedStep,
  hasRecovered,
  isBroken,
  mayBalancerNotice,
  RETRIES_MAX,
  retryWaitMs,
  stillAnswers,
  timeOf,
} from './checks.ts';
import { areMostBroken, areUsersHurt, hurtWaitEndMs, isExplainedByLoad } from './urgency.ts';

export type Step = 'restart' | 'spare';

/** The step after a member's drain; `null`: there is none to take. */
export const stepAfterDrain = (tick: Assessment, node: Member): Step | null => {
  const { policy, state } = tick;
  const isShared = doOthersFail(tick, node);
  if (isShared && !mayGuess(tick)) return null;
  // Beside another check that fails or is late, a late answer shows load, which no step ends.
  const isLate = failureOf(tick, node) !== undefined && brokenSinceMs(tick, node) === Infinity;
  if (isLate && (isShared || failingMembers(tick).length > 1)) return null;
  const passes = (block: SafetyBlock): boolean => willPass(block, tick.observation.nowMs);
  if (needsNewInstance(tick, node) && maySpareHelp(tick) && blocksStep(tick, node, 'spare').every(passes))
    return 'spare';
  const mayHelp = isShared || areUsersHurt(tick) || !wasRestarted(state, node.instanceId);
  if (policy.restart === true && mayHelp && isHostFit(tick, node.instanceId)) return 'restart';
  return maySpareHelp(tick) ? 'spare' : null;
};

const isOlderThan = ({ state }: Assessment, { instanceId }: Member, atMs: number): boolean =>
  (activeGroupState(state).nodes[instanceId]?.firstSeenMs ?? 0) <= atMs;

/** Whether only a new instance has lately cured another member, and no restart has helped since. */
export const needsNewInstance = (tick: Assessment, node: Member): boolean =>
  tick.state.applicationRemedies?.helped?.step !== 'restart' &&
  triesOf(tick.state).some(
    ({ isHostAtFault, successor, atMs }) =>
      isHostAtFault === true &&
      tick.nodes.some((each) => each.instanceId === successor?.instanceId && failureOf(tick, each) === undefined) &&
      isOlderThan(tick, node, atMs) &&
      brokenSinceMs(tick, node) < atMs + timeOf(tick, 'sameCause'),
  );

/** The remedy check (I14): a successor that soon fails like its predecessor shows that new instances do not help. */
const blocksUselessSpare = (tick: Assessment, { instanceId }: Member): readonly SafetyBlock[] => {
  const tries = triesOf(tick.state);
  const tried = tries.find(({ successor }) => {
    if (successor === undefined) return false;
    // A restart ends the record of the failure, but not that of the remedy.
    const triedAtMs = applicationRemediesOf(tick.state).some(isSame(successor)) && tries.find(isSame(successor))?.atMs;
    return Math.min(brokenSinceMs(tick, successor), triedAtMs || Infinity) < successor.atMs + timeOf(tick, 'sameCause');
  });
  const reason = `after ${tried?.instanceId} was replaced, the application of the new ${tried?.successor?.instanceId} failed too`;
  return tried === undefined ? [] : [blockedBy('I14', reason, instanceId)];
};

/** An error on every member while the load balancer finds them healthy is a wrong path or a release. A spare has it too. */
export const maySpareHelp = ({ nodes, observation }: Assessment): boolean =>
  !nodes
    .filter(({ facts }) => facts.isListed)
    .every((node) => answersWithError(node.facts) && isHealthyTarget(instanceIn(observation, node.instanceId)));

/** While several applications fail, a step rests on a guess. So it needs a counted copy of every map. */
export const mayGuess = ({ state, observation }: Assessment): boolean => {
  const group = activeGroupState(state);
  const counts = currentCountsOf(backupsOf(group), observation.nowMs);
  // Shadow mode reads no configuration from the hosts, so the entry counts alone decide what it would have done.
  const copies = state.summary?.mode === 'shadow' ? counts?.copies : backupsOf(group).copies;
  return areBackupsInSync(group) && (copies ?? 0) > 1;
};

/** Deployments and operators take an application down on purpose. */
export const isLeftAlone = ({ state, observation }: Assessment, { instanceId, facts }: Member): boolean =>
  isDeploying(observation) ||
  state.failover !== null ||
  facts.isLeaving ||
  facts.isDeregisteredByOthers ||
  facts.absence === 'stopped' ||
  instanceIn(observation, instanceId)?.kept !== undefined;

/**
 * Whether the load balancer may yet take out a member whose check still answers. A target that is registered again skips
 * the healthy threshold. That would hurry a deployment, or send a busy member its requests before its queue is empty.
 */
export const awaitsBalancer = (tick: Assessment, node: Member): boolean =>
  stillAnswers(node) && mayWaitFor(tick, node) && mayBalancerNotice(tick, node, waitStartOf(tick, node));

/** Bursts that have spent the budget do not renew the wait, and a blip that has not does not shorten it. */
const waitStartOf = (tick: Assessment, node: Member): number => {
  const { sinceMs = 0, exhaustedAtMs = 0 } = node.degraded ?? {};
  const currentMs = failureOf(tick, node)?.sinceMs ?? 0;
  return exhaustedAtMs < currentMs ? sinceMs : currentMs;
};

/** Exhausted memory, or a failure that others share or have shared, is nothing that a deployment or a batch job causes. */
const mayWaitFor = (tick: Assessment, node: Member): boolean =>
  node.facts.process !== 'outOfMemory' && !areMostBroken(tick) && !followsHelpedStep(tick, node);

/** Before this time, the failure of most checks may still be that of a dependency that returns by itself. */
export const sharedWaitEndMs = (tick: Assessment, node: Member): number => {
  const failure = failureOf(tick, node);
  const isOver = hasHelped(tick.state) && failure?.brokenSinceMs !== undefined;
  const sinceMs = failure?.brokenSinceMs ?? failure?.sinceMs ?? tick.observation.nowMs;
  return doMostFail(tick) && !isOver ? sinceMs + timeOf(tick, 'hurt') : 0;
};

/** Whether the check gets no answer at all, and nothing suggests load or a cause that others share. */
const isSilentAlone = (tick: Assessment, node: Member): boolean =>
  isBroken(tick, node) && !answersWithError(node.facts) && mayShortenWaits(tick, node.instanceId);

/** When the drain is over, and whether it lasts long because the error may be deliberate. */
export const drainEndOf = (
  tick: Assessment,
  node: Member,
  { sinceMs, isStuck, isUrgent, mayBeDeliberate: wasDeliberate }: ApplicationRemedy,
): { readonly atMs: number; readonly mayBeDeliberate: boolean } => {
  const { policy, state, observation } = tick;
  const { inventory } = observation;
  const aside = state.aside.find(isSame(node));
  // Shadow mode deregisters nobody, and says what would have followed.
  const wouldBeOut = state.summary?.mode === 'shadow' && inventory.ok && inventory.value.hasTargetGroup === true;
  const outAtMs = wouldBeOut ? sinceMs : aside !== undefined && isConfirmedOut(aside) ? aside.outAtMs : undefined;
  const idleSinceMs = Math.min(outAtMs ?? Infinity, failureOf(tick, node)?.idleSinceMs ?? Infinity);
  const instance = instanceIn(observation, node.instanceId);
  const isUnchecked = instance === undefined || lacksTargetHealth(instance);
  // A queue that still moves needs time to empty after its last request has arrived.
  const drainMs = policy.drainMs * (answersLate(node.facts) ? 2 : 1);
  const unroutedMs = sinceMs + (isUnchecked ? 0 : timeOf(tick, 'balancer'));
  // A silent application has no open request that would finish. Unless its target was out before this drain, its time
  // without traffic begins only when the load balancer obeys.
  const obeyedAtMs = idleSinceMs < sinceMs ? idleSinceMs : idleSinceMs + SHORT_DRAIN_MS;
  const drainedAtMs = Math.min(
    idleSinceMs + drainMs,
    isSilentAlone(tick, node) ? obeyedAtMs + SHORT_DRAIN_MS : Infinity,
  );
  const atMs = idleSinceMs === Infinity ? Math.max(sinceMs + drainMs, unroutedMs) : Math.max(sinceMs, drainedAtMs);
  // Under load a member keeps its traffic on purpose, because a server whose page is closed may still be working.
  const isLoaded = state.applicationRemedies?.load !== undefined;
  const isHarmless = idleSinceMs !== Infinity || node.facts.serving.traffic === 'unread' || isLoaded;
  const mayWait = isHarmless && isStuck !== true && mayWaitFor(tick, node);
  const mayBeDeliberate = mayWait && (wasDeliberate ?? answersWithError(node.facts));
  // A check that still answers is not stuck. A batch job may delay it, and gets the same time as a deployment.
  const isBusy = mayWait && answersLate(node.facts);
  const patientMs = Math.max(
    mayBeDeliberate || isBusy ? sinceMs + timeOf(tick, 'deliberate') : 0,
    sharedWaitEndMs(tick, node),
  );
  const waitEndMs = (isUrgent ?? areUsersHurt(tick)) ? Math.min(patientMs, hurtWaitEndMs(tick, node)) : patientMs;
  return { atMs: Math.max(atMs, waitEndMs), mayBeDeliberate };
};

/** One action at a time (I1). A step also waits until every member passes its probes, because its failure may be a symptom. */
export const isFleetReady = ({ state, nodes }: Assessment, node: Member, step: Step): boolean =>
  nodes.every(({ facts }) => !facts.isListed || facts.isHealthy) &&
  waitsFor(state, step === 'spare' ? 'applicationSpare' : 'applicationRestart', node.instanceId) === undefined;

/** Whether most checks fail, and nothing that is known now keeps Quorate from restarting one of their members. */
export const willRestartOne = (tick: Assessment): boolean => {
  const { members = [] } = tick.state.applicationRemedies ?? {};
  if (!doMostFail(tick) || members.some(({ step }) => step !== 'drain')) return false;
  const node = failingMembers(tick).find(
    (each) => !(isLeftAlone(tick, each) || isExplainedByLoad(tick, each)) && stepAfterDrain(tick, each) === 'restart',
  );
  return node !== undefined && blocksStep(tick, node, 'restart').length === 0;
};

/** @param isTried an earlier step on this member has not helped */
export const blocksStep = (tick: Assessment, node: Member, step: Step, isTried = false): readonly SafetyBlock[] => {
  const { policy, state, observation } = tick;
  const { instanceId } = node;
  if (policy.leavesDegraded === true) return [blockedBy('I5', 'policy.failureBudget is off', instanceId)];
  const againAtMs = step === 'restart' && !isTried ? relapseRetryAtMs(tick, node) : null;
  const limits = blocksTooManyRemedies(tick, instanceId, isTried || againAtMs !== null || isFollowUp(tick, node, step));
  if (againAtMs !== null && observation.nowMs < againAtMs)
    return [blockedBy('I16', `${instanceId} has failed again soon after its restart`, instanceId, againAtMs)];
  if (step === 'restart') return [...limits, ...blocksFor(tick, { kind: 'stop', purpose: 'degraded', instanceId })];
  return observation.nowMs < state.retireAfterMs
    ? [blockedBy('I16', 'the last replacement got no spare', instanceId, state.retireAfterMs)]
    : [
        ...blocksUselessSpare(tick, node),
        ...limits,
        ...blocksGracefulReplacement(tick, instanceId),
        ...blocksWithoutBackups(tick, node.facts),
      ];
};

/**
 * When a member is restarted again whose new process served only briefly, as when its pool fills again. That is a retry
 * in the same outage. `null`: the failure is no such relapse, or the retries are used up.
 */
const relapseRetryAtMs = (tick: Assessment, node: Member): number | null => {
  const tries = triesOf(tick.state).filter(isSame(node));
  const { atMs = -Infinity } = tries.at(-1) ?? {};
  const retries = tries.length - 1 - tries.findLastIndex(({ kind }) => kind !== 'retry');
  const isRelapse = (failureOf(tick, node)?.sinceMs ?? Infinity) - atMs < timeOf(tick, 'relapse');
  return isRelapse && retries < RETRIES_MAX ? atMs + retryWaitMs(tick, retries) : null;
};

const hasHelped = ({ applicationRemedies }: State): boolean => applicationRemedies?.helped !== undefined;

const triesOf = ({ triedRemedies = [] }: State): readonly TriedRemedy[] =>
  triedRemedies.filter(({ symptom }) => symptom === 'application');

/**
 * Whether the member's step follows one that has helped another. A member that was cured and fails again begins a new
 * outage, and so does the spare for an instance that is younger than the hour's first step.
 */
const isFollowUp = (tick: Assessment, node: Member, step: Step): boolean => {
  const all = triesOf(tick.state);
  const tries = all.slice(all.findLastIndex(({ kind }) => !continuesOutage(kind)));
  const mayFollow = step === 'restart' || isOlderThan(tick, node, all[0]?.atMs ?? Infinity);
  return hasHelped(tick.state) && !tries.some(isSame(node)) && mayFollow;
};

/** Records the operation that carries the step out. restart.ts and replacement.ts plan its actions. */
export const withStepBegun = (
  tick: PlanContext,
  node: Member,
  step: Step,
  { step: last, sinceMs }: ApplicationRemedy,
): State => {
  const first = step === 'spare' ? 'replacement' : doOthersFail(tick, node) ? 'trial' : 'restart';
  const isRetry = last !== 'drain' || (step === 'restart' && relapseRetryAtMs(tick, node) !== null);
  const kind = isRetry ? 'retry' : isFollowUp(tick, node, step) ? 'followUp' : first;
  const fence = tick.state.fence + 1;
  const isNewProcess = (activeGroupState(tick.state).nodes[node.instanceId]?.uuidSinceMs ?? 0) > sinceMs;
  const isHostAtFault = step === 'spare' && isNewProcess && tick.nodes.some((each) => hasRecovered(tick, each));
  const tried = {
    instanceId: node.instanceId,
    symptom: 'application',
    kind,
    ...(isHostAtFault && { isHostAtFault }),
  } as const;
  const state = { ...withTriedRemedy(tick, tried), fence };
  if (step === 'restart') {
    const restart = newRestart(tick, node, { fence, cause: 'degraded', phase: 'stop', orderId: null });
    return withRestart(state, {
      ...restart,
      remedy: {
        kind,
        symptom: 'application',
        because: APPLICATION_FAILS,
        ...(isSilentAlone(tick, node) && { isSilent: true }),
      },
    });
  }
  const unhelped = node.facts.isListed
    ? 'its application still fails after a restart'
    : 'it has not started after a restart';
  const { detail = unhelped } = restartOf(tick.state, node.instanceId) ?? {};
  const because = last === 'restart' ? detail : `it ${APPLICATION_FAILS}`;
  const retirement = newReplacement(tick, node, { because, orderId: null });
  return { ...state, retirement: retirement && { ...retirement, awaitsCheck: true } };
};

/** Operators have been told of a restart or a spare, and may keep the instance instead. Auto Scaling must not be quicker. */
export const applicationsNeedProtection = ({ state }: Assessment): boolean =>
  applicationRemediesOf(state).some(({ mayBeDeliberate, next }) => mayBeDeliberate && next !== undefined);
