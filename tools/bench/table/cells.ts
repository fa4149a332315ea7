/** Which runs a cell needs, and the figures that they give. Pure. */
import { median } from '../../../lab/measure/measure.ts';
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, rivalOf } from './layout.ts';

export type Impact = NonNullable<ScenarioResult['impact']>;

/** Two times are close within one interval of the ELB health check, or within a quarter of the longer one. */
export const CLOSE = { ms: 5_000, share: 0.25, users: 10 } as const;

export const runsOfCell = (runs: readonly PlayedRun[], cell: Cell): readonly PlayedRun[] =>
  runs.filter(
    ({ scenario, controller, settings }) =>
      scenario === cell.scenario && controller === cell.controller && settings === cell.settings,
  );

const impactAt = (runs: readonly PlayedRun[], cell: Cell, seed: number): Impact | undefined =>
  runsOfCell(runs, cell).findLast((run) => run.seed === seed)?.result?.impact;

/** A service that never returns logs nobody out, so users who are locked out count as well. */
export const usersLost = ({ loggedOut, lockedOut }: Impact): number => loggedOut + lockedOut;

const areClose = (one: Impact, other: Impact): boolean => {
  if (one.outageMs === null || other.outageMs === null) return false;
  const marginMs = Math.max(CLOSE.ms, CLOSE.share * Math.max(one.outageMs, other.outageMs));
  const users = Math.abs(usersLost(one) - usersLost(other));
  return Math.abs(one.outageMs - other.outageMs) <= marginMs || (users > 0 && users <= CLOSE.users);
};

/** Only the first runs decide on repeats, so that the plan stays the same while the repeats come in. */
export const seedsOf = (runs: readonly PlayedRun[], cell: Cell): readonly number[] => {
  const own = impactAt(runs, cell, 1);
  const rival = impactAt(runs, rivalOf(cell), 1);
  return own && rival && areClose(own, rival) ? [1, 2, 3] : [1];
};

export interface Figures extends Impact {
  /** `pending`: the figures are of the first run, and its repeats are not complete. */
  readonly basis: 'single' | 'median' | 'pending';
}

/** @returns `undefined` when the cell has not been measured */
export const figuresOf = (runs: readonly PlayedRun[], cell: Cell): Figures | undefined => {
  const first = impactAt(runs, cell, 1);
  if (first === undefined) return undefined;
  const seeds = seedsOf(runs, cell);
  if (seeds.length === 1) return { ...first, basis: 'single' };
  const all = seeds.flatMap((seed) => impactAt(runs, cell, seed) ?? []);
  if (all.length < seeds.length) return { ...first, basis: 'pending' };
  const middle = (key: keyof Impact): number | null => median(all.map((each) => each[key]));
  return {
    outageMs: middle('outageMs'),
    failed: middle('failed') ?? 0,
    loggedOut: middle('loggedOut') ?? 0,
    lockedOut: middle('lockedOut') ?? 0,
    basis: 'median',
  };
};
