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
import { type Changes, createChanges } from './changes.ts';
import { claim, HELD_MS } from './claim.ts';
import { type Carrier, createCarrier, type Tally } from './copy-entry.ts';
import { follow, readyWith } from './follow-changes.ts';
import { type CourierJob, freshStatus, type Status } from './job.ts';
import { createKeyLocks, type KeyLocks } from './key-locks.ts';
import { createLedger, type Ledger } from './ledger.ts';
import { carryMissedLogOuts, evictLoadedLeftovers, type WasEnded } from './missed-logouts.ts';
import { mapsIfNothingFound } from './nothing-found.ts';
import { createPartitions, type Partitions } from './partitions.ts';
import { type Passing, pass } from './pass.ts';
import type { Change, CourierRow, Journal, Source, Standing, Target } from './ports.ts';
import { createRate } from './rate.ts';
import { createRecorder, type Recorder, readJournal } from './recorder.ts';
import { type CourierReporter, createCourierReporter } from './reporter.ts';
import { earlierJobOf, recallLedgers } from './rollback.ts';
import { createSample, type Sample } from './sample.ts';

export interface CourierParts {
  readonly clock: Clock;
  readonly row: CourierRow;
  /** Each job has its own journal. */
  readonly journalOf: (job: number) => Journal;
  /** Resolves when every responsive member is connected and reports its changes. Never rejects. */
  readonly connect: (hear: (change: Change) => void) => Promise<Fallible<Ends> | Nothing>;
  readonly random: () => number;
}

export interface Ends {
  readonly source: Source;
  readonly target: Target;
  /** Describes for operators where the entries come from, if not from the other group. */
  readonly origin?: string;
}

/** There is nothing to copy, and a retry would find nothing either. */
export interface Nothing {
  readonly ok: false;
  readonly error: string;
  readonly isFinal: true;
}

/** The time allowed for pending changes after the job is asked to end. */
const DRAIN_MS = 10_000;
const PAUSE_MS = { changes: 20, passes: 200 };
/**
 * The interval between reads of a partition. It is longer than most failovers take, unless the shortest idle time
 * requires less.
 */
const REPASS_MS = { min: 20_000, max: 300_000 };
/** Partitions without a responsive owner are retried continuously. After this long, the retries count as a pass. */
const UNREADABLE_PASS_MS = 15_000;
/** How many old partitions are read again in one batch, so that urgent partitions do not wait for all of them. */
const OLD_PARTS = 32;

/** The invocation's last report, or the reason why it copied nothing. */
export type Carried = ReplicationReport | { readonly stoodBack: string };

/** Never rejects. */
export const carry = async (parts: CourierParts, job: CourierJob): Promise<Carried> => {
  const changes = createChanges();
  const ends = await parts.connect((change) => changes.hear(change, parts.clock.nowMs()));
  try {
    const own = (before: Standing | null): Standing => ownStanding(job, before);
    const claimed = await claim({ ...parts, job: job.job, own });
    if (!claimed.claimed) return { stoodBack: claimed.why };
    const standing = own(claimed.before);
    if (!ends.ok) return await giveUp(parts.row, standing, ends);
    // The previous holder stops writing within this time.
    if (claimed.before !== null) await parts.clock.sleep(HELD_MS);
    const journal = parts.journalOf(job.job);
    const isUnheard = missedChanges(job, claimed.before);
    const slice = { ...parts, ...ends.value, changes, job, journal, isUnheard };
    return await carryOn(slice, standing);
  } finally {
    if (ends.ok) {
      ends.value.source.close();
      ends.value.target.close();
    }
  }
};

/**
 * Whether part of this job was copied and no invocation has listened for changes since. An invocation that is waiting
 * for its successor still listens, but one that failed does not.
 */
const missedChanges = ({ job }: CourierJob, before: Standing | null): boolean => {
  if (before?.job !== job) return false;
  const { isResting, word, cursor } = before;
  return isResting ? word.phase === 'failed' && cursor.segments.length > 0 : true;
};

const giveUp = async (
  row: CourierRow,
  own: Standing,
  why: { readonly error: string } | Nothing,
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

const ownStanding = (own: CourierJob, before: Standing | null): Standing => {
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

interface Slice extends CourierParts, Ends {
  readonly changes: Changes;
  readonly job: CourierJob;
  readonly journal: Journal;
  /** The job's previous invocation is gone, so changes between the two invocations were missed. */
  readonly isUnheard: boolean;
}

interface Work {
  readonly ledgers: readonly Ledger[];
  readonly partitions: Partitions;
  readonly carrier: Carrier;
  readonly locks: KeyLocks;
  readonly recorder: Recorder;
  readonly sample: Sample;
  readonly reporter: CourierReporter;
  readonly status: Status;
  readonly tally: Tally;
  /**
   * Whether an entry that is missing on the source was logged out while no invocation was listening. `null` if no
   * change was missed.
   */
  readonly hasEnded: WasEnded | null;
}

const carryOn = async (slice: Slice, standing: Standing): Promise<ReplicationReport> => {
  const { clock } = slice;
  const work = workOf(slice, standing);
  const { reporter } = work;
  const telling = reporter.run();
  const read = await remember(slice, standing, work.ledgers);
  if (!read.ok) return await reporter.end('failed', `its journal cannot be read: ${read.error}`);
  const isOver = (): boolean => reporter.isOver();
  await Promise.all([telling, follows(slice, work, isOver), passes(slice, work, isOver)]);
  if (reporter.why() === 'lost') {
    // The successor waits `WRITE_LEASE_MS` before it reads the journal, so work in progress is journaled by then.
    await work.recorder.flush();
    return reporter.word();
  }
  if (reporter.why() === 'time') return await reporter.end('rest', 'its time was over');
  const untilMs = clock.nowMs() + DRAIN_MS;
  while (clock.nowMs() < untilMs && slice.changes.waiting(readyWith(slice.source)).ready > 0) {
    if (!(await followOnce(slice, work))) await clock.sleep(PAUSE_MS.changes);
  }
  return await reporter.end('ended', slice.origin ?? 'replication ended on request');
};

/** A member that has owned a partition throughout cannot have lost its entries, so a missing entry means a logout. */
const hasEndedOf = ({ source, isUnheard }: Slice, { back, cursor }: Standing): WasEnded | null => {
  if (back?.isWhole === true) return () => true;
  if (!isUnheard) return null;
  return (map, partition) => cursor.owners[map]?.[partition] === source.ownerOf(partition);
};

const remember = async (
  { journal, journalOf }: Slice,
  { back, cursor }: Standing,
  ledgers: readonly Ledger[],
): Promise<Fallible<null>> => {
  const recalled = back === null ? null : await recallLedgers(journalOf(back.job), back, ledgers);
  return recalled?.ok === false ? recalled : await readJournal(journal, cursor.segments, ledgers);
};

const workOf = (slice: Slice, standing: Standing): Work => {
  const { clock, job, journal, random, source, target } = slice;
  const ledgers = job.maps.map(() => createLedger());
  const tally = { ...standing.word };
  const status = freshStatus(standing.word, slice.origin ?? '');
  const recorder = createRecorder(journal, job.holder, standing.cursor.segments);
  const repassMs = (): number => Math.max(REPASS_MS.min, Math.min(REPASS_MS.max, status.idleMinMs / 4));
  const partitions = createPartitions(source, job.maps.length, {
    before: standing.cursor,
    repassMs,
    nowMs: clock.nowMs(),
  });
  const locks = createKeyLocks();
  const sample = createSample(target, ledgers, locks, random);
  const reporter = createCourierReporter({
    ...slice,
    recorder,
    partitions,
    tally,
    status,
    standing,
  });
  const carrier = createCarrier({
    target,
    ledgers,
    note: recorder.note,
    journaled: recorder.flush,
    tally,
    nowMs: () => clock.nowMs(),
    leastTtlMs: job.leastTtlMs,
    mayWrite: reporter.mayWrite,
    // A snapshot is older than what a MapStore holds, so it never replaces a loaded entry.
    isTargetUnused: () => status.passes === 0 && job.undoes === null && job.isRestoring !== true,
    isFailback: job.undoes !== null,
  });
  const hasEnded = hasEndedOf(slice, standing);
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

const followOnce = async (slice: Slice, work: Work): Promise<boolean> =>
  (await work.reporter.mayWrite()) && (await follow({ ...slice, carrier: work.carrier, locks: work.locks }));

const follows = async (slice: Slice, work: Work, isOver: () => boolean): Promise<void> => {
  while (!isOver()) {
    if (!(await followOnce(slice, work))) await slice.clock.sleep(PAUSE_MS.changes);
  }
};

const passes = async (slice: Slice, work: Work, isOver: () => boolean): Promise<void> => {
  const { clock, job, source } = slice;
  const { partitions, status, sample } = work;
  const passing: Passing = {
    source,
    carrier: work.carrier,
    locks: work.locks,
    rate: createRate(job.entriesPerS, clock),
    mayWrite: work.reporter.mayWrite,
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
  let { hasEnded } = work;
  while (!isOver()) {
    const { urgent, old } = partitions.work(clock.nowMs());
    await pass(passing, urgent.length > 0 ? urgent : old.slice(0, OLD_PARTS));
    if (hasEnded !== null && (await carryMissedLogOuts({ ...slice, ...work, hasEnded }))) hasEnded = null;
    if (isOver()) return;
    // Later, a leftover cannot be distinguished from a new login. An incomplete sweep is therefore not repeated, and
    // leaves the copy unverified.
    if (status.passes === 0 && !(await evictLoadedLeftovers({ ...slice, ...work }))) work.tally.conflicts += 1;
    if (urgent.length > 0) {
      status.readBack = await sample.readBack(clock.nowMs(), status.readBack);
      status.maps = await mapsIfNothingFound(source, work.tally);
    }
    if (isOver()) return;
    const isTimeToRetry = partitions.unreachable().partitions > 0 && clock.nowMs() - passedAtMs >= UNREADABLE_PASS_MS;
    if (urgent.length > 0 || isTimeToRetry || !status.isFirstOver) {
      status.passes += 1;
      passedAtMs = clock.nowMs();
    }
    if (!status.isFirstOver) {
      status.isFirstOver = true;
      work.reporter.reportNow();
    }
    await clock.sleep(PAUSE_MS.passes);
  }
};
