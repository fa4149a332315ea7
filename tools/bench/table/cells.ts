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
  readonly failed: Range;
  /** Requests still failed at the end of a run. */
  readonly isUnmitigated: boolean;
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

/** @returns `undefined` when the cell has not been measured */
export const cellOf = (runs: readonly PlayedRun[], row: Row, column: Column): Cell | undefined => {
  const results = runs
    .filter((run) => run.scenario === row.scenario)
    .filter((run) => run.controller === column.controller && run.settings === column.settings)
    .flatMap(({ result }) => result ?? []);
  const impacts = results.flatMap(({ impact }) => impact ?? []);
  if (impacts.length === 0) return undefined;
  const kills = results.flatMap(({ killed }) => (killed ? killed.healthy + (row.isTransient ? killed.faulty : 0) : []));
  return {
    results,
    loggedOut: rangeOf(impacts.map(({ loggedOut, lockedOut }) => loggedOut + lockedOut)),
    lostWrites: rangeOf(results.map(({ lostWrites = 0 }) => lostWrites)),
    // The impact counts from when the fault is complete, but a JVM fails requests while its Metaspace is still filling.
    failed: rangeOf(results.map(({ calls }) => calls.failed)),
    isUnmitigated: results.some((result) => stillFails(row, result)),
    recoveryS:
      findScenario(row.scenario)?.latentMs === undefined
        ? rangeOf(results.map((each) => recoverySOf(row, each)))
        : null,
    needlessKills: kills.length === 0 ? null : rangeOf(kills),
  };
};

const whole = (value: number): string => (value === Infinity ? 'never' : thousands(Math.round(value)));

/** Formats a range as `304 (251-355)`, or as one value if the runs agree. A mean above 0 is never shown as 0. */
export const describeRange = ({ mean, least, most }: Range): string => {
  if (whole(least) === whole(most)) return whole(mean);
  if (most === Infinity) return `${whole(least)} to never`;
  return `${mean < 1 ? mean.toFixed(1) : whole(mean)} (${whole(least)}-${whole(most)})`;
};
