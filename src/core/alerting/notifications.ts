/**
 * Decides when people get a message, and about what. The state records what was sent, so that no later invocation repeats it. The
 * wording is in message.ts.
 *
 * Impact (core/alerting/impact.ts) always produces a message, whatever Quorate does about it. This file adds what Quorate does or is blocked from
 * doing. Alarms report that Quorate is not running (infra/stack/alarms.cjs).
 */

import { isPartlyServed, requestsFailingSince } from '../diagnosis/request-failures.ts';
import { blocksOf, type PlanAndState, type SafetyBlock } from '../model/actions.ts';
import type { Observation } from '../model/observation.ts';
import { unfinishedRestarts } from '../model/restarts.ts';
import { activeGroupState, evictionsOf, type State } from '../model/state.ts';
import type { NodeCondition } from '../model/stored/group.ts';
import type { NotificationState } from '../model/stored/history.ts';
import type { Policy } from '../policy.ts';
import { isLeftToAutoScaling } from '../remediation/reversible/protection.ts';
import type { StepResult } from '../step.ts';
import { alertsOf, type Concern, hasOutagePaged, lostQuorum, mainBlock, PAGED, protectsData } from './alerts.ts';
import { impactOf, isScaledToZero } from './impact.ts';
import { isFullyRecovered, NO_QUORUM_CONDITIONS, UNCERTAIN_CONDITIONS } from './incident.ts';
import type { Message } from './message.ts';
import { GAP_MS } from './outage.ts';
import { remind } from './reminders.ts';

/** A rail may hold for a tick or two, because a call to AWS was throttled or a member missed a probe. */
const HELD_MS = 10_000;
/** What ends by itself within this time needs no person. */
const SOON_MS = 60_000;
/** All must be well for this long until it is called over. */
const WELL_MS = 10_000;
const REMIND_MS = 900_000;
/** Twice the slowest honest boot (policy.ts, startupGraceMs): a replacement should be there. */
export const SHORT_MS = 600_000;
const KEPT_MAX = 40;

export interface NotificationContext {
  readonly policy: Policy;
  readonly decision: Pick<StepResult, 'plan' | 'unheld' | 'cluster' | 'nodes'>;
  readonly observation: Pick<Observation, 'nowMs' | 'pause' | 'inventory'>;
}

interface Telling {
  readonly state: State;
  readonly message: Message | null;
}

/** @param state after the tick's actions. @returns that state with a record of what was sent, and the message to send now */
export const tellPeople = (tick: NotificationContext, state: State): Telling => {
  const told = tellOfIncident(tick, state);
  return told.message === null ? remind(tick, told.state) : told;
};

const tellOfIncident = (tick: NotificationContext, { told: before, ...state }: State): Telling => {
  const { nowMs, pause } = tick.observation;
  const { outage } = state.summary ?? {};
  const known = {
    ...(before ?? { ...NOTHING, sinceMs: nowMs }),
    ...(outage && { outageSinceMs: outage.sinceMs }),
  };
  const heldSinceMs = blocksOf(tick.decision.plan).length > 0 ? (known.heldSinceMs ?? nowMs) : null;
  const lasted = { heldForMs: nowMs - (heldSinceMs ?? nowMs), sinceMs: known.sinceMs };
  const { urgent, others } = alertsOf(state, known, nowMs);
  const left = leftToAutoScaling(state);
  const own = concernOf(tick, state, lasted) ?? (left === null ? partlyServed(state) : null);
  const lacksQuorum = urgent.some(({ topic }) => topic === 'lost');
  const spared = lacksQuorum ? sparedWithoutQuorum(blocksOf(tick.decision.plan)) : null;
  const concerns = [...urgent, spared, left, own, ...others].filter((each) => each !== null);
  const isWell = concerns.length === 0 && heldSinceMs === null && isRecovered(tick, state, known);
  const wellSinceMs = isWell ? (known.wellSinceMs ?? nowMs) : null;
  const isOver = isWell && nowMs - (wellSinceMs ?? nowMs) >= WELL_MS;
  // Trouble that ends before its first message needs no closing message.
  if (isWell && known.atMs === null) return { state, message: null };
  const concern = concerns.find(({ key }) => !known.topics.includes(key)) ?? concerns.find(isRepeated) ?? null;
  const isOutageOver = nowMs - (outage?.seenAtMs ?? -Infinity) >= GAP_MS;
  const moment = isOver ? 'over' : momentOf(tick, known, concern, isOutageOver);
  const told = { ...known, heldSinceMs, wellSinceMs };
  if (moment === null) return { state: { ...state, told }, message: null };
  const { topic = 'over', holds = [], key = '', covers = [] } = concern ?? {};
  const victims = added(known.victims, concern?.victims ?? []);
  // The message carries the same name as the incident in the history, which may have begun earlier or later than the first sign.
  const sinceMs = known.atMs === null ? (state.incident?.sinceMs ?? known.sinceMs) : known.sinceMs;
  const planned = plannedBy(tick, state);
  const blocks = holds.length > 0 ? holds : blocksOf(planned.plan);
  const message = {
    moment,
    topic,
    sinceMs,
    victims: concern?.victims ?? victims,
    holds: blocks,
    state,
    planned: planned.state,
    pause,
    ...(moment === 'begun' && concern?.needsPerson === true && { isFollowUp: true as const }),
  };
  if (isOver) return { state: afterClosing(state), message };
  // A page that names a block stands for the message that this block would cause later.
  const block = NAMING_A_BLOCK.includes(topic) ? mainBlock(blocks, state) : undefined;
  const named = block === undefined ? [] : [keyOf(block)];
  const paged = [PAGED, ...named, ...(concern?.pageCovers ?? []), ...[concern?.news ?? []].flat()];
  const topics = added(known.topics, [key, ...covers, ...(moment === 'person' ? paged : [])]);
  const sent = { sinceMs, atMs: nowMs, ...(moment === 'person' && { pagedAtMs: nowMs }) };
  return { state: { ...state, told: { ...told, ...sent, topics, victims } }, message };
};

const NAMING_A_BLOCK: readonly Message['topic'][] = ['lost', 'member', 'users', 'launch', 'held'];

/** What the closed incident has reported must not open the next one. */
const afterClosing = (state: State): State => {
  const { summary, incident } = state;
  const without = <T extends object, K extends keyof T>(from: T, key: K): Omit<T, K> => {
    const { [key]: _, ...rest } = from;
    return rest;
  };
  return {
    ...state,
    ...(summary && { summary: without(summary, 'outage') }),
    ...(incident?.loss && { incident: { ...incident, loss: without(incident.loss, 'isPending') } }),
  };
};

const keyOf = ({ rail, instanceId }: SafetyBlock): string => `${rail} ${instanceId ?? ''}`;

const isRecovered = (tick: NotificationContext, state: State, { topics }: NotificationState): boolean => {
  const { observation, decision } = tick;
  if ((state.summary?.impacts ?? []).length > 0) return false;
  if (isScaledToZero(observation)) return true;
  const { usersFail, symptomsSinceMs } = activeGroupState(state);
  const isServed = usersFail === undefined || (usersFail ?? symptomsSinceMs) === null;
  // After a failed launch, the next instance that boots proves nothing until it has joined.
  const { inventory } = observation;
  const isShort = inventory.ok && decision.cluster.core.length < inventory.value.desired;
  return isServed && isMended(tick, state) && !(isShort && topics.includes('launch'));
};

const NOTHING: Omit<NotificationState, 'sinceMs'> = {
  heldSinceMs: null,
  atMs: null,
  topics: [],
  victims: [],
  wellSinceMs: null,
};

const added = (known: readonly string[], more: readonly string[]): readonly string[] =>
  [...new Set([...known, ...more])].slice(-KEPT_MAX);

/** These describe an outage or its aftermath. Any other concern pages by itself once the outage is over. */
const ABOUT_OUTAGES: readonly Message['topic'][] = ['lost', 'held', 'member', 'users', 'network', 'left'];

const momentOf = (
  { policy, observation: { nowMs } }: NotificationContext,
  told: NotificationState,
  concern: Concern | null,
  isOutageOver: boolean,
): Message['moment'] | null => {
  if (concern === null) return null;
  const { atMs, topics } = told;
  const { key, needsPerson, news } = concern;
  const isOther = isOutageOver && !ABOUT_OUTAGES.includes(concern.topic);
  const mayPage = !hasOutagePaged(told) || isOther || (news !== undefined && !topics.includes(news));
  if (atMs === null || !topics.includes(key)) return needsPerson && mayPage ? 'person' : 'begun';
  const isUrgent = isRepeated(concern) && policy.mode === 'act';
  return isUrgent && nowMs - atMs >= REMIND_MS ? 'reminder' : null;
};

const isRepeated = ({ needsPerson, topic }: Concern): boolean => needsPerson && !TOLD_ONCE.includes(topic);

/** A member that is missing, or memory that will be full in hours, is no reason to wake a person twice. */
export const TOLD_ONCE: readonly Message['topic'][] = [
  'short',
  'memory',
  'release',
  'left',
  'sessions',
  'rollback',
  'departure',
];

/** In shadow mode what would be done counts. */
const plannedBy = ({ decision: { plan, unheld } }: NotificationContext, state: State): PlanAndState =>
  unheld ?? { plan, state };

interface Lasted extends Pick<NotificationState, 'sinceMs'> {
  readonly heldForMs: number;
}

const concernOf = (tick: NotificationContext, state: State, { heldForMs, sinceMs }: Lasted): Concern | null => {
  const { decision } = tick;
  const planned = plannedBy(tick, state);
  // Without a judgement of the cluster, only its impact and the actions under way are reported.
  if (UNCERTAIN_CONDITIONS.includes(decision.cluster.condition)) return underWay(state, false);
  // There is no last look in shadow mode: the next tick takes its place.
  const isBegun = decision.unheld === null || heldForMs > 0;
  const filling = fillingOf(decision.nodes);
  return (
    heldBy(tick, state, blocksOf(planned.plan), heldForMs) ??
    (filling?.topic === 'release' ? filling : null) ??
    (isBegun ? underWay(planned.state, decision.unheld !== null) : null) ??
    unmended(tick, state, sinceMs) ??
    filling
  );
};

/** Told once, whatever else there is to tell. */
const leftToAutoScaling = ({ still }: State): Concern | null =>
  still !== null && isLeftToAutoScaling(still) ? { topic: 'left', key: 'left', needsPerson: true } : null;

const partlyServed = (state: State): Concern | null =>
  isPartlyServed(activeGroupState(state)) ? { topic: 'short', key: 'partly served', needsPerson: true } : null;

/** Only people can mend a release. */
const fillingOf = (nodes: NotificationContext['decision']['nodes']): Concern | null => {
  const victims = nodes.flatMap(({ instanceId, shortage }) => (shortage === undefined ? [] : [instanceId]));
  const [first] = victims;
  if (first === undefined) return null;
  return nodes.some(({ shortage }) => shortage?.isShared === true)
    ? { topic: 'release', key: 'release', needsPerson: true, victims }
    : { topic: 'memory', key: `memory ${first}`, needsPerson: false, victims };
};

const heldBy = (
  { policy, decision: { cluster, nodes }, observation: { nowMs } }: NotificationContext,
  state: State,
  blocks: readonly SafetyBlock[],
  heldForMs: number,
): Concern | null => {
  const { summary } = state;
  // Failed launches have a message of their own, and a restart within its grace (I15) is routine.
  const failedLaunches = impactOf(summary, 'launch')?.instanceIds ?? [];
  const lasting = blocks
    .filter(({ rail, instanceId }) => rail !== 'I15' && !failedLaunches.includes(instanceId ?? ''))
    .filter(({ untilMs }) => untilMs === null || untilMs - nowMs > SOON_MS)
    .toSorted((a, b) => Number(protectsData(b)) - Number(protectsData(a)));
  const isLost = NO_QUORUM_CONDITIONS.includes(cluster.condition);
  // Without a majority it is the failover that counts, and what holds single members is no news.
  const ofFleet = isLost ? lasting.filter(({ instanceId }) => instanceId === null) : [];
  const holds = ofFleet.length > 0 ? lasting.filter((each) => ofFleet.includes(each) || protectsData(each)) : lasting;
  const [first] = holds;
  if (first === undefined) return null;
  // A member that no other one lists costs users nothing, and may have been stopped for the weekend.
  const needsPerson =
    isLost ||
    protectsData(first) ||
    // After a traffic switch, only an operator can fail back.
    first.rail === 'I10' ||
    nodes.some(({ condition, isLeftToPeople = false }) => isLeftToPeople || HURTS.includes(condition));
  // A failover that begins by itself may have to wait until the standby can be read.
  const isSure = isLost ? policy.failover === 'tell' && ofFleet.length > 0 : needsPerson;
  if (heldForMs < (isSure ? HELD_MS : SOON_MS)) return null;
  if (isLost) return { ...lostQuorum(state), holds };
  return { topic: 'held', key: keyOf(first), needsPerson, holds };
};

/** The page for a lost quorum may have gone out before such a rule blocked. The rule's reason then needs a message of its own. */
const sparedWithoutQuorum = (blocks: readonly SafetyBlock[]): Concern | null => {
  const holds = blocks.filter(protectsData).toSorted((a, b) => b.rail.localeCompare(a.rail));
  const [first] = holds;
  if (first === undefined) return null;
  return {
    topic: 'held',
    key: first.rail,
    covers: holds.map(({ rail }) => rail),
    needsPerson: true,
    holds,
  };
};

const HURTS: readonly NodeCondition[] = ['Zombie', 'Stuck', 'Island', 'Ghost'];

const underWay = (state: State, isShadow: boolean): Concern | null => {
  const { failover, retirement } = state;
  if (failover !== null) return { topic: 'failover', key: 'failover', needsPerson: false };
  const victims = evictionsOf(state)
    .filter(({ confirmedAtMs, evictedAtMs }) =>
      isShadow ? evictedAtMs === null : confirmedAtMs !== null && evictedAtMs === null,
    )
    .filter(
      ({ instanceId, condition }) =>
        condition !== 'Dead' || activeGroupState(state).nodes[instanceId]?.hasWorked !== false,
    )
    // A host may be off before its peers have dropped its member. Fencing that address is part of an ordinary departure.
    .filter(
      ({ instanceId, condition }) => condition !== 'Ghost' || state.summary?.draining?.includes(instanceId) !== true,
    )
    .map(({ instanceId }) => instanceId);
  if (victims.length > 0) return { topic: 'eviction', key: 'eviction', needsPerson: false, victims };
  // The message about an eviction has announced its restart.
  const restarted = unfinishedRestarts(state).map(({ instanceId }) => instanceId);
  if (restarted.length > 0) return { topic: 'restart', key: 'eviction', needsPerson: false, victims: restarted };
  return retirement === null
    ? null
    : {
        topic: 'replacement',
        key: 'replacement',
        needsPerson: false,
        victims: [retirement.instanceId],
      };
};

/** A cut between two members is no reason to replace one, and fails calls. */
const isMended = ({ decision }: NotificationContext, state: State): boolean =>
  isFullyRecovered(decision, state) && decision.nodes.every(({ condition }) => condition !== 'Severed');

/** What Quorate can do nothing about. */
const unmended = (tick: NotificationContext, state: State, sinceMs: number): Concern | null => {
  const { clusterSinceMs } = activeGroupState(state);
  if (requestsFailingSince(activeGroupState(state)) !== null) {
    return { topic: 'users', key: 'users', needsPerson: true };
  }
  // A member that is silent for a moment is not missing, however long the cluster has been what it is.
  const isShort =
    !isMended(tick, state) &&
    tick.decision.cluster.condition !== 'Quorate' &&
    tick.observation.nowMs - Math.max(sinceMs, clusterSinceMs) >= SHORT_MS;
  return isShort ? { topic: 'short', key: 'short', needsPerson: true } : null;
};
