/** Builds shared artifacts once. The first test file that needs an artifact builds it while the others wait. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inject } from 'vitest';

/**
 * How long a test file waits for another file's build: enough for a busy machine, and a minute less than the hook
 * timeout.
 */
const DEADLINE_MS = 240_000;
const POLL_MS = 100;

export interface Made<T> {
  readonly folder: string;
  /** The return value of `make`. */
  readonly result: T;
}

/** @param make builds the artifact in the empty folder that it is given. Its result must be JSON-serializable. */
export const once = <T>(name: string, make: (folder: string) => T): Made<T> => {
  const folder = join(inject('scratch'), name);
  const resultFile = join(folder, 'told.json');
  if (isFirst(folder)) {
    writeFileSync(`${resultFile}.part`, JSON.stringify(make(folder)));
    renameSync(`${resultFile}.part`, resultFile);
  }
  const untilMs = Date.now() + DEADLINE_MS;
  while (!existsSync(resultFile)) {
    if (Date.now() > untilMs) throw new Error(`${name} was not made in time`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  }
  return { folder, result: JSON.parse(readFileSync(resultFile, 'utf8')) as T };
};

/** Acts as a lock: only one process succeeds in creating the folder. */
const isFirst = (folder: string): boolean => {
  try {
    mkdirSync(folder);
    return true;
  } catch {
    return false;
  }
};
