/** The sentences of a report that say what happened in an incident. */

import { type ActionEntry, isAcceptedRequest, isRequest } from '../../core/model/stored/action-log.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import { describeReason, isOnMember } from '../../text/actions.ts';
import { failoverOutcomeOf } from '../../text/failover-outcome.ts';
import { describeExit, describeFurtherExits } from '../../text/outside-exits.ts';
import { blockSentences, prolongedSentences } from './blocks.ts';
import { timeOf } from './failure-texts.ts';
import { clusterFailureOf, membersOf } from './failures.ts';
import { TERMINATIONS } from './member-actions.ts';
import { memberSentence } from './member-sentence.ts';
import type { Failure, ProlongingRule, Timeline } from './model.ts';
import { plannedSentences } from './planned-restarts.ts';
import { refusalSentences } from './refused-commands.ts';
import { impactsOf } from './title.ts';
import { sentence } from './units.ts';

export const happenedIn = (
  timeline: Timeline,
  incident: Incident,
  failures: readonly Failure[],
  prolongedBy: readonly ProlongingRule[],
): readonly string[] => {
  const { events, mode } = timeline;
  const { failover, sinceMs } = incident;
  const during = events.filter(({ atMs }) => atMs >= sinceMs);
  const failure = clusterFailureOf(timeline, incident);
  const ofMembers = failures.filter(({ instanceIds }) => instanceIds.length > 0);
  const clusterSentence =
    during.find(({ type, name }) => type === 'cluster' && name === failure)?.text ??
    sentence(`Cluster is ${incident.cluster}: ${incident.because}`);
  const timed = [
    ...requestsIn(timeline, incident).map((each) => [each.atMs, requestSentence(each, sinceMs)] as const),
    ...otherActionsIn(timeline, incident, failures).map(
      (each) => [each[0].atMs, actionSentence(each, sinceMs)] as const,
    ),
    ...ofMembers.map((each) => [each.beganAtMs, memberSentence(each, timeline)] as const),
    ...(incident.reported ?? []).map(
      ({ atMs, instanceIds, because }) =>
        [atMs, `At ${timeOf(atMs, sinceMs)}, Quorate reported ${instanceIds.join(', ')}: ${because}.`] as const,
    ),
  ];
  const exits = (incident.exits ?? []).map(
    (each) => [each.atMs, `At ${timeOf(each.atMs, sinceMs)}, the ${describeExit(each)}.`] as const,
  );
  const unlisted = (incident.otherMembers ?? []).filter((id) => !membersOf(failures).includes(id));
  const isUnexplained = ofMembers.length === 0 && failover === undefined && failure === undefined;
  const impacts = impactsOf(incident);
  return [
    ...[...timed, ...exits].toSorted(([a], [b]) => a - b).map(([, text]) => text),
    ...describeFurtherExits(incident),
    ...(unlisted.length === 0 ? [] : [`Also affected: ${unlisted.join(', ')}.`]),
    ...plannedSentences(timeline),
    ...(failure === undefined ? [] : [clusterSentence]),
    ...failoverSentences(timeline, incident),
    ...prolongedSentences(prolongedBy),
    // A failover starts because evictions are blocked, so the reasons of the blocks would add nothing.
    ...(failover === undefined ? blockSentences(during, prolongedBy) : []),
    ...refusalSentences(during, sinceMs),
    ...(isUnexplained && (impacts !== null || timed.length === 0)
      ? [sentence(`No member was past its tolerance${impacts === null ? '' : `, but ${impacts}`}`)]
      : []),
    ...(mode === 'shadow' ? ['Quorate ran in shadow mode and changed nothing.'] : []),
  ];
};

/** The sentence about a member names the requester of its actions, so such a request needs none of its own. */
const requestsIn = ({ actions }: Timeline, { sinceMs }: Incident): readonly ActionEntry[] =>
  actions.filter(
    (entry) =>
      isAcceptedRequest(entry) &&
      entry.atMs >= sinceMs &&
      entry.isPlanned !== true &&
      !actions.some((each) => isOnMember(entry) && !isRequest(each) && each.request?.id === entry.request?.id),
  );

type Alike = readonly [ActionEntry, ...ActionEntry[]];

/** The terminations that end no failure, such as that of an instance which EC2 has ended. */
const otherActionsIn = (
  { actions }: Timeline,
  { sinceMs }: Incident,
  failures: readonly Failure[],
): readonly Alike[] => {
  const evicted = membersOf(failures.filter(({ fate }) => fate === 'evicted'));
  const others = actions.filter(
    ({ action, result, target, atMs }) =>
      TERMINATIONS.includes(action) && result === 'done' && atMs >= sinceMs && !evicted.includes(target),
  );
  return [...Map.groupBy(others, describeReason).values()].flatMap(([first, ...more]) =>
    first === undefined ? [] : [[first, ...more] as const],
  );
};

const actionSentence = (entries: Alike, sinceMs: number): string => {
  const [first] = entries;
  const who = [...new Set(entries.map(({ target }) => target))].join(', ');
  const requested = first.request ? ` at the request of ${first.request.by}` : '';
  return `From ${timeOf(first.atMs, sinceMs)}, Quorate terminated ${who}${requested} (${describeReason(first)}).`;
};

const requestSentence = (entry: ActionEntry, sinceMs: number): string => {
  const { atMs, because, target, request } = entry;
  const what = `${because.replace(/ \w+$/, '')}${isOnMember(entry) ? ` of ${target}` : ''}`;
  return sentence(`At ${timeOf(atMs, sinceMs)}, ${request?.by} requested the ${what}: ${request?.reason}`);
};

const failoverSentences = ({ actions }: Timeline, incident: Incident): readonly string[] => {
  const { failover, sinceMs } = incident;
  if (failover === undefined) return [];
  const { path, to } = failover;
  const { moves, end, isIdle } = failoverOutcomeOf(incident, failover, actions);
  const switched = moves.map(
    ({ target, atMs }, index) =>
      `${index % 2 === 0 ? `The failover to group ${target} switched traffic` : `Traffic returned to group ${target}`} at ${timeOf(atMs, sinceMs)}.`,
  );
  const what = path === 'rebuild' ? 'The rebuild in place' : `The failover to group ${to}`;
  if (end === 'under way') return [...switched, `${what} is under way.`];
  if (end === 'rolled back') return [...switched, sentence(`${what} was undone: ${failover.end}`)];
  return path === 'move' && moves.at(-1)?.target === to
    ? switched
    : [...switched, `${what} ${isIdle ? 'replaced no member' : 'completed'}.`];
};
