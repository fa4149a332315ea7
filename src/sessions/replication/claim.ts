/**
 * Decides which invocation of the replication function may write to the target cluster. Only the holder of the
 * replication row, an item in the state table, may do so.
 *
 * Another invocation of the same job takes over when the holder stops reporting, or has used up its time and is waiting
 * for a successor. A newer job takes over at once. If a job was asked to end, it can be claimed only if it has already
 * started, so that it can be finished. The clocks of two invocations are never compared.
 */
import type { Clock } from '../../controller/ports.ts';
import type { ReplicationRecord, ReplicationRow } from './ports.ts';

/**
 * How long an invocation must see the row unchanged before it takes over from the holder. A live holder reports every
 * second, and stops writing `WRITE_LEASE_MS` after its last successful report. This wait must be longer, so that two
 * invocations never write at once.
 */
export const TAKEOVER_AFTER_MS = 5_000;
/** How long the holder keeps writing without confirmation that it still holds the row. */
export const WRITE_LEASE_MS = 3_000;
const POLL_INTERVAL_MS = 500;

export type ClaimResult =
  | { readonly claimed: true; readonly before: ReplicationRecord | null }
  | { readonly claimed: false; readonly why: string };

interface ClaimOptions {
  readonly row: ReplicationRow;
  readonly clock: Pick<Clock, 'nowMs' | 'sleep'>;
  readonly job: number;
  /** Builds the record that this invocation writes from the record that it found. */
  readonly own: (before: ReplicationRecord | null) => ReplicationRecord;
}

/** Never rejects, and takes a few seconds at most. */
export const claim = async ({ row, clock, job, own }: ClaimOptions): Promise<ClaimResult> => {
  const untilMs = clock.nowMs() + TAKEOVER_AFTER_MS;
  let first: ReplicationRecord | null = null;
  for (;;) {
    const read = await row.read();
    if (!read.ok) return { claimed: false, why: `its row cannot be read: ${read.error}` };
    const { standing, instruction } = read.value;
    // A job that has already started may be claimed even if it was asked to end, so that a successor can finish what a
    // crashed invocation began.
    const hasStarted = standing?.job === job;
    const refused =
      refusalOf(job, standing) ?? (instruction.endJob >= job && !hasStarted ? `job ${job} was asked to end` : null);
    if (refused !== null) return { claimed: false, why: refused };
    const isSilent = clock.nowMs() >= untilMs;
    if (standing === null || standing.job < job || standing.isResting || isSilent) {
      const taken = await tryTakeOver(row, own, standing);
      // `changed` means that another invocation wrote the row between the read and the claim. If the holder had seemed
      // dead, that write ends the takeover. Otherwise the row is read again.
      if (taken !== 'changed') return taken;
      if (isSilent) return { claimed: false, why: 'another one was faster' };
      continue;
    }
    first ??= standing;
    if (first.holder !== standing.holder || first.word.beat !== standing.word.beat) {
      return { claimed: false, why: `${standing.holder} is carrying already` };
    }
    await clock.sleep(POLL_INTERVAL_MS);
  }
};

const refusalOf = (job: number, standing: ReplicationRecord | null): string | null => {
  if (standing === null || standing.job < job) return null;
  if (standing.job > job) return `job ${standing.job} is newer`;
  return standing.word.phase === 'ended' ? `job ${job} has ended` : null;
};

const tryTakeOver = async (
  row: ReplicationRow,
  own: (before: ReplicationRecord | null) => ReplicationRecord,
  before: ReplicationRecord | null,
): Promise<ClaimResult | 'changed'> => {
  const taken = await row.claim(own(before), before);
  if (!taken.ok) return { claimed: false, why: `its row cannot be written: ${taken.error}` };
  return taken.value ? { claimed: true, before } : 'changed';
};
