/** How many instances an instance refresh replaces at once (Auto Scaling API reference, `RefreshPreferences`). */
import type { InstanceMaintenancePolicy } from '@aws-sdk/client-auto-scaling';
import type { RefreshBatch } from '../../core/model/observed/inventory.ts';

/** The least and the most instances during a refresh, in percent of the desired capacity. */
export interface HealthyPercentages {
  readonly min: number;
  readonly max: number;
}

const DEFAULT_PERCENTAGES: HealthyPercentages = { min: 90, max: 100 };
/** The defaults in an account that has enabled the setting `launchBeforeTerminate`. */
const LAUNCH_FIRST_PERCENTAGES: HealthyPercentages = { min: 100, max: 110 };

/**
 * Reads a maintenance policy, or the preferences of a refresh. A value of -1 has been cleared.
 * @returns `null` if nothing sets a percentage, so that the account's defaults apply
 */
export const percentagesOf = (
  { MinHealthyPercentage: min = -1, MaxHealthyPercentage: max = -1 }: InstanceMaintenancePolicy = {},
  policy: HealthyPercentages | null = null,
): HealthyPercentages | null => {
  if (min < 0 && max < 0) return policy;
  const defaults = policy ?? DEFAULT_PERCENTAGES;
  return { min: min < 0 ? defaults.min : min, max: max < 0 ? defaults.max : max };
};

/** Quorate does not read the account's settings, so without percentages the larger of both default batches counts. */
export const batchOf = (desired: number, percentages: HealthyPercentages | null): RefreshBatch => {
  if (percentages !== null) return batchWith(desired, percentages);
  const [usual, launchFirst] = [batchWith(desired, DEFAULT_PERCENTAGES), batchWith(desired, LAUNCH_FIRST_PERCENTAGES)];
  return launchFirst.size > usual.size ? launchFirst : usual;
};

/** AWS rounds the minimum up. The maximum is assumed to be rounded up too, which gives the larger batch. */
const batchWith = (desired: number, { min, max }: HealthyPercentages): RefreshBatch => {
  const staying = Math.ceil((desired * min) / 100);
  const room = Math.ceil((desired * max) / 100) - staying;
  return { size: Math.min(desired, Math.max(1, room)), staying };
};
