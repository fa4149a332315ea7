/** Describes the machine and software on which the figures were measured, which is needed to interpret them. */

import { availableParallelism, cpus, loadavg, release, totalmem, type } from 'node:os';
import { join, resolve } from 'node:path';
import { mustRun, run } from '../../lab/namespaces/command.ts';
import { findJdk } from '../../lab/setup/tools.ts';
import { CHART, PAGE, RUNS } from './published.ts';
import type { Machine, PlayedRun } from './report.ts';

const CHECKOUT = resolve(import.meta.dirname, '../..');

/** @throws Error when there is no Java. */
export const describeMachine = async (): Promise<Machine> => ({
  date: new Date().toISOString(),
  commit: await commit(),
  cpu: cpus()[0]?.model.trim() ?? 'unknown',
  cores: availableParallelism(),
  memoryGiB: Math.round(totalmem() / 2 ** 30),
  os: `${type()} ${/^\d+\.\d+/.exec(release())?.[0] ?? ''}`.trim(),
  node: process.version,
  java: await java(),
});

/** Linux updates the load average every 5 s. */
const LOAD_EVERY_MS = 5_000;

/** Samples the one-minute load average. @returns a function that stops, and returns the figures */
export const watchLoad = (): (() => NonNullable<PlayedRun['load']>) => {
  const samples: number[] = [];
  const sample = (): void => void samples.push(loadavg()[0] ?? 0);
  const timer = setInterval(sample, LOAD_EVERY_MS);
  const rounded = (load: number): number => Number(load.toFixed(1));
  return () => {
    clearInterval(timer);
    sample();
    const mean = samples.reduce((sum, load) => sum + load) / samples.length;
    return { mean: rounded(mean), peak: rounded(Math.max(...samples)) };
  };
};

/** The current commit, with a `+` if there are uncommitted changes. */
const commit = async (): Promise<string | null> => {
  const options = { cwd: CHECKOUT };
  const head = await run('git', ['rev-parse', '--short', 'HEAD'], options).catch(() => null);
  if (head?.exitCode !== 0) return null;
  // The benchmark's own output does not count as a change, because a resumed benchmark measures the same code.
  const paths = ['.', `:!${RUNS}`, `:!${PAGE}`, `:!${CHART}`];
  const status = ['status', '--porcelain', '--untracked-files=no', '--', ...paths];
  const changed = await mustRun('git', status, options);
  return head.stdout.trim() + (changed === '' ? '' : '+');
};

const java = async (): Promise<string> => {
  const home = findJdk()?.home;
  if (home === undefined) throw new Error('no suitable JDK: see the missing tools');
  const { stdout } = await run(join(home, 'bin/java'), ['--version']);
  return stdout.split('\n')[0] ?? 'unknown';
};
