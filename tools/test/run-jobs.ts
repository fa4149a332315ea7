/** Runs test jobs by their schedule, each of them once. */
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { reasonOf } from '../../lab/namespaces/command.ts';
import { PATHS } from '../../lab/setup/paths.ts';
import { describeMissing } from '../../lab/setup/tools.ts';
import { durationText } from './durations.ts';
import { filesOf, isVitestJob, type Job } from './jobs.ts';
import { CHECKOUT, COMPILE_CACHE } from './projects.ts';
import { BUILT_FUNCTIONS, createProvider, type Provide } from './requirements.ts';
import { type Options, runScript } from './run-script.ts';
import type { Schedule } from './schedule.ts';
import { logOf, measurementsOf, RESULTS } from './stored-results.ts';
import { type Counts, closingLines, hasFailed, type JobResult, statusOf } from './tally.ts';
import { countsIn } from './vitest-report.ts';

export interface RunOptions {
  /** If set, a job that lacks a tool fails. Otherwise the job is skipped. */
  readonly isStrict: boolean;
  /** Called as soon as a job ends, with its result and its full output. Returns the result to report. */
  readonly store?: (job: Job, result: JobResult, log: string) => JobResult;
}

/** Vitest allows its own teardown 10 s; the rest is for a busy machine. */
const EXIT_WITHIN_MS = 60_000;
/** Of a job that fails beside others, only the end of the output is printed, if the whole is stored. */
const FAILURE_LINES = 15;
const REPORTERS = ['minimal', './test/support/vitest/progress-reporter.ts', 'json'];

/** The exit code of a process that Ctrl+C has ended. */
export const INTERRUPTED = 130;

/** A failed job does not stop the later ones. @returns `null` if the run was interrupted */
export const runJobs = async (schedule: Schedule, { isStrict, store }: RunOptions): Promise<JobResult[] | null> => {
  const { opening, alone, sideBySide, labs, last } = schedule;
  const background = opening ? [opening.background] : [];
  const foreground = opening?.foreground ?? [];
  const jobs = [...background, ...foreground, ...alone, ...sideBySide, ...last];
  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interruption.abort());
  const { signal } = interruption;
  setMaxListeners(0, signal);
  signal.addEventListener('abort', () => console.log('\nStopping. Pending downloads and builds end first.'));
  const provide = createProvider();
  const results: JobResult[] = [];
  let isBackgroundRunning = true;

  const runOne = async (job: Job): Promise<void> => {
    // Only one job at a time can show its output.
    const isShown = (): boolean => !(sideBySide.includes(job) || (foreground.includes(job) && isBackgroundRunning));
    const isBackground = background.includes(job) && foreground.length > 0;
    const place = `[${jobs.indexOf(job) + 1}/${jobs.length}] ${job.name}`;
    console.log(isShown() ? `\n=== ${place}: ${job.title}` : `${'start'.padEnd(9)}${place}`);
    let log = '';
    let unshown = '';
    const onOutput = (text: string): void => {
      log += text;
      unshown += text;
      if (!isShown()) return;
      process.stdout.write(unshown);
      unshown = '';
    };
    const context = { provide, isStrict, isBackground, signal, onOutput, isStored: store !== undefined };
    const startedAtMs = performance.now();
    const counts = await runJob(job, context);
    if (isBackground) isBackgroundRunning = false;
    if (signal.aborted) return;
    const ended = { job: job.name, ...counts, seconds: (performance.now() - startedAtMs) / 1_000 };
    const result = store?.(job, ended, log) ?? ended;
    results.push(result);
    if ((unshown !== '' || !isShown()) && !signal.aborted)
      console.log(endingOf(place, result, unshown, context.isStored));
  };
  const runInTurn = async (queue: Job[]): Promise<void> => {
    for (let job = queue.shift(); job !== undefined && !signal.aborted; job = queue.shift()) await runOne(job);
  };

  await Promise.all([runInTurn([...background]), runInTurn([...foreground])]);
  await runInTurn([...alone]);
  if (sideBySide.length > 0 && !signal.aborted) {
    console.log(`\n=== ${sideBySide.length} jobs, ${labs} at a time`);
    // A download or a build would starve the labs that are already running.
    await provideAll(sideBySide, provide);
    const queue = [...sideBySide];
    await Promise.all(Array.from({ length: labs }, async () => await runInTurn(queue)));
  }
  await runInTurn([...last]);
  return signal.aborted ? null : results;
};

const endingOf = (place: string, result: JobResult, log: string, isStored: boolean): string => {
  const line = `${statusOf(result).padEnd(9)}${place}, ${durationText(result.seconds)}`;
  if (statusOf(result) === 'ok') return line;
  const lines = log.trimEnd().split('\n');
  const details = isStored ? [...lines.slice(-FAILURE_LINES), `Whole output: ${RESULTS}/${logOf(result)}`] : lines;
  return [line, ...details.map((each) => `       | ${each}`)].join('\n');
};

const provideAll = async (jobs: readonly Job[], provide: Provide): Promise<void> =>
  void (await Promise.allSettled(jobs.map(async ({ needs = [] }) => await provide(needs))));

/** Prints the table. @returns the exit code */
export const report = (results: readonly JobResult[]): number => {
  console.log(`\n${closingLines(results, process.uptime()).join('\n')}`);
  return results.some(hasFailed) ? 1 : 0;
};

const NONE: Counts = { passed: 0, failed: 0, skipped: [], failures: [] };

interface JobContext extends Required<Pick<Options, 'signal' | 'onOutput' | 'isBackground'>> {
  readonly provide: Provide;
  readonly isStrict: boolean;
  readonly isStored: boolean;
}

const runJob = async (job: Job, context: JobContext): Promise<Counts> => {
  const { signal, onOutput, isBackground, isStored } = context;
  const unprepared = await prepare(job, context);
  if (unprepared !== null || signal.aborted) return unprepared ?? NONE;
  const environment = {
    NODE_COMPILE_CACHE: COMPILE_CACHE,
    ...(job.needs?.includes('functions') && { BUILT_FUNCTIONS }),
    ...(isStored && { MEASUREMENTS: measurementsOf(job.name) }),
    ...job.environment,
  };
  const options = { signal, onOutput, isBackground, environment };
  if (isVitestJob(job)) return await runVitest(filesOf(job), options);
  return (await runScript(job.script, options)) ? { ...NONE, passed: 1 } : { ...NONE, failed: 1 };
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

/** A run that exits with an error but has no failed test, as after an unhandled rejection, counts as one failure. */
const runVitest = async (files: readonly string[], options: Options): Promise<Counts> => {
  const reportFile = join(PATHS.work, `vitest-${randomUUID()}.json`);
  const reporters = [...REPORTERS.map((reporter) => `--reporter=${reporter}`), `--outputFile.json=${reportFile}`];
  // Vitest writes to a pipe here. FORCE_COLOR would also reach the programs whose output the tests read.
  const colour = process.stdout.isTTY ? '--color' : '--no-color';
  const exits = { hasResult: () => existsSync(reportFile), withinMs: EXIT_WITHIN_MS };
  const args = ['node_modules/vitest/vitest.mjs', 'run', colour, ...reporters, ...files];
  // The report leaves unhandled errors out, and a run that hangs while it exits has no exit code to show them.
  let hasUnhandledError = false;
  const onOutput = (text: string): void => {
    hasUnhandledError ||= /Vitest caught \d+ unhandled error/.test(text);
    options.onOutput?.(text);
  };
  const isComplete = (await runScript(args, { ...options, onOutput, exits })) && !hasUnhandledError;
  const counts = countsIn(reportFile, CHECKOUT);
  rmSync(reportFile, { force: true });
  return { ...counts, failed: Math.max(counts.failed, isComplete ? 0 : 1) };
};
