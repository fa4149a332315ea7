/**
 * Tracks late replies to canary reads, the test reads that probers send to a member's data partitions. Late replies
 * normally lead only to a notification: the usual cause is load or a hot key, and after an eviction both would move
 * with the data to another member. The exception is a single member that is very slow on all sampled partitions
 * (`crawlingSinceMs`), which can be evicted.
 */

import type { Diagnosis, Suspicion } from '../model/diagnosis.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { seconds } from '../seconds.ts';
import { findingsOf, LATE_MS, REPLY_MAX_MS } from './round.ts';

/** Late replies are reported once they have recurred for this long. */
const SLOW_AFTER_MS = 30_000;
/** A run of late replies ends after this long without one. */
const LATE_RUN_TIMEOUT_MS = 10_000;
/**
 * A member counts as very slow when even its fastest canary reply takes longer than this. Requests that need the member
 * then time out.
 */
const SEVERE_LATENCY_MS = 2_000;
/**
 * How long a member must stay very slow before it counts as stalled. A burst of load or a long garbage collection is
 * over sooner.
 */
const SEVERE_LATENCY_TOLERANCE_MS = 60_000;

/**
 * Updates the member's record of late canary replies with this probe round.
 * @param peers returns the other members. This member counts as very slow only while they answer in time.
 */
export const lateAfter = (
  policy: Policy,
  { late: before, instanceId }: Pick<MemberState, 'late'> & { readonly instanceId: InstanceId },
  peers: () => readonly InstanceId[],
  observation: Observation,
): MemberState['late'] => {
  const { rounds, nowMs } = observation;
  const keptMs = Math.max(LATE_RUN_TIMEOUT_MS, policy.blindGapMs);
  const known = before !== undefined && nowMs - before.seenAtMs <= keptMs ? before : undefined;
  const replies = findingsOf(instanceId, rounds).flatMap(({ latency }) => latency ?? []);
  if (replies.length === 0) return known;
  // The better of the probers' results counts: a prober may be slow itself.
  const tookMs = Math.round(Math.min(...replies.map(({ slowestMs }) => slowestMs)));
  if (tookMs < LATE_MS) return known && { ...known, crawlingSinceMs: null };
  const isSeverelySlow =
    replies.every(({ fastestMs }) => fastestMs > SEVERE_LATENCY_MS) && peersAnswerInTime(policy, peers(), observation);
  const crawlingSinceMs = isSeverelySlow ? (known?.crawlingSinceMs ?? nowMs) : null;
  return { sinceMs: known?.sinceMs ?? nowMs, seenAtMs: nowMs, tookMs, crawlingSinceMs };
};

const peersAnswerInTime = (
  { probeDeadlineMs }: Policy,
  peers: readonly InstanceId[],
  { rounds }: Observation,
): boolean => {
  const findings = peers.flatMap((id) => findingsOf(id, rounds));
  return (
    findings.some(({ latency }) => latency !== undefined) &&
    findings.every(
      ({ judgement, latency }) =>
        !(judgement.says === 'fails' && judgement.evidence === 'stuck') && (latency?.slowestMs ?? 0) <= probeDeadlineMs,
    )
  );
};

/** Whether every canary read of this round got a prompt reply from the member. */
export const answersInTime = (instanceId: InstanceId, rounds: Observation['rounds']): boolean =>
  findingsOf(instanceId, rounds).every(
    ({ judgement, latency }) => judgement.says === 'works' && latency !== undefined && latency.slowestMs < LATE_MS,
  );

export const slownessOf = ({ late }: MemberState): Pick<Diagnosis, 'slow'> =>
  late !== undefined && late.seenAtMs - late.sinceMs >= SLOW_AFTER_MS
    ? { slow: { sinceMs: late.sinceMs, tookMs: late.tookMs } }
    : {};

/** @returns `null` until the member has been very slow for the whole tolerance */
export const severeLatencySuspicionOf = ({ late }: MemberState): Suspicion | null => {
  if (late?.crawlingSinceMs == null) return null;
  const ripeAtMs = late.crawlingSinceMs + SEVERE_LATENCY_TOLERANCE_MS;
  const cause = `takes ${seconds(late.tookMs)} for every read while its peers answer in time`;
  return late.seenAtMs < ripeAtMs ? null : { evidence: 'stuck', sinceMs: late.crawlingSinceMs, ripeAtMs, cause };
};

/**
 * The member's replies have been missing the probe deadline, and the next one can still be expected. That wait is not a
 * stall, so a slow member stays in the majority partition and counts towards quorum.
 */
export const isReplyDue = (
  { probeDeadlineMs, tickEveryMs }: Policy,
  { late }: Pick<MemberState, 'late'>,
  nowMs: number,
): boolean =>
  late !== undefined &&
  late.tookMs > probeDeadlineMs &&
  // One tick passes until the next read is sent, and one until its reply is seen.
  nowMs - late.seenAtMs <= Math.min(late.tookMs + 2 * tickEveryMs, REPLY_MAX_MS);
