/**
 * Decides when an outage notifies and pages. It adds up the time in which users were affected during the last three
 * minutes, whatever form the outage takes. Once a cause is confirmed, each second counts in full. Until then, each
 * second is weighted by the share of the requests that fail.
 */

import type { Impact, Outage, Summary } from '../model/stored/history.ts';
import type { Policy } from '../policy.ts';

const WINDOW_MS = 180_000;
/**
 * The affected time is stored as one sum per interval of this length, which limits the size of the fleet's stored row.
 */
const SLICE_MS = 10_000;
/**
 * A notification is sent once the affected time in the window reaches this total. It stands for 5 % of the window (9
 * s), less an allowance for the delay of the probes.
 */
const NOTIFY_MS = 7_500;
/**
 * A page is sent once the affected time in the window reaches this total. An eviction ends an outage sooner than that.
 * If half of the requests fail, the total is reached within a minute.
 */
const PAGE_MS = 26_000;
/**
 * The most time that is counted for a failure before the tick that first sees it. The failure may have begun at any
 * point since the previous tick, which in a healthy fleet is about this long ago.
 */
const ONSET_MS = 2_500;
/** A failure starts a new outage if no failure or pause was seen for this long before it. */
export const GAP_MS = 60_000;
/**
 * An outage ends once no failure was seen for this long. A shorter break does not end it, because a failing member may
 * answer several probes in a row.
 */
const BREAK_MS = 10_000;
/** An outage is marked as recurring if failures return after a break of more than this length. */
const WAVE_MS = 5_000;

/**
 * For this long, failed probes alone do not show that requests fail: the probers' own packets may be lost, or a reply
 * may only be late.
 */
const DOUBT_MS = 4_000;

interface OutageSample {
  readonly nowMs: number;
  readonly sinceLastTickMs: number;
  readonly share: number;
  /** The share with the requests that wait for a member whose silence is too brief to count. */
  readonly pendingShare: number;
  /** A stall, and the share of the requests that it may fail beyond `share`. */
  readonly stall?: { readonly sinceMs: number; readonly furtherShare: number };
  /** The last tick could not evaluate the cluster, so the failure may have begun before it. */
  readonly wasUnseen: boolean;
  /**
   * Set when the current failures all began after the last tick, so the time since that tick cannot be assumed to have
   * been affected.
   */
  readonly isNewFault: boolean;
  /** Whether a cause of the outage is confirmed in this tick. `wasConfirmed` says the same of the previous tick. */
  readonly isConfirmed: boolean;
  readonly wasConfirmed: boolean;
}

/**
 * Updates the outage record with this tick's sample.
 *
 * @returns `undefined` once no failure has been seen for the whole three-minute window
 */
export const outageAfter = (
  { blindGapMs }: Policy,
  known: Outage | undefined,
  { stall, ...sample }: OutageSample,
): Outage | undefined => {
  const { nowMs, sinceLastTickMs, share, pendingShare, wasUnseen, isNewFault, isConfirmed, wasConfirmed } = sample;
  const breakMs = nowMs - (known?.seenAtMs ?? -Infinity);
  const weight = isConfirmed && wasConfirmed ? 1 : share;
  const wasFailing = breakMs <= sinceLastTickMs;
  const same = wasFailing || Math.min(breakMs, nowMs - (known?.pausedAtMs ?? -Infinity)) < GAP_MS ? known : undefined;
  const isRecurring = same?.isRecurring ?? (same !== undefined && !wasFailing && breakMs > WAVE_MS);
  if (share === 0 && !isConfirmed) {
    if (breakMs >= WINDOW_MS) return undefined;
    // A pause may be the start of the next wave, so the outage is not reported as over meanwhile.
    return pendingShare > 0 && same !== undefined
      ? { ...same, pausedAtMs: nowMs, ...(isRecurring && { isRecurring }) }
      : known;
  }
  const unseenMs = wasUnseen && !wasFailing ? ONSET_MS : 0;
  const passedMs = unseenMs + Math.max(0, Math.min(sinceLastTickMs, wasFailing && !isNewFault ? blindGapMs : ONSET_MS));
  // A new outage starts its total from zero if the previous one has paged. Otherwise the time left in the window would
  // make it page at once.
  const earlier = same === undefined && known?.pageAtMs !== undefined ? [] : known?.affected;
  const affected = withTime(earlier ?? [], nowMs, Math.round(weight * passedMs));
  // Messages state the share that fails or hangs, which includes the requests that have only just begun to wait.
  const rounded = Math.ceil(Math.max(share, pendingShare) * 100) / 100;
  const totalMs = affected.reduce((sum, { ms }) => sum + ms, 0);
  // The notification allows for the worst case of a stall. The page does not, because an eviction usually comes first.
  const furtherMs = stall === undefined ? 0 : stall.furtherShare * (ONSET_MS + nowMs - stall.sinceMs);
  return {
    ...(totalMs + furtherMs >= NOTIFY_MS && { notifyAtMs: nowMs }),
    ...(totalMs >= PAGE_MS && { pageAtMs: nowMs }),
    sinceMs: nowMs,
    ...same,
    ...(isRecurring && { isRecurring }),
    ...(!isNewFault && nowMs - (same?.sinceMs ?? nowMs) >= DOUBT_MS && { hasLasted: true }),
    seenAtMs: nowMs,
    ...(share > 0 && {
      failing: { atMs: nowMs, share: rounded, peak: Math.max(rounded, same?.failing?.peak ?? 0) },
    }),
    affected,
  };
};

const withTime = (affected: Outage['affected'], nowMs: number, ms: number): Outage['affected'] => {
  const fromMs = nowMs - (nowMs % SLICE_MS);
  const slice = affected.find((each) => each.fromMs === fromMs);
  return [
    ...affected.filter((each) => each !== slice && nowMs - each.fromMs < WINDOW_MS + SLICE_MS),
    { fromMs, ms: (slice?.ms ?? 0) + ms },
  ];
};

/** When the notification and the page were due, or else the earliest time at which they can be. */
export const dueTimesOf = (
  { affected, notifyAtMs, pageAtMs }: Outage,
  nowMs: number,
): { readonly notifyAtMs: number; readonly pageAtMs: number } => {
  const totalMs = affected.reduce((sum, { ms }) => sum + ms, 0);
  return {
    notifyAtMs: notifyAtMs ?? nowMs + NOTIFY_MS - totalMs,
    pageAtMs: pageAtMs ?? nowMs + PAGE_MS - totalMs,
  };
};

/** Whether the outage may be stated as a fact: it has lasted, has been reported, or has a confirmed cause. */
export const isEstablished = ({ hasLasted, notifyAtMs }: Outage, impacts: readonly Impact[]): boolean =>
  hasLasted === true || notifyAtMs !== undefined || hasConfirmedCause(impacts);

/** Whether requests failed in the summary's own tick. */
export const areRequestsFailing = (summary: Summary | undefined): boolean =>
  summary !== undefined && summary.outage?.failing?.atMs === summary.atMs;

export const hasConfirmedCause = (impacts: readonly Impact[]): boolean =>
  impacts.some(({ kind }) => kind === 'member' || kind === 'network');

/**
 * Whether the outage is still going on. A recurring outage is allowed longer breaks, so that it does not end between
 * its waves.
 */
export const isOngoing = ({ seenAtMs, isRecurring }: Outage, nowMs: number): boolean =>
  nowMs - seenAtMs < (isRecurring ? GAP_MS : BREAK_MS);
