/** Several operators may pause a fleet at once. No action is taken until every pause has expired or been lifted. */
import { ownerOf, withCiMarks } from '../controller/previous-release.ts';
import type { Pause } from '../core/model/observed/commands.ts';

/**
 * The most pauses that a fleet can have at once. More would indicate a script that never resumes. Each pause takes less
 * than 1.5 KB of the fleet's row.
 */
const PAUSES_MAX = 8;

/** The default reason of a pause. */
export const NO_REASON = 'no reason given';

export const isOwnedBy = (pause: Pause, by: string): boolean => ownerOf(pause.by) === ownerOf(by);

/** The pauses that have not expired, latest expiry first. */
export const pausesInForce = (pause: Pause | null, nowMs: number): readonly Pause[] =>
  pause === null
    ? []
    : flattenPauses(pause)
        .filter((one) => endOf(one) > nowMs)
        .toSorted(longestFirst);

/**
 * Flattens nested pauses into one list. A pause that an operator wrote by hand contains the earlier pauses in `others`,
 * and each of those may have its own `others`
 * (docs/runbook.md, "Pause with the AWS CLI").
 */
const flattenPauses = ({ others = [], ...first }: Pause): readonly Pause[] => [first, ...others.flatMap(flattenPauses)];

const endOf = ({ untilMs }: Pause): number => untilMs ?? Number.MAX_SAFE_INTEGER;

const longestFirst = (one: Pause, other: Pause): number => endOf(other) - endOf(one);

/**
 * Combines pauses into the stored form: the pause that expires last, with the rest in `others`. The safety rules
 * then need to read only the first.
 */
export const pauseOf = (pauses: readonly Pause[]): Pause | null => {
  const [first, ...others] = pauses.toSorted(longestFirst);
  if (first === undefined) return null;
  return others.length === 0 ? first : { ...first, others };
};

/**
 * Adds a pause to the existing ones. A pause with the same owner and reason is the same pause: it may be extended but
 * never shortened. Pauses without a reason stay separate, because they may belong to two scripts that each lift their
 * own.
 *
 * @returns `known` itself if nothing changes, or `tooMany` if the limit is reached
 */
export const withPause = (known: Pause | null, requested: Pause): Pause | 'tooMany' | null => {
  const pauses = pausesInForce(known, requested.atMs);
  const same = pauses.find(
    (one) => isOwnedBy(one, requested.by) && one.reason === requested.reason && one.reason !== NO_REASON,
  );
  if (same !== undefined && endOf(same) >= endOf(requested)) return known;
  const others = pauses.filter((one) => one !== same);
  if (others.length >= PAUSES_MAX) return 'tooMany';
  // A pause is identified by its request time, so that time must be unique.
  const takenMs = new Set(others.map(({ atMs }) => atMs));
  let { atMs } = requested;
  while (takenMs.has(atMs)) atMs += 1;
  return pauseOf([withCiMarks({ ...requested, atMs }), ...others]);
};
