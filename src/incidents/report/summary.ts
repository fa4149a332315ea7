/** The first screen of a report: what happened, for how long, what users lost, the probable cause, and what to change. */

import type { Incident } from '../../core/model/stored/history.ts';
import { describeOmitted } from '../../text/actions.ts';
import { describeData } from '../../text/claims.ts';
import { AFFECTED_MIN_MS, describeLength, episodesOf, timesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import type { RecordingEntry } from '../recording/read.ts';
import { adviceFor } from './advice.ts';
import { countFigure, countSentences } from './balancer-counts.ts';
import { causesOf } from './causes.ts';
import { KILL_IF_SILENT } from './events.ts';
import { timeOf } from './failure-texts.ts';
import { failuresOf, membersOf, recoveryOf } from './failures.ts';
import { happenedIn } from './happened.ts';
import type { Failure, Figure, IncidentReport, IncidentSummary, Timeline, TimelineEvent } from './model.ts';
import { joined, lengthOf, overlaps } from './periods.ts';
import { plannedSentences } from './planned-restarts.ts';
import { timelineOf } from './timeline.ts';
import { titleOf } from './title.ts';
import { clockTime, count, plural, sentence } from './units.ts';

/** @throws RecordingRefused */
export const reportOf = async (entries: AsyncIterable<RecordingEntry>): Promise<IncidentReport> => {
  const timeline = await timelineOf(entries);
  return { summary: summaryOf(timeline), ...timeline };
};

const summaryOf = (timeline: Timeline): IncidentSummary => {
  const { incident, moments } = timeline;
  const failures = failuresOf(timeline);
  const endedAtMs = recoveryOf(timeline, failures, incident && timesOf(incident).endMs);
  const causes = causesOf(timeline, failures);
  const advice = adviceFor(timeline, failures, causes);
  const shared = {
    figures: figuresOf(timeline, failures),
    failures,
    impact: impactOf(timeline, failures),
    causes,
    changes: advice.map(({ text, commands }) => `${text} ${commands.join('; ')}`.trim()),
    advice,
    caveats: caveatsOf(timeline),
  };
  if (incident === null) {
    const isEmpty = moments.length === 0;
    return {
      title: isEmpty ? 'No ticks of Quorate were recorded' : 'No incident in this period',
      status: 'no incident',
      startedAtMs: timeline.fromMs,
      durationMs: null,
      happened: [
        isEmpty
          ? 'Nothing is known about the members in this period.'
          : 'No member failed for longer than its tolerance.',
        ...plannedSentences(timeline),
      ],
      ...shared,
    };
  }
  return {
    title: titleOf(timeline, incident, failures, causes),
    status: endedAtMs === null ? openStatusOf(timeline, failures) : 'recovered',
    startedAtMs: incident.sinceMs,
    durationMs: endedAtMs === null ? null : endedAtMs - incident.sinceMs,
    happened: happenedIn(timeline, incident, failures),
    ...shared,
  };
};

const openStatusOf = ({ moments }: Timeline, failures: readonly Failure[]): IncidentSummary['status'] => {
  const last = moments.at(-1);
  const isServing = last?.failingChecks === 0 && ['Quorate', 'Degraded'].includes(last.cluster);
  const ofMembers = failures.filter(({ instanceIds }) => instanceIds.length > 0);
  const isEveryoneOut = ofMembers.length > 0 && ofMembers.every(({ fate }) => fate !== 'sick');
  return isServing && isEveryoneOut ? 'mitigated' : 'unresolved';
};

const requestTotals = ({ requests }: Timeline): { total: number; failed: number } | null =>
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
  const share = peak === 0 ? '' : `up to ${Math.min(100, Math.max(5, 5 * Math.round(peak * 20)))} % of `;
  const total = outages.length > 1 ? ' in total' : '';
  return `Estimate from the probes: ${share}requests failed or waited, for ${span(affectedMs)}${total}.`;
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

const impactOf = (timeline: Timeline, failures: readonly Failure[]): readonly string[] => {
  const { incident, moments, requests, replication } = timeline;
  const totals = requestTotals(timeline);
  const worst = moments.toSorted((a, b) => b.failingChecks - a.failingChecks)[0];
  const lines: string[] = [];
  if (totals !== null) {
    lines.push(`${count(totals.failed)} of ${plural(totals.total, 'request')} failed${earlyFailures(timeline)}.`);
  } else if (incident !== null) lines.push(estimateSentence(timeline, incident, failures));
  // Earlier versions made an episode of each planned restart.
  const episodes = (incident === null ? [] : episodesOf(incident)).filter(({ sinceMs, endMs }) => {
    const isWithin = (atMs: number): boolean => atMs >= sinceMs && atMs <= (endMs ?? Infinity);
    const isPlanned = timeline.actions.some((each) => each.isPlanned && isWithin(each.atMs));
    return !isPlanned || failures.some(({ beganAtMs }) => isWithin(beganAtMs));
  });
  for (const each of episodes.length > 1 ? episodes : []) {
    lines.push(`From ${clockTime(each.sinceMs)}: ${describeLength(each, timeline.toMs)}.`);
  }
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

/** Actions that protect or observe, and do not remediate. */
const PREPARATORY: readonly string[] = ['suspend', 'unsuspend', 'markHealthy', 'ask', 'keep', KILL_IF_SILENT];

const isRemediation = ({ type, name }: TimelineEvent): boolean => type === 'action' && !PREPARATORY.includes(name);

const figuresOf = (timeline: Timeline, failures: readonly Failure[]): readonly Figure[] => {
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
    { label: 'Users affected (estimate)', value: affected, note: 'from the probes' },
    failed ?? {
      label: 'Members affected',
      value: count(new Set([...membersOf(failures), ...(incident.otherMembers ?? [])]).size),
      note: 'past tolerance',
    },
    first
      ? { label: 'First action', value: span(first.atMs - sinceMs), note: 'after the start' }
      : { label: 'First action', value: 'None', note: 'in the recording' },
    endMs === null
      ? { label: 'Duration', value: `> ${span(toMs - sinceMs)}`, note: 'not yet recovered' }
      : { label: 'Duration', value: span(endMs - sinceMs), note: 'until recovery' },
  ];
};

const caveatsOf = ({ damagedLines, moments, incident, ...timeline }: Timeline): readonly string[] => {
  // The timeline also shows the gaps before and after the incident, but they hide nothing of it.
  const during = incident && { fromMs: incident.sinceMs, toMs: timesOf(incident).endMs ?? Infinity };
  const gaps = timeline.gaps.filter((gap) => overlaps(gap, during ?? timeline));
  return [
    ...(timeline.omittedActions > 0
      ? [`${describeOmitted(timeline.omittedActions)} of the list of what was done.`]
      : []),
    ...(damagedLines > 0
      ? ['The recording is truncated or damaged. This report shows the part that can be read.']
      : []),
    ...(incident !== null && moments.length === 0
      ? ['No tick was recorded in this period. This report rests on the history alone.']
      : []),
    ...(gaps.length > 0 && moments.length > 0
      ? [`The recording has ${plural(gaps.length, 'gap')} of ${span(lengthOf(gaps))} in total.`]
      : []),
  ];
};
