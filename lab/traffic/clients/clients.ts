/** Starts and controls the child process in which real HTTP clients act as the fleet's users. */
import type { AppName } from '../../apps/apps.ts';
import { startChild } from '../../namespaces/child.ts';
import { NAMESPACES, PLAN } from '../../run/interfaces.ts';
import type { Call, Census } from './call.ts';
import type { Endpoint } from './http.ts';
import type { Mix } from './load.ts';
import type { ClientsProtocol } from './messages.ts';

export interface ClientsOptions {
  /** Network namespace; `null`: the caller's own. */
  readonly namespace: string | null;
  /** The load balancer. */
  readonly to: Endpoint;
  /** Receives all completed requests, in small batches. */
  readonly onCalls: (calls: readonly Call[]) => void;
  /** The seed of the random numbers that choose each request's kind. */
  readonly seed: number;
  /** The number of users; 60 by default. */
  readonly users?: number;
  /** Requests per second of all users together; 60 when absent. */
  readonly perSecond?: number;
  readonly mix?: Mix;
  /** Determines how users log in; `plain` when absent. */
  readonly app?: AppName;
  /** A request fails after this time; 2 s when absent, as in the definition of the results. */
  readonly timeoutMs?: number;
  /** Logged-out users back off before they retry (back-off.ts); `false` when absent. */
  readonly backsOff?: boolean;
}

/** The namespace of the lab's users, and the address that they call. */
export const LAB_CLIENTS = {
  namespace: NAMESPACES.clients,
  to: { address: PLAN.balancerPublic, port: 80 },
} as const;

export const DEFAULT_USERS = 60;
export const DEFAULT_PER_SECOND = 60;

/**
 * Mostly reads, with about one logout in eight seconds at 60 requests/s, so that most users keep their first session.
 */
export const DEFAULT_MIX: Mix = { write: 0.15, logout: 0.002 };

export interface Clients {
  /** Every user logs in, retrying. Rejects when not all could within `patienceMs`. */
  logIn(patienceMs: number): Promise<void>;
  /** Starts sending requests at the fixed rate, until `finish` is called. */
  begin(): void;
  changeMix(mix: Mix): void;
  /**
   * Stops the load. Then every user reads its session, retrying for up to `patienceMs`. Rejects when the process is
   * gone or does not respond, so that a missing census is not mistaken for an empty one.
   */
  finish(patienceMs: number): Promise<Census>;
  stop(): Promise<void>;
}

/** Added to `patienceMs`, for open requests and for messages between two processes on a busy machine. */
const ANSWER_MARGIN_MS = 15_000;

/** @throws Error when the process does not start. */
export const startClients = async (options: ClientsOptions): Promise<Clients> => {
  const loggedIn = Promise.withResolvers<number>();
  const census = Promise.withResolvers<Census>();
  const { users = DEFAULT_USERS, perSecond = DEFAULT_PER_SECOND, mix = DEFAULT_MIX, timeoutMs = 2_000 } = options;
  const { backsOff = false, app = 'plain' } = options;
  const { namespace, to, seed, onCalls } = options;
  const child = await startChild<ClientsProtocol>({
    namespace,
    script: new URL('./process.ts', import.meta.url),
    argument: { to, users, perSecond, mix, timeoutMs, seed, backsOff, app },
    onMessage: (message) => {
      if ('calls' in message) onCalls(message.calls);
      else if ('loggedIn' in message) loggedIn.resolve(message.loggedIn);
      else census.resolve(message.census);
    },
  });
  const within = async <T>(answer: Promise<T>, patienceMs: number): Promise<T> => {
    const fail = async (why: Promise<string>): Promise<never> => {
      throw new Error(await why);
    };
    const late = new Promise<string>((resolve) => {
      setTimeout(resolve, patienceMs + ANSWER_MARGIN_MS, 'the clients do not answer').unref();
    });
    return await Promise.race([answer, fail(Promise.race([child.whenEnded, late]))]);
  };
  return {
    logIn: async (patienceMs) => {
      child.send({ order: 'logIn', patienceMs });
      const count = await within(loggedIn.promise, patienceMs);
      if (count < users) throw new Error(`only ${count} of ${users} users could log in`);
    },
    begin: () => child.send({ order: 'begin' }),
    changeMix: (changed) => child.send({ order: 'changeMix', mix: changed }),
    finish: async (patienceMs) => {
      child.send({ order: 'finish', patienceMs });
      return await within(census.promise, patienceMs);
    },
    stop: () => child.stop(),
  };
};
