/** A duration field of a fleets file: parsed from text to milliseconds, and checked against a range. */
import * as v from 'valibot';
import { DURATION_EXAMPLES, DURATION_PATTERN, formatDuration, parseDuration } from './duration.ts';
import { allowed } from './wording.ts';

export interface DurationRange {
  readonly standardMs: number;
  readonly minMs: number;
  readonly maxMs: number;
  /** The help text that an editor shows. The default and the range are appended automatically. */
  readonly help: string;
}

/** The schema of a required duration; optional fields wrap it. */
export const durationField = ({ standardMs, minMs, maxMs, help }: DurationRange) => {
  const range = `${formatDuration(minMs)} to ${formatDuration(maxMs)}`;
  const message = allowed(`${DURATION_EXAMPLES}, from ${range}`);
  const outside = ({ input }: { input: number }): string => `found ${formatDuration(input)}; allowed: ${range}`;
  return v.pipe(
    v.string(message),
    v.regex(DURATION_PATTERN, message),
    v.description(`${help} Default ${formatDuration(standardMs)}, ${range}.`),
    v.transform((duration) => parseDuration(duration) ?? Number.NaN),
    v.minValue(minMs, outside),
    v.maxValue(maxMs, outside),
  );
};

/** An optional duration with a default. */
export const durationOr = (range: DurationRange) => v.optional(durationField(range), formatDuration(range.standardMs));
