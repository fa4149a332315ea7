/** The section that compares Quorate with the baselines. Pure. */
import { CONTROLLERS, type Controller } from '../../lab/controllers.ts';
import { failedCalls, timeOf, withoutQuorate } from './cure-sections.ts';
import { table } from './figures.ts';
import { BASELINE_SCENARIOS } from './plan.ts';
import type { Report } from './report.ts';
import {
  balanced,
  commitsOf,
  loggedOut,
  resultsOf,
  seriesOf,
  sessionsLost,
  wronglyRemoved,
} from './verdict.ts';

/** For a cell of a table. */
const WHO: Readonly<Record<Controller, string>> = {
  off: 'no controller',
  'aws-only': 'Auto Scaling, check on `/health`',
  'aws-only-deep': 'Auto Scaling, check on `/hazelcast/health`',
  detach: 'a function that detaches',
  on: '**Quorate**',
};

const DETACH =
  "The function that detaches follows AWS's sample remediation: once a minute it detaches a tenth of the instances, at least one, if they are unhealthy.";

const HEAD = [
  'scenario',
  'controller',
  'runs',
  'evicted',
  'mitigated',
  'failed requests',
  'recovered',
  'wrongly removed',
  'logged out',
  'avoidably',
  'commit',
];

const rowsOf = (report: Report, scenario: string): readonly (readonly string[])[] =>
  [...CONTROLLERS.filter((each) => each !== 'on'), 'on' as const].flatMap((controller) =>
    rowOf(report, scenario, controller),
  );

/** None when it was not played. */
const rowOf = (
  report: Report,
  scenario: string,
  controller: Controller,
): readonly (readonly string[])[] => {
  const series = { ...balanced(scenario), controller };
  const [run] = seriesOf(report, series);
  if (run === undefined) return [];
  const results = resultsOf(report, series);
  const time = (moment: Parameters<typeof timeOf>[1]): string =>
    controller === 'on' ? timeOf(results, moment) : withoutQuorate(run, moment);
  return [
    [
      scenario,
      WHO[controller],
      String(results.length),
      time('evictedAtMs'),
      time('mitigatedAtMs'),
      failedCalls(results),
      time('recoveredAtMs'),
      String(wronglyRemoved(results)),
      String(loggedOut(results)),
      String(sessionsLost(results)),
      commitsOf(report, series),
    ],
  ];
};

export const baselineSection = (report: Report): readonly string[] => {
  const isPlayed = (scenario: string): boolean => {
    const played = CONTROLLERS.filter(
      (controller) => seriesOf(report, { ...balanced(scenario), controller }).length > 0,
    );
    return played.includes('on') && played.length > 1;
  };
  const rows = BASELINE_SCENARIOS.filter(isPlayed).flatMap((scenario) => rowsOf(report, scenario));
  if (rows.length === 0) return [];
  return [
    '## With and without Quorate',
    '',
    'Each baseline ran once, and was watched for 6 min. Auto Scaling has ELB health checks every 5 s, a timeout of 2 s, an unhealthy threshold of 2 and a grace period of 60 s.',
    ...(rows.some(([, who]) => who === WHO.detach) ? [DETACH] : []),
    '',
    ...table(HEAD, rows),
  ];
};
