import { expect, it } from 'vitest';
import { closingLines, type JobResult } from '../../../tools/test/tally.ts';

const passed: JobResult = {
  job: 'unit',
  passed: 5,
  failed: 0,
  skipped: [],
  failures: [],
  seconds: 41.6,
};
const leftOut = (job: string): JobResult => ({ ...passed, job, passed: 0, missing: ['Linux'] });

it('names each failed test just above the closing line, which counts all jobs', () => {
  const failed = { ...passed, job: 'hosts', failed: 1, failures: ['test/a.test.ts > kills'] };
  expect(closingLines([passed, failed], 60)).toEqual([
    'ok       unit        42 s  5 passed, 0 failed',
    'FAILED   hosts       42 s  5 passed, 1 failed',
    '         this run    60 s  1.0 min',
    '',
    'Failed: test/a.test.ts > kills',
    '10 passed, 1 failed',
  ]);
});

it('names the jobs that could not run in one line', () => {
  expect(closingLines([passed, leftOut('hosts'), leftOut('eviction')], 60).slice(-2)).toEqual([
    'Left out for lack of Linux: hosts, eviction',
    '5 passed, 0 failed',
  ]);
});

it('names every file with a test that skipped itself', () => {
  const skipped = ['a > needs a JDK', 'a > too', 'b > needs root'];
  expect(closingLines([{ ...passed, skipped }], 60).slice(-3)).toEqual([
    'Skipped: a > needs a JDK (and 1 more in this file)',
    'Skipped: b > needs root',
    '5 passed, 0 failed, 3 skipped',
  ]);
});

it('shows that a job failed before it passed', () => {
  expect(closingLines([{ ...passed, earlierFailures: 2 }], 60)[0]).toContain('earlier failures on this source: 2');
});

it('does not call a job ok whose tests all skipped themselves', () => {
  expect(closingLines([{ ...passed, passed: 0, skipped: ['a > needs root'] }], 60)[0]).toMatch(/^not run /);
});
