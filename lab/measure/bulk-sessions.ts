/** What became of the sessions that `--sessions` loaded. */
import type { ScenarioResult } from './result.ts';

/** A set of session numbers in the layout of Java's `BitSet.toByteArray`, which omits trailing zeros. */
export type SessionBits = Uint8Array;

const has = (bits: SessionBits, number: number): boolean => (((bits[number >> 3] ?? 0) >> (number & 7)) & 1) === 1;

export const missingSessions = (loaded: number, intact: SessionBits): readonly number[] =>
  Array.from({ length: loaded }, (_, number) => number).filter((number) => !has(intact, number));

/**
 * Compares session by session, so that one that survived without a live copy cannot hide a lost one.
 * @param copies what each surviving member held after the fault; `'all'`: every session must survive
 * @param intact the sessions that were read unchanged at the end
 */
export const bulkOutcomes = (
  loaded: number,
  copies: readonly SessionBits[] | 'all',
  intact: SessionBits,
): NonNullable<ScenarioResult['bulkSessions']> => {
  const outcomes = { loaded, withCopy: 0, intact: 0, lost: 0 };
  for (let number = 0; number < loaded; number += 1) {
    const hadCopy = copies === 'all' || copies.some((bits) => has(bits, number));
    if (hadCopy) outcomes.withCopy += 1;
    if (has(intact, number)) outcomes.intact += 1;
    else if (hadCopy) outcomes.lost += 1;
  }
  return outcomes;
};
