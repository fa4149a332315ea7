/** Plain text: wrapping, numbers, bars. Pure. */
import { Help } from 'commander';

const HELP = Object.assign(new Help(), { minWidthToWrap: 0 });

/**
 * Wraps text into lines of at most `width` characters. A longer word gets a line of its own. Returns at least one line.
 */
export const wrap = (text: string, width: number): readonly string[] => HELP.boxWrap(text, width).split('\n');

/** `12.3 s` */
export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** `12,345` */
export const grouped = (count: number): string => count.toLocaleString('en-GB');

/** `i-0a1b2c3d`: enough of an instance id to tell a handful apart. */
export const shortId = (instanceId: string): string => instanceId.slice(0, 10);

/** Instance ids inside a text, shortened. */
export const withShortIds = (text: string): string => text.replaceAll(/\bi-[0-9a-f]{9,17}\b/g, (id) => shortId(id));

/**
 * Masks the durations in a sentence, because they change on every tick and would make equal sentences differ. Other
 * numbers, such as member counts, are kept.
 */
export const gist = (sentence: string): string => sentence.replaceAll(/\b\d+(\.\d+)?(?= ?(ms|s|min)\b)/g, '#');

/**
 * Returns `sentence` without the leading clauses that it shares with `before`. If it has no new clause, it is returned
 * whole.
 */
export const news = (sentence: string, before: string): string => {
  const known = before.split('; ').map(gist);
  const clauses = sentence.split('; ');
  const first = clauses.findIndex((clause, n) => gist(clause) !== known[n]);
  const rest = first === -1 ? [] : clauses.slice(first);
  return rest.every((clause) => known.includes(gist(clause))) ? sentence : rest.join('; ');
};

export interface Bar {
  readonly good: number;
  readonly bad: number;
  readonly empty: number;
}

/**
 * Divides a bar of `width` cells between successful and failed requests; `full` requests fill the bar. Any failure gets
 * at least one cell.
 */
export const bar = (good: number, bad: number, scale: { full: number; width: number }): Bar => {
  const cells = (count: number): number => (count * scale.width) / Math.max(1, scale.full);
  const badCells = bad === 0 ? 0 : Math.min(scale.width, Math.max(1, Math.round(cells(bad))));
  const shown = Math.min(scale.width, Math.max(badCells, Math.round(cells(good + bad))));
  return { good: shown - badCells, bad: badCells, empty: scale.width - shown };
};
