/**
 * Tags with which operators and programs keep Quorate away temporarily. The value is the expiry time, so a forgotten
 * tag expires by itself.
 */
import { quoted } from '../../text/printable.ts';

interface Tag {
  readonly Key?: string | undefined;
  readonly Value?: string | undefined;
}

export interface UntilTag {
  /**
   * When the tag expires, or `null` if its value is not a timestamp. Such a tag applies without an end, because whoever
   * set it wanted Quorate to take no action.
   */
  readonly untilMs: number | null;
  /** Description for operators. */
  readonly says: string;
}

/** The UTC offset is required, because a local time would be ambiguous. */
const ISO_8601 = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/;
/**
 * Matches Unix time in seconds (10 digits, as `date +%s` prints it) or in milliseconds (13 digits). These lengths are
 * enough until the year 2286.
 */
const UNIX = /^\d{10}(\d{3})?$/;

/**
 * @param on the type of the tagged resource
 * @returns `null` if the tag is absent or has expired
 */
export const untilTag = (
  tags: readonly Tag[],
  key: string,
  on: 'group' | 'instance',
  nowMs: number,
): UntilTag | null => {
  const value = tags.find((tag) => tag.Key === key)?.Value;
  if (value === undefined) return null;
  const untilMs = timeIn(value);
  if (Number.isNaN(untilMs)) {
    const says = `tag ${key} is "${quoted(value)}", which is no time in ISO 8601, such as 2026-11-23T10:00:00Z: correct it or take it off the ${on}`;
    return { untilMs: null, says };
  }
  return untilMs <= nowMs ? null : { untilMs, says: `tag ${key} says ${value}` };
};

const timeIn = (value: string): number => {
  if (UNIX.test(value)) return Number(value.padEnd(13, '0'));
  return ISO_8601.test(value) ? Date.parse(value) : Number.NaN;
};
