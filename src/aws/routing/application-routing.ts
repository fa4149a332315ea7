/** Reads the Application Load Balancer configuration that a routing change depends on, and summarizes it for a tick. */
import type { Rule } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Routing } from '../../core/model/observed/failover.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { findObstacle } from './obstacles.ts';
import { type OtherRule, readOtherRules } from './other-rules.ts';
import { type ByRules, forwardedTo, type KnownRules, readRules, readSideTargets, sideOf } from './routing.ts';
import { describeTargets, type Pairs, pairsOf, type SideTargets } from './target-pairs.ts';

export interface KnownRouting {
  readonly rules: KnownRules;
  readonly targets: SideTargets;
  readonly others: readonly OtherRule[];
  readonly pairs: Pairs;
}

/** @throws CallFailed, UnusableResponse */
export const readKnown = async (parts: ByRules, signal: AbortSignal): Promise<KnownRouting> => {
  const [rules, attached] = await Promise.all([readRules(parts, signal), readSideTargets(parts, signal)]);
  const sides = await describeTargets(parts.layout, attached, signal);
  const { targets } = sides;
  const balancers = sides.described.flatMap(({ LoadBalancerArns = [] }) => LoadBalancerArns);
  const others = await readOtherRules(parts, { rules, targets, balancers }, signal);
  const led = [rules.users, ...others.filter(({ isTagged }) => isTagged)];
  // Throws if a target group has no unique counterpart, so that the failover is refused before it starts.
  const pairs = pairsOf(parts.fleet, sides, led.flatMap(forwardedTo));
  return { rules, targets, others, pairs };
};

/** @throws CallFailed, UnusableResponse */
export const readRouting = async (parts: ByRules, signal: AbortSignal): Promise<Routing> => {
  const { rules, targets, others } = await readKnown(parts, signal);
  const side = sideOf(rules.users, targets);
  const obstacle = await findObstacle(parts, { rules, targets }, signal);
  const [preview] = rules.previews;
  const leadTo = (to: GroupColor | null, rule: OtherRule): boolean =>
    to !== null && forwardedTo(rule).some((arn) => targets[to].includes(arn));
  const stranded = others.filter((each) => !each.isTagged && leadTo(side, each));
  const isHalf = others.some((each) => each.isTagged && side !== null && !leadTo(side, each));
  return {
    side,
    preview: preview === undefined ? null : sideOf(preview, targets),
    ...(stranded.length === 0 ? {} : { stranded: stranded.map(({ arn }) => arn) }),
    ...(isHalf ? { isHalf } : {}),
    ...(obstacle === null ? {} : { obstacle }),
  };
};

/** Maps a rule's target groups to their counterparts in the given group. Unrelated target groups are unchanged. */
export const counterparts = (rule: Pick<Rule, 'Actions'>, side: GroupColor, pairs: Pairs): readonly string[] => [
  ...new Set(forwardedTo(rule).map((arn) => pairs.get(arn)?.[side] ?? arn)),
];
