/** Memory forecasts from the samples of a host, which are five minutes apart. */
import { expect, it } from 'vitest';
import { msUntilFull } from '../../../../src/core/diagnosis/forecast/memory.ts';

/** @param usage the percentage of Metaspace that was in use, by the age of the reading in seconds */
const forecastFrom = (usage: Readonly<Record<number, number>>): number | null =>
  msUntilFull(
    Object.entries(usage).map(([ageS, percent]) => ({ atS: 10_000 - Number(ageS), full: 100 * percent })),
    false,
  );

const LEAK = { 0: 70, 300: 50, 600: 30, 900: 30, 1200: 30 };

it('a leak is forecast from two intervals of growth, unless a reading in between shows a burst', () => {
  expect(forecastFrom(LEAK)).toBeCloseTo(150_000);
  expect(forecastFrom({ ...LEAK, 150: 50 })).toBeNull();
});
