/** What `quorate history` says about the members of an incident that the list of actions does not account for. */

import { firstActionOn } from '../../core/alerting/action-log.ts';
import { type ActionEntry, isAcceptedRequest } from '../../core/model/stored/action-log.ts';
import type { Affected, Incident } from '../../core/model/stored/history.ts';
import { conditionOf, hasNoFault, provenRequesterOf } from '../../text/affected-members.ts';
import { describeExit, describeFurtherExits, exitDuring } from '../../text/outside-exits.ts';
import { span } from '../../text/span.ts';
import type { HistoryRow } from './history-table.ts';

/** @param actions the entries of the incident's period */
export const memberRows = (incident: Incident, actions: readonly ActionEntry[]): readonly HistoryRow[] => {
  const { members, otherMembers = [], sinceMs, isLogged } = incident;
  const isRequested = (member: Affected): boolean =>
    hasNoFault(member) && actions.some((each) => isAcceptedRequest(each) && each.target === member.instanceId);
  const unlisted = members.filter((each) => firstActionOn(actions, each) === undefined && !isRequested(each));
  const others = otherMembers.filter((id) => actions.every(({ target }) => target !== id));
  const notes = [
    ...(isLogged ? [] : unlisted.map(describeStoredMember)),
    ...(others.length === 0 ? [] : [`also affected: ${others.join(', ')}`]),
    ...describeFurtherExits(incident),
  ];
  return [
    ...(notes.length === 0 ? [] : [{ atMs: sinceMs, notes, isContinued: true }]),
    ...(isLogged ? unlisted.map((each) => rowWithoutAction(each, incident)) : []),
    ...members.flatMap((each) => faultBeforeAction(each, actions, sinceMs)),
    ...(incident.exits ?? []).map((each) => ({ atMs: each.atMs, notes: [`The ${describeExit(each)}`] })),
    ...(incident.reported ?? []).map(({ atMs, instanceIds, because }) => ({
      atMs,
      notes: [`Reported ${instanceIds.join(', ')}: ${because}`],
    })),
  ];
};

/** An action that comes this soon gives the fault as its reason. */
const PROMPT_MS = 30_000;

/** A later action may have another reason, such as the rollback of a replacement. */
const faultBeforeAction = (
  member: Affected,
  actions: readonly ActionEntry[],
  incidentSinceMs: number,
): readonly HistoryRow[] => {
  const { instanceId, because, sinceMs } = member;
  const first = firstActionOn(actions, member);
  return first === undefined || hasNoFault(member) || first.because === because || first.atMs - sinceMs < PROMPT_MS
    ? []
    : [{ atMs: Math.max(sinceMs, incidentSinceMs), notes: [`${instanceId} ${conditionOf(member)}: ${because}`] }];
};

const afterOf = ({ fateAtMs, sinceMs }: Affected): string => `after ${span(fateAtMs - sinceMs)}`;

const dueOf = ({ dueAtMs, sinceMs }: Affected): readonly string[] =>
  dueAtMs === undefined ? [] : [`in act mode it would have been evicted after ${span(dueAtMs - sinceMs)}`];

/** The log shows that Quorate did nothing to this member, so `fate` says only how it was last seen. */
const rowWithoutAction = (member: Affected, incident: Incident): HistoryRow => {
  const { instanceId, because, sinceMs, fate } = member;
  const how = exitDuring(incident, member) === undefined ? 'by itself' : 'with a new process';
  const seen: Readonly<Record<string, readonly [result: string, note: string]>> = {
    recovered: ['recovered', `recovered ${how} ${afterOf(member)}`],
    taken: ['removed', `removed externally ${afterOf(member)}: Auto Scaling, a person or a program`],
    quarantined: ['isolated', `quarantined ${afterOf(member)}`],
    evicted: ['left', `no longer a member of the active group ${afterOf(member)}`],
  };
  const [result, ...notes] = seen[fate] ?? ['unhealthy'];
  return {
    atMs: Math.max(sinceMs, incident.sinceMs),
    cells: [instanceId, because, 'none', '-', result],
    notes: [...notes, ...dueOf(member)],
  };
};

/** Earlier versions stored how a member ended, but not when each action was taken. So it gets no row of the table. */
const describeStoredMember = (member: Affected): string => {
  const { instanceId, because, isRehearsal } = member;
  const outcome = [...storedOutcomeOf(member), ...dueOf(member)].join('; ');
  return `${instanceId} ${conditionOf(member)}, ${because}${isRehearsal ? ' (rehearsal)' : ''}: ${outcome}`;
};

const storedOutcomeOf = (member: Affected): readonly string[] => {
  const { fate, restart, askedBy } = member;
  const after = afterOf(member);
  const requester = provenRequesterOf(member);
  const asked = requester === undefined ? '' : `, asked for by ${requester}`;
  const unproven = askedBy === requester ? [] : [`this or a later action was asked for by ${askedBy}`];
  if (fate === 'recovered' && restart === 'rejoined') return [`restarted, and healthy ${after}${asked}`, ...unproven];
  const outcomes: Readonly<Record<string, string>> = {
    recovered: `recovered by itself ${after}`,
    evicted: askedBy === undefined ? `evicted by Quorate ${after}` : `evicted ${after}`,
    quarantined: `quarantined by Quorate ${after}`,
    taken: `removed externally ${after}: Auto Scaling, a person or a program`,
  };
  return [
    `${outcomes[fate] ?? 'still unhealthy'}${asked}`,
    ...(restart === undefined ? [] : [`its restart ${restart === 'rejoined' ? 'succeeded' : 'failed'}`]),
    ...unproven,
  ];
};
