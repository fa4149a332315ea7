/** The states that can wait for an operator, and are easy to miss. They belong to no incident, and page nobody. */

import { awaitsDecision, quarantinesOf } from '../model/quarantines.ts';
import type { StoredBlock } from '../model/stored/history.ts';
import { ruleOf } from '../safety/names.ts';
import { impactOf } from './impact.ts';
import type { Problem, Section, Situation } from './problem.ts';
import { repeatedExitsOf } from './repeated-exits.ts';
import { repeatedlySilentMembers } from './repeated-silences.ts';
import { ALERT_TIMES } from './times.ts';

interface Reminder {
  readonly topic: string;
  readonly section?: Section;
  readonly applies: (situation: Situation) => boolean;
  /** The time until its first message; `null`: none is due for now. */
  readonly firstMs: (situation: Situation) => number | null;
  /** The interval of the further messages, if it is not the usual one. */
  readonly everyMs?: number;
  /** For a state that comes and goes: the least time between two messages, even if it has ended in between. */
  readonly apartMs?: number;
}

/** The interval of a message that is sent once. The state cannot store `Infinity`. */
export const NO_REPEAT_MS = 365 * 86_400_000;

/** A limit of 0 has no end. It is a choice, and no news. */
export const spentLimitOf = ({ summary }: Situation): StoredBlock | undefined =>
  summary.disarmedBy?.find((block) => ruleOf(block).isLimit === true && block.untilMs !== null);

const REMINDERS: readonly Reminder[] = [
  {
    // If a batch then endangers data, the departure of its members pages.
    topic: 'batches',
    section: 'large-refresh-batches',
    applies: ({ summary }) => summary.refresh?.batch?.isUnsafe === true,
    firstMs: () => 0,
  },
  {
    topic: 'paused',
    applies: ({ pause, nowMs }) => pause !== null && nowMs < (pause.untilMs ?? Infinity),
    // A pause that expires cannot be forgotten, and in shadow mode a pause prevents nothing.
    firstMs: ({ pause, summary }) =>
      summary.mode === 'act' && pause?.untilMs === null ? ALERT_TIMES.firstReminderMs.paused : null,
  },
  {
    topic: 'retained',
    // While traffic does not reach the active group, the old group may be serving it.
    applies: ({ state: { retained }, summary }) =>
      retained !== undefined && retained.retiring === undefined && impactOf(summary, 'unrouted') === undefined,
    firstMs: () => ALERT_TIMES.firstReminderMs.retained,
  },
  {
    topic: 'quarantine',
    section: 'quarantine',
    applies: ({ state }) => quarantinesOf(state).some(awaitsDecision),
    firstMs: () => ALERT_TIMES.quarantineReminderMs,
    everyMs: ALERT_TIMES.quarantineReminderMs,
  },
  {
    // Each message of an incident mentions a suspension too, so this is for one that outlasts those messages.
    topic: 'suspended',
    applies: ({ state: { still } }) => still !== null && still.processes.length > 0,
    firstMs: () => ALERT_TIMES.firstReminderMs.suspended,
  },
  {
    // That doubt is normal for some minutes of a blue/green deployment, but one that is left half done leaves the fleet
    // unprotected.
    topic: 'deployment',
    applies: ({ state: { following } }) => (following?.doubt ?? null) !== null,
    firstMs: () => ALERT_TIMES.firstReminderMs.deployment,
  },
  {
    // The limit is spent with a kill, whose incident has messages of its own in the first moments.
    topic: 'limit',
    section: 'rate-limit-is-spent',
    applies: (situation) => spentLimitOf(situation) !== undefined,
    firstMs: () => ALERT_TIMES.firstReminderMs.limit,
    everyMs: NO_REPEAT_MS,
  },
  {
    topic: 'silences',
    section: 'repeated-silences',
    applies: ({ state, nowMs }) => repeatedlySilentMembers(state, nowMs).length > 0,
    firstMs: ({ told }) => (told.atMs === null ? 0 : null),
    apartMs: ALERT_TIMES.repeatReminderMs,
  },
  {
    topic: 'exits',
    section: 'repeated-exits',
    applies: ({ state }) => repeatedExitsOf(state).length > 0,
    firstMs: ({ told }) => (told.atMs === null ? 0 : null),
    apartMs: ALERT_TIMES.exitsWindowMs,
  },
];

const problemOf = ({ topic, section = 'reminders' }: Reminder): Problem => ({
  section,
  topic,
  level: 'advice',
  keys: [],
});

export const reminderIntervalOf = (topic: string): number => {
  const { apartMs, everyMs } = REMINDERS.find((each) => each.topic === topic) ?? {};
  return apartMs ?? everyMs ?? ALERT_TIMES.repeatReminderMs;
};

export const remindersOf = (situation: Situation): readonly Problem[] =>
  REMINDERS.filter(({ applies }) => applies(situation)).map(problemOf);

/** @returns the next due times by topic, and at most one reminder to send now */
export const remind = (
  situation: Situation,
): { readonly reminders: Record<string, number>; readonly due?: Problem } => {
  const { nowMs, state } = situation;
  const standing = REMINDERS.flatMap((reminder) => {
    const known = state.reminders?.[reminder.topic];
    const firstMs = reminder.applies(situation) ? reminder.firstMs(situation) : null;
    if (firstMs !== null) return [{ reminder, dueAtMs: known ?? nowMs + firstMs }];
    return reminder.apartMs !== undefined && nowMs < (known ?? 0) ? [{ reminder, dueAtMs: known ?? 0 }] : [];
  });
  const due = standing.find(({ dueAtMs }) => nowMs >= dueAtMs);
  const times = standing.map(
    (each) =>
      [each.reminder.topic, each === due ? nowMs + reminderIntervalOf(each.reminder.topic) : each.dueAtMs] as const,
  );
  return { reminders: Object.fromEntries(times), ...(due && { due: problemOf(due.reminder) }) };
};
