/** One invocation's job, and its progress. */
import type { MapSize } from '../../core/model/map-sizes.ts';
import type { ReadBack } from '../../core/model/observed/failover.ts';
import type { ReplicationRecord } from './ports.ts';

export interface SessionCopyJob {
  readonly job: number;
  /** The earlier job that this job rolls back, or `null`. */
  readonly undoes: number | null;
  /**
   * The entries come from a snapshot and not from a live cluster, so it is unknown which of them the old group holds.
   */
  readonly isRestoring?: true;
  /** Instance ids of the members that are read (`from`) and written to (`to`). */
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Unique for each invocation. */
  readonly holder: string;
  /** At most 200 maps. */
  readonly maps: readonly string[];
  /** The maps and queues whose entries may be lost. They are only marked in the report. */
  readonly discard?: readonly string[];
  readonly entriesPerS: number;
  readonly leastTtlMs: number;
  /** From this time on, the invocation waits for a successor. It ends at most `HANDOVER_WAIT_MS` later. */
  readonly untilMs: number;
}

/** How long an invocation keeps working after `untilMs` while it waits for its successor to take over. */
export const HANDOVER_WAIT_MS = 45_000;

/** The progress of copying, from which the replication report is built. */
export interface ReplicationProgress {
  passes: number;
  /** Describes where the entries come from, if not from the other group. */
  readonly origin: string;
  /** The predecessor's note and the journal have been read. */
  isResumed: boolean;
  isFirstOver: boolean;
  /** The error of the last partition that could not be read, or of the last entry that could not be written. */
  lastError: string;
  journalError: string;
  readBack: ReadBack | null;
  /**
   * The source cluster's maps and their sizes. They are reported while nothing has been found to copy, and when the job
   * ends.
   */
  maps: readonly MapSize[] | null;
  /** The shortest max idle time of any entry that was read, and of any session (`SESSION_IDLE_MIN_MS`). */
  idleMinMs: number;
  sessionIdleMs: number;
  /** The maps whose entries the target loads from a MapStore. */
  readonly loading: Set<number>;
}

export const initialProgress = ({ word: before, cursor }: ReplicationRecord, origin: string): ReplicationProgress => ({
  passes: before.passes,
  origin,
  isResumed: false,
  isFirstOver: false,
  lastError: '',
  journalError: '',
  readBack: before.readBack ?? null,
  maps: before.maps ?? null,
  idleMinMs: Infinity,
  sessionIdleMs: Infinity,
  loading: new Set(cursor.loading),
});
