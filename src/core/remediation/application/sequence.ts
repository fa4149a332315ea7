/**
 * The remedy for members that pass Hazelcast's probes while their application check fails, whether one does or several
 * (docs/adr/0032). `TRANSITIONS` has all of it:
 *
 *   drain -> restart -> spare -> givenUp
 *               ^---------'---------'        while users are hurt (retries.ts)
 *
 * Any number of members may be drained. Only one at a time is restarted or gets a spare. This module only writes
 * records, from which registrations.ts, restart.ts and replacement.ts plan the actions.
 */

import { replacementOf } from '../../facts/operation.ts';
import { answersLate, answersWithError } from '../../facts/serving.ts';
import { hasTrafficLeft } from '../../group-by-tag.ts';
import { blockedBy, type Member, type PlanContext, type SafetyBlock } from '../../model/actions.ts';
import { isPaused } from '../../model/observation.ts';
import { isSame } from '../../model/observed/identity.ts';
import { hasRestartFailed, isRestarting, isStartOverdue } from '../../model/restarts.ts';
import { activeGroupState, type State } from '../../model/state.ts';
import type { ApplicationRemedies, ApplicationRemedy, RemedyStep } from '../../model/stored/application.ts';
import { withSpareAccepted, withSpareDismissed } from '../operations/replacement.ts';
import { isHostFit } from '../operations/restart-begin.ts';
import {
  brokenMembers,
  brokenSinceMs,
  doMostFail,
  doOthersFail,
  failingMembers,
  failureOf,
  hasRecovered,
  isBroken,
  stillAnswers,
  timeOf,
} from './checks.ts';
import { retryAtMs } from './retries.ts';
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
import {
  areMostBroken,
  areUsersHurt,
  isExplainedByLoad,
  isPeerStrained,
  loadAfter,
  withSignOfLoad,
} from './urgency.ts';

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

/** Whether another member's step has yet to help. One that was given up stops only the members that failed along with it. */
const waitsForOther = (tick: PlanContext, node: Member, others: readonly ApplicationRemedy[]): boolean =>
  others.some(
    ({ step, sinceMs, failedAtMs = sinceMs }) =>
      step !== 'drain' && (step !== 'givenUp' || (failureOf(tick, node)?.sinceMs ?? 0) <= failedAtMs),
  );

/** While most checks fail, the others cannot take a member's requests. So only the member whose step is next is drained. */
const mustKeepTraffic = (tick: PlanContext, node: Member, others: readonly ApplicationRemedy[]): boolean =>
  doMostFail(tick) &&
  (tick.observation.nowMs < sharedWaitEndMs(tick, node) ||
    waitsForOther(tick, node, others) ||
    others.some((each) => each.step === 'drain' && brokenSinceMs(tick, each) <= brokenSinceMs(tick, node)));

const isFleetPaused = ({ tick }: Case): boolean => isPaused(tick.observation);

const hasProcessEnded = ({ tick, node, record }: Case): boolean =>
  !node.facts.isListed || (activeGroupState(tick.state).nodes[node.instanceId]?.uuidSinceMs ?? 0) > record.sinceMs;

/** The failure for which the member was drained has ended, and this is another one. */
const failsAnew = ({ tick, node, record }: Case): boolean =>
  record.isStuck !== true && (failureOf(tick, node)?.sinceMs ?? 0) > record.sinceMs;

/** The drain would only keep a busy fleet short of a member. */
const isOnlyBusy = ({ tick, node, record }: Case): boolean =>
  record.hadTraffic === true && record.isUrgent !== true && isExplainedByLoad(tick, node);

const isNotNext = ({ tick, node, record, remedies }: Case): boolean =>
  (record.hadTraffic ?? areMostBroken(tick)) && mustKeepTraffic(tick, node, remedies.members);

const passesAgain = ({ tick, node, record }: Case): boolean => record.isStuck !== true && hasRecovered(tick, node);

/** The check passes as soon as the member's queue has had time to empty. A stuck member is tested for that too. */
const passesWithoutTraffic = ({ tick, node, record, nowMs }: Case): boolean =>
  record.hadTraffic === true && hasRecovered(tick, node) && nowMs - record.sinceMs <= timeOf(tick, 'balancer');

const showsLoad = (it: Case): boolean => passesWithoutTraffic(it) && isPeerStrained(it.tick, it.node);

/** The members whose check shows whether the step has helped. */
const subjectsOf = ({ state, nodes }: PlanContext, node: Member, { step }: ApplicationRemedy): readonly Member[] => {
  if (step === 'spare')
    return nodes.filter(({ instanceId }) => state.retirement?.veterans.includes(instanceId) === false);
  return step === 'restart' && !isRestarting(state, node.instanceId) ? [node] : [];
};

/** The first member that is cured gets all requests, so a late answer counts too. */
const succeeds = (tick: PlanContext, node: Member): boolean =>
  hasRecovered(tick, node) || (node.facts.membership === 'member' && answersLate(node.facts));

const hasHelped = ({ tick, node, record, nowMs }: Case): boolean =>
  nowMs - (record.passesSinceMs ?? nowMs) >= timeOf(tick, 'steady') &&
  subjectsOf(tick, node, record).some((each) => succeeds(tick, each));

/** The member may relapse, unless other checks failed too and have recovered without a remedy. */
const passedOnlyWithoutTraffic = (it: Case): boolean =>
  passesAgain(it) && passesWithoutTraffic(it) && (it.record.sharedAtMs === undefined || doOthersFail(it.tick, it.node));

/** A member whose port is still closed is starting, so it has its startup grace. That begins when the others have recovered. */
const wasRestartInVain = ({ tick, node, record, nowMs }: Case): boolean => {
  const { state, policy } = tick;
  if (record.passesSinceMs !== undefined || state.evictions.some(isSame(node))) return false;
  if (hasRestartFailed(state, node.instanceId)) return true;
  const isStarting = isRestarting(state, node.instanceId) || node.facts.serving.errors.includes('refused');
  const joinedAtMs = Math.max(record.sinceMs, activeGroupState(state).nodes[node.instanceId]?.listedSinceMs ?? nowMs);
  return isStarting
    ? nowMs - (record.sharedAtMs ?? record.sinceMs) >= policy.startupGraceMs
    : nowMs - joinedAtMs >= timeOf(tick, 'warmUp');
};

/** A dependency that fails the others keeps it from starting, and would keep a spare from starting too. */
const cannotStartBesideOthers = ({ tick, node, nowMs }: Case): boolean =>
  isStartOverdue(tick.state, node.instanceId, nowMs - timeOf(tick, 'warmUp')) && doOthersFail(tick, node);

const hasSpare = ({ tick, node }: Case): boolean => replacementOf(tick.state, node.instanceId) !== 'none';

/** The member's replacement can no longer be called off. */
const isStopping = ({ tick, node }: Case): boolean => replacementOf(tick.state, node.instanceId) === 'stopping';

const isRetryDue = ({ tick, node, record, remedies, nowMs }: Case): boolean =>
  record.passesSinceMs === undefined &&
  nowMs >= (record.next?.atMs ?? Infinity) &&
  !waitsForOther(
    tick,
    node,
    remedies.members.filter(({ step }) => step !== 'givenUp'),
  ) &&
  isFleetReady(tick, node, 'restart') &&
  blocksStep(tick, node, 'restart', true).length === 0;

const isForgotten = ({ tick, record, nowMs }: Case): boolean => nowMs - record.sinceMs >= timeOf(tick, 'remembered');

const always = (): boolean => true;

/** The results of the transitions. */

const changed = ({ tick: { state }, remedies }: Case, change: Partial<ApplicationRemedies>): Result => ({
  state: { ...state, applicationRemedies: { ...remedies, ...change } },
});

const stays = (it: Case, record = it.record): Result => changed(it, { members: [...it.remedies.members, record] });

const ends = (it: Case): Result => changed(it, {});

/** A spare that has already passed its check is terminated too, because the member has not been stopped yet. */
const calledOff = (it: Case, change: Partial<ApplicationRemedies> = {}): Result => {
  const { state } = changed(it, change);
  const isOwn = it.record.step === 'spare' || state.retirement?.awaitsCheck === true;
  return { state: isOwn && hasSpare(it) && !isStopping(it) ? withSpareDismissed(state, it.nowMs) : state };
};

const overloaded = (it: Case): Result =>
  calledOff(it, { load: { ...withSignOfLoad(it.tick, it.remedies.load, it.node), provenAtMs: it.nowMs } });

/** A member that has failed again after this many drains is stuck. */
const RELAPSES_MAX = 3;
/** That many for each of a few members, which bounds the stored row. */
const RELAPSES_KEPT = 12;

const mayRelapse = (it: Case): Result => {
  const relapses = [...(it.remedies.relapses ?? []), { instanceId: it.node.instanceId, atMs: it.nowMs }];
  return calledOff(it, { relapses: relapses.slice(-RELAPSES_KEPT) });
};

/** The other members that fail now get their restart. */
const helpOf = ({ tick, node, record: { step, sinceMs } }: Case): Partial<ApplicationRemedies> =>
  brokenMembers(tick).some((each) => !isSame(node)(each)) ? { helped: { step, sinceMs } } : {};

/** The spare may now take the member's place. The record stays until the stop, because the member may yet recover. */
const spareHelped = (it: Case): Result => {
  const { tick, node, record, nowMs } = it;
  const { instanceId } = subjectsOf(tick, node, record).find((each) => succeeds(tick, each)) ?? node;
  const { state } = stays({ ...it, remedies: { ...it.remedies, ...helpOf(it) } });
  const triedRemedies = (state.triedRemedies ?? []).map((each) =>
    isSame(node)(each) ? { successor: { instanceId, atMs: nowMs }, ...each } : each,
  );
  return { state: withSpareAccepted({ ...state, triedRemedies }) };
};

const enter = ({ record, tick, node, nowMs }: Case, step: RemedyStep): ApplicationRemedy => {
  const { instanceId, isStuck, failedAtMs, retries } = record;
  return {
    instanceId,
    step,
    sinceMs: nowMs,
    ...(isStuck && { isStuck }),
    ...(record.step !== 'drain' && { failedAtMs: failedAtMs ?? nowMs }),
    ...(retries !== undefined && { retries }),
    ...(doOthersFail(tick, node) && { sharedAtMs: nowMs }),
  };
};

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

const begins = (it: Case, step: Step): Result => {
  const { tick, node, record, remedies } = it;
  if ((record.step === 'drain' && waitsForOther(tick, node, remedies.members)) || !isFleetReady(tick, node, step))
    return stays(it);
  const blocks = blocksStep(tick, node, step, record.step !== 'drain');
  if (blocks.length > 0) return { ...stays(it), blocks };
  return stays({ ...it, tick: { ...tick, state: withStepBegun(tick, node, step, record) } }, enter(it, step));
};

const retries = (it: Case): Result =>
  begins({ ...it, record: { ...it.record, retries: (it.record.retries ?? 0) + 1 } }, 'restart');

/** An outage gets one spare. While users are hurt, one that cannot begin must not hold the next restart up. */
const escalates = (it: Case): Result => {
  const { tick, node, record } = it;
  if (hasSpare(it)) return stays(it, enter(it, 'spare'));
  const isHeldUp = !isFleetReady(tick, node, 'spare') || blocksStep(tick, node, 'spare', true).length > 0;
  const isInVain = record.retries !== undefined || !maySpareHelp(tick) || (isHeldUp && areUsersHurt(tick));
  return isInVain ? givesUp(it) : begins(it, 'spare');
};

const drains = (it: Case): Result => {
  const { tick, node, nowMs } = it;
  const { mayBeDeliberate: _deliberate, isRestartNear: _near, isUrgent: _urgent, ...known } = it.record;
  const step = stepAfterDrain(tick, node);
  // Shadow mode blocks every step, and goes on to say which one it would have taken.
  const blocks = step === null || tick.policy.mode === 'shadow' ? [] : blocksStep(tick, node, step);
  const isPossible = step !== null && blocks.length === 0;
  // While most checks fail, a drain only prepares the next step. The others would get its requests, and fail them too.
  if (!isPossible && doMostFail(tick) && (it.record.hadTraffic ?? areMostBroken(tick)))
    return { ...calledOff(it), blocks };
  const { atMs, mayBeDeliberate } = drainEndOf(tick, node, it.record);
  const isWaiting = waitsForOther(tick, node, it.remedies.members);
  const isNext = isPossible && step === 'restart' && !isWaiting;
  const isUrgent = it.record.isUrgent ?? areUsersHurt(tick);
  const isNear =
    isNext && nowMs >= atMs - tick.policy.drainMs && (it.record.isUrgent ?? !isExplainedByLoad(tick, node));
  // The member is deregistered a tick before its stop, even if it gets no traffic now.
  const isOut = !isNear || it.record.isRestartNear === true;
  const record = {
    ...known,
    ...(step && blocks.every(({ untilMs }) => (untilMs ?? Infinity) <= atMs) && { next: { step, atMs } }),
    ...(mayBeDeliberate && !isWaiting && { mayBeDeliberate }),
    ...(isNear && { isRestartNear: true as const }),
    ...(isNear && isUrgent && { isUrgent }),
  };
  // The final check: this very round shows the failure.
  const fails = record.isStuck === true || failureOf(tick, node)?.seenAtMs === nowMs;
  return step !== null && nowMs >= atMs && isOut && fails ? begins({ ...it, record }, step) : stays(it, record);
};

/** For each step, the first row whose condition holds decides. */
const TRANSITIONS: Readonly<Record<RemedyStep, readonly (readonly [(it: Case) => boolean, (it: Case) => Result])[]>> = {
  drain: [
    [isReleased, calledOff],
    [isFleetPaused, calledOff],
    [hasProcessEnded, calledOff],
    [failsAnew, calledOff],
    [isOnlyBusy, calledOff],
    [isNotNext, calledOff],
    [showsLoad, overloaded],
    [passedOnlyWithoutTraffic, mayRelapse],
    [passesAgain, calledOff],
    [always, drains],
  ],
  restart: [
    [isReleased, calledOff],
    [hasHelped, (it) => calledOff(it, helpOf(it))],
    [cannotStartBesideOthers, pages('restarted @, but it has not started yet')],
    [wasRestartInVain, escalates],
    [always, stays],
  ],
  spare: [
    [isStopping, ends],
    [isReleased, calledOff],
    [passesAgain, calledOff],
    [(it) => !hasSpare(it), givesUp],
    [hasHelped, spareHelped],
    [isRetryDue, retries],
    [always, stays],
  ],
  givenUp: [
    [isReleased, calledOff],
    [isForgotten, calledOff],
    [({ tick, node }) => hasRecovered(tick, node), calledOff],
    [isRetryDue, retries],
    [always, pages('no remedy has helped the application of @')],
  ],
};

/** Adds what this tick shows to the record. */
const observed = (tick: PlanContext, node: Member, known: ApplicationRemedy): ApplicationRemedy => {
  const { nowMs } = tick.observation;
  const { passesSinceMs, hadTraffic, next: _, ...record } = known;
  const { step } = record;
  const isShared = doMostFail(tick);
  // It takes two repeats to tell a late check from a silent one.
  const mayBeLate = (each: Member): boolean =>
    passesSinceMs !== undefined && each.facts.isListed && !(answersWithError(each.facts) || isBroken(tick, each));
  const passes = subjectsOf(tick, node, known).some((each) => succeeds(tick, each) || mayBeLate(each));
  // Under load, a server whose page is closed on purpose may be needed.
  const isNeeded =
    tick.state.applicationRemedies?.load !== undefined && (record.mayBeDeliberate ?? answersWithError(node.facts));
  const isKeptOut =
    tick.policy.leavesDegraded !== true && (step === 'drain' ? !isNeeded : step === 'givenUp' && !isShared);
  const atMs = step === 'spare' || step === 'givenUp' ? retryAtMs(tick, node, known) : null;
  return {
    ...record,
    ...(atMs !== null && { next: { step: 'restart', atMs } }),
    ...(passes && { passesSinceMs: passesSinceMs ?? nowMs }),
    ...(isKeptOut && (hadTraffic ?? node.facts.serving.traffic !== 'no') && { hadTraffic: true }),
    ...((isShared || (record.sharedAtMs !== undefined && doOthersFail(tick, node))) && { sharedAtMs: nowMs }),
  };
};

/** The drain that begins in this tick. The member that has failed longest goes first. Of equals, the master is last. */
const newDrain = (tick: PlanContext, remedies: ApplicationRemedies): readonly ApplicationRemedy[] => {
  const { state, policy, observation } = tick;
  const { nowMs } = observation;
  const { members, relapses = [] } = remedies;
  // The last drain must have had time to show load.
  const isLastOpen = members.some(({ hadTraffic, sinceMs }) => hadTraffic && nowMs - sinceMs < 2 * policy.drainMs);
  if (isLastOpen) return [];
  const sinceMsOf = (node: Member): number => failureOf(tick, node)?.sinceMs ?? nowMs;
  const rankOf = ({ instanceId, address }: Member): number =>
    activeGroupState(state).nodes[instanceId]?.view?.indexOf(address) ?? 0;
  const unfitness = ({ instanceId }: Member): number => Number(!isHostFit(tick, instanceId));
  const [node] = failingMembers(tick)
    .filter((each) => each.degraded?.symptom === 'application' && each.facts.isHealthy)
    .filter((each) => ![...members, state.retirement].some((record) => record?.instanceId === each.instanceId))
    .filter((each) => !isRestarting(state, each.instanceId) && failureOf(tick, each)?.seenAtMs === nowMs)
    .filter((each) => nowMs >= sinceMsOf(each) + timeOf(tick, 'steady') && !mustKeepTraffic(tick, each, members))
    .filter(
      (each) => !isLeftAlone(tick, each) && (!isExplainedByLoad(tick, each) || each.facts.serving.traffic === 'no'),
    )
    .filter((each) => !awaitsBalancer(tick, each))
    .toSorted(
      (a, b) =>
        unfitness(a) - unfitness(b) ||
        brokenSinceMs(tick, a) - brokenSinceMs(tick, b) ||
        sinceMsOf(a) - sinceMsOf(b) ||
        rankOf(b) - rankOf(a),
    );
  if (node === undefined) return [];
  const isStuck = relapses.filter(isSame(node)).length >= RELAPSES_MAX && !stillAnswers(node);
  return [{ instanceId: node.instanceId, step: 'drain', sinceMs: nowMs, ...(isStuck && { isStuck }) }];
};

/** Forgets what no longer counts. */
const current = (tick: PlanContext): ApplicationRemedies => {
  const { state, facts, observation } = tick;
  const { members: all = [], relapses: past = [], helped: last, load: known } = state.applicationRemedies ?? {};
  const isRemembered = (atMs: number): boolean => observation.nowMs - atMs < timeOf(tick, 'remembered');
  const members = all.filter(({ instanceId }) => facts.members.has(instanceId));
  const relapses = past.filter(({ atMs }) => isRemembered(atMs));
  const load = loadAfter(tick, known);
  // A member that its restart has not helped does not keep the outage of the others open.
  const isOpen = (each: Pick<Member, 'instanceId'>): boolean => members.find(isSame(each))?.failedAtMs === undefined;
  const goesOn = last !== undefined && isRemembered(last.sinceMs) && [...members, ...brokenMembers(tick)].some(isOpen);
  return {
    members,
    ...(relapses.length > 0 && { relapses }),
    ...(goesOn && { helped: last }),
    ...(load && { load }),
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
