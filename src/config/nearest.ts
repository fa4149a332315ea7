/** "Did you mean": finds the allowed word closest to a misspelt word. */
import { distance } from 'fastest-levenshtein';

/** @returns the closest of `allowed`, or `null` if none is close enough to suggest a typo. */
export const nearest = (word: string, allowed: readonly string[]): string | null => {
  const [best] = allowed
    .map((candidate) => ({
      candidate,
      slips: distance(word.toLowerCase(), candidate.toLowerCase()),
    }))
    .toSorted((a, b) => a.slips - b.slips);
  // One edit per three letters is a typo. It is rounded up, because a swap of two letters counts as two edits.
  const editsMax = Math.ceil(word.length / 3);
  return best !== undefined && best.slips <= editsMax ? best.candidate : null;
};
