/**
 * Tracks one member's canary reads that are unanswered or not yet reported, and derives the canary result from them.
 */
import { SLOW_FROM_MS } from '../evaluate/latency.ts';
import type { Canary } from '../evaluate/responses.ts';
import { type MemberConnection, PATIENCE_MS, type ReadOutcome } from './connection.ts';

interface PartitionRead {
  readonly partition: number;
  readonly sentAtMs: number;
  /** Resolves once `outcome` is set. */
  readonly ended: Promise<void>;
  outcome: ReadOutcome | null;
}

export interface PartitionReads {
  /** An unanswered read stays queued on the member, so a partition that has one is not read again. */
  readonly isWaiting: (partition: number) => boolean;
  /** Resolves with whether the member replied. Never rejects. */
  readonly send: (connection: MemberConnection, partition: number) => Promise<boolean>;
  /** Resolves when no read is unanswered. */
  readonly allEnded: () => Promise<unknown>;
  /**
   * Drops the unanswered reads of data partitions that the member no longer owns. Such a read may be waiting for the
   * new owner, so it says nothing about this member.
   */
  readonly keepOnly: (owned: readonly number[]) => void;
  /** Reports each reply once. Returns `null` when there is neither a reply nor a stall. */
  readonly report: () => Canary | null;
}

export const createPartitionReads = (): PartitionReads => {
  // The reads are kept in the order in which they were sent.
  let reads: readonly PartitionRead[] = [];
  return {
    isWaiting: (partition) => reads.some((read) => read.partition === partition && isOpen(read)),
    send: async (connection, partition) => {
      const follow = async (): Promise<void> => {
        const outcome = await connection.read(partition);
        read.outcome = outcome;
      };
      const read: PartitionRead = { partition, sentAtMs: performance.now(), ended: follow(), outcome: null };
      reads = [...reads, read];
      await read.ended;
      return read.outcome?.outcome !== 'lost';
    },
    allEnded: async () => await Promise.all(reads.map(({ ended }) => ended)),
    keepOnly: (owned) => {
      reads = reads.filter((read) => !isOpen(read) || owned.includes(read.partition));
    },
    report: () => {
      const canary = canaryOf(reads, performance.now());
      reads = reads.filter(isOpen);
      return canary;
    },
  };
};

const isOpen = ({ outcome }: PartitionRead): boolean => outcome === null;

/**
 * Derives the canary result from the oldest read that is slow or unanswered: if that read is still unanswered, the
 * member is reported as stalled. This tells a busy thread from a stuck one. A busy thread always has some read waiting,
 * but it answers the oldest, so it is reported only as slow. The read on a stuck thread soon becomes the oldest, so
 * slow replies from other threads cannot hide it.
 */
const canaryOf = (reads: readonly PartitionRead[], nowMs: number): Canary | null => {
  for (const { partition, outcome } of reads) {
    if (outcome?.outcome === 'outOfMemory') {
      return { answer: 'outOfMemory', partition, detail: outcome.detail };
    }
  }
  const replies = reads
    .flatMap(({ partition, outcome }) =>
      outcome?.outcome === 'replied' ? [{ partition, tookMs: outcome.tookMs }] : [],
    )
    .toSorted((a, b) => b.tookMs - a.tookMs);
  const [slowest] = replies;
  const fastestMs = replies.at(-1)?.tookMs;
  const fastest = fastestMs === undefined ? {} : { fastestMs };
  const oldest = reads.find(({ outcome, sentAtMs }) =>
    outcome === null
      ? nowMs - sentAtMs >= PATIENCE_MS
      : outcome.outcome === 'replied' && outcome.tookMs >= SLOW_FROM_MS,
  );
  if (oldest !== undefined && isOpen(oldest)) {
    const forMs = Math.round(nowMs - oldest.sentAtMs);
    return { answer: 'silent', partition: oldest.partition, forMs, ...fastest };
  }
  return slowest === undefined ? null : { answer: 'ok', ...slowest, ...fastest };
};
