import { relative } from 'node:path';
import { expect, it, vi } from 'vitest';
import { closingLines, retried } from '../../tools/tally.ts';

const FILE = relative('.', import.meta.filename);
const failure = { passed: 4, failed: 1, skipped: 0, files: [FILE], names: [`${FILE} > a test`] };
const passing = () =>
  vi.fn(async () => await Promise.resolve({ passed: 5, failed: 0, skipped: 0 }));

it.each(['unit', 'decisions'])('never retries the project %s', async (project) => {
  const again = passing();
  expect(await retried(project, failure, again)).toBe(failure);
  expect(again).not.toHaveBeenCalled();
});

it('counts and names a retry just above the closing line', async () => {
  const tally = await retried('contract', failure, passing());
  expect(closingLines(new Map([['contract', tally]])).slice(-3)).toEqual([
    'Passed only when retried (1):',
    `  ${FILE} > a test`,
    '5 passed, 0 failed',
  ]);
});

it('names a file that failed in a hook', async () => {
  expect((await retried('lab', { ...failure, names: [] }, passing())).retries).toEqual([FILE]);
});

it('keeps a failure that happens twice', async () => {
  expect(await retried('lab', failure, async () => await Promise.resolve(failure))).toBe(failure);
});

it('keeps a failure whose test is skipped the second time', async () => {
  const skipping = async () => await Promise.resolve({ passed: 4, failed: 0, skipped: 1 });
  expect(await retried('lab', failure, skipping)).toBe(failure);
});
