/**
 * One invocation of the replication function, which copies a fleet's sessions from one group to the other. It claims
 * the row, listens for changes, copies everything once, and keeps the target in sync. It ends on request, or when its
 * time is up and a successor has taken over.
 *
 * Order: listen for changes -> claim the row -> read the predecessor's note and the journal -> passes, changes and
 * reports, in parallel -> end or hand over. A restore has no changes to listen for, and opens its snapshot after the
 * claim.
 */

import type { Clock } from '../../controller/ports.ts';
import type { ReplicationReport } from '../../core/model/observed/failover.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { type ByteBudget, createByteBudget } from './byte-budget.ts';
import { type ChangeQueue, createChangeQueue } from './changes.ts';
import { claim, WRITE_LEASE_MS } from './claim.ts';
import { type CopyCounts, createEntryCopier, type EntryCopier } from './copy-entry.ts';
import { readyWith, replicateReadyChanges } from './follow-changes.ts';
import {
  awaitHandoverNote,
  drainForSuccessor,
  inheritPartitions,
  type PartitionReaders,
  readersOf,
  writeHandoverNote,
} from './handover.ts';
import { initialProgress, type ReplicationProgress, type SessionCopyJob } from './job.ts';
import { createKeyLocks, type KeyLocks } from './key-locks.ts';
import { createLedger, type Ledger } from './ledger.ts';
import type { IsMissingByLogout } from './missed-logouts.ts';
import { createPartitionTracker, type MapPartition, type PartitionTracker } from './partitions.ts';
import { rereadIntervalMs, runPasses } from './passes.ts';
import type {
  ReplicationJournal,
  ReplicationRecord,
  ReplicationRow,
  SessionSource,
  SessionTarget,
  SnapshotCheck,
  SourceEvent,
} from './ports.ts';
import { createJournalWriter, type JournalWriter, readJournal } from './recorder.ts';
import { createReplicationReporter, type ReplicationReporter } from './reporter.ts';
import { reportWhileChecking } from './restore-check.ts';
import { earlierJobOf, loadEarlierLedgers } from './rollback.ts';
import { createReadBackSampler, type ReadBackSampler } from './sample.ts';
import { listMaps } from './source-maps.ts';

export interface ReplicationDependencies {
  readonly clock: Clock;
  readonly row: ReplicationRow;
  /** Each job has its own journal. */
  readonly journalOf: (job: number) => ReplicationJournal;
  /**
   * Resolves when every responsive member is connected and reports its changes. Never rejects.
   * @param check given to a job that restores a snapshot
   */
  readonly connect: (hear: (change: SourceEvent) => void, check?: SnapshotCheck) => Promise<Connection>;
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

type Connection = Fallible<ConnectedClusters> | NothingToCopy;

/** The time allowed for pending changes after the job is asked to end. */
const DRAIN_MS = 10_000;
const CHANGES_PAUSE_MS = 20;

/** The invocation's last report, or the reason why it copied nothing. */
export type ReplicationOutcome = ReplicationReport | { readonly stoodBack: string };

/** Never rejects. */
export const replicateSessions = async (
  dependencies: ReplicationDependencies,
  job: SessionCopyJob,
): Promise<ReplicationOutcome> => {
  const { clock, connect, row } = dependencies;
  const changes = createChangeQueue();
  const hear = (change: SourceEvent): void => changes.hear(change, clock.nowMs());
  let clusters = job.isRestoring === true ? null : await connect(hear);
  try {
    let readers = clusters?.ok === true ? readersOf(clusters.value.source) : null;
    const own = (before: ReplicationRecord | null): ReplicationRecord => initialRecord(job, before);
    const claimed = await claim({ ...dependencies, job: job.job, own });
    if (!claimed.claimed) return { stoodBack: claimed.why };
    let standing = own(claimed.before);
    if (clusters === null) {
      const checked = await reportWhileChecking(dependencies, standing, async (check) => await connect(hear, check));
      ({ result: clusters, standing } = checked);
      if (checked.stopReason === 'lost') return standing.word;
      if (checked.stopReason === 'end') return await reportConnectFailure(row, standing, ENDED_IN_CHECK);
    }
    if (!clusters.ok) return await reportConnectFailure(row, standing, clusters);
    readers ??= readersOf(clusters.value.source);
    // Waits until the previous holder of the row has stopped writing, which takes at most `WRITE_LEASE_MS`.
    if (claimed.before !== null) await clock.sleep(WRITE_LEASE_MS);
    const journal = dependencies.journalOf(job.job);
    const predecessor = claimed.before?.job === job.job ? claimed.before : null;
    const slice = { ...dependencies, ...clusters.value, changes, job, journal, predecessor, readers };
    return await runReplication(slice, standing);
  } finally {
    if (clusters?.ok === true) {
      clusters.value.source.close();
      clusters.value.target.close();
    }
  }
};

const ENDED_IN_CHECK: NothingToCopy = {
  ok: false,
  error: 'it was ended while the snapshot was checked',
  isFinal: true,
};

const reportConnectFailure = async (
  row: ReplicationRow,
  own: ReplicationRecord,
  why: { readonly error: string } | NothingToCopy,
): Promise<ReplicationReport> => {
  const phase = 'isFinal' in why ? 'ended' : 'failed';
  const { progress: _stale, ...last } = own.word;
  const word: ReplicationReport = {
    ...last,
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
  /** The record that the job's previous invocation left, or `null` if this is the first. */
  readonly predecessor: ReplicationRecord | null;
  /** The connections that were listening before the row was claimed. */
  readonly readers: PartitionReaders;
}

interface ReplicationComponents {
  readonly ledgers: readonly Ledger[];
  readonly partitions: PartitionTracker;
  readonly carrier: EntryCopier;
  readonly locks: KeyLocks;
  readonly changeBudget: ByteBudget;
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
  await resumeFromNote(slice, components);
  const read = await loadLedgers(slice, standing, components.ledgers);
  if (!read.ok) return await reporter.end('failed', `its journal cannot be read: ${read.error}`);
  const passing = runPasses({ ...slice, ...components });
  const [isDrained] = await Promise.all([runChangeLoop(slice, components), passing, reporting]);
  if (isDrained !== null) {
    await handOver(slice, components, isDrained);
    return reporter.word();
  }
  if (reporter.why() === 'lost') {
    // Another invocation has taken over the row. It waits `WRITE_LEASE_MS` before it reads the journal, which leaves
    // time to flush the last writes here.
    await components.recorder.flush();
    return reporter.word();
  }
  if (reporter.why() === 'time') return await reporter.end('rest', 'its time was over');
  const untilMs = clock.nowMs() + DRAIN_MS;
  while (clock.nowMs() < untilMs && slice.changes.waiting(readyWith(slice.source)).ready > 0) {
    if (!(await replicateChangesOnce(slice, components))) await clock.sleep(CHANGES_PAUSE_MS);
  }
  // The old group has no traffic any more, so this list shows what its retirement would destroy.
  components.status.maps = await listMaps(slice, components.tally);
  return await reporter.end('ended', slice.origin ?? 'replication ended on request');
};

const resumeFromNote = async (
  slice: InvocationContext,
  { partitions, status, tally }: ReplicationComponents,
): Promise<void> => {
  const note = await awaitHandoverNote(slice, slice.predecessor);
  if (note === null) return;
  inheritPartitions(partitions, note, { readers: slice.readers, nowMs: slice.clock.nowMs() });
  const { moved, expired, conflicts, readBack, idleMinMs, sessionIdleMs } = note;
  Object.assign(tally, { moved, expired, conflicts });
  Object.assign(status, { readBack, idleMinMs: idleMinMs ?? Infinity, sessionIdleMs: sessionIdleMs ?? Infinity });
};

const handOver = async (
  { clock, job, journal, changes }: InvocationContext,
  { partitions, recorder, sample, status, tally }: ReplicationComponents,
  isDrained: (part: MapPartition) => boolean,
): Promise<void> => {
  const flushed = await recorder.flush();
  // With an incomplete journal the successor would not recognize every copy, so it must read everything again.
  if (!flushed.ok) return;
  // The successor does not read these partitions, so their share of the first pass is read back here.
  const readBack = status.passes === 0 ? await sample.readBack(clock.nowMs(), status.readBack) : status.readBack;
  const { moved, expired, conflicts } = tally;
  // The successor reads a map again whose clear is not replicated yet, and then removes the entries that have ended.
  const synced = partitions.synced(clock.nowMs()).filter((part) => isDrained(part) && !changes.cleared.has(part.map));
  const idleTimes = { idleMinMs: finiteOrNull(status.idleMinMs), sessionIdleMs: finiteOrNull(status.sessionIdleMs) };
  await writeHandoverNote(journal, job.holder, { synced, moved, expired, conflicts, readBack, ...idleTimes });
};

const finiteOrNull = (ms: number): number | null => (Number.isFinite(ms) ? ms : null);

/**
 * Returns the test for whether an entry that is missing on the source was logged out, or `null` if no logout can have
 * been missed. A member that has owned a partition throughout cannot have lost its entries, so there a missing entry
 * means a logout.
 */
const logoutCheckOf = (
  { job, source, predecessor }: InvocationContext,
  { back, cursor }: ReplicationRecord,
): IsMissingByLogout | null => {
  if (back?.isWhole === true) return () => true;
  if (predecessor === null || job.isRestoring === true) return null;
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
  const status = initialProgress(standing, slice.origin ?? '');
  const recorder = createJournalWriter(journal, job.holder, standing.cursor.segments);
  const partitions = createPartitionTracker(source, job.maps.length, {
    before: standing.cursor,
    repassMs: () => (job.isRestoring === true ? Infinity : rereadIntervalMs(status)),
    expiryMs: () => (job.isRestoring === true ? Infinity : status.sessionIdleMs),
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
    loading: status.loading,
  });
  const hasEnded = logoutCheckOf(slice, standing);
  return {
    ledgers,
    partitions,
    carrier,
    locks,
    changeBudget: createByteBudget(),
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
  (await replicateReadyChanges({ ...slice, ...components, budget: components.changeBudget }));

/** @returns the result of `drainForSuccessor`, or `null` if the invocation stops for another reason than a handover */
const runChangeLoop = async (
  slice: InvocationContext,
  components: ReplicationComponents,
): Promise<((part: MapPartition) => boolean) | null> => {
  const { reporter } = components;
  const replicateChanges = async (): Promise<boolean> => await replicateChangesOnce(slice, components);
  while (!reporter.isOver()) {
    if (!(await replicateChanges())) await slice.clock.sleep(CHANGES_PAUSE_MS);
  }
  if (reporter.why() !== 'handover') return null;
  return await drainForSuccessor({ ...slice, mayWrite: reporter.mayWrite, replicateChanges });
};
