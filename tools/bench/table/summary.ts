/** Renders the README's table: a few faults, each against the better of the two set-ups without Quorate. Pure. */
import { table, thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, stillFailingSuffix } from './cells.ts';
import { verdictOf } from './comparison.ts';
import { DEFAULTS, rowOf, SET_UP, TUNED } from './layout.ts';

/** The faults by scenario. Keep a tie among them, and a fault that all members share. */
const FAULTS = {
  'hung-member': 'One JVM hangs',
  'stuck-member': "One member's threads are stuck",
  'host-vanishes': 'One host vanishes',
  'quorum-loss': 'Two of three JVMs hang',
  'all-links-blip': 'All members lose contact for 6 s',
};

const costOf = (cell: Cell): string => {
  const loggedOut = cell.loggedOut.most === 0 ? '' : `, and ${Math.round(cell.loggedOut.mean)} users logged out`;
  return thousands(Math.round(cell.failed.mean)) + loggedOut + stillFailingSuffix(cell);
};

/** @throws Error if one of the faults has not been measured */
export const summaryOf = (runs: readonly PlayedRun[]): readonly string[] =>
  table(
    ['Failed requests when', "Hazelcast's defaults", 'Best measured without Quorate', 'With Quorate', 'Verdict'],
    Object.entries(FAULTS).map(([scenario, fault]) => {
      const row = rowOf(scenario);
      const [defaults, tuned, own] = [DEFAULTS, TUNED, SET_UP].map((column) => row && cellOf(runs, row, column));
      if (!(row && defaults && tuned && own)) throw new Error(`${scenario} has not been measured`);
      // As in the verdict, lost data decides first.
      const isTuned = (tuned.losses.mean - defaults.losses.mean || tuned.failed.mean - defaults.failed.mean) < 0;
      const best = isTuned ? tuned : defaults;
      const bestCost = `${costOf(best)} (${isTuned ? 'tuned' : 'defaults'})`;
      return [fault, costOf(defaults), bestCost, costOf(own), verdictOf(row, own, best)];
    }),
  );
