/** The tiles at the top of a report. */
import type { Incident } from '../../core/model/stored/history.ts';
import { dataClaimOf } from '../../text/claims.ts';
import { AFFECTED_MIN_MS, timesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import { countFigure } from './balancer-counts.ts';
import { KILL_IF_SILENT } from './events.ts';
import { membersOf } from './failures.ts';
import { requestTotals } from './impact.ts';
import type { Failure, Figure, Timeline, TimelineEvent } from './model.ts';
import { count, plural } from './units.ts';

/** Actions that protect or observe, and do not remediate. */
const PREPARATORY: readonly string[] = ['suspend', 'unsuspend', 'markHealthy', 'ask', 'keep', KILL_IF_SILENT];

const isRemediation = ({ type, name }: TimelineEvent): boolean => type === 'action' && !PREPARATORY.includes(name);

const sessionFigure = ({ requests }: Timeline, incident: Incident): Figure => {
  const label = 'Sessions lost';
  if (requests?.sessions !== undefined)
    return { label, value: count(requests.sessions.lost), note: `of ${plural(requests.sessions.open, 'user')}` };
  const { state, percent, isMeasured } = dataClaimOf(incident);
  if (state === 'unknown') return { label, value: 'Unknown', note: 'a loss is possible' };
  if (state === 'unchecked' || state === 'unrecorded') return { label, value: 'Unknown', note: 'not checked' };
  if (state === 'allLost') return { label, value: 'All', note: 'of the sessions' };
  const value = state === 'kept' ? 'None' : percent === undefined ? 'Some' : `${percent} %`;
  return isMeasured
    ? { label, value, note: 'measured' }
    : { label: `${label} (estimate)`, value, note: 'not measured' };
};

export const figuresOf = (timeline: Timeline, failures: readonly Failure[]): readonly Figure[] => {
  const { incident, events, fromMs, toMs } = timeline;
  const totals = requestTotals(timeline);
  const failed = totals
    ? { label: 'Failed requests', value: count(totals.failed), note: `of ${count(totals.total)}` }
    : countFigure(timeline);
  if (incident === null) {
    const period = { label: 'Period', value: span(toMs - fromMs), note: 'in this report' };
    return failed ? [period, failed] : [period];
  }
  const { sinceMs, endMs, affectedMs } = timesOf(incident);
  const affected = affectedMs < AFFECTED_MIN_MS ? 'No' : span(affectedMs);
  const first = events.find((event) => event.atMs >= sinceMs && isRemediation(event));
  return [
    { label: 'Users affected (estimate)', value: affected, note: 'by failing requests' },
    failed ?? {
      label: 'Members affected',
      value: count(new Set([...membersOf(failures), ...(incident.otherMembers ?? [])]).size),
      note: 'past tolerance',
    },
    sessionFigure(timeline, incident),
    first
      ? { label: 'First action', value: span(first.atMs - sinceMs), note: 'after the start' }
      : { label: 'First action', value: 'None', note: 'in the recording' },
    endMs === null
      ? { label: 'Time to recovery', value: `> ${span(toMs - sinceMs)}`, note: 'not yet recovered' }
      : { label: 'Time to recovery', value: span(endMs - sinceMs), note: 'until all were healthy' },
  ];
};
