/** The words for one failure or action, which the page, the Markdown draft and the terminal share. */
import { askedByOf } from '../../core/alerting/action-log.ts';
import { RESTARTING } from '../../core/alerting/incident.ts';
import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import { actionName, describeReason, describeResult, requesterName, targetName } from '../../text/actions.ts';
import { span } from '../../text/span.ts';
import { CLUSTER_FAILURES } from './failures.ts';
import { actionsOn, removalAmong, TERMINATIONS } from './member-actions.ts';
import type { Failure, Timeline } from './model.ts';
import { clockTime, names, offset } from './units.ts';

/** A time as the table of events shows it: in UTC, and as an offset from the start of the incident. */
export const timeOf = (atMs: number, startMs: number): string => `${clockTime(atMs)} (${offset(atMs, startMs)})`;

const IMPACTS = new Map([
  ...CLUSTER_FAILURES,
  ['requests', 'Requests failed'],
  ['network', 'The network between members was cut'],
]);

export const failureTitle = ({ instanceIds, condition, isUnconfirmed }: Failure): string =>
  instanceIds.length > 0
    ? `${names(instanceIds)}: ${condition === 'Healthy' ? 'requested by an operator' : condition}${isUnconfirmed ? ' (unconfirmed)' : ''}`
    : (IMPACTS.get(condition) ?? `Impact: ${condition}`);

/** `after` is the time since the start of the same failure. */
type FailureTime = readonly [label: string, time: string, after?: string];

/** @param all the failures that share a table, and so its headings */
export const failureTimes = (failure: Failure, all: readonly Failure[] = [failure]): readonly FailureTime[] => {
  const { beganAtMs, detectedAtMs, evictedAtMs, servedAtMs, recoveredAtMs, outages, fate, condition } = failure;
  const step = (label: string, atMs: number | null, otherwise: string): FailureTime =>
    atMs === null ? [label, otherwise] : [label, clockTime(atMs), `after ${span(atMs - beganAtMs)}`];
  const unserved = outages === null ? 'not recorded' : outages.length === 0 ? 'no effect seen' : 'not yet';
  const removed = removalLabelOf(all);
  return [
    ['Began', clockTime(beganAtMs)],
    step('Detected', detectedAtMs, condition === 'Healthy' ? 'no fault' : 'not recorded'),
    fate === 'taken' ? [removed, 'not by Quorate'] : step(removed, evictedAtMs, 'no'),
    // For how long requests failed is the incident's figure, which a time since the start would seem to contradict.
    ['Requests served again', servedAtMs === null ? unserved : clockTime(servedAtMs)],
    step('Healthy again', recoveredAtMs, 'not yet'),
  ];
};

const removalLabelOf = (failures: readonly Failure[]): string => {
  if (failures.every(({ fate }) => fate !== 'quarantined')) return 'Evicted';
  return failures.some(({ fate }) => fate === 'evicted') ? 'Evicted or quarantined' : 'Quarantined';
};

/** What happened to the members of a failure. */
export const memberSentence = (failure: Failure, timeline: Timeline): string => {
  const { incident, members, moments } = timeline;
  const { instanceIds, condition, because, fate, restart, beganAtMs, detectedAtMs, evictedAtMs } = failure;
  const [id = ''] = instanceIds;
  const { askedBy, dueAtMs, sinceMs } = incident?.members.find(({ instanceId }) => instanceId === id) ?? {};
  const at = (atMs: number | null): string => (atMs === null ? '' : ` at ${timeOf(atMs, incident?.sinceMs ?? 0)}`);
  const it = instanceIds.length === 1 ? 'it' : 'them';
  // The stored entry describes a member's first failure.
  const isStored = beganAtMs <= Math.max(sinceMs ?? 0, incident?.sinceMs ?? 0);
  const actions = actionsOn(timeline, id, { fromMs: beganAtMs, toMs: Infinity });
  const removal = removalAmong(actions.filter(({ atMs }) => atMs <= (failure.recoveredAtMs ?? Infinity)));
  const doubtful = actions.find(
    ({ result, atMs }) => result === 'unknown' && atMs <= (failure.recoveredAtMs ?? evictedAtMs ?? Infinity),
  );
  const action = removal ?? actions[0];
  const requester = action ? askedByOf(action).askedBy : isStored && askedBy;
  const requested = requester ? `, as requested by ${requester}` : '';
  const state = ['Healthy', RESTARTING].includes(condition)
    ? `was ${condition}${at(beganAtMs)}`
    : detectedAtMs === null
      ? `failed${at(beganAtMs)} and became ${condition}`
      : `${failure.isUnconfirmed ? 'appeared' : 'became'} ${condition}${at(detectedAtMs)}`;
  const doubt = failure.isUnconfirmed
    ? ' This is unconfirmed: the probers may only have been unable to read the cluster.'
    : '';
  const began = `${names(instanceIds)} ${state}: ${because}.${doubt}`;
  if (fate === 'recovered' && restart === 'rejoined')
    return `${began} Quorate restarted ${it} on the same host${requested}.`;
  const seenUntilMs = members.find(({ instanceId }) => instanceId === id)?.statuses.at(-1)?.toMs ?? Infinity;
  const lastSeen = seenUntilMs < (moments.at(-1)?.fromMs ?? 0) ? `last seen${at(seenUntilMs)}` : 'the recording ends';
  const outcome = new Map([
    ['evicted', `Quorate ${describeRemoval(removal, it)}${at(evictedAtMs)}${requested}.`],
    ['quarantined', `Quorate quarantined ${it}${at(evictedAtMs)}, which ends no process and destroys no entry.`],
    [
      'recovered',
      failure.recoveredAtMs === null
        ? 'Answered again, but the fleet had not recovered when the recording ended.'
        : `Recovered${restart === null && condition !== RESTARTING && isUntouched(failure, actions) ? ' without action' : ''}${at(failure.recoveredAtMs)}.`,
    ],
    ['taken', `Auto Scaling, an operator or another program removed ${it}${at(evictedAtMs)}.`],
  ]).get(fate);
  return [
    began,
    outcome ?? `Still unhealthy when ${lastSeen}.`,
    ...(removal === undefined && doubtful
      ? [`The outcome of Quorate's ${actionName(doubtful)}${at(doubtful.atMs)} is unknown.`]
      : []),
    ...(restart === null ? [] : [`The restart on the same host ${restart === 'rejoined' ? 'succeeded' : 'failed'}.`]),
    ...(isStored && dueAtMs !== undefined ? [`In act mode Quorate would have evicted ${it}${at(dueAtMs)}.`] : []),
  ].join(' ');
};

const isUntouched = ({ recoveredAtMs }: Failure, actions: readonly ActionEntry[]): boolean =>
  actions.every(({ atMs }) => atMs >= (recoveredAtMs ?? Infinity));

/** @param removal absent if an earlier version stored only the outcome */
const describeRemoval = (removal: ActionEntry | undefined, it: string): string => {
  if (removal?.action === 'scale') return `scaled the ${removal.target} group to 0`;
  const verb = TERMINATIONS.includes(removal?.action ?? '') ? 'terminated' : 'evicted';
  return `${verb} ${it}`;
};

export const ACTION_COLUMNS = ['Time (UTC)', 'Member', 'What happened', 'Action', 'By', 'Result'];

export const actionCells = (entry: ActionEntry): readonly string[] => [
  clockTime(entry.atMs),
  ...[targetName, describeReason, actionName, requesterName, describeResult].map((describe) => describe(entry)),
];
