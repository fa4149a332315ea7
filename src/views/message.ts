/**
 * Lays out a notification (core/alerting/notifications.ts): the user impact, the cause, what Quorate is doing, and what
 * the operator must do. A page has at most ten short lines and one command, because it is usually read on a phone.
 */

import type { Advice } from '../controller/ports.ts';
import { mainBlock } from '../core/alerting/alerts.ts';
import { isRehearsal } from '../core/alerting/incident.ts';
import type { Message } from '../core/alerting/message.ts';
import { TOLD_ONCE } from '../core/alerting/notifications.ts';
import { isForecast } from '../core/failover/forecast.ts';
import { restartOf } from '../core/model/restarts.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { keptSuspended } from '../core/remediation/reversible/protection.ts';
import { seconds } from '../core/seconds.ts';
import { quorateCommand, shell } from '../core/shell.ts';
import { isoSecond } from '../incidents/report/units.ts';
import { NAMED_MEMBERS_MAX } from '../text/affected-members.ts';
import { describeData, describeLoss, describeOutage, lossHeadline, READ_NAMES } from '../text/impact.ts';
import { printable } from '../text/printable.ts';
import { advisoryOf, describeAdvice, INVESTIGATE, RETIRE } from './advisory.ts';
import type { MessageText } from './message-parts.ts';
import { describeMemberStatus, MESSAGE_TEXTS, type MessageInput } from './message-texts.ts';
import { firstStepOf } from './runbook.ts';

export interface RenderedMessage {
  /** Amazon SNS requires ASCII and fewer than 100 characters. */
  readonly subject: string;
  /** Newline-separated lines. */
  readonly text: string;
  /** The URL of the runbook's section for this message. Absent without `deploy.runbookUrl`. */
  readonly link?: string;
}

const SUBJECT_MAX = 99;
/**
 * The most characters in one line of a message, which wraps to three lines on a phone in landscape orientation.
 * Commands and links are never truncated.
 */
const LINE_MAX = 220;

/** @param flags the CLI flags that select this fleet */
export const writeMessage = (
  input: MessageInput,
  message: Message,
  flags: string,
  runbookUrl?: string,
): RenderedMessage => {
  const { fleet, mode, incident } = input;
  const { moment, topic, holds, state } = message;
  const label = incident !== undefined && isRehearsal(incident) ? ' (rehearsal)' : '';
  const subjectOf = (title: string): string =>
    `${fleet}${SUBJECT_SUFFIXES[moment]}: ${title}${mode === 'shadow' ? ' (shadow mode)' : label}`;
  if (topic === 'over') {
    const report = [incident ?? []]
      .flat()
      .map(({ sinceMs }) => `Report: ${quorateCommand(shell`report ${isoSecond(sinceMs)}`, flags)}`);
    const lines = [...recoveryLines(input, message, flags), ...report];
    return writeAdvice({ subject: subjectOf(recoveryTitle(message)), lines, command: 'status' }, flags);
  }
  const messageText = MESSAGE_TEXTS[topic](input, message);
  const subject = subjectOf(messageText.title);
  const lines = linesOf(input, message, messageText, flags);
  const rule = topic === 'held' ? mainBlock(holds, state)?.rail.toLowerCase() : undefined;
  const link = `${runbookUrl ?? 'docs/runbook.md'}#${rule ?? messageText.section}`;
  const written = isForOperator(message)
    ? renderMessage(subject, [...lines, `Runbook: ${link}`])
    : writeAdvice({ subject, lines, command: 'status' }, flags);
  return runbookUrl === undefined ? written : { ...written, link };
};

const isForOperator = ({ moment, isFollowUp }: Message): boolean =>
  moment === 'person' || moment === 'reminder' || isFollowUp === true;

const renderMessage = (subject: string, lines: readonly string[]): RenderedMessage => ({
  subject: printable(subject, SUBJECT_MAX).replaceAll(/[^ -~]/g, '?'),
  text: lines.map((line) => printable(line)).join('\n'),
});

export const writeAdvice = ({ subject, lines, command }: Advice, flags: string): RenderedMessage =>
  renderMessage(subject, [...lines, `More: ${quorateCommand(command, flags)}`]);

/** @param by who requested the test */
export const writeTest = (fleet: string, by: string, flags: string): RenderedMessage => ({
  subject: `${fleet}: this is only a test`,
  text: [
    `Why: ${by} asked for it.`,
    'Users: nothing is wrong.',
    'You: nothing to do. If it has paged you, resolve it by hand.',
    'Next: messages about incidents arrive the same way.',
    `More: ${quorateCommand('status', flags)}`,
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

const linesOf = (input: MessageInput, message: Message, messageText: MessageText, flags: string): readonly string[] => {
  const { fleet, atMs: nowMs, mode } = input;
  const { moment, topic, state, pause } = message;
  const { why, besides, quorate, section, you: own } = messageText;
  const advisory = advisoryOf({ fleet, nowMs, state, pause, lease: null, orders: [] });
  const you = own ?? advisory.you ?? (isForOperator(message) ? INVESTIGATE : null);
  const step = firstStepOf(section);
  const needsOperator = mode === 'shadow' || moment !== 'begun' || own !== undefined || step !== undefined;
  const users = describeOutage(state.summary) ?? messageText.users;
  const more = why.length > 2 ? ` (and ${why.length - 2} more)` : '';
  const sentences = [
    `Users: ${users}${besides === undefined ? '' : `; ${besides}`}.`,
    ...why.slice(0, 2).map((each, at) => `Why: ${each}${at === 1 ? more : ''}.`),
    ...lossLines(message),
    `Quorate: ${mode === 'act' ? quorate : 'takes no action in shadow mode'}.`,
    ...(topic === 'suspended' ? [] : suspensionLines(state)),
    ...(step === undefined ? [] : [`First step: ${step}.`]),
  ];
  return [
    ...sentences.map((line) => printable(line, LINE_MAX)),
    ...(messageText.aws === undefined
      ? [`You: ${toDo(you === null ? null : describeAdvice({ you }, flags), needsOperator)}`]
      : messageText.aws.map((command, at) => `${at === 0 ? 'You' : 'Or'}: ${command}`)),
    `Next: ${describeNextMessage(mode, message)}.`,
  ];
};

/**
 * The line about lost data. A page about quorum omits it while a failover to the standby group may still restore the
 * sessions, because that states its own expected loss.
 */
const lossLines = ({ topic, state }: Message): readonly string[] => {
  const { incident, failover } = state;
  const isPreliminary = failover?.path === 'move' && isForecast(state, failover);
  const isAboutLoss = topic === 'sessions' ? failover?.copyProblem === undefined : topic === 'lost' && !isPreliminary;
  return isAboutLoss && incident?.loss !== undefined ? [`Data: ${describeLoss(incident.loss)}.`] : [];
};

const describeNextMessage = (mode: MessageInput['mode'], { moment, topic }: Message): string => {
  if (moment === 'advice') return 'a reminder every 4 h while this lasts';
  const isRepeated = mode === 'act' && !TOLD_ONCE.includes(topic) && moment !== 'begun';
  return `a message when it is over${isRepeated ? ', and a reminder every 15 min' : ''}`;
};

const suspensionLines = (state: State): readonly string[] => {
  const processes = keptSuspended(state).join(' and ');
  return processes === '' ? [] : [`Auto Scaling: ${processes} stay suspended, so it replaces no instance.`];
};

/** @param needsOperator if false, Quorate continues automatically and the command is only an alternative */
const toDo = (command: string | null, needsOperator: boolean): string => {
  if (command === null) return 'nothing to do.';
  return needsOperator ? command : `nothing to do, or ${command}`;
};

const recoveryTitle = ({ state: { incident } }: Message): string => {
  const costs = [
    ...(incident?.loss === undefined ? [] : [lossHeadline(incident.loss)]),
    ...(incident?.failoverFailure === undefined ? [] : ['a failover failed']),
  ];
  return costs.length === 0 ? 'recovered' : `recovered, but ${costs.join(' and ')}`;
};

const describeDataStatus = (state: State): string => {
  const { incident = {} } = state;
  const messageText = describeData(incident);
  return activeGroupState(state).resync === null || 'loss' in incident
    ? messageText
    : `${messageText}; the members have not confirmed that backups are in sync`;
};

/**
 * A member that an operator removes may get no successor. One that Quorate evicted always has one, although its spare
 * may have joined before the incident.
 */
const wasReplaced = (state: State, id: string, sinceMs: number): boolean =>
  Object.values(activeGroupState(state).nodes).some(({ firstSeenMs }) => firstSeenMs >= sinceMs) ||
  (state.incident?.members ?? []).some(({ instanceId, fate }) => instanceId === id && fate === 'evicted');

const OUTCOMES = {
  restarted: { one: 'was restarted', many: 'were restarted' },
  recovered: { one: 'has recovered', many: 'have recovered' },
  replaced: { one: 'was replaced by a new instance', many: 'were replaced by new instances' },
  left: { one: 'has left the cluster', many: 'have left the cluster' },
} as const;

const recoveryLines = (input: MessageInput, message: Message, flags: string): readonly string[] => {
  const { sinceMs, victims, state } = message;
  const { atMs, cluster, nodes, isScaledToZero = false } = input;
  const failure = state.incident?.failoverFailure;
  // The closing message waits until the recovery has lasted, and that wait is not part of the incident.
  const tookS = Math.round(((state.incident?.quietSinceMs ?? atMs) - sinceMs) / 1_000);
  // A loss that is noticed only afterwards has no known duration.
  const took = tookS > 0 ? ` It took ${seconds(tookS * 1_000)}.` : '';
  const check = { command: 'failover --dry-run', why: 'the next failover may fail as well' };
  const you = state.retained === undefined ? (failure === undefined ? null : check) : RETIRE;
  const left = nodes.filter(({ condition }) => condition !== 'Healthy');
  // If a failover left the old group running, its members are not reported below as replaced.
  const isOldGroupRunning = state.retained !== undefined && state.retained.sinceMs >= sinceMs;
  const outcomeOf = (id: string): (typeof OUTCOMES)[keyof typeof OUTCOMES] => {
    if (!nodes.some(({ instanceId, condition }) => instanceId === id && condition === 'Healthy'))
      return wasReplaced(state, id, sinceMs) ? OUTCOMES.replaced : OUTCOMES.left;
    return (restartOf(state, id)?.startedAtMs ?? 0) >= sinceMs ? OUTCOMES.restarted : OUTCOMES.recovered;
  };
  return [
    `${isScaledToZero ? 'The group was scaled to 0' : cluster.because}.${took}`,
    `Data: ${isScaledToZero ? 'an empty group holds no sessions' : describeDataStatus(state)}.`,
    ...(failure === undefined ? [] : [`Failover: failed and was rolled back: ${failure}.`]),
    ...[...Map.groupBy(isScaledToZero || isOldGroupRunning ? [] : victims, outcomeOf)].flatMap(([outcome, ids]) =>
      ids.length > NAMED_MEMBERS_MAX
        ? `${ids.length} members ${outcome.many}.`
        : ids.map((id) => `${id} ${outcome.one}.`),
    ),
    // Lists the members that are still not healthy, because the status stays `Degraded` until they are gone or have
    // recovered, which may take minutes.
    ...left.slice(0, NAMED_MEMBERS_MAX).map(({ instanceId }) => `Still: ${describeMemberStatus(input, instanceId)}.`),
    ...(left.length > NAMED_MEMBERS_MAX
      ? [`Still: ${left.length - NAMED_MEMBERS_MAX} more, which the status command lists.`]
      : []),
    ...(activeGroupState(state).unreadSinceMs?.['targets'] === undefined
      ? []
      : [`Not checked: ${READ_NAMES.targets}.`]),
    ...suspensionLines(state),
    `You: ${toDo(you === null ? null : describeAdvice({ you }, flags), true)}`,
  ];
};
