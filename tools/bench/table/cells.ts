/** Collects the figures of a cell from its runs. Pure. */
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import { findScenario } from '../../../lab/scenarios/all.ts';
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Column, type Row, SETTLE_S } from './layout.ts';

/** A figure over the runs of a cell. */
export interface Range {
  readonly mean: number;
  readonly least: number;
  readonly most: number;
}

export interface Cell {
  readonly results: readonly ScenarioResult[];
  /** Users who lost their session, or could not read it at the end. */
  readonly loggedOut: Range;
  /** Acknowledged writes that a later read did not show. */
  readonly lostWrites: Range;
  /** Sessions that were valid again after a logout. */
  readonly undoneLogouts: Range;
  /** The sum of `loggedOut` and `lostWrites` in each run. */
  readonly losses: Range;
  readonly failed: Range;
  /** The number of runs in which requests still failed at the end. */
  readonly stillFailingRuns: number;
  /** Seconds until all members served again; `Infinity`: not within the run. `null` for a fault that is announced or slow. */
  readonly recoveryS: Range | null;
  /** `null`: no run has counted them. */
  readonly needlessKills: Range | null;
}

const rangeOf = (values: readonly number[]): Range => ({
  mean: values.reduce((sum, each) => sum + each, 0) / values.length,
  least: Math.min(...values),
  most: Math.max(...values),
});

const stillFails = ({ isLasting }: Row, { impact }: ScenarioResult): boolean =>
  impact?.outageMs === null || (isLasting === true && (impact?.calmMs ?? 0) < SETTLE_S * 1_000);

const recoverySOf = (row: Row, result: ScenarioResult): number => {
  const { allServingAtMs = null, faultAtMs } = result;
  return allServingAtMs === null || stillFails(row, result) ? Infinity : (allServingAtMs - (faultAtMs ?? 0)) / 1_000;
};

const loggedOutIn = ({ impact }: ScenarioResult): number => (impact?.loggedOut ?? 0) + (impact?.lockedOut ?? 0);

const lostWritesIn = ({ lostWrites = 0 }: ScenarioResult): number => lostWrites;

/** The impact counts from the time of the fault. Where that time is too late, only the whole run includes all failures. */
const failedIn = ({ isTimedLate }: Row, { calls, impact }: ScenarioResult): number =>
  isTimedLate || impact === undefined ? calls.failed : impact.failed;

/** @returns `undefined` when the cell has not been measured */
export const cellOf = (runs: readonly PlayedRun[], row: Row, column: Column): Cell | undefined => {
  const results = runs
    .filter((run) => run.scenario === row.scenario)
    .filter(
      (run) =>
        run.controller === column.controller && run.settings === column.settings && run.profile === column.profile,
    )
    .flatMap(({ result }) => result ?? []);
  if (results.every(({ impact }) => impact === undefined)) return undefined;
  const kills = results.map(({ killed }) => killed.healthy + (row.isTransient ? killed.faulty : 0));
  return {
    results,
    loggedOut: rangeOf(results.map(loggedOutIn)),
    lostWrites: rangeOf(results.map(lostWritesIn)),
    undoneLogouts: rangeOf(results.map(({ sessions }) => sessions.resurrected)),
    losses: rangeOf(results.map((result) => loggedOutIn(result) + lostWritesIn(result))),
    failed: rangeOf(results.map((result) => failedIn(row, result))),
    stillFailingRuns: results.filter((result) => stillFails(row, result)).length,
    recoveryS:
      findScenario(row.scenario)?.latentMs === undefined
        ? rangeOf(results.map((each) => recoverySOf(row, each)))
        : null,
    needlessKills: kills.length === 0 ? null : rangeOf(kills),
  };
};

export const isStillFailing = ({ stillFailingRuns }: Cell): boolean => stillFailingRuns > 0;

/** The words that follow every figure of a cell whose runs have not all ended; '' if they have. */
export const stillFailingSuffix = ({ stillFailingRuns, results }: Cell): string => {
  if (stillFailingRuns === 0) return '';
  return `, still failing${stillFailingRuns < results.length ? ` in ${stillFailingRuns} of ${results.length} runs` : ''}`;
};

const whole = (value: number): string => (value === Infinity ? 'never' : thousands(Math.round(value)));

/** Formats a range as `304 (251-355)`, or as one value if the runs agree. A mean above 0 is never shown as 0. */
export const describeRange = ({ mean, least, most }: Range): string => {
  if (whole(least) === whole(most)) return whole(mean);
  if (most === Infinity) return `${whole(least)} to never`;
  return `${mean < 1 ? mean.toFixed(1) : whole(mean)} (${whole(least)}-${whole(most)})`;
};
