/** Compares the recommended set-up with its goals. Pure. */
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import type { PlayedRun } from '../report.ts';
import { type Cell, cellOf, describeRange, isStillFailing } from './cells.ts';
import { ALL_ROWS, type Row, SET_UP, TUNED } from './layout.ts';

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
    ...(isStillFailing(own) ? ['not mitigated'] : []),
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
  ALL_ROWS.flatMap((row) => {
    const own = cellOf(runs, row, SET_UP);
    const misses = own === undefined ? [] : missesIn(row, own, cellOf(runs, row, TUNED));
    return misses.length === 0 ? [] : `${row.fault}: ${misses.join('; ')}`;
  });
