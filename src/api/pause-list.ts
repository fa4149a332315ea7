/** Several people may pause a fleet at once: nothing acts until the last of their pauses is over or lifted. */
import type { Pause } from '../core/model/observed/commands.ts';

/** More of them at once are a script that never resumes. Each is below 1.5 KB of the row. */
const PAUSES_MAX = 8;

/** Of a pause without a reason. */
export const NO_REASON = 'no reason given';

/** A request from CI has this after its `by`, because deployed functions refuse fields that they do not know. Earlier ones stored it. */
export const CI_MARK = ' (CI)';

/** Takes the mark off a name, so that it never decides who owns a pause. */
export const ownerOf = (by: string): Pick<Pause, 'by' | 'isCi'> =>
  by.endsWith(CI_MARK) ? { by: by.slice(0, -CI_MARK.length), isCi: true } : { by };

/** Those that are not over, the one that lasts longest first. */
export const pausesInForce = (pause: Pause | null, nowMs: number): readonly Pause[] =>
  pause === null
    ? []
    : each(pause)
        .filter((one) => endOf(one) > nowMs)
        .toSorted(longestFirst);

/** One that was written by hand has those that were there before inside of it, with their own others (docs/runbook.md, "Pause with the AWS CLI"). */
const each = ({ others = [], ...first }: Pause): readonly Pause[] => [
  { ...first, ...ownerOf(first.by) },
  ...others.flatMap(each),
];

const endOf = ({ untilMs }: Pause): number => untilMs ?? Number.MAX_SAFE_INTEGER;

const longestFirst = (one: Pause, other: Pause): number => endOf(other) - endOf(one);

/** As the row holds them. A version that reads no `others` sees the first, and that is not over before the others are. */
export const pauseOf = (pauses: readonly Pause[]): Pause | null => {
  const [first, ...others] = pauses.toSorted(longestFirst);
  if (first === undefined) return null;
  return others.length === 0 ? first : { ...first, others };
};

/**
 * With another one beside those that are there. The same person's pause for the same reason is the same one: it may
 * become longer and never shorter. Two without a reason may be of two scripts, each of which lifts its own.
 *
 * @returns `known` itself when nothing changes, `tooMany` when there is no room
 */
export const withPause = (known: Pause | null, wanted: Pause): Pause | 'tooMany' | null => {
  const pauses = pausesInForce(known, wanted.atMs);
  const same = pauses.find(({ by, reason }) => by === wanted.by && reason === wanted.reason && reason !== NO_REASON);
  if (same !== undefined && endOf(same) >= endOf(wanted)) return known;
  const others = pauses.filter((one) => one !== same);
  if (others.length >= PAUSES_MAX) return 'tooMany';
  // A pause is known by the time at which it was asked for: no two have the same.
  const takenMs = new Set(others.map(({ atMs }) => atMs));
  let { atMs } = wanted;
  while (takenMs.has(atMs)) atMs += 1;
  return pauseOf([{ ...wanted, atMs }, ...others]);
};
