/** The test runner must count every kind of failure in vitest's report. These tests run sample files with the real vitest. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { countsIn } from '../../../tools/test/vitest-report.ts';

const FILES = {
  'passes.test.js': "it('passes', () => {});",
  'fails.test.js': "it('fails', () => { throw new Error('test'); });",
  'import.test.js': "throw new Error('import');",
  'hook.test.js':
    "describe('suite', () => { beforeAll(() => { throw new Error('hook'); }); it('is skipped', () => {}); });",
};

it('counts a failed test, import and suite hook, and names their files', {
  timeout: 60_000,
}, () => {
  const root = mkdtempSync(join(tmpdir(), 'tally-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, code] of Object.entries(FILES)) writeFileSync(join(root, name), code);

  const report = join(root, 'report.json');
  const args = ['run', '--globals', '--reporter=json', `--outputFile=${report}`];
  spawnSync(process.execPath, [resolve('node_modules/vitest/vitest.mjs'), ...args], { cwd: root });

  const { failures, ...counts } = countsIn(report, realpathSync(root));
  expect(counts).toEqual({ passed: 1, failed: 3, skipped: ['hook.test.js > suite > is skipped'] });
  expect(failures.toSorted()).toEqual(['fails.test.js > fails', 'hook.test.js', 'import.test.js']);
});

it('counts a run without a report as a failure', () => {
  expect(countsIn('no-report.json', '.')).toMatchObject({ passed: 0, failed: 1 });
});
