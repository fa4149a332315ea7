/** The rule that decides whether the recommended set-up beats a rival, as the page states it and as code. Pure. */
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, isStillFailing, type Range } from './cells.ts';
import { type Column, ROWS, type Row, SET_UP, TUNED } from './layout.ts';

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

const killsMore = (runs: readonly PlayedRun[], row: Row, rival: Column): boolean => {
  const [own, other] = [SET_UP, rival].map((column) => cellOf(runs, row, column)?.needlessKills?.mean);
  return own !== undefined && other !== undefined && own > other;
};

const killsInSimilarFaults = (runs: readonly PlayedRun[], row: Row, rival: Column): readonly string[] =>
  ROWS.filter((similar) => row.resembles?.includes(similar.scenario) && killsMore(runs, similar, rival)).map(
    ({ fault }) => `a needless kill in "${fault}"`,
  );

/** @returns `undefined` unless the row has been measured both with Quorate and with its rival */
export const comparisonOf = (runs: readonly PlayedRun[], row: Row, rival: Column = TUNED): Comparison | undefined => {
  const [own, other] = [SET_UP, rival].map((column) => cellOf(runs, row, column));
  if (own === undefined || other === undefined) return undefined;
  const verdict = verdictOf(row, own, other);
  const pricesOfWin = [
    ...(byRequests(row, own, other) === 'worse' ? ['more failed requests'] : []),
    ...killsInSimilarFaults(runs, row, rival),
  ];
  const prices = [
    ...(killsMore(runs, row, rival) ? ['a needless kill'] : []),
    ...(verdict === 'better' ? pricesOfWin : []),
  ];
  return { verdict, prices };
};

/** The text of a verdict in a table; empty without a comparison. */
export const describeComparison = (compared: Comparison | undefined): string => {
  if (compared === undefined) return '';
  const verdict = compared.verdict === 'worse' ? '**worse**' : compared.verdict;
  return compared.prices.length === 0 ? verdict : `${verdict}, at the price of ${compared.prices.join(' and ')}`;
};
