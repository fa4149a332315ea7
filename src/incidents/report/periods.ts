/** Arithmetic on periods of time. */
import type { Period } from '../recording/segments.ts';

export const overlaps = (a: Period, b: Period): boolean => a.fromMs < b.toMs && b.fromMs < a.toMs;

export const lengthOf = (periods: readonly Period[]): number =>
  periods.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);

/** Joins the periods that overlap, or that are at most `breakMs` apart. The result is sorted. */
export const joined = (periods: readonly Period[], breakMs = 0): readonly Period[] => {
  const result: Period[] = [];
  for (const { fromMs, toMs } of periods.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = result.at(-1);
    if (last === undefined || fromMs - last.toMs > breakMs) result.push({ fromMs, toMs });
    else result[result.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, toMs) };
  }
  return result;
};

/** Returns each run of consecutive items that match, from the start of its first item to the start of the next item. */
export const runsOf = <Item extends Period>(
  items: readonly Item[],
  matches: (item: Item) => boolean,
): readonly Period[] =>
  joined(
    items.flatMap((item, index) =>
      matches(item) ? [{ fromMs: item.fromMs, toMs: items[index + 1]?.fromMs ?? Infinity }] : [],
    ),
  );
