/** How long each job took when it last passed: in this checkout, or else as saved in durations.json. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import type { Job } from './jobs.ts';
import { lastResult } from './stored-results.ts';
import { statusOf } from './tally.ts';

/** Long runs start in a fresh clone, which has no results of its own. */
const SAVED = join(import.meta.dirname, 'durations.json');
const Saved = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.number()));

/** Seconds by job. A job that has never passed is absent. */
export type Durations = ReadonlyMap<string, number>;

export const readDurations = (folder: string, jobs: readonly Job[]): Durations => {
  const saved = v.parse(Saved, readFileSync(SAVED, 'utf8'));
  return new Map(
    jobs.flatMap(({ name }) => {
      const result = lastResult(folder, name);
      const seconds = result !== null && statusOf(result) === 'ok' ? result.seconds : saved[name];
      return seconds === undefined ? [] : [[name, Math.ceil(seconds)]];
    }),
  );
};

export const saveDurations = (durations: Durations): void =>
  writeFileSync(SAVED, `${JSON.stringify(Object.fromEntries(durations), null, 2)}\n`);

export const durationText = (seconds: number): string => {
  if (seconds < 100) return `${Math.round(seconds)} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
};
