/**
 * Writes the replication report to the state table about once a second. The response to each write tells the invocation
 * whether to continue, to end the job, or to stop because another invocation has taken over the row.
 */

import type { Clock } from '../../controller/ports.ts';
import type { CopyProgress, ReplicationReport } from '../../core/model/observed/failover.ts';
import type { ChangeQueue } from './changes.ts';
import { WRITE_LEASE_MS } from './claim.ts';
import type { CopyCounts } from './copy-entry.ts';
import { readyWith } from './follow-changes.ts';
import { HANDOVER_WAIT_MS, type ReplicationProgress, type SessionCopyJob } from './job.ts';
import type { PartitionTracker } from './partitions.ts';
import type { ReplicationRecord, ReplicationRow, SessionSource } from './ports.ts';
import { createProgressMeter } from './progress.ts';
import type { JournalWriter } from './recorder.ts';
import { describeReadBack } from './sample.ts';

export interface ReplicationReporter {
  /** Reports until the invocation stops. Never rejects. */
  readonly run: () => Promise<void>;
  /** Reports at once, or right after the report in progress, because the controller is waiting for the update. */
  readonly reportNow: () => void;
  readonly isOver: () => boolean;
  /** Aborted when the invocation stops. */
  readonly stopped: AbortSignal;
  readonly why: () => ReplicationStopReason | null;
  /**
   * Resolves with whether this invocation may write to the target. If its write lease has run out, the call waits until
   * the lease is renewed or the invocation stops. A successor waits out the lease, so the rest of it may be used.
   */
  readonly mayWrite: () => Promise<boolean>;
  readonly word: () => ReplicationReport;
  /** Writes the last report. */
  readonly end: (phase: 'ended' | 'failed' | 'rest', detail: string) => Promise<ReplicationReport>;
}

/**
 * `end`: the job was asked to end. `handover`: the awaited successor holds the row. `lost`: any other invocation holds
 * it. `time`: no successor arrived in time.
 */
type ReplicationStopReason = 'end' | 'handover' | 'lost' | 'time';

interface ReplicationReporterOptions {
  readonly clock: Clock;
  readonly row: ReplicationRow;
  readonly source: SessionSource;
  readonly changes: ChangeQueue;
  readonly job: SessionCopyJob;
  readonly recorder: JournalWriter;
  readonly partitions: PartitionTracker;
  readonly tally: CopyCounts;
  readonly status: ReplicationProgress;
  readonly standing: ReplicationRecord;
}

export const REPORT_EVERY_MS = 1_000;
const WAIT_MS = 50;

export const createReplicationReporter = (options: ReplicationReporterOptions): ReplicationReporter => {
  const { clock, row, job, recorder, partitions } = options;
  const nextReport = createReportBuilder(options);
  let stopReason: ReplicationStopReason | null = null;
  let renewedAtMs = clock.nowMs();
  let last = options.standing.word;
  const recordOf = (word: ReplicationReport, isResting: boolean): ReplicationRecord => ({
    ...options.standing,
    word,
    cursor: { segments: recorder.segments(), ...partitions.text(), loading: [...options.status.loading] },
    isResting,
  });
  /**
   * When its time is up, the invocation stops reporting so that a successor is started. It keeps working until the
   * successor holds the row.
   */
  const pollForSuccessor = async (): Promise<void> => {
    const requestedAtMs = clock.nowMs();
    // The journal is flushed as during reports, so that a crash leaves only the last second unrecorded.
    const [read] = await Promise.all([row.read(), recorder.flush()]);
    if (!read.ok) return;
    const { standing, instruction } = read.value;
    if (standing?.holder !== job.holder) stopReason = standing?.job === job.job ? 'handover' : 'lost';
    else if (instruction.endJob >= job.job) stopReason = 'end';
    else renewedAtMs = requestedAtMs;
    if (clock.nowMs() > job.untilMs + HANDOVER_WAIT_MS) stopReason ??= 'time';
  };
  const writeReport = async (isResting: boolean): Promise<void> => {
    const requestedAtMs = clock.nowMs();
    // The journal is flushed before the row records its length.
    const flushed = await recorder.flush();
    options.status.journalError = flushed.ok ? '' : flushed.error;
    last = nextReport();
    const response = await row.report(recordOf(last, isResting));
    if (!response.ok) return;
    if (response.value === 'lost') stopReason = 'lost';
    else if (response.value.endJob >= job.job) stopReason = 'end';
    // The write lease is renewed from the time at which the report was sent, because the response may have been slow.
    // It is not renewed if the journal cannot be written.
    else if (flushed.ok) renewedAtMs = requestedAtMs;
  };
  let pause = new AbortController();
  const stopping = new AbortController();
  let isResting = false;
  const reportOrPoll = async (): Promise<void> => {
    if (clock.nowMs() < job.untilMs) return await writeReport(false);
    if (isResting) return await pollForSuccessor();
    isResting = true;
    await writeReport(true);
  };
  const isRunning = (): boolean => stopReason === null;
  const isLeaseValid = (): boolean => clock.nowMs() - renewedAtMs < WRITE_LEASE_MS;
  return {
    run: async () => {
      while (isRunning()) {
        pause = new AbortController();
        await reportOrPoll();
        if (isRunning()) await clock.sleep(REPORT_EVERY_MS, pause.signal);
      }
      stopping.abort();
    },
    stopped: stopping.signal,
    reportNow: () => pause.abort(),
    isOver: () => !isRunning(),
    why: () => stopReason,
    mayWrite: async () => {
      while (isRunning() && !isLeaseValid()) await clock.sleep(WAIT_MS);
      return isRunning() || stopReason === 'end' || (stopReason === 'handover' && isLeaseValid());
    },
    word: () => last,
    end: async (phase, detail) => {
      stopReason ??= 'end';
      await recorder.flush();
      const word = nextReport();
      last = { ...word, phase: phase === 'rest' ? word.phase : phase, detail };
      // The row is written with `isResting: false`, which tells a later invocation that nobody listened for changes
      // from here on.
      await row.report(recordOf(last, false));
      return last;
    },
  };
};

/** @returns a function that builds the next report, with the next beat */
const createReportBuilder = (options: ReplicationReporterOptions): (() => ReplicationReport) => {
  const { clock, partitions, standing, status } = options;
  const measure = createProgressMeter();
  let { beat } = standing.word;
  const progress = (): CopyProgress | undefined => {
    if (!status.isResumed) return standing.word.progress;
    const counts = partitions.counts();
    return counts === null ? undefined : measure(counts, clock.nowMs());
  };
  return () => {
    beat += 1;
    return buildReport(options, beat, progress());
  };
};

const buildReport = (
  options: ReplicationReporterOptions,
  beat: number,
  progress: CopyProgress | undefined,
): ReplicationReport => {
  const { clock, job, tally, status, source, changes, partitions } = options;
  const { stuck, oldestMs } = changes.waiting(readyWith(source));
  const unreadable = partitions.unreachable();
  const nowMs = clock.nowMs();
  const { behindSinceMs, expiredSinceMs } = partitions.work(nowMs);
  const lagMs = nowMs - Math.min(nowMs, oldestMs ?? nowMs, behindSinceMs ?? nowMs, expiredSinceMs ?? nowMs);
  return {
    job: job.job,
    beat,
    phase: status.isFirstOver ? 'level' : 'copying',
    passes: status.passes,
    lagMs: status.isFirstOver ? lagMs : null,
    moved: tally.moved,
    expired: tally.expired,
    unreachable: unreadable.entries + stuck,
    conflicts: tally.conflicts,
    ...(status.readBack !== null && { readBack: status.readBack }),
    ...(status.maps !== null && { maps: status.maps }),
    ...(progress && { progress }),
    detail: detailOf(options, unreadable.partitions, expiredSinceMs !== null),
  };
};

const detailOf = (
  { partitions, status }: ReplicationReporterOptions,
  unreadable: number,
  hasExpired: boolean,
): string => {
  const { carried, all } = partitions.parts();
  const error = status.lastError === '' ? '' : ` (${status.lastError})`;
  return [
    status.origin,
    `${carried} of ${all} partitions carried`,
    unreadable > 0 ? `${unreadable} cannot be read${error}` : '',
    hasExpired ? "a pass takes longer than the sessions' idle time, so copies expire: raise sessions.entriesPerS" : '',
    status.journalError === '' ? '' : `its journal cannot be written: ${status.journalError}`,
    status.readBack === null ? '' : describeReadBack(status.readBack),
  ]
    .filter((part) => part !== '')
    .join('; ');
};
