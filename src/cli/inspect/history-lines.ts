/** The rows of `quorate history`: each incident, each action and request, and each member that these do not account for. */

import type { ActionEntry } from '../../core/model/stored/action-log.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import {
  actionName,
  describeOmitted,
  describeReason,
  describeResult,
  requesterName,
  targetName,
} from '../../text/actions.ts';
import { describeData } from '../../text/claims.ts';
import { failoverOutcomeOf } from '../../text/failover-outcome.ts';
import { describeImpact } from '../../text/impact.ts';
import { AFFECTED_MIN_MS, describeLength, episodesOf, timesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import { wrapped } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { memberRows } from './history-members.ts';
import { historySummaryLines } from './history-summary.ts';
import { BY_WIDTH, formatLocalTime, type HistoryRow, tableLines } from './history-table.ts';
import { caveatLines } from './report-lines.ts';

export interface FleetHistory {
  readonly fleet: string;
  readonly sinceMs: number;
  /** Oldest first. */
  readonly incidents: readonly Incident[];
  readonly actions?: readonly ActionEntry[];
  readonly omittedActions?: number;
  /** When monitoring stopped; later incidents are unknown. `null` while the fleet is monitored. */
  readonly unwatchedSinceMs: number | null;
}

export const historyLines = (fleetHistory: FleetHistory, nowMs: number, terminal: Terminal): readonly string[] => {
  const { fleet, sinceMs, incidents, actions = [], omittedActions = 0, unwatchedSinceMs } = fleetHistory;
  const name = paint(terminal, 'bold', fleet);
  const since = `since ${formatLocalTime(sinceMs)} ${zoneOf(sinceMs)}`;
  const feltMs = incidents.reduce((sum, each) => sum + each.feltMs, 0);
  const count = incidents.length === 1 ? '1 incident' : `${incidents.length} incidents`;
  const unknown =
    unwatchedSinceMs === null
      ? []
      : [`not watched for ${span(nowMs - unwatchedSinceMs)}: incidents in that time are unknown`];
  const omitted =
    omittedActions === 0 ? [] : [`${describeOmitted(omittedActions)}: the history could not store them all`];
  const rows = [
    ...incidents.flatMap((each) => {
      const own = actions.filter(({ atMs }) => atMs >= each.sinceMs && atMs < (each.endedMs ?? Infinity));
      return [incidentRow(each, own, nowMs, terminal), ...memberRows(each, own), ...episodeRows(each)];
    }),
    ...actions.map((each, index) => actionRow(each, actions[index - 1])),
  ];
  return [
    ...wrapped(
      incidents.length === 0
        ? `${name}  ${actions.length === 0 ? 'nothing happened' : 'no incident'} ${since}`
        : `${name}  ${count} ${since}, ${describeRequestImpact(feltMs)}`,
    ),
    ...historySummaryLines(incidents),
    ...tableLines(rows, terminal),
    ...caveatLines([...omitted, ...unknown], terminal),
  ];
};

const actionRow = (entry: ActionEntry, previous: ActionEntry | undefined): HistoryRow => {
  const { atMs, target, fence, result } = entry;
  const [by, reason] = [requesterName(entry), describeReason(entry)];
  const isNextStep =
    previous?.target === target &&
    previous.fence === fence &&
    describeReason(previous) === reason &&
    requesterName(previous) === by;
  const isLong = by.length > BY_WIDTH;
  return {
    atMs,
    cells: [
      targetName(entry),
      isNextStep ? '(continued)' : entry.because,
      actionName(entry),
      isLong ? `${by.slice(0, BY_WIDTH - 3)}...` : by,
      result,
    ],
    notes: [
      ...(entry.request && entry.request.id !== previous?.request?.id
        ? [`requested by ${by}: ${entry.request.reason}`]
        : []),
      ...(describeResult(entry) === result ? [] : [describeResult(entry)]),
    ],
  };
};

const incidentRow = (
  incident: Incident,
  actions: readonly ActionEntry[],
  nowMs: number,
  terminal: Terminal,
): HistoryRow => {
  const { sinceMs, cluster, because, members, failover, failoverFailure, loss, impacts = [] } = incident;
  const times = timesOf(incident);
  const length = describeLength(times, nowMs);
  const lasted = times.endMs === null ? paint(terminal, 'red', length) : length;
  const isQuorumLost = NO_QUORUM_CONDITIONS.includes(cluster);
  // Two kinds of impact are left out here, because they are printed on their own lines below: unhealthy members, and a
  // confirmed loss of quorum.
  const others = impacts.filter((kind) => kind !== 'member' && !(kind === 'quorum' && isQuorumLost));
  const notes = [
    `Incident${members.some(({ isRehearsal }) => isRehearsal) ? ' (rehearsal)' : ''}: ${lasted}, ${describeRequestImpact(times.affectedMs)}`,
    isQuorumLost && `${cluster}: ${because}`,
    ...others.filter((kind) => kind !== 'requests' || members.length === 0).map(describeImpact),
    ...failoverNotes(incident, actions),
    failoverFailure !== undefined && failoverFailure !== failover?.end && `a failover failed: ${failoverFailure}`,
    (loss !== undefined || incident.isMeasured === true) && describeData(incident),
    members.length + others.length === 0 &&
      failover === undefined &&
      !isQuorumLost &&
      (incident.reported ?? loss) === undefined &&
      'no member failed for longer than its tolerance',
  ].filter((each) => typeof each === 'string');
  return { atMs: sinceMs, notes };
};

const episodeRows = (incident: Incident): readonly HistoryRow[] =>
  episodesOf(incident).flatMap((each, index) => [
    ...(index === 0 ? [] : [{ atMs: each.sinceMs, notes: ['The incident resumes'] }]),
    ...(each.endMs === null
      ? []
      : [{ atMs: each.endMs, notes: [`Recovered after ${span(each.endMs - each.sinceMs)}`] }]),
  ]);

const NO_QUORUM_CONDITIONS: readonly string[] = ['Down', 'QuorumLost', 'Split'];

const describeRequestImpact = (feltMs: number): string =>
  feltMs < AFFECTED_MIN_MS ? 'no request impact' : `requests affected for ${span(feltMs)}`;

const failoverNotes = (incident: Incident, actions: readonly ActionEntry[]): readonly string[] => {
  const { failover } = incident;
  if (failover === undefined) return [];
  const { path, to, because } = failover;
  const { traffic, moves, end, isIdle } = failoverOutcomeOf(incident, failover, actions);
  const last = moves.at(-1)?.target ?? to;
  const isOwn = path === 'move' && last === to && end === 'done';
  const why = isOwn ? ` (${because})` : '';
  const moved = end === 'under way' ? `traffic moved to ${last}` : `Quorate failed over to ${last}${why}`;
  const ofTraffic = { moved: [moved], returned: [`traffic moved, and returned to ${last}${why}`], stayed: [] }[traffic];
  if (isOwn && traffic !== 'stayed') return ofTraffic;
  const how = {
    done: isIdle ? 'replaced no member' : 'completed',
    'under way': 'is under way',
    'rolled back': `was rolled back: ${failover.end}`,
  }[end];
  return [...ofTraffic, `the ${path === 'move' ? `failover to ${to}` : 'rebuild in place'} (${because}) ${how}`];
};

const zoneOf = (ms: number): string =>
  new Intl.DateTimeFormat('en-GB', { timeZoneName: 'short' })
    .formatToParts(ms)
    .find(({ type }) => type === 'timeZoneName')?.value ?? '';
