/** Reminders of states that can wait for an operator and are easy to miss. They belong to no incident and page nobody. */

import type { Pause } from '../model/observed/commands.ts';
import type { State } from '../model/state.ts';
import type { Policy } from '../policy.ts';
import { impactOf } from './impact.ts';
import type { Message } from './message.ts';
import { repeatedlySilentMembers } from './repeated-silences.ts';

interface ReminderContext {
  readonly policy: Pick<Policy, 'mode'>;
  readonly observation: { readonly nowMs: number; readonly pause: Pause | null };
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

interface Reminder {
  readonly topic: Message['topic'];
  readonly firstMs: number;
  readonly everyMs: number;
  /** @param dueAtMs when it is due next, if it applied in the previous tick */
  readonly applies: (tick: ReminderContext, state: State, dueAtMs?: number) => boolean;
}

const REMINDERS: readonly Reminder[] = [
  {
    // Reminds of a `quorate pause` without an expiry, in act mode only. A pause that expires cannot be forgotten, and
    // in shadow mode a pause prevents nothing.
    topic: 'paused',
    firstMs: 30 * MINUTE_MS,
    everyMs: 4 * HOUR_MS,
    applies: ({ policy, observation }) => policy.mode === 'act' && observation.pause?.untilMs === null,
  },
  {
    topic: 'retained',
    firstMs: 15 * MINUTE_MS,
    everyMs: 4 * HOUR_MS,
    // There is no reminder while traffic does not reach the active group, because the retained old group may then be
    // serving it.
    applies: (_, { retained, summary }) =>
      retained !== undefined && retained.retiring === undefined && impactOf(summary, 'unrouted') === undefined,
  },
  {
    // Reminds that Auto Scaling's health checks are still suspended. Each message of an incident mentions that too, so
    // this is for a suspension that outlasts those messages.
    topic: 'suspended',
    firstMs: HOUR_MS,
    everyMs: 4 * HOUR_MS,
    applies: (_, { still }) => still !== null && still.processes.length > 0,
  },
  {
    // Reminds that it is unclear which group receives the traffic. That is normal for some minutes of every blue/green
    // deployment, but one that is left half done leaves the fleet unprotected.
    topic: 'deployment',
    firstMs: 15 * MINUTE_MS,
    everyMs: 4 * HOUR_MS,
    applies: (_, { following }) => (following?.doubt ?? null) !== null,
  },
  {
    // It applies until it is due again, so that silences that come and go do not send it more often. It is not sent
    // during an incident, which has messages of its own.
    topic: 'silences',
    firstMs: 0,
    everyMs: 4 * HOUR_MS,
    applies: ({ observation: { nowMs } }, state, dueAtMs = 0) =>
      nowMs < dueAtMs || (repeatedlySilentMembers(state, nowMs).length > 0 && (state.told?.atMs ?? null) === null),
  },
];

/** @returns the state with the next due times, and at most one reminder to send now */
export const remind = (
  tick: ReminderContext,
  { reminders: known = {}, ...state }: State,
): { readonly state: State; readonly message: Message | null } => {
  const { nowMs, pause } = tick.observation;
  const standing = REMINDERS.filter(({ topic, applies }) => applies(tick, state, known[topic]));
  if (standing.length === 0) return { state, message: null };
  const dueAtMs = ({ topic, firstMs }: Reminder): number => known[topic] ?? nowMs + firstMs;
  const due = standing.find((each) => nowMs >= dueAtMs(each));
  const reminders = Object.fromEntries(
    standing.map((each) => [each.topic, each === due ? nowMs + each.everyMs : dueAtMs(each)]),
  );
  const about = { sinceMs: nowMs, victims: [], holds: [], state, planned: state, pause };
  return {
    state: { ...state, reminders },
    message: due === undefined ? null : { moment: 'advice', topic: due.topic, ...about },
  };
};
