/**
 * The backoff that a client library should apply after a forced logout (docs/clients.md): log in once, after a delay
 * that grows with each attempt. In the production incident behind Quorate, all clients retried at once, and their
 * logins overloaded the recovering servers.
 */
export interface BackOff {
  /** The next delay, in ms. It grows each time, with jitter so that clients do not all return together. */
  nextMs(): number;
  /** Resets the delay after a success. */
  end(): void;
}

const FIRST_MS = 1_000;
const LONGEST_MS = 10_000;

/** @param random numbers in [0, 1) */
export const createBackOff = (random: () => number): BackOff => {
  let tries = 0;
  return {
    nextMs: () => {
      const wholeMs = Math.min(FIRST_MS * 2 ** tries, LONGEST_MS);
      tries += 1;
      // The delay is at least half of its maximum, so that jitter cannot cause a tight loop.
      return (wholeMs * (1 + random())) / 2;
    },
    end: () => {
      tries = 0;
    },
  };
};
