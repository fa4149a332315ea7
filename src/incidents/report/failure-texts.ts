/** The words for one failure or action, which the page, the Markdown draft and the terminal share. */
import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import { actionName, describeReason, describeResult, requesterName, targetName } from '../../text/actions.ts';
import { span } from '../../text/span.ts';
import { CLUSTER_FAILURES } from './failures.ts';
import type { Failure, Remedy } from './model.ts';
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

const REMEDIES: Readonly<Record<Remedy['kind'], string>> = {
  eviction: 'Evicted',
  quarantine: 'Quarantined',
  restart: 'Restarted',
};

/** @param all the failures that share a table, and so its headings */
export const failureTimes = (failure: Failure, all: readonly Failure[] = [failure]): readonly FailureTime[] => {
  const { beganAtMs, detectedAtMs, remedy, servedAtMs, recoveredAtMs, outages, fate, condition } = failure;
  const step = (label: string, atMs: number | null, otherwise: string): FailureTime =>
    atMs === null ? [label, otherwise] : [label, clockTime(atMs), `after ${span(atMs - beganAtMs)}`];
  const unserved = outages === null ? 'not recorded' : outages.length === 0 ? 'no effect seen' : 'not yet';
  const [shared = REMEDIES.eviction, ...others] = new Set(
    all.flatMap((each) => (each.remedy ? REMEDIES[each.remedy.kind] : [])),
  );
  const heading = others.length === 0 ? shared : 'Remediated';
  const [, time, ...after] = step(heading, remedy?.atMs ?? null, fate === 'taken' ? 'not by Quorate' : 'no');
  const how = remedy && others.length > 0 ? `${REMEDIES[remedy.kind].toLowerCase()} ` : '';
  return [
    ['Began', clockTime(beganAtMs)],
    step('Detected', detectedAtMs, condition === 'Healthy' ? 'no fault' : 'not recorded'),
    [heading, how + time, ...after],
    // For how long requests failed is the incident's figure, which a time since the start would seem to contradict.
    ['Requests served again', servedAtMs === null ? unserved : clockTime(servedAtMs)],
    step('Healthy again', recoveredAtMs, 'not yet'),
  ];
};

export const ACTION_COLUMNS = ['Time (UTC)', 'Member', 'What happened', 'Action', 'By', 'Result'];

export const actionCells = (entry: ActionEntry): readonly string[] => [
  clockTime(entry.atMs),
  ...[targetName, describeReason, actionName, requesterName, describeResult].map((describe) => describe(entry)),
];
