/** Runs the test runner in a process of its own, with small scripts as its jobs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { expect, inject, it } from 'vitest';
import { BACKGROUND_PRIORITY } from '../../../tools/test/run-script.ts';

/** @param overlapping the first runs in the background of the others */
const start = (
  alone: Record<string, string>,
  sideBySide: Record<string, string>,
  overlapping: Record<string, string> = {},
) => {
  const folder = mkdtempSync(join(inject('scratch'), 'jobs-'));
  const jobsOf = (scripts: Record<string, string>) =>
    Object.entries(scripts).map(([name, code]) => ({
      name,
      title: name,
      script: ['-e', `process.chdir(${JSON.stringify(folder)}); ${code}`],
    }));
  const [background, ...foreground] = jobsOf(overlapping);
  const opening = background && { background, foreground };
  const schedule = { opening, alone: jobsOf(alone), sideBySide: jobsOf(sideBySide), labs: 2, last: [] };
  const main = `import { runJobs } from './tools/test/run-jobs.ts';
    const results = await runJobs(${JSON.stringify(schedule)}, { isStrict: true });
    process.exitCode = results === null ? 130 : 0;`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', main]);
  let output = '';
  child.stdout.on('data', (text) => (output += text));
  return { folder, child, ended: once(child, 'close').then(([code]) => ({ code, output })) };
};

/** Ends only once the other job has started too. */
const meets = (own: string, other: string) =>
  `fs.writeFileSync('${own}', ''); setInterval(() => fs.existsSync('${other}') && process.exit(), 10);`;

it('runs jobs side by side, and prints the output only of those that fail', async () => {
  const { ended } = start(
    { first: `console.log('said alone')` },
    {
      a: `console.log('said by a'); ${meets('a', 'b')}`,
      b: meets('b', 'a'),
      c: `console.log('said by c'); process.exit(1)`,
    },
  );
  const { output } = await ended;
  expect(output).toMatch(/^said alone$.*^ok +\[2\/4\] a, /ms);
  expect(output).toMatch(/^FAILED +\[4\/4\] c, .*\n +\| said by c$/m);
  expect(output).not.toContain('said by a');
});

it('runs one job at a lower priority beside the others, and shows the whole output of a failure', async () => {
  const saysPriority = (name: string) => `process.on('exit', () => console.log('${name} has', os.getPriority()));`;
  const fails = `for (let line = 1; line < 100; line++) console.log('line', line); process.exitCode = 1;`;
  const { ended } = start(
    {},
    {},
    { a: `${saysPriority('a')} ${meets('a', 'c')}`, b: `${saysPriority('b')} ${fails}`, c: meets('c', 'a') },
  );
  const { output } = await ended;
  expect(output).toContain(`a has ${BACKGROUND_PRIORITY}\n`);
  expect(output).toContain(`b has ${getPriority()}\n`);
  expect(output).toMatch(/^FAILED +\[2\/3\] b, .*\n +\| line 1$/m);
});

it.skipIf(process.platform !== 'linux')(
  'on Linux, Ctrl+C ends even detached processes, and starts no job',
  async () => {
    const detaches = (file: string) =>
      `const { pid } = child_process.spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
    fs.writeFileSync('part.${file}', String(pid)); fs.renameSync('part.${file}', '${file}');`;
    const { folder, child, ended } = start({}, { a: detaches('a'), b: detaches('b'), c: detaches('c') });
    const files = ['a', 'b'].map((name) => join(folder, name));
    await expect.poll(() => files.every(existsSync), { timeout: 60_000 }).toBe(true);

    child.kill('SIGINT');

    expect((await ended).code).toBe(130);
    const isRunning = (file: string) => {
      const stat = `/proc/${readFileSync(file, 'utf8')}/stat`;
      return existsSync(stat) && !readFileSync(stat, 'utf8').includes(') Z ');
    };
    await expect.poll(() => files.filter(isRunning), { timeout: 60_000 }).toEqual([]);
    expect(existsSync(join(folder, 'c'))).toBe(false);
  },
);
