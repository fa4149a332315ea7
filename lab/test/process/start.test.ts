/** Tests `npm start` and its short console output, without running the lab. */
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, inject, it } from 'vitest';
import { run } from '../../namespaces/command.ts';
import { brief } from '../../report/brief.ts';
import { createStory } from '../../report/story.ts';

it('explains why the lab cannot run on a Mac, and runs the demo', async () => {
  const mac = "data:text/javascript,Object.defineProperty(process,'platform',{value:'darwin'})";
  const { exitCode, stdout, stderr } = await run(process.execPath, ['--import', mac, 'lab/cli/start.ts'], {
    signal: AbortSignal.timeout(240_000),
  });
  expect(stderr).toContain('missing: Linux (this is darwin)');
  expect(stdout).toContain('This is a recording');
  expect(stdout.trimEnd()).toMatch(/demo\.html$/);
  expect(exitCode).toBe(0);
});

// The only program on the PATH is a stub of apt-get, so these tests install nothing.
it.runIf(existsSync('/usr/bin/apt-get')).each([
  ['', false],
  ['true', true],
])('as root without Java, and with CI=%j, runs apt-get: %s', async (CI, installs) => {
  const PATH = mkdtempSync(join(inject('scratch'), 'path-'));
  const called = join(PATH, 'called');
  writeFileSync(join(PATH, 'apt-get'), `#!/bin/sh\n: > ${called}\n`, { mode: 0o755 });
  const root = 'data:text/javascript,process.getuid=()=>0';

  const { exitCode, stdout, stderr } = await run(process.execPath, ['--import', root, 'lab/cli/start.ts'], {
    environment: { PATH, CI },
    signal: AbortSignal.timeout(240_000),
  });

  expect([exitCode, existsSync(called)]).toEqual([0, installs]);
  expect(stderr).toMatch(/^to install: sudo apt-get .*jdk/m);
  expect(stdout).toContain('This is a recording');
});

it('prints requests only when they start and stop failing', () => {
  const out = new PassThrough({ encoding: 'utf8' });
  const story = brief(createStory(out, { env: {} }));
  for (const failedPerSecond of [0, 0, 0, 0, 7, 9, 0, 8, 0, 0, 0, 0]) {
    story.users({ perSecond: 60, failedPerSecond });
  }
  expect(String(out.read()).match(/\d+ failed/g)).toEqual(['0 failed', '7 failed', '0 failed']);
});
