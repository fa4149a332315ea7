/**
 * The canary of Hazelcast 4.x and 5.x detects stuck partition threads. It sends map reads for data partitions that the
 * member owns, which only the member's own partition threads can serve (ADR 0005).
 *
 * A member does not report how many partition threads it has, so the canary assumes nothing about them. Each probe
 * round reads a few of the member's partitions, and many more when none of those replies. A partition with an
 * unanswered read is skipped. The sample therefore moves to the threads that still run, and at most one read per
 * partition and connection is queued on the member.
 */

import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { ExtraProbes } from '../core/model/observed/probes.ts';
import { type MemberConnection, PATIENCE_MS } from './client/connection.ts';
import { isOpenConnection } from './client/login.ts';
import { createPartitionReads, type PartitionReads } from './client/partition-reads.ts';
import type { ConnectionPool, HostPort } from './client/pool.ts';
import { SLOW_FROM_MS } from './evaluate/latency.ts';
import type { Canary, CanaryAbsence } from './evaluate/responses.ts';
import { within } from './within.ts';

export interface CanaryBounds {
  readonly deadlineMs: number;
  /** The port that the health probe used. */
  readonly port: number;
  /** The member passed its health probe in this round. */
  readonly isAnswering: boolean;
  /**
   * The health probe timed out, so other members may be waiting for this member too. (A member whose host refuses
   * connections has already been dropped by the others.)
   */
  readonly isSilent: boolean;
  /** The member may be shutting down, so the number of its partitions shows its progress. */
  readonly isPassive?: boolean;
}

type CanaryOptions = Pick<ExtraProbes, 'turn' | 'confirm'>;

/** Never rejects, and takes no longer than the deadline. */
export type CanaryProbe = (target: InstanceRef, questions: CanaryOptions, bounds: CanaryBounds) => Promise<Canary>;

/** Partitions that are sampled in every round. */
const SAMPLE = 4;
/**
 * How many more partitions are read when none of the first sample replies. If one of two partition threads is stuck,
 * the chance that all 36 partitions belong to that thread is 2^-36.
 */
const WIDE_SAMPLE = 32;
/**
 * How long to wait for a reply to the first sample before reading more partitions. Healthy members reply within 10 ms
 * (measured). The wait is well below `PATIENCE_MS`, so the wider sample is always sent before a stall is reported.
 */
const WIDEN_AFTER_MS = 100;
/**
 * After a slow reply, the same partition is read again in every round for this long. The decision code (src/core) stops
 * treating a member as slow after the same time without a slow reply.
 */
const RESAMPLE_SLOW_MS = 10_000;
/**
 * The minimum time between two replacements of a silent connection. Reconnecting is limited because each new connection
 * may leave more unanswered reads queued on the member.
 */
const RECONNECT_EVERY_MS = 30_000;
/** The state of a member that is no longer probed is dropped after this long. */
const FORGET_MS = 600_000;

interface CanaryState {
  readonly reads: PartitionReads;
  /** The partition of the latest slow reply. */
  slow: { readonly partition: number; readonly atMs: number } | null;
  /** The previous round got no reply from any partition. */
  isMute: boolean;
  /** How many partitions the member owned in the last round. */
  owned: number;
  reconnectAfterMs: number;
  probedAtMs: number;
}

export const createCanary = (pool: ConnectionPool): CanaryProbe => {
  // The members are kept in the order of their last probe.
  const members = new Map<string, CanaryState>();
  const canaryStateOf = ({ instanceId, address }: InstanceRef): CanaryState => {
    // An address may be reused by another instance, which must not inherit the first instance's unanswered reads.
    const key = `${instanceId} ${address}`;
    const member = members.get(key) ?? newCanaryState();
    member.probedAtMs = performance.now();
    members.delete(key);
    members.set(key, member);
    for (const [each, { probedAtMs }] of members) {
      if (member.probedAtMs - probedAtMs <= FORGET_MS) break;
      members.delete(each);
    }
    return member;
  };
  return async (target, questions, bounds) => {
    const member = canaryStateOf(target);
    // No canary read is sent to a member that failed its health probe. If the member is hung, connecting would only add
    // one more connection to its accept queue (ADR 0001).
    const absence = bounds.isAnswering ? await probe(pool, member, { target, questions, bounds }) : null;
    const canary = member.reads.report() ?? { answer: 'none', why: absence ?? 'notConnected' };
    member.isMute = canary.answer === 'silent' && canary.fastestMs === undefined;
    if (canary.answer === 'ok' && canary.tookMs >= SLOW_FROM_MS) {
      member.slow = { partition: canary.partition, atMs: performance.now() };
    }
    return canary.answer === 'ok' && bounds.isPassive === true ? { ...canary, owned: member.owned } : canary;
  };
};

const newCanaryState = (): CanaryState => ({
  reads: createPartitionReads(),
  slow: null,
  isMute: false,
  owned: 0,
  reconnectAfterMs: 0,
  probedAtMs: 0,
});

interface CanaryRound {
  readonly target: InstanceRef;
  readonly questions: CanaryOptions;
  readonly bounds: CanaryBounds;
}

/** Sends the reads of one round and waits for them. Returns why none could be sent, or `null`. */
const probe = async (pool: ConnectionPool, member: CanaryState, round: CanaryRound): Promise<CanaryAbsence | null> => {
  const { target, bounds } = round;
  const untilMs = performance.now() + bounds.deadlineMs;
  const remainingMs = (): number => Math.max(0, untilMs - performance.now());
  const connection = await within(connect(pool, member, `${target.address}:${bounds.port}`), remainingMs());
  if (connection === 'late' || connection === null) return 'notConnected';
  const owned = await within(connection.partitionsOf(target.address), remainingMs());
  if (owned === 'late') return 'notConnected';
  const { reads } = member;
  reads.keepOnly(owned);
  member.owned = owned.length;
  if (owned.length === 0) return 'noPartition';

  const { first, more } = sampleOf(member, owned, round);
  const sent = first.map(async (partition) => await reads.send(connection, partition));
  const hasReplied = sent.length > 0 && (await within(Promise.race(sent), Math.min(WIDEN_AFTER_MS, remainingMs() / 2)));
  if (hasReplied !== true) {
    for (const partition of more) void reads.send(connection, partition);
    // The cluster state request needs no partition thread. A response to it shows that the connection works, even if
    // all the reads hang.
    void connection.state();
  }
  await within(reads.allEnded(), remainingMs());
  return null;
};

/**
 * Chooses the partitions to read in this round. `first` holds any partition that another prober found stalled or that
 * recently replied slowly, followed by the next few in rotation. `more` is read only if none of `first` replies.
 */
const sampleOf = (
  { reads, slow }: CanaryState,
  owned: readonly number[],
  { target, questions: { turn, confirm } }: CanaryRound,
): { readonly first: readonly number[]; readonly more: readonly number[] } => {
  const idle = owned.filter((partition) => !reads.isWaiting(partition));
  const wasSlow = slow !== null && performance.now() - slow.atMs < RESAMPLE_SLOW_MS;
  const suspects = [confirm[target.instanceId], wasSlow ? slow.partition : undefined].flatMap((partition) =>
    idle.filter((each) => each === partition),
  );
  const start = turn % Math.max(1, idle.length);
  const order = [...new Set([...suspects, ...idle.slice(start), ...idle.slice(0, start)])];
  const count = new Set(suspects).size + SAMPLE;
  return { first: order.slice(0, count), more: order.slice(count, count + WIDE_SAMPLE) };
};

/**
 * Returns the pooled connection to the member. If neither the canary reads nor the cluster state request get a response
 * on it, the connection itself may be broken, so it is replaced if the member accepts a new one.
 */
const connect = async (
  pool: ConnectionPool,
  member: CanaryState,
  hostPort: HostPort,
): Promise<MemberConnection | null> => {
  const pooled = await pool.kept(hostPort);
  if (!isOpenConnection(pooled)) return null;
  const isSuspect = (): boolean => member.isMute && pooled.silentMs() >= PATIENCE_MS;
  if (!isSuspect() || performance.now() < member.reconnectAfterMs) return pooled;
  const fresh = await pool.fresh(hostPort);
  if (!isOpenConnection(fresh) || !isSuspect()) return pooled;
  pool.promote(hostPort, fresh);
  member.reconnectAfterMs = performance.now() + RECONNECT_EVERY_MS;
  void allowReconnectOnAnswer(member, fresh);
  return fresh;
};

/**
 * Cancels the reconnect delay if the member responds on the new connection. Such a response shows that the old
 * connection was at fault and not the member, so the next broken connection may be replaced at once.
 */
const allowReconnectOnAnswer = async (member: CanaryState, connection: MemberConnection): Promise<void> => {
  if ((await connection.state()).says !== 'lost') member.reconnectAfterMs = 0;
};
