/** Runs the final check of `npm run lab -- all` on the stored results of the jobs that play a scenario. */
import { existsSync, readFileSync } from 'node:fs';
import { validate } from '../../lab/measure/result.ts';
import { unusedPermissions } from '../../lab/measure/unused-permissions.ts';
import { digestOf } from './inputs.ts';
import { JOBS } from './jobs.ts';
import { CHECKOUT } from './projects.ts';
import { SCENARIO_JOBS } from './scenario-jobs.ts';
import { readSource } from './source.ts';
import { measurementsOf, RESULTS, readResult } from './stored-results.ts';

const source = readSource(CHECKOUT);
const jobs = [...JOBS, ...SCENARIO_JOBS].filter(({ scenario }) => scenario !== undefined);
const absent = jobs.filter(
  (job) => readResult(RESULTS, job.name, digestOf(job, source)) === null || !existsSync(measurementsOf(job.name)),
);

const problems =
  absent.length > 0
    ? [`${absent.length} of ${jobs.length} scenarios have no result on this source: run them first`]
    : unusedPermissions(jobs.map(({ name }) => validate(JSON.parse(readFileSync(measurementsOf(name), 'utf8')))));
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
