/** Decides whether a job's stored result still holds, by a digest of the files that the job can read. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesOf, isVitestJob, type Job } from './jobs.ts';

export interface Source {
  /** The commit, followed by `-changed` if tracked files differ from it. */
  readonly revision: string;
  /** The digest of each file, whether committed or not. Files that git ignores are left out. */
  readonly files: ReadonlyMap<string, string>;
}

/** @throws Error outside a git checkout */
export const readSource = (checkout: string): Source => {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd: checkout, encoding: 'utf8', stdio: 'pipe' });
  const files = git('ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  const present = files.filter((file) => file !== '' && existsSync(join(checkout, file))).toSorted();
  return {
    revision: git('describe', '--always', '--abbrev=12', '--exclude=*', '--dirty=-changed').trim(),
    files: new Map(present.map((file) => [file, hash('sha256', readFileSync(join(checkout, file)))])),
  };
};

const DOCS = /^docs\/|\.md$/;
/** Tests, and the tools that choose them. The digest covers a job's own command, so it need not cover the job lists. */
const TESTS = /\.test\.ts$|^tools\/(mutat|test\/(scenario-)?jobs\.ts)/;
/** Only the jobs that read all tests read the benchmark and its results. The cold-start test imports startup.ts. */
const BENCHMARK = /^tools\/bench(?!\/startup\.ts)/;
/** The pinned results and messages of simulated stories. */
const PINS = /^test\/simulation\/.*\.txt$/;

export const digestOf = (job: Job, source: Source): string => {
  const { reads = [], environment } = job;
  const command = isVitestJob(job) ? filesOf(job) : job.script;
  const isRead = (file: string): boolean => {
    if (DOCS.test(file)) return reads.includes('docs');
    if (PINS.test(file)) return command.some((each) => each.startsWith('test/simulation/'));
    return !(TESTS.test(file) || BENCHMARK.test(file)) || reads.includes('tests') || command.includes(file);
  };
  const files = [...source.files].filter(([file]) => isRead(file));
  const revision = reads.includes('commit') ? source.revision : null;
  return hash('sha256', JSON.stringify({ command, environment, files, revision })).slice(0, 16);
};
