/** Runs test jobs sequentially, each of them once. Tests with real-time deadlines need exclusive use of the machine. */
import { join } from 'node:path';
import { reasonOf } from '../../lab/sandbox/command.ts';
import { PATHS } from '../../lab/setup/paths.ts';
import { describeMissing } from '../../lab/setup/tools.ts';
import { batchesOf, filesOf, isVitestJob, type Job } from './jobs.ts';
import { BUILT_FUNCTIONS, createProvider, type Provide } from './requirements.ts';
import { type Options, runScript } from './run-script.ts';
import { closingLines, hasFailed, type JobResult } from './tally.ts';

export interface RunOptions {
  /** If set, a job that lacks a tool fails. Otherwise the job is skipped. */
  readonly isStrict: boolean;
  /** If set, consecutive jobs of one group share a run, which is faster, but gives them only one result. */
  readonly isGrouped?: boolean;
  /** Called as soon as a job ends, with its result and its full output. Returns the result to report. */
  readonly store?: (result: JobResult, log: string) => JobResult;
}

/** The line with which test/support/vitest/tally-reporter.ts ends a run. */
const TALLY = /^(\d+) passed, (\d+) failed(?:, \d+ skipped)?\n/m;
/** Vitest allows its own teardown 10 s; the rest is for a busy machine. */
const EXIT_WITHIN_MS = 60_000;
/** Every job starts processes that load the same TypeScript. The cache saves each of them about a second (measured). */
const NODE_COMPILE_CACHE = join(PATHS.work, 'compile-cache');
const REPORTERS = ['minimal', './test/support/vitest/progress-reporter.ts', './test/support/vitest/tally-reporter.ts'];

/** The exit code of a process that Ctrl+C has ended. */
export const INTERRUPTED = 130;

/** A failed job does not stop the later ones. @returns `null` if the run was interrupted */
export const runJobs = async (
  jobs: readonly Job[],
  { isStrict, isGrouped = false, store = (result) => result }: RunOptions,
): Promise<readonly JobResult[] | null> => {
  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interruption.abort());
  const { signal } = interruption;
  signal.addEventListener('abort', () => console.log('\nStopping. Pending downloads and builds end first.'));
  const provide = createProvider();
  const results: JobResult[] = [];
  const batches = isGrouped ? batchesOf(jobs) : jobs.map((job) => [job]);
  for (const [index, batch] of batches.entries()) {
    const headings = batch.map(({ name, title }) => `=== [${index + 1}/${batches.length}] ${name}: ${title}`);
    console.log(`\n${headings.join('\n')}`);
    let log = '';
    const onOutput = (text: string): void => {
      log += text;
      process.stdout.write(text);
    };
    const startedAtMs = performance.now();
    const [outcomes] = await Promise.all([
      runBatch(batch, { provide, isStrict, signal, onOutput }),
      isGrouped && prepareBeside(batch, jobs, provide),
    ]);
    if (signal.aborted) return null;
    const seconds = (performance.now() - startedAtMs) / 1_000;
    results.push(...outcomes.map((outcome) => store({ ...outcome, seconds }, log)));
  }
  return results;
};

/**
 * Downloads and builds leave a core idle, so they run beside a batch that has no real-time deadlines. The provider keeps
 * each outcome, and the job that needs it reports a failure. The batch's time includes them.
 */
export const prepareBeside = async (batch: readonly Job[], jobs: readonly Job[], provide: Provide): Promise<void> => {
  if (!batch.every((job) => isVitestJob(job) && job.group === 'computing')) return;
  await Promise.allSettled(jobs.map(async ({ needs = [] }) => await provide(needs)));
};

/** Prints the table. @returns the exit code */
export const report = (results: readonly JobResult[]): number => {
  console.log(`\n${closingLines(results).join('\n')}`);
  return results.some(hasFailed) ? 1 : 0;
};

type Counts = Omit<JobResult, 'job' | 'seconds'>;

const NONE: Counts = { passed: 0, failed: 0, skipped: [], failures: [] };

interface JobContext extends Required<Pick<Options, 'signal' | 'onOutput'>> {
  readonly provide: Provide;
  readonly isStrict: boolean;
}

/** A job that lacks something has a result of its own. The others run without it, and share one result. */
const runBatch = async (batch: readonly Job[], context: JobContext): Promise<readonly Omit<JobResult, 'seconds'>[]> => {
  const ready: Job[] = [];
  const leftOut: Omit<JobResult, 'seconds'>[] = [];
  for (const job of batch) {
    const counts = await prepare(job, context);
    if (counts === null) ready.push(job);
    else leftOut.push({ job: job.name, ...counts });
  }
  const [first, ...others] = ready;
  if (first === undefined || context.signal.aborted) return leftOut;
  return [{ job: ready.map(({ name }) => name).join(' + '), ...(await run([first, ...others], context)) }, ...leftOut];
};

/** @returns `null` if the job can run, and otherwise its result */
const prepare = async ({ needs = [] }: Job, { provide, isStrict, onOutput }: JobContext): Promise<Counts | null> => {
  try {
    const missing = await provide(needs);
    if (missing.length === 0) return null;
    onOutput(`${describeMissing(missing)}\n`);
    return { ...NONE, failed: isStrict ? 1 : 0, missing: missing.map(({ tool }) => tool) };
  } catch (error) {
    onOutput(`${reasonOf(error)}\n`);
    return { ...NONE, failed: 1 };
  }
};

const run = async (jobs: readonly [Job, ...Job[]], { signal, onOutput }: JobContext): Promise<Counts> => {
  const [first] = jobs;
  const built = jobs.some(({ needs }) => needs?.includes('functions')) && { BUILT_FUNCTIONS };
  const variables = Object.fromEntries(jobs.flatMap(({ environment = {} }) => Object.entries(environment)));
  const options = { signal, onOutput, environment: { NODE_COMPILE_CACHE, ...built, ...variables } };
  if (isVitestJob(first)) {
    const settings = jobs.length > 1 ? `--mode=${first.group}` : `--project=${first.project}`;
    return await runVitest([settings, ...jobs.filter(isVitestJob).flatMap(filesOf)], options);
  }
  const { isComplete } = await runScript(first.script, options);
  return isComplete ? { ...NONE, passed: 1 } : { ...NONE, failed: 1 };
};

/** A run that exits with an error but no failed test, or that prints no tally, counts as one failure. */
const runVitest = async (selection: readonly string[], options: Options): Promise<Counts> => {
  const reporters = REPORTERS.map((reporter) => `--reporter=${reporter}`);
  // Vitest writes to a pipe here. FORCE_COLOR would also reach the programs whose output the tests read.
  const colour = process.stdout.isTTY ? '--color' : '--no-color';
  const args = ['node_modules/vitest/vitest.mjs', 'run', colour, ...reporters, ...selection];
  const exits = { result: TALLY, withinMs: EXIT_WITHIN_MS };
  const { isComplete, output } = await runScript(args, { ...options, exits });
  const tally = TALLY.exec(output);
  const [passed = 0, failed = 0] = tally?.slice(1).map(Number) ?? [];
  const isBroken = tally === null || (!isComplete && failed === 0);
  const named = (pattern: RegExp): string[] => [...output.matchAll(pattern)].map(([, name = '']) => name);
  return {
    passed,
    failed: failed + (isBroken ? 1 : 0),
    skipped: named(/^skipped test: (.+)$/gm),
    failures: named(/^failed test: (.+)$/gm),
  };
};
