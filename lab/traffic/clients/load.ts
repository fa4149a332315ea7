/**
 * Generates open-loop load at a fixed total rate: each request starts on time, whether or not earlier requests have
 * completed.
 */
import type { User } from './user.ts';

/** Shares of the calls of logged-in users; the rest are reads. */
export interface Mix {
  readonly write: number;
  readonly logout: number;
}

/** The timer interval, in ms. At 60 requests/s, one is due every 17 ms. */
const POLL_EVERY_MS = 5;

/**
 * Returns the next user who has no login or logout in progress. If there is none, it returns a user who is waiting for
 * a login, who then tries again. A user who is backing off is never chosen.
 */
export const nextUser = (users: readonly User[], turn: number): User | undefined => {
  const order = users.map((_, index) => users[(turn + index) % users.length]).filter((user) => user?.rests === false);
  return order.find((user) => user?.waiting === null) ?? order.find((user) => user?.waiting === 'login');
};

const act = async (user: User, draw: number, mix: Mix): Promise<void> => {
  if (user.turn === 'login') await user.login();
  else if (user.turn === 'readAfterLogout') await user.readAfterLogout();
  // A user logs out only with no request in flight. Otherwise that request could get a legitimate 401, which would be
  // mistaken for a forced logout.
  else if (draw < mix.logout && user.inFlight === 0) await user.logout();
  else if (draw < mix.logout + mix.write) await user.write();
  else await user.read();
};

export interface Load {
  /** Stops sending requests, and resolves when those in flight have completed or timed out. */
  stop(): Promise<void>;
}

/** @param random numbers in [0, 1) that pick each call's kind. */
export const startLoad = (users: readonly User[], perSecond: number, mixNow: () => Mix, random: () => number): Load => {
  const startedMs = performance.now();
  const open = new Set<Promise<void>>();
  let started = 0;
  const startOne = (): void => {
    const user = nextUser(users, started);
    started += 1;
    if (user === undefined) return;
    const done = act(user, random(), mixNow()).finally(() => open.delete(done));
    open.add(done);
  };
  const timer = setInterval(() => {
    const due = ((performance.now() - startedMs) * perSecond) / 1000;
    for (let call = started; call < due; call += 1) startOne();
  }, POLL_EVERY_MS);
  return {
    stop: async () => {
      clearInterval(timer);
      await Promise.all(open);
    },
  };
};
