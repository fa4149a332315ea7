/** The load balancer's counts in a report. A minute without data is unknown, never 0. */
import * as v from 'valibot';
import { MINUTE_MS } from '../../core/alerting/balancer-counts.ts';
import { Counts } from '../recording/format.ts';
import type { RecordingEntry } from '../recording/read.ts';
import type { Period } from '../recording/segments.ts';
import type { Figure, Timeline } from './model.ts';
import { clockTime, count, plural } from './units.ts';

type Minutes = Timeline['counts'];

const CountsReading = v.object({ value: Counts.entries.minutes });

export const countsIn = (entry: RecordingEntry): Minutes => {
  if (entry.type === 'counts') return entry.minutes;
  const read = entry.type === 'tick' ? entry.observation['counts'] : null;
  return v.is(CountsReading, read) ? read.value : [];
};

/**
 * Returns the per-minute request counts that overlap a period, oldest first. The controller fetches each minute from
 * CloudWatch several times, and the last value is used.
 */
export const countsWithin = (read: Minutes, period: Period): Minutes =>
  [...new Map(read.map((minute) => [minute.fromMs, minute])).values()]
    .filter(({ fromMs }) => fromMs + MINUTE_MS > period.fromMs && fromMs < period.toMs)
    .toSorted((a, b) => a.fromMs - b.fromMs);

const totalsOf = ({ counts, fromMs, toMs }: Timeline) => ({
  requests: counts.reduce((sum, { requests }) => sum + requests, 0),
  errors: counts.reduce((sum, { errors }) => sum + errors, 0),
  unknownMinutes: Math.ceil(toMs / MINUTE_MS) - Math.floor(fromMs / MINUTE_MS) - counts.length,
});

export const countSentences = (timeline: Timeline): readonly string[] => {
  const { counts } = timeline;
  if (counts.length === 0) {
    return [
      'The number of failed requests is unknown: the recording has no load balancer metrics for this period. They arrive 3 minutes late.',
    ];
  }
  const { requests, errors, unknownMinutes } = totalsOf(timeline);
  const [slowest] = counts.toSorted((a, b) => (b.responseMs ?? -1) - (a.responseMs ?? -1));
  const isLevel = counts.length > 1 && counts.every(({ responseMs }) => responseMs === slowest?.responseMs);
  const unknown = unknownMinutes > 0 ? `; unknown for ${unknownMinutes} more` : '';
  return [
    `The load balancer counted a 5xx for ${count(errors)} of ${plural(requests, 'request')} in ${plural(counts.length, 'minute')}${unknown}. That includes the application's own errors, but not requests whose client gave up first.`,
    ...(slowest?.responseMs == null || isLevel
      ? []
      : [
          `The mean response time peaked at ${count(slowest.responseMs)} ms, in the minute from ${clockTime(slowest.fromMs)}.`,
        ]),
  ];
};

export const countFigure = (timeline: Timeline): Figure | null => {
  if (timeline.counts.length === 0) return null;
  const { requests, errors, unknownMinutes } = totalsOf(timeline);
  // A lower bound of 0 says nothing, but looks like good news.
  if (errors === 0 && unknownMinutes > 0) return null;
  const note = `of ${count(requests)}${unknownMinutes > 0 ? `; ${unknownMinutes} min unknown` : ''}`;
  return {
    label: '5xx responses',
    value: `${unknownMinutes > 0 ? '≥ ' : ''}${count(errors)}`,
    note,
  };
};
