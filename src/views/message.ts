/**
 * Lays out a notification (core/alerting/notifications.ts) from the fleet's briefing. It is short, because it is usually
 * read on a phone, and each command is on a separate line, so that it can be pasted.
 */

import type { Advice } from '../controller/ports.ts';
import { isRehearsal } from '../core/alerting/incident.ts';
import type { ListedActions, Message } from '../core/alerting/message.ts';
import { situationOf } from '../core/alerting/problem.ts';
import { problemsOf } from '../core/alerting/problems.ts';
import { NO_REPEAT_MS, reminderIntervalOf } from '../core/alerting/reminders.ts';
import { ALERT_TIMES } from '../core/alerting/times.ts';
import type { State } from '../core/model/state.ts';
import type { OutsideExit } from '../core/model/stored/history.ts';
import { keptSuspended } from '../core/remediation/reversible/protection.ts';
import { seconds } from '../core/seconds.ts';
import { quorateCommand } from '../core/shell.ts';
import { describeDataClaim, describeUsers } from '../text/claims.ts';
import { oldGroupSentences } from '../text/old-group.ts';
import { printable } from '../text/printable.ts';
import { type Subject, subjectFromData } from '../text/subjects.ts';
import { accountOf } from './briefing/actions.ts';
import { type Briefing, briefingOf, type DescribedProblem, describeProblem } from './briefing/briefing.ts';
import { closingOf } from './briefing/closing.ts';
import { exitLines } from './briefing/exits.ts';
import type { Step } from './briefing/row.ts';
import { commandOf } from './briefing/steps.ts';

export interface RenderedMessage {
  /** Amazon SNS requires ASCII and fewer than 100 characters. */
  readonly subject: string;
  /** Newline-separated lines. */
  readonly text: string;
  /** The URL of the runbook's section for this message. Absent without `deploy.runbookUrl`. */
  readonly link?: string;
  /** The fields of which the text is made. */
  readonly briefing?: Briefing & { readonly done?: ListedActions; readonly exits?: readonly OutsideExit[] };
}

const SUBJECT_MAX = 99;
/** The most characters in a line of prose, which wraps to three lines on a phone in landscape orientation. */
const LINE_MAX = 260;
/** Where the runbook is in a team's folder. */
const RUNBOOK = 'node_modules/quorate/docs/runbook.md';

/** @param flags the CLI flags that select this fleet */
export const writeMessage = (
  { fleet }: { readonly fleet: string },
  message: Message,
  flags: string,
  runbookUrl?: string,
): RenderedMessage => {
  const { moment, state, pause, done, restart } = message;
  const label =
    state.incident !== undefined && isRehearsal(state.incident, state.summary?.suspects) ? ' (rehearsal)' : '';
  const subjectOf = (title: Subject): Subject =>
    `${fleet}${SUBJECT_SUFFIXES[moment]}: ${title}${state.summary?.mode === 'shadow' ? ' (shadow mode)' : label}`;
  const incident = moment === 'advice' ? undefined : state.incident;
  const exits = incident?.exits && { exits: incident.exits };
  if (moment === 'over') {
    const { title, lines, report, briefing } = closingOf(message);
    const more = [
      ...oldGroupLines(state),
      ...suspensionLines(state),
      ...stepLines(briefing.step, flags),
      'Report:',
      quorateCommand(report, flags),
    ];
    return {
      ...renderMessage(subjectOf(title), [...lines, ...more]),
      briefing: { ...briefing, ...(done && { done }), ...exits },
    };
  }
  if (done !== undefined || restart !== undefined) {
    const { title, lines } = accountOf(message);
    const briefing = { ...briefingOf(state, pause), ...(done && { done }) };
    const users = describeUsers(briefing.users);
    const more = [
      ...(users ? [`Users: ${users}.`] : []),
      ...(briefing.step && briefing.problem ? [`Still: ${briefing.problem.title}.`] : []),
      ...(restart?.stage === 'stopped' && briefing.step === null ? [] : stepLines(briefing.step, flags)),
      ...moreLines(done ? 'history' : 'status', flags),
    ];
    return { ...renderMessage(`${fleet}: ${title}`, [...lines, ...more]), briefing };
  }
  const { briefing, titles, also } = newsOf(message);
  const subjects = titles.map(subjectOf);
  const subject = subjects.find(({ length }) => length <= SUBJECT_MAX) ?? subjectOf(titles[1]);
  const { problem, step, refresh, ifNobodyActs } = briefing;
  const link = `${runbookUrl ?? RUNBOOK}#${problem?.section}`;
  const advice = [
    ...stepLines(step, flags),
    ...(ifNobodyActs === undefined ? [] : [`If nobody acts: ${ifNobodyActs}.`]),
  ];
  // A page begins with its step, because a phone shows only the first lines.
  const isPage = moment === 'person' || moment === 'reminder';
  const lines = [
    ...(isPage ? advice : []),
    ...proseOf(briefing, also).map((line) => printable(line, LINE_MAX)),
    ...exitLines(incident),
    ...(moment === 'advice' ? [] : oldGroupLines(state)),
    ...(message.topic === 'suspended' ? [] : suspensionLines(state)),
    ...(isPage ? [] : advice),
    ...(refresh === undefined ? [] : [`Refresh: ${refresh.text}.`, commandOf(refresh, flags)]),
    `Next: ${describeNextMessage(message)}.`,
    ...(step === null ? moreLines('status', flags) : [`Runbook: ${link}`]),
  ];
  return {
    ...renderMessage(subject, lines),
    briefing: { ...briefing, ...exits },
    ...(runbookUrl !== undefined && { link }),
  };
};

/**
 * A message leads with the problem that `status` leads with, if that needs an operator. Otherwise it leads with its own
 * news. The subject adds lost sessions, or an operation that has begun.
 */
const newsOf = ({ moment, state, pause, problems }: Message): News => {
  const standing = briefingOf(state, pause);
  const isUrgent = moment !== 'advice' && (moment !== 'begun' || standing.problem?.level === 'page');
  const briefing = isUrgent ? standing : briefingOf(state, pause, problems[0]);
  const others = problems
    .filter(({ section }) => section !== briefing.problem?.section)
    .map((each) => describeProblem(situationOf(state, pause), each));
  const isInBody = ({ section }: DescribedProblem): boolean =>
    section === 'sessions-lost' || section === 'progress-messages';
  const added =
    others.find(({ section }) => section === 'sessions-lost') ?? (moment === 'begun' ? others[0] : undefined);
  const { title = '' } = briefing.problem ?? {};
  // The rows' titles are subjects already, and have their phrase before any colon.
  const withAdded = (each: string): Subject => subjectFromData([each, added?.title ?? []].flat().join('; '));
  const titles = [withAdded(title), withAdded(title.replace(/: .*/, ''))] as const;
  return { briefing, titles, also: others.filter((each) => !isInBody(each)) };
};

interface News {
  readonly briefing: Briefing;
  /** The second leaves out the detail, for a subject that would be cut off. */
  readonly titles: readonly [Subject, Subject];
  readonly also: readonly DescribedProblem[];
}

const proseOf = (
  { problem, users, data, activity }: Briefing,
  also: readonly DescribedProblem[],
): readonly string[] => {
  const { why = [], risk } = problem ?? {};
  const more = why.length > 2 ? ` (and ${why.length - 2} more)` : '';
  const sessions = data === null || (data.state === 'unchecked' && risk !== undefined) ? risk : describeDataClaim(data);
  return [
    `Users: ${describeUsers(users) ?? 'no check shows a failing request'}.`,
    ...(sessions === undefined ? [] : [`Sessions: ${sessions}.`]),
    ...why.slice(0, 2).map((each, at) => `Why: ${each}${at === 1 ? more : ''}.`),
    ...(also.length === 0 ? [] : [`Also: ${also.map(({ title }) => title).join('; ')}.`]),
    `Quorate: ${activity.text}.`,
  ];
};

const stepLines = (step: Step | null, flags: string): readonly string[] =>
  step === null
    ? ['You: nothing to do.']
    : [
        `You: ${step.text}.`,
        commandOf(step, flags),
        ...(step.option === undefined ? [] : [`Or, ${step.option.text}:`, commandOf(step.option, flags)]),
      ];

const moreLines = (command: string, flags: string): readonly string[] => ['More:', quorateCommand(command, flags)];

const describeNextMessage = ({ moment, topic, state, pause }: Message): string => {
  if (moment === 'advice' && reminderIntervalOf(topic) === NO_REPEAT_MS) return 'no further message about this';
  if (moment === 'advice') return `a reminder every ${seconds(reminderIntervalOf(topic))} while this lasts`;
  const isRepeated = problemsOf(situationOf(state, pause)).some((each) => each.level === 'page' && each.isRepeated);
  return `a message when it is over${isRepeated ? `, and a reminder every ${seconds(ALERT_TIMES.repeatPageMs)}` : ''}`;
};

const oldGroupLines = (state: State): readonly string[] => {
  const [why, cost] = oldGroupSentences(state);
  return why === undefined ? [] : [`Old group: ${why}.`, `Cost: ${cost}.`];
};

const suspensionLines = (state: State): readonly string[] => {
  const processes = keptSuspended(state).join(' and ');
  return processes === '' ? [] : [`Auto Scaling: ${processes} stay suspended, so it replaces no instance by itself.`];
};

const renderMessage = (subject: Subject, lines: readonly string[]): RenderedMessage => ({
  subject: printable(subject, SUBJECT_MAX).replaceAll(/[^ -~]/g, '?'),
  text: lines.map((line) => printable(line)).join('\n'),
});

export const writeAdvice = ({ subject, lines, command }: Advice, flags: string): RenderedMessage =>
  renderMessage(subject, [...lines, ...moreLines(command, flags)]);

/** @param by who requested the test */
export const writeTest = (fleet: string, by: string, flags: string): RenderedMessage => ({
  subject: `${fleet}: this is only a test` satisfies Subject,
  text: [
    `Why: ${by} asked for it.`,
    'Users: nothing is wrong.',
    'You: nothing to do. If it has paged you, resolve it by hand.',
    'Next: messages about incidents arrive the same way.',
    ...moreLines('status', flags),
  ]
    .map((line) => printable(line))
    .join('\n'),
});

const SUBJECT_SUFFIXES: Readonly<Record<Message['moment'], string>> = {
  begun: '',
  person: ' needs you',
  reminder: ' still needs you',
  over: '',
  advice: '',
};
