/** Whether instances could be terminated, without terminating them. */
import { DescribeInstanceAttributeCommand, type EC2Client, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { done, doneIfAlready, mutate, type Result } from '../../aws/sdk/action-result.ts';
import { call, slicesOf } from '../../aws/sdk/call.ts';
import type { InstanceId, InstanceRef } from '../../core/model/observed/identity.ts';

/** EC2 reports that a dry run would succeed with the error `DryRunOperation`. */
export const terminateDryRun = async (
  client: EC2Client,
  targets: readonly InstanceRef[],
  abortSignal: AbortSignal,
): Promise<Result> => {
  // A dry run for one instance is enough, because the IAM policy treats all instances with the fleet's tag alike.
  const InstanceIds = targets.slice(0, 1).map(({ instanceId }) => instanceId);
  const command = new TerminateInstancesCommand({ DryRun: true, InstanceIds });
  const result = await mutate('ec2:TerminateInstances', abortSignal, async () => {
    await client.send(command, { abortSignal });
    return done('allowed');
  });
  return doneIfAlready(result, 'DryRunOperation', /./, 'allowed');
};

/**
 * How many instances are checked for termination protection in parallel. The limit exists because doctor shares the
 * account's EC2 request rate with the controller.
 */
const AT_ONCE = 10;

/** The instances with termination protection. @throws CallFailed */
export const findProtected = async (
  client: EC2Client,
  targets: readonly InstanceRef[],
  abortSignal: AbortSignal,
): Promise<readonly InstanceId[]> => {
  const ifProtected = async ({ instanceId }: InstanceRef): Promise<readonly InstanceId[]> => {
    const input = { InstanceId: instanceId, Attribute: 'disableApiTermination' } as const;
    const response = client.send(new DescribeInstanceAttributeCommand(input), { abortSignal });
    const { DisableApiTermination } = await call('ec2:DescribeInstanceAttribute', response);
    return DisableApiTermination?.Value === true ? [instanceId] : [];
  };
  const found: InstanceId[] = [];
  for (const slice of slicesOf(targets, AT_ONCE)) found.push(...(await Promise.all(slice.map(ifProtected))).flat());
  return found;
};
