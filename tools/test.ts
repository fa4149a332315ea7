/** `npm test`, `npm run test:quick` and `.ci/run`: the jobs of a tier and of the tiers below it (tools/test/jobs.ts). */
import { Command, Option } from 'commander';
import { jobsUpTo, QUICK } from './test/jobs.ts';
import { INTERRUPTED, report, runJobs } from './test/run-jobs.ts';
import { overlapped } from './test/schedule.ts';

const { quick, ci } = new Command('npm test --')
  .description('Runs the tests. To run one file: npx vitest run FILE')
  .addOption(new Option('--quick', 'only the cheap tests, on any OS').conflicts('ci'))
  .option('--ci', 'also the jobs that CI adds')
  .showHelpAfterError()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<{ readonly quick?: true; readonly ci?: true }>();

const jobs = quick ? [QUICK] : jobsUpTo(ci ? 'ci' : 'test');
const results = await runJobs(overlapped(jobs), { isStrict: process.env['CI'] === 'true' });
process.exitCode = results === null ? INTERRUPTED : report(results);
