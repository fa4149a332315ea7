/** Times the failure of each member's application check, for its remedy (remediation/application/). */

import { answersLate, answersWithError, certainlyServes } from '../facts/serving.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { STEADY_MS } from './degradation.ts';
import type { ProbedNode } from './member.ts';
import { failsApplication } from './symptoms.ts';

/** A failure has ended when the check has passed for this share of a budget. An application may fail only most requests. */
const ENDED_AFTER_BUDGETS = 1 / 3;

/** A failure ends with its process, but the load balancer may go on counting it. Errors just before a crash are too brief. */
const stopErrorsOf = (
  { memory, facts }: ProbedNode,
  { failureBudgetMs }: Policy,
): Pick<MemberState, 'stopErrorsSinceMs'> => {
  const { isError = false, sinceMs = 0, seenAtMs = 0 } = memory.checkFailure ?? {};
  const hasJustStopped = isError && seenAtMs < memory.uuidSinceMs && seenAtMs - sinceMs >= failureBudgetMs;
  const stopErrorsSinceMs = memory.stopErrorsSinceMs ?? (hasJustStopped ? sinceMs : undefined);
  return stopErrorsSinceMs === undefined || certainlyServes(facts) ? {} : { stopErrorsSinceMs };
};

export const withCheckFailure = (node: ProbedNode, policy: Policy, nowMs: number): MemberState => {
  const { checkFailure: before, stopErrorsSinceMs: _, ...others } = node.memory;
  const memory = { ...others, ...stopErrorsOf(node, policy) };
  const endsAfterMs = certainlyServes(node.facts)
    ? ENDED_AFTER_BUDGETS * policy.failureBudgetMs
    : Math.max(STEADY_MS, policy.blindGapMs);
  const isCurrent =
    before !== undefined && before.seenAtMs >= memory.uuidSinceMs && nowMs - before.seenAtMs < endsAfterMs;
  const known = isCurrent ? before : undefined;
  if (!failsApplication(node)) return { ...memory, ...(known && { checkFailure: known }) };
  const { traffic } = node.facts.serving;
  const idleSinceMs = { yes: undefined, no: known?.idleSinceMs ?? nowMs, unread: known?.idleSinceMs }[traffic];
  const isBroken = answersWithError(node.facts) || (memory.slowCheck?.isUnanswered ?? known?.isBroken);
  const broken = { brokenSinceMs: known?.brokenSinceMs ?? nowMs, ...(isBroken && { isBroken }) };
  const checkFailure = {
    sinceMs: known?.sinceMs ?? nowMs,
    seenAtMs: nowMs,
    ...(!answersLate(node.facts) && broken),
    ...(answersWithError(node.facts) && { isError: true as const }),
  };
  return { ...memory, checkFailure: { ...checkFailure, ...(idleSinceMs !== undefined && { idleSinceMs }) } };
};
