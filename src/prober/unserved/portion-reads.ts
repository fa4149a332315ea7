/**
 * Sends test reads to one portion of the cluster's data (portions.ts), and decides from their outcomes whether the
 * cluster fails to serve that portion.
 */
import type { MemberConnection } from '../client/connection.ts';
import type { Service } from '../client/messages.ts';
import type { Portion } from './portions.ts';

/**
 * Reads must fail for this long, in ms, before a portion counts as unserved. After a crash, the backups take over within about a second
 * (measured on 5.7).
 */
export const CONFIRM_MS = 2_000;

export interface PortionReads {
  /** A read is unanswered or has failed, and none was served since. */
  readonly isSuspect: () => boolean;
  /** Reads the next partitions in turn. Resolves when those reads have ended, and never rejects. */
  readonly send: (connection: MemberConnection, portion: Portion) => Promise<unknown>;
  /** Once true, this stays true until a read is served, so that the result is steady from round to round. */
  readonly isUnserved: () => boolean;
}

/**
 * How many data partitions are read per round. Two are read to test an owner, so that one busy partition is not
 * mistaken for a failed owner. One is enough to test split-brain protection, which refuses reads on every partition
 * alike.
 */
const READS: Readonly<Record<Portion['cause'], number>> = {
  noOwner: 2,
  outsideOwner: 2,
  refused: 1,
};

export const createPortionReads = (cause: Portion['cause'], nowMs: () => number): PortionReads => {
  const isOfMap = cause === 'refused';
  let current: MemberConnection | null = null;
  // An unanswered read stays queued on the member, so its partition is not read again.
  let waiting = new Set<number>();
  let silentSinceMs: number | null = null;
  let failedSinceMs: number | null = null;
  let isConfirmed = false;
  let turn = 0;

  const note = (service: Service, sentAtMs: number): void => {
    silentSinceMs = null;
    if (service === (isOfMap ? 'refused' : 'unreachable')) {
      failedSinceMs ??= sentAtMs;
      isConfirmed ||= sentAtMs - failedSinceMs >= CONFIRM_MS;
    } else if (service === 'served' || service === 'refused') {
      failedSinceMs = null;
      isConfirmed = false;
    }
  };
  const read = async (connection: MemberConnection, map: string, partition: number): Promise<void> => {
    const sentAtMs = nowMs();
    // Timeouts are not tracked when a map's split-brain protection is tested, because a timeout indicates a fault of
    // the partition's owner and says nothing about the map.
    if (!isOfMap) silentSinceMs ??= sentAtMs;
    waiting.add(partition);
    const service = await connection.serviceOf(map, partition);
    if (connection !== current) return;
    waiting.delete(partition);
    note(service, sentAtMs);
  };
  return {
    isSuspect: () => isConfirmed || silentSinceMs !== null || failedSinceMs !== null,
    send: async (connection, { map, partitions }) => {
      if (connection !== current) {
        // The reads now use another connection, so the unanswered ones are forgotten. The member that they were sent
        // through may itself have caused the timeout.
        current = connection;
        waiting = new Set();
        silentSinceMs = null;
      }
      const idle = partitions.filter((partition) => !waiting.has(partition));
      const start = turn % Math.max(1, idle.length);
      const sample = [...idle.slice(start), ...idle.slice(0, start)].slice(0, READS[cause]);
      turn += sample.length;
      return await Promise.all(sample.map(async (partition) => await read(connection, map, partition)));
    },
    isUnserved: () => {
      isConfirmed ||= silentSinceMs !== null && nowMs() - silentSinceMs >= CONFIRM_MS;
      return isConfirmed;
    },
  };
};
