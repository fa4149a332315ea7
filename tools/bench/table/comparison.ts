/** The rule that decides whether the recommended set-up beats tuning alone, as the page states it and as code. Pure. */
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, isStillFailing, type Range } from './cells.ts';
import { ROWS, type Row, SET_UP, TUNED } from './layout.ts';

/**
 * Timing alone can set two runs this many requests apart for each victim: a health check interval of 5 s, at 20 requests
 * a second. Repeated runs with tuning alone spread by about as much (docs/benchmarks.md).
 */
const PHASE_REQUESTS = 100;

/** Change this rule only before a measurement, never to suit its results. */
export const VERDICT_RULE: readonly string[] = [
  '### How the verdict is decided',
  '',
  '1. **Lost data decides first.** A user who is logged out and a lost write each count as one loss. A column wins if its whole range is below the range of the other.',
  `2. **Failed requests decide next,** in the same way. If either cell has a single run, the ranges must be over ${PHASE_REQUESTS} requests apart for each member that fails, because the timing of the health check causes that much. A column that lost more data on average cannot win this way.`,
  '3. **A run that was still failing gives only a lower limit.** Quorate cannot win with such a run, although tuning can. If neither wins, the verdict is *undecided*. Without such a run, it is a *tie*.',
  '4. **The verdict names its price.** Every row says if Quorate has more needless kills than tuning. Acting sooner on a fault also means acting on [a similar one that ends by itself](#method), so a win names such kills in that row too. A win on lost data says if it failed more requests.',
  '',
  'The time until all members serve again does not enter the verdict.',
];

export type Verdict = 'better' | 'tie' | 'undecided' | 'worse';

export interface Comparison {
  readonly verdict: Verdict;
  /** What Quorate paid for the verdict, as phrases that can follow "at the price of". */
  readonly prices: readonly string[];
}

const compare = (own: Range, other: Range, margin: number): Verdict => {
  if (own.least > other.most + margin) return 'worse';
  return own.most + margin < other.least ? 'better' : 'tie';
};

const byRequests = ({ victims = 1 }: Row, own: Cell, other: Cell): Verdict => {
  const isSingle = own.results.length === 1 || other.results.length === 1;
  return compare(own.failed, other.failed, isSingle ? victims * PHASE_REQUESTS : 0);
};

const byCounts = (row: Row, own: Cell, other: Cell): Verdict => {
  const byLosses = compare(own.losses, other.losses, 0);
  if (byLosses !== 'tie') return byLosses;
  const verdict = byRequests(row, own, other);
  const [winner, loser] = verdict === 'better' ? [own, other] : [other, own];
  return winner.losses.mean > loser.losses.mean ? 'tie' : verdict;
};

export const verdictOf = (row: Row, own: Cell, other: Cell): Verdict => {
  const verdict = byCounts(row, own, other);
  if (verdict === 'better' && isStillFailing(own)) return 'undecided';
  return verdict === 'tie' && [own, other].some(isStillFailing) ? 'undecided' : verdict;
};

const killsMoreThanTuning = (runs: readonly PlayedRun[], row: Row): boolean => {
  const [own, tuned] = [SET_UP, TUNED].map((column) => cellOf(runs, row, column)?.needlessKills?.mean);
  return own !== undefined && tuned !== undefined && own > tuned;
};

const pricesOfWin = (runs: readonly PlayedRun[], row: Row, own: Cell, tuned: Cell): readonly string[] => [
  ...(byRequests(row, own, tuned) === 'worse' ? ['more failed requests'] : []),
  ...ROWS.filter((other) => row.resembles?.includes(other.scenario) && killsMoreThanTuning(runs, other)).map(
    ({ fault }) => `a needless kill in "${fault}"`,
  ),
];

/** @returns `undefined` unless the row has been measured both with Quorate and with tuning alone */
export const comparisonOf = (runs: readonly PlayedRun[], row: Row): Comparison | undefined => {
  const [own, tuned] = [SET_UP, TUNED].map((column) => cellOf(runs, row, column));
  if (own === undefined || tuned === undefined) return undefined;
  const verdict = verdictOf(row, own, tuned);
  const prices = [
    ...(killsMoreThanTuning(runs, row) ? ['a needless kill'] : []),
    ...(verdict === 'better' ? pricesOfWin(runs, row, own, tuned) : []),
  ];
  return { verdict, prices };
};
