/** How often an earlier search found each class, and whether a later one finds it clearly more often. */
import { readFileSync, writeFileSync } from 'node:fs';

const FILE = new URL('./rates.json', import.meta.url);

/** The chance that an unchanged rate fails a search. With 25 classes, at most one search in 400 fails for nothing. */
const SIGNIFICANCE = 0.0001;

export interface Rates {
  readonly seed: number;
  readonly stories: number;
  /** The number of stories with each class. A class that is missing was not found. */
  readonly classes: Readonly<Record<string, number>>;
}

/** The keys are the options that choose the kind of search, such as `--without-faults`, or `default`. */
const readAll = (): Readonly<Record<string, Rates>> => JSON.parse(readFileSync(FILE, 'utf8'));

export const readRates = (kind: string): Rates | undefined => readAll()[kind];

export const saveRates = (kind: string, rates: Rates): void =>
  writeFileSync(FILE, `${JSON.stringify({ ...readAll(), [kind]: rates }, null, 2)}\n`);

/**
 * The conditional binomial test of two rates: if they were equal, each finding of either search would belong to this one
 * with a chance that follows from the numbers of stories.
 */
export const hasClearlyRisen = (name: string, found: number, stories: number, known: Rates): boolean => {
  const total = found + (known.classes[name] ?? 0);
  const share = stories / (stories + known.stories);
  // The logarithm of the chance that exactly `count` of them are this search's. The chance itself can be too small for a number.
  let logChance = total * Math.log(share);
  let chance = 0;
  for (let count = total; count >= found; count -= 1) {
    chance += Math.exp(logChance);
    logChance += Math.log((count / (total - count + 1)) * ((1 - share) / share));
  }
  return chance < SIGNIFICANCE;
};
