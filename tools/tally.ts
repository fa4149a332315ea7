/** The counts of `npm test`, the rule for retries, and the lines with which the run ends. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';

export interface Tally {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** The test files with failures, and the failed tests, as test/tally-reporter.ts names them. */
  readonly files?: readonly string[];
  readonly names?: readonly string[];
  /** What failed at first and passed when it was retried. */
  readonly retries?: readonly string[];
}

/**
 * Real processes and sockets have deadlines of seconds, which they miss now and then while the lanes share the processor. Unit and
 * simulated tests have no such excuse: one that fails only sometimes has found a defect.
 */
const WITH_REAL_PROCESSES = ['process', 'host', 'contract', 'fence', 'versions', 'lab'];
/** More failed files than this are no accident. */
const RETRIED_FILES_MAX = 6;

/** @param again runs the given files of the project once more */
export const retried = async (
  project: string,
  first: Tally,
  again: (files: readonly string[]) => Promise<Tally>,
): Promise<Tally> => {
  const { files = [], names = [] } = first;
  const isRetried =
    WITH_REAL_PROCESSES.includes(project) &&
    files.length > 0 &&
    files.length <= RETRIED_FILES_MAX &&
    files.every((file) => existsSync(file));
  if (!isRetried) return first;
  const { passed, failed, skipped } = await again(files);
  // A test that skips itself the second time has not passed.
  if (failed > 0 || passed < first.failed || skipped > first.skipped) return first;
  // A file can also fail as a whole, in a hook.
  const whole = files
    .map((file) => relative('.', file))
    .filter((file) => !names.some((name) => name.startsWith(file)));
  const retries = [...names, ...whole];
  return { passed: first.passed + first.failed, failed: 0, skipped: first.skipped, retries };
};

const countsOf = ({ passed, failed, skipped }: Tally): string =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;

export const closingLines = (tallies: ReadonlyMap<string, Tally>): readonly string[] => {
  const all = [...tallies.values()];
  const sum = (key: 'passed' | 'failed' | 'skipped'): number =>
    all.reduce((total, each) => total + each[key], 0);
  const retries = all.flatMap((each) => each.retries ?? []);
  return [
    ...[...tallies].map(([name, tally]) => `${name.padEnd(20)}${countsOf(tally)}`),
    '',
    retries.length === 0 ? 'No retries.' : `Passed only when retried (${retries.length}):`,
    ...retries.map((name) => `  ${name}`),
    countsOf({ passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') }),
  ];
};
