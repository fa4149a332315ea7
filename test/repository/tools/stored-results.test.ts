import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { digestOf } from '../../../tools/test/inputs.ts';
import { readSource } from '../../../tools/test/source.ts';
import { JOBS } from '../../../tools/test/jobs.ts';
import { SCENARIO_JOBS } from '../../../tools/test/scenario-jobs.ts';
import { readResult, storeResult } from '../../../tools/test/stored-results.ts';
import type { JobResult } from '../../../tools/test/tally.ts';

const newFolder = (): string => mkdtempSync(join(inject('scratch'), 'results-'));
const passed: JobResult = {
  job: 'unit',
  passed: 5,
  failed: 0,
  skipped: [],
  failures: [],
  seconds: 1,
};

describe('the inputs of a job', () => {
  const folder = newFolder();
  const author = ['-c', 'user.name=a', '-c', 'user.email=a@example.com', '-c', 'commit.gpgsign=false'];
  const git = (...args: string[]) => execFileSync('git', [...author, ...args], { cwd: folder });
  git('init', '--quiet');
  git('commit', '--quiet', '--allow-empty', '--message', 'first');
  writeFileSync(join(folder, '.gitignore'), '.lab/');
  const NAMES = ['unit', 'check', 'aws-calls', 'eviction', 'scenario.island'];
  const jobs = [...JOBS, ...SCENARIO_JOBS].filter(({ name }) => NAMES.includes(name));
  const digests = () => jobs.map((job) => digestOf(job, readSource(folder)));

  it.each([
    ['README.md', ['unit', 'aws-calls']],
    ['docs/fleets.schema.json', ['unit', 'aws-calls']],
    ['test/e2e/fleet/hung-member.test.ts', ['unit', 'eviction', 'check']],
    ['test/support/runbook.ts', NAMES],
    ['tools/bench/published.json', ['unit', 'check']],
    ['tools/bench/startup.ts', NAMES],
    ['test/simulation/stories/pinned/found.txt', ['unit']],
    ['src/core/step.ts', NAMES],
    ['package-lock.json', NAMES],
    ['.lab/logs/run.log', []],
  ])('a new, changed or deleted %s voids the results of %j', (file, names) => {
    const path = join(folder, file);
    mkdirSync(dirname(path), { recursive: true });
    for (const change of [() => writeFileSync(path, 'one'), () => writeFileSync(path, 'two'), () => rmSync(path)]) {
      const before = digests();
      change();
      const voided = digests().flatMap((digest, index) => (digest === before[index] ? [] : jobs[index]!.name));
      expect(new Set(voided)).toEqual(new Set(names));
    }
  });

  it('include its environment', () => {
    const job = JOBS.find(({ name }) => name === 'eviction')!;
    expect(digestOf({ ...job, environment: { A: '1' } }, readSource(folder))).not.toBe(
      digestOf(job, readSource(folder)),
    );
  });

  it('include the commit only if the job installs from git', () => {
    const fromGit = JOBS.find(({ name }) => name === 'lab.installed')!;
    const [before, own] = [digests(), digestOf(fromGit, readSource(folder))];
    git('commit', '--quiet', '--allow-empty', '--message', 'second');
    expect(digests()).toEqual(before);
    expect(digestOf(fromGit, readSource(folder))).not.toBe(own);
  });
});

it('does not use a result of other inputs, or count it as an earlier failure', () => {
  const folder = newFolder();
  storeResult(folder, { ...passed, failed: 1 }, 'old', '');
  expect(readResult(folder, 'unit', 'inputs')).toBeNull();
  expect(storeResult(folder, passed, 'inputs', '')).toEqual(passed);
});

it('keeps the count and the log of a failure when the job passes later', () => {
  const folder = newFolder();
  storeResult(folder, { ...passed, failed: 1 }, 'inputs', 'what went wrong');
  storeResult(folder, passed, 'inputs', 'all is well');
  storeResult(folder, passed, 'inputs', 'all is well');

  expect(readResult(folder, 'unit', 'inputs')).toEqual({ ...passed, earlierFailures: 1 });
  expect(readFileSync(join(folder, 'unit.failure-1.log'), 'utf8')).toBe('what went wrong');
});

it('does not count a missing tool as an earlier failure', () => {
  const folder = newFolder();
  storeResult(folder, { ...passed, failed: 1, missing: ['Chromium'] }, 'inputs', '');
  expect(storeResult(folder, passed, 'inputs', '')).toEqual(passed);
});

it('treats a job whose result file is absent or corrupt as not run', () => {
  const folder = newFolder();
  writeFileSync(join(folder, 'unit.json'), '{"job":');
  expect([readResult(folder, 'unit', 'inputs'), readResult(folder, 'other', 'inputs')]).toEqual([null, null]);
});
