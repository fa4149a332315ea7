/** Answers of AWS that change seldom. Asked for at each tick they would use up the calls that AWS allows a whole account. */
import type { Clock } from '../../controller/ports.ts';

interface Ages {
  /** Younger than that, an answer is not asked for again. */
  readonly freshMs: number;
  /** Younger than that, it serves while AWS gives no other. */
  readonly usableMs: number;
}

/** One question about some things, by their names. */
type Asked<T> = (names: readonly string[], abortSignal: AbortSignal) => Promise<T>;

/** The same question, answered from memory where that will do. It fails as `ask` does when nothing usable is kept. */
export const keepAnswers = <T>(clock: Pick<Clock, 'nowMs'>, { freshMs, usableMs }: Ages, ask: Asked<T>): Asked<T> => {
  const kept = new Map<string, { readonly answer: T; readonly atMs: number }>();
  return async (names, abortSignal) => {
    const key = names.toSorted().join(' ');
    const known = kept.get(key);
    const ageMs = known === undefined ? Number.POSITIVE_INFINITY : clock.nowMs() - known.atMs;
    if (known !== undefined && ageMs < freshMs) return known.answer;
    try {
      const answer = await ask(names, abortSignal);
      kept.set(key, { answer, atMs: clock.nowMs() });
      return answer;
    } catch (error) {
      if (known !== undefined && ageMs < usableMs) return known.answer;
      throw error;
    }
  };
};
