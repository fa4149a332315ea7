/** The worker that replicates sessions to the other group or restores a snapshot, and the reports that it stores. */
import type { GroupAction } from '../../../src/core/model/actions.ts';
import type { ReplicationReport, SnapshotReport } from '../../../src/core/model/observed/failover.ts';
import { type GroupColor, oppositeGroup } from '../../../src/core/model/observed/identity.ts';
import { NEVER } from './node.ts';
import type { Truth } from './world.ts';

export interface ReplicationOptions {
  /** The worker reaches no member: it reports its failure and ends. */
  readonly fails?: boolean;
  /** Overrides for the worker's report, from its first pass on. By default it reports a correct copy. */
  readonly counts?: Partial<ReplicationReport>;
  /** The old cluster does not list its maps when the job ends. */
  readonly listsNoMaps?: boolean;
  /** The time from the start request until the worker claims its row in the state table; default 0. */
  readonly coldStartMs?: number;
  /** The duration of the first pass, during which the worker reports its progress. By default it reports none. */
  readonly copyMs?: number;
  /** The time into the first pass at which the worker stops advancing, although it keeps reporting. */
  readonly stallsAfterMs?: number;
  /** The time after which the first worker fails, as it does when it cannot read one part of a snapshot. */
  readonly failsOnceAfterMs?: number;
  /** The state in which a restore finds the snapshot; default `whole`. */
  readonly snapshot?: 'whole' | 'absent' | 'unreadable';
}

interface Worker {
  readonly job: number;
  readonly from: GroupColor;
  readonly isRestoring: boolean;
  readonly startedAtMs: number;
  endAtMs: number;
  /** When the worker crashed. Its last report stays in the table. */
  diedAtMs: number;
  readonly failsAfterMs: number;
}

const PASS_MS = 6_000;
const ENTRIES_PER_MS = 1;
/** The time from the request to end until the worker has ended. */
const END_MS = 2_000;

export class Sessions {
  worker: Worker | null = null;
  snapshot: SnapshotReport | null = null;
  readonly #truth: Truth;
  readonly #options: ReplicationOptions;
  /** The number of partitions that could not be read in the last pass. */
  #unreachable = 0;

  constructor(truth: Truth, options: ReplicationOptions = {}) {
    this.#truth = truth;
    this.#options = options;
  }

  get hasUnnamedData(): boolean {
    return (this.#options.counts?.maps ?? []).some(
      ({ size, isNamed, isDiscarded }) => size && !isNamed && !isDiscarded,
    );
  }

  obey(act: Extract<GroupAction, { kind: 'carry' | 'restore' | 'endCarry' | 'keep' }>): void {
    const { nowMs } = this.#truth;
    if (act.kind === 'keep') {
      this.snapshot = { takenAtMs: nowMs, entries: 9, bytes: 900, tookMs: 5, error: null };
    } else if (act.kind !== 'endCarry') {
      this.worker = {
        job: act.job,
        from: oppositeGroup(act.side),
        isRestoring: act.kind === 'restore',
        startedAtMs: nowMs + (this.#options.coldStartMs ?? 0),
        endAtMs: NEVER,
        diedAtMs: NEVER,
        failsAfterMs: (this.worker === null ? this.#options.failsOnceAfterMs : undefined) ?? NEVER,
      };
    } else if (this.worker?.job === act.job) {
      // A worker that has not claimed its row yet finds the job withdrawn, and never reports.
      if (nowMs < this.worker.startedAtMs) this.worker = null;
      else this.worker.endAtMs = Math.min(this.worker.endAtMs, nowMs + END_MS);
    }
  }

  /** The worker's latest report. A worker that has caught up copies every partition whose owner works. */
  report(): ReplicationReport | null {
    const { worker } = this;
    const { nowMs, groups } = this.#truth;
    if (worker === null || nowMs < worker.startedAtMs) return null;
    const { job, isRestoring, startedAtMs, endAtMs, diedAtMs } = worker;
    const { fails = false, counts, listsNoMaps, snapshot = 'whole', copyMs, stallsAfterMs = NEVER } = this.#options;
    const nothing = { job, passes: 0, lagMs: null, moved: 0, expired: 0, unreachable: 0, conflicts: 0, detail: '' };
    if (fails || (isRestoring && snapshot !== 'whole')) {
      const phase = snapshot === 'absent' ? 'ended' : 'failed';
      return { ...nothing, beat: startedAtMs, phase, detail: fails ? 'no member answers' : `it is ${snapshot}` };
    }
    if (nowMs - startedAtMs >= worker.failsAfterMs) {
      return { ...nothing, beat: startedAtMs, phase: 'failed', detail: 'the connection was reset' };
    }
    const ranMs = Math.min(nowMs, diedAtMs) - startedAtMs;
    const workedMs = Math.min(ranMs, stallsAfterMs);
    const leftMs = (copyMs ?? PASS_MS) - workedMs;
    const passes = leftMs > 0 ? 0 : 1 + Math.floor(Math.abs(leftMs) / PASS_MS);
    const progress = { done: workedMs * ENTRIES_PER_MS, total: (copyMs ?? 0) * ENTRIES_PER_MS, leftMs };
    const isOver = nowMs >= endAtMs && diedAtMs > endAtMs;
    if (passes > 0 && !isOver && nowMs < diedAtMs) {
      const { data } = groups[worker.from];
      if (isRestoring) for (const partition of data.partitions) partition.isCopied = true;
      this.#unreachable = isRestoring ? 0 : data.copyOut();
    }
    return {
      ...nothing,
      beat: Math.floor(ranMs / 1_000),
      phase: isOver ? 'ended' : passes > 0 ? 'level' : 'copying',
      unreachable: this.#unreachable,
      ...(passes === 0 && copyMs !== undefined && { progress, moved: progress.done }),
      ...(isOver &&
        !isRestoring &&
        !listsNoMaps && { maps: [{ name: 'sessions', size: 100 * passes, isNamed: true }] }),
      ...(passes > 0 && { passes, lagMs: 200, moved: 100 * passes, ...counts }),
    };
  }
}
