/** Renders the comparison tables. Pure. */

import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { table } from '../figures.ts';
import { keyOf } from '../plan.ts';
import { type PlayedRun, type Report, runsOf, type Session } from '../report.ts';
import { type Cell, cellOf, describeRange, type Range, stillFailingSuffix } from './cells.ts';
import { comparisonOf, VERDICT_RULE, verdictOf } from './comparison.ts';
import {
  COLUMNS,
  type Column,
  DEFAULTS,
  LAGGING,
  LAGGING_ROWS,
  ROWS,
  type Row,
  SET_UP,
  SLOW_LAG_S,
  STARTER,
  STARTER_ROWS,
  TABLE_RUNS,
} from './layout.ts';

type Runs = readonly PlayedRun[];

const lossOf = (count: Range, what: string): readonly string[] =>
  count.most === 0 ? [] : [`**${describeRange(count)} ${what}**`];

const costOf = (cell: Cell): string =>
  [
    ...lossOf(cell.loggedOut, 'logged out'),
    ...lossOf(cell.lostWrites, 'writes lost'),
    describeRange(cell.failed) + stillFailingSuffix(cell),
  ].join(', ');

/** The length of a cell's pauses, which differs from run to run. */
const pausesOf = ({ results }: Cell): string => {
  const lengths = results.flatMap(({ gcPauseMs }) => (gcPauseMs === undefined ? [] : Math.round(gcPauseMs / 1_000)));
  return lengths.length === 0 ? '' : `, paused for ${lengths.join(', ')} s`;
};

const recoveryOf = (cell: Cell): string => {
  const { recoveryS, needlessKills } = cell;
  const time = (recoveryS === null ? 'does not apply' : describeRange(recoveryS)) + stillFailingSuffix(cell);
  if (needlessKills === null) return time;
  const count = describeRange(needlessKills);
  const kills = `${count} needless kill${count === '1' ? '' : 's'}`;
  return needlessKills.most === 0 ? time : `${time}, **${kills}**`;
};

const lineOf = (runs: Runs, row: Row, columns: readonly Column[], describe: (cell: Cell) => string): string[] => [
  row.fault,
  ...columns.map((column) => cellOf(runs, row, column)).map((cell) => (cell ? describe(cell) : 'not measured')),
];

const headsOf = (columns: readonly Column[]): string[] => ['Fault', ...columns.map(({ head }) => head)];

/** The rows that have a result in any of the columns. */
const measured = (runs: Runs, rows: readonly Row[], columns: readonly Column[]): readonly Row[] =>
  rows.filter((row) => columns.some((column) => cellOf(runs, row, column)));

const verdictIn = (runs: Runs, row: Row): string => {
  const compared = comparisonOf(runs, row);
  if (compared === undefined) return '';
  const verdict = compared.verdict === 'worse' ? '**worse**' : compared.verdict;
  return compared.prices.length === 0 ? verdict : `${verdict}, at the price of ${compared.prices.join(' and ')}`;
};

const comparison = (runs: Runs, rows: readonly Row[]): readonly string[] => [
  'Each cell has the **failed requests**, after any users who were logged out and any acknowledged writes that a later read did not show. Several runs are shown as their mean and range. *Still failing* means that requests still failed in the last minute of a run, so the count is a lower limit. A user whose session was unreadable at the end counts as logged out.',
  '',
  ...table(
    [...headsOf(COLUMNS), 'Against tuning'],
    rows.map((row) => [...lineOf(runs, row, COLUMNS, (cell) => costOf(cell) + pausesOf(cell)), verdictIn(runs, row)]),
  ),
  '',
  '[Tuning](tuning.md#what-the-benchmark-shows) explains the results.',
  '',
  ...VERDICT_RULE,
  '',
  '### Seconds until all members serve again',
  '',
  'A recovery counts only if it lasted until the run ended; *never* means that none did. A kill or termination is needless if the member had no fault, or one that ends by itself.',
  '',
  ...table(
    headsOf(COLUMNS),
    rows.map((row) => lineOf(runs, row, COLUMNS, recoveryOf)),
  ),
];

const starter = (runs: Runs): readonly string[] => {
  const rows = measured(runs, STARTER_ROWS, [STARTER]);
  if (rows.length === 0) return [];
  return [
    '',
    '### Where a team starts',
    '',
    "Failed requests with Hazelcast's defaults, including its single backup. Quorate has the profile `balanced`, and `failover: act` where there is a standby group.",
    '',
    ...table(
      headsOf([DEFAULTS, STARTER]),
      rows.map((row) => lineOf(runs, row, [DEFAULTS, STARTER], costOf)),
    ),
  ];
};

const lagging = (runs: Runs): readonly string[] =>
  LAGGING_ROWS.flatMap((row) => {
    const [slow, usual] = [LAGGING, SET_UP].map((column) => cellOf(runs, row, column));
    if (slow === undefined || usual === undefined) return [];
    return [
      '',
      '### A slower load balancer',
      '',
      `The tables assume that a deregistered target gets requests for another ${PRODUCTION.deregistrationLagMs / 1_000} s. With ${SLOW_LAG_S} s, the failed requests of a hang with the recommended set-up are ${costOf(slow)} instead of ${costOf(usual)} (${verdictOf(row, slow, usual)}).`,
    ];
  });

const distinct = (texts: readonly string[]): string => [...new Set(texts)].join('; ');

const ranQuorate = ({ runs }: Session): boolean => runs.some(({ controller }) => controller === 'on');

const datesOf = (sessions: readonly Session[]): string => {
  const days = sessions.map(({ machine }) => machine.date.slice(0, 10)).toSorted();
  return days[0] === days.at(-1) ? `on ${days[0]}` : `from ${days[0]} to ${days.at(-1)}`;
};

/** Only the cells with Quorate depend on its version. */
const commitsOf = (sessions: readonly Session[]): string => {
  const commits = new Set(sessions.filter(ranQuorate).map(({ machine }) => machine.commit ?? 'unknown'));
  if (commits.size > 1) return `, with Quorate at ${commits.size} different commits`;
  return commits.size === 0 ? '' : `, with Quorate at commit ${[...commits].join()}`;
};

/** Names the faults of each commit, once the recommended set-up has been measured at several. */
const faultsByCommit = (sessions: readonly Session[]): readonly string[] => {
  const byCommit = Map.groupBy(sessions, ({ machine }) => machine.commit ?? 'unknown');
  const lines = [...byCommit].flatMap(([commit, some]) => {
    const faults = measured(runsOf({ sessions: some }), ROWS, [SET_UP]).map(({ fault }) => fault);
    return faults.length === 0 ? [] : `- ${commit}: ${faults.join(', ')}`;
  });
  return lines.length < 2 ? [] : ['', 'The recommended set-up was measured at these commits:', '', ...lines];
};

const provenanceOf = (report: Report, runs: readonly PlayedRun[]): readonly string[] => {
  const sessions = report.sessions.filter((each) => each.runs.some((run) => runs.includes(run)));
  const machines = sessions.map(({ machine }) => machine);
  const where = machines.map(
    ({ cores, cpu, memoryGiB, os, node, java }) =>
      `${cores} cores (${cpu}), ${memoryGiB} GiB, ${os}, Node ${node}, ${java}`,
  );
  const loads = runs.flatMap(({ load }) => load?.mean ?? []);
  return [
    `Measured ${datesOf(sessions)}${commitsOf(sessions)}. Machine: ${distinct(where)}.`,
    ...(loads.length === 0
      ? []
      : [
          `Its load average during a run, including the lab, was between ${Math.min(...loads)} and ${Math.max(...loads)}. \`tools/bench/published.json\` has each run and its commit.`,
        ]),
  ];
};

export const tableSection = (report: Report): readonly string[] => {
  const planned = new Set(TABLE_RUNS.map(keyOf));
  const runs = runsOf(report).filter((run) => planned.has(keyOf(run)) && run.result !== null);
  const heading = ['## With and without Quorate', ''];
  if (runs.length === 0) {
    return [...heading, `**The comparison described under [Method](#method) has not been measured yet.**`];
  }
  return [
    ...heading,
    ...comparison(runs, measured(runs, ROWS, COLUMNS)),
    ...starter(runs),
    ...lagging(runs),
    '',
    ...provenanceOf(report, runs),
    ...(runs.length < planned.size ? [`The tables rest on ${runs.length} of the ${planned.size} planned runs.`] : []),
    ...faultsByCommit(report.sessions),
  ];
};
