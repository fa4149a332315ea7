/**
 * `GET /hazelcast/health/cluster-safe` reports whether the backups of this member's data partitions are in sync. The
 * request waits for other members and hangs while one is unhealthy. Its result is therefore used only to decide whether
 * another member may be killed, never to decide a member's health.
 *
 * A hanging request holds one of the member's 16 HTTP threads for 10 s, even after its connection is closed. With one
 * hung member and two probers sending the request every second, all healthy members were unresponsive after 8 s
 * (measured on 5.7). A prober therefore keeps at most one request pending per member. The request may outlast its probe
 * round, and the next round then reports the late response.
 */
import type { HazelcastLine } from '../config/fleet.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import type { Endpoint, ProbeLimits, ProbeOutcome } from './attempt.ts';
import { wrong } from './failure.ts';
import { type HttpProbeRequest, type HttpProbeResponse, probeHttp } from './http-probe.ts';
import { within } from './within.ts';

/**
 * Since 3.12 the status code alone is the result. 3.10 responds with a text body, and its status code is not known to
 * be reliable.
 */
const readSafe = ({ status, body }: HttpProbeResponse): ProbeOutcome<boolean> =>
  body === '' ? { answer: 'ok', value: status === 200 } : wrong('garbage', 'not a status alone');

const SAFE: HttpProbeRequest<boolean> = {
  method: 'GET',
  path: '/hazelcast/health/cluster-safe',
  bodyBytesMax: 1_024,
  isExpected: (status) => status === 200 || status === 503,
  read: readSafe,
};

/** After this long a request is abandoned, and a response that no round has collected is dropped. */
const OPEN_MS = 60_000;

interface OpenRequest {
  readonly askedAtMs: number;
  readonly answer: Promise<Probe<boolean>>;
}

/** The pending requests, by address and port, oldest first. */
const requests = new Map<string, OpenRequest>();

/**
 * Sends the request, or waits for the one that is already pending. The result's `tookMs` is the time since the request
 * was sent, possibly in an earlier round, so the response is at most that old.
 */
const requestOnceAtATime = async (endpoint: Endpoint, deadlineMs: number): Promise<Probe<boolean>> => {
  for (const [each, { askedAtMs }] of requests) {
    if (performance.now() - askedAtMs <= OPEN_MS) break;
    requests.delete(each);
  }
  const key = `${endpoint.address}:${endpoint.port}`;
  const request = requests.get(key) ?? send(endpoint, deadlineMs);
  requests.set(key, request);
  const answer = await within(request.answer, deadlineMs);
  const tookMs = Math.round(performance.now() - request.askedAtMs);
  if (answer === 'late') return { answer: 'silent', cause: 'answerTimeout', tookMs };
  if (requests.get(key) === request) requests.delete(key);
  return { ...answer, tookMs };
};

const send = (endpoint: Endpoint, connectMs: number): OpenRequest => {
  const { signal } = new AbortController();
  const bounds = { deadlineMs: OPEN_MS, connectMs, signal, isBackground: true };
  return { askedAtMs: performance.now(), answer: probeHttp(endpoint, bounds, SAFE) };
};

/** Never rejects. Returns `null` if the Hazelcast version cannot report backup state: 2.x, and some releases of 3.x. */
export const probeBackupSafety = async (
  version: HazelcastLine,
  endpoint: Endpoint,
  bounds: ProbeLimits,
): Promise<Probe<boolean> | null> => {
  if (version === '2.x') return null;
  const safe = await requestOnceAtATime(endpoint, bounds.deadlineMs);
  return version === '3.x' && safe.answer === 'wrong' ? null : safe;
};
