/** `npm run check`: runs all static checks. Prints one line per tool, then the output of those that failed. */
import {
  type ChildProcessByStdio,
  type SpawnOptionsWithStdioTuple,
  type StdioNull,
  type StdioPipe,
  spawn,
  spawnSync,
} from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

const CHECKOUT = resolve(import.meta.dirname, '..');
const BIN = join(CHECKOUT, 'node_modules/.bin');

interface CheckResult {
  readonly name: string;
  readonly ok: boolean;
  readonly seconds: number;
  readonly output: string;
}

const OPTIONS = {
  cwd: CHECKOUT,
  stdio: ['ignore', 'pipe', 'pipe'],
  env: { ...process.env, NO_COLOR: '1', PATH: `${BIN}${delimiter}${process.env['PATH']}` },
} satisfies SpawnOptionsWithStdioTuple<StdioNull, StdioPipe, StdioPipe>;

type Tool = ChildProcessByStdio<null, Readable, Readable>;

/**
 * Returns the files that git tracks, so that a fleets file or local notes are not checked. Without git, everything is
 * checked.
 */
const trackedFiles = (): readonly string[] => {
  const args = ['ls-files', '-z', '*.ts', '*.cjs', '*.json'];
  const { status, stdout } = spawnSync('git', args, { cwd: CHECKOUT, encoding: 'utf8' });
  const files = (stdout ?? '').split('\0').filter((file) => file !== '');
  return status === 0 ? files.filter((file) => existsSync(join(CHECKOUT, file))) : [];
};

/** Slowest first, so that the faster checks run in parallel with it. */
const CHECKS: readonly { readonly name: string; readonly start: () => Tool }[] = [
  // Uses the compiler's own checker, with the nearest tsconfig.json for each file. The core's tsconfig.json has neither
  // Node's types nor its globals.
  {
    name: 'types, lint',
    start: () => spawn('oxlint', ['--type-aware', '--type-check'], OPTIONS),
  },
  // Format, import order, layers, cycles, sizes.
  {
    name: 'form',
    start: () => spawn('biome', ['ci', '--error-on-warnings', '--colors=off', ...trackedFiles()], OPTIONS),
  },
  { name: 'dead code', start: () => spawn('knip', ['--treat-config-hints-as-errors'], OPTIONS) },
];

/** All checks, two at a time on two cores. Never rejects: a tool that cannot be started has failed. */
const checkAll = async (): Promise<readonly CheckResult[]> => {
  const waiting = [...CHECKS];
  const done: CheckResult[] = [];
  const worker = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const result = await check(next.name, next.start);
      console.log(`${result.ok ? 'ok    ' : 'failed'} ${result.name} ${result.seconds.toFixed(1)} s`);
      done.push(result);
    }
  };
  await Promise.all(Array.from({ length: Math.max(2, availableParallelism()) }, worker));
  for (const { name, output } of done.filter(({ ok }) => !ok)) console.log(`\n--- ${name}\n${output}`);
  return done;
};

const check = async (name: string, start: () => Tool): Promise<CheckResult> => {
  const startedMs = performance.now();
  const child = start();
  const outputs = Promise.all([text(child.stdout), text(child.stderr)]);
  const failure = once(child, 'close').then(
    ([code]) => (code === 0 ? null : `exit code ${code}`),
    (error: Error) => error.message,
  );
  const why = await failure;
  const output = (await outputs).join('').trim();
  const seconds = (performance.now() - startedMs) / 1000;
  return { name, ok: why === null, seconds, output: `${output}\n${why ?? ''}`.trim() };
};

const checked = await checkAll();
process.exitCode = checked.every(({ ok }) => ok) ? 0 : 1;
