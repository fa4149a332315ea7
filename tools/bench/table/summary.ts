/** Renders the README's table: a few faults, each against the best set-up that was measured without Quorate. Pure. */
import { table, thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, stillFailingSuffix } from './cells.ts';
import { verdictOf } from './comparison.ts';
import { BALANCED, type Column, DEFAULTS, MERGE_ROW, type Row, rowOf, STARTER, TUNED, WATCHDOG } from './layout.ts';

type Line = readonly [scenario: string, fault: string, own?: Column];

/** Keep a tie among the faults, and one that all members share. */
const LINES: readonly Line[] = [
  ['hung-member', 'One JVM hangs'],
  ['hung-member', 'One JVM hangs, with a single backup', STARTER],
  ['stuck-member', "One member's threads are stuck"],
  ['host-vanishes', 'One host vanishes'],
  ['quorum-loss', 'Two of three JVMs hang'],
  [MERGE_ROW.scenario, 'Two of three JVMs pause for 150 s'],
  ['all-links-blip', 'All members lose contact for 6 s'],
  ['database-stalls-restart', 'A database stalls all members for 60 s'],
];

const failedOf = (cell: Cell): string => thousands(Math.round(cell.failed.mean)) + stillFailingSuffix(cell);
const meansOf = (cells: readonly (Cell | undefined)[], figure: 'loggedOut' | 'lostWrites' | 'undoneLogouts'): string =>
  cells.map((cell) => (cell ? Math.round(cell[figure].mean) : '-')).join(' / ');

/** As in the verdict, lost data decides first. */
const byCost = (one: Cell, other: Cell): number =>
  one.losses.mean - other.losses.mean || one.failed.mean - other.failed.mean;

/** The best of the set-ups without Quorate that were measured for this fault. */
export const bestRivalOf = (runs: readonly PlayedRun[], row: Row): { cell: Cell; name: string } | undefined =>
  [DEFAULTS, TUNED, WATCHDOG]
    .flatMap((column) => {
      const cell = cellOf(runs, row, column);
      return cell ? [{ cell, name: column.settings }] : [];
    })
    .toSorted((one, other) => byCost(one.cell, other.cell))[0];

/** @returns no line unless the fault has been measured both with Quorate and without */
const linesOf = (
  runs: readonly PlayedRun[],
  [scenario, fault, column = BALANCED]: Line,
): readonly (readonly string[])[] => {
  const row = rowOf(scenario);
  const [own, best] = [row && cellOf(runs, row, column), row && bestRivalOf(runs, row)];
  if (row === undefined || own === undefined || best === undefined) return [];
  const defaults = cellOf(runs, row, DEFAULTS);
  const failed = [
    defaults ? failedOf(defaults) : 'not measured',
    `${failedOf(best.cell)} (${best.name})`,
    failedOf(own),
  ];
  return [[fault, ...failed, meansOf([defaults, best.cell, own], 'loggedOut'), verdictOf(row, own, best.cell)]];
};

/** What members that return from a pause do to the data, in the order of the table's columns. */
const mergeHarmOf = (runs: readonly PlayedRun[]): readonly string[] => {
  const cells = [
    cellOf(runs, MERGE_ROW, DEFAULTS),
    bestRivalOf(runs, MERGE_ROW)?.cell,
    cellOf(runs, MERGE_ROW, BALANCED),
  ];
  if (cells.slice(1).includes(undefined)) return [];
  const [writes, logouts] = (['lostWrites', 'undoneLogouts'] as const).map((figure) => meansOf(cells, figure));
  return [
    '',
    `After the pause of 150 s, in the same order: lost writes ${writes}; undone logouts ${logouts}. A dash means not measured.`,
  ];
};

export const summaryOf = (runs: readonly PlayedRun[]): readonly string[] => [
  ...table(
    [
      'Failed requests when',
      "Hazelcast's defaults",
      'Best measured without Quorate',
      'With Quorate',
      'Users logged out, in that order',
      'Verdict',
    ],
    LINES.flatMap((line) => linesOf(runs, line)),
  ),
  ...mergeHarmOf(runs),
];
