/** Stores the latest result of each job of `test:release` and `test:full`, with the digest of its inputs (inputs.ts). */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { parseJson } from '../../src/text/parse-json.ts';
import { hasFailed, JobResult } from './tally.ts';

/** Relative to the checkout, in which every job runs. */
export const RESULTS = '.lab/test-results';

/** The file to which a job writes the measurements of its lab scenario. */
export const measurementsOf = (job: string): string => `${RESULTS}/${job}.measured.json`;

const Stored = v.object({ inputs: v.string(), result: JobResult });

const readStored = (folder: string, job: string): v.InferOutput<typeof Stored> | null => {
  const file = join(folder, `${job}.json`);
  if (!existsSync(file)) return null;
  const parsed = v.safeParse(Stored, parseJson(readFileSync(file, 'utf8')));
  return parsed.success ? parsed.output : null;
};

/** `null`: the job has not run with these inputs, or its file cannot be read. */
export const readResult = (folder: string, job: string, inputs: string): JobResult | null => {
  const stored = readStored(folder, job);
  return stored?.inputs === inputs ? stored.result : null;
};

/** The latest result, even if it is void. */
export const lastResult = (folder: string, job: string): JobResult | null => readStored(folder, job)?.result ?? null;

/** The name of a stored result's log file. */
export const logOf = (result: JobResult): string =>
  hasFailed(result) ? `${result.job}.failure-${(result.earlierFailures ?? 0) + 1}.log` : `${result.job}.log`;

/**
 * A later pass does not hide a failure: the result counts earlier failures with the same inputs, and their logs are kept.
 * @returns the stored result
 */
export const storeResult = (folder: string, result: JobResult, inputs: string, log: string): JobResult => {
  const before = readResult(folder, result.job, inputs);
  const failedBefore = before !== null && hasFailed(before) && before.missing === undefined;
  const earlierFailures = (before?.earlierFailures ?? 0) + (failedBefore ? 1 : 0);
  const stored = { ...result, ...(earlierFailures > 0 && { earlierFailures }) };
  const path = join(folder, result.job);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, logOf(stored)), log);
  writeFileSync(`${path}.part`, `${JSON.stringify({ inputs, result: stored }, null, 2)}\n`);
  renameSync(`${path}.part`, `${path}.json`);
  return stored;
};
