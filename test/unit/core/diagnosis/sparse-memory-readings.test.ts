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

it.each<[string, Record<number, number>]>([
  ['there are only four readings', { 0: 70, 300: 50, 600: 30, 900: 30 }],
  ['the growth has stopped', { ...LEAK, 150: 70 }],
  ['the usage fell in between', { 0: 70, 300: 50, 450: 65, 600: 30, 900: 30 }],
  ['the growth was seen for only two minutes', { 0: 78, 30: 72, 60: 66, 90: 60, 120: 54 }],
  ['the usage is high, but hardly grows any more', { 0: 81.25, 300: 81, 600: 80, 900: 80, 1200: 80 }],
])('no leak is forecast if %s', (_, usage) => {
  expect(forecastFrom(usage)).toBeNull();
});

it('a reading in between that shows steady growth does not prevent a forecast', () => {
  expect(forecastFrom({ 0: 70, 100: 63, 300: 50, 600: 30, 900: 30 })).toBeCloseTo(150_000);
});
