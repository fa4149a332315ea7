/** Decides which partitions an invocation reads next, and counts the completed passes. */
import type { Clock } from '../../controller/ports.ts';
import { ENTRIES_MAX } from '../../core/model/copy-limits.ts';
import { type ByteBudget, createByteBudget } from './byte-budget.ts';
import type { ChangeQueue } from './changes.ts';
import type { CopyCounts, EntryCopier } from './copy-entry.ts';
import type { ReplicationProgress, SessionCopyJob } from './job.ts';
import type { KeyLocks } from './key-locks.ts';
import type { Ledger } from './ledger.ts';
import { evictLoadedLeftovers, type IsMissingByLogout, replicateMissedLogouts } from './missed-logouts.ts';
import type { MapPartition, PartitionTracker } from './partitions.ts';
import { type PassContext, runPass } from './pass.ts';
import type { SessionSource, SessionTarget } from './ports.ts';
import { createRateLimiter } from './rate.ts';
import type { ReplicationReporter } from './reporter.ts';
import type { ReadBackSampler } from './sample.ts';
import { hasFoundNothing, listMaps } from './source-maps.ts';

interface PassesContext {
  readonly clock: Clock;
  readonly job: SessionCopyJob;
  readonly source: SessionSource;
  readonly target: SessionTarget;
  readonly ledgers: readonly Ledger[];
  readonly partitions: PartitionTracker;
  readonly carrier: EntryCopier;
  readonly locks: KeyLocks;
  readonly changes: Pick<ChangeQueue, 'cleared'>;
  readonly sample: ReadBackSampler;
  readonly reporter: ReplicationReporter;
  readonly status: ReplicationProgress;
  readonly tally: CopyCounts;
  /** `null` if no logout can have been missed. */
  readonly hasEnded: IsMissingByLogout | null;
}

const PAUSE_MS = 200;
/** Passes stop at this many keys, before the function runs out of memory. The margin is for logins during the copy. */
const KEYS_MAX = ENTRIES_MAX + 500_000;
/**
 * The limits for the interval at which an already copied partition is read again. The interval is a quarter of the
 * shortest max idle time seen, within these limits. The maximum is longer than most failovers take.
 */
const REREAD_INTERVAL_MS = { min: 20_000, max: 300_000 };
/**
 * Partitions without a responsive owner are retried continuously. While there are any, the reported number of passes
 * increases at this interval, even if nothing could be read.
 */
const UNREADABLE_PASS_MS = 15_000;
/**
 * How many already copied partitions are read again in one batch. The batch is small so that a partition that urgently
 * needs copying does not wait for all the others.
 */
const REREAD_BATCH_SIZE = 32;

/**
 * An entry with a shorter max idle time is taken for a ticket or a lock, not for a session. Its copy may expire between
 * two reads, because no large map could be read again often enough.
 */
const SESSION_IDLE_MIN_MS = 600_000;

export const rereadIntervalMs = ({ idleMinMs }: ReplicationProgress): number =>
  Math.max(REREAD_INTERVAL_MS.min, Math.min(REREAD_INTERVAL_MS.max, idleMinMs / 4));

/** Runs until the invocation stops. Never rejects. */
export const runPasses = async (context: PassesContext): Promise<void> => {
  const { clock, changes, partitions, reporter, sample, status, tally } = context;
  const budget = createByteBudget();
  const passContext = passContextOf(context, budget);
  let passedAtMs = clock.nowMs();
  status.isResumed = true;
  while (!reporter.isOver()) {
    for (const [map, atMs] of changes.cleared) partitions.cleared(map, atMs);
    changes.cleared.clear();
    const { urgent, old } = partitions.work(clock.nowMs());
    // A predecessor may have left nothing urgent. The first pass is then counted without reading anything.
    const toReread = status.isFirstOver ? old.slice(0, REREAD_BATCH_SIZE) : [];
    await runPass(passContext, urgent.length > 0 ? urgent : toReread);
    if (status.passes === 0) await evictLeftovers(context, budget);
    if (reporter.isOver()) return;
    if (urgent.length > 0 || !status.isFirstOver) {
      status.readBack = await sample.readBack(clock.nowMs(), status.readBack);
      // The fleets file may name the wrong maps.
      status.maps = hasFoundNothing(tally) ? await listMaps(context, tally) : null;
    }
    if (reporter.isOver()) return;
    const isTimeToRetry = partitions.unreachable().partitions > 0 && clock.nowMs() - passedAtMs >= UNREADABLE_PASS_MS;
    if (urgent.length > 0 || isTimeToRetry || !status.isFirstOver) {
      status.passes += 1;
      passedAtMs = clock.nowMs();
    }
    if (!status.isFirstOver) {
      status.isFirstOver = true;
      reporter.reportNow();
    }
    await clock.sleep(PAUSE_MS);
  }
};

/**
 * Entries that the target loaded from a MapStore, and that the source lacks, are evicted only after the first pass.
 * Later they cannot be told from new logins. A sweep that fails is therefore not repeated, but counted as a conflict,
 * which marks the copy as unverified.
 */
const evictLeftovers = async (context: PassesContext, budget: ByteBudget): Promise<void> => {
  const { reporter, status, tally } = context;
  if (reporter.isOver()) return;
  const isComplete = await evictLoadedLeftovers({ ...context, budget, stopped: reporter.stopped }, status.loading);
  if (!isComplete && !reporter.isOver()) tally.conflicts += 1;
};

/**
 * A clear ends sessions without naming them, as do logouts while nobody listens. An entry that is missing after a clear
 * has ended, unless its partition has changed its owner since, and so may have lost it.
 * @returns `null` if every logout in the partition has been reported
 */
const logoutTestOf = (
  { source, partitions, hasEnded }: PassesContext,
  part: MapPartition,
): IsMissingByLogout | null => {
  const owner = partitions.ownerAtClear(part);
  if (owner !== null) return (_, partition) => source.ownerOf(partition) === owner;
  return partitions.wasInSync(part) ? null : hasEnded;
};

const passContextOf = (context: PassesContext, budget: ByteBudget): PassContext => {
  const { clock, job, source, carrier, locks, partitions, sample, status } = context;
  const { mayWrite, stopped } = context.reporter;
  return {
    source,
    carrier,
    locks,
    rate: createRateLimiter(job.entriesPerS, clock),
    budget,
    mayWrite,
    stopped,
    isFull: () => context.ledgers.reduce((keys, ledger) => keys + ledger.size(), 0) >= KEYS_MAX,
    logoutCheckOf: (part) => {
      const hasEnded = logoutTestOf(context, part);
      return (
        hasEnded &&
        (async (found) => await replicateMissedLogouts({ ...context, budget, stopped, hasEnded }, part, found))
      );
    },
    saw: (map, key, { maxIdleMs }) => {
      if (maxIdleMs > 0) status.idleMinMs = Math.min(status.idleMinMs, maxIdleMs);
      if (maxIdleMs >= SESSION_IDLE_MIN_MS) status.sessionIdleMs = Math.min(status.sessionIdleMs, maxIdleMs);
      sample.saw(map, key);
    },
    reading: partitions.reading,
    carried: (part, from, entries) => partitions.carried(part, from, entries, clock.nowMs()),
    failed: (part, error) => {
      partitions.failed(part, clock.nowMs());
      status.lastError = error;
    },
  };
};
