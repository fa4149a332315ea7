/** The goals of the table's cells with Quorate. Pure. */
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { seconds, thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Impact, resultOf } from './cells.ts';
import { type Cell, COLUMNS, cellOf, ROWS } from './layout.ts';

/** A cell is one run, so failed requests that differ by no more than this are a tie. */
export const TIE_PERCENT = 15;
/** With the profile `fast`, a hang fails at most one in this many of the requests that fail without Quorate. */
const FAST_HANG_FACTOR = 3;
/** How much longer than the application's start a total loss may last. */
const TOTAL_LOSS_MARGIN_MS = 12_000;

const failsMore = (own: Impact, without: Impact | undefined): readonly string[] =>
  without && own.failed * 100 > without.failed * (100 + TIE_PERCENT)
    ? [`${thousands(own.failed)} failed requests against ${thousands(without.failed)}`]
    : [];

const slowHang = (cell: Cell, own: Impact, without: Impact | undefined): readonly string[] => {
  if (cell.scenario !== 'hung-member' || cell.settings !== 'tuned' || without === undefined) return [];
  const goal = Math.floor(without.failed / FAST_HANG_FACTOR);
  return own.failed > goal ? [`${thousands(own.failed)} failed requests against a goal of ${thousands(goal)}`] : [];
};

const slowTotalLoss = ({ scenario }: Cell, { outageMs }: Impact): readonly string[] => {
  const goalMs = PRODUCTION.appStartMs + TOTAL_LOSS_MARGIN_MS;
  return scenario === 'total-loss-restart' && outageMs !== null && outageMs > goalMs
    ? [`${seconds(outageMs)} against a goal of ${seconds(goalMs)}`]
    : [];
};

const harmIn = ({ wronglyKilled, sessions, railsBroken }: ScenarioResult): readonly string[] => [
  ...(wronglyKilled > 0 ? ['a member was wrongly killed'] : []),
  ...(sessions.lost > 0 ? [`${sessions.lost} sessions with a live copy were lost`] : []),
  ...railsBroken.map((rule) => `safety rule ${rule} was violated`),
];

/** Describes what is wrong with a cell's result, given the impact of the same settings without Quorate. */
type Check = (cell: Cell, result: ScenarioResult, own: Impact, without: Impact | undefined) => readonly string[];

const losses: Check = (_, result, own, without) => [
  ...(own.outageMs === null ? ['not mitigated'] : []),
  ...failsMore(own, without),
  ...harmIn(result),
];

const misses: Check = (cell, result, own, without) => [
  ...losses(cell, result, own, without),
  ...slowHang(cell, own, without),
  ...slowTotalLoss(cell, own),
];

const problemsIn = (runs: readonly PlayedRun[], cell: Cell, check: Check): readonly string[] => {
  const own = resultOf(runs, cell);
  if (own?.impact === undefined) return [];
  const baseline = COLUMNS.find(({ controller, settings }) => controller !== 'on' && settings === cell.settings);
  return check(cell, own, own.impact, baseline && resultOf(runs, cellOf(cell.scenario, baseline))?.impact);
};

const problemsOf = (runs: readonly PlayedRun[], check: Check): readonly string[] =>
  ROWS.flatMap(({ fault, scenario }) =>
    COLUMNS.filter(({ controller }) => controller === 'on').flatMap((column) => {
      const problems = problemsIn(runs, cellOf(scenario, column), check);
      return problems.length === 0 ? [] : `${fault}, ${column.settings} with Quorate: ${problems.join('; ')}`;
    }),
  );

/** @returns a sentence for each measured cell in which Quorate does harm, is worse than none, or does not end the outage */
export const lossesOf = (runs: readonly PlayedRun[]): readonly string[] => problemsOf(runs, losses);

/** @returns a sentence for each measured cell with Quorate that loses, or misses another goal */
export const missesOf = (runs: readonly PlayedRun[]): readonly string[] => problemsOf(runs, misses);
