/** `npm run test:full`: every job. Each result is stored with its commit at once, so an interrupted run resumes. */
import { mkdirSync } from 'node:fs';
import { join, matchesGlob, relative } from 'node:path';
import { Command } from 'commander';
import { PATHS } from '../lab/setup/paths.ts';
import { type Job, jobsUpTo } from './test/jobs.ts';
import { CHECKOUT } from './test/projects.ts';
import { INTERRUPTED, report, runJobs } from './test/run-jobs.ts';
import { scenarioJobs } from './test/scenario-jobs.ts';
import { readResult, revisionOf, storeResult } from './test/stored-results.ts';
import { type JobResult, statusOf } from './test/tally.ts';

interface Options {
  readonly fast?: true;
  readonly only?: readonly string[];
  readonly list?: true;
  readonly json?: true;
}

const command: Command = new Command('npm run test:full --')
  .description('Runs every test job that has not yet passed on this source.')
  .option('--fast', 'leave out the lab scenarios and what test:versions runs')
  .option('--only <job...>', "run these jobs, even if they have passed; a name may have *, as 'scenario.*'")
  .option('--list', 'list the jobs with their stored results, and run nothing')
  .option('--json', 'the same as JSON')
  .showHelpAfterError('(npm run test:full -- --help lists the options, and --list the jobs)')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));

const currentRevision = (): string => {
  try {
    return revisionOf(CHECKOUT);
  } catch {
    return command.error('error: results are stored by commit, so run this in a git clone');
  }
};

const chooseJobs = ({ fast, only }: Options, folder: string): readonly Job[] => {
  const all = fast ? jobsUpTo('full') : [...jobsUpTo('versions'), ...scenarioJobs(folder)];
  if (only === undefined) return all;
  const unknown = only.find((pattern) => !all.some(({ name }) => matchesGlob(name, pattern)));
  if (unknown !== undefined) command.error(`error: no job is named ${unknown}${fast ? ' with --fast' : ''}`);
  return all.filter(({ name }) => only.some((pattern) => matchesGlob(name, pattern)));
};

const list = (jobs: readonly Job[], folder: string): void => {
  const width = Math.max(...jobs.map(({ name }) => name.length)) + 2;
  for (const { name, tier, title } of jobs) {
    const status = statusOf(readResult(folder, name));
    console.log(`${status.padEnd(9)}${tier.padEnd(11)}${name.padEnd(width)}${title}`);
  }
};

const main = async (): Promise<number> => {
  const options = command.parse().opts<Options>();
  const revision = currentRevision();
  const folder = join(PATHS.work, 'test-results', revision);
  const jobs = chooseJobs(options, folder);
  if (options.json) {
    const rows = jobs.map(({ name, tier }) => ({ name, tier, result: readResult(folder, name) }));
    console.log(JSON.stringify({ revision, jobs: rows }, null, 2));
    return 0;
  }
  console.log(`Results and logs: ${relative(CHECKOUT, folder)}`);
  if (options.list) {
    list(jobs, folder);
    return 0;
  }
  const isDue = ({ name }: Job): boolean => statusOf(readResult(folder, name)) !== 'ok';
  const due = options.only === undefined ? jobs.filter(isDue) : jobs;
  if (due.length < jobs.length)
    console.log(`${jobs.length - due.length} of ${jobs.length} jobs have already passed on this source.`);
  mkdirSync(folder, { recursive: true });
  const store = (result: JobResult, log: string): JobResult => {
    if (currentRevision() === revision) return storeResult(folder, result, log);
    console.error(
      `\nThe source changed during ${result.job}, so its result is not stored. Start long runs in a separate clone.`,
    );
    return process.exit(2);
  };
  if ((await runJobs(due, { isStrict: true, store })) === null) {
    console.log('\nInterrupted. Finished jobs are stored, and the next run continues with the others.');
    return INTERRUPTED;
  }
  return report(jobs.flatMap(({ name }) => readResult(folder, name) ?? []));
};

process.exitCode = await main();
