/** Counts the requests that failed and the users who were logged out, while the traffic continues. */
import { grouped } from '../report/text.ts';
import type { Call } from '../traffic/clients/call.ts';

interface Counts {
  requests: number;
  failed: number;
  logouts: number;
}

export interface UsersCount {
  readonly add: (calls: readonly Call[]) => void;
  total(): string;
  /** Describes the time since the last call; `null`: nothing failed in it, or in the period before. */
  takeNews(): string | null;
}

const none = (): Counts => ({ requests: 0, failed: 0, logouts: 0 });

const describe = ({ requests, failed, logouts }: Counts): string =>
  `${grouped(failed)} of ${grouped(requests)} requests failed; users logged out: ${logouts}`;

export const countUsers = (): UsersCount => {
  const total = none();
  let period = none();
  let wasFailing = false;
  /** When each logged-in user's login began. Older requests belong to a session whose loss is already counted. */
  const logins = new Map<number, number>();
  return {
    add: (calls) => {
      for (const { user, kind, result, failed, startMs } of calls) {
        if (kind === 'login' && !failed) logins.set(user, startMs);
        const isLogout = failed && result === 401 && startMs > (logins.get(user) ?? Infinity);
        if (isLogout) logins.delete(user);
        for (const counts of [total, period]) {
          counts.requests += 1;
          counts.failed += Number(failed);
          counts.logouts += Number(isLogout);
        }
      }
    },
    total: () => describe(total),
    takeNews: () => {
      const isFailing = period.failed > 0;
      const news = isFailing || wasFailing ? describe(period) : null;
      [period, wasFailing] = [none(), isFailing];
      return news;
    },
  };
};
