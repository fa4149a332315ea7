/** What the members' application checks show together: who fails, whether most do, and whether the cause is load. */

import { answersWithError, certainlyServes, possiblyFailsUsers } from '../../facts/serving.ts';
import { isHealthyTarget } from '../../facts/targets.ts';
import type { Assessment, Member } from '../../model/actions.ts';
import { instanceIn } from '../../model/observation.ts';
import { isSame } from '../../model/observed/identity.ts';
import { activeGroupState } from '../../model/state.ts';
import type { ApplicationRemedies, CheckFailure } from '../../model/stored/application.ts';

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
  /** 2 min: the failover of a database is over by then. */
  most: 8,
  /** 5 min: a deployment has put its server back into service by then, and an operator has had time to object. */
  deliberate: 20,
  /** 5 min: how long load is assumed after its last sign. */
  load: 20,
  /** 1 h: how long the result of a step is remembered. */
  remembered: 240,
} as const;

export const timeOf = ({ policy }: Assessment, name: keyof typeof BUDGETS): number =>
  BUDGETS[name] * policy.failureBudgetMs;

export const failureOf = (
  { state }: Assessment,
  { instanceId }: Pick<Member, 'instanceId'>,
): CheckFailure | undefined => activeGroupState(state).nodes[instanceId]?.checkFailure;

const listedIn = ({ nodes }: Assessment): readonly Member[] => nodes.filter(({ facts }) => facts.isListed);

/** The members whose check has passed before and now fails. */
export const failingMembers = (tick: Assessment): readonly Member[] =>
  listedIn(tick).filter((node) => failureOf(tick, node) !== undefined);

export const doOthersFail = (tick: Assessment, node: Pick<Member, 'instanceId'>): boolean =>
  failingMembers(tick).some((each) => !isSame(node)(each));

/** Since when the check has failed on more than half of the members; `null`: it does not. */
export const mostFailSinceMs = (tick: Assessment): number | null =>
  failingMembers(tick)
    .flatMap((node) => failureOf(tick, node)?.sinceMs ?? [])
    .toSorted((a, b) => a - b)[Math.floor(listedIn(tick).length / 2)] ?? null;

export const hasRecovered = (tick: Assessment, node: Member): boolean =>
  node.facts.membership === 'member' && certainlyServes(node.facts) && failureOf(tick, node) === undefined;

/** A check that answers, with an error or too late, is not stuck. A deployment or the member's own work may be the cause. */
export const stillAnswers = ({ facts }: Member): boolean => answersWithError(facts) || facts.serving.delay === 'late';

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
  return serving.traffic === 'no' || (process === 'ended' && mayBalancerNotice(tick, node, stopErrorsSinceMs));
};

/** Whether another member is slow, fails or gets no traffic, so that the fleet may have no capacity to spare. */
export const isPeerStrained = ({ nodes }: Assessment, node: Member): boolean =>
  nodes.some(
    ({ instanceId, facts }) =>
      instanceId !== node.instanceId &&
      facts.slot !== null &&
      (facts.serving.delay !== 'none' || facts.serving.traffic === 'no' || possiblyFailsUsers(facts)),
  );

/**
 * Keeps the record of load up to date. A check that still answers, only too late, waits in a queue. Beside another slow
 * or failing check that shows load without a drain, which would only add to the others' queues.
 */
export const loadAfter = (tick: Assessment, known: ApplicationRemedies['load']): ApplicationRemedies['load'] => {
  const { nowMs } = tick.observation;
  const current = known !== undefined && nowMs - known.seenAtMs < timeOf(tick, 'load') ? known : undefined;
  // A slow or silent peer delays deep checks too. They then spend no budget.
  const isOwnFailure = ({ instanceId }: Member): boolean =>
    activeGroupState(tick.state).nodes[instanceId]?.failingTime?.['application']?.atMs === nowMs;
  // The load balancer takes overloaded targets out in turn, and each then passes its check again.
  const goesOn = ({ facts }: Member): boolean =>
    current !== undefined && (current.isProven === true || certainlyServes(facts));
  const showsLoad = (node: Member): boolean =>
    (goesOn(node) || (node.facts.serving.delay === 'late' && isOwnFailure(node))) && isPeerStrained(tick, node);
  return failingMembers(tick).some(showsLoad) ? { ...current, seenAtMs: nowMs } : current;
};
