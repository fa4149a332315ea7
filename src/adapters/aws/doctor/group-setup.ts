/** How an Auto Scaling group is set up, beyond what a tick reads. */
import type { LaunchTemplateSpecification } from '@aws-sdk/client-auto-scaling';
import { DescribeTagsCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Fleet } from '../../../config/fleet.ts';
import { describeGroup, FLEET_TAG, targetGroupArnsOf } from '../inventory/group.ts';
import { readTargetGroups } from '../inventory/target-groups.ts';
import { call } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';

export interface GroupSetup {
  readonly name: string;
  readonly arn: string;
  readonly max: number;
  /** `unpropagated`: the group has the fleet's tag, but its new instances do not get it. */
  readonly tag: 'propagated' | 'unpropagated' | 'missing';
  readonly suspended: readonly string[];
  /** The attached target groups that still exist. */
  readonly targetGroups: readonly TargetGroupSetup[];
  readonly launchTemplate: LaunchTemplateSpecification | null;
  readonly launchConfiguration: string | null;
}

interface TargetGroupSetup {
  readonly name: string;
  readonly arn: string;
  readonly isTagged: boolean;
}

/** @throws CallFailed, GroupGone */
export const readGroupSetup = async (
  clients: FleetParts['clients'],
  fleet: Fleet,
  abortSignal: AbortSignal,
): Promise<GroupSetup> => {
  const { autoScaling, balancing } = clients.retried;
  const found = await describeGroup(autoScaling, fleet, abortSignal);
  const isOurs = (tag: { Key?: string | undefined; Value?: string | undefined }): boolean =>
    tag.Key === FLEET_TAG && tag.Value === fleet.name;
  const described = await readTargetGroups(balancing, targetGroupArnsOf(found), abortSignal);
  const targetGroups = described.map(async ({ TargetGroupArn = '', TargetGroupName = '' }) => {
    const command = new DescribeTagsCommand({ ResourceArns: [TargetGroupArn] });
    const { TagDescriptions = [] } = await call(
      'elasticloadbalancing:DescribeTags',
      balancing.send(command, { abortSignal }),
    );
    const isTagged = TagDescriptions.some(({ Tags = [] }) => Tags.some(isOurs));
    return { name: TargetGroupName, arn: TargetGroupArn, isTagged };
  });
  const tag = found.Tags?.find(isOurs);
  const present = tag?.PropagateAtLaunch === true ? 'propagated' : 'unpropagated';
  return {
    name: found.AutoScalingGroupName ?? fleet.group,
    arn: found.AutoScalingGroupARN ?? '',
    max: found.MaxSize ?? 0,
    tag: tag === undefined ? 'missing' : present,
    suspended: (found.SuspendedProcesses ?? []).map(({ ProcessName = '' }) => ProcessName),
    targetGroups: await Promise.all(targetGroups),
    launchTemplate:
      found.LaunchTemplate ??
      found.MixedInstancesPolicy?.LaunchTemplate?.LaunchTemplateSpecification ??
      null,
    launchConfiguration: found.LaunchConfigurationName ?? null,
  };
};
