/**
 * What Quorate claims about users and their sessions: as fields, which the tests judge against what really happened, and
 * as the sentences that are made of those fields. No other text says that requests fail or that sessions are lost.
 */

import { errorLevelOf, MINUTE_MS } from '../core/alerting/balancer-counts.ts';
import { impactOf, isOutage } from '../core/alerting/impact.ts';
import { GAP_MS, isFailingAgain, isFlapping } from '../core/alerting/outage.ts';
import type { Situation } from '../core/alerting/problem.ts';
import { isCapacityShort } from '../core/alerting/problems.ts';
import { repeatedSilencesOf } from '../core/alerting/repeated-silences.ts';
import {
  FIRST_CHECK,
  LAST_CHECK,
  MEMBER_PORT,
  NO_TARGET_HEALTH,
  OLD_LISTS,
  type SignKind,
  shareOf,
} from '../core/alerting/signs.ts';
import { isGone } from '../core/data/account.ts';
import { lossWithOnly } from '../core/data/loss.ts';
import type { DataLoss, Incident, Sign, Summary } from '../core/model/stored/history.ts';
import { span } from './span.ts';
import type { Subject } from './subjects.ts';

export interface UsersClaim {
  /**
   * `failing`: a confirmed sign or the load balancer's counts show it. `unconfirmed`: one prober sees a sign. `failed`:
   * there were confirmed signs until `agoMs` ago. `bypassed`: no request reaches the group. `unknown`: Quorate is blind.
   */
  readonly state: 'failing' | 'unconfirmed' | 'failed' | 'bypassed' | 'unknown' | 'noFailureSeen';
  readonly signs?: readonly (Sign & { readonly forMs: number })[];
  /** With `failed`, the time since the last failure. Otherwise the age of the tick, if it is not current. */
  readonly agoMs?: number;
  readonly isRecurring?: true;
  /** The load balancer's counts for a minute that ended `agoMs` ago. */
  readonly counts?: { readonly errors: number; readonly requests: number; readonly agoMs: number };
}

export const usersClaimOf = (summary: Partial<Summary> = {}): UsersClaim => {
  const { outage, impacts = [], atMs = 0 } = summary;
  if (impactOf(summary, 'blind') !== undefined) return { state: 'unknown' };
  const unrouted = impactOf(summary, 'unrouted');
  if (unrouted !== undefined) return { state: 'bypassed' };
  // The impact ends a tick after the counts have fallen.
  const isHigh = impactOf(summary, 'errors') !== undefined && errorLevelOf({ counts: summary.counts ?? [] }) !== null;
  const latest = isHigh ? summary.counts?.at(-1) : undefined;
  const counted = latest && {
    counts: { errors: latest.errors, requests: latest.requests, agoMs: atMs - latest.fromMs - MINUTE_MS },
  };
  const about = { ...counted, ...(isFlapping(outage) && { isRecurring: true as const }) };
  const signs = (outage?.seenAtMs === atMs ? (outage.signs ?? []) : [])
    .slice(0, 2)
    .map((sign) => ({ ...sign, forMs: atMs - sign.sinceMs }));
  const confirmed = signs.filter(({ onlyBy }) => onlyBy === undefined);
  if (confirmed.length > 0) return { state: 'failing', signs: confirmed, ...about };
  // Earlier versions store no signs.
  if (counted || (outage?.signs === undefined && outage?.failing?.atMs === atMs))
    return { state: 'failing', ...counted };
  if (
    outage?.failing !== undefined &&
    (impacts.some(isOutage) || isFailingAgain(summary)) &&
    (signs.length === 0 || atMs - outage.failing.atMs < RECENT_MS)
  )
    return { state: 'failed', agoMs: atMs - lastFailedCheckMs(outage.failing.atMs, outage.signs), ...about };
  return signs.length > 0 ? { state: 'unconfirmed', signs } : { state: 'noFailureSeen' };
};

/** A sign outlasts the slow check on which it rests, until the next one has ended. */
const lastFailedCheckMs = (failingAtMs: number, signs: readonly Sign[] = []): number =>
  signs.length === 0
    ? failingAtMs
    : Math.min(failingAtMs, Math.max(...signs.map((each) => each.checkedAtMs ?? Infinity)));

/** The most that the lost answers of a single round spend. Harmless packet loss causes such a round now and then. */
const ONE_ROUND_MS = 1_500;

/** Heavy packet loss fails checks too, and so do repeated silences that are long enough to spend their member's budget. */
export const withRepeatedSilences = (claim: UsersClaim, { state, group, summary, nowMs }: Situation): UsersClaim => {
  const lossy = summary.degrading?.find(({ symptom, isNetworkFault }) => symptom === 'silence' && isNetworkFault);
  if (lossy !== undefined && ['noFailureSeen', 'unconfirmed'].includes(claim.state))
    return { state: 'failed', agoMs: nowMs - lossy.seenAtMs, isRecurring: true };
  const last = repeatedSilencesOf(state, nowMs).findLast(
    ({ isConfirmed, instanceId }) =>
      isConfirmed && (group.nodes[instanceId]?.failingTime?.silence?.spentMs ?? 0) > ONE_ROUND_MS,
  );
  return claim.state === 'noFailureSeen' && last !== undefined
    ? { state: 'failed', agoMs: nowMs - last.endedAtMs, isRecurring: true }
    : claim;
};

/** An overload goes on between its failed checks, while the load balancer moves the requests to the next targets. */
export const withOverload = (claim: UsersClaim, situation: Situation): UsersClaim => {
  const { failing, signs } = situation.summary.outage ?? {};
  const agoMs = situation.nowMs - lastFailedCheckMs(failing?.atMs ?? -Infinity, signs);
  return claim.state === 'noFailureSeen' && agoMs < GAP_MS && isCapacityShort(situation)
    ? { state: 'failed', agoMs, isRecurring: true }
    : claim;
};

/** The claim of a tick that ran `ageMs` ago. */
export const olderBy = (claim: UsersClaim, ageMs: number): UsersClaim => ({
  ...claim,
  agoMs: (claim.agoMs ?? 0) + ageMs,
  ...(claim.counts && { counts: { ...claim.counts, agoMs: claim.counts.agoMs + ageMs } }),
});

/** A confirmed failure says more than an unconfirmed sign for this long. */
const RECENT_MS = 10_000;

const wholeSeconds = (ms: number): string => span(Math.max(1_000, ms));

/** Who shows the sign: `i-2`, `2 of 3 members` or `all 3 members`. */
const whoOf = ({ instanceIds: [first], count, of }: Sign, noun: string): string => {
  if (count === 1 && first !== undefined) return first;
  if (count < of) return `${count} of ${of} ${noun}`;
  return of === 2 ? `both ${noun}` : `all ${of} ${noun}`;
};

const FRACTIONS: Readonly<Record<number, string>> = {
  100: 'all',
  67: 'about two thirds',
  50: 'about half',
  33: 'about a third',
  25: 'about a quarter',
};
const partOf = (sign: Sign): string => {
  const percent = Math.max(1, Math.round(100 * shareOf(sign)));
  return FRACTIONS[percent] ?? `about ${percent} %`;
};

/** By kind, the observation for one member and for several. `@` stands for them. */
export const OBSERVATIONS: Readonly<Record<string, readonly [string, string?]>> = {
  silent: ['@ has not answered', '@ have not answered'],
  terminated: [
    'the cluster has been waiting for a terminated member',
    'the cluster has been waiting for terminated members',
  ],
  faulty: ['@ has failed its probes', '@ have failed their probes'],
  stalled: ['@ has been stalled', '@ have been stalled'],
  partlyStalled: ['some partitions of @ have been stalled'],
  late: ['@ has taken over 2 s for each answer', '@ have taken over 2 s for each answer'],
  cut: ['@ has been cut off from other members', '@ have had a network link cut'],
  unserved: ['the cluster has left some data unserved'],
  noTarget: ['the load balancer has had no target'],
  unreached: ["the load balancer's health checks have timed out on every target"],
  down: ['@ has been down', '@ have been down'],
  apart: ['@ has run apart from the cluster', '@ have run apart from the cluster'],
  application: ['the application check has failed on @'],
} satisfies Record<SignKind, readonly [string, string?]>;

/** The observation alone, such as "i-2 has not answered". */
export const describeObservation = (sign: Sign): string => {
  const [one = '@ failed', several = one] = OBSERVATIONS[sign.kind] ?? [];
  return (sign.count > 1 ? several : one).replace('@', whoOf(sign, 'members'));
};

export const describeSign = (sign: Sign & { readonly forMs: number }): string =>
  `${describeObservation(sign)} for ${wholeSeconds(sign.forMs)}`;

const consequenceOf = (sign: Sign): string => {
  const { kind, count } = sign;
  if (kind === 'cut') return 'Requests that cross the cut wait or fail';
  if (count === 0) return kind === 'unserved' ? 'Requests that need it fail' : 'All requests fail';
  const share = `${count > 1 ? 'They still get' : 'It still gets'} ${partOf(sign)} of the requests`;
  if (kind === 'application') return `${share}; those that need what the check needs fail`;
  if (kind === 'down') return `By the load balancer's last report, ${share.toLowerCase()}; those fail`;
  if (kind === 'apart') return `${share}; those lack the sessions and writes of the other members`;
  const needed = kind === 'partlyStalled' ? 'the stalled part' : 'it';
  return `${count > 1 ? 'They hold' : 'It holds'} ${partOf(sign)} of the data; requests that need ${needed} wait or fail`;
};

/** @returns `null` if no check shows a failure */
export const describeUsers = (claim: UsersClaim): string | null => {
  const { state, agoMs, signs } = claim;
  const text = describeClaim(claim);
  // The texts for past failures and for the load balancer's counts already say when they were observed.
  const needsNoAge = state === 'failed' || state === 'unknown' || (signs === undefined && claim.counts !== undefined);
  return text === null || agoMs === undefined || needsNoAge ? text : `as of ${wholeSeconds(agoMs)} ago, ${text}`;
};

const describeClaim = ({ state, signs = [], agoMs = 0, isRecurring, counts }: UsersClaim): string | null => {
  const [first, second] = signs;
  const counted =
    counts &&
    `the load balancer counted ${counts.errors} errors (5xx) in ${counts.requests} requests, in a minute that ended ${Math.round(counts.agoMs / MINUTE_MS)} min ago`;
  if (state === 'unknown') return 'unknown, because Quorate cannot see the cluster';
  if (state === 'bypassed')
    return 'no request reaches the members. All requests fail, unless other instances serve them';
  if (state === 'failed')
    return `checks failed ${isRecurring ? 'on and off, last' : 'until'} ${wholeSeconds(agoMs)} ago`;
  if (first === undefined) return counted ?? (state === 'failing' ? 'checks are failing' : null);
  const seen = describeSign(first);
  if (first.onlyBy === NO_TARGET_HEALTH)
    return `${seen}. Target health is unknown. Until clients avoid it, ${partOf(first)} of the requests fail`;
  if (first.onlyBy === FIRST_CHECK)
    return `${seen} within the probe deadline, so Quorate repeats it with a longer one. It may only be slow`;
  if (first.onlyBy === LAST_CHECK)
    return `${seen}, and now gets no connection. Either its port is blocked for the probers, or requests still fail`;
  if (first.onlyBy === MEMBER_PORT)
    return `${seen}, but the application check passes. Quorate may be unable to read the members. If not, all requests fail`;
  if (first.onlyBy === OLD_LISTS)
    return `${seen}, but the member lists cannot be read, so the cluster may no longer wait for it. If it does, ${partOf(first)} of the data is unavailable`;
  if (first.onlyBy !== undefined && first.count === 0)
    return `${seen}, but only ${first.onlyBy} says so. If it is right, all requests fail`;
  if (first.onlyBy !== undefined)
    return `${seen}, but only the prober ${first.onlyBy} sees that. Its own path may be at fault. If not, ${partOf(first)} of the data is unavailable`;
  const more = second === undefined ? '' : `. Also, ${describeObservation(second)}`;
  return `${isRecurring ? 'checks have failed on and off. Now ' : ''}${seen}. ${consequenceOf(first)}${more}`;
};

export interface DataClaim {
  /**
   * `lost`: `percent` of the sessions, or an unknown part. `unknown`: they may be lost. `kept`: every session had a copy.
   * `unchecked`: nothing shows that.
   */
  readonly state: 'allLost' | 'lost' | 'unknown' | 'kept' | 'unchecked' | 'unrecorded';
  readonly percent?: number;
  /** The claim is measured, and no estimate. */
  readonly isMeasured?: true;
  /** Partitions have lost one backup too. Whether that has lost sessions depends on the unconfirmed backup count. */
  readonly ifOneBackup?: true;
  /** The start of the incident, from which the loss is counted. */
  readonly sinceMs?: number;
  /** The observation on which the claim rests. */
  readonly because?: string;
}

const MERGED = '. A member that held them has merged back since, which restores its sessions and can undo logouts';

const lossClaimOf = ({ extent, percent, isMeasured, detail, code, hasMerged }: DataLoss): DataClaim => {
  const because = hasMerged ? detail + MERGED : detail;
  if (code === 'backupCount') return { state: 'unknown', because, ifOneBackup: true };
  if (extent !== 'some') return { state: extent === 'all' ? 'allLost' : 'unknown', because };
  if (percent === undefined) return { state: 'lost', because };
  return {
    state: 'lost',
    percent,
    ...(isMeasured ? { because, isMeasured } : { because: `an estimate, because ${because}` }),
  };
};

/** It claims that no session was lost only if that was checked. */
export const dataClaimOf = ({
  loss,
  data,
  isMeasured,
  isBackupAssumed,
  sinceMs,
}: Partial<Pick<Incident, 'loss' | 'data' | 'isMeasured' | 'isBackupAssumed' | 'sinceMs'>>): DataClaim => {
  if (loss !== undefined) return { ...lossClaimOf(loss), ...(sinceMs !== undefined && { sinceMs }) };
  if (data === 'kept')
    return {
      state: 'kept',
      ...(isMeasured && { isMeasured }),
      ...(isBackupAssumed && { because: 'assuming one backup' }),
    };
  return data === undefined
    ? { state: 'unrecorded' }
    : { state: 'unchecked', because: 'nothing shows that the members that left had backups' };
};

/**
 * The claim while the incident lasts. Without quorum, nobody drops a member whose host is unreachable, although it may be
 * rebooting. So the estimate includes its sessions.
 */
export const currentDataClaimOf = ({ state, group, summary }: Situation): DataClaim => {
  const claim = dataClaimOf(state.incident ?? {});
  const isOpen =
    state.incident?.loss?.isPending === true && state.failover === null && impactOf(summary, 'quorum') !== undefined;
  if (claim.percent === undefined || !isOpen) return claim;
  const isUnreached = (id: string): boolean => {
    const streaks = Object.values(group.nodes[id]?.streaks ?? {});
    // While no member can be read, none is listed by a peer, so all look dead.
    const isDead = group.nodes[id]?.condition === 'Dead' && group.isUnreadable !== true;
    return isDead || (streaks.length > 1 && streaks.every(({ reached }) => !reached));
  };
  const holders = (summary.holders ?? []).filter((each) => !isGone(each)).map(({ instanceId }) => instanceId);
  const { percent = 0 } =
    lossWithOnly(
      state,
      holders.filter((id) => !isUnreached(id)),
    ) ?? {};
  if (!holders.some(isUnreached) || percent <= claim.percent) return claim;
  const { isMeasured: _, ...estimate } = claim;
  const because = `an estimate that includes the members that do not answer. If they still run, it is ${claim.percent} %`;
  return { ...estimate, percent, because };
};

/** Traffic that goes to the other group finds none of the sessions. */
export const BYPASSED_DATA: DataClaim = {
  state: 'unknown',
  because: 'the other group has served users without their sessions',
};

export const dataHeadline = ({ state, percent, isMeasured }: DataClaim): Subject =>
  (
    ({
      allLost: 'all sessions were lost',
      lost: `${percent === undefined ? 'some' : `about ${percent} % of the`} sessions were lost`,
      unknown: 'session loss is unknown',
      kept: isMeasured ? 'no session was lost' : 'no session loss expected',
      unchecked: 'session loss was not checked',
      unrecorded: 'whether any session was lost is not recorded',
    }) as const
  )[state];

export const describeDataClaim = (claim: DataClaim): string =>
  // A measured loss is a whole sentence, with its share.
  (claim.state === 'lost' && claim.isMeasured && claim.because) ||
  [dataHeadline(claim), claim.because ?? []].flat().join(claim.state === 'kept' ? ', ' : ': ');

export const describeData = (incident: Parameters<typeof dataClaimOf>[0]): string =>
  describeDataClaim(dataClaimOf(incident));
