/**
 * The rate limit (I9). When one member after another fails, the cause is the software that all of them run, and more
 * kills fix nothing. Every block expires, unless the limit is 0.
 *
 * - The limit counts incidents, not kills (model/past-remedies.ts).
 * - Only kills of members that had joined count. Failed launches have an exponential back-off, which ends when any
 * member joins.
 * - An operator's command is not limited, unless the limit is 0, and uses up nothing.
 * - Remedies for degraded members count together with the kills, but never use up the limit for evicting a hung member.
 */

import { isServiceDown } from '../diagnosis/host-reports.ts';
import { hasJoined } from '../facts/membership.ts';
import { type Assessment, blockedBy, blockedUnlessEvicted, type SafetyBlock, withOverride } from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { historyMsOf, lastRemedyOn, type PastIncident, pastIncidentsOf, remedyBehind } from '../model/past-remedies.ts';
import { activeGroupState, hostOf, type State } from '../model/state.ts';
import { causeOf, type Eviction, evictionStepOf } from '../model/stored/eviction.ts';
import type { Policy } from '../policy.ts';
import { seconds } from '../seconds.ts';
import type { Removal } from './quorum.ts';

const blocksAtLimit = (
  { policy, observation }: Assessment,
  instanceId: InstanceId | null,
  incidents: readonly PastIncident[],
): readonly SafetyBlock[] => {
  const { fleetKillsMax: max, fleetBudgetWindowMs: windowMs } = policy;
  const endsMs = incidents.map(({ atMs }) => atMs + windowMs).filter((endMs) => endMs > observation.nowMs);
  const reason = `the limit for the fleet is reached (${max} in ${seconds(windowMs)})`;
  return endsMs.length < max ? [] : [blockedBy('I9', reason, instanceId, endsMs.toSorted((a, b) => b - a)[max - 1])];
};

const pastKillsOf = (state: State): readonly PastIncident[] => pastIncidentsOf(state).filter(({ isKill }) => isKill);

/** The block that the next member to fail would meet. */
export const blocksNextIncident = (situation: Assessment): readonly SafetyBlock[] =>
  blocksAtLimit(situation, null, pastKillsOf(situation.state));

export const blocksOverRateLimit = (
  situation: Assessment,
  member: MemberFacts,
  { isOrdered }: Removal,
): readonly SafetyBlock[] => {
  const { instanceId, suspicion } = member;
  // A limit of 0 forbids all kills, including those that an operator commands.
  const mayOrder = situation.policy.fleetKillsMax > 0;
  // The instance of a `Ghost` is already gone, so evicting it kills no process.
  if (member.condition === 'Ghost' || (isOrdered === true && mayOrder)) return [];
  const kills = pastKillsOf(situation.state);
  const goesOn = (suspicion?.sinceMs ?? Infinity) <= (kills.at(-1)?.atMs ?? 0);
  const blocks = blocksAtLimit(situation, instanceId, goesOn ? kills.slice(0, -1) : kills);
  return mayOrder
    ? [
        ...blocks.map((block) => withOverride(block, suspicion === null ? 'replace' : 'evict')),
        ...blocksFailedLaunch(situation, member),
      ]
    : blocks;
};

/** @param isCounted given for the remedy of an application: whether it belongs to an outage that is already counted */
export const blocksTooManyRemedies = (
  situation: Assessment,
  instanceId: InstanceId,
  isCounted?: boolean,
): readonly SafetyBlock[] => {
  const { policy, state, observation } = situation;
  const lastAtMs = lastRemedyOn(state, instanceId)?.atMs ?? -Infinity;
  const goesOn = isCounted ?? observation.nowMs - lastAtMs < policy.fleetBudgetWindowMs;
  return blocksAtLimit(situation, instanceId, goesOn ? [] : pastIncidentsOf(state));
};

/**
 * After a launch has failed and been replaced, the next failed launch is replaced only after this delay. It doubles
 * with each further failure.
 */
const LAUNCH_DELAY_MS = 60_000;
/**
 * The longest delay between replacements of failed launches. Once a bad release is rolled back, its last instance is
 * replaced within this time.
 */
const LAUNCH_DELAY_MAX_MS = 1_800_000;

const blocksFailedLaunch = (
  { state, observation: { nowMs } }: Assessment,
  member: MemberFacts,
): readonly SafetyBlock[] => {
  const { instanceId } = member;
  if (state.failedLaunches === undefined || member.hasJoined) return [];
  // The instance that was killed last is exempt from the delay, so that its eviction can be resumed.
  if (state.kills.at(-1)?.instanceId === instanceId) return [];
  const { count, lastAtMs } = state.failedLaunches;
  const delayMs = Math.min(LAUNCH_DELAY_MS * 2 ** (count - 1), LAUNCH_DELAY_MAX_MS);
  if (nowMs >= lastAtMs + delayMs) return [];
  const failed = count === 1 ? '1 failed launch was' : `${count} failed launches were`;
  const reason = `${failed} replaced and no member has joined since, so the next replacement waits ${seconds(delayMs)}`;
  return [blockedUnlessEvicted('I9', reason, instanceId, lastAtMs + delayMs)];
};

/** Adds the kill of an eviction to the history for the rate limit, unless it is recorded there or as a degraded member's remedy. */
export const withKill = (policy: Policy, state: State, eviction: Eviction, nowMs: number): State => {
  const { instanceId, startedAtMs } = eviction;
  const rung = evictionStepOf(eviction, 'kill');
  if (remedyBehind(state, eviction) !== undefined) return state;
  // An old kill was recorded earlier and may have expired from the history, so it must not be added again.
  if (rung === undefined || nowMs - rung.startedAtMs >= historyMsOf(policy)) return state;
  const recorded = [...state.kills, ...(state.triedRemedies ?? [])];
  if (recorded.some((each) => each.instanceId === instanceId && each.atMs >= startedAtMs)) return state;
  const isCommanded = eviction.orderId !== null && causeOf(eviction) !== 'failure';
  return withKillOf(policy, state, { ...eviction, isCommanded }, nowMs);
};

type Victim = Pick<Eviction, 'instanceId' | 'failingSinceMs'> & { readonly isCommanded?: boolean };

/** Adds the kill of a member to the history for the rate limit. */
export const withKillOf = (
  policy: Policy,
  state: State,
  { instanceId, failingSinceMs, isCommanded }: Victim,
  nowMs: number,
): State => {
  const seat = activeGroupState(state).seats.find((each) => each.instanceId === instanceId)?.seat ?? null;
  const kill = { atMs: nowMs, seat, instanceId, failingSinceMs };
  const recent = state.kills.filter(({ atMs }) => nowMs - atMs < historyMsOf(policy));
  if (isCommanded === true) return { ...state, kills: [...recent, { ...kill, isCommanded }] };
  const memory = activeGroupState(state).nodes[instanceId];
  if (memory === undefined || hasJoined(memory)) return { ...state, kills: [...recent, kill] };
  // A second eviction of the same instance does not count as another failed launch.
  const isKnown = recent.some((each) => each.instanceId === instanceId);
  const count = Math.max(1, (state.failedLaunches?.count ?? 0) + (isKnown ? 0 : 1));
  const kills = [...recent, { ...kill, isFailedLaunch: true as const }];
  const isSlow = !isKnown && !isServiceDown(hostOf(state, instanceId)?.report);
  const slowStarts = (state.failedLaunches?.slowStarts ?? 0) + (isSlow ? 1 : 0);
  return { ...state, kills, failedLaunches: { count, lastAtMs: nowMs, ...(slowStarts > 0 && { slowStarts }) } };
};

/**
 * Resets the count of failed launches once a member has joined the cluster, which shows that launches succeed again.
 */
export const withJoins = (state: State): State => {
  const { failedLaunches, ...reset } = state;
  if (failedLaunches === undefined) return state;
  const { core, nodes } = activeGroupState(state);
  return core.some((id) => (nodes[id]?.listedSinceMs ?? 0) > failedLaunches.lastAtMs) ? reset : state;
};
