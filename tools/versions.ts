/**
 * `npm run test:versions -- [--only VERSION]...`: runs the end-to-end tests of `test:full`, and the journey. With
 * `--only`, runs just the adapter's contract tests against real members of those releases. Downloads missing releases.
 * Exits with 1 if a case fails.
 */
import { parseArgs } from 'node:util';
import { RELEASES } from '../test/e2e/hazelcast/releases.ts';
import { ALL_CASES, JOBS, type Job } from './test/jobs.ts';
import { INTERRUPTED, report, runJobs } from './test/run-jobs.ts';
import { oneAtATime } from './test/schedule.ts';

const jobsFor = (versions: readonly string[]): readonly Job[] => {
  if (versions.length === 0)
    return [...ALL_CASES, ...JOBS.filter(({ name }) => ['session-replication', 'journey'].includes(name))];
  return ALL_CASES.filter(({ name }) => name.startsWith('versions.')).map((job) => ({
    ...job,
    environment: { VERSIONS: versions.join(',') },
  }));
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
  const results = await runJobs(oneAtATime(jobsFor(wanted)), { isStrict: true });
  process.exitCode = results === null ? INTERRUPTED : report(results);
} else {
  console.error(`--only ${unknown}: there are ${known.join(', ')}`);
  process.exitCode = 2;
}
