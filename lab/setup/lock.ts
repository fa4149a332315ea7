/** Locks with which the labs of one checkout take turns. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PATHS } from './paths.ts';

/** As long as a download may take (prepare.ts). */
const WAIT_DEADLINE_MS = 600_000;

/**
 * `prepare` guards the shared downloads and builds. `boot` is held while a lab packages Quorate or starts its fleet:
 * either takes up to 1.5 cores (measured), so two at once would starve the labs that are already running.
 */
type LockName = 'prepare' | 'boot';

/**
 * `flock` holds the lock while its standard input is open, so the lock is released however this process ends.
 * @returns a function that releases the lock, and may be called again
 */
export const takeLock = async (name: LockName): Promise<() => void> => {
  await mkdir(PATHS.work, { recursive: true });
  const file = join(PATHS.work, `${name}.lock`);
  const holder = spawn('flock', [file, 'sh', '-c', 'echo locked; exec cat'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const signal = AbortSignal.timeout(WAIT_DEADLINE_MS);
  const ended = once(holder, 'exit', { signal }).then(() => 'ended');
  const locked = once(holder.stdout, 'data', { signal }).then(() => 'locked');
  // The promise that loses the race may reject later, for example at the timeout. These handlers prevent an unhandled
  // rejection.
  locked.catch(() => {});
  ended.catch(() => {});
  if ((await Promise.race([locked, ended])) === 'ended') throw new Error(`cannot lock ${file}`);
  return () => void holder.stdin.end();
};

export const withLock = async <T>(name: LockName, work: () => Promise<T>): Promise<T> => {
  const release = await takeLock(name);
  try {
    return await work();
  } finally {
    release();
  }
};
