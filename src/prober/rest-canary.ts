/**
 * The canary of 2.x: map reads through the member's own REST API. The key's owner is unknown, so one hanging read does
 * not identify the unhealthy member, which may be any owner. The design follows from measurements on 2.6.10 (ADR 0004):
 *
 * - Through a member whose only worker thread is stuck, *every* read hangs. Through other members, only reads of the
 * stuck member's keys hang. A member is therefore reported when two reads hang on it whose keys another member has
 * since answered.
 * - Once 16 reads hang on a member, it answers no REST request, not even for its member list. After a read hangs, the
 * next keys are therefore ones that another member has since answered, which a healthy member answers at once. After
 * three hanging reads only such keys are sent, and the stuck member gets five at most.
 * - Each member is sent a different key, so that healthy members do not use up their three reads on the same keys of
 * the stuck member. With equal keys for three members, in one case of nine no member was left to answer two.
 * - Each hanging read delays every 16th request, which waits behind it in one of 16 queues. Measured with a host that
 * was gone: one hanging read per prober delayed both probers at the same time, every 16 requests, on healthy members.
 * No canary is therefore sent while any member is completely unresponsive: its keys would hang everywhere, and it is
 * detected without them. If a read already hangs, a request is sent several times, into different queues.
 *
 * With two members, the healthy one may have three reads hanging before it has answered two, and then gets no more
 * reads. A broken link to the owners of all keys looks like a stuck member.
 */
import { connect } from 'node:net';
import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { ExtraProbes } from '../core/model/observed/probes.ts';
import type { Endpoint } from './attempt.ts';
import type { CanaryBounds } from './canary.ts';
import { startStopwatch } from './client/stopwatch.ts';
import type { Canary } from './evaluate/responses.ts';
import { within } from './within.ts';

/**
 * The keys' hashes spread them over the partitions. This canary reports the key's number where others report a
 * partition.
 */
const KEYS = 16;
/**
 * The offset between two members' keys in one round. It is coprime with `KEYS`, so that 16 members get 16 different
 * keys.
 */
const STRIDE = 5;
/** The limits on hanging reads: `before` for any key, `after` for keys that other members have answered. */
const HANGING_MAX = { before: 3, after: 5 };
/** A member is reported once this many reads hang on it although another member has since answered their keys. */
const STALL_PROOFS_MIN = 2;
/** A late reply may be another owner's fault, whereas a slow member delays every read: so its fastest reply is taken from this many. */
const RECENT_REPLIES = 8;
/** How long a member counts as unresponsive after a timeout. Rounds are at most 2.5 s apart. */
const SILENCE_MS = 5_000;
/** The reads of members that are gone are dropped after this long. */
const FORGET_MS = 600_000;

interface HangingRead {
  readonly key: number;
  readonly askedAtMs: number;
  readonly ended: Promise<unknown>;
}

interface RestCanaryState {
  /** In the order in which the reads were sent. */
  readonly hanging: Set<HangingRead>;
  /** By key, when the member last answered it. */
  readonly answered: Map<number, number>;
  /** The latest reply that has not been reported yet. */
  heard: { readonly key: number; readonly tookMs: number } | null;
  /** How long the latest replies took. */
  recentMs: readonly number[];
  lookedAtMs: number;
  isSilent: boolean;
}

export type RestCanaryProbe = (
  target: InstanceRef,
  options: Pick<ExtraProbes, 'turn' | 'isLast'>,
  bounds: CanaryBounds,
) => Promise<Canary>;

export interface RestCanary {
  /** Never rejects, and takes no longer than the deadline. */
  readonly ask: RestCanaryProbe;
  /** Canary reads hang on the member, and delay some other requests to it. */
  readonly isClogged: (target: InstanceRef) => boolean;
}

export const createRestCanary = (map: string, nowMs: () => number): RestCanary => {
  const members = new Map<string, RestCanaryState>();

  const memberOf = (name: string): RestCanaryState => {
    for (const [each, { lookedAtMs }] of members) {
      if (nowMs() - lookedAtMs > FORGET_MS) members.delete(each);
    }
    const member = members.get(name) ?? newState();
    members.set(name, member);
    member.lookedAtMs = nowMs();
    return member;
  };
  const isSuspended = (): boolean =>
    [...members.values()].some(({ isSilent, lookedAtMs }) => isSilent && nowMs() - lookedAtMs < SILENCE_MS);
  /** The keys that other members have answered since this member's first read began to hang, latest reply first. */
  const answeredElsewhere = (member: RestCanaryState): readonly number[] => {
    const sinceMs = firstOf(member)?.askedAtMs ?? nowMs();
    const answers = [...members.values()]
      .filter((other) => other !== member)
      .flatMap(({ answered }) => [...answered])
      .filter(([, atMs]) => atMs >= sinceMs)
      .toSorted(([, a], [, b]) => b - a);
    return [...new Set(answers.map(([key]) => key))];
  };
  /**
   * Prefers a key that can prove a stall on this member, then a key that no other member gets in this round, then an
   * answered key.
   */
  const chooseKey = (member: RestCanaryState, { turn, isLast }: Parameters<RestCanaryProbe>[1]): number | null => {
    const here = keysOf(member);
    if (here.size >= HANGING_MAX.after + (isLast ? 1 : 0)) return null;
    const sinceMs = firstOf(member)?.askedAtMs ?? nowMs();
    const answered = answeredElsewhere(member).filter((key) => !here.has(key));
    const open = answered.find((key) => (member.answered.get(key) ?? -Infinity) < sinceMs);
    if (open !== undefined) return open;
    const next = (turn + STRIDE * [...members.values()].indexOf(member)) % KEYS;
    if (here.size < HANGING_MAX.before && !here.has(next)) return next;
    return answered[0] ?? null;
  };
  const send = (member: RestCanaryState, { address, port }: Endpoint, key: number): void => {
    const askedAtMs = nowMs();
    const path = `/hazelcast/rest/maps/${map}/quorate-canary-${key}`;
    const stop = startStopwatch();
    const read = readOnce({ address, port }, path);
    const hanging: HangingRead = { key, askedAtMs, ended: follow() };
    async function follow(): Promise<void> {
      const isAnswered = await read;
      const tookMs = stop();
      member.hanging.delete(hanging);
      if (isAnswered) noteReply(member, { key, tookMs }, nowMs());
    }
    member.hanging.add(hanging);
  };
  const takeResult = (member: RestCanaryState): Canary => {
    const { heard } = member;
    member.heard = null;
    if (heard !== null) {
      const fastestMs = Math.min(...member.recentMs);
      return { answer: 'ok', partition: heard.key, tookMs: heard.tookMs, fastestMs };
    }
    const first = firstOf(member);
    if (first === undefined) return { answer: 'none', why: isSuspended() ? 'resting' : 'notConnected' };
    const here = keysOf(member);
    const proofs = answeredElsewhere(member).filter((key) => here.has(key));
    return proofs.length >= STALL_PROOFS_MIN
      ? { answer: 'silent', partition: first.key, forMs: Math.round(nowMs() - first.askedAtMs) }
      : { answer: 'none', why: 'resting' };
  };
  const ask: RestCanaryProbe = async (target, options, bounds) => {
    const { deadlineMs, port, isAnswering, isSilent } = bounds;
    const member = memberOf(nameOf(target));
    member.isSilent = isSilent;
    if (!isAnswering || member.heard !== null) return takeResult(member);
    const key = isSuspended() ? null : chooseKey(member, options);
    if (key !== null) send(member, { address: target.address, port }, key);
    if (member.hanging.size === 0) return takeResult(member);
    await within(Promise.race([...member.hanging].map(({ ended }) => ended)), deadlineMs);
    return takeResult(member);
  };
  return {
    ask,
    isClogged: (target) => (members.get(nameOf(target))?.hanging.size ?? 0) > 0,
  };
};

const noteReply = (member: RestCanaryState, reply: NonNullable<RestCanaryState['heard']>, atMs: number): void => {
  member.answered.set(reply.key, atMs);
  member.heard = reply;
  member.recentMs = [...member.recentMs, reply.tookMs].slice(-RECENT_REPLIES);
};

const nameOf = ({ instanceId, address }: InstanceRef): string => `${instanceId} ${address}`;

const newState = (): RestCanaryState => ({
  hanging: new Set(),
  answered: new Map(),
  heard: null,
  recentMs: [],
  lookedAtMs: 0,
  isSilent: false,
});

const firstOf = ({ hanging }: RestCanaryState): HangingRead | undefined => hanging.values().next().value;

const keysOf = ({ hanging }: RestCanaryState): ReadonlySet<number> => new Set([...hanging].map(({ key }) => key));

/**
 * Any byte counts as a response. Returns `false` if the connection ends without one, and stays pending until either
 * happens.
 */
const readOnce = async ({ address, port }: Endpoint, path: string): Promise<boolean> => {
  const socket = connect({ host: address, port });
  // A hanging read must not keep the process alive.
  socket.unref();
  const { promise, resolve } = Promise.withResolvers<boolean>();
  socket.once('data', () => resolve(true));
  socket.on('error', () => resolve(false));
  socket.once('close', () => resolve(false));
  socket.write(`GET ${path} HTTP/1.1\r\nHost: ${address}:${port}\r\nConnection: close\r\n\r\n`);
  const isAnswered = await promise;
  socket.destroy();
  return isAnswered;
};
