/**
 * Carries sessions back after an abort. What the earlier job carried is on both sides, and users have changed it since on the
 * side that is read now. The earlier job's ledger tells what the other side holds: changed sessions are replaced there, and
 * sessions that users ended are removed. Sessions from the vault were never read on the other side: they are written where they
 * are missing, and replaced or removed only where the other side still has the exact bytes of the generation.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { CourierJob } from './job.ts';
import type { Ledger, Written } from './ledger.ts';
import type { EarlierJob, Journal, Standing } from './ports.ts';
import { readJournal } from './recorder.ts';

/** The earlier job that is undone, from the row as it was found. */
export const earlierJobOf = ({ job, undoes, from }: CourierJob, before: Standing | null): EarlierJob | null => {
  if (before === null || before.job === job) return before?.back ?? null;
  if (before.job !== undoes) return null;
  const { segments } = before.cursor;
  const isWhole = before.members.length > 0 && before.members.every((id) => from.includes(id));
  const more = before.isRestoring === true ? { isRestored: true as const } : {};
  return { job: before.job, segments, isWhole, ...more };
};

/** The earlier job wrote to the other side what it had read on this one, so its ledger holds for both directions. */
export const recallLedgers = async (
  journal: Journal,
  { segments, isRestored }: EarlierJob,
  ledgers: readonly Ledger[],
): Promise<Fallible<null>> => {
  const mirror = isRestored === true ? ofVault : ofSide;
  const mirrors = ledgers.map((ledger) => mirroredLedger(ledger, mirror));
  return await readJournal(journal, segments, mirrors);
};

/** Takes over the entries that both sides held, or may have held. A later change shows on the side where it was made. */
const mirroredLedger = (ledger: Ledger, mirror: (written: Written) => Written | null): Ledger => ({
  ...ledger,
  // A version describes the side that the earlier job wrote to, which is now the source.
  set: (key, { version: _version, ...written }) => {
    const own = mirror(written);
    if (own !== null) ledger.set(key, own);
  },
});

const ofSide = (written: Written): Written | null =>
  written.fate === 'written' || written.fate === 'unsure' ? written : null;

/** An entry whose write may never have happened can be missing here without a log-out. */
const ofVault = (written: Written): Written | null =>
  written.fate === 'written' ? { ...written, fate: 'unsure' } : null;
