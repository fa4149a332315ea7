import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, inject, it } from 'vitest';
import { readResult, revisionOf, storeResult } from '../../../tools/test/stored-results.ts';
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

it('distinguishes every state of the source', () => {
  const folder = newFolder();
  const author = ['-c', 'user.name=a', '-c', 'user.email=a@example.com', '-c', 'commit.gpgsign=false'];
  const git = (...args: string[]) => execFileSync('git', [...author, ...args], { cwd: folder, encoding: 'utf8' });
  const after = (file: string, text: string): string => {
    writeFileSync(join(folder, file), text);
    return revisionOf(folder);
  };
  git('init', '--quiet');
  writeFileSync(join(folder, 'tracked'), 'one');
  git('add', '.');
  git('commit', '--quiet', '--message', 'first');

  const clean = revisionOf(folder);
  expect(git('rev-parse', 'HEAD').startsWith(clean)).toBe(true);
  const changed = [after('tracked', 'two'), after('tracked', 'three')];
  expect(after('tracked', 'one')).toBe(clean);
  const untracked = [after('new', 'one'), after('new', 'two')];

  expect(new Set([clean, ...changed, ...untracked]).size).toBe(5);
});

it('keeps the count and the log of a failure when the job passes later', () => {
  const folder = newFolder();
  storeResult(folder, { ...passed, failed: 1 }, 'what went wrong');
  storeResult(folder, passed, 'all is well');
  storeResult(folder, passed, 'all is well');

  expect(readResult(folder, 'unit')).toEqual({ ...passed, earlierFailures: 1 });
  expect(readFileSync(join(folder, 'unit.failure-1.log'), 'utf8')).toBe('what went wrong');
});

it('does not count a missing tool as an earlier failure', () => {
  const folder = newFolder();
  storeResult(folder, { ...passed, failed: 1, missing: ['Chromium'] }, '');
  expect(storeResult(folder, passed, '')).toEqual(passed);
});

it('treats a job whose result file is absent or corrupt as not run', () => {
  const folder = newFolder();
  writeFileSync(join(folder, 'unit.json'), '{"job":');
  expect([readResult(folder, 'unit'), readResult(folder, 'other')]).toEqual([null, null]);
});
