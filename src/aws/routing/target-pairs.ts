/**
 * Which target group of the other side takes the place of one that is used now. An Auto Scaling group may have several, for an
 * admin port or an internal load balancer: sending users to all of them alike would send some to the wrong port.
 */
import type { TargetGroup } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Fleet } from '../../config/fleet.ts';
import { type GroupColor, oppositeGroup } from '../../core/model/observed/identity.ts';
import { AnswerUnusable } from '../inventory/group.ts';
import type { Layout } from './layout.ts';

/** The target groups of each side. */
export type SideTargets = Readonly<Record<GroupColor, readonly string[]>>;

/** By the ARN of one that is used on either side: its counterpart on each side, itself included. */
export type Pairs = ReadonlyMap<string, Readonly<Record<GroupColor, string>>>;

interface DescribedTargets {
  /** Without those that were deleted: Auto Scaling groups go on naming them. */
  readonly targets: SideTargets;
  /** None where each side has one, and there is nothing to tell apart. */
  readonly described: readonly TargetGroup[];
}

/** @throws CallFailed */
export const describeTargets = async (
  { targetGroups }: Layout,
  targets: SideTargets,
  abortSignal: AbortSignal,
): Promise<DescribedTargets> => {
  const { blue, green } = targets;
  if (blue.length <= 1 && green.length <= 1) return { targets, described: [] };
  const described = await targetGroups([...blue, ...green], abortSignal);
  const isThere = (arn: string): boolean => described.some(({ TargetGroupArn }) => TargetGroupArn === arn);
  return { targets: { blue: blue.filter(isThere), green: green.filter(isThere) }, described };
};

/**
 * Counterparts of the groups that are in `used`.
 *
 * @throws AnswerUnusable when one has no counterpart, or more than one
 */
export const pairsOf = (fleet: Fleet, { targets, described }: DescribedTargets, used: readonly string[]): Pairs => {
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
      throw new AnswerUnusable(
        `target group ${arn} of fleet "${fleet.name}" has ${alike.length} counterparts on the ${other} side with its protocol and port: give it one`,
      );
    }
    const pair = side === 'blue' ? [arn, counterpart] : [counterpart, arn];
    const [onBlue = '', onGreen = ''] = pair;
    return pair.map((each) => [each, { blue: onBlue, green: onGreen }] as const);
  });
  return new Map(pairs);
};

/** Those with its protocol and port; of several, those with its health check as well. */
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
