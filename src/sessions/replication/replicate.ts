/**
 * One invocation of the replication function, which copies a fleet's sessions from one group to the other. It claims
 * the row, listens for changes, copies everything once, and keeps the target in sync. It ends on request, or when its
 * time is up and a successor has taken over.
 *
 * Order: listen for changes -> claim the row -> read the journal -> passes, changes and reports, in parallel -> end
 */

import type { Clock } from '../../controller/ports.ts';
import type { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { type ChangeQueue, createChangeQueue } from './changes.ts';
import { claim, WRITE_LEASE_MS } from './claim.ts';
import { type CopyCounts, createEntryCopier, type EntryCopier } from './copy-entry.ts';
import { readyWith, replicateReadyChanges } from './follow-changes.ts';
import { initialProgress, type ReplicationProgress, type SessionCopyJob } from './job.ts';
import { createKeyLocks, type KeyLocks } from './key-locks.ts';
import { createLedger, type Ledger } from './ledger.ts';
import { evictLoadedLeftovers, type IsMissingByLogout, replicateMissedLogouts } from './missed-logouts.ts';
import { mapsIfNothingFound } from './nothing-found.ts';
import { createPartitionTracker, type PartitionTracker } from './partitions.ts';
import { type PassContext, runPass } from './pass.ts';
import type {
  EntryChange,
  ReplicationJournal,
  ReplicationRecord,
  ReplicationRow,
  SessionSource,
  SessionTarget,
} from './ports.ts';
import { createRateLimiter } from './rate.ts';
import { createJournalWriter, type JournalWriter, readJournal } from './recorder.ts';
import { createReplicationReporter, type ReplicationReporter } from './reporter.ts';
import { earlierJobOf, loadEarlierLedgers } from './rollback.ts';
import { createReadBackSampler, type ReadBackSampler } from './sample.ts';

export interface ReplicationDependencies {
  readonly clock: Clock;
  readonly row: ReplicationRow;
  /** Each job has its own journal. */
  readonly journalOf: (job: number) => ReplicationJournal;
  /** Resolves when every responsive member is connected and reports its changes. Never rejects. */
  readonly connect: (hear: (change: EntryChange) => void) => Promise<Fallible<ConnectedClusters> | NothingToCopy>;
  readonly random: () => number;
}

export interface ConnectedClusters {
  readonly source: SessionSource;
  readonly target: SessionTarget;
  /** Describes for operators where the entries come from, if not from the other group. */
  readonly origin?: string;
}

/** There is nothing to copy, and a retry would find nothing either. */
export interface NothingToCopy {
  readonly ok: false;
  readonly error: string;
  readonly isFinal: true;
}

/** The time allowed for pending changes after the job is asked to end. */
const DRAIN_MS = 10_000;
const PAUSE_MS = { changes: 20, passes: 200 };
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

/** The invocation's last report, or the reason why it copied nothing. */
export type ReplicationOutcome = ReplicationReport | { readonly stoodBack: string };

/** Never rejects. */
export const replicateSessions = async (
  dependencies: ReplicationDependencies,
  job: SessionCopyJob,
): Promise<ReplicationOutcome> => {
  const changes = createChangeQueue();
  const clusters = await dependencies.connect((change) => changes.hear(change, dependencies.clock.nowMs()));
  try {
    const own = (before: ReplicationRecord | null): ReplicationRecord => initialRecord(job, before);
    const claimed = await claim({ ...dependencies, job: job.job, own });
    if (!claimed.claimed) return { stoodBack: claimed.why };
    const standing = own(claimed.before);
    if (!clusters.ok) return await reportConnectFailure(dependencies.row, standing, clusters);
    // Waits until the previous holder of the row has stopped writing, which takes at most `WRITE_LEASE_MS`.
    if (claimed.before !== null) await dependencies.clock.sleep(WRITE_LEASE_MS);
    const journal = dependencies.journalOf(job.job);
    const isUnheard = missedChanges(job, claimed.before);
    const slice = { ...dependencies, ...clusters.value, changes, job, journal, isUnheard };
    return await runReplication(slice, standing);
  } finally {
    if (clusters.ok) {
      clusters.value.source.close();
      clusters.value.target.close();
    }
  }
};

/**
 * Whether part of this job was copied and no invocation has listened for changes since. An invocation that is waiting
 * for its successor still listens, but one that failed does not.
 */
const missedChanges = ({ job }: SessionCopyJob, before: ReplicationRecord | null): boolean => {
  if (before?.job !== job) return false;
  const { isResting, word, cursor } = before;
  return isResting ? word.phase === 'failed' && cursor.segments.length > 0 : true;
};

const reportConnectFailure = async (
  row: ReplicationRow,
  own: ReplicationRecord,
  why: { readonly error: string } | NothingToCopy,
): Promise<ReplicationReport> => {
  const phase = 'isFinal' in why ? 'ended' : 'failed';
  const word: ReplicationReport = {
    ...own.word,
    beat: own.word.beat + 1,
    phase,
    detail: why.error,
  };
  await row.report({ ...own, word, isResting: true });
  return word;
};

const initialRecord = (own: SessionCopyJob, before: ReplicationRecord | null): ReplicationRecord => {
  const { job, holder, to: members } = own;
  const same = before?.job === job ? before : null;
  const word: ReplicationReport = same?.word ?? {
    job,
    beat: before?.word.beat ?? 0,
    phase: 'copying',
    passes: 0,
    lagMs: null,
    moved: 0,
    expired: 0,
    unreachable: 0,
    conflicts: 0,
    detail: 'begins',
  };
  const beat = word.beat + 1;
  const cursor = same?.cursor ?? { segments: [], carried: [], owners: [] };
  const fresh = { ...word, beat, phase: 'copying', lagMs: null } as const;
  const back = earlierJobOf(own, before);
  const more = own.isRestoring === true ? { isRestoring: true as const } : {};
  return { job, holder, word: fresh, cursor, isResting: false, members, back, ...more };
};

interface InvocationContext extends ReplicationDependencies, ConnectedClusters {
  readonly changes: ChangeQueue;
  readonly job: SessionCopyJob;
  readonly journal: ReplicationJournal;
  /** The job's previous invocation is gone, so changes between the two invocations were missed. */
  readonly isUnheard: boolean;
}

interface ReplicationComponents {
  readonly ledgers: readonly Ledger[];
  readonly partitions: PartitionTracker;
  readonly carrier: EntryCopier;
  readonly locks: KeyLocks;
  readonly recorder: JournalWriter;
  readonly sample: ReadBackSampler;
  readonly reporter: ReplicationReporter;
  readonly status: ReplicationProgress;
  readonly tally: CopyCounts;
  /**
   * Whether an entry that is missing on the source was logged out while no invocation was listening. `null` if no
   * change was missed.
   */
  readonly hasEnded: IsMissingByLogout | null;
}

const runReplication = async (slice: InvocationContext, standing: ReplicationRecord): Promise<ReplicationReport> => {
  const { clock } = slice;
  const components = createComponents(slice, standing);
  const { reporter } = components;
  const reporting = reporter.run();
  const read = await loadLedgers(slice, standing, components.ledgers);
  if (!read.ok) return await reporter.end('failed', `its journal cannot be read: ${read.error}`);
  const isOver = (): boolean => reporter.isOver();
  await Promise.all([reporting, runChangeLoop(slice, components, isOver), passes(slice, components, isOver)]);
  if (reporter.why() === 'lost') {
    // A successor has taken over the row. It waits `WRITE_LEASE_MS` before it reads the journal, which leaves time to
    // flush the last writes here.
    await components.recorder.flush();
    return reporter.word();
  }
  if (reporter.why() === 'time') return await reporter.end('rest', 'its time was over');
  const untilMs = clock.nowMs() + DRAIN_MS;
  while (clock.nowMs() < untilMs && slice.changes.waiting(readyWith(slice.source)).ready > 0) {
    if (!(await replicateChangesOnce(slice, components))) await clock.sleep(PAUSE_MS.changes);
  }
  return await reporter.end('ended', slice.origin ?? 'replication ended on request');
};

/**
 * Returns the test for whether an entry that is missing on the source was logged out, or `null` if no logout can have
 * been missed. A member that has owned a partition throughout cannot have lost its entries, so there a missing entry
 * means a logout.
 */
const logoutCheckOf = (
  { source, isUnheard }: InvocationContext,
  { back, cursor }: ReplicationRecord,
): IsMissingByLogout | null => {
  if (back?.isWhole === true) return () => true;
  if (!isUnheard) return null;
  return (map, partition) => cursor.owners[map]?.[partition] === source.ownerOf(partition);
};

const loadLedgers = async (
  { journal, journalOf }: InvocationContext,
  { back, cursor }: ReplicationRecord,
  ledgers: readonly Ledger[],
): Promise<Fallible<null>> => {
  const recalled = back === null ? null : await loadEarlierLedgers(journalOf(back.job), back, ledgers);
  return recalled?.ok === false ? recalled : await readJournal(journal, cursor.segments, ledgers);
};

const createComponents = (slice: InvocationContext, standing: ReplicationRecord): ReplicationComponents => {
  const { clock, job, journal, random, source, target } = slice;
  const ledgers = job.maps.map(() => createLedger());
  const tally = { ...standing.word };
  const status = initialProgress(standing.word, slice.origin ?? '');
  const recorder = createJournalWriter(journal, job.holder, standing.cursor.segments);
  const repassMs = (): number =>
    Math.max(REREAD_INTERVAL_MS.min, Math.min(REREAD_INTERVAL_MS.max, status.idleMinMs / 4));
  const partitions = createPartitionTracker(source, job.maps.length, {
    before: standing.cursor,
    repassMs,
    nowMs: clock.nowMs(),
  });
  const locks = createKeyLocks();
  const sample = createReadBackSampler(target, ledgers, locks, random);
  const reporter = createReplicationReporter({
    ...slice,
    recorder,
    partitions,
    tally,
    status,
    standing,
  });
  const carrier = createEntryCopier({
    target,
    ledgers,
    note: recorder.note,
    journaled: recorder.flush,
    tally,
    nowMs: () => clock.nowMs(),
    leastTtlMs: job.leastTtlMs,
    mayWrite: reporter.mayWrite,
    // This flag lets the copier replace entries that the target loaded from a MapStore. It is never set for a restore,
    // because a snapshot is older than what the MapStore holds.
    isTargetUnused: () => status.passes === 0 && job.undoes === null && job.isRestoring !== true,
    isFailback: job.undoes !== null,
  });
  const hasEnded = logoutCheckOf(slice, standing);
  return {
    ledgers,
    partitions,
    carrier,
    locks,
    recorder,
    sample,
    reporter,
    status,
    tally,
    hasEnded,
  };
};

const replicateChangesOnce = async (slice: InvocationContext, components: ReplicationComponents): Promise<boolean> =>
  (await components.reporter.mayWrite()) &&
  (await replicateReadyChanges({ ...slice, carrier: components.carrier, locks: components.locks }));

const runChangeLoop = async (
  slice: InvocationContext,
  components: ReplicationComponents,
  isOver: () => boolean,
): Promise<void> => {
  while (!isOver()) {
    if (!(await replicateChangesOnce(slice, components))) await slice.clock.sleep(PAUSE_MS.changes);
  }
};

const passes = async (
  slice: InvocationContext,
  components: ReplicationComponents,
  isOver: () => boolean,
): Promise<void> => {
  const { clock, job, source } = slice;
  const { partitions, status, sample } = components;
  const passContext: PassContext = {
    source,
    carrier: components.carrier,
    locks: components.locks,
    rate: createRateLimiter(job.entriesPerS, clock),
    mayWrite: components.reporter.mayWrite,
    saw: (map, key, { maxIdleMs }) => {
      if (maxIdleMs > 0) status.idleMinMs = Math.min(status.idleMinMs, maxIdleMs);
      sample.saw(map, key);
    },
    carried: (part, from, entries) => partitions.carried(part, from, entries, clock.nowMs()),
    failed: (part, error) => {
      partitions.failed(part, clock.nowMs());
      status.lastError = error;
    },
  };
  let passedAtMs = clock.nowMs();
  let { hasEnded } = components;
  while (!isOver()) {
    const { urgent, old } = partitions.work(clock.nowMs());
    await runPass(passContext, urgent.length > 0 ? urgent : old.slice(0, REREAD_BATCH_SIZE));
    if (hasEnded !== null && (await replicateMissedLogouts({ ...slice, ...components, hasEnded }))) hasEnded = null;
    if (isOver()) return;
    // Entries that the target loaded from a MapStore, and that the source lacks, are evicted only after the first pass.
    // Later they cannot be told from new logins. An incomplete sweep is therefore not repeated, but counted as a
    // conflict, which marks the copy as unverified.
    if (status.passes === 0 && !(await evictLoadedLeftovers({ ...slice, ...components })))
      components.tally.conflicts += 1;
    if (urgent.length > 0) {
      status.readBack = await sample.readBack(clock.nowMs(), status.readBack);
      status.maps = await mapsIfNothingFound(source, components.tally);
    }
    if (isOver()) return;
    const isTimeToRetry = partitions.unreachable().partitions > 0 && clock.nowMs() - passedAtMs >= UNREADABLE_PASS_MS;
    if (urgent.length > 0 || isTimeToRetry || !status.isFirstOver) {
      status.passes += 1;
      passedAtMs = clock.nowMs();
    }
    if (!status.isFirstOver) {
      status.isFirstOver = true;
      components.reporter.reportNow();
    }
    await clock.sleep(PAUSE_MS.passes);
  }
};
