/**
 * `GET /hazelcast/health/cluster-safe`: are all backups of the partitions that this member owns complete?
 * It waits for other members and hangs while one is sick: a gate before the next kill, never a verdict.
 *
 * A request that hangs holds one of the member's 16 HTTP threads for 10 s, even after its connection is closed. Sent by two probers every
 * second beside one hung member, it made all healthy members silent after 8 s (measured on 5.7). So each member has one request open at
 * most, which outlasts its round, and a late answer is reported by the next round.
 */
import type { HazelcastLine } from '../config/fleet.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import type { Bounds, Endpoint, Verdict } from './attempt.ts';
import { wrong } from './failure.ts';
import { type Answer, ask, type Question } from './http-probe.ts';
import { within } from './within.ts';

/** Since 3.12 the status alone gives the answer. 3.10 answers with a text, and its status is not known to be reliable. */
const readSafe = ({ status, body }: Answer): Verdict<boolean> =>
  body === '' ? { answer: 'ok', value: status === 200 } : wrong('garbage', 'not a status alone');

const SAFE: Question<boolean> = {
  method: 'GET',
  path: '/hazelcast/health/cluster-safe',
  bodyBytesMax: 1_024,
  isExpected: (status) => status === 200 || status === 503,
  read: readSafe,
};

/** After this long a request is given up, and an answer that no round has asked for is dropped. */
const OPEN_MS = 60_000;

interface OpenRequest {
  readonly askedAtMs: number;
  readonly answer: Promise<Probe<boolean>>;
}

/** By address and port. */
const requests = new Map<string, OpenRequest>();

/** The answer's `tookMs` counts from the request, so it is an upper bound of the answer's age. */
const askOnceAtATime = async (endpoint: Endpoint, deadlineMs: number): Promise<Probe<boolean>> => {
  for (const [each, { askedAtMs }] of requests) {
    if (performance.now() - askedAtMs > OPEN_MS) requests.delete(each);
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
  return { askedAtMs: performance.now(), answer: ask(endpoint, bounds, SAFE) };
};

/** Never rejects. `null`: this line of Hazelcast does not say, or this release of 3.x. */
export const askSafe = async (
  version: HazelcastLine,
  endpoint: Endpoint,
  bounds: Bounds,
): Promise<Probe<boolean> | null> => {
  if (version === '2.x') return null;
  const safe = await askOnceAtATime(endpoint, bounds.deadlineMs);
  return version === '3.x' && safe.answer === 'wrong' ? null : safe;
};
