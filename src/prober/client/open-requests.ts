/**
 * Tracks peer checks (reads sent through one member for a key that another member owns), which may stay unanswered for
 * longer than a probe round.
 *
 * An unanswered request stays queued on the member, so it is repeated only every 30 s. If the response arrives late,
 * the next round reports it.
 *
 * A request counts as unanswered only in a round in which the member answers something else on the same connection.
 * Otherwise the member may be hung or the connection broken, and the link was never tested.
 */
import type { CanaryAbsence } from '../evaluate/responses.ts';
import { within } from '../within.ts';
import { PATIENCE_MS, type ReadOutcome } from './connection.ts';
import type { PeerCheckRequest, Requester, SendResult, SentRequest } from './requester.ts';

/** The state of a request, as a round reports it. */
export type PeerCheckStatus =
  | { readonly says: 'absent'; readonly why: CanaryAbsence }
  | {
      readonly says: 'ended';
      readonly partition: number;
      readonly outcome: CompletedRead;
    }
  | { readonly says: 'silent'; readonly partition: number; readonly forMs: number };

type CompletedRead = Exclude<ReadOutcome, { outcome: 'lost' }>;

export interface PendingRequests {
  /** Never rejects, and takes no longer than the deadline. */
  readonly ask: (key: string, request: PeerCheckRequest, deadlineMs: number) => Promise<PeerCheckStatus>;
}

const REPEAT_MS = 30_000;
/** How long to wait for the response before the connection is tested. Healthy members reply within 10 ms (measured). */
const TEST_CONNECTION_AFTER_MS = 100;
/**
 * A late response is reported only for this long, which spans two rounds. A link that is checked in rotation has its
 * next turn much later, and may have broken since.
 */
const RESPONSE_VALID_MS = 5_000;
/** The requests of members that are gone are dropped after this long. */
const FORGET_MS = 600_000;

interface PendingRequest {
  readonly partition: number;
  readonly askedAtMs: number;
  lastAskedAtMs: number;
  /** How many copies of the request are in flight. */
  underWay: number;
  outcome: ReadOutcome | null;
  endedAtMs: number;
  /** For the connection of the latest copy. */
  isHeard: SentRequest['isHeard'];
  readonly ended: PromiseWithResolvers<void>;
}

export const createPendingRequests = (requester: Pick<Requester, 'ask'>, nowMs: () => number): PendingRequests => {
  const pendingByKey = new Map<string, PendingRequest>();
  const sending = new Map<string, Promise<SendResult>>();

  const note = (key: string, sent: SendResult): void => {
    if ('absent' in sent) return;
    const before = pendingByKey.get(key);
    const isSame = before?.outcome === null && before.partition === sent.partition;
    const open = isSame ? before : newPendingRequest(sent, nowMs());
    open.isHeard = sent.isHeard;
    open.lastAskedAtMs = nowMs();
    open.underWay += 1;
    pendingByKey.set(key, open);
    void follow(open, sent.ended);
  };
  const follow = async (open: PendingRequest, ended: Promise<ReadOutcome>): Promise<void> => {
    const outcome = await ended;
    open.underWay -= 1;
    if (outcome.outcome === 'lost' && open.underWay > 0) return;
    open.outcome ??= outcome;
    open.endedAtMs = nowMs();
    open.ended.resolve();
  };
  const send = async (key: string, request: PeerCheckRequest): Promise<SendResult> => {
    const sent = await requester.ask(request);
    sending.delete(key);
    note(key, sent);
    return sent;
  };
  /** Returns the current state of a request. A completed request is reported once. */
  const takeStatus = (key: string): PeerCheckStatus | null => {
    const open = pendingByKey.get(key);
    if (open === undefined) return null;
    const { partition, outcome, askedAtMs } = open;
    if (outcome === null) {
      const forMs = Math.round(nowMs() - askedAtMs);
      return forMs < PATIENCE_MS ? null : { says: 'silent', partition, forMs };
    }
    pendingByKey.delete(key);
    return outcome.outcome === 'lost' || nowMs() - open.endedAtMs > RESPONSE_VALID_MS
      ? null
      : { says: 'ended', partition, outcome };
  };
  const sweep = (): void => {
    for (const [key, { lastAskedAtMs }] of pendingByKey) {
      if (nowMs() - lastAskedAtMs > FORGET_MS) pendingByKey.delete(key);
    }
  };
  const ask: PendingRequests['ask'] = async (key, request, deadlineMs) => {
    sweep();
    const begunMs = nowMs();
    const status = takeStatus(key);
    if (status?.says === 'ended') return status;
    const open = pendingByKey.get(key);
    if (open === undefined || begunMs - open.lastAskedAtMs >= REPEAT_MS) {
      const partition = open?.partition ?? request.partition;
      const begun = sending.get(key) ?? send(key, { ...request, partition });
      sending.set(key, begun);
      const sent = await within(begun, deadlineMs);
      if (sent === 'late') return NOT_CONNECTED;
      if ('absent' in sent) return { says: 'absent', why: sent.absent };
    }
    const isHeard = await awaitResponse(pendingByKey.get(key), () => Math.max(0, deadlineMs - (nowMs() - begunMs)));
    const latest = takeStatus(key);
    return latest === null || (latest.says === 'silent' && !isHeard) ? NOT_CONNECTED : latest;
  };
  return { ask };
};

const NOT_CONNECTED: PeerCheckStatus = { says: 'absent', why: 'notConnected' };

/** Waits until the request ends or no time is left. Returns whether the member answered something else meanwhile. */
const awaitResponse = async (open: PendingRequest | undefined, leftMs: () => number): Promise<boolean> => {
  if (open === undefined) return false;
  const ended = open.ended.promise;
  if ((await within(ended, Math.min(TEST_CONNECTION_AFTER_MS, leftMs() / 2))) !== 'late') return false;
  const heard = within(open.isHeard(), leftMs());
  return (await within(ended, leftMs())) === 'late' && (await heard) === true;
};

const newPendingRequest = ({ partition, isHeard }: SentRequest, nowMs: number): PendingRequest => ({
  partition,
  isHeard,
  askedAtMs: nowMs,
  lastAskedAtMs: nowMs,
  underWay: 0,
  outcome: null,
  endedAtMs: Infinity,
  ended: Promise.withResolvers(),
});
