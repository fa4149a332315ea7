/**
 * Backs off from a path that requires a login. Spring Security and similar frameworks create a session for each such
 * request, so a probe every few seconds fills the session map (measured: 96 sessions in 8 rounds).
 */
import type { Probe } from '../core/model/observed/probes.ts';
import { attempt, type Endpoint, type ProbeLimits } from './attempt.ts';
import { NEEDS_LOGIN, needsLogin } from './evaluate/probe-kinds.ts';
import { wrong } from './failure.ts';
import { type HttpProbeRequest, type HttpProbeResponse, probeHttp } from './http-probe.ts';

const WAIT_MS = { min: 5_000, max: 300_000 };
/** A prober forgets a path that it has not probed for this long, such as that of a terminated instance. */
const FORGET_AFTER_MS = 2 * WAIT_MS.max;

const LOGIN_LOCATION = /log-?[io]n|sign[-_]?in|auth|sso|saml/i;

interface Backoff {
  readonly detail: string;
  readonly sinceMs: number;
  readonly askedAtMs: number;
}

/** The key is address, port and path. */
const backoffs = new Map<string, Backoff>();

/**
 * An HTTP probe with login backoff. While a path is backed off, the last result is repeated only if the port still
 * accepts a connection, so that a cached result never hides a host that is down or a prober without connectivity.
 */
export const probeWithLoginBackoff = async <T>(
  endpoint: Endpoint,
  { isUrgent = false, ...bounds }: ProbeLimits & { readonly isUrgent?: boolean },
  spec: HttpProbeRequest<T>,
): Promise<Probe<T>> => {
  const key = `${endpoint.address}:${endpoint.port}${spec.path}`;
  const nowMs = Date.now();
  const known = backoffs.get(key);
  const isWaiting = known !== undefined && !isUrgent && nowMs < nextRequestAtMs(known);
  const probe = isWaiting
    ? await attempt<T>(endpoint, bounds, (socket, settle) => {
        socket.once('connect', () => settle(wrong('status', known.detail)));
      })
    : await probeHttp(endpoint, bounds, recognisingLogins(spec));
  if (probe.answer === 'silent') return probe;
  if (probe.answer === 'ok' || !needsLogin(probe)) backoffs.delete(key);
  else if (!isWaiting) {
    forgetOld(nowMs);
    backoffs.set(key, { detail: probe.detail, sinceMs: known?.sinceMs ?? nowMs, askedAtMs: nowMs });
  }
  return probe;
};

/**
 * The time of the next request to a path that requires a login. The wait equals the time for which the path has
 * required a login so far, within `WAIT_MS`. A brief redirect therefore delays the next successful probe only briefly.
 */
const nextRequestAtMs = ({ sinceMs, askedAtMs }: Backoff): number =>
  askedAtMs + Math.min(WAIT_MS.max, Math.max(WAIT_MS.min, askedAtMs - sinceMs));

const forgetOld = (nowMs: number): void => {
  for (const [key, { askedAtMs }] of backoffs) {
    if (nowMs - askedAtMs > FORGET_AFTER_MS) backoffs.delete(key);
  }
};

const mayBeLogin = (status: number): boolean => status === 401 || (status >= 300 && status < 400);

const recognisingLogins = <T>(spec: HttpProbeRequest<T>): HttpProbeRequest<T> => ({
  ...spec,
  isExpected: (status) => spec.isExpected(status) || mayBeLogin(status),
  read: (response) => {
    if (spec.isExpected(response.status)) return spec.read(response);
    const why = isLogin(response) ? `: ${NEEDS_LOGIN}, so it is probed less often` : '';
    return wrong('status', `HTTP ${response.status}${why}`);
  },
});

/** A response that sets a cookie has probably created a session, wherever it redirects to. */
const isLogin = ({ headers }: HttpProbeResponse): boolean =>
  headers['set-cookie'] !== undefined || LOGIN_LOCATION.test(headers.location ?? '');
