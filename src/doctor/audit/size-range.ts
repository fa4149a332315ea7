/** The sizes that a group can have at any hour. Audit and doctor judge all of them. */
import { batchOf, type HealthyPercentages } from '../../aws/inventory/refresh-batch.ts';
import type { RefreshBatch } from '../../core/model/observed/inventory.ts';
import { MEMBERS_MAX } from '../../core/model/size-limits.ts';
import type { ScheduledSize } from '../aws/group-setup.ts';

export interface SizeRange {
  readonly smallest: number;
  readonly largest: number;
}

/** An action that empties the group is left out: it shuts the fleet down, and no setting changes what that costs. */
export const sizeRangeOf = (
  { min, max }: { readonly min: number; readonly max: number },
  schedule: readonly ScheduledSize[],
): SizeRange => {
  const scheduled = schedule.flatMap(({ size, capacities }) => (size === 0 ? [] : capacities));
  return { smallest: Math.min(min, ...scheduled), largest: Math.max(max, ...scheduled) };
};

/** The supported sizes in the range, ascending. Because of rounding, the worst one is not always at an end. */
export const sizesIn = ({ smallest, largest }: SizeRange): readonly number[] => {
  const first = Math.max(1, smallest);
  const last = Math.min(largest, Math.max(first, MEMBERS_MAX));
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
};

export const batchesIn = (
  range: SizeRange,
  percentages: HealthyPercentages | null,
): readonly (RefreshBatch & { readonly of: number })[] =>
  sizesIn(range).map((of) => ({ ...batchOf(of, percentages), of }));

/** The percentages closest to AWS's default with which a refresh replaces one instance at a time. */
export const oneAtATime = (largest: number): HealthyPercentages => ({
  min: [90, 99].find((min) => batchOf(largest, { min, max: 100 }).size <= 1) ?? 100,
  max: 100,
});

export const describePercentages = ({ min, max }: HealthyPercentages): string =>
  `MinHealthyPercentage=${min},MaxHealthyPercentage=${max}`;
