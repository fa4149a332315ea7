/** The sentence of a report that says what happened to the members of one failure. */
import { askedByOf } from '../../core/alerting/action-log.ts';
import { RESTARTING } from '../../core/alerting/incident.ts';
import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import { actionName } from '../../text/actions.ts';
import { timeOf } from './failure-texts.ts';
import { actionsOn, removalAmong, TERMINATIONS } from './member-actions.ts';
import type { Failure, Timeline } from './model.ts';
import { names } from './units.ts';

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
  const remedies = actions.filter(({ atMs }) => atMs <= (failure.recoveredAtMs ?? Infinity));
  const removal = removalAmong(remedies);
  const doubtful = actions.find(
    ({ result, atMs }) => result === 'unknown' && atMs <= (failure.recoveredAtMs ?? evictedAtMs ?? Infinity),
  );
  const action = removal ?? actions[0];
  const requester = action ? askedByOf(action).askedBy : isStored && askedBy;
  const requested = requester ? `, as requested by ${requester}` : '';
  const { statuses = [] } = members.find(({ instanceId }) => instanceId === id) ?? {};
  const detectedAs = statuses.findLast(({ fromMs }) => fromMs <= (detectedAtMs ?? -Infinity))?.condition;
  const state = ['Healthy', RESTARTING].includes(condition)
    ? `was ${condition}${at(beganAtMs)}`
    : detectedAs !== condition
      ? `failed${at(beganAtMs)} and became ${condition}`
      : `${failure.isUnconfirmed ? 'appeared' : 'became'} ${condition}${at(detectedAtMs)}`;
  const doubt = failure.isUnconfirmed
    ? ' This is unconfirmed: the probers may only have been unable to read the cluster.'
    : '';
  const began = `${names(instanceIds)} ${state}: ${because}.${doubt}`;
  if (fate === 'recovered' && restart === 'rejoined')
    return `${began} Quorate restarted ${it} on the same host${requested}.`;
  const seenUntilMs = statuses.at(-1)?.toMs ?? Infinity;
  const lastSeen = seenUntilMs < (moments.at(-1)?.fromMs ?? 0) ? `last seen${at(seenUntilMs)}` : 'the recording ends';
  const outcome = new Map([
    ['evicted', `Quorate ${describeSteps(failure, remedies, at)}${requested}.`],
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
    ...(restart === null || (fate === 'evicted' && restart === 'rejoined')
      ? []
      : [`The restart on the same host ${restart === 'rejoined' ? 'succeeded' : 'failed'}.`]),
    ...(isStored && dueAtMs !== undefined ? [`In act mode Quorate would have evicted ${it}${at(dueAtMs)}.`] : []),
  ].join(' ');
};

const isUntouched = ({ recoveredAtMs }: Failure, actions: readonly ActionEntry[]): boolean =>
  actions.every(({ atMs }) => atMs >= (recoveredAtMs ?? Infinity));

/** Names the steps that took the members out of the cluster. A kill that a restart follows is not called an eviction. */
const describeSteps = (
  { instanceIds, restart, remedy, evictedAtMs }: Failure,
  actions: readonly ActionEntry[],
  at: (atMs: number | null) => string,
): string => {
  const it = instanceIds.length === 1 ? 'it' : 'them';
  const isQuarantine = remedy?.kind === 'quarantine';
  const removal = removalAmong(actions.filter(({ action }) => action !== 'quarantine'));
  const atMs = isQuarantine ? (removal?.atMs ?? null) : evictedAtMs;
  const step =
    restart === 'rejoined' || remedy?.kind === 'restart'
      ? `killed and restarted ${it} on the same host${at(atMs)}`
      : `${describeRemoval(removal, it)}${at(atMs)}`;
  return isQuarantine ? `quarantined ${it}${at(evictedAtMs)}, and then ${step}` : step;
};

/** @param removal absent if an earlier version stored only the outcome */
const describeRemoval = (removal: ActionEntry | undefined, it: string): string => {
  if (removal?.action === 'scale') return `scaled the ${removal.target} group to 0`;
  const verb = TERMINATIONS.includes(removal?.action ?? '') ? 'terminated' : 'evicted';
  return `${verb} ${it}`;
};
