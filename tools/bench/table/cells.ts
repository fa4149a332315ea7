/** Finds the run and the figures of a cell. Pure. */
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import type { PlayedRun } from '../report.ts';
import type { Cell } from './layout.ts';

export type Impact = NonNullable<ScenarioResult['impact']>;

/** @returns `undefined` when the cell has not been measured */
export const resultOf = (runs: readonly PlayedRun[], cell: Cell): ScenarioResult | undefined =>
  runs.findLast(
    ({ scenario, controller, settings }) =>
      scenario === cell.scenario && controller === cell.controller && settings === cell.settings,
  )?.result ?? undefined;
