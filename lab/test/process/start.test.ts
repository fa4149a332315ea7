/** Tests `npm start` and its short console output, without running the lab. */
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { brief } from '../../report/brief.ts';
import { createStory } from '../../report/story.ts';
import { run } from '../../sandbox/command.ts';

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

it('prints requests only when they start and stop failing', () => {
  const out = new PassThrough({ encoding: 'utf8' });
  const story = brief(createStory(out, { env: {} }));
  for (const failedPerSecond of [0, 0, 0, 0, 7, 9, 0, 8, 0, 0, 0, 0]) {
    story.users({ perSecond: 60, failedPerSecond });
  }
  expect(String(out.read()).match(/\d+ failed/g)).toEqual(['0 failed', '7 failed', '0 failed']);
});
