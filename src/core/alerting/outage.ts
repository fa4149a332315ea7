/**
 * The one outage clock. It adds up the time in which users were affected during the last three minutes, whatever form the outage
 * takes. A second counts in full once a cause is confirmed, and until then by the share of the requests that fail.
 */

import type { Outage } from '../model/stored/history.ts';
import type { Policy } from '../policy.ts';

const WINDOW_MS = 180_000;
/** Bounds the size of the row. */
const SLICE_MS = 10_000;
/** 5 % of the window is 9 s. The rest is for the delay of the probes. */
const NOTIFY_MS = 7_500;
/** An eviction ends an outage before this. Half of the requests failing reach it within a minute. */
const PAGE_MS = 26_000;
/** A failure is seen up to a calm tick after it began. */
const ONSET_MS = 2_500;
/** Failures after this long without any are a new outage. */
export const GAP_MS = 60_000;
/** A failing member may answer several probes in a row, so a shorter break does not end an outage. */
const BREAK_MS = 10_000;
/** An outage that returns after a longer break comes in waves. */
const WAVE_MS = 5_000;

interface OutageSample {
  readonly nowMs: number;
  readonly sinceLastTickMs: number;
  readonly share: number;
  /** What fails now is not what failed in the last tick, so nothing is known of the time between. */
  readonly isNewFault: boolean;
  /** A cause is confirmed now, and was in the last tick. */
  readonly isConfirmed: boolean;
  readonly wasConfirmed: boolean;
}

/** @returns `undefined` once the window is empty */
export const outageAfter = (
  { blindGapMs }: Policy,
  known: Outage | undefined,
  { nowMs, sinceLastTickMs, share, isNewFault, isConfirmed, wasConfirmed }: OutageSample,
): Outage | undefined => {
  const breakMs = nowMs - (known?.seenAtMs ?? -Infinity);
  const weight = isConfirmed && wasConfirmed ? 1 : share;
  if (share === 0 && !isConfirmed) return breakMs < WINDOW_MS ? known : undefined;
  const wasFailing = breakMs <= sinceLastTickMs;
  const same = wasFailing || breakMs < GAP_MS ? known : undefined;
  const passedMs = Math.max(0, Math.min(sinceLastTickMs, wasFailing && !isNewFault ? blindGapMs : ONSET_MS));
  // An outage that has paged must not make the next one page at once.
  const earlier = same === undefined && known?.pageAtMs !== undefined ? [] : known?.affected;
  const affected = withTime(earlier ?? [], nowMs, Math.round(weight * passedMs));
  const rounded = Math.ceil(share * 100) / 100;
  const totalMs = affected.reduce((sum, { ms }) => sum + ms, 0);
  const isRecurring = same?.isRecurring ?? (same !== undefined && !wasFailing && breakMs > WAVE_MS);
  return {
    ...(totalMs >= NOTIFY_MS && { notifyAtMs: nowMs }),
    ...(totalMs >= PAGE_MS && { pageAtMs: nowMs }),
    sinceMs: nowMs,
    ...same,
    ...(isRecurring && { isRecurring }),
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

/** An outage that comes in waves has not ended between them. */
export const isOngoing = ({ seenAtMs, isRecurring }: Outage, nowMs: number): boolean =>
  nowMs - seenAtMs < (isRecurring ? GAP_MS : BREAK_MS);
