/** Describes target groups. */
import {
  DescribeTargetGroupsCommand,
  type ElasticLoadBalancingV2Client,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { CallFailed, call } from '../sdk/call.ts';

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
    try {
      const command = new DescribeTargetGroupsCommand({ TargetGroupArns: [arn] });
      const response = client.send(command, { abortSignal });
      return (await call('elasticloadbalancing:DescribeTargetGroups', response)).TargetGroups ?? [];
    } catch (error) {
      if (isGoneTargetGroup(error)) return [];
      throw error;
    }
  });
  return (await Promise.all(found)).flat();
};

/** The target group was deleted. Auto Scaling groups keep listing deleted target groups. */
export const isGoneTargetGroup = (error: unknown): boolean =>
  error instanceof CallFailed && /^TargetGroupNotFound(Exception)?$/.test(error.failure.code);
