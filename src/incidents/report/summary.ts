/** The first screen of a report: what happened, for how long, what users lost, the probable cause, and what to change. */

import { describeOmitted } from '../../text/actions.ts';
import { timesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import type { RecordingEntry } from '../recording/read.ts';
import { adviceFor } from './advice.ts';
import { prolongingRulesOf } from './blocks.ts';
import { causesOf } from './causes.ts';
import { failuresOf, recoveryOf } from './failures.ts';
import { figuresOf } from './figures.ts';
import { happenedIn } from './happened.ts';
import { impactOf } from './impact.ts';
import type { Failure, IncidentReport, IncidentSummary, Timeline } from './model.ts';
import { lengthOf, overlaps } from './periods.ts';
import { plannedSentences } from './planned-restarts.ts';
import { timelineOf } from './timeline.ts';
import { titleOf } from './title.ts';
import { plural } from './units.ts';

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
  const prolongedBy = prolongingRulesOf(timeline, failures);
  const shared = {
    figures: figuresOf(timeline, failures),
    failures,
    prolongedBy,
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
    happened: happenedIn(timeline, incident, failures, prolongedBy),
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
