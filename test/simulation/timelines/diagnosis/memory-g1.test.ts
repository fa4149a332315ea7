/** Heap forecasts under G1, on series that real JVMs produced (test/fixtures/jvm-memory/README.md). */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  EMPTY_MEMORY_HISTORY,
  isMetered,
  memoryHistoryFrom,
  memoryLevelsFromHost,
  shortageOf,
} from '../../../../src/core/diagnosis/forecast/memory.ts';

const SERIES: Record<string, Record<'steady' | 'leak', number[]>> = JSON.parse(
  readFileSync(new URL('../../../fixtures/jvm-memory/g1-old.json', import.meta.url), 'utf8'),
);
const T0 = 1_795_000_000_000;

/** @returns the memory readings in `series`, taken one minute apart, at which a heap shortage is forecast */
const forecastsIn = (series: readonly number[], wasForecast: boolean): readonly number[] => {
  let filling = EMPTY_MEMORY_HISTORY;
  return series.filter((g1Old, minute) => {
    const nowMs = T0 + minute * 60_000;
    const metrics = { classes: null, heap: null, g1Old };
    filling = memoryHistoryFrom(filling, { metrics, host: null }, nowMs);
    return shortageOf({ filling, condition: 'Healthy' }, nowMs, wasForecast)?.of === 'heap';
  });
};

it.each(Object.entries(SERIES))('forecasts a leak on %s before the heap is full', (_, { leak }) => {
  expect(forecastsIn(leak, false)[0]).toBeLessThan(9_000);
});

it.each(Object.entries(SERIES))('does not take garbage on %s for a leak', (_, { steady }) => {
  expect(forecastsIn(steady, true)).toEqual([]);
});

it('does not take hours of promoted garbage and one spike for a leak', () => {
  const rising = Array.from({ length: 280 }, (_, minute) => 5_000 + 10 * minute);
  expect(forecastsIn([...rising, 9_400, 5_000], true)).toEqual([]);
});

it('reads the old generation from a host that reports G1', () => {
  expect(memoryLevelsFromHost('running heap=8200 g1=1 collections=0 since=9')?.g1Old).toBe(8_200);
  expect(memoryLevelsFromHost('running heap=8200 collections=0 since=9')?.g1Old).toBeUndefined();
});

it('takes from the host only the pools that the metrics do not report', () => {
  const metrics = { classes: 6_000, heap: null };
  const metered = memoryHistoryFrom(EMPTY_MEMORY_HISTORY, { metrics, host: null }, T0);
  expect([isMetered(metered, 'classes', T0), isMetered(metered, 'heap', T0)]).toEqual([true, false]);
  const host = memoryLevelsFromHost('running classes=5000 heap=4000 collections=3 since=9');
  const both = memoryHistoryFrom(metered, { metrics: null, host }, T0 + 40_000);
  expect(both).toMatchObject({ classes: metered.classes, collections: 3 });
});
