/**
 * The remedy for members that pass Hazelcast's probes while their application check fails, whether one does or several
 * (docs/adr/0032). `TRANSITIONS` has all of it:
 *
 *   drain -> restart -> spare -> givenUp
 *
 * Any number of members may be drained. Only one at a time is restarted or gets a spare. This module only writes
 * records, from which registrations.ts, restart.ts and replacement.ts plan the actions.
 */

import { hasTrafficLeft } from '../../group-by-tag.ts';
import { blockedBy, type Member, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { isPaused } from '../../model/observation.ts';
import { isSame } from '../../model/observed/identity.ts';
import { isRestarting, restartOf } from '../../model/restarts.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import type { ApplicationRemedies, ApplicationRemedy, RemedyStep } from '../../model/stored/application.ts';
import { isHostFit } from '../restart-begin.ts';
import {
  doOthersFail,
  failingMembers,
  failureOf,
  hasRecovered,
  isPeerStrained,
  loadAfter,
  mostFailSinceMs,
  stillAnswers,
  timeOf,
} from './checks.ts';
import {
  awaitsBalancer,
  blocksStep,
  drainEndOf,
  isFleetReady,
  isLeftAlone,
  maySpareHelp,
  type Step,
  sharedWaitEndMs,
  stepAfterDrain,
  withStepBegun,
} from './steps.ts';

/** One member's remedy in this tick. The state holds the records of the other members only. */
interface Case {
  readonly tick: PlanContext;
  readonly remedies: ApplicationRemedies;
  readonly record: ApplicationRemedy;
  readonly node: Member;
  readonly nowMs: number;
}

interface Result {
  readonly state: State;
  readonly blocks?: readonly SafetyBlock[];
}

/** The conditions of the transitions. */

const isReleased = ({ tick, node }: Case): boolean => isLeftAlone(tick, node);

/** The drained process or its failure has gone, or the drain would only keep a busy fleet short of a member. */
const isDrainPointless = ({ tick, node, record, remedies, nowMs }: Case): boolean =>
  isPaused(tick.observation) ||
  !node.facts.isListed ||
  processSinceMs(tick, node) > record.sinceMs ||
  (record.isStuck !== true && (failureOf(tick, node)?.sinceMs ?? 0) > record.sinceMs) ||
  (remedies.load !== undefined && record.hadTraffic === true) ||
  (mostFailSinceMs(tick) !== null && (remedies.members.length > 0 || nowMs < sharedWaitEndMs(tick)));

const passesAgain = ({ tick, node, record }: Case): boolean => record.isStuck !== true && hasRecovered(tick, node);

/** The check passes as soon as the member's queue has had time to empty. A stuck member is tested for that too. */
const passesWithoutTraffic = ({ tick, node, record, nowMs }: Case): boolean =>
  record.hadTraffic === true && hasRecovered(tick, node) && nowMs - record.sinceMs <= timeOf(tick, 'balancer');

const showsLoad = (it: Case): boolean => passesWithoutTraffic(it) && isPeerStrained(it.tick, it.node);

const hasPassedForBudget = ({ tick, record, nowMs }: Case): boolean =>
  nowMs - (record.passesSinceMs ?? nowMs) >= timeOf(tick, 'steady');

/** The other checks failed too, and have recovered without a remedy. */
const haveOthersRecovered = ({ tick, node, record }: Case): boolean =>
  record.sharedAtMs !== undefined && !doOthersFail(tick, node);

const both =
  (...conditions: readonly ((it: Case) => boolean)[]) =>
  (it: Case): boolean =>
    conditions.every((holds) => holds(it));

/** A member whose port is still closed is starting, so it has its startup grace. That begins when the others have recovered. */
const hasRestartFailed = ({ tick, node, record, nowMs }: Case): boolean => {
  const { state, policy } = tick;
  if (record.passesSinceMs !== undefined || state.evictions.some(isSame(node))) return false;
  if (restartOf(state, node.instanceId)?.phase === 'failed') return true;
  const isStarting = isRestarting(state, node.instanceId) || node.facts.serving.errors.includes('refused');
  const joinedAtMs = Math.max(record.sinceMs, activeGroupState(state).nodes[node.instanceId]?.listedSinceMs ?? nowMs);
  return isStarting
    ? nowMs - (record.sharedAtMs ?? record.sinceMs) >= policy.startupGraceMs
    : nowMs - joinedAtMs >= timeOf(tick, 'warmUp');
};

/** A dependency that fails the others keeps it from starting, and would keep a spare from starting too. */
const cannotStartBesideOthers = ({ tick, node, nowMs }: Case): boolean => {
  const { retry, phase, phaseSinceMs = nowMs } = restartOf(tick.state, node.instanceId) ?? {};
  const isOverdue = retry !== undefined || (phase === 'join' && nowMs - phaseSinceMs >= timeOf(tick, 'warmUp'));
  return isOverdue && isRestarting(tick.state, node.instanceId) && doOthersFail(tick, node);
};

const hasSpareFailed = ({ tick: { state }, node }: Case): boolean =>
  state.retirement?.instanceId !== node.instanceId || state.retirement.phase === 'undo';

const isForgotten = ({ tick, record, nowMs }: Case): boolean => nowMs - record.sinceMs >= timeOf(tick, 'remembered');

const always = (): boolean => true;

/** The results of the transitions. */

const changed = ({ tick: { state }, remedies }: Case, change: Partial<ApplicationRemedies>): Result => ({
  state: { ...state, applicationRemedies: { ...remedies, ...change } },
});

const stays = (it: Case, record = it.record): Result => changed(it, { members: [...it.remedies.members, record] });

const calledOff = (it: Case, change: Partial<ApplicationRemedies> = {}): Result => {
  const { state } = changed(it, change);
  const { retirement } = state;
  if (retirement?.awaitsCheck !== true || !isSame(it.node)(retirement) || retirement.phase === 'undo') return { state };
  return { state: { ...state, retirement: { ...retirement, phase: 'undo', phaseSinceMs: it.nowMs, isAsked: false } } };
};

const overloaded = (it: Case): Result => calledOff(it, { load: { seenAtMs: it.nowMs, isProven: true } });

const recoveredTogether = (it: Case): Result => calledOff(it, { recoveredTogetherAtMs: it.nowMs });

/** A member that has failed again after this many drains is stuck. */
const RELAPSES_MAX = 3;
/** That many for each of a few members, which bounds the stored row. */
const RELAPSES_KEPT = 12;

const mayRelapse = (it: Case): Result => {
  const relapses = [...(it.remedies.relapses ?? []), { instanceId: it.node.instanceId, atMs: it.nowMs }];
  return calledOff(it, { relapses: relapses.slice(-RELAPSES_KEPT) });
};

/** The other members get the same step. A spare that serves may now take its member's place. */
const helped = (it: Case): Result => {
  const { step, sinceMs } = it.record;
  const { state } = changed(it, doOthersFail(it.tick, it.node) ? { helped: { step, sinceMs } } : {});
  if (state.retirement === null || !isSame(it.node)(state.retirement)) return { state };
  const { awaitsCheck: _, ...retirement } = state.retirement;
  return { state: { ...state, retirement } };
};

const enter = ({ record: { instanceId, isStuck }, tick, node, nowMs }: Case, step: RemedyStep): ApplicationRemedy => ({
  instanceId,
  step,
  sinceMs: nowMs,
  ...(isStuck && { isStuck }),
  ...(doOthersFail(tick, node) && { sharedAtMs: nowMs }),
});

const givesUp = (it: Case): Result => stays(it, enter(it, 'givenUp'));

const pages =
  (result: string) =>
  (it: Case): Result => {
    const { instanceId } = it.node;
    const [other] = failingMembers(it.tick).filter((each) => each.instanceId !== instanceId);
    const rest = other === undefined ? '' : '; no other member is restarted until it serves';
    const reason = `${result.replace('@', instanceId)}${rest}`;
    return { ...stays(it), blocks: [blockedBy('I14', reason, other?.instanceId ?? instanceId)] };
  };

/** Whether another member's step has yet to help. One that was given up stops only the members that failed along with it. */
const waitsForOther = ({ tick, node, remedies }: Case): boolean =>
  remedies.members.some(
    ({ step, sinceMs }) => step !== 'drain' && (step !== 'givenUp' || (failureOf(tick, node)?.sinceMs ?? 0) <= sinceMs),
  );

const begins = (it: Case, step: Step): Result => {
  const { tick, node, record } = it;
  if (waitsForOther(it) || !isFleetReady(tick, node, step)) return stays(it);
  const blocks = blocksStep(tick, node, step);
  if (blocks.length > 0) return { ...stays(it), blocks };
  return stays({ ...it, tick: { ...tick, state: withStepBegun(tick, node, step, record) } }, enter(it, step));
};

const drains = (it: Case): Result => {
  const { tick, node, nowMs } = it;
  const { next: _next, mayBeDeliberate: _deliberate, isRestartNear: _near, ...known } = it.record;
  const step = stepAfterDrain(tick, node);
  // Shadow mode blocks every step, and goes on to say which one it would have taken.
  const blocks = step === null || tick.policy.mode === 'shadow' ? [] : blocksStep(tick, node, step);
  const isPossible = step !== null && blocks.length === 0;
  // While most checks fail, a drain only prepares the next step. The others would get its requests, and fail them too.
  if (!isPossible && mostFailSinceMs(tick) !== null) return { ...calledOff(it), blocks };
  const { atMs, mayBeDeliberate } = drainEndOf(tick, node, it.record);
  const isNext = isPossible && step === 'restart' && !waitsForOther(it);
  const isNear = isNext && nowMs >= atMs - tick.policy.drainMs && it.remedies.load === undefined;
  // The member is deregistered a tick before its stop, even if it gets no traffic now.
  const isOut = !isNear || it.record.isRestartNear === true;
  const record = {
    ...known,
    ...(step && blocks.every(({ untilMs }) => (untilMs ?? Infinity) <= atMs) && { next: { step, atMs } }),
    ...(mayBeDeliberate && { mayBeDeliberate }),
    ...(isNear && { isRestartNear: true as const }),
  };
  // The final check: this very round shows the failure.
  const fails = record.isStuck === true || failureOf(tick, node)?.seenAtMs === nowMs;
  return step !== null && nowMs >= atMs && isOut && fails ? begins({ ...it, record }, step) : stays(it, record);
};

/** For each step, the first row whose condition holds decides. */
const TRANSITIONS: Readonly<Record<RemedyStep, readonly (readonly [(it: Case) => boolean, (it: Case) => Result])[]>> = {
  drain: [
    [isReleased, calledOff],
    [isDrainPointless, calledOff],
    [showsLoad, overloaded],
    [both(passesAgain, haveOthersRecovered), calledOff],
    [both(passesAgain, passesWithoutTraffic), mayRelapse],
    [passesAgain, calledOff],
    [always, drains],
  ],
  restart: [
    [isReleased, calledOff],
    [both(hasPassedForBudget, haveOthersRecovered), recoveredTogether],
    [hasPassedForBudget, helped],
    [cannotStartBesideOthers, pages('restarted @, but it has not started yet')],
    [hasRestartFailed, (it) => (maySpareHelp(it.tick) ? begins(it, 'spare') : givesUp(it))],
    [always, stays],
  ],
  spare: [
    [isReleased, calledOff],
    [both(passesAgain, haveOthersRecovered), recoveredTogether],
    [passesAgain, calledOff],
    [hasSpareFailed, givesUp],
    [hasPassedForBudget, helped],
    [always, stays],
  ],
  givenUp: [
    [isReleased, calledOff],
    [isForgotten, calledOff],
    [({ tick, node }) => hasRecovered(tick, node), calledOff],
    [always, pages('no remedy has helped the application of @')],
  ],
};

const processSinceMs = ({ state }: PlanContext, { instanceId }: Member): number =>
  activeGroupState(state).nodes[instanceId]?.uuidSinceMs ?? 0;

/** Adds what this tick shows to the record. */
const observed = (tick: PlanContext, node: Member, known: ApplicationRemedy): ApplicationRemedy => {
  const { state, nodes, observation } = tick;
  const { passesSinceMs = observation.nowMs, hadTraffic, ...record } = known;
  const doMostFail = mostFailSinceMs(tick) !== null;
  const isSpare = ({ instanceId }: Member): boolean => state.retirement?.veterans.includes(instanceId) === false;
  const isRestarted = record.step === 'restart' && !isRestarting(state, node.instanceId);
  const subjects = record.step === 'spare' ? nodes.filter(isSpare) : isRestarted ? [node] : [];
  const isKeptOut =
    tick.policy.leavesDegraded !== true && (record.step === 'drain' || (record.step === 'givenUp' && !doMostFail));
  return {
    ...record,
    ...(subjects.some((each) => hasRecovered(tick, each)) && { passesSinceMs }),
    ...(isKeptOut && (hadTraffic ?? node.facts.serving.traffic !== 'no') && { hadTraffic: true }),
    ...((doMostFail || (record.sharedAtMs !== undefined && doOthersFail(tick, node))) && {
      sharedAtMs: observation.nowMs,
    }),
  };
};

/** The drain that begins in this tick. The member that has failed longest goes first. Of equals, the master is last. */
const newDrain = (tick: PlanContext, remedies: ApplicationRemedies): readonly ApplicationRemedy[] => {
  const { state, policy, observation } = tick;
  const { nowMs } = observation;
  const { members, relapses = [], load } = remedies;
  // The last drain must have had time to show load, and most members cannot do without more than one.
  const isLastOpen = members.some(({ hadTraffic, sinceMs }) => hadTraffic && nowMs - sinceMs < 2 * policy.drainMs);
  if (isLastOpen || (members.length > 0 && mostFailSinceMs(tick) !== null)) return [];
  const sinceMsOf = (node: Member): number => failureOf(tick, node)?.sinceMs ?? nowMs;
  const rankOf = ({ instanceId, address }: Member): number =>
    activeGroupState(state).nodes[instanceId]?.view?.indexOf(address) ?? 0;
  const unfitness = ({ instanceId }: Member): number => Number(!isHostFit(tick, instanceId));
  const [node] = failingMembers(tick)
    .filter((each) => each.degraded?.symptom === 'application' && each.facts.isHealthy)
    .filter((each) => ![...members, state.retirement].some((record) => record?.instanceId === each.instanceId))
    .filter((each) => !isRestarting(state, each.instanceId) && failureOf(tick, each)?.seenAtMs === nowMs)
    .filter((each) => nowMs >= Math.max(sinceMsOf(each) + timeOf(tick, 'steady'), sharedWaitEndMs(tick)))
    .filter((each) => !isLeftAlone(tick, each) && (load === undefined || each.facts.serving.traffic === 'no'))
    .filter((each) => !awaitsBalancer(tick, each))
    .toSorted((a, b) => unfitness(a) - unfitness(b) || sinceMsOf(a) - sinceMsOf(b) || rankOf(b) - rankOf(a));
  if (node === undefined) return [];
  const isStuck = relapses.filter(isSame(node)).length >= RELAPSES_MAX && !stillAnswers(node);
  return [{ instanceId: node.instanceId, step: 'drain', sinceMs: nowMs, ...(isStuck && { isStuck }) }];
};

/** Forgets what no longer counts. */
const current = (tick: PlanContext): ApplicationRemedies => {
  const { state, facts, observation } = tick;
  const {
    members: all = [],
    relapses: past = [],
    helped: last,
    load: known,
    recoveredTogetherAtMs = 0,
  } = state.applicationRemedies ?? {};
  const isRemembered = (atMs: number): boolean => observation.nowMs - atMs < timeOf(tick, 'remembered');
  const members = all.filter(({ instanceId }) => facts.members.has(instanceId));
  const relapses = past.filter(({ atMs }) => isRemembered(atMs));
  const load = loadAfter(tick, known);
  const goesOn = last !== undefined && isRemembered(last.sinceMs) && members.length + failingMembers(tick).length > 0;
  return {
    members,
    ...(relapses.length > 0 && { relapses }),
    ...(goesOn && { helped: last }),
    ...(load && { load }),
    ...(isRemembered(recoveredTogetherAtMs) && { recoveredTogetherAtMs }),
  };
};

const isStep = (step: string): step is RemedyStep => step in TRANSITIONS;

const advance = (given: PlanContext, record: ApplicationRemedy): Result => {
  const { state, nodes, observation } = given;
  const known = state.applicationRemedies ?? { members: [] };
  const node = nodes.find(isSame(record));
  // One inventory may omit an instance by mistake.
  if (node === undefined) return { state };
  const remedies = { ...known, members: known.members.filter((each) => !isSame(record)(each)) };
  const it = { tick: given, remedies, record: observed(given, node, record), node, nowMs: observation.nowMs };
  const [, result = calledOff] =
    (isStep(record.step) ? TRANSITIONS[record.step] : []).find(([holds]) => holds(it)) ?? [];
  return result(it);
};

/** Takes every member's remedy one step further. @returns the new state, and what blocks the steps that are due */
export const advanceApplicationRemedies = (tick: PlanContext): Required<Result> => {
  const { inventory } = tick.observation;
  if (!inventory.ok) return { state: tick.state, blocks: [] };
  const known = current(tick);
  const begun = hasTrafficLeft(inventory)
    ? []
    : newDrain({ ...tick, state: { ...tick.state, applicationRemedies: known } }, known);
  const members = [...known.members, ...begun];
  // A drain gives way to the later steps, so it is decided first, while their records are still in place.
  const { state, blocks } = members
    .toSorted((a, b) => Number(a.step !== 'drain') - Number(b.step !== 'drain'))
    .reduce<Required<Result>>(
      (done, record) => {
        const result = advance({ ...tick, state: done.state }, record);
        return { state: result.state, blocks: [...done.blocks, ...(result.blocks ?? [])] };
      },
      { state: { ...tick.state, applicationRemedies: { ...known, members } }, blocks: [] },
    );
  const { applicationRemedies: { members: left = [], ...memory } = {}, ...others } = state;
  return { state: left.length + Object.keys(memory).length === 0 ? others : state, blocks };
};
