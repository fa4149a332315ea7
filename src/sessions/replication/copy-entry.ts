/**
 * The rules for copying one entry. They follow from four guarantees:
 *
 * - A change made on the target is never overwritten: every write is conditional on what replication wrote before.
 * - A user who logged out on the target stays logged out: a copied entry that is missing there is not written again.
 * - A user who logged out on the source is logged out on the target. Only an event counts as a logout, because a
 * missing key may belong to a lost partition.
 * - Every other entry of the source reaches the target, and expires at the same time.
 *
 * A MapStore that both clusters share loads entries into the target that no user wrote there. They may be outdated, and
 * have no expiry. Such an entry still has version 0, and is treated as missing: see `isLoaded`.
 *
 * Only one task works on a key at a time: see `key-locks.ts`.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { type Digest, digestOf, isSame } from './digest.ts';
import { endsThereInMs } from './expiry.ts';
import { type Fate, isOurWrite, type Ledger, type Written } from './ledger.ts';
import type { Bytes, Condition, Entry, Stored, Target } from './ports.ts';

export interface Tally {
  moved: number;
  expired: number;
  conflicts: number;
}

export interface Carrying {
  readonly target: Target;
  /** One ledger per map. */
  readonly ledgers: readonly Ledger[];
  /** Called for every change to a ledger. */
  readonly note: (map: number, key: Digest, written: Written) => void;
  /** Resolves when everything noted so far is in the journal. */
  readonly journaled: () => Promise<Fallible<unknown>>;
  readonly tally: Tally;
  readonly nowMs: () => number;
  /** An entry that expires sooner than this is not copied. */
  readonly leastTtlMs: number;
  /**
   * Called just before each write. `true`: this invocation still holds the row. `false`: it has lost the row
   * permanently.
   */
  readonly mayWrite: () => Promise<boolean>;
  /**
   * True during the first pass from a live cluster to a new one, when an entry found on the target cannot come from a
   * user.
   */
  readonly isTargetUnused: () => boolean;
  /** The job copies back after an abort, so the target has real entries of its own. */
  readonly isFailback: boolean;
}

/** After an error it is unknown whether the entry was written. The write may be retried. */
type Done = Fallible<null>;

export interface Carrier {
  /** @param isNew a user has just put the entry on the source, so it may replace an entry that was removed earlier */
  readonly put: (map: number, key: Bytes, entry: Entry, isNew: boolean) => Promise<Done>;
  /** Replicates the removal of an entry from the source. */
  readonly remove: (map: number, key: Bytes) => Promise<Done>;
  /** Whether the target has been seen to load entries of this map from a MapStore. */
  readonly loadsEntries: (map: number) => boolean;
}

const DONE: Done = { ok: true, value: null };
const NOT_OURS: Done = { ok: false, error: 'another courier has taken over' };
const NOTHING: Digest = { high: 0, low: 0 };
/** Covers clock skew and write latency, so that an expired entry is not mistaken for a logout. */
export const ENDED_MARGIN_MS = 2_000;
/**
 * Each write restarts an entry's idle time. The entry is rewritten when this fraction (1/4) of the idle time has
 * passed.
 */
const IDLE_PART = 4;
/** Expiry times closer than this count as equal: members report milliseconds, and the ledger stores seconds. */
const MOVED_END_MS = 2_000;

export const createCarrier = (carrying: Carrying): Carrier => {
  const work: Work = { ...carrying, loading: new Set() };
  return {
    put: async (map, key, entry, isNew) => await put(work, lockedEntry(work, map, key), entry, isNew),
    remove: async (map, key) => await remove(work, lockedEntry(work, map, key)),
    loadsEntries: (map) => work.loading.has(map),
  };
};

interface Work extends Carrying {
  /** The maps in which the first pass found entries that replication had not written. */
  readonly loading: Set<number>;
}

/** A source entry, with the digest of its value. */
interface Copy {
  readonly entry: Entry;
  readonly value: Digest;
}

const put = async (work: Work, locked: Locked, entry: Entry, isNew: boolean): Promise<Done> => {
  const fate = locked.before?.fate ?? 'unknown';
  if (fate === 'theirs' || (fate === 'gone' && !isNew)) return DONE;
  if (entry.endsInMs < work.leastTtlMs) {
    if (fate !== 'unknown') return DONE;
    work.tally.expired += 1;
    return locked.settle('ending');
  }
  const copy = { entry, value: digestOf(entry.value) };
  if (locked.isUpToDate(copy)) return DONE;
  if (fate !== 'written') {
    // The intent is journaled before the first write, so that after a crash the successor recognizes the entry as a
    // copy.
    if (fate !== 'unsure') locked.settle('unsure', copy);
    const kept = await work.journaled();
    if (!kept.ok) return kept;
  }
  if (!(await work.mayWrite())) return NOT_OURS;
  if (fate === 'written') return await replace(work, locked, copy);
  // `putIfAbsent` is four times cheaper, but loads from a MapStore. Only a first pass can tell a loaded entry from a user's.
  return isNew || work.isFailback ? await insertLocked(work, locked, copy, true) : await insert(work, locked, copy);
};

const insert = async (work: Work, locked: Locked, copy: Copy): Promise<Done> => {
  const there = await work.target.putIfAbsent(locked.map, locked.key, copy.entry);
  if (!there.ok) {
    locked.settle('unsure', copy);
    return { ok: false, error: there.error };
  }
  return there.value === null ? inserted(work, locked, copy, 0) : await insertLocked(work, locked, copy, false);
};

/** @param mayBeAbsent `false` if the entry existed a moment ago, so that its absence means a logout */
const insertLocked = async (work: Work, locked: Locked, copy: Copy, mayBeAbsent: boolean): Promise<Done> => {
  const { before } = locked;
  const version = await writeIf(work, locked, copy, (found) =>
    found === null
      ? mayBeAbsent
      : (before?.fate === 'unsure' && isOurWrite(found, before)) || isLoaded(work, locked, found),
  );
  if (!version.ok) return version;
  return version.value === null ? conflict(work, locked) : inserted(work, locked, copy, version.value);
};

const inserted = ({ tally }: Work, locked: Locked, copy: Copy, version: number): Done => {
  const fate = locked.before?.fate;
  if (fate === 'ending') tally.expired -= 1;
  if (fate !== 'gone') tally.moved += 1;
  return locked.settle('written', copy, version);
};

/** Whether the target loaded the entry from a MapStore, and nobody has updated it since. */
const isLoaded = (work: Work, { map }: Locked, found: Stored): boolean => {
  if (work.isTargetUnused()) work.loading.add(map);
  return work.loading.has(map) && found.version === 0;
};

const replace = async (work: Work, locked: Locked, copy: Copy): Promise<Done> => {
  const { before } = locked;
  const version = await writeIf(work, locked, copy, (found) =>
    // An entry that is missing before its expiry time was removed by a logout.
    found === null ? locked.endedThere() : before !== null && isOurWrite(found, before),
  );
  if (!version.ok) return version;
  return version.value === null ? conflict(work, locked) : locked.settle('written', copy, version.value);
};

/**
 * Writes the copy if the condition holds. An entry that already has the copy's bytes is always accepted. It is
 * rewritten if it must expire, because an entry loaded from a MapStore has lost its expiry.
 *
 * @returns the entry's version on the target, or `null` if the entry there is not a copy and is left unchanged
 */
const writeIf = async (
  { target }: Work,
  { map, key }: Locked,
  { entry }: Copy,
  condition: Condition,
): Promise<Fallible<number | null>> => {
  const expires = Number.isFinite(endsThereInMs(entry));
  const decided: { version: number | null } = { version: null };
  const attempt = await target.putIf(map, key, entry, (found) => {
    const isEqual = found?.value.equals(entry.value) === true;
    if (!condition(found) && !isEqual) return false;
    const isWritten = !isEqual || expires;
    decided.version = (found?.version ?? -1) + (isWritten ? 1 : 0);
    return isWritten;
  });
  if (attempt.ok) return { ok: true, value: decided.version };
  // The write may have succeeded although its response was lost.
  const there = decided.version === null ? null : await target.get(map, key);
  const found = there?.ok === true ? there.value : null;
  const isDone = target.keepsBytes(map)
    ? found?.value.equals(entry.value) === true
    : found?.version === decided.version;
  return isDone ? { ok: true, value: decided.version } : { ok: false, error: attempt.error };
};

const remove = async (work: Work, locked: Locked): Promise<Done> => {
  const { map, key, before } = locked;
  if (before?.fate === 'theirs') return DONE;
  const isCopied = before?.fate === 'written' || before?.fate === 'unsure';
  if (!isCopied && !work.isTargetUnused() && !work.loading.has(map)) return locked.settle('gone');
  if (!(await work.mayWrite())) return NOT_OURS;
  const attempt = await work.target.removeIf(map, key, (found) => {
    if (found === null) return false;
    if (isCopied && isOurWrite(found, before)) return true;
    return before?.fate !== 'written' && isLoaded(work, locked, found);
  });
  if (!attempt.ok) return { ok: false, error: attempt.error };
  const { isDone, found } = attempt.value;
  return isDone || found === null ? locked.settle('gone') : conflict(work, locked);
};

const conflict = ({ tally }: Work, locked: Locked): Done => {
  tally.conflicts += 1;
  return locked.settle('theirs');
};

/** One key, while a task holds the in-process lock on it. */
interface Locked {
  readonly map: number;
  readonly key: Bytes;
  readonly before: Written | null;
  /** Whether the entry has expired on the target, according to the ledger. */
  readonly endedThere: () => boolean;
  readonly isUpToDate: (copy: Copy) => boolean;
  /**
   * Records the entry's outcome in the ledger.
   * @param version the entry's version on the target
   */
  readonly settle: (fate: Fate, copy?: Copy, version?: number) => Done;
}

const lockedEntry = ({ ledgers, note, nowMs, target }: Work, map: number, key: Bytes): Locked => {
  const id = digestOf(key);
  const ledger = ledgers[map];
  const before = ledger?.get(id) ?? null;
  const endsAtMs = before === null || before.endsAtS === 0 ? Infinity : before.endsAtS * 1_000;
  return {
    map,
    key,
    before,
    endedThere: () => nowMs() > endsAtMs - ENDED_MARGIN_MS,
    isUpToDate: ({ entry, value }) =>
      before?.fate === 'written' && isSame(before.value, value) && !isStretched(entry, endsAtMs - nowMs()),
    settle: (fate, copy, version = 0) => {
      const endMs = copy === undefined ? Infinity : nowMs() + endsThereInMs(copy.entry);
      const endsAtS = Number.isFinite(endMs) ? Math.floor(endMs / 1_000) : 0;
      const plain = { fate, value: copy?.value ?? NOTHING, endsAtS };
      const needsVersion = copy !== undefined && !target.keepsBytes(map);
      const written = needsVersion ? { ...plain, version } : plain;
      ledger?.set(id, written);
      note(map, id, written);
      return DONE;
    },
  };
};

/** Whether the entry expires noticeably later on the source than its copy does on the target. */
const isStretched = ({ maxIdleMs, endsInMs }: Entry, endsThereMs: number): boolean => {
  const slackMs = Math.max(MOVED_END_MS, maxIdleMs / IDLE_PART);
  return endsThereMs !== Infinity && endsInMs > endsThereMs + slackMs;
};
