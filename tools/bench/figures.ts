/** Formats figures for the page: medians with their range, and "never" for an event that did not occur. Pure. */
import { median } from '../../lab/measure/measure.ts';
import type { ScenarioResult } from '../../lab/measure/result.ts';

type Moment = 'mitigatedAtMs' | 'recoveredAtMs';

/** The time from the fault to the given moment; `null` if it never occurred. */
export const sinceFaultMs = (result: ScenarioResult, moment: Moment): number | null => {
  const { faultAtMs } = result;
  const atMs = result[moment];
  return faultAtMs === null || atMs === null ? null : Math.max(0, atMs - faultAtMs);
};

/** A run that never reached the moment sorts after all others. */
export const medianSinceFaultMs = (results: readonly ScenarioResult[], moment: Moment): number | null =>
  median(results.map((result) => sinceFaultMs(result, moment)));

/** The display format of a figure. */
interface Unit {
  readonly digits: (value: number) => string;
  readonly unit: string;
}

export const SECONDS: Unit = { digits: (ms) => (ms / 1_000).toFixed(1), unit: ' s' };
export const MILLISECONDS: Unit = { digits: (ms) => ms.toFixed(0), unit: ' ms' };
export const seconds = (ms: number): string => SECONDS.digits(ms) + SECONDS.unit;
export const thousands = (count: number): string => count.toLocaleString('en-US');
export const COUNT: Unit = { digits: String, unit: '' };

/**
 * Formats median, minimum and maximum as `14.0 s (13.2-15.1)`. A single value is shown alone, and `null` as "never".
 */
export const spread = (values: readonly (number | null)[], { digits, unit }: Unit): string => {
  const write = (value: number | null, end: string): string => (value === null ? 'never' : digits(value) + end);
  const sorted = [...values].sort((a, b) => (a ?? Infinity) - (b ?? Infinity));
  const [first] = sorted;
  const last = sorted.at(-1);
  if (first === undefined || last === undefined) return 'no run';
  const middle = write(median(values), unit);
  return sorted.length === 1 ? middle : `${middle} (${write(first, '')}-${write(last, '')})`;
};

/** A Markdown table. */
export const table = (head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] =>
  [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
