/**
 * Tells a slow application check from one that fails. The probe deadline is made for Hazelcast, and is far shorter than
 * a load balancer waits. So the controller repeats a check that misses it, in the background and with the load
 * balancer's timeout (controller/check-repeats.ts). Only that answer counts.
 */

import { findingsOf } from '../facts/findings.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { SlowCheck } from '../model/stored/application.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';

/** The timeout for a fleet without a target group. It is the time that a user is assumed to wait. */
const DEFAULT_TIMEOUT_MS = 2_000;
/** The longest that a prober waits for a check. Its function's own timeout is 15 s. */
export const CHECK_DEADLINE_MAX_MS = 12_000;
/** A result is repeated every few seconds, so an older one is left over from a time in which nothing repeated it. */
const RESULT_MAX_AGE_MS = 30_000;

/** A timeout that cannot be read may be any, so the check gets the longest. */
export const checkTimeoutOf = (inventory: Observation['inventory']): number => {
  if (!inventory.ok) return CHECK_DEADLINE_MAX_MS;
  const { healthCheckTimeoutMs, balancerAddresses } = inventory.value;
  return Math.min(
    CHECK_DEADLINE_MAX_MS,
    healthCheckTimeoutMs ?? (balancerAddresses === null ? Infinity : DEFAULT_TIMEOUT_MS),
  );
};

/** @param isHealthy the member passes its Hazelcast probes in this round, or may only be unreadable */
export const slowCheckAfter = (
  { blindGapMs }: Policy,
  before: SlowCheck | undefined,
  { instanceId, isHealthy }: { readonly instanceId: InstanceId; readonly isHealthy: boolean },
  { rounds, repeatedChecks = [], nowMs }: Observation,
): Pick<MemberState, 'slowCheck'> => {
  const repeat = repeatedChecks.findLast((each) => each.instanceId === instanceId);
  const isCurrent = before?.result === undefined || nowMs - before.atMs <= Math.max(RESULT_MAX_AGE_MS, blindGapMs);
  const { result, atMs = nowMs } = repeat ? { result: repeat.result, atMs: nowMs } : isCurrent ? (before ?? {}) : {};
  const hasJustFailed = (before?.result ?? 'passed') === 'passed' && (result ?? 'passed') !== 'passed';
  const failsFromMs = hasJustFailed && isCurrent ? before?.atMs : undefined;
  // Only a check that has failed already is repeated with the longest deadline.
  const isUnanswered = result === 'failed' && (repeat ? !hasJustFailed : before?.isUnanswered === true);
  const known = {
    atMs,
    ...(result !== undefined && { result }),
    ...(failsFromMs !== undefined && { failsFromMs }),
    ...(isUnanswered && { isUnanswered }),
  };
  const answers = findingsOf(instanceId, rounds).map(({ application }) => application.answer);
  if (answers.length === 0) return before === undefined ? {} : { slowCheck: known };
  // A check that is slow only now and then keeps its last pass, so that each miss does not raise a new doubt.
  if (answers.some((answer) => answer !== 'silent')) return result === 'passed' ? { slowCheck: known } : {};
  return isHealthy || result !== undefined ? { slowCheck: { ...known, ...(isHealthy && { isDue: true }) } } : {};
};
