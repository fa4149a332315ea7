/** Stores the results of `npm run test:full`, in one folder for each revision of the source. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { parseJson } from '../../src/text/parse-json.ts';
import { hasFailed, JobResult } from './tally.ts';

/**
 * The commit, followed by a digest of any uncommitted changes, so that a result counts only for the source that it
 * tested.
 * @throws Error outside a git checkout
 */
export const revisionOf = (checkout: string): string => {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd: checkout, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1e9 });
  const commit = git('rev-parse', '--short=12', 'HEAD').trim();
  const changes = git('diff', '--binary', 'HEAD');
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard').split('\0').filter(Boolean);
  if (changes === '' && untracked.length === 0) return commit;
  const digest = createHash('sha256').update(changes);
  for (const file of untracked) digest.update(file).update(readFileSync(join(checkout, file)));
  return `${commit}-changed-${digest.digest('hex').slice(0, 8)}`;
};

const fileOf = (folder: string, job: string, extension: string): string => join(folder, `${job}.${extension}`);

/** `null`: the job has not run on this source, or its file cannot be read. */
export const readResult = (folder: string, job: string): JobResult | null => {
  const file = fileOf(folder, job, 'json');
  if (!existsSync(file)) return null;
  const parsed = v.safeParse(JobResult, parseJson(readFileSync(file, 'utf8')));
  return parsed.success ? parsed.output : null;
};

/**
 * A later pass does not hide a failure: the result counts earlier failures, and their logs are kept.
 * @returns the stored result
 */
export const storeResult = (folder: string, result: JobResult, log: string): JobResult => {
  const before = readResult(folder, result.job);
  const failedBefore = before !== null && hasFailed(before) && before.missing === undefined;
  const earlierFailures = (before?.earlierFailures ?? 0) + (failedBefore ? 1 : 0);
  const stored = { ...result, ...(earlierFailures > 0 && { earlierFailures }) };
  const logName = hasFailed(result) ? `failure-${earlierFailures + 1}.log` : 'log';
  writeFileSync(fileOf(folder, result.job, logName), log);
  const file = fileOf(folder, result.job, 'json');
  writeFileSync(`${file}.part`, `${JSON.stringify(stored, null, 2)}\n`);
  renameSync(`${file}.part`, file);
  return stored;
};
