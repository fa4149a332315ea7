/** What the page says of cures with a goal, and of runs that went wrong. Pure. */
import type { ScenarioResult } from '../../lab/measure/result.ts';
import { shortcomings } from '../../lab/verdict.ts';
import { COUNT, type Moment, SECONDS, sinceFaultMs, spread, table } from './figures.ts';
import { EAGER_SCENARIOS, GOAL_SCENARIOS } from './plan.ts';
import { type PlayedRun, type Report, runsOf } from './report.ts';
import {
  balanced,
  commitsOf,
  goalMs,
  loggedOut,
  meetsGoal,
  resultsOf,
  type Series,
  seriesOf,
  sessionsLost,
  wronglyRemoved,
} from './verdict.ts';

export const goalSection = (report: Report): readonly string[] => {
  const rows = GOAL_SCENARIOS.flatMap((scenario) => goalRow(report, scenario));
  if (rows.length === 0) return [];
  return [
    '## Member failures',
    '',
    `Quorate with the balanced profile${conditionsOf(report)}.`,
    'The goal is mitigation within the tolerance plus 6 s (8 s if the member must be fenced, and 1 s more for a second member), and recovery within another 30 s plus the boot time.',
    '',
    ...table(GOAL_HEAD, rows),
  ];
};

const conditionsOf = (report: Report): string => {
  const [first] = runsOf(report).flatMap(({ result }) => result ?? []);
  if (first === undefined) return '';
  const delayS = first.ssmDelayMs / 1_000;
  return `, ELB health checks, and SSM delays of ${delayS} s each way`;
};

const GOAL_HEAD = [
  'scenario',
  'runs',
  'tolerance',
  'goal',
  'mitigated',
  'failed requests',
  'evicted',
  'replaced',
  'recovered',
  'wrongly removed',
  'logged out',
  'avoidably',
  'goal met',
  'commit',
];

/** None when the scenario was not played at all. */
const goalRow = (report: Report, scenario: string): readonly (readonly string[])[] => {
  const series = balanced(scenario);
  const on = resultsOf(report, series);
  const [any] = on;
  if (seriesOf(report, series).length === 0) return [];
  return [
    [
      scenario,
      `${on.length} of ${seriesOf(report, series).length}`,
      any ? `${any.toleranceMs / 1_000} s` : '',
      any ? goalWords(any) : '',
      timeOf(on, 'mitigatedAtMs'),
      failedCalls(on),
      timeOf(on, 'evictedAtMs'),
      timeOf(on, 'replacedAtMs'),
      timeOf(on, 'recoveredAtMs'),
      String(wronglyRemoved(on)),
      String(loggedOut(on)),
      String(sessionsLost(on)),
      meetsGoal(report, series) ? 'yes' : '**no**',
      commitsOf(report, series),
    ],
  ];
};

const goalWords = (result: ScenarioResult): string => {
  const ms = goalMs(result);
  return ms === null ? '' : `${ms / 1_000} s`;
};

export const timeOf = (results: readonly ScenarioResult[], moment: Moment): string =>
  spread(
    results.map((result) => sinceFaultMs(result, moment)),
    SECONDS,
  );

export const failedCalls = (results: readonly ScenarioResult[]): string =>
  spread(
    results.map(({ calls }) => calls.failed),
    COUNT,
  );

/** Never, as far as it was watched: of one run. */
export const withoutQuorate = (run: PlayedRun | undefined, moment: Moment): string => {
  if (run?.result == null) return 'no run';
  const ms = sinceFaultMs(run.result, moment);
  return ms === null ? `not within ${run.offCapMs / 1_000} s` : spread([ms], SECONDS);
};

export const eagerSection = (report: Report): readonly string[] => {
  const rows = EAGER_SCENARIOS.map(
    (scenario): Series => ({ scenario, controller: 'on', profile: 'eager' }),
  )
    .filter((series) => seriesOf(report, series).length > 0)
    .map((series) => eagerRow(report, series));
  if (rows.length === 0) return [];
  return [
    '## The eager profile',
    '',
    'The same faults with the shortest tolerances. The goal for the median is 10 s; the price is that a pause of 4 s gets a member killed.',
    '',
    ...table(
      [
        'scenario',
        'runs',
        'tolerance',
        'goal',
        'mitigated',
        'failed requests',
        'wrongly removed',
        'logged out',
        'avoidably',
        'goal met',
        'commit',
      ],
      rows,
    ),
  ];
};

const eagerRow = (report: Report, series: Series): readonly string[] => {
  const results = resultsOf(report, series);
  const [any] = results;
  return [
    series.scenario,
    `${results.length} of ${seriesOf(report, series).length}`,
    any ? `${any.toleranceMs / 1_000} s` : '',
    any ? goalWords(any) : '',
    timeOf(results, 'mitigatedAtMs'),
    failedCalls(results),
    String(wronglyRemoved(results)),
    String(loggedOut(results)),
    String(sessionsLost(results)),
    meetsGoal(report, series) ? 'yes' : '**no**',
    commitsOf(report, series),
  ];
};

/** Runs that came to no result, and runs that ended otherwise than promised: counted against the goal, and named. */
export const failureSection = (report: Report): readonly string[] => {
  const lines = runsOf(report).flatMap((run) =>
    problemsOf(run).map((problem) => `- ${nameOf(run)}: ${problem}`),
  );
  return lines.length === 0 ? [] : ['Runs that did not go well:', '', ...lines];
};

const problemsOf = ({ result, why }: PlayedRun): readonly string[] =>
  result === null ? [`came to no result (${why ?? 'unknown'})`] : shortcomings(result);

const nameOf = ({ scenario, controller, profile, seed }: PlayedRun): string => {
  const who = profile === 'balanced' ? controller : `${controller} (${profile})`;
  return `${scenario}, controller ${who}, seed ${seed}`;
};
