/**
 * Caches AWS responses that seldom change. Requesting them on every tick would exhaust the account's API rate limits.
 */
import type { Clock } from '../../controller/ports.ts';

interface Ages {
  /** A response younger than this is served from the cache. */
  readonly freshMs: number;
  /** A response younger than this is still served if the refresh fails. */
  readonly usableMs: number;
}

/** A request for resources by name. */
type Asked<T> = (names: readonly string[], abortSignal: AbortSignal) => Promise<T>;

/** Wraps `ask` in a cache. Fails as `ask` does if no usable response is cached. */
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
