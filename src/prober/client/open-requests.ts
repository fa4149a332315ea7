/**
 * Peer checks that may stay unanswered for longer than a round.
 *
 * An unanswered request stays queued on the member, so while one is pending it is repeated only every 30 s. The next
 * round reports a late response.
 */
import type { CanaryAbsence } from '../evaluate/responses.ts';
import { within } from '../within.ts';
import { type Outcome, PATIENCE_MS } from './connection.ts';
import type { Asker, Asking, ClientQuestion } from './requester.ts';

/** The state of a request, as a round reports it. */
export type Told =
  | { readonly says: 'absent'; readonly why: CanaryAbsence }
  | {
      readonly says: 'ended';
      readonly partition: number;
      readonly outcome: Ended;
    }
  | { readonly says: 'silent'; readonly partition: number; readonly forMs: number };

type Ended = Exclude<Outcome, { outcome: 'lost' }>;

export interface OpenQuestions {
  /** Never rejects, and takes no longer than the deadline. */
  readonly ask: (key: string, question: ClientQuestion, deadlineMs: number) => Promise<Told>;
}

const REPEAT_MS = 30_000;
/** The requests of members that are gone are dropped after this long. */
const FORGET_MS = 600_000;

interface Open {
  readonly partition: number;
  readonly askedAtMs: number;
  lastAskedAtMs: number;
  /** How many copies of the request are in flight. */
  underWay: number;
  outcome: Outcome | null;
  readonly ended: PromiseWithResolvers<void>;
}

export const createOpenQuestions = (asker: Pick<Asker, 'ask'>, nowMs: () => number): OpenQuestions => {
  const opens = new Map<string, Open>();
  const asking = new Map<string, Promise<Asking>>();

  const note = (key: string, sent: Asking): void => {
    if ('absent' in sent) return;
    const before = opens.get(key);
    const isSame = before?.outcome === null && before.partition === sent.partition;
    const open = isSame ? before : openOf(sent.partition, nowMs());
    open.lastAskedAtMs = nowMs();
    open.underWay += 1;
    opens.set(key, open);
    void follow(open, sent.ended);
  };
  const follow = async (open: Open, ended: Promise<Outcome>): Promise<void> => {
    const outcome = await ended;
    open.underWay -= 1;
    if (outcome.outcome === 'lost' && open.underWay > 0) return;
    open.outcome ??= outcome;
    open.ended.resolve();
  };
  const send = async (key: string, question: ClientQuestion): Promise<Asking> => {
    const sent = await asker.ask(question);
    asking.delete(key);
    note(key, sent);
    return sent;
  };
  /** Returns the current state of a request. A completed request is reported once. */
  const tell = (key: string): Told | null => {
    const open = opens.get(key);
    if (open === undefined) return null;
    const { partition, outcome, askedAtMs } = open;
    if (outcome === null) {
      const forMs = Math.round(nowMs() - askedAtMs);
      return forMs < PATIENCE_MS ? null : { says: 'silent', partition, forMs };
    }
    opens.delete(key);
    return outcome.outcome === 'lost' ? null : { says: 'ended', partition, outcome };
  };
  const sweep = (): void => {
    for (const [key, { lastAskedAtMs }] of opens) {
      if (nowMs() - lastAskedAtMs > FORGET_MS) opens.delete(key);
    }
  };
  const ask: OpenQuestions['ask'] = async (key, question, deadlineMs) => {
    sweep();
    const begunMs = nowMs();
    const told = tell(key);
    if (told?.says === 'ended') return told;
    const open = opens.get(key);
    if (open === undefined || begunMs - open.lastAskedAtMs >= REPEAT_MS) {
      const partition = open?.partition ?? question.partition;
      const begun = asking.get(key) ?? send(key, { ...question, partition });
      asking.set(key, begun);
      const sent = await within(begun, deadlineMs);
      if (sent === 'late') return tell(key) ?? { says: 'absent', why: 'notConnected' };
      if ('absent' in sent) return tell(key) ?? { says: 'absent', why: sent.absent };
    }
    const leftMs = Math.max(0, deadlineMs - (nowMs() - begunMs));
    await within(opens.get(key)?.ended.promise ?? Promise.resolve(), leftMs);
    return tell(key) ?? { says: 'absent', why: 'notConnected' };
  };
  return { ask };
};

const openOf = (partition: number, nowMs: number): Open => ({
  partition,
  askedAtMs: nowMs,
  lastAskedAtMs: nowMs,
  underWay: 0,
  outcome: null,
  ended: Promise.withResolvers(),
});
