/**
 * The rules by which one entry is carried. They follow from four promises:
 *
 * - what was changed on the new side is never overwritten: every write is conditional on what we wrote before;
 * - a user who logged out on the new side stays logged out: an entry that we wrote and that is missing there is not written again;
 * - a user who logged out on the old side is logged out on the new one; only an event counts as a log-out, because a missing
 *   key may belong to a lost partition;
 * - every other entry of the old side reaches the new one, and expires at the same time.
 *
 * A MapStore that both sides share puts entries into the new side that nobody there wrote. They may be outdated, and have no
 * expiry. Such an entry still has version 0, and is treated like a missing one: see `isLoaded`.
 *
 * Each key is worked on by one task at a time: see `key-locks.ts`.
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
  /** One for each map. */
  readonly ledgers: readonly Ledger[];
  /** Told of every change of a ledger. */
  readonly note: (map: number, key: Digest, written: Written) => void;
  /** Resolves when everything noted so far is in the journal. */
  readonly journaled: () => Promise<Fallible<unknown>>;
  readonly tally: Tally;
  readonly nowMs: () => number;
  /** An entry that ends sooner is not carried. */
  readonly leastTtlMs: number;
  /** Called right before each write. `true`: the row is certainly ours. `false`: another courier has it, for good. */
  readonly mayWrite: () => Promise<boolean>;
  /** This is the first pass from a live cluster to a new one, so an entry that is found there does not come from a user. */
  readonly isTargetUnused: () => boolean;
  /** The job copies back after an abort, so the target has real entries of its own. */
  readonly isFailback: boolean;
}

/** An error: it is not known whether the entry was written. The write may be tried again. */
type Done = Fallible<null>;

export interface Carrier {
  /** @param isNew a user put it there just now: it may replace an entry that was removed before. */
  readonly put: (map: number, key: Bytes, entry: Entry, isNew: boolean) => Promise<Done>;
  /** For an entry that was removed on the old side. */
  readonly remove: (map: number, key: Bytes) => Promise<Done>;
  /** The new side was seen to load entries of this map by itself. */
  readonly loadsEntries: (map: number) => boolean;
}

const DONE: Done = { ok: true, value: null };
const NOT_OURS: Done = { ok: false, error: 'another courier has taken over' };
const NOTHING: Digest = { high: 0, low: 0 };
/** Covers clock differences and the time of a write: an entry that expired must not look like a log-out. */
export const ENDED_MARGIN_MS = 2_000;
/** Each write restarts an entry's idle time. It is written again when this part (1/4) of the idle time has passed. */
const IDLE_PART = 4;
/** Expiry times closer than this are equal: members tell them in ms, the ledger keeps them in s. */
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
  /** The maps in which the first pass found entries that we had not written. */
  readonly loading: Set<number>;
}

/** An entry of the old side, with the digest of its value. */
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
    // The intent is journaled before the first write, so that after a crash the next courier recognizes the entry as ours.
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

/** @param mayBeAbsent `false`: the entry was there a moment ago, so its absence is a logout */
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

/** The new side loaded the entry by itself, and nobody has updated it since. */
const isLoaded = (work: Work, { map }: Locked, found: Stored): boolean => {
  if (work.isTargetUnused()) work.loading.add(map);
  return work.loading.has(map) && found.version === 0;
};

const replace = async (work: Work, locked: Locked, copy: Copy): Promise<Done> => {
  const { before } = locked;
  const version = await writeIf(work, locked, copy, (found) =>
    // An entry that is missing before its time was ended by a logout.
    found === null ? locked.endedThere() : before !== null && isOurWrite(found, before),
  );
  if (!version.ok) return version;
  return version.value === null ? conflict(work, locked) : locked.settle('written', copy, version.value);
};

/**
 * Writes the copy if the condition holds. An entry that has the copy's bytes is always accepted, and is written again if it
 * must expire, because an entry that was loaded has lost its expiry.
 *
 * @returns the entry's version on the new side; `null`: the entry there is not ours, and stays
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
  // The write may have happened although its answer was lost.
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

/** One key, while its task holds the courier's own lock on it. */
interface Locked {
  readonly map: number;
  readonly key: Bytes;
  readonly before: Written | null;
  /** The entry has expired on the new side, as far as we know. */
  readonly endedThere: () => boolean;
  readonly isUpToDate: (copy: Copy) => boolean;
  /** Records the entry's fate. @param version the entry's version on the new side */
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

/** On the old side the entry expires noticeably later than the copy that we wrote. */
const isStretched = ({ maxIdleMs, endsInMs }: Entry, endsThereMs: number): boolean => {
  const slackMs = Math.max(MOVED_END_MS, maxIdleMs / IDLE_PART);
  return endsThereMs !== Infinity && endsInMs > endsThereMs + slackMs;
};
