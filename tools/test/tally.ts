/** The results of test jobs, and the summary table at the end of a run. Pure. */
import * as v from 'valibot';

/** `test:release` and `test:full` store this. */
export const JobResult = v.object({
  job: v.string(),
  passed: v.number(),
  failed: v.number(),
  /** The tests that skipped themselves, as `FILE > NAME`. */
  skipped: v.array(v.string()),
  /** The failed tests, in the same format, and the files that failed in an import or a hook. */
  failures: v.array(v.string()),
  seconds: v.number(),
  /** The tools without which the job could not run. */
  missing: v.exactOptional(v.array(v.string())),
  /** How often the job has failed on the same source before this result. */
  earlierFailures: v.exactOptional(v.number()),
});
export type JobResult = v.InferOutput<typeof JobResult>;
export type Counts = Omit<JobResult, 'job' | 'seconds'>;

export const hasFailed = ({ failed }: JobResult): boolean => failed > 0;

/** A job whose tests all skipped themselves has checked nothing, and so has not passed. */
export const statusOf = (result: JobResult | null): 'ok' | 'FAILED' | 'not run' => {
  if (result !== null && hasFailed(result)) return 'FAILED';
  return result === null || result.passed === 0 ? 'not run' : 'ok';
};

const countsOf = (results: readonly JobResult[]): string => {
  const sum = (count: (result: JobResult) => number): number => results.reduce((total, each) => total + count(each), 0);
  const skipped = sum((each) => each.skipped.length);
  const counts = `${sum((each) => each.passed)} passed, ${sum((each) => each.failed)} failed`;
  return skipped > 0 ? `${counts}, ${skipped} skipped` : counts;
};

const rowOf = (result: JobResult, width: number): string => {
  const { job, seconds, missing, earlierFailures = 0 } = result;
  const name = `${statusOf(result).padEnd(9)}${job.padEnd(width)}`;
  if (missing !== undefined) return `${name}${' '.repeat(10)}needs ${missing.join(', ')}`;
  const earlier = earlierFailures > 0 ? ` (earlier failures on this source: ${earlierFailures})` : '';
  return `${name}${`${Math.round(seconds)} s`.padStart(8)}  ${countsOf([result])}${earlier}`;
};

const TOTAL = 'this run';

const totalLine = (seconds: number, width: number): string =>
  `${' '.repeat(9)}${TOTAL.padEnd(width)}${`${Math.round(seconds)} s`.padStart(8)}  ${(seconds / 60).toFixed(1)} min`;

const skippedLines = (results: readonly JobResult[]): readonly string[] => {
  const byFile = Map.groupBy(
    results.flatMap(({ skipped }) => skipped),
    (test) => test.split(' > ')[0],
  );
  // The title of a test that can skip itself names its prerequisite.
  return [...byFile.values()].map(
    ([first, ...more]) => `Skipped: ${first}${more.length > 0 ? ` (and ${more.length} more in this file)` : ''}`,
  );
};

const leftOutLines = (results: readonly JobResult[]): readonly string[] => {
  const leftOut = results.filter(({ missing }) => missing !== undefined);
  if (leftOut.length === 0) return [];
  const tools = new Set(leftOut.flatMap(({ missing = [] }) => missing));
  const jobs = leftOut.map(({ job }) => job);
  return [`Left out for lack of ${[...tools].join(', ')}: ${jobs.join(', ')}`];
};

/**
 * The last line is `N passed, N failed`, which CI systems read.
 * @param seconds the run's wall time. Jobs overlap, so their times do not add up to it.
 */
export const closingLines = (results: readonly JobResult[], seconds: number): readonly string[] => {
  const width = Math.max(TOTAL.length, ...results.map(({ job }) => job.length));
  return [
    ...results.map((result) => rowOf(result, width)),
    totalLine(seconds, width),
    '',
    ...skippedLines(results),
    ...leftOutLines(results),
    ...results.flatMap(({ failures }) => failures.map((test) => `Failed: ${test}`)),
    countsOf(results),
  ];
};
