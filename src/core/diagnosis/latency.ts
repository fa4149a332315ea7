/**
 * Tracks late replies to canary reads, the test reads that probers send to a member's data partitions. The usual cause
 * is load or a hot key, so they lead only to a notification, unless they outlast a request (symptoms.ts).
 */

import { findingsOf } from '../facts/findings.ts';
import { PATIENCE_MS } from '../facts/probes.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { LATE_MS, REPLY_MAX_MS } from './round.ts';

/** Late replies are reported once they have recurred for this long. */
const SLOW_AFTER_MS = 30_000;
/** A run of late replies ends after this long without one. */
const LATE_RUN_TIMEOUT_MS = 10_000;

/** Updates the member's record of late canary replies with this probe round. */
export const lateAfter = (
  policy: Policy,
  { late: before, instanceId }: Pick<MemberState, 'late'> & { readonly instanceId: InstanceId },
  observation: Observation,
): MemberState['late'] => {
  const { rounds, nowMs } = observation;
  const keptMs = Math.max(LATE_RUN_TIMEOUT_MS, policy.blindGapMs);
  const known = before !== undefined && nowMs - before.seenAtMs <= keptMs ? before : undefined;
  const replies = findingsOf(instanceId, rounds).flatMap(({ latency }) => latency ?? []);
  if (replies.length === 0) return known;
  // The better of the probers' results counts: a prober may be slow itself.
  const tookMs = Math.round(Math.min(...replies.map(({ slowestMs }) => slowestMs)));
  if (tookMs < LATE_MS) return known;
  const isTooSlow = replies.every(({ fastestMs }) => fastestMs > PATIENCE_MS);
  return {
    sinceMs: known?.sinceMs ?? nowMs,
    seenAtMs: nowMs,
    tookMs,
    ...(isTooSlow && { isTooSlow }),
  };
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
