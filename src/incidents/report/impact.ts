/** The sentences of a report that say what users lost. */
import type { Incident } from '../../core/model/stored/history.ts';
import { describeData } from '../../text/claims.ts';
import { AFFECTED_MIN_MS, episodesOf, timesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import { countSentences } from './balancer-counts.ts';
import { timeOf } from './failure-texts.ts';
import type { Failure, Timeline } from './model.ts';
import { joined, overlaps } from './periods.ts';
import { clockTime, count, plural, sentence } from './units.ts';

export const requestTotals = ({ requests }: Timeline): { total: number; failed: number } | null =>
  requests?.seconds.reduce((sum, { total, failed }) => ({ total: sum.total + total, failed: sum.failed + failed }), {
    total: 0,
    failed: 0,
  }) ?? null;

const estimateSentence = ({ moments }: Timeline, incident: Incident, failures: readonly Failure[]): string => {
  const { affectedMs } = timesOf(incident);
  if (affectedMs < AFFECTED_MIN_MS) return 'The probes saw no effect on requests.';
  const outages = joined(failures.flatMap((each) => each.outages ?? []));
  const during = moments.filter((moment) => outages.some((outage) => overlaps(outage, moment)));
  const peak = during.reduce((most, { failingShare }) => Math.max(most, failingShare), 0);
  // The share is rounded to steps of 5 %, because the estimate is no more precise than that.
  const percent = Math.min(100, Math.max(5, 5 * Math.round(peak * 20)));
  const time = `Estimate from the probes: requests failed or waited for ${span(affectedMs)}${outages.length > 1 ? ' in total' : ''}`;
  if (peak === 0) return `${time}.`;
  // The estimate assumes that a request needs one entry and holds up no other, so it is no upper bound.
  return percent === 100
    ? `${time}, at the peak all of them.`
    : `${time}, at the peak about ${percent} % of them, or more if they queued.`;
};

/** Says how long each part of an incident took, if it has several. */
const recoverySentences = ({ incident, actions, toMs }: Timeline, failures: readonly Failure[]): readonly string[] => {
  // Earlier versions made an episode of each planned restart.
  const episodes = (incident === null ? [] : episodesOf(incident)).filter(({ sinceMs, endMs }) => {
    const isWithin = (atMs: number): boolean => atMs >= sinceMs && atMs <= (endMs ?? Infinity);
    const isPlanned = actions.some((each) => each.isPlanned && isWithin(each.atMs));
    return !isPlanned || failures.some(({ beganAtMs }) => isWithin(beganAtMs));
  });
  const times = episodes.map(
    ({ sinceMs, endMs }) =>
      `${span((endMs ?? toMs) - sinceMs)}${endMs === null ? ' so far' : ''} from ${clockTime(sinceMs)}`,
  );
  return times.length > 1 ? [`Time until all members were healthy again: ${times.join(', ')}.`] : [];
};

/**
 * Returns a clause with the time of the first failed request, if that was before the incident's start. This can happen
 * because an incident starts only with the first failed probe.
 */
const earlyFailures = ({ requests, incident }: Timeline): string => {
  const first = requests?.seconds.find(({ failed }) => failed > 0);
  return incident === null || first === undefined || first.atMs + 1_000 > incident.sinceMs
    ? ''
    : `, the first at ${timeOf(first.atMs, incident.sinceMs)}`;
};

export const impactOf = (timeline: Timeline, failures: readonly Failure[]): readonly string[] => {
  const { incident, moments, requests, replication } = timeline;
  const totals = requestTotals(timeline);
  const worst = moments.toSorted((a, b) => b.failingChecks - a.failingChecks)[0];
  const lines: string[] = [];
  if (totals !== null) {
    lines.push(`${count(totals.failed)} of ${plural(totals.total, 'request')} failed${earlyFailures(timeline)}.`);
  } else if (incident !== null) lines.push(estimateSentence(timeline, incident, failures));
  lines.push(...recoverySentences(timeline, failures));
  if (totals === null) lines.push(...countSentences(timeline));
  if (worst !== undefined && worst.failingChecks > 0) {
    const { failingChecks, members } = worst;
    lines.push(`Application checks failed on up to ${failingChecks} of ${members} members.`);
  }
  // The number of copied sessions is omitted if the incident has a `loss` record, because the description of that loss
  // already includes it.
  if (replication !== null && incident?.loss === undefined) {
    const { moved, unreachable } = replication;
    const unread = unreachable > 0 ? `; ${count(unreachable)} could not be read` : '';
    lines.push(`Replication copied ${plural(moved, 'session')} to the new cluster${unread}.`);
  }
  if (requests?.sessions !== undefined) {
    const { lost, open } = requests.sessions;
    lines.push(`${count(lost)} of ${plural(open, 'user')} had to log in again.`);
  } else if (incident !== null) {
    lines.push(
      incident.loss === undefined && incident.data === 'kept' && incident.isMeasured !== true
        ? 'Quorate expects no session loss, but does not count sessions.'
        : sentence(describeData(incident)),
    );
  }
  return lines.length === 0 ? ['The recording shows no effect on users.'] : lines;
};
