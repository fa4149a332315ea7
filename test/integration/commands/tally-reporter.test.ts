/**
 * The test runner trusts the reporter's last line, so that line must count every kind of failure. These tests run
 * sample files with the real Vitest.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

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

  const reporter = `--reporter=${resolve('test/support/vitest/tally-reporter.ts')}`;
  const { stdout } = spawnSync(
    process.execPath,
    [resolve('node_modules/vitest/vitest.mjs'), 'run', '--globals', reporter],
    { cwd: root, encoding: 'utf8' },
  );

  expect(stdout).toContain('\n1 passed, 3 failed, 1 skipped\n');
  expect(stdout).toContain('\nskipped test: hook.test.js > suite > is skipped\n');
  const named = [...stdout.matchAll(/^failed file: .*\/(.+)$/gm)].map(([, name]) => name);
  expect(new Set(named)).toEqual(new Set(['fails.test.js', 'hook.test.js', 'import.test.js']));
});
