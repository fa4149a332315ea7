/** Forecasts of a full Metaspace: leaks are detected in time, and warm-up is never taken for a leak. */
import { describe, expect, it } from 'vitest';
import {
  EMPTY_MEMORY_HISTORY,
  memoryHistoryAfter,
  memoryLevelsFromHost,
  msUntilFull,
  shortageOf,
  withReading,
} from '../../../../src/core/diagnosis/forecast/memory.ts';
import type { MemorySample } from '../../../../src/core/model/stored/group.ts';

const MINUTE = 60;
const HOUR = 3_600;
/** One reading every half minute. */
const READING_EVERY_S = 30;
const FULL = 0.8;

/** The used share of the pool, from 0 to 1, at a given second. */
type Curve = (s: number) => number;

/** Every forecast that is made while following the curve. */
const follow = (curve: Curve, untilS: number): readonly { readonly atS: number; readonly leftS: number }[] => {
  let readings: readonly MemorySample[] = [];
  const told: { atS: number; leftS: number }[] = [];
  for (let s = 0; s <= untilS; s += READING_EVERY_S) {
    readings = withReading(readings, Math.round(10_000 * curve(s)), (1_795_000_000 + s) * 1000);
    const leftMs = msUntilFull(readings, false);
    if (leftMs !== null) told.push({ atS: s, leftS: leftMs / 1000 });
  }
  return told;
};

/** Small deterministic noise, so that no test depends on chance. */
const ripple = (s: number): number => 0.004 * Math.sin(s / 47) + 0.003 * Math.sin(s / 311);
const settles =
  (from: number, to: number, tauS: number): Curve =>
  (s) =>
    to - (to - from) * Math.exp(-s / tauS);

const WARM_UPS: Readonly<Record<string, Curve>> = {
  'is level': () => 0.6,
  'is level and nearly full': () => 0.79,
  'is level and noisy': (s) => 0.6 + ripple(s),
  'settles in a minute': settles(0.2, 0.7, 60),
  'settles in ten minutes': settles(0.2, 0.7, 10 * MINUTE),
  'settles in ten minutes, with noise': (s) => settles(0.2, 0.7, 10 * MINUTE)(s) + ripple(s),
  'settles in an hour': settles(0.3, 0.7, HOUR),
  'settles in four hours': settles(0.4, 0.72, 4 * HOUR),
  'settles in a day': settles(0.4, 0.7, 24 * HOUR),
  'settles just below the limit': settles(0.3, 0.77, 20 * MINUTE),
  'grows by the logarithm': (s) => Math.min(0.75, 0.3 + 0.04 * Math.log1p(s / 30)),
  'grows by the root': (s) => Math.min(0.7, 0.2 + 0.5 * Math.sqrt(s / (12 * HOUR))),
  'loads for five minutes, then stops': (s) => Math.min(0.6, 0.3 + (0.3 * s) / (5 * MINUTE)),
  'loads for an hour, then stops': (s) => Math.min(0.6, 0.3 + (0.3 * s) / HOUR),
  'loads for a day, then stops': (s) => Math.min(0.6, 0.3 + (0.3 * s) / (24 * HOUR)),
  'loads in steps': (s) => Math.min(0.6, 0.3 + 0.05 * Math.floor(s / (20 * MINUTE))),
  'loads at one go after hours': (s) => (s < 5 * HOUR ? 0.4 : 0.68),
  'loads twice': (s) => (s < HOUR ? 0.3 : s < 2 * HOUR ? 0.5 : 0.66),
  'unloads now and then': (s) => 0.5 + 0.1 * ((s % (3 * HOUR)) / (3 * HOUR)),
  'grows in working hours and shrinks at night': (s) => 0.55 + 0.1 * Math.sin((2 * Math.PI * s) / (24 * HOUR)),
  'is told of two processes in turn': (s) => (s % 60 < 30 ? 0.3 : 0.55),
  'jumps about': (s) => 0.45 + 0.25 * Math.sin(s * s),
  'is new after a restart': (s) => settles(0.2, 0.65, 15 * MINUTE)(s % (6 * HOUR)),
};

const leak =
  (from: number, fullAfterS: number): Curve =>
  (s) =>
    Math.min(0.83, from + ((FULL - from) * s) / fullAfterS);

const LEAKS: readonly (readonly [name: string, curve: Curve, fullAfterS: number])[] = [
  ['in eight minutes', leak(0.3, 8 * MINUTE), 8 * MINUTE],
  ['in an hour', leak(0.4, HOUR), HOUR],
  ['in twelve hours', leak(0.4, 12 * HOUR), 12 * HOUR],
  ['in three days', leak(0.5, 72 * HOUR), 72 * HOUR],
  ['in twelve hours, with noise', (s) => leak(0.4, 12 * HOUR)(s) + ripple(s), 12 * HOUR],
  ['in three hours, after two good days', (s) => (s < 48 * HOUR ? 0.5 : leak(0.5, 3 * HOUR)(s - 48 * HOUR)), 51 * HOUR],
];

describe('Metaspace', () => {
  it.each(Object.entries(WARM_UPS))('that %s raises no alarm', (_, curve) => {
    expect(follow(curve, 48 * HOUR)).toEqual([]);
  });

  it.each(LEAKS)('that is full %s is forecast in time', (_, curve, fullAfterS) => {
    const told = follow(curve, fullAfterS);
    const [first] = told;
    const growsForS = Math.min(fullAfterS, 3 * HOUR);
    expect(first).toBeDefined();
    const leftS = fullAfterS - (first?.atS ?? 0);
    // The forecast must leave time for a graceful replacement, which takes 90 s in the lab.
    expect(leftS).toBeGreaterThan(Math.min(growsForS / 5, 8 * HOUR));
    expect(first?.leftS).toBeGreaterThan(leftS / 2);
    expect(first?.leftS).toBeLessThan(leftS * 2);
  });

  it('is tracked with a few samples', () => {
    let readings: readonly MemorySample[] = [];
    for (let s = 0; s < 72 * HOUR; s += READING_EVERY_S) readings = withReading(readings, 5_000 + s / 100, s * 1000);
    expect(readings.length).toBeLessThanOrEqual(20);
  });
});

describe('the heap', () => {
  /** Models heap usage: garbage accumulates, and a collection every `everyS` seconds leaves only the live data. */
  const sawtooth =
    (kept: Curve, everyS: number) =>
    (s: number): string => {
      const garbage = (0.95 - kept(s)) * ((s % everyS) / everyS);
      const heap = Math.round(10_000 * (kept(s - (s % everyS)) + garbage));
      return `running classes=5000 heap=${heap} collections=${Math.floor(s / everyS)} since=${s % everyS}`;
    };

  /** Reads the host's counters every 5 min. @returns the first forecast */
  const ask = (words: (s: number) => string, untilS: number) => {
    let filling = EMPTY_MEMORY_HISTORY;
    for (let s = 0; s <= untilS; s += 5 * MINUTE) {
      const nowMs = (1_795_000_000 + s) * 1000;
      filling = memoryHistoryAfter(filling, memoryLevelsFromHost(words(s)), nowMs);
      const shortage = shortageOf({ filling, condition: 'Healthy' }, nowMs);
      if (shortage !== null) return { atS: s, ...shortage };
    }
    return null;
  };

  it.each([
    ['keeps the same', () => 0.5],
    ['is nearly full', () => 0.85],
    ['levels off', settles(0.3, 0.8, 2 * HOUR)],
    ['has no collection yet', (s: number) => s / (100 * HOUR)],
  ] as const)('that %s raises no alarm, however much garbage there is', (_, kept) => {
    // With a collection every 270 s, each 5-minute query falls 30 s later in the collection cycle, so garbage looks
    // like steady growth.
    for (const everyS of [140, 270, 295, 7 * MINUTE, HOUR, 1000 * HOUR])
      expect(ask(sawtooth(kept, everyS), 48 * HOUR)).toBeNull();
  });

  it('that was read hours ago, and twice in the last minutes, gives no forecast over hours', () => {
    const ages = [0, 5, 116, 207, 318, 454].map((minutes) => minutes * MINUTE);
    const full = [7_834, 7_601, 7_502, 7_522, 7_454, 7_483];
    const readings = ages.map((s, at) => ({ atS: 1_795_000_000 - s, full: full[at] ?? 0 }));
    expect(msUntilFull(readings, false, 'heap')).toBeNull();
  });

  it('that retains more after every collection is forecast to be full', () => {
    const fullAfterS = 12 * HOUR;
    const kept = (s: number): number => 0.3 + (0.6 * s) / fullAfterS;
    const told = ask(sawtooth(kept, 10 * MINUTE), fullAfterS);
    expect(told?.of).toBe('heap');
    const leftS = fullAfterS - (told?.atS ?? 0);
    expect(leftS).toBeGreaterThan(HOUR);
    expect((told?.inMs ?? 0) / 1000 / leftS).toBeGreaterThan(0.5);
    expect((told?.inMs ?? 0) / 1000 / leftS).toBeLessThan(2);
  });
});

describe("a host's report", () => {
  it.each([
    ['running', null],
    ['unknown', null],
    ['running classes=free heap=10 collections=2 since=30', { classes: 'free', heap: 10, collections: 2, sinceS: 30 }],
    ['running classes=0 heap=0 collections=0', { classes: null, heap: 0, collections: 0 }],
    // ZGC counts no full collections.
    ['running classes=1570 heap=3333', { classes: 1570, heap: null }],
    ['running classes=99999999999999', null],
  ])('"%s" is read', (words, told) => {
    expect(memoryLevelsFromHost(words)).toEqual(told);
  });
});
