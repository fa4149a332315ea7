/**
 * Decides which of the fleet's problems (problems.ts) are news, and sends one message for them. The state records what
 * was sent, so that no later invocation repeats it. If Quorate itself is not running, CloudWatch alarms report that.
 */

import type { OperatorCommand, Pause } from '../model/observed/commands.ts';
import { awaitsDecision, quarantinesOf, withQuarantines } from '../model/quarantines.ts';
import type { State } from '../model/state.ts';
import type { Incident, NotificationState } from '../model/stored/history.ts';
import { listActions, tellOfActions } from './action-news.ts';
import { impactOf } from './impact.ts';
import type { Message } from './message.ts';
import { doMostRequestsFail, GAP_MS, haveMostFailedLately, isOngoing, MOST_FAIL } from './outage.ts';
import { type Level, type Problem, rankOf, type Situation, situationOf } from './problem.ts';
import { problemsOf } from './problems.ts';
import { healthOf } from './recovery.ts';
import { remind } from './reminders.ts';
import { withReported } from './reported-members.ts';
import { ALERT_TIMES } from './times.ts';

/** The most topics and members that are remembered: the largest group, and a replacement for each member. */
const KEPT_MAX = 400;

interface Telling {
  readonly state: State;
  readonly message: Message | null;
}

/**
 * @param state the state after the tick's actions
 * @returns that state with a record of what was sent, and the message to send now
 */
export const tellPeople = (state: State, pause: Pause | null, commands: readonly OperatorCommand[] = []): Telling => {
  const sent = tellOfIncident(situationOf(withTimers(situationOf(state, pause)), pause));
  const ofIncident = { ...sent, state: withMostFail(situationOf(sent.state, pause)) };
  if (ofIncident.message !== null) return ofIncident;
  const told = tellOfActions(situationOf(ofIncident.state, pause), commands);
  if (told.message !== null) return told;
  const situation = situationOf(told.state, pause);
  const { reminders, due } = remind(situation);
  const { reminders: _, ...others } = told.state;
  const next = Object.keys(reminders).length === 0 ? others : { ...others, reminders };
  return {
    state: next,
    message: due ? messageOf({ ...situation, state: next }, 'advice', [due], situation.nowMs) : null,
  };
};

const withTimers = ({ state, summary: { holds = [], outage }, told, nowMs }: Situation): State => ({
  ...state,
  told: {
    ...told,
    heldSinceMs: holds.length > 0 ? (told.heldSinceMs ?? nowMs) : null,
    wellSinceMs: state.incident?.quietSinceMs ?? null,
    ...(outage && { outageSinceMs: outage.sinceMs }),
  },
});

/** The longest time that the probes take to confirm that most requests fail. */
const CONFIRMED_WITHIN_MS = 15_000;

/** A page also stands for a failure of most requests that had begun by then, until that failure is over. */
const withMostFail = ({ state, summary: { outage }, told, nowMs }: Situation): State => {
  const others = told.topics.filter((key) => key !== MOST_FAIL);
  const wasTold = others.length < told.topics.length;
  const isJustPaged = nowMs - (told.pagedAtMs ?? -Infinity) < CONFIRMED_WITHIN_MS;
  const isTold = (isJustPaged && doMostRequestsFail(outage, nowMs)) || (wasTold && haveMostFailedLately(outage, nowMs));
  return isTold === wasTold ? state : { ...state, told: { ...told, topics: isTold ? [...others, MOST_FAIL] : others } };
};

/** The keys of the problems that belong to an outage. */
const OUTAGE_KEYS: readonly string[] = [
  'no quorum',
  'lost',
  'decision',
  'stalled',
  'failover',
  'unrouted',
  'unrouted page',
  'users',
  MOST_FAIL,
];

/** Once an outage is over, its problems are news again, even if the fleet has not recovered in between. */
const withoutPastOutage = (situation: Situation, problems: readonly Problem[]): Situation => {
  const { state, pause, summary, told, nowMs } = situation;
  if (nowMs - (summary.outage?.seenAtMs ?? -Infinity) < GAP_MS || impactOf(summary, 'blind')) return situation;
  const standing = problems.flatMap(({ keys }) => keys);
  const topics = told.topics.filter((key) => !OUTAGE_KEYS.includes(key) || standing.includes(key));
  return situationOf({ ...state, told: { ...told, topics } }, pause);
};

const tellOfIncident = (before: Situation): Telling => {
  const problems = problemsOf(before);
  const situation = withoutPastOutage(before, problems);
  const { state, summary, told, nowMs } = situation;
  const due = problems.filter(({ level }) => rankOf(level) >= rankOf('notice'));
  const news = due.filter(({ keys }) => keys.some((key) => !told.topics.includes(key)));
  if (news.length > 0) return send(situation, news.some((each) => pages(situation, each)) ? 'person' : 'begun', news);
  const repeated = due.filter(({ level, isRepeated }) => level === 'page' && isRepeated);
  // A notice wakes nobody, so it does not put the reminder off.
  const isRemindDue = nowMs - (told.pagedAtMs ?? told.atMs ?? nowMs) >= ALERT_TIMES.repeatPageMs;
  if (repeated.length > 0 && isRemindDue) return send(situation, 'reminder', repeated);
  if (healthOf(situation, problems) !== 'recovered' || told.heldSinceMs !== null) return { state, message: null };
  const { told: _, ...untold } = state;
  // Trouble that ends before its first message needs no closing message.
  if (told.atMs === null) return { state: untold, message: null };
  const wellSinceMs = state.incident === undefined ? 0 : (state.incident.quietSinceMs ?? nowMs);
  const isOver =
    nowMs - wellSinceMs >= ALERT_TIMES.closingMs &&
    !(summary.outage && isOngoing(summary.outage, nowMs - ALERT_TIMES.closingMs));
  if (!isOver) return { state, message: null };
  const { state: closed, done } = listActions(afterClosing(untold));
  return { state: closed, message: { ...messageOf(situation, 'over', [], told.sinceMs), done } };
};

/** News pages if it raises the episode's level, is worse news, or has outlasted the outage that has paged. */
const pages = ({ state, summary, told, nowMs }: Situation, { level, isWorse, keys }: Problem): boolean => {
  const isInOutage =
    nowMs - (summary.outage?.seenAtMs ?? -Infinity) < GAP_MS ||
    (['quorum', 'unrouted'] as const).some((kind) => impactOf(summary, kind) !== undefined);
  return (
    rankOf(level) >= rankOf('page') &&
    (rankOf(level) > rankOf(state.incident?.episodes?.at(-1)?.level) ||
      (isWorse === true && !told.topics.includes(keys[0] ?? '')) ||
      !isInOutage)
  );
};

const send = (situation: Situation, moment: Message['moment'], problems: readonly Problem[]): Telling => {
  const { state, told, nowMs } = situation;
  const added = (known: readonly string[], more: readonly string[]): readonly string[] =>
    [...new Set([...known, ...more])].slice(-KEPT_MAX);
  // The first problem's keys come last, because `status` leads with the problem that was reported last.
  const keys = problems.toReversed().flatMap((each) => each.keys);
  const sent: NotificationState = {
    ...told,
    // An incident is identified by its start time.
    sinceMs: told.atMs === null ? (state.incident?.sinceMs ?? told.sinceMs) : told.sinceMs,
    atMs: nowMs,
    ...(moment !== 'begun' && { pagedAtMs: nowMs }),
    ...(moment === 'person' && { pages: (told.pages ?? 0) + 1 }),
    topics: added(told.topics, moment === 'person' ? ['paged', ...keys] : keys),
    victims: added(
      told.victims,
      problems.flatMap(({ victims = [] }) => victims),
    ),
  };
  const level = moment === 'begun' ? 'notice' : (problems[0]?.level ?? 'page');
  const incident = state.incident && withReported(raisedTo(state.incident, level), situation, problemsOf(situation));
  const next = { ...state, told: sent, ...(incident && { incident }) };
  return { state: next, message: messageOf({ ...situation, state: next }, moment, problems, sent.sinceMs) };
};

const raisedTo = (incident: Incident, level: Level): Incident => {
  const { episodes = [] } = incident;
  const last = episodes.at(-1);
  return last === undefined || rankOf(last.level) >= rankOf(level)
    ? incident
    : { ...incident, episodes: [...episodes.slice(0, -1), { ...last, level }] };
};

const messageOf = (
  { state, pause }: Situation,
  moment: Message['moment'],
  problems: readonly Problem[],
  sinceMs: number,
): Message => ({ moment, topic: problems[0]?.topic ?? 'over', problems, sinceMs, state, pause });

/** Clears the outage, the pending session loss and the quarantines' page, so that they do not start the next episode's messages. */
const afterClosing = (state: State): State => {
  const { summary, incident } = state;
  const without = <T extends object, K extends keyof T>(from: T, key: K): Omit<T, K> => {
    const { [key]: _, ...rest } = from;
    return rest;
  };
  const told = quarantinesOf(state).map((each) => (awaitsDecision(each) ? { ...each, isTold: true as const } : each));
  return {
    ...withQuarantines(state, told),
    ...(summary && { summary: without(summary, 'outage') }),
    ...(incident?.loss && { incident: { ...incident, loss: without(incident.loss, 'isPending') } }),
  };
};
