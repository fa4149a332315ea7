/** Renders the runs outside the comparison table (selected by `--only` and `--section`) and the failed runs. Pure. */
import type { ScenarioResult } from '../../lab/measure/result.ts';
import { shortcomings } from '../../lab/measure/verdict.ts';
import { COUNT, SECONDS, sinceFaultMs, spread, table } from './figures.ts';
import { nameOf } from './plan.ts';
import { type PlayedRun, type Report, runsOf } from './report.ts';
import { allSeries, commitsOf, meetsGoal, resultsOf, type Series } from './verdict.ts';

const HEAD = [
  'scenario',
  'controller',
  'runs',
  'mitigated',
  'recovered',
  'failed requests',
  'forced logouts',
  'goal met',
  'commit',
];

const rowOf = (report: Report, series: Series): readonly string[] => {
  const results = resultsOf(report, series);
  const of = (figure: (result: ScenarioResult) => number | null, unit = COUNT): string =>
    spread(results.map(figure), unit);
  const isMet = meetsGoal(report, series) ? 'yes' : '**no**';
  return [
    series.scenario,
    series.controller === 'on' ? `Quorate, ${series.profile}` : series.controller,
    String(results.length),
    of((result) => sinceFaultMs(result, 'mitigatedAtMs'), SECONDS),
    of((result) => sinceFaultMs(result, 'recoveredAtMs'), SECONDS),
    of(({ calls }) => calls.failed),
    of(({ forcedLogouts }) => forcedLogouts),
    series.controller === 'on' ? isMet : 'no goal',
    commitsOf(report, series),
  ];
};

export const otherRunsSection = (report: Report): readonly string[] => {
  const rows = allSeries(report).map((series) => rowOf(report, series));
  if (rows.length === 0) return [];
  return [
    '## Other runs',
    '',
    "These runs have the lab's own settings, usually a heartbeat timeout of 300 s, and end on recovery. Times count from the fault. Several runs are shown as the median, with the range.",
    '',
    ...table(HEAD, rows),
  ];
};

/** A scenario's expectations assume its own settings, so a run of the table is judged by the table's goal instead. */
const problemsOf = ({ result, why, settings }: PlayedRun): readonly string[] => {
  if (result === null) return [`came to no result (${why ?? 'unknown'})`];
  return settings === undefined ? shortcomings(result) : [];
};

export const failureSection = (report: Report): readonly string[] => {
  const lines = runsOf(report).flatMap((run) => problemsOf(run).map((problem) => `- ${nameOf(run)}: ${problem}`));
  return lines.length === 0 ? [] : ['## Runs that went wrong', '', ...lines];
};
