/**
 * Which courier may write. One courier holds the row. Another invocation of the same job takes it over when the holder is silent,
 * or is past its time and waits for a successor. A newer job takes it over at once. A job that is told to end is not begun; one
 * that has begun is finished. Clocks of two couriers are never compared.
 */
import type { Clock } from '../../controller/ports.ts';
import type { CourierRow, Standing } from './ports.ts';

/** A live courier reports every second. One that could not for `HELD_MS` stops writing, so this must be longer than that. */
export const SILENCE_MS = 5_000;
/** How long a courier goes on writing without an answer from its row. */
export const HELD_MS = 3_000;
const LOOK_MS = 500;

export type Claimed =
  | { readonly claimed: true; readonly before: Standing | null }
  | { readonly claimed: false; readonly why: string };

interface Claiming {
  readonly row: CourierRow;
  readonly clock: Pick<Clock, 'nowMs' | 'sleep'>;
  readonly job: number;
  /** The row that this courier writes, made from the one that it finds. */
  readonly own: (before: Standing | null) => Standing;
}

/** Never rejects, and takes some seconds at most. */
export const claim = async ({ row, clock, job, own }: Claiming): Promise<Claimed> => {
  const untilMs = clock.nowMs() + SILENCE_MS;
  let first: Standing | null = null;
  for (;;) {
    const read = await row.read();
    if (!read.ok) return { claimed: false, why: `its row cannot be read: ${read.error}` };
    const { standing, instruction } = read.value;
    // The successor of a dead courier finishes the job that it had begun.
    const isBegun = standing?.job === job;
    const refused =
      refusalOf(job, standing) ?? (instruction.endJob >= job && !isBegun ? `job ${job} was asked to end` : null);
    if (refused !== null) return { claimed: false, why: refused };
    const isSilent = clock.nowMs() >= untilMs;
    if (standing === null || standing.job < job || standing.isResting || isSilent) {
      const taken = await take(row, own, standing);
      // Written between our read and our claim. Only a newer job or a live holder matters.
      if (taken !== 'changed') return taken;
      if (isSilent) return { claimed: false, why: 'another one was faster' };
      continue;
    }
    first ??= standing;
    if (first.holder !== standing.holder || first.word.beat !== standing.word.beat) {
      return { claimed: false, why: `${standing.holder} is carrying already` };
    }
    await clock.sleep(LOOK_MS);
  }
};

const refusalOf = (job: number, standing: Standing | null): string | null => {
  if (standing === null || standing.job < job) return null;
  if (standing.job > job) return `job ${standing.job} is newer`;
  return standing.word.phase === 'ended' ? `job ${job} has ended` : null;
};

const take = async (
  row: CourierRow,
  own: (before: Standing | null) => Standing,
  before: Standing | null,
): Promise<Claimed | 'changed'> => {
  const taken = await row.claim(own(before), before);
  if (!taken.ok) return { claimed: false, why: `its row cannot be written: ${taken.error}` };
  return taken.value ? { claimed: true, before } : 'changed';
};
