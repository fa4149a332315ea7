/**
 * Checks that the policy's settings are consistent with each other, because timeouts that contradict each other can
 * cause an outage.
 */
import type { Policy } from '../core/policy.ts';

/**
 * The longest time for which peers may fence a member (block its traffic). The script on the hosts,
 * infra/host/fence-peer.sh, refuses a longer time.
 */
const FENCE_MAX_MS = 600_000;

/** Settings that cannot work together. */
export interface PolicyProblem {
  readonly fields: readonly string[];
  /**
   * Builds the error message.
   * @param names the names of `fields`, in the same order, spelled as the policy's author wrote them (a fleets file
   * omits the `Ms` suffix)
   */
  readonly say: (...names: readonly string[]) => string;
}

/** @returns one problem for each combination of settings that cannot work together; empty if there is none. */
export const policyProblems = (policy: Policy): readonly PolicyProblem[] => {
  const problems: PolicyProblem[] = [];
  const needs = (ok: boolean, fields: readonly string[], say: PolicyProblem['say']): void => {
    if (!ok) problems.push({ fields, say });
  };
  for (const [name, value] of Object.entries(policy)) {
    const isAmount = typeof value !== 'number' || (Number.isFinite(value) && value >= 0);
    needs(isAmount, [name], (a) => `${a} must be a number of at least 0, not ${value}`);
  }
  needs(
    policy.suspectTickEveryMs <= policy.tickEveryMs,
    ['suspectTickEveryMs', 'tickEveryMs'],
    (a, b) => `${a} must not exceed ${b}: suspicion makes ticks denser, not rarer`,
  );
  needs(
    policy.probeDeadlineMs < policy.faultToleranceMs,
    ['probeDeadlineMs', 'faultToleranceMs'],
    (a, b) => `${a} must be below ${b}: one slow probe would use up the tolerance`,
  );
  needs(
    policy.lastLookDeadlineMs <= policy.probeDeadlineMs,
    ['lastLookDeadlineMs', 'probeDeadlineMs'],
    (a, b) => `${a} must not exceed ${b}: the round before it has waited already`,
  );
  needs(
    policy.faultToleranceMs <= policy.silenceToleranceMs,
    ['faultToleranceMs', 'silenceToleranceMs'],
    (a, b) => `${a} must not exceed ${b}: silence is the weaker evidence`,
  );
  needs(
    policy.blindGapMs > policy.tickEveryMs + policy.lateAfterMs,
    ['blindGapMs', 'tickEveryMs', 'lateAfterMs'],
    (a, b, c) => `${a} must exceed ${b} + ${c}: every normal tick would restart all timers`,
  );
  needs(
    policy.fenceAfterMs > policy.captureMs,
    ['fenceAfterMs', 'captureMs'],
    (a, b) => `${a} must exceed ${b}: the host would still be capturing`,
  );
  needs(
    policy.fenceMs <= FENCE_MAX_MS,
    ['fenceMs'],
    (a) => `${a} must not exceed 10 minutes: hosts refuse longer fences`,
  );
  needs(
    policy.fenceMs >= 4 * policy.fenceDeadlineMs,
    ['fenceMs', 'fenceDeadlineMs'],
    (a, b) => `${a} must be at least 4 x ${b}: it could not be renewed in time`,
  );
  needs(
    policy.killDeadlineMs > policy.captureMs,
    ['killDeadlineMs', 'captureMs'],
    (a, b) => `${a} must exceed ${b}: the host would still be capturing`,
  );
  return problems;
};
