/**
 * Pairs each target group of the blue Auto Scaling group with its counterpart in the green one. A group may have
 * several target groups, for example for an admin port or an internal load balancer. Without the pairs, a failover
 * would forward to all of them equally and send some requests to the wrong port.
 */
import type { TargetGroup } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Fleet } from '../../config/fleet.ts';
import { type GroupColor, oppositeGroup } from '../../core/model/observed/identity.ts';
import { UnusableResponse } from '../inventory/group.ts';
import type { BalancerLayout } from './layout.ts';

/** The target groups of the blue and the green group. */
export type TargetsByGroup = Readonly<Record<GroupColor, readonly string[]>>;

/** Maps the ARN of a target group in use, blue or green, to the pair that it belongs to. */
export type TargetGroupPairs = ReadonlyMap<string, Readonly<Record<GroupColor, string>>>;

interface DescribedTargets {
  /** Excludes deleted target groups, which Auto Scaling groups keep listing. */
  readonly targets: TargetsByGroup;
  /**
   * AWS's descriptions of the target groups. They are not read, and the list is empty, if each Auto Scaling group has
   * at most one target group, because the pairing is then obvious.
   */
  readonly described: readonly TargetGroup[];
}

/** @throws CallFailed */
export const describeTargets = async (
  { targetGroups }: BalancerLayout,
  targets: TargetsByGroup,
  abortSignal: AbortSignal,
): Promise<DescribedTargets> => {
  const { blue, green } = targets;
  if (blue.length <= 1 && green.length <= 1) return { targets, described: [] };
  const described = await targetGroups([...blue, ...green], abortSignal);
  const isThere = (arn: string): boolean => described.some(({ TargetGroupArn }) => TargetGroupArn === arn);
  return { targets: { blue: blue.filter(isThere), green: green.filter(isThere) }, described };
};

/**
 * Finds the counterparts of the target groups in `used`.
 *
 * @throws UnusableResponse when a target group has no counterpart, or more than one
 */
export const pairsOf = (
  fleet: Fleet,
  { targets, described }: DescribedTargets,
  used: readonly string[],
): TargetGroupPairs => {
  const { blue, green } = targets;
  const [onlyBlue, onlyGreen] = [blue[0], green[0]];
  if (onlyBlue === undefined || onlyGreen === undefined) return new Map();
  if (blue.length === 1 && green.length === 1) {
    const pair = { blue: onlyBlue, green: onlyGreen };
    return new Map([onlyBlue, onlyGreen].map((arn) => [arn, pair]));
  }
  const pairs = used.flatMap((arn) => {
    const side = blue.includes(arn) ? 'blue' : green.includes(arn) ? 'green' : null;
    if (side === null) return [];
    const other = oppositeGroup(side);
    const alike = alikeOf(arn, targets[other], described);
    const [counterpart] = alike;
    if (counterpart === undefined || alike.length > 1) {
      throw new UnusableResponse(
        `target group ${arn} of fleet "${fleet.name}" has ${alike.length} counterparts on the ${other} side with its protocol and port: give it one`,
      );
    }
    const pair = side === 'blue' ? [arn, counterpart] : [counterpart, arn];
    const [onBlue = '', onGreen = ''] = pair;
    return pair.map((each) => [each, { blue: onBlue, green: onGreen }] as const);
  });
  return new Map(pairs);
};

/**
 * Selects the target groups with the same protocol and port. If several match, those with the same health check are
 * preferred.
 */
const alikeOf = (arn: string, others: readonly string[], described: readonly TargetGroup[]): readonly string[] => {
  const withSame = (arns: readonly string[], kindOf: (group: TargetGroup) => string) => {
    const kinds = new Map(described.map((each) => [each.TargetGroupArn ?? '', kindOf(each)]));
    return arns.filter((each) => kinds.get(each) === kinds.get(arn));
  };
  const alike = withSame(others, ({ Protocol, Port }) => `${Protocol} ${Port}`);
  const checkedAlike = withSame(alike, ({ ProtocolVersion, HealthCheckPort, HealthCheckPath }) =>
    [ProtocolVersion, HealthCheckPort, HealthCheckPath].join(' '),
  );
  return alike.length > 1 && checkedAlike.length > 0 ? checkedAlike : alike;
};
