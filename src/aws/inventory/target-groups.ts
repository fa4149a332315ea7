/** Target groups as they are described. */
import {
  DescribeTargetGroupsCommand,
  type ElasticLoadBalancingV2Client,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { CallFailed, call } from '../sdk/call.ts';

/** One by one: a single one that was deleted, and is still attached, would have all of them refused. @throws CallFailed */
export const readTargetGroups = async (
  client: ElasticLoadBalancingV2Client,
  targetGroupArns: readonly string[],
  abortSignal: AbortSignal,
): Promise<readonly TargetGroup[]> => {
  const found = targetGroupArns.map(async (arn): Promise<readonly TargetGroup[]> => {
    try {
      const command = new DescribeTargetGroupsCommand({ TargetGroupArns: [arn] });
      const answer = client.send(command, { abortSignal });
      return (await call('elasticloadbalancing:DescribeTargetGroups', answer)).TargetGroups ?? [];
    } catch (error) {
      if (isGoneTargetGroup(error)) return [];
      throw error;
    }
  });
  return (await Promise.all(found)).flat();
};

/** It was deleted; Auto Scaling groups go on naming it. */
export const isGoneTargetGroup = (error: unknown): boolean =>
  error instanceof CallFailed && /^TargetGroupNotFound(Exception)?$/.test(error.failure.code);
