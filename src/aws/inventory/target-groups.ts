/** Describes target groups. */
import {
  DescribeTargetGroupAttributesCommand,
  DescribeTargetGroupsCommand,
  type ElasticLoadBalancingV2Client,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { call, hasCode, recover } from '../sdk/call.ts';

/**
 * Makes one request per target group, because one that is deleted but still attached would fail a combined request.
 * @throws CallFailed
 */
export const readTargetGroups = async (
  client: ElasticLoadBalancingV2Client,
  targetGroupArns: readonly string[],
  abortSignal: AbortSignal,
): Promise<readonly TargetGroup[]> => {
  const found = targetGroupArns.map(async (arn): Promise<readonly TargetGroup[]> => {
    const command = new DescribeTargetGroupsCommand({ TargetGroupArns: [arn] });
    const response = call('elasticloadbalancing:DescribeTargetGroups', client.send(command, { abortSignal }));
    return (await recover(response, isGoneTargetGroup, null))?.TargetGroups ?? [];
  });
  return (await Promise.all(found)).flat();
};

/** The attribute that says how long a deregistered target drains. */
export const DEREGISTRATION_DELAY = 'deregistration_delay.timeout_seconds';

/** @throws CallFailed */
export const readTargetGroupAttributes = async (
  client: ElasticLoadBalancingV2Client,
  TargetGroupArn: string,
  abortSignal: AbortSignal,
): Promise<ReadonlyMap<string, string>> => {
  const { Attributes = [] } = await call(
    'elasticloadbalancing:DescribeTargetGroupAttributes',
    client.send(new DescribeTargetGroupAttributesCommand({ TargetGroupArn }), { abortSignal }),
  );
  return new Map(Attributes.map(({ Key = '', Value = '' }) => [Key, Value]));
};

/** The target group was deleted. Auto Scaling groups keep listing deleted target groups. */
export const isGoneTargetGroup = hasCode(/^TargetGroupNotFound(Exception)?$/);
