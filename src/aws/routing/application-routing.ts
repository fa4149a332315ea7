/** Reads the Application Load Balancer configuration that a routing change depends on, and summarizes it for a tick. */
import type { Rule } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Routing } from '../../core/model/observed/failover.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { findObstacle } from './obstacles.ts';
import { type OtherRule, readOtherRules } from './other-rules.ts';
import {
  type AlbRoutingParts,
  forwardedTo,
  type ListenerRules,
  readGroupTargets,
  readRules,
  routedGroupOf,
  userPoolsOf,
} from './routing.ts';
import { describeTargets, pairsOf, type TargetGroupPairs, type TargetsByGroup } from './target-pairs.ts';

export interface RoutingConfig {
  readonly rules: ListenerRules;
  readonly targets: TargetsByGroup;
  readonly others: readonly OtherRule[];
  readonly pairs: TargetGroupPairs;
}

/** @throws CallFailed, UnusableResponse */
export const readRoutingConfig = async (parts: AlbRoutingParts, signal: AbortSignal): Promise<RoutingConfig> => {
  const [rules, attached] = await Promise.all([readRules(parts, signal), readGroupTargets(parts, signal)]);
  const sides = await describeTargets(parts.layout, attached, signal);
  const { targets } = sides;
  const balancers = sides.described.flatMap(({ LoadBalancerArns = [] }) => LoadBalancerArns);
  const others = await readOtherRules(parts, { rules, targets, balancers }, signal);
  const managedRules = [rules.users, ...others.filter(({ isTagged }) => isTagged)];
  // Throws if a target group has no unique counterpart, so that the failover is refused before it starts.
  const pairs = pairsOf(parts.fleet, sides, managedRules.flatMap(forwardedTo));
  return { rules, targets, others, pairs };
};

/** @throws CallFailed, UnusableResponse */
export const readRouting = async (parts: AlbRoutingParts, signal: AbortSignal): Promise<Routing> => {
  const { rules, targets, others } = await readRoutingConfig(parts, signal);
  const side = routedGroupOf(rules.users, targets);
  const obstacle = await findObstacle(parts, { rules, targets }, signal);
  const [preview] = rules.previews;
  const forwardsTo = (to: GroupColor | null, rule: OtherRule): boolean =>
    to !== null && forwardedTo(rule).some((arn) => targets[to].includes(arn));
  const stranded = others.filter((each) => !each.isTagged && forwardsTo(side, each));
  const isHalf = others.some((each) => each.isTagged && side !== null && !forwardsTo(side, each));
  const userPools = userPoolsOf([rules.users, ...others.filter(({ isTagged }) => isTagged)]);
  const unnamedPools = userPools.filter((arn) => parts.routing.userPools?.includes(arn) !== true);
  return {
    side,
    preview: preview === undefined ? null : routedGroupOf(preview, targets),
    ...(stranded.length === 0 ? {} : { stranded: stranded.map(({ arn }) => arn) }),
    ...(unnamedPools.length === 0 ? {} : { unnamedPools }),
    ...(isHalf ? { isHalf } : {}),
    ...(obstacle === null ? {} : { obstacle }),
  };
};

/** Maps a rule's target groups to their counterparts in the given group. Unrelated target groups are unchanged. */
export const counterparts = (
  rule: Pick<Rule, 'Actions'>,
  side: GroupColor,
  pairs: TargetGroupPairs,
): readonly string[] => [...new Set(forwardedTo(rule).map((arn) => pairs.get(arn)?.[side] ?? arn))];
