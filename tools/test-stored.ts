/** `npm run test:release` and `test:full`. Each job's result is stored at once, so an interrupted run resumes. */
import { mkdirSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { Command, Option } from 'commander';
import { digestOf, readSource, type Source } from './test/inputs.ts';
import { JOBS, type Job, jobsUpTo } from './test/jobs.ts';
import { CHECKOUT } from './test/projects.ts';
import { INTERRUPTED, report, runJobs } from './test/run-jobs.ts';
import { SCENARIO_JOBS } from './test/scenario-jobs.ts';
import { RESULTS, readResult, storeResult } from './test/stored-results.ts';
import { type JobResult, statusOf } from './test/tally.ts';

interface Options {
  readonly fast?: true;
  readonly only?: readonly string[];
  readonly list?: true;
  readonly json?: true;
}

const FOLDER = join(CHECKOUT, RESULTS);
const TIER = process.argv.includes('--release') ? 'release' : 'full';
const NPM = `npm run test:${TIER} --`;

const command: Command = new Command(NPM)
  .description('Runs every test job that has not yet passed on this source.')
  .addOption(new Option('--release').hideHelp())
  .option('--fast', 'only the jobs of test:release, without its scenarios and its journey')
  .option('--only <job...>', "run these jobs, even if they have passed; a name may have *, as 'scenario.*'")
  .option('--list', 'list the jobs with their stored results, and run nothing')
  .option('--json', 'the same as JSON')
  .showHelpAfterError(`(${NPM} --help lists the options, and --list the jobs)`)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));

const readCheckout = (): Source => {
  try {
    return readSource(CHECKOUT);
  } catch {
    return command.error('error: git lists the files on which a result depends, so run this in a git clone');
  }
};

const chooseJobs = ({ fast, only }: Options): readonly Job[] => {
  const every = [...JOBS, ...SCENARIO_JOBS];
  const all = fast ? jobsUpTo('release').filter(({ name }) => name !== 'journey') : jobsUpTo(TIER, every);
  if (only === undefined) return all;
  const matches = ({ name, scenario }: Job, pattern: string): boolean =>
    matchesGlob(name, pattern) || (scenario !== undefined && matchesGlob(`scenario.${scenario}`, pattern));
  const known = TIER === 'full' && !fast ? every : all;
  const unknown = only.find((pattern) => !known.some((job) => matches(job, pattern)));
  if (unknown !== undefined) command.error(`error: no job of this run is named ${unknown}`);
  return known.filter((job) => only.some((pattern) => matches(job, pattern)));
};

const main = async (): Promise<number> => {
  const options = command.parse().opts<Options>();
  const source = readCheckout();
  const { revision } = source;
  const jobs = chooseJobs(options);
  const resultOf = (job: Job): JobResult | null => readResult(FOLDER, job.name, digestOf(job, source));
  if (options.json) {
    const rows = jobs.map((job) => ({ name: job.name, tier: job.tier, result: resultOf(job) }));
    console.log(JSON.stringify({ revision, jobs: rows }, null, 2));
    return 0;
  }
  console.log(`Testing ${revision}. Results and logs: ${RESULTS}`);
  if (options.list) {
    const width = Math.max(...jobs.map(({ name }) => name.length)) + 2;
    for (const job of jobs)
      console.log(`${statusOf(resultOf(job)).padEnd(9)}${job.tier.padEnd(9)}${job.name.padEnd(width)}${job.title}`);
    return 0;
  }
  const due = options.only === undefined ? jobs.filter((job) => statusOf(resultOf(job)) !== 'ok') : jobs;
  if (due.length < jobs.length)
    console.log(`${jobs.length - due.length} of ${jobs.length} jobs have already passed on this source.`);
  mkdirSync(FOLDER, { recursive: true });
  const store = (job: Job, result: JobResult, log: string): JobResult => {
    const inputs = digestOf(job, source);
    if (digestOf(job, readSource(CHECKOUT)) === inputs) return storeResult(FOLDER, result, inputs, log);
    console.error(
      `\nThe source changed, so the result of ${job.name} is not stored. Start long runs in a separate clone.`,
    );
    return process.exit(2);
  };
  if ((await runJobs(due, { isStrict: true, store })) === null) {
    console.log('\nInterrupted. Finished jobs are stored, and the next run continues with the others.');
    return INTERRUPTED;
  }
  const exitCode = report(jobs.flatMap((job) => resultOf(job) ?? []));
  // A job whose tests all skipped themselves has checked nothing. Only `test:full` has jobs that a machine may not support.
  return TIER === 'release' && jobs.some((job) => statusOf(resultOf(job)) !== 'ok') ? 1 : exitCode;
};

process.exitCode = await main();
