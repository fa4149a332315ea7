import { mkdtempSync } from 'node:fs';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, inject, it, vi } from 'vitest';
import { filesOf, isVitestJob, type Job, jobsUpTo } from '../../../tools/test/jobs.ts';
import { filesIn, PROJECTS } from '../../../tools/test/projects.ts';
import { runJobs } from '../../../tools/test/run-jobs.ts';
import { BACKGROUND_PRIORITY } from '../../../tools/test/run-script.ts';
import { overlapped } from '../../../tools/test/schedule.ts';

const jobOf = (name: string, code: string): Job => ({ name, title: name, tier: 'test', script: ['-e', code] });

const run = async (...jobs: readonly Job[]) => {
  const printed: string[] = [];
  vi.spyOn(console, 'log').mockImplementation((text) => printed.push(text));
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => printed.push(String(text)) > 0);
  // The runner's signal handlers must not outlive the test.
  vi.spyOn(process, 'on').mockReturnValue(process);
  const results = await runJobs(overlapped(jobs), { isStrict: true });
  return { failed: results?.filter(({ failed }) => failed > 0).map(({ job }) => job), printed: printed.join('\n') };
};

afterEach(() => vi.restoreAllMocks());

describe('the jobs of npm test', () => {
  it('overlap, and the first has a lower priority', async () => {
    const file = JSON.stringify(join(mkdtempSync(join(inject('scratch'), 'jobs-')), 'written'));
    const exitUnless = (priority: number) => `process.exit(os.getPriority() === ${priority} ? 0 : 1)`;
    const waits = `setInterval(() => fs.existsSync(${file}) && ${exitUnless(BACKGROUND_PRIORITY)}, 20)`;
    const writes = `fs.writeFileSync(${file}, ''); ${exitUnless(getPriority())}`;

    expect((await run(jobOf('first', waits), jobOf('second', writes))).failed).toEqual([]);
  });

  it('print the whole output of one that fails beside the first, because no file keeps it', async () => {
    const fails = 'for (let line = 1; line < 100; line++) console.log("line", line); process.exitCode = 1';

    const { failed, printed } = await run(jobOf('first', '0'), jobOf('second', fails));

    expect(failed).toEqual(['second']);
    expect(printed).toContain('line 1\n');
    expect(printed).toContain('line 99');
  });

  it('run only the project `computing` in the background, and no later job beside it', () => {
    const { opening, alone } = overlapped(jobsUpTo('ci'));
    const files = [opening!.background].filter(isVitestJob).flatMap(filesOf);

    expect(files.length).toBeGreaterThan(0);
    expect(filesIn(PROJECTS.computing, files)).toEqual(files);
    expect([opening!.background, ...opening!.foreground]).toEqual(jobsUpTo('test'));
    expect([...jobsUpTo('test'), ...alone]).toEqual(jobsUpTo('ci'));
  });
});
