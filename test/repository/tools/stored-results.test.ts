import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { readDurations } from '../../../tools/test/durations.ts';
import { digestOf } from '../../../tools/test/inputs.ts';
import { JOBS } from '../../../tools/test/jobs.ts';
import { SCENARIO_JOBS } from '../../../tools/test/scenario-jobs.ts';
import { readSource } from '../../../tools/test/source.ts';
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
  // A copy of the checkout's real files, because the inputs follow their imports.
  const folder = newFolder();
  for (const file of readSource('.').files.keys()) cpSync(file, join(folder, file));
  const author = ['-c', 'user.name=a', '-c', 'user.email=a@example.com', '-c', 'commit.gpgsign=false'];
  const git = (...args: string[]) => execFileSync('git', [...author, ...args], { cwd: folder });
  git('init', '--quiet');
  git('commit', '--quiet', '--allow-empty', '--message', 'first');

  const CODE = ['unit', 'check'];
  const LAB = ['eviction', 'journey', 'scenario.no-agent', 'scenario.long-life', 'scenario.stopped-by-hand'];
  const NAMES = [...CODE, ...LAB, 'simulations', 'npm-package'];
  const jobs = [...JOBS, ...SCENARIO_JOBS].filter(({ name }) => NAMES.includes(name));
  const digests = () => {
    const source = readSource(folder);
    return jobs.map((job) => digestOf(job, source));
  };
  const original = digests();
  const voidedBy = (file: string, change: (path: string) => void) => {
    const path = join(folder, file);
    const before = existsSync(path) ? readFileSync(path) : null;
    mkdirSync(dirname(path), { recursive: true });
    change(path);
    const after = digests();
    if (before === null) rmSync(path);
    else writeFileSync(path, before);
    return new Set(jobs.filter((_, index) => after[index] !== original[index]).map(({ name }) => name));
  };

  it.each([
    ['the product', 'src/core/step.ts', NAMES],
    ['a library', 'package-lock.json', NAMES],
    ['the bundler', 'tools/bundle.ts', NAMES],
    ['a file of no known kind', 'something/new.txt', NAMES],
    ['the shared lab', 'lab/hosts/bin/systemctl', [...CODE, ...LAB, 'simulations']],
    ['one scenario', 'lab/scenarios/ssm.ts', [...CODE, 'scenario.no-agent']],
    ['a scenario that another one plays', 'lab/scenarios/departures.ts', [...CODE, 'scenario.long-life']],
    ['one test', 'test/e2e/fleet/hung-member.test.ts', [...CODE, 'eviction']],
    ["a test's helper", 'test/e2e/fleet/region.ts', [...CODE, 'journey']],
    ['a fixture', 'test/fixtures/new.json', [...CODE, 'eviction', 'journey', 'simulations']],
    ['a pinned story', 'test/simulation/stories/pinned/found.txt', ['unit', 'simulations']],
    ['a docs tool', 'tools/docs.ts', CODE],
    ['the benchmark', 'tools/bench/published.json', CODE],
    ["the linter's settings", 'biome.json', CODE],
    ['the manual', 'docs/runbook.md', ['unit', 'scenario.stopped-by-hand']],
    ['the licence', 'LICENSE', ['unit', 'scenario.stopped-by-hand']],
    ['an ignored file', '.lab/logs/run.log', []],
  ])('a change to %s (%s) voids the results of %j', (_, file, names) => {
    expect(voidedBy(file, (path) => appendFileSync(path, '\n'))).toEqual(new Set(names));
  });

  it('include a file that is deleted', () => {
    expect(voidedBy('lab/scenarios/ssm.ts', rmSync)).toEqual(new Set([...CODE, 'scenario.no-agent']));
  });

  it.skipIf(process.platform === 'win32')('include whether a script is executable, except on Windows', () => {
    const script = 'lab/hosts/bin/systemctl';
    const voided = voidedBy(script, (path) => chmodSync(path, 0o644));
    chmodSync(join(folder, script), 0o755);
    expect(voided).toContain('scenario.no-agent');
  });

  it.each([
    ['by its path', 'lab/run/launch.ts', 'lab/run/inside.ts'],
    ['as an npm script', 'test/support/sandbox/driver.ts', 'tools/sandbox.ts'],
  ])('include a program that is started %s', (_, file, program) => {
    expect(readSource(folder).files.get(file)?.names).toContain(program);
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

it("knows a job's last duration even if its result is void, but not from a failure", () => {
  const folder = newFolder();
  const jobs = ['a', 'b'].map((name) => ({ ...JOBS[0]!, name }));
  storeResult(folder, { ...passed, job: 'a', seconds: 77 }, 'old', '');
  storeResult(folder, { ...passed, job: 'b', failed: 1 }, 'old', '');
  expect(readDurations(folder, jobs)).toEqual(new Map([['a', 77]]));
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
