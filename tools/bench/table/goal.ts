/** Compares the recommended set-up with tuning alone, and with its goals. Pure. */
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, describeRange, type Range } from './cells.ts';
import { ROWS, type Row, SET_UP, TUNED } from './layout.ts';

/**
 * Timing alone can set two runs this many requests apart for each victim: a health check interval of 5 s, at 20 requests
 * a second. Repeated runs with tuning alone spread by about as much (docs/benchmarks.md).
 */
export const PHASE_REQUESTS = 100;
/** The mean of the failed requests, at most, as a share of that with tuning alone. */
const GOAL_SHARES: Readonly<Record<string, number>> = {
  'hung-member': 0.6,
  'long-gc': 1,
  'metaspace-zombie': 1,
  'host-vanishes': 1,
  'quorum-loss': 1,
  'packet-loss': 1,
};
/** The time within which all members serve again after two of three have hung. */
const MAJORITY_RECOVERY_S = 60;

export type Verdict = 'better' | 'tie' | 'worse';

const compare = (own: Range, other: Range, margin: number): Verdict => {
  if (own.least > other.most + margin) return 'worse';
  return own.most + margin < other.least ? 'better' : 'tie';
};

/**
 * Users logged out decide, and then failed requests. A single run has no range, so it gets a margin. A count that was
 * still rising at the end is only a lower limit, so it cannot make Quorate better.
 */
export const verdictOf = ({ victims = 1 }: Row, own: Cell, tuned: Cell): Verdict => {
  const byUsers = compare(own.loggedOut, tuned.loggedOut, 0);
  const isSingle = own.results.length === 1 || tuned.results.length === 1;
  const failed = own.isUnmitigated ? { ...own.failed, most: Infinity } : own.failed;
  return byUsers === 'tie' ? compare(failed, tuned.failed, isSingle ? victims * PHASE_REQUESTS : 0) : byUsers;
};

const harmIn = ({ wronglyKilled, sessions, lostWrites, railsBroken }: ScenarioResult): readonly string[] => [
  ...(wronglyKilled > 0 ? ['a member was wrongly killed'] : []),
  ...(sessions.lost > 0 ? [`${sessions.lost} sessions with a live copy were lost`] : []),
  ...(lostWrites === undefined ? [] : [`${lostWrites} acknowledged writes were lost`]),
  ...railsBroken.map((rule) => `safety rule ${rule} was violated`),
];

const missesIn = ({ scenario }: Row, own: Cell, tuned: Cell | undefined): readonly string[] => {
  const goal = (tuned?.failed.mean ?? Infinity) * (GOAL_SHARES[scenario] ?? Infinity);
  const isSlow = scenario === 'quorum-loss' && (own.recoveryS?.mean ?? 0) > MAJORITY_RECOVERY_S;
  return [
    ...(own.isUnmitigated ? ['not mitigated'] : []),
    ...(tuned && own.loggedOut.mean > tuned.loggedOut.mean
      ? [`${describeRange(own.loggedOut)} users logged out against ${describeRange(tuned.loggedOut)}`]
      : []),
    ...(own.failed.mean > goal
      ? [`${describeRange(own.failed)} failed requests against a goal of ${Math.floor(goal)}`]
      : []),
    ...(isSlow ? [`not all members served again within ${MAJORITY_RECOVERY_S} s`] : []),
    ...new Set(own.results.flatMap(harmIn)),
  ];
};

/** @returns a sentence for each measured row in which the recommended set-up misses a goal, or does harm */
export const missesOf = (runs: readonly PlayedRun[]): readonly string[] =>
  ROWS.flatMap((row) => {
    const own = cellOf(runs, row, SET_UP);
    const misses = own === undefined ? [] : missesIn(row, own, cellOf(runs, row, TUNED));
    return misses.length === 0 ? [] : `${row.fault}: ${misses.join('; ')}`;
  });
