/** One invocation's job, and its progress. */
import type { MapSize } from '../../core/model/map-sizes.ts';
import type { ReadBack, ReplicationReport } from '../../core/model/observed/failover.ts';

export interface CourierJob {
  readonly job: number;
  /** The earlier job that this one undoes; `null`: none. */
  readonly undoes: number | null;
  /** The entries come from the vault: which of them the other side holds is not known. */
  readonly isRestoring?: true;
  /** Instance ids of the members that are read (`from`) and written to (`to`). */
  readonly from: readonly string[];
  readonly to: readonly string[];
  /** Unique for each invocation. */
  readonly holder: string;
  /** At most 200. */
  readonly maps: readonly string[];
  readonly entriesPerS: number;
  readonly leastTtlMs: number;
  /** From this time on it waits for a successor. It ends `REST_MS` later at the latest. */
  readonly untilMs: number;
}

/** How long a courier past its time goes on until its successor has taken over. */
export const REST_MS = 45_000;

/** Progress of the two loops, for the report. */
export interface Status {
  passes: number;
  /** Where the entries come from, when it is not the other side. */
  readonly origin: string;
  isFirstOver: boolean;
  /** Of the last partition that could not be read, or the last entry that could not be written. */
  lastError: string;
  journalError: string;
  readBack: ReadBack | null;
  /** The old cluster's maps, while nothing was found to copy. */
  maps: readonly MapSize[] | null;
  idleMinMs: number;
}

export const freshStatus = (before: ReplicationReport, origin: string): Status => ({
  passes: before.passes,
  origin,
  isFirstOver: false,
  lastError: '',
  journalError: '',
  readBack: before.readBack ?? null,
  maps: before.maps ?? null,
  idleMinMs: Infinity,
});
