/** `npm run test:release` and `test:full`. Each job's result is stored at once, so an interrupted run resumes. */
import { mkdirSync } from 'node:fs';
import { availableParallelism, freemem } from 'node:os';
import { join, matchesGlob } from 'node:path';
import { Command, Option } from 'commander';
import { COVERED } from './test/covered-scenarios.ts';
import { type Durations, durationText, readDurations, saveDurations } from './test/durations.ts';
import { digestOf } from './test/inputs.ts';
import { JOBS, type Job, jobsUpTo } from './test/jobs.ts';
import { wholeFrom } from './test/number-options.ts';
import { CHECKOUT } from './test/projects.ts';
import { INTERRUPTED, report, runJobs } from './test/run-jobs.ts';
import { SCENARIO_JOBS } from './test/scenario-jobs.ts';
import { expectedSeconds, labsFor, type Schedule, scheduleOf } from './test/schedule.ts';
import { readSource, type Source } from './test/source.ts';
import { RESULTS, readResult, storeResult } from './test/stored-results.ts';
import { type JobResult, statusOf } from './test/tally.ts';

interface Options {
  readonly fast?: true;
  readonly scenarios?: true;
  readonly labs: number;
  readonly saveDurations?: true;
  readonly only?: readonly string[];
  readonly list?: true;
  readonly json?: true;
}

const FOLDER = join(CHECKOUT, RESULTS);
const TIER = process.argv.includes('--release') ? 'release' : 'full';
const EVERY_JOB = [...JOBS, ...SCENARIO_JOBS];
/** For a job that has never passed: the average of 24 scenarios (measured). */
const ASSUMED_SECONDS = 180;
const NPM = `npm run test:${TIER} --`;

const command: Command = new Command(NPM)
  .description('Runs every test job that has not yet passed on this source.')
  .addOption(new Option('--release').hideHelp())
  .option('--fast', 'only the jobs of test:release, without its scenarios and its journey')
  .addOption(
    new Option('--scenarios', 'only the scenarios that test:release leaves out, without large clusters and CAS')
      .conflicts(['release', 'fast', 'only'])
      .hideHelp(TIER === 'release'),
  )
  .option('--only <job...>', "run these jobs, even if they have passed; a name may have *, as 'scenario.*'")
  .option('--labs <n>', 'how many labs run side by side', wholeFrom(1), labsFor(availableParallelism(), freemem()))
  .option('--list', 'list the jobs with their stored results and last durations, and run nothing')
  .option('--json', 'the same as JSON')
  .option('--save-durations', 'write the last durations to tools/test/durations.json, and run nothing')
  .showHelpAfterError(`(${NPM} --help lists the options, and --list the jobs)`)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));

const readCheckout = (): Source => {
  try {
    return readSource(CHECKOUT);
  } catch {
    return command.error('error: git lists the files on which a result depends, so run this in a git clone');
  }
};

const refuse = (pattern: string): never => {
  const scenario = pattern.replace(/^scenario\./, '');
  return command.error(
    Object.hasOwn(COVERED, scenario)
      ? `error: ${scenario} has no job, because others cover it (tools/test/covered-scenarios.ts). To play it: npm run lab -- ${scenario}`
      : `error: no job of this run is named ${pattern}`,
  );
};

const chooseJobs = ({ fast, scenarios, only }: Options): readonly Job[] => {
  const all = fast ? jobsUpTo('release').filter(({ name }) => name !== 'journey') : jobsUpTo(TIER, EVERY_JOB);
  if (scenarios) return all.filter(({ tier, name }) => tier === 'full' && /^scenario\.(?!large\.|cas\.)/.test(name));
  if (only === undefined) return all;
  const matches = ({ name, scenario }: Job, pattern: string): boolean =>
    matchesGlob(name, pattern) || (scenario !== undefined && matchesGlob(`scenario.${scenario}`, pattern));
  const known = TIER === 'full' && !fast ? EVERY_JOB : all;
  const unknown = only.find((pattern) => !known.some((job) => matches(job, pattern)));
  if (unknown !== undefined) refuse(unknown);
  return known.filter((job) => only.some((pattern) => matches(job, pattern)));
};

const planOf = (due: readonly Job[], labs: number, durations: Durations): [Schedule, string] => {
  const secondsOf = ({ name }: Job): number => durations.get(name) ?? ASSUMED_SECONDS;
  const schedule = scheduleOf(due, labs, secondsOf);
  const { length: sharing } = schedule.sideBySide;
  const unknown = due.filter(({ name }) => !durations.has(name)).length;
  const sentences = [
    `Jobs to run: ${due.length}${sharing > 0 ? `, ${sharing} of them ${labs} at a time` : ''}.`,
    `Expected time: about ${durationText(expectedSeconds(schedule, secondsOf))}`,
    ...(unknown > 0 ? [`(assuming ${durationText(ASSUMED_SECONDS)} each for ${unknown} without a last duration)`] : []),
  ];
  return [schedule, `${sentences.join(' ')}.`];
};

const list = (jobs: readonly Job[], resultOf: (job: Job) => JobResult | null, durations: Durations): void => {
  const width = Math.max(...jobs.map(({ name }) => name.length)) + 2;
  for (const job of jobs) {
    const seconds = durations.get(job.name);
    const last = (seconds === undefined ? '-' : `${seconds} s`).padStart(6);
    console.log(
      `${statusOf(resultOf(job)).padEnd(9)}${job.tier.padEnd(8)}${last}  ${job.name.padEnd(width)}${job.title}`,
    );
  }
};

const main = async (): Promise<number> => {
  const options = command.parse().opts<Options>();
  const durations = readDurations(FOLDER, EVERY_JOB);
  if (options.saveDurations) {
    saveDurations(durations);
    console.log(`Saved the durations of ${durations.size} of ${EVERY_JOB.length} jobs.`);
    return 0;
  }
  const source = readCheckout();
  const { revision } = source;
  const jobs = chooseJobs(options);
  const digests = new Map(jobs.map((job) => [job, digestOf(job, source)]));
  const resultOf = (job: Job): JobResult | null => readResult(FOLDER, job.name, digests.get(job) ?? '');
  if (options.json) {
    const rows = jobs.map((job) => {
      const { name, tier } = job;
      return { name, tier, result: resultOf(job), lastSeconds: durations.get(name) ?? null };
    });
    console.log(JSON.stringify({ revision, jobs: rows }, null, 2));
    return 0;
  }
  console.log(`Testing ${revision}. Results and logs: ${RESULTS}`);
  if (options.list) list(jobs, resultOf, durations);
  const due = options.only === undefined ? jobs.filter((job) => statusOf(resultOf(job)) !== 'ok') : jobs;
  if (due.length < jobs.length)
    console.log(`${jobs.length - due.length} of ${jobs.length} jobs have already passed on this source.`);
  const [schedule, plan] = planOf(due, options.labs, durations);
  if (due.length > 0) console.log(plan);
  if (options.list) return 0;
  mkdirSync(FOLDER, { recursive: true });
  let hasChanged = false;
  const store = (job: Job, result: JobResult, log: string): JobResult => {
    const inputs = digestOf(job, readSource(CHECKOUT));
    if (inputs === digests.get(job)) return storeResult(FOLDER, result, inputs, log);
    console.error(
      `\nThe source changed, so the result of ${job.name} is not stored. Start long runs in a separate clone.`,
    );
    // The other labs must end too.
    process.emit('SIGINT');
    hasChanged = true;
    return result;
  };
  if ((await runJobs(schedule, { isStrict: true, store })) === null) {
    console.log('\nInterrupted. Finished jobs are stored, and the next run continues with the others.');
    return hasChanged ? 2 : INTERRUPTED;
  }
  const exitCode = report(jobs.flatMap((job) => resultOf(job) ?? []));
  // A job whose tests all skipped themselves has checked nothing. Only `test:full` has jobs that a machine may not support.
  return TIER === 'release' && jobs.some((job) => statusOf(resultOf(job)) !== 'ok') ? 1 : exitCode;
};

process.exitCode = await main();
