/**
 * The canary of Hazelcast 2.x, which detects a stuck member by sending map reads through each member's REST API. The
 * owner of a key is unknown, so one hanging read does not show which member is stuck. The design follows from
 * measurements on 2.6.10 (ADR 0004):
 *
 * - If a member's only worker thread is stuck, *every* read sent through it hangs. Through other members, only reads of
 * the stuck member's keys hang. A member is therefore reported as stuck when two reads hang on it and another member
 * has since answered both keys.
 * - Once 16 reads hang on a member, it answers no REST request, not even for its member list. After a read hangs, the
 * canary therefore prefers keys that another member has since answered, because a healthy member answers those at once.
 * After three hanging reads only such keys are sent, and a stuck member gets five reads at most.
 * - Each member is sent a different key, so that the healthy members do not all reach their limit of three on the same
 * keys of the stuck member. When three members were sent the same keys, in one case of nine no member was left to
 * answer the two keys that are needed.
 * - A member has 16 request queues, so each hanging read delays every 16th request. With a host that was gone, one
 * hanging read per prober delayed both probers at the same time, every 16 requests, on healthy members. No canary read
 * is therefore sent while any member is completely unresponsive: reads of its keys would hang everywhere, and the
 * health probe detects it anyway. If a read already hangs, the health request is sent several times, so that it enters
 * different queues.
 *
 * There are two limitations. With two members, the healthy one may have three reads hanging before it has answered two,
 * and then gets no more reads. And a member with a broken network link to the owners of all keys looks like a stuck
 * member.
 */
import type { Socket } from 'node:net';
import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { ExtraProbes } from '../core/model/observed/probes.ts';
import type { Endpoint } from './attempt.ts';
import type { CanaryBounds } from './canary.ts';
import { startStopwatch } from './client/stopwatch.ts';
import type { Canary } from './evaluate/responses.ts';
import { type KeptSocket, keepSocket, openSocket } from './sockets.ts';
import { within } from './within.ts';

/**
 * The number of different keys that are read. Their hashes spread them over the data partitions. The partition of a key
 * is unknown, so the result's `partition` field holds the key's number instead.
 */
const KEYS = 16;
/**
 * The offset between two members' keys in one round. It is coprime with `KEYS`, so that 16 members get 16 different
 * keys.
 */
const STRIDE = 5;
/**
 * The most reads that may hang on one member. Until `before` reads hang, any key may be sent. From then on, up to
 * `after`, only keys that another member has answered are sent.
 */
const HANGING_MAX = { before: 3, after: 5 };
/** A member is reported once this many reads hang on it although another member has since answered their keys. */
const STALL_PROOFS_MIN = 2;
/**
 * A member's latency is the fastest of this many recent replies. One slow reply may be the fault of another member that
 * owns the key, whereas a slow member delays every read.
 */
const RECENT_REPLIES = 8;
/**
 * How long after a member's health probe timed out no canary reads are sent to any member. Rounds are at most 2.5 s
 * apart, so the time spans the gap until the next probe.
 */
const SILENCE_MS = 5_000;
/** The reads of members that are gone are dropped after this long. */
const FORGET_MS = 600_000;

interface HangingRead {
  readonly key: number;
  readonly askedAtMs: number;
  readonly ended: Promise<unknown>;
  readonly socket: Socket;
  readonly kept: KeptSocket;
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
    forgetOld(members, nowMs());
    const member = members.get(name) ?? newState();
    members.set(name, member);
    member.lookedAtMs = nowMs();
    for (const { kept } of member.hanging) kept.use();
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
   * Chooses the key to read through this member, or `null` for none. The first choice is a key that another member has
   * answered, because a hang on it is evidence that this member is stuck. The second is the member's own key in the
   * rotation, and the last is any key that was answered elsewhere.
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
  const send = (member: RestCanaryState, endpoint: Endpoint, key: number): void => {
    const askedAtMs = nowMs();
    const path = `/hazelcast/rest/maps/${map}/quorate-canary-${key}`;
    const stop = startStopwatch();
    const socket = openSocket(endpoint);
    const kept = keepSocket({ awaits: () => 'evidence', close: () => socket.destroy() });
    const read = readOnce(socket, endpoint, path);
    const hanging: HangingRead = { key, askedAtMs, socket, kept, ended: follow() };
    async function follow(): Promise<void> {
      const isAnswered = await read;
      const tookMs = stop();
      kept.release();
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

const forgetOld = (members: Map<string, RestCanaryState>, nowMs: number): void => {
  for (const [name, { lookedAtMs, hanging }] of members) {
    if (nowMs - lookedAtMs <= FORGET_MS) continue;
    for (const { socket } of hanging) socket.destroy();
    members.delete(name);
  }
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
const readOnce = async (socket: Socket, { address, port }: Endpoint, path: string): Promise<boolean> => {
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
