/**
 * `npm run test:versions -- [--only VERSION]...`: the jobs of the tier `versions` (tools/test/jobs.ts). With releases named, only the adapter's
 * contract with real members of those releases. Downloads what is missing. Exit 1 when a case failed.
 */
import { parseArgs } from 'node:util';
import { RELEASES } from '../test/e2e/hazelcast/releases.ts';
import { isVitestJob, JOBS, type Job } from './test/jobs.ts';
import { INTERRUPTED, report, runJobs } from './test/run-jobs.ts';

const jobsFor = (versions: readonly string[]): readonly Job[] => {
  const all = JOBS.filter(({ tier }) => tier === 'versions');
  if (versions.length === 0) return all;
  return all
    .filter((job) => isVitestJob(job) && job.project === 'versions')
    .map((job) => ({ ...job, environment: { VERSIONS: versions.join(',') } }));
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string', multiple: true, default: [] } },
});
const known = RELEASES.map(({ version }) => version);
// Both `--only A --only B` and `--only A B`.
const wanted = [...values.only, ...positionals];
const unknown = wanted.find((version) => !known.includes(version));
if (unknown === undefined) {
  const results = await runJobs(jobsFor(wanted), { isStrict: true });
  process.exitCode = results === null ? INTERRUPTED : report(results);
} else {
  console.error(`--only ${unknown}: there are ${known.join(', ')}`);
  process.exitCode = 2;
}
