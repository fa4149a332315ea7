/**
 * Copies sessions back after an abort. The sessions that the earlier job copied exist in both groups, and users have
 * since changed them in the group that is now the source. The earlier job's ledger shows what the target holds: changed
 * sessions are replaced there, and logged-out sessions are removed.
 *
 * Sessions restored from a snapshot were never read from the group that is now the target. They are written where they
 * are missing, and replaced or removed only where the target still has the snapshot's exact bytes.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { SessionCopyJob } from './job.ts';
import type { Ledger, LedgerEntry } from './ledger.ts';
import type { EarlierJob, ReplicationJournal, ReplicationRecord } from './ports.ts';
import { readJournal } from './recorder.ts';

/**
 * Returns the earlier job that this job rolls back, or `null` if there is none. `before` is the replication row as it
 * was before this invocation claimed it.
 */
export const earlierJobOf = (
  { job, undoes, from }: SessionCopyJob,
  before: ReplicationRecord | null,
): EarlierJob | null => {
  if (before === null || before.job === job) return before?.back ?? null;
  if (before.job !== undoes) return null;
  const { segments } = before.cursor;
  const isWhole = before.members.length > 0 && before.members.every((id) => from.includes(id));
  const more = before.isRestoring === true ? { isRestored: true as const } : {};
  return { job: before.job, segments, isWhole, ...more };
};

/**
 * Fills the ledgers from the journal of the job that is being rolled back. That job wrote to one group what it had read
 * from the other, so its record of writes also shows what the original group holds.
 */
export const loadEarlierLedgers = async (
  journal: ReplicationJournal,
  { segments, isRestored }: EarlierJob,
  ledgers: readonly Ledger[],
): Promise<Fallible<null>> => {
  const mirror = isRestored === true ? mirrorRestored : mirrorReplicated;
  const mirrors = ledgers.map((ledger) => mirroredLedger(ledger, mirror));
  return await readJournal(journal, segments, mirrors);
};

/**
 * Wraps a ledger so that replaying the earlier job's journal keeps only the entries that both groups held, or may have
 * held. If a user has changed such an entry since, it differs from the ledger in the group where the change was made.
 */
const mirroredLedger = (ledger: Ledger, mirror: (written: LedgerEntry) => LedgerEntry | null): Ledger => ({
  ...ledger,
  // The entry version is dropped, because it is valid only in the group that the earlier job wrote to, which is now the
  // source.
  set: (key, { version: _version, ...written }) => {
    const mirrored = mirror(written);
    if (mirrored !== null) ledger.set(key, mirrored);
  },
});

const mirrorReplicated = (written: LedgerEntry): LedgerEntry | null =>
  written.fate === 'written' || written.fate === 'unsure' ? written : null;

/**
 * Marks an entry that was restored from a snapshot as `unsure`. The current target may never have held it, so its
 * absence there does not mean a logout.
 */
const mirrorRestored = (written: LedgerEntry): LedgerEntry | null =>
  written.fate === 'written' ? { ...written, fate: 'unsure' } : null;
