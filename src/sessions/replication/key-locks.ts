/** A lock for each key: a second task waits for the first, so that an older state is never written after a newer one. */

export interface KeyLocks {
  /** Runs `work` when no other task holds the key. */
  readonly withKey: <T>(key: string, work: () => Promise<T>) => Promise<T>;
}

export const createKeyLocks = (): KeyLocks => {
  const held = new Map<string, Promise<unknown>>();
  return {
    withKey: async (key, work) => {
      for (let other = held.get(key); other !== undefined; other = held.get(key)) await other;
      const done = Promise.withResolvers<void>();
      held.set(key, done.promise);
      try {
        return await work();
      } finally {
        held.delete(key);
        done.resolve();
      }
    },
  };
};
