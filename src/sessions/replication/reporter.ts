/**
 * Writes the replication report about once a second. The row's response decides whether to continue, to end, or to stop
 * because another invocation holds the row.
 */

import type { Clock } from '../../controller/ports.ts';
import type { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Changes } from './changes.ts';
import { HELD_MS } from './claim.ts';
import type { Tally } from './copy-entry.ts';
import { readyWith } from './follow-changes.ts';
import { type CourierJob, REST_MS, type Status } from './job.ts';
import type { Partitions } from './partitions.ts';
import type { CourierRow, Source, Standing } from './ports.ts';
import type { Recorder } from './recorder.ts';
import { sentenceOf } from './sample.ts';

export interface CourierReporter {
  /** Reports until the invocation stops. Never rejects. */
  readonly run: () => Promise<void>;
  /** Reports at once, or right after the report in progress, because the controller is waiting for the update. */
  readonly reportNow: () => void;
  readonly isOver: () => boolean;
  readonly why: () => Over | null;
  /** `true`: this invocation still holds the row. `false`: it has stopped. */
  readonly mayWrite: () => Promise<boolean>;
  readonly word: () => ReplicationReport;
  /** Writes the last report. */
  readonly end: (phase: 'ended' | 'failed' | 'rest', detail: string) => Promise<ReplicationReport>;
}

/** `end`: the job was asked to end. `lost`: another invocation holds the row. `time`: no successor arrived in time. */
type Over = 'end' | 'lost' | 'time';

interface ReporterParts {
  readonly clock: Clock;
  readonly row: CourierRow;
  readonly source: Source;
  readonly changes: Changes;
  readonly job: CourierJob;
  readonly recorder: Recorder;
  readonly partitions: Partitions;
  readonly tally: Tally;
  readonly status: Status;
  readonly standing: Standing;
}

const REPORT_EVERY_MS = 1_000;
const WAIT_MS = 50;

export const createCourierReporter = (telling: ReporterParts): CourierReporter => {
  const { clock, row, job, recorder, partitions } = telling;
  let beat = telling.standing.word.beat;
  let over: Over | null = null;
  let heldAtMs = clock.nowMs();
  let last = telling.standing.word;
  const standingOf = (word: ReplicationReport, isResting: boolean): Standing => ({
    ...telling.standing,
    word,
    cursor: { segments: recorder.segments(), ...partitions.text() },
    isResting,
  });
  /**
   * When its time is up, the invocation stops reporting so that a successor is started. It keeps working until the
   * successor holds the row.
   */
  const rest = async (): Promise<void> => {
    const read = await row.read();
    if (!read.ok) return;
    if (read.value.standing?.holder !== job.holder) over = 'lost';
    else if (read.value.instruction.endJob >= job.job) over = 'end';
    else heldAtMs = clock.nowMs();
    if (clock.nowMs() > job.untilMs + REST_MS) over ??= 'time';
  };
  const tell = async (isResting: boolean): Promise<void> => {
    const askedAtMs = clock.nowMs();
    // The journal is flushed before the row records its length.
    const kept = await recorder.flush();
    telling.status.journalError = kept.ok ? '' : kept.error;
    beat += 1;
    last = wordOf(telling, beat);
    const told = await row.report(standingOf(last, isResting));
    if (!told.ok) return;
    if (told.value === 'lost') over = 'lost';
    else if (told.value.endJob >= job.job) over = 'end';
    // The lease counts from the request, because the response may have been slow. It is not renewed if the journal
    // cannot be written.
    else if (kept.ok) heldAtMs = askedAtMs;
  };
  let pause = new AbortController();
  let isResting = false;
  const turn = async (): Promise<void> => {
    if (clock.nowMs() < job.untilMs) return await tell(false);
    if (isResting) return await rest();
    isResting = true;
    await tell(true);
  };
  const isGoing = (): boolean => over === null;
  const isHeld = (): boolean => clock.nowMs() - heldAtMs < HELD_MS;
  return {
    run: async () => {
      while (isGoing()) {
        pause = new AbortController();
        await turn();
        if (isGoing()) await clock.sleep(REPORT_EVERY_MS, pause.signal);
      }
    },
    reportNow: () => pause.abort(),
    isOver: () => !isGoing(),
    why: () => over,
    mayWrite: async () => {
      while (isGoing() && !isHeld()) await clock.sleep(WAIT_MS);
      return isGoing() || over === 'end';
    },
    word: () => last,
    end: async (phase, detail) => {
      over ??= 'end';
      await recorder.flush();
      beat += 1;
      const word = wordOf(telling, beat);
      last = { ...word, phase: phase === 'rest' ? word.phase : phase, detail };
      // Changes are missed from here on, and a later invocation must know that.
      await row.report(standingOf(last, false));
      return last;
    },
  };
};

const wordOf = (telling: ReporterParts, beat: number): ReplicationReport => {
  const { clock, job, tally, status, source, changes, partitions } = telling;
  const { stuck, oldestMs } = changes.waiting(readyWith(source));
  const lacking = partitions.unreachable();
  const nowMs = clock.nowMs();
  const lagMs = nowMs - Math.min(nowMs, oldestMs ?? nowMs, partitions.work(nowMs).behindSinceMs ?? nowMs);
  return {
    job: job.job,
    beat,
    phase: status.isFirstOver ? 'level' : 'copying',
    passes: status.passes,
    lagMs: status.isFirstOver ? lagMs : null,
    moved: tally.moved,
    expired: tally.expired,
    unreachable: lacking.entries + stuck,
    conflicts: tally.conflicts,
    ...(status.readBack !== null && { readBack: status.readBack }),
    ...(status.maps !== null && { maps: status.maps }),
    detail: detailOf(telling, lacking.partitions),
  };
};

const detailOf = ({ partitions, status }: ReporterParts, lacking: number): string => {
  const { carried, all } = partitions.parts();
  const error = status.lastError === '' ? '' : ` (${status.lastError})`;
  return [
    status.origin,
    `${carried} of ${all} partitions carried`,
    lacking > 0 ? `${lacking} cannot be read${error}` : '',
    status.journalError === '' ? '' : `its journal cannot be written: ${status.journalError}`,
    status.readBack === null ? '' : sentenceOf(status.readBack),
  ]
    .filter((part) => part !== '')
    .join('; ');
};
