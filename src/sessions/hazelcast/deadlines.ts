/**
 * Tracks the deadlines of many short requests. One timer per request would cost as much as the request itself, and
 * checking all of them every 200 ms is precise enough for deadlines measured in seconds.
 */
export interface Deadlines {
  /** Settles as `promise` does, or resolves with `late` shortly after `ms` has elapsed. */
  readonly within: <T>(promise: Promise<T>, ms: number) => Promise<T | 'late'>;
  readonly close: () => void;
}

const CHECK_INTERVAL_MS = 200;

interface PendingDeadline {
  readonly untilMs: number;
  readonly late: () => void;
}

export const createDeadlines = (): Deadlines => {
  const pending = new Set<PendingDeadline>();
  const expireOverdue = (): void => {
    const nowMs = performance.now();
    const late = [...pending].filter(({ untilMs }) => untilMs < nowMs);
    // A busy process runs overdue timers before it reads pending responses, so those are read first.
    setImmediate(() => {
      for (const each of late) if (pending.delete(each)) each.late();
    });
  };
  const timer = setInterval(expireOverdue, CHECK_INTERVAL_MS).unref();
  return {
    within: async <T>(promise: Promise<T>, ms: number) => {
      const first = Promise.withResolvers<T | 'late'>();
      const deadline = { untilMs: performance.now() + ms, late: () => first.resolve('late') };
      pending.add(deadline);
      // Cheaper than `Promise.race`, which creates three more promises.
      promise.then(first.resolve, first.reject);
      try {
        return await first.promise;
      } finally {
        pending.delete(deadline);
      }
    },
    close: () => {
      clearInterval(timer);
      // No deadline is checked after closing, so all pending requests time out now.
      for (const each of pending) each.late();
      pending.clear();
    },
  };
};
