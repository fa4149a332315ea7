/**
 * Decides when the signs of failing requests (signs.ts) notify and page. The notification runs on an upper bound, so it
 * is never late. The page runs on confirmed time, or comes after a minute of doubt.
 */

import { PATIENCE_MS } from '../facts/probes.ts';
import type { Outage, Sign, Summary } from '../model/stored/history.ts';
import { FIRST_CHECK, isAtOwner, MEMBER_PORT, shareOf } from './signs.ts';
import { ALERT_TIMES } from './times.ts';

const WINDOW_MS = 180_000;
/** The time is stored as one sum per interval of this length, which limits the size of the fleet's stored row. */
const SLICE_MS = 10_000;
/** Failures at targets count with their exact share, so their allowance must also cover a brief sign of 2 s. */
const TARGET_MARGIN_MS = 500;
/** Probes that time out delay a tick by less than this. */
const JITTER_MS = 1_000;
const MINUTE_MS = 60_000;
/** A failure may have begun at any time since the previous tick, which in a healthy fleet is about this long ago. */
const ONSET_MS = 2_500;
/** The most that one tick adds. It is half of the time between two ticks of the low-cost mode. */
const TICK_MAX_MS = 30_000;
/** A failure starts a new outage if none was seen for this long before it. */
export const GAP_MS = 60_000;
/** An outage ends once no failure was seen for this long. A failing member may answer several probes in a row. */
const BREAK_MS = 10_000;
/** An outage is marked as recurring if failures return after a break of more than this length. */
const WAVE_MS = 5_000;
/** The typical share of its data that a partly stalled member blocks: one of the four partition threads of four cores. */
const PARTIAL_STALL_SHARE = 0.25;

interface OutageSample {
  readonly nowMs: number;
  readonly lastTickMs: number;
  /** The time that the policy sets between that tick and this one. */
  readonly intervalMs: number;
  /** The signs that are not brief. */
  readonly signs: readonly Sign[];
  /** A cause has outlasted its tolerance, so confirmed time counts in full. */
  readonly isRipe: boolean;
  /** The load balancer's check times out on every target, so a sign at one of them may hide the failure of all. */
  readonly areTargetsSilent?: boolean;
  /** Fewer than half of the expected members serve, counting those that the load balancer has taken out. */
  readonly doMostMembersFail?: boolean;
}

const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0);

/** The share of the requests that fail if each needs one entry, and data and requests are spread evenly. */
const estimateOf = (signs: readonly Sign[]): number => {
  // A member that is unresponsive fails the requests that it receives, and those for its data.
  const shares = signs.flatMap((sign) => {
    if (sign.kind === 'partlyStalled') return shareOf(sign) * PARTIAL_STALL_SHARE;
    return sign.kind === 'silent' || sign.kind === 'faulty' ? [shareOf(sign), shareOf(sign)] : shareOf(sign);
  });
  return 1 - shares.reduce((served, share) => served * (1 - share), 1);
};

const upperBoundOf = (signs: readonly Sign[]): number =>
  signs.some(isAtOwner) ? 1 : Math.min(1, sum(signs.map(shareOf)));

/** @returns `undefined` once no failure has been seen for the whole window */
export const outageAfter = (known: Outage | undefined, sample: OutageSample): Outage | undefined => {
  const { nowMs, lastTickMs, signs, isRipe, areTargetsSilent = false, doMostMembersFail = false } = sample;
  const breakMs = nowMs - (known?.seenAtMs ?? -Infinity);
  if (signs.length === 0) return breakMs < WINDOW_MS ? known : undefined;
  // Signs in two ticks in a row are one failure, even if they differ.
  const onsetMs =
    known?.seenAtMs === lastTickMs ? lastTickMs : Math.min(...signs.map(({ sinceMs }) => sinceMs)) - ONSET_MS;
  const fromMs = Math.max(nowMs - breakMs, onsetMs);
  const confirmed = signs.filter(({ onlyBy }) => onlyBy === undefined);
  // While the members were only unreadable, the application served. Any other sign after that is a new outage.
  const isFirstFailure =
    !areOnlyUnreadable(signs) && areOnlyUnreadable(known?.signs) && nowMs - (known?.failing?.atMs ?? 0) >= GAP_MS;
  const same = (known?.seenAtMs === lastTickMs || breakMs < GAP_MS) && !isFirstFailure ? known : undefined;
  const isRecurring = same !== undefined && same.seenAtMs < lastTickMs && fromMs - same.seenAtMs > WAVE_MS - ONSET_MS;
  const share = estimateOf(confirmed);
  // Up to half of the targets may fail for a while in any rolling restart, until the load balancer has noticed.
  const weight = upperBoundOf(confirmed) <= 0.5 ? 0 : isRipe ? 1 : share;
  const passedMs = Math.min(nowMs - fromMs, TICK_MAX_MS);
  // A new outage starts from zero if the previous one has paged. Otherwise it would page at once.
  const earlier = same === undefined && known?.pageAtMs !== undefined ? [] : (known?.affected ?? []);
  const mostShare = areTargetsSilent ? 1 : upperBoundOf(signs);
  const mostMs = mostShare * passedMs + (known?.seenAtMs === lastTickMs ? uncountedMs(known, signs) : 0);
  // A repeated check that fails also confirms the time that its first one has waited for it.
  const firstChecks = (same?.signs ?? []).filter(({ onlyBy }) => onlyBy === FIRST_CHECK);
  const waitedMs = Math.max(0, ...firstChecks.map(({ sinceMs }) => fromMs - sinceMs + ONSET_MS));
  const affected = withTime(earlier, nowMs, weight * Math.min(passedMs + waitedMs, TICK_MAX_MS), mostMs);
  const sinceMs = same?.sinceMs ?? Math.max(fromMs + Math.min(ONSET_MS, passedMs), nowMs - TICK_MAX_MS);
  // A deployment closes the checks of up to half of the members. Such checks are in doubt only beside a further failure,
  // with which over half of the minute's requests may fail.
  const isAlone = !doMostMembersFail && recentMsOf(affected, nowMs) === 0;
  const isMinor = signs.every(({ kind }) => kind === 'application') && mostShare <= 0.5 && isAlone;
  // Members that may only be unreadable have had their page, which is about quorum.
  const isLongDoubt =
    !isMinor &&
    !areOnlyUnreadable(signs) &&
    nowMs - sinceMs >= ALERT_TIMES.unconfirmedPageMs &&
    mostMsOf(affected, nowMs - MINUTE_MS) >= ALERT_TIMES.outagePageMs;
  const rounded = Math.ceil(share * 100) / 100;
  const hasReturned = same?.pageAtMs !== undefined && isNews(affected, nowMs) && !isNews(same.affected, nowMs);
  return {
    ...(mostMsOf(affected) + unseenMs(sample) >= ALERT_TIMES.outageNotifyMs && { notifyAtMs: nowMs }),
    ...((confirmedMsOf(affected) >= ALERT_TIMES.outagePageMs || isLongDoubt) && { pageAtMs: nowMs }),
    ...same,
    ...(hasReturned && { returnedAtMs: nowMs }),
    ...(isRecurring && { isRecurring, isRolling: isRollingOn(same, signs) }),
    ...(share > 0 && { failing: { atMs: nowMs, share: rounded, peak: Math.max(rounded, same?.failing?.peak ?? 0) } }),
    sinceMs,
    seenAtMs: nowMs,
    signs,
    affected,
  };
};

const areOnlyUnreadable = (signs: readonly Sign[] | undefined): boolean =>
  signs?.every(({ onlyBy }) => onlyBy === MEMBER_PORT) === true;

/** The time that the ticks can have missed, beyond the usual allowance. */
const unseenMs = ({ nowMs, lastTickMs, intervalMs, signs }: OutageSample): number => {
  const share = upperBoundOf(signs);
  const lateMs = Math.min(nowMs - lastTickMs - intervalMs, ONSET_MS);
  // While slow AWS calls delay the ticks, a failure was first seen that much later, and the next tick is late too.
  const delayMs = lateMs > JITTER_MS ? 2 * lateMs : 0;
  return share * delayMs + (share < 1 ? TARGET_MARGIN_MS : 0);
};

/** Whether the failures return only at other targets than last time, and have done so each time. */
const isRollingOn = (outage: Outage, signs: readonly Sign[]): boolean => {
  const earlier = (outage.signs ?? []).flatMap(({ instanceIds }) => instanceIds);
  const areOthers = signs.flatMap(({ instanceIds }) => instanceIds).every((id) => !earlier.includes(id));
  return !isFlapping(outage) && upperBoundOf(signs) <= 0.5 && areOthers;
};

/** Whether failures keep returning in a way that no rolling restart explains. */
export const isFlapping = (outage: Outage | undefined): boolean =>
  outage?.isRecurring === true && outage.isRolling !== true;

/**
 * The time for which new signs were still brief, and so went uncounted, while a narrower outage was in progress. A further
 * application check has gone uncounted in the same way, until its repeat failed.
 */
const uncountedMs = ({ signs: counted = [], seenAtMs }: Outage, signs: readonly Sign[]): number => {
  const added = signs.filter(({ kind, count }) =>
    counted.every((each) => each.kind !== kind || (kind === 'application' && each.count < count)),
  );
  const briefMs = Math.min(PATIENCE_MS, Math.max(0, ...added.map(({ sinceMs }) => seenAtMs - sinceMs)));
  return briefMs === 0 ? 0 : Math.max(0, upperBoundOf(signs) - upperBoundOf(counted)) * (briefMs + ONSET_MS);
};

const confirmedMsOf = (affected: Outage['affected']): number => sum(affected.map(({ ms }) => ms));

const recentMsOf = (affected: Outage['affected'], nowMs: number): number =>
  confirmedMsOf(affected.filter(({ fromMs }) => nowMs - fromMs < GAP_MS + SLICE_MS));

/** A further failure has begun in the last two slices, and has lasted as long as a first one must for its notification. */
const isNews = (affected: Outage['affected'], nowMs: number): boolean => {
  const latestMs = confirmedMsOf(affected.filter(({ fromMs }) => nowMs - fromMs < 2 * SLICE_MS));
  return latestMs >= ALERT_TIMES.outageNotifyMs && latestMs === recentMsOf(affected, nowMs);
};

const mostMsOf = (affected: Outage['affected'], sinceMs = -Infinity): number =>
  sum(affected.filter(({ fromMs }) => fromMs + SLICE_MS > sinceMs).map(({ ms, mostMs = ms }) => mostMs));

const withTime = (affected: Outage['affected'], nowMs: number, ms: number, mostMs: number): Outage['affected'] => {
  const fromMs = nowMs - (nowMs % SLICE_MS);
  const slice = affected.filter((each) => each.fromMs === fromMs);
  return [
    ...affected.filter((each) => each.fromMs !== fromMs && nowMs - each.fromMs < WINDOW_MS + SLICE_MS),
    { fromMs, ms: Math.round(confirmedMsOf(slice) + ms), mostMs: Math.round(mostMsOf(slice) + mostMs) },
  ];
};

/** When the notification and the page were due, or else the earliest time at which they can be. */
export const dueTimesOf = (
  { affected, notifyAtMs, pageAtMs }: Outage,
  nowMs: number,
): { readonly notifyAtMs: number; readonly pageAtMs: number } => ({
  notifyAtMs: notifyAtMs ?? nowMs + ALERT_TIMES.outageNotifyMs - mostMsOf(affected),
  pageAtMs: pageAtMs ?? nowMs + ALERT_TIMES.outagePageMs - confirmedMsOf(affected),
});

/** Whether most requests may soon have failed for a minute. That pages whatever Quorate is doing. */
export const isPageOverdue = ({ sinceMs, isRecurring, affected }: Outage, nowMs: number): boolean =>
  nowMs - sinceMs >= ALERT_TIMES.unconfirmedPageMs + ALERT_TIMES.killWaitMs &&
  (isRecurring !== true ||
    confirmedMsOf(affected.filter(({ fromMs }) => nowMs - fromMs < MINUTE_MS)) >= ALERT_TIMES.outagePageMs);

/** The topic that records that a page stands for the failure of most requests. */
export const MOST_FAIL = 'most fail';

export const doMostRequestsFail = (outage: Outage | undefined, nowMs: number): boolean =>
  outage?.failing?.atMs === nowMs && outage.failing.share > 0.5;

/** Whether most requests fail, and over half of those of the last minute have. */
export const doMostKeepFailing = (outage: Outage, nowMs: number): boolean =>
  doMostRequestsFail(outage, nowMs) &&
  confirmedMsOf(outage.affected.filter(({ fromMs }) => nowMs - fromMs < MINUTE_MS)) > MINUTE_MS / 2;

/** Whether most requests may have failed at some time in the last minute. Only then is time confirmed. */
export const haveMostFailedLately = (outage: Outage | undefined, nowMs: number): boolean =>
  recentMsOf(outage?.affected ?? [], nowMs) > 0;

/** Whether the last tick saw a sign, however brief, during an outage or soon after one. */
export const isFailingAgain = ({ signs = [], outage, atMs = 0 }: Partial<Summary>): boolean =>
  signs.length > 0 && atMs - (outage?.seenAtMs ?? -Infinity) < GAP_MS;

/** A recurring outage is allowed longer breaks, so that it does not end between its waves. */
export const isOngoing = ({ seenAtMs, isRecurring }: Outage, nowMs: number): boolean =>
  nowMs - seenAtMs < (isRecurring ? GAP_MS : BREAK_MS);
