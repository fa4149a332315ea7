/**
 * Caches AWS responses that seldom change. Requesting them on every tick would exhaust the account's API rate limits.
 */
import type { Clock } from '../../controller/ports.ts';

interface CacheAges {
  /** A response younger than this is served from the cache. */
  readonly freshMs: number;
  /** A response younger than this is still served if the refresh fails. */
  readonly usableMs: number;
}

/** A request for resources by name. */
type NamedLookup<T> = (names: readonly string[], abortSignal: AbortSignal) => Promise<T>;

/** Wraps `ask` in a cache. Fails as `ask` does if no usable response is cached. */
export const cacheResponses = <T>(
  clock: Pick<Clock, 'nowMs'>,
  { freshMs, usableMs }: CacheAges,
  ask: NamedLookup<T>,
): NamedLookup<T> => {
  const cache = new Map<string, { readonly answer: T; readonly atMs: number }>();
  return async (names, abortSignal) => {
    const key = names.toSorted().join(' ');
    const cached = cache.get(key);
    const ageMs = cached === undefined ? Number.POSITIVE_INFINITY : clock.nowMs() - cached.atMs;
    if (cached !== undefined && ageMs < freshMs) return cached.answer;
    try {
      const answer = await ask(names, abortSignal);
      cache.set(key, { answer, atMs: clock.nowMs() });
      return answer;
    } catch (error) {
      if (cached !== undefined && ageMs < usableMs) return cached.answer;
      throw error;
    }
  };
};
