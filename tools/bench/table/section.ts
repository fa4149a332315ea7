/** Renders the comparison tables. Pure. */

import { PRODUCTION } from '../../../lab/run/conditions.ts';
import { table } from '../figures.ts';
import { keyOf } from '../plan.ts';
import { type PlayedRun, type Report, runsOf, type Session } from '../report.ts';
import { type Cell, cellOf, describeRange, type Range, stillFailingSuffix } from './cells.ts';
import { comparisonOf, describeComparison, VERDICT_RULE, verdictOf } from './comparison.ts';
import {
  BALANCED,
  BALANCED_ROWS,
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
import { bestRivalOf } from './summary.ts';
import { watchdogSection } from './watchdog.ts';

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

/** Check these sentences whenever a row is measured again. */
const READING: readonly string[] = [
  '### What the benchmark shows',
  '',
  "Tuning alone is slow to end stuck threads, repeated pauses, full request pools and a hang, or never does. A free watchdog ends them too, so only [the comparison with it](#against-a-local-watchdog) shows what Quorate adds there. Quorate also beats tuning on a slow leak. Most other faults are a tie, although restarted members return minutes sooner. Two of Quorate's wins have a price:",
  '',
  '- **A vanished host** fails fewer requests because the profile `fast` waits 3 s, and tuning 10 s. For the same reason, Quorate needlessly kills a member that is offline for 6 s.',
  '- **A cut link** loses no writes, but requests fail until the member has spent its [budget](rules.md#degraded-members) and is gone. Tuning drops it sooner, though only with [an option that we do not recommend](adr/0031-a-budget-of-failing-time.md#hazelcasts-own-remedy-for-a-cut-link). The dropped member keeps serving, so writes are lost.',
  '',
  'Quorate can also do worse:',
  '',
  '- Packet loss has the same budget, so tuning can fail fewer requests. But tuning can lose writes there.',
  '- A host that vanishes during a probe gets the whole tolerance, so tuning can be quicker.',
  '- With one backup, two hung members of three fail requests for a minute. The sessions that only they hold stay in [quarantine](rules.md#quarantine), so those users are logged out.',
];

const comparison = (runs: Runs, rows: readonly Row[]): readonly string[] => [
  'Each cell has the **failed requests**, after any users who were logged out and any acknowledged writes that a later read did not show. Several runs are shown as their mean and range. *Still failing* means that requests still failed in the last minute of a run, so the count is a lower limit. A user whose session was unreadable at the end counts as logged out.',
  '',
  ...table(
    [...headsOf(COLUMNS), 'Against tuning'],
    rows.map((row) => [
      ...lineOf(runs, row, COLUMNS, (cell) => costOf(cell) + pausesOf(cell)),
      describeComparison(comparisonOf(runs, row)),
    ]),
  ),
  '',
  ...READING,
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

const balanced = (runs: Runs): readonly string[] => {
  const lines = BALANCED_ROWS.flatMap((row) => {
    const [own, fast] = [BALANCED, SET_UP].map((column) => cellOf(runs, row, column));
    const best = bestRivalOf(runs, row);
    if (own === undefined || best === undefined) return [];
    const rival = `${costOf(best.cell)} (${best.name})`;
    return [
      [row.fault, rival, costOf(own), fast ? costOf(fast) : '-', verdictOf(row, own, best.cell), recoveryOf(own)],
    ];
  });
  if (lines.length === 0) return [];
  return [
    '',
    '### The default profile',
    '',
    'Failed requests with the recommended set-up, but with the profile `balanced`. It [shortens its waits](rules.md#short-waits) because it counts three copies. The verdict and the seconds are those of the default profile, and this verdict does not name its price.',
    '',
    ...table(
      ['Fault', 'Best without Quorate', BALANCED.head, 'Profile `fast`', 'Verdict', 'Seconds until all serve'],
      lines,
    ),
  ];
};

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
    '',
    'With one backup, two hung members hold the last copy of some data. Quorate [waits for them](rules.md#several-members-at-once) before it fails over, and requests fail meanwhile.',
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
const versionsOf = (sessions: readonly Session[]): string =>
  new Set(sessions.filter(ranQuorate).map(({ machine }) => machine.commit)).size > 1
    ? ', with several versions of Quorate'
    : '';

/** A faster processor starts a JVM sooner, which can decide a verdict when a whole cluster restarts. */
const processorsOf = (sessions: readonly Session[]): string =>
  new Set(sessions.map(({ machine }) => machine.cpu)).size > 1
    ? ' The processor differs between runs, and its speed affects how soon a restarted member serves.'
    : '';

const provenanceOf = (report: Report, runs: readonly PlayedRun[]): string => {
  const sessions = report.sessions.filter((each) => each.runs.some((run) => runs.includes(run)));
  const where = sessions.map(
    ({ machine: { cores, memoryGiB, os, node, java } }) =>
      `${cores} cores, ${memoryGiB} GiB, ${os}, Node ${node}, ${java}`,
  );
  return `Measured ${datesOf(sessions)}${versionsOf(sessions)}. Machine: ${distinct(where)}.${processorsOf(sessions)} \`tools/bench/published.json\` has each run, with its commit, processor and load.`;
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
    '![Failed requests, lost data and the time until all members serve again, for each fault](images/benchmark.svg)',
    '',
    ...comparison(runs, measured(runs, ROWS, COLUMNS)),
    '',
    ...watchdogSection(runs),
    ...balanced(runs),
    ...starter(runs),
    ...lagging(runs),
    '',
    provenanceOf(report, runs),
  ];
};
