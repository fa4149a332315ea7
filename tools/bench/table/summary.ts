/** Renders the README's table: a few faults, each against the best set-up that was measured without Quorate. Pure. */
import { table, thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, stillFailingSuffix } from './cells.ts';
import { verdictOf } from './comparison.ts';
import { DEFAULTS, type Row, rowOf, SET_UP, TUNED, WATCHDOG } from './layout.ts';

/** The faults by scenario. Keep a tie among them, and a fault that all members share. */
const FAULTS = {
  'hung-member': 'One JVM hangs',
  'stuck-member': "One member's threads are stuck",
  'host-vanishes': 'One host vanishes',
  'quorum-loss': 'Two of three JVMs hang',
  'all-links-blip': 'All members lose contact for 6 s',
  'database-stalls-restart': 'A database stalls all members for 60 s',
};

const costOf = (cell: Cell): string => {
  const loggedOut = cell.loggedOut.most === 0 ? '' : `, and ${Math.round(cell.loggedOut.mean)} users logged out`;
  return thousands(Math.round(cell.failed.mean)) + loggedOut + stillFailingSuffix(cell);
};

/** As in the verdict, lost data decides first. */
const byCost = (one: Cell, other: Cell): number =>
  one.losses.mean - other.losses.mean || one.failed.mean - other.failed.mean;

/** @returns no line unless the fault has been measured both with Quorate and without */
const linesOf = (runs: readonly PlayedRun[], row: Row, fault: string): readonly (readonly string[])[] => {
  const [defaults, own] = [DEFAULTS, SET_UP].map((column) => cellOf(runs, row, column));
  const [best] = [DEFAULTS, TUNED, WATCHDOG]
    .flatMap((column) => {
      const cell = cellOf(runs, row, column);
      return cell ? [{ cell, name: column.settings }] : [];
    })
    .toSorted((one, other) => byCost(one.cell, other.cell));
  if (own === undefined || best === undefined) return [];
  const bestCost = `${costOf(best.cell)} (${best.name})`;
  return [[fault, defaults ? costOf(defaults) : 'not measured', bestCost, costOf(own), verdictOf(row, own, best.cell)]];
};

export const summaryOf = (runs: readonly PlayedRun[]): readonly string[] =>
  table(
    ['Failed requests when', "Hazelcast's defaults", 'Best measured without Quorate', 'With Quorate', 'Verdict'],
    Object.entries(FAULTS).flatMap(([scenario, fault]) => {
      const row = rowOf(scenario);
      return row ? linesOf(runs, row, fault) : [];
    }),
  );
