/** What the members' application checks show together: who fails, since when, and whether most do. */

import { answersLate, answersWithError, certainlyServes } from '../../facts/serving.ts';
import { isHealthyTarget, isUnhealthyTarget } from '../../facts/targets.ts';
import type { Assessment, Member } from '../../model/actions.ts';
import { applicationRemediesOf } from '../../model/application-remedies.ts';
import { instanceIn } from '../../model/observation.ts';
import { isSame } from '../../model/observed/identity.ts';
import { activeGroupState } from '../../model/state.ts';
import type { CheckFailure } from '../../model/stored/application.ts';

/**
 * The times of the remedy, in budgets (`policy.failureBudget`). The comments give them for the default of 15 s.
 */
const BUDGETS = {
  /** 15 s: how long a check must fail before a step, and pass after one. */
  steady: 1,
  /** 45 s: with the 30 s that spend the budget, a load balancer's default check has taken the target out by then. */
  balancer: 3,
  /** 1 min: the longest wait for the load balancer to notice an error. Its default check needs that long. */
  detection: 4,
  /** 1 min: how long a restarted member's check may still fail. */
  warmUp: 4,
  /** 1 min: the wait before the first retry. It doubles with each further one. */
  retry: 4,
  /** 2 min: the longest wait while users are hurt, and the least while most checks fail. A database has failed over by then. */
  hurt: 8,
  /** 5 min: a deployment has put its server back into service by then, and an operator has had time to object. */
  deliberate: 20,
  /** 2 min: a member that fails again this soon after its restart has served for about a minute, which ends no outage. */
  relapse: 8,
  /** 5 min: how long load is assumed after its last sign. */
  load: 20,
  /** 10 min: a failure this soon after a replacement has the same cause. */
  sameCause: 40,
  /** 1 h: how long the result of a step is remembered. */
  remembered: 240,
} as const;

export const timeOf = ({ policy }: Assessment, name: keyof typeof BUDGETS): number =>
  BUDGETS[name] * policy.failureBudgetMs;

/** With the default budget, the last retry comes about 40 min after the first failure. */
export const RETRIES_MAX = 5;

/** The time from a member's restart until the next one in the same outage. */
export const retryWaitMs = (tick: Assessment, retries: number): number =>
  timeOf(tick, 'warmUp') + timeOf(tick, 'retry') * 2 ** retries;

export const failureOf = (
  { state }: Assessment,
  { instanceId }: Pick<Member, 'instanceId'>,
): CheckFailure | undefined => activeGroupState(state).nodes[instanceId]?.checkFailure;

export const listedIn = ({ nodes }: Assessment): readonly Member[] => nodes.filter(({ facts }) => facts.isListed);

/** The members whose check has passed before, and now fails or answers late. */
export const failingMembers = (tick: Assessment): readonly Member[] =>
  listedIn(tick).filter((node) => failureOf(tick, node) !== undefined);

/** Whether the check gets an error, or no answer at all. A silence that may yet end in a late answer does not count. */
export const isBroken = (tick: Assessment, node: Member): boolean => failureOf(tick, node)?.isBroken === true;

/** When the member's check first got an error or no answer; `Infinity`: it passes, or answers late. */
export const brokenSinceMs = (tick: Assessment, node: Pick<Member, 'instanceId'>): number =>
  failureOf(tick, node)?.brokenSinceMs ?? Infinity;

/** The member that has been broken longest comes first. */
export const brokenMembers = (tick: Assessment): readonly Member[] =>
  listedIn(tick)
    .filter((node) => isBroken(tick, node))
    .toSorted((a, b) => brokenSinceMs(tick, a) - brokenSinceMs(tick, b));

/** A new process's check has not passed yet. That may be its startup, or the cause that fails the others. */
export const failsSinceStart = ({ state }: Assessment, { instanceId, facts }: Member): boolean =>
  activeGroupState(state).nodes[instanceId]?.isWarmingUp === true && !answersLate(facts);

/**
 * The members that may share a cause, including one whose step has yet to help. This only ever makes a step wait longer,
 * or need more evidence.
 */
const possiblyBroken = (tick: Assessment): readonly Member[] => {
  const isTried = (node: Member): boolean =>
    applicationRemediesOf(tick.state).some((each) => isSame(node)(each) && each.step === 'restart');
  return listedIn(tick).filter(
    (node) => brokenSinceMs(tick, node) < Infinity || failsSinceStart(tick, node) || isTried(node),
  );
};

export const doOthersFail = (tick: Assessment, node: Pick<Member, 'instanceId'>): boolean =>
  possiblyBroken(tick).some((each) => !isSame(node)(each));

export const doMostFail = (tick: Assessment): boolean => possiblyBroken(tick).length > listedIn(tick).length / 2;

/** Whether the member failed along with the one that a step has helped. */
export const followsHelpedStep = (tick: Assessment, node: Member): boolean =>
  brokenSinceMs(tick, node) <= (tick.state.applicationRemedies?.helped?.sinceMs ?? -Infinity);

export const hasRecovered = (tick: Assessment, node: Member): boolean =>
  node.facts.membership === 'member' && certainlyServes(node.facts) && failureOf(tick, node) === undefined;

/** A check that answers, with an error or too late, is not stuck. A deployment or the member's own work may be the cause. */
export const stillAnswers = ({ facts }: Member): boolean => answersWithError(facts) || answersLate(facts);

/**
 * Whether the load balancer may yet take a healthy target out for the failures that began at this time. With ELB health
 * checks nothing waits for that, because Auto Scaling would then terminate the instance.
 */
export const mayBalancerNotice = (tick: Assessment, { instanceId }: Member, sinceMs: number): boolean => {
  const { inventory } = tick.observation;
  if (!inventory.ok || inventory.value.isCheckedByBalancer === true) return false;
  const { healthCheckDetectionMs = 0, readAtMs } = inventory.value;
  const dueAtMs = sinceMs + Math.min(healthCheckDetectionMs, timeOf(tick, 'detection'));
  return isHealthyTarget(instanceIn(tick.observation, instanceId)) && readAtMs < dueAtMs;
};

/**
 * Whether a member that is down is left to the load balancer. A deployment closes the page before it stops a server,
 * and relies on the load balancer's own thresholds from then on.
 */
export const isLeftToBalancer = (tick: Assessment, node: Member): boolean => {
  const { stopErrorsSinceMs } = activeGroupState(tick.state).nodes[node.instanceId] ?? {};
  const { serving, process } = node.facts;
  if (stopErrorsSinceMs === undefined) return false;
  // An unhealthy target gets traffic only while all are unhealthy. Registered again, it would then get all of it.
  const isOut = serving.traffic === 'no' || isUnhealthyTarget(instanceIn(tick.observation, node.instanceId));
  return isOut || (process === 'ended' && mayBalancerNotice(tick, node, stopErrorsSinceMs));
};
