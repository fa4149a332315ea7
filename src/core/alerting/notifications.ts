/**
 * Decides when people get a message, and about what. The state records what was sent, so that no later invocation
 * repeats it. The wording is in views/message.ts.
 *
 * An impact on users or data (core/alerting/impact.ts) always produces a message, whatever Quorate does about it. This
 * file adds messages about what Quorate does or is blocked from doing. If Quorate itself is not running, CloudWatch
 * alarms report that (infra/stack/alarms.cjs).
 */

import { isStopUnclear } from '../diagnosis/host-reports.ts';
import { awaitedIdleMembers } from '../diagnosis/no-traffic.ts';
import { isPartlyServed, requestsFailingSince } from '../diagnosis/request-failures.ts';
import { blocksOf, type PlanAndState, type SafetyBlock } from '../model/actions.ts';
import { isScaledToZero, type Observation } from '../model/observation.ts';
import { unfinishedRestarts } from '../model/restarts.ts';
import { activeGroupState, evictionsOf, hostOf, type State } from '../model/state.ts';
import type { NodeCondition } from '../model/stored/group.ts';
import type { NotificationState } from '../model/stored/history.ts';
import type { Policy } from '../policy.ts';
import { followsGracefulStop } from '../remediation/eviction.ts';
import { isLeftToAutoScaling } from '../remediation/reversible/protection.ts';
import type { StepResult } from '../step.ts';
import {
  alertsOf,
  type Concern,
  hasOutagePaged,
  keyOfBlock,
  lostQuorum,
  mainBlock,
  PAGED,
  protectsData,
} from './alerts.ts';
import { impactOf } from './impact.ts';
import { hasLoneMemberServed, isFullyRecovered, NO_QUORUM_CONDITIONS, UNCERTAIN_CONDITIONS } from './incident.ts';
import { crashLoopConcern, leftDownConcern, slowStartConcern } from './left-down.ts';
import type { Message } from './message.ts';
import { GAP_MS } from './outage.ts';
import { awaitedReads, idleConcern, unreadConcern } from './recovery.ts';
import { remind } from './reminders.ts';

/**
 * How long a safety rule must have blocked an action before an operator is told. Blocks of a tick or two are normal,
 * when an AWS call was throttled or a member missed a probe.
 */
const HELD_MS = 10_000;
/**
 * A block that will expire within this time is not reported. A block that may not need an operator is reported only
 * after it has lasted this long.
 */
const SOON_MS = 60_000;
/** How long the fleet must have been healthy before the message that closes the incident is sent. */
const WELL_MS = 10_000;
const REMIND_MS = 900_000;
/**
 * How long a member may be missing before an operator is told. It is twice the slowest normal boot (`startupGraceMs` in
 * policy.ts), so a replacement should have joined by then.
 */
export const SHORT_MS = 600_000;
/** The most topics and members that an incident remembers: the largest group, and a replacement for each member. */
const KEPT_MAX = 400;

export interface NotificationContext {
  readonly policy: Policy;
  readonly decision: Pick<StepResult, 'plan' | 'unheld' | 'cluster' | 'nodes'>;
  readonly observation: Pick<Observation, 'nowMs' | 'pause' | 'inventory'>;
}

interface Telling {
  readonly state: State;
  readonly message: Message | null;
}

/**
 * Decides which message, if any, to send in this tick.
 *
 * @param state the state after the tick's actions
 * @returns that state with a record of what was sent, and the message to send now
 */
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
  const waits = unresolvedOf(tick, state, known);
  const concerns = [...urgent, spared, left, runningAlone(tick, state), ...waits, own, ...others].filter(
    (each) => each !== null,
  );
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
  // An incident is identified by its start time. The first message takes that time from the incident's history record
  // so that the two match, although the record may start earlier or later than the first sign seen here.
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
  // If a page already names a safety rule block, that block is recorded as reported, so that it causes no message of
  // its own later.
  const block = NAMING_A_BLOCK.includes(topic) ? mainBlock(blocks, state) : undefined;
  const named = block === undefined ? [] : [keyOfBlock(block)];
  const paged = [PAGED, ...named, ...(concern?.pageCovers ?? []), ...[concern?.news ?? []].flat()];
  const topics = added(known.topics, [key, ...covers, ...(moment === 'person' ? paged : [])]);
  // Lost sessions show that there was an outage, even if it fell between two ticks.
  const unseen = concern?.news === 'loss' && known.outageSinceMs === undefined && { outageSinceMs: nowMs };
  const sent = { sinceMs, atMs: nowMs, ...unseen, ...(moment === 'person' && { pagedAtMs: nowMs }) };
  return { state: { ...state, told: { ...told, ...sent, topics, victims } }, message };
};

/** The concerns about problems that do not end by themselves, although requests may be served. */
const unresolvedOf = (
  tick: NotificationContext,
  state: State,
  told: NotificationState,
): readonly (Concern | null)[] => {
  const { nowMs } = tick.observation;
  return [
    crashLoopConcern(state, nowMs),
    leftDownConcern(state, told, blocksOf(tick.decision.plan)),
    slowStartConcern(state, lacksMembers(tick)),
    unreadConcern(state, told, nowMs),
    idleConcern(state, told, nowMs, SHORT_MS),
  ];
};

const lacksMembers = ({ observation: { inventory }, decision }: NotificationContext): boolean =>
  inventory.ok && decision.cluster.core.length < inventory.value.desired;

const NAMING_A_BLOCK: readonly Message['topic'][] = ['lost', 'member', 'users', 'launch', 'held'];

/**
 * Clears the outage and the pending session loss when an incident closes, so that they do not start the next incident's
 * messages.
 */
const afterClosing = (state: State): State => {
  const { summary, incident } = state;
  const without = <T extends object, K extends keyof T>(from: T, key: K): Omit<T, K> => {
    const { [key]: _, ...rest } = from;
    return rest;
  };
  return {
    ...state,
    ...(summary && { summary: without(without(summary, 'outage'), 'pendingOutage') }),
    ...(incident?.loss && { incident: { ...incident, loss: without(incident.loss, 'isPending') } }),
  };
};

const isRecovered = (tick: NotificationContext, state: State, told: NotificationState): boolean => {
  const { observation } = tick;
  if ((state.summary?.impacts ?? []).length > 0) return false;
  if (isScaledToZero(observation)) return true;
  if (awaitedReads(state, told, observation.nowMs).length > 0) return false;
  const { usersFail, symptomsSinceMs } = activeGroupState(state);
  const isServed = usersFail === undefined || (usersFail ?? symptomsSinceMs) === null;
  // After a failed launch was reported, the fleet counts as recovered only when it has all its members. An instance
  // that is merely booting may fail as well.
  return isServed && isMended(tick, state) && !(lacksMembers(tick) && told.topics.includes('launch'));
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

/**
 * The topics that describe an outage or its aftermath, and so share the outage's single page. A concern with any other
 * topic can send its own page once the outage is over.
 */
const ABOUT_OUTAGES: readonly Message['topic'][] = ['lost', 'held', 'member', 'users', 'network', 'left', 'backups'];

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

/**
 * The topics that get no repeated reminders. A missing member, or memory that will be full in hours, is no reason to
 * wake an operator twice.
 */
export const TOLD_ONCE: readonly Message['topic'][] = [
  'short',
  'memory',
  'release',
  'left',
  'sessions',
  'rollback',
  'departure',
  'discovery',
  'idle',
  'unread',
  'down',
  'grace',
];

/** The plan and state that messages describe. In shadow mode, that is what Quorate would have done in act mode. */
const plannedBy = ({ decision: { plan, unheld } }: NotificationContext, state: State): PlanAndState =>
  unheld ?? { plan, state };

interface Lasted extends Pick<NotificationState, 'sinceMs'> {
  readonly heldForMs: number;
}

const concernOf = (tick: NotificationContext, state: State, { heldForMs, sinceMs }: Lasted): Concern | null => {
  const { decision } = tick;
  const planned = plannedBy(tick, state);
  // While the cluster's condition is uncertain, only impacts and the actions in progress are reported.
  if (UNCERTAIN_CONDITIONS.includes(decision.cluster.condition)) return underWay(state, false);
  // In shadow mode, an action is reported only if a second tick plans it too. That takes the place of the final check,
  // which shadow mode does not run.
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

/**
 * The concern that Quorate has left remediation to Auto Scaling. It is reported once, in addition to any other concern.
 */
const leftToAutoScaling = ({ still }: State): Concern | null =>
  still !== null && isLeftToAutoScaling(still) ? { topic: 'left', key: 'left', needsPerson: true } : null;

/** The concern about new members that have missed the cluster. It pages if one has served users, who were logged out. */
const runningAlone = ({ decision }: NotificationContext, state: State): Concern | null => {
  const victims = decision.nodes.flatMap(({ instanceId, isAlone }) => (isAlone ? [instanceId] : []));
  const needsPerson = hasLoneMemberServed(state);
  const key = needsPerson ? 'discovery page' : 'discovery';
  return victims.length === 0 ? null : { topic: 'discovery', key, covers: ['discovery'], needsPerson, victims };
};

const partlyServed = (state: State): Concern | null =>
  isPartlyServed(activeGroupState(state)) ? { topic: 'short', key: 'partly served', needsPerson: true } : null;

/**
 * The concern about members whose memory is filling. If most members are affected, the cause is taken to be the
 * application's release, which only people can fix, so the message needs an operator.
 */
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
  // Without quorum, the blocks on the failover are what matters. If there are any, blocks on single members are left
  // out unless they protect data.
  const ofFleet = isLost ? lasting.filter(({ instanceId }) => instanceId === null) : [];
  const holds = ofFleet.length > 0 ? lasting.filter((each) => ofFleet.includes(each) || protectsData(each)) : lasting;
  const [first] = holds;
  if (first === undefined) return null;
  // A block needs an operator only if users or data are affected. A member that no other member lists does not affect
  // users. It pages after its grace (left-down.ts).
  const needsPerson =
    isLost ||
    protectsData(first) ||
    // After a traffic switch, only an operator can fail back.
    first.rail === 'I10' ||
    // The member may have crashed, and nobody but an operator will bring it back.
    isStopUnclear(hostOf(state, first.instanceId ?? '')) ||
    nodes.some(({ condition, isLeftToPeople = false }) => isLeftToPeople || HURTS.includes(condition));
  // A block that certainly needs an operator is reported sooner. Without quorum that is certain only if the failover
  // needs approval, because an automatic failover may just be waiting until the standby group can be read.
  const isSure = isLost ? policy.failover === 'tell' && ofFleet.length > 0 : needsPerson;
  if (heldForMs < (isSure ? HELD_MS : SOON_MS)) return null;
  if (isLost) return { ...lostQuorum(state), holds };
  return { topic: 'held', key: keyOfBlock(first), needsPerson, holds };
};

/**
 * The concern about blocks that protect data (last copy, I13; remedy check, I14) while quorum is lost. They get a
 * message of their own, because the page about the lost quorum may have been sent before they applied.
 */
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
    .filter((each) => !followsGracefulStop(each))
    // The eviction of a `Ghost` whose instance was draining is not reported. A host may shut down before its peers have
    // dropped its member, and fencing its address is then part of an ordinary departure.
    .filter(
      ({ instanceId, condition }) => condition !== 'Ghost' || state.summary?.draining?.includes(instanceId) !== true,
    )
    .map(({ instanceId }) => instanceId);
  if (victims.length > 0) return { topic: 'eviction', key: 'eviction', needsPerson: false, victims };
  // A restart uses the key `eviction`, because the message about an eviction has already announced the restart that
  // follows it.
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

/**
 * Whether the fleet has fully recovered and no member is `Severed`. A network cut between two members is no reason to
 * replace either, but it still makes requests fail.
 */
const isMended = ({ decision }: NotificationContext, state: State): boolean =>
  isFullyRecovered(decision, state) && decision.nodes.every(({ condition }) => condition !== 'Severed');

/**
 * The concern about a problem that Quorate cannot remediate: requests fail with no member identified as the cause, or a
 * member stays missing.
 */
const unmended = (tick: NotificationContext, state: State, sinceMs: number): Concern | null => {
  const { clusterSinceMs } = activeGroupState(state);
  if (requestsFailingSince(activeGroupState(state)) !== null) {
    return { topic: 'users', key: 'users', needsPerson: true };
  }
  // The wait is measured from the later of the incident's start and the start of the cluster's condition. So a member
  // that is briefly unresponsive is not reported as missing, even if the cluster has been in that condition for a long
  // time.
  const isShort =
    !isMended(tick, state) &&
    (awaitedIdleMembers(state).length === 0 || lacksMembers(tick)) &&
    tick.decision.cluster.condition !== 'Quorate' &&
    tick.observation.nowMs - Math.max(sinceMs, clusterSinceMs) >= SHORT_MS;
  return isShort ? { topic: 'short', key: 'short', needsPerson: true } : null;
};
