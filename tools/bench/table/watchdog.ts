/** Renders the comparison with a local watchdog. Pure. */
import { table } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, describeRange, stillFailingSuffix } from './cells.ts';
import { comparisonOf, describeComparison } from './comparison.ts';
import { type Row, SET_UP, WATCHDOG, WATCHDOG_ROWS } from './layout.ts';

const lossesOf = ({ loggedOut, lostWrites }: Cell): string => {
  const sessions = loggedOut.most === 0 ? '0' : `**${describeRange(loggedOut)}**`;
  return lostWrites.most === 0 ? sessions : `${sessions}, and **${describeRange(lostWrites)} writes**`;
};

const figuresOf = (cell: Cell | undefined): readonly string[] =>
  cell === undefined
    ? ['0', 'not measured', '', '', '']
    : [
        String(cell.results.length),
        describeRange(cell.failed) + stillFailingSuffix(cell),
        lossesOf(cell),
        cell.needlessKills === null ? 'not counted' : describeRange(cell.needlessKills),
        cell.recoveryS === null ? 'does not apply' : describeRange(cell.recoveryS),
      ];

const linesOf = (runs: readonly PlayedRun[], row: Row): readonly (readonly string[])[] => [
  [row.fault, WATCHDOG.head, ...figuresOf(cellOf(runs, row, WATCHDOG)), ''],
  ['', 'Quorate', ...figuresOf(cellOf(runs, row, SET_UP)), describeComparison(comparisonOf(runs, row, WATCHDOG))],
];

const HEADS = [
  'Fault',
  'Remedy',
  'Runs',
  'Failed requests',
  'Lost sessions',
  'Needless kills',
  'Seconds until all serve',
  "Quorate's verdict",
];

export const watchdogSection = (runs: readonly PlayedRun[]): readonly string[] => [
  '### Against a local watchdog',
  '',
  'The [watchdog](#method) is monit on each host, which kills a JVM that does not answer for 10 s. It is free, and knows nothing of the other members. Quorate has the recommended set-up. The verdict follows [the same rule](#how-the-verdict-is-decided), with the watchdog in place of tuning. The last two faults hit all members at once, and end by themselves.',
  '',
  ...table(
    HEADS,
    WATCHDOG_ROWS.flatMap((row) => linesOf(runs, row)),
  ),
  '',
  'A watchdog with a limit of 3 s ties the hang, at the price of killing in every garbage collection of that length. It failed 177 requests in a single run, which is not among the stored ones.',
];
