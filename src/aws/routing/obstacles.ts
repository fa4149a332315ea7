/**
 * Finds settings of an Application Load Balancer that would keep the verification request from reaching the new group.
 * A failover sends that request to test the new group before it switches traffic. Quorate only reports these settings
 * and never changes them.
 */
import type { Rule } from '@aws-sdk/client-elastic-load-balancing-v2';
import { balancerOf } from '../../config/balancer-arn.ts';
import type { VerificationObstacle } from '../../core/model/observed/failover.ts';
import { type VerificationRequest, verificationRequestOf } from '../../prober/verification-request.ts';
import { readingOf } from '../sdk/call.ts';
import { type AlbRoutingParts, authenticates, forwardedTo, type ListenerRules } from './routing.ts';
import { limitsSource, tokenOf } from './rule-guards.ts';
import { mayMatch, onlyPathOf } from './rule-match.ts';
import type { TargetsByGroup } from './target-pairs.ts';

interface RulesAndTargets {
  readonly rules: ListenerRules;
  readonly targets: TargetsByGroup;
}

/** The largest priority number that a listener rule can have. Rules with larger numbers are evaluated later. */
const PRIORITY_MAX = 50_000;

const priorityOf = ({ IsDefault, Priority }: Rule): number =>
  IsDefault === true ? PRIORITY_MAX + 1 : Number(Priority);

/**
 * Returns the priority for the verification rule, or the reason why the rule must not be created. The lowest free
 * priority number is chosen, because the listener evaluates rules from the lowest number up.
 */
export const priorityForRule = (
  { rules: { all, users, previews }, targets }: RulesAndTargets,
  request: VerificationRequest,
): { readonly priority: number } | { readonly refusal: string } => {
  if (onlyPathOf(request).length === 0)
    return {
      refusal: 'a rule cannot be limited to the path to verify: set routing.verify.path to letters, digits and /_-.~',
    };
  // The verification rule must not bypass authentication. Quorate cannot always predict which rule protects the path to
  // verify, so it refuses if any rule authenticates users and forwards to one of the fleet's groups.
  const ours = [...targets.blue, ...targets.green];
  const isProtected = (rule: Rule): boolean =>
    authenticates(rule) && forwardedTo(rule).some((arn) => ours.includes(arn));
  if (all.some(isProtected))
    return {
      refusal: 'the listener authenticates users, and a verification rule would bypass that',
    };
  const taken = new Set(all.filter((rule) => !previews.includes(rule)).map(priorityOf));
  for (let priority = 1; priority < priorityOf(users); priority += 1) {
    if (!taken.has(priority)) return { priority };
  }
  return {
    refusal: `no priority is free before the rule that routes traffic (priority ${users.Priority}): give that rule a higher number`,
  };
};

/** @returns `null` if no obstacle is known. @throws CallFailed */
export const findObstacle = async (
  parts: AlbRoutingParts,
  known: RulesAndTargets,
  signal: AbortSignal,
): Promise<VerificationObstacle | null> => {
  const place = priorityForRule(known, verificationRequestOf(parts.fleet, parts.routing));
  if ('refusal' in place) return { cause: 'rule', reason: place.refusal };
  const [interception, otherPort] = await Promise.all([
    findInterception(parts, known.rules, place.priority, signal),
    findOtherPort(parts, known.rules, signal),
  ]);
  if (interception !== null) return interception;
  return otherPort === null ? null : { cause: 'path', reason: otherPort };
};

/**
 * Finds reasons why the verification request would not reach the verification rule. For example, a rule with an earlier
 * priority may forward it to the old group, whose response would be mistaken for the new group's.
 */
const findInterception = async (
  { fleet, routing, layout, probers }: AlbRoutingParts,
  { all, previews, listener }: ListenerRules,
  freePriority: number,
  signal: AbortSignal,
): Promise<VerificationObstacle | null> => {
  const [rule] = previews;
  const request = verificationRequestOf(fleet, routing, tokenOf(rule));
  if (rule !== undefined && probers.length === 0 && limitsSource(rule))
    return { cause: 'request', reason: 'the verification rule admits only the deployed probers' };
  if (rule !== undefined && !mayMatch(rule, request))
    return {
      cause: 'request',
      reason: 'the path to verify was changed after the verification rule was created',
    };
  const own = rule === undefined ? freePriority : priorityOf(rule);
  const matching = all.filter((each) => priorityOf(each) < own && mayMatch(each, request));
  const earlier = matching.find((each) => !onlyRefuses(each)) ?? matching[0];
  if (earlier !== undefined) {
    const reason = `the rule with priority ${earlier.Priority} may match the verification request first: free a priority before it, or change routing.verify`;
    // An earlier rule that only redirects or returns 4xx is treated like a wrong path: it explains a 3xx or 4xx
    // response, and any other response can be trusted to come from the new group.
    return { cause: onlyRefuses(earlier) ? 'path' : 'request', reason };
  }
  if (!routing.isSecure) return null;
  const listeners = await layout.listeners([balancerOf(listener)], signal);
  const described = listeners.find(({ ListenerArn }) => ListenerArn === listener);
  return described?.MutualAuthentication?.Mode === 'verify'
    ? { cause: 'request', reason: 'the listener requires a client certificate' }
    : null;
};

const onlyRefuses = ({ Actions = [] }: Rule): boolean =>
  Actions.every(
    ({ Type, FixedResponseConfig }) => Type === 'redirect' || FixedResponseConfig?.StatusCode?.startsWith('4') === true,
  );

/**
 * Detects that the verification request would go to a port that may not serve its path. The path defaults to
 * `application.path`, which may exist only on a management port that the load balancer does not forward to.
 */
const findOtherPort = async (
  { fleet: { application }, routing, layout }: AlbRoutingParts,
  { users }: ListenerRules,
  signal: AbortSignal,
): Promise<string | null> => {
  if (application === null || routing.verify?.path !== undefined) return null;
  const groups = await readingOf(layout.targetGroups(forwardedTo(users), signal));
  // Ignore a failed read. The port mismatch would only help to explain a failed verification request, so it is not
  // worth failing the whole routing read.
  if (!groups.ok) return null;
  const other = groups.value.find(({ Port = application.port }) => Port !== application.port);
  return other === undefined
    ? null
    : `${application.path} is served on port ${application.port}, but the load balancer forwards to port ${other.Port}: set routing.verify.path to a page on that port`;
};
