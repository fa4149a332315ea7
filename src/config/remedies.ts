/**
 * The remediations that are lighter than a replacement, as set in the fleets file: early deregistration and restart.
 */
import { DEREGISTER_AFTER_MS, FAST, isLowCost, type Policy } from '../core/policy.ts';
import { formatDuration, parseDuration } from './duration.ts';
import type { FleetEntry } from './fleets-schema.ts';
import { toRouting } from './routing.ts';
import type { ValidationRule } from './routing-problems.ts';
import type { UnlocatedProblem } from './yaml-source.ts';

/** The names that the parameter `Cluster` of infra/host/ask-host.yml accepts. */
const READABLE_CLUSTER = /^[A-Za-z0-9][\w:.@-]*$/;

const BUDGET_MIN_MS = 5_000;

/**
 * Whether the fleets file routes traffic through a Network Load Balancer. One that the file does not name is detected
 * at run time instead, when Quorate reads the group's inventory from AWS.
 */
const namesNetworkBalancer = ({ routing }: FleetEntry): boolean => toRouting(routing)?.kind === 'network';

/**
 * Returns the policy fields for restart and early deregistration, from the fleet's profile and its overrides. The field
 * of a remediation that is turned off is omitted.
 */
export const remediesOf = (
  entry: FleetEntry,
  tickEveryMs: number,
): Pick<
  Policy,
  | 'restart'
  | 'restartFollowsHosts'
  | 'deregisterAfterMs'
  | 'isDeregisterAfterSet'
  | 'witnessedToleranceMs'
  | 'restartMajority'
  | 'leavesDegraded'
> &
  Partial<Pick<Policy, 'failureBudgetMs'>> => {
  const { profile, policy } = entry;
  const isFast = profile === 'fast';
  const isOff = profile === 'careful' || isLowCost(tickEveryMs) || namesNetworkBalancer(entry);
  const defaultMs = isOff ? null : isFast ? FAST.deregisterAfterMs : DEREGISTER_AFTER_MS;
  const afterMs = policy.deregisterAfter === undefined ? defaultMs : parseDuration(policy.deregisterAfter);
  const budgetMs = parseDuration(policy.failureBudget ?? '');
  return {
    ...(budgetMs !== null && { failureBudgetMs: budgetMs }),
    ...(policy.failureBudget === 'off' && { leavesDegraded: true }),
    ...(afterMs !== null && { deregisterAfterMs: afterMs }),
    ...(policy.deregisterAfter !== undefined && { isDeregisterAfterSet: true }),
    // A unit can start its member again, unless its host says otherwise.
    ...((isFast || (policy.restart ?? entry.member.service !== undefined)) && { restart: true }),
    ...(!isFast && policy.restart === undefined && { restartFollowsHosts: true }),
    ...(isFast && { witnessedToleranceMs: FAST.witnessedToleranceMs }),
    ...(policy.restartMajority !== undefined && { restartMajority: policy.restartMajority }),
  };
};

export const remedyProblems = (
  name: string,
  entry: FleetEntry,
  { tickEveryMs, silenceToleranceMs, failureBudgetMs }: Policy,
): readonly UnlocatedProblem[] => {
  const { restart, restartMajority = false, deregisterAfter = 'off' } = entry.policy;
  const isFast = entry.profile === 'fast';
  const rules: readonly ValidationRule[] = [
    [
      isFast && restart === false,
      ['restart'],
      'found false beside profile fast, whose early kills need the restart; remove this line, or choose profile balanced',
    ],
    [
      restartMajority && entry.prefer === 'data',
      ['restartMajority'],
      'found true beside prefer: data, which trusts no counted copy; remove one of the two',
    ],
    [
      restartMajority && restart === false,
      ['restartMajority'],
      'found true beside restart: false, so the members would stay down; remove one of the two',
    ],
    [
      restartMajority && !READABLE_CLUSTER.test(entry.member.cluster),
      ['restartMajority'],
      'found true, but hosts can read the backup count only if member.cluster has just letters, digits and :_.@-; remove this line',
    ],
    [
      restartMajority && isLowCost(tickEveryMs),
      ['restartMajority'],
      `found true beside tickEvery: ${formatDuration(tickEveryMs)}, which is too rare to know the state before a fault; remove one of the two`,
    ],
    [
      isFast && tickEveryMs > FAST.witnessedToleranceMs,
      ['tickEvery'],
      `found ${formatDuration(tickEveryMs)} beside profile fast, whose tolerance is ${formatDuration(FAST.witnessedToleranceMs)}; remove this line, or choose profile balanced`,
    ],
    [
      deregisterAfter !== 'off' && namesNetworkBalancer(entry),
      ['deregisterAfter'],
      `found ${deregisterAfter} beside a Network Load Balancer, which takes minutes to register a target again; allowed: off`,
    ],
    [
      (parseDuration(deregisterAfter) ?? 0) >= silenceToleranceMs,
      ['deregisterAfter'],
      `found ${deregisterAfter}, by when the member is evicted; allowed: less than the silence tolerance (${formatDuration(silenceToleranceMs)}), or off`,
    ],
    [
      failureBudgetMs < BUDGET_MIN_MS,
      ['failureBudget'],
      `found ${entry.policy.failureBudget}, which a few missed probes would spend; allowed: at least ${formatDuration(BUDGET_MIN_MS)}, or off`,
    ],
  ];
  return rules
    .filter(([isBroken]) => isBroken)
    .map(([, field, message]) => ({ path: ['fleets', name, 'policy', ...field], message }));
};
