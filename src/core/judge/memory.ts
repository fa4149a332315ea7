/**
 * When a member runs out of memory: of that which holds its classes (Metaspace; PermGen before Java 8), or of its heap. A leak shows hours
 * ahead.
 *
 * A few readings of each process are kept, the older the sparser. A forecast rests on two stretches of time that follow each other and are
 * about as long. What levels off grows less in the second one, and where it will end is reckoned; a leak grows as much. It reaches at most
 * half as far ahead as growth was seen, so that a burst of new classes proves nothing.
 */

import {
  type CommandResult,
  type InstanceId,
  isSighted,
  type Pool,
  type Round,
} from '../observation.ts';
import type { Filling, Fullness, NodeMemory } from '../side.ts';
import type { AskedHost, Shortage } from '../state.ts';

/** Parts of 10,000 of its limit at which a pool is full. */
const FULL = {
  /** A JVM has no room for another class when 83 % are used (measured): the rest is fragments. */
  classes: 8_000,
  /** By then it collects all the time: infra/documents/counters.sh. */
  heap: 9_000,
} as const;
type PoolName = keyof typeof FULL;
const WORDS = { classes: 'Metaspace', heap: 'heap' } as const;

/** A heap grows with its users, and a morning looks like a leak until it levels off. So how full it is counts, too. */
const HEAP_FLOOR = {
  /** Below it no forecast begins. */
  told: 7_500,
  /** Below it no member is replaced while most of them fill: a newcomer gets its share of what the cluster holds. */
  shared: 8_500,
} as const;

/** Growth that is no noise. */
export const LEAST_GROWTH = 50;
/** Distance of the newest readings. */
const STEP_S = 30;
/** Growth must have been seen for so long ... */
const SHORTEST_S = 240;
/** Fewer readings may be chance. */
const READINGS = 5;
/** ... and is remembered for so long: forecasts reach 8 hours ahead. */
const LONGEST_S = 57_600;
/** Three times as long as between two questions to a host (evict/ask-hosts.ts). What is older foresees nothing ... */
const STALE_S = 900;
/** ... unless it is young beside the time in which growth was seen: full collections may be hours apart. */
const STALE = 0.25;

/** How full a member is, in parts of 10,000. */
interface Levels {
  /** `free`: there is no limit. `null`: that was not told. */
  readonly classes: number | 'free' | null;
  readonly heap: number | null;
  /** How many full collections there were, when it is not told what each of them has left. */
  readonly collections?: number;
  /** How long ago the last one of them ended. */
  readonly sinceS?: number;
}

const NOTHING: Levels = { classes: null, heap: null };

/** What its metrics say. `null`: there is nothing that tells of it. */
export const toldIn = (instanceId: InstanceId, rounds: readonly Round[]): Levels | null => {
  const all = rounds.filter(isSighted).flatMap(({ findings }): readonly Levels[] => {
    const memory = findings[instanceId]?.memory;
    if (memory?.answer !== 'ok') return [];
    const { metaspace, heapAfterGc } = memory.value;
    const isFree = metaspace !== null && metaspace.maxBytes === null;
    const classes = isFree ? 'free' : keptShareOf(metaspace);
    const heap = keptShareOf(heapAfterGc);
    // Then its host is asked, which tells what collections have left.
    return classes === null && heap === null ? [] : [{ classes, heap }];
  });
  return all.find(({ classes }) => classes !== null) ?? all[0] ?? null;
};

const keptShareOf = (pool: Pool | null): number | null => {
  const { usedBytes, maxBytes, hasGarbage } = pool ?? { usedBytes: 0, maxBytes: null };
  // More than there is room for is no reading of such a pool.
  return hasGarbage !== true && maxBytes !== null && maxBytes > 0 && usedBytes <= maxBytes
    ? Math.round((10_000 * usedBytes) / maxBytes)
    : null;
};

/** What a host says behind its first word: infra/documents/counters.sh, `memory_of`. `null`: nothing of memory. */
export const toldByHost = (words: string): Levels | null => {
  const told = new Map(
    [...words.matchAll(/ (classes|heap|collections|since)=(free|\d{1,5})\b/g)].map(
      ([, name, value]) => [name, value === 'free' ? value : Number(value)] as const,
    ),
  );
  const [classes, heap, collections, sinceS] = [
    told.get('classes'),
    told.get('heap'),
    told.get('collections'),
    told.get('since'),
  ];
  if (told.size === 0) return null;
  return {
    // 0 until the JVM first writes its counters.
    classes: classes || null,
    // Without a count there is no telling garbage from what is kept.
    heap: typeof heap === 'number' && collections !== undefined ? heap : null,
    ...(typeof collections === 'number' && { collections }),
    ...(typeof sinceS === 'number' && { sinceS }),
  };
};

/** @param before of the same process */
export const fillingAfter = (
  { isFree: wasFree, ...before }: Filling,
  told: Levels | null,
  nowMs: number,
): Filling => {
  const { classes, heap, collections, sinceS } = told ?? NOTHING;
  const isFree = classes === null ? wasFree === true : classes === 'free';
  // Between two collections the heap only fills with garbage: what counts is how full each one has left it.
  const isCollected =
    collections === undefined
      ? heap !== before.heap[0]?.full
      : isJustCollected(before, { collections, sinceS }, nowMs / 1000);
  return {
    ...before,
    classes: withReading(before.classes, classes === 'free' ? null : classes, nowMs),
    heap: withReading(before.heap, isCollected ? heap : null, nowMs),
    ...(isFree && { isFree }),
    ...(collections !== undefined && { collections }),
    ...(sinceS !== undefined && { collectedAtS: Math.max(0, Math.round(nowMs / 1000) - sinceS) }),
  };
};

/** Of the time between two full collections: so little garbage comes in this part of it that growth is told from it. */
const JUST = 0.1;

/** Hosts may be asked nearly as often as there are full collections: a bit later after each of them, which would pass for growth. */
const isJustCollected = (
  { collections: before = Infinity, collectedAtS = Infinity }: Filling,
  { collections, sinceS = Infinity }: { collections: number; sinceS: number | undefined },
  nowS: number,
): boolean =>
  collections > before &&
  // It is told in whole seconds.
  sinceS + 1 <= (JUST * (nowS - sinceS - collectedAtS)) / (collections - before);

export const UNTOLD: Filling = { classes: [], heap: [] };

/** Readings with this one, the newest first. @param before of the same process */
export const withReading = (
  before: readonly Fullness[],
  full: number | null,
  nowMs: number,
): readonly Fullness[] => {
  const atS = Math.round(nowMs / 1000);
  const [last] = before;
  if (full === null || (last !== undefined && atS - last.atS < STEP_S)) return before;
  // Classes were unloaded, or the clock was set: what was seen before tells nothing of what comes.
  const isOther = last !== undefined && (full < 0.9 * last.full || atS < last.atS);
  const kept: Fullness[] = [{ atS, full }];
  for (const [at, each] of (isOther ? [] : before).entries()) {
    const next = before[at + 1];
    const ageS = atS - (kept.at(-1)?.atS ?? atS);
    // The one behind it is near enough to the one before it.
    const isNeeded = next === undefined || atS - next.atS > Math.max(2 * ageS, 2 * STEP_S);
    if (isNeeded && atS - each.atS <= LONGEST_S) kept.push(each);
  }
  return kept;
};

/**
 * In how many ms from its newest reading on a pool will be full; `null`: that cannot be foreseen.
 *
 * @param isTold it was foreseen before: then it takes more to take it back, so that people hear of it once
 */
export const fullIn = (
  readings: readonly Fullness[],
  isTold: boolean,
  pool: PoolName = 'classes',
): number | null => {
  const [now] = readings;
  if (now === undefined || readings.length < READINGS) return null;
  if (pool === 'heap' && !isTold && now.full < HEAP_FLOOR.told) return null;
  const forecasts = readings.slice(1).map((middle) => {
    const spanS = now.atS - middle.atS;
    const first = readings.find(({ atS }) => middle.atS - atS >= SHARE * spanS);
    if (first === undefined || !isSteady(readings, { now, middle, first })) return null;
    return forecast({ now, middle, first }, isTold ? 1 : AHEAD, FULL[pool]);
  });
  // Growth over a long time counts for more than that of the last minutes.
  return forecasts.findLast((ms) => ms !== null) ?? null;
};

/** How far ahead growth is foreseen, as a part of the time in which it was seen. */
const AHEAD = 0.5;
/** The earlier stretch is at least as long as this part of the later one. */
const SHARE = 0.6;

/** It grew all the time: not at one go, as classes of a new page do, and not up and down. */
const isSteady = (readings: readonly Fullness[], { now, middle, first }: Stretches): boolean => {
  const spanS = now.atS - middle.atS;
  const between = readings.find(({ atS }) => now.atS - atS >= spanS / 4);
  const least = (now.full - middle.full) / 8;
  const isBurst =
    between !== undefined &&
    between.atS > middle.atS &&
    (now.full - between.full < least || between.full - middle.full < least);
  const falls = readings.map((each, at) =>
    each.atS > first.atS ? (readings[at + 1]?.full ?? 0) - each.full : 0,
  );
  return !isBurst && Math.max(...falls) <= (now.full - first.full) / 4;
};

/** Two that follow each other: from `first` to `middle`, and from there until now. */
type Stretches = Readonly<Record<'now' | 'middle' | 'first', Fullness>>;

const forecast = (
  { now, middle, first }: Stretches,
  ahead: number,
  full: number,
): number | null => {
  const spanS = now.atS - middle.atS;
  // Readings may be hours apart: growth of the last minutes is no growth of hours.
  const seenS = Math.min(now.atS - first.atS, 3 * spanS);
  const grown = now.full - middle.full;
  const grownBefore = middle.full - first.full;
  if (seenS < SHORTEST_S || grown < LEAST_GROWTH || grownBefore < LEAST_GROWTH) return null;
  const pace = grown / spanS;
  // Each stretch grows by this part of the one before it. A leak that becomes quicker is not waited for.
  const ratio = Math.min(1, pace / (grownBefore / (middle.atS - first.atS)));
  const left = Math.max(0, full - now.full);
  const leftS = ratio === 1 ? left / pace : spansUntil(left / grown, ratio) * spanS;
  return leftS <= ahead * seenS ? 1000 * leftS : null;
};

/** After how many stretches a growth of 1, then `ratio`, then its square and so on comes to `sum`; Infinity: it never does. */
const spansUntil = (sum: number, ratio: number): number => {
  const rest = 1 - (sum * (1 - ratio)) / ratio;
  return rest <= 0 ? Number.POSITIVE_INFINITY : Math.log(rest) / Math.log(ratio);
};

type Member = Pick<NodeMemory, 'filling' | 'condition'>;

/**
 * Of one member, from one look to the next; `null`: none is foreseen.
 *
 * @param isTold it was foreseen before, or others fill as well: then less evidence will do
 */
export const shortageOf = (
  { filling, condition }: Member,
  nowMs: number,
  isTold = condition === 'Impaired' || condition === 'Retiring',
): Shortage | null => {
  if (filling === undefined) return null;
  const [first] = (['classes', 'heap'] as const)
    .flatMap((pool): readonly Shortage[] => {
      const readings = filling[pool];
      const newestS = readings[0]?.atS ?? 0;
      const agedMs = nowMs - 1000 * newestS;
      const freshS = Math.max(STALE_S, STALE * (newestS - (readings.at(-1)?.atS ?? 0)));
      const leftMs = agedMs > 1000 * freshS ? null : fullIn(readings, isTold, pool);
      return leftMs === null ? [] : [{ of: WORDS[pool], inMs: Math.max(0, leftMs - agedMs) }];
    })
    .toSorted((a, b) => a.inMs - b.inMs);
  return first ?? null;
};

/** Of a member that fills as most do: only its heap does, and that has room yet. */
export const mayBeLoad = ({ filling = UNTOLD, condition }: Member, nowMs: number): boolean =>
  (filling.heap[0]?.full ?? 0) < HEAP_FLOOR.shared &&
  shortageOf({ filling: { ...filling, heap: [] }, condition }, nowMs) === null;

/** While at least one will be full. */
export const areMostFilling = (
  judged: readonly { readonly memory: Member }[],
  nowMs: number,
): boolean => {
  const filling = judged.filter(({ memory }) => shortageOf(memory, nowMs, true) !== null).length;
  return filling > 1 && filling * 2 > judged.length;
};

interface Asked {
  readonly asked?: readonly AskedHost[];
}

/** What the host says in this look that was asked about a member; empty: nothing. */
export const answerOf = (
  { asked = [] }: Asked,
  results: readonly CommandResult[],
  instanceId: InstanceId,
): string => {
  const host = asked.find((each) => each.instanceId === instanceId);
  const result = results.find(({ commandId }) => commandId === host?.commandId);
  return result?.status === 'succeeded' ? result.detail : '';
};

/** With the answers that have come. */
const withAnswers = (
  { asked = [] }: Asked,
  results: readonly CommandResult[],
): readonly AskedHost[] =>
  asked.map((host) => {
    const result = results.find(({ commandId }) => commandId === host.commandId);
    if (result === undefined || result.status === 'pending') return host;
    const isExhausted = result.status === 'succeeded' && result.detail === 'exhausted';
    return { ...host, commandId: null, isExhausted };
  });

/**
 * Whether the JVM of a process has no memory left: that is no pause, which passes. @param sinceMs what was asked before was about another
 * process
 */
export const isExhausted = (
  state: Asked,
  results: readonly CommandResult[],
  instanceId: InstanceId,
  sinceMs: number,
): boolean =>
  withAnswers(state, results).some(
    (host) => host.isExhausted && host.instanceId === instanceId && host.askedAtMs >= sinceMs,
  );
