/** How an Auto Scaling group is set up, beyond what a tick reads. */
import type { AutoScalingGroup, LaunchTemplateSpecification } from '@aws-sdk/client-auto-scaling';
import { DescribeTagsCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { describeGroup, FLEET_TAG, targetGroupArnsOf } from '../../aws/inventory/group.ts';
import { readTargetGroups } from '../../aws/inventory/target-groups.ts';
import { call } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import type { Fleet } from '../../config/fleet.ts';

export interface GroupSetup {
  readonly name: string;
  readonly arn: string;
  readonly max: number;
  /** The group has fewer instances than its desired capacity. */
  readonly isShort: boolean;
  readonly subnets: readonly string[];
  /** `unpropagated`: the group has the fleet's tag, but its new instances do not get it. */
  readonly tag: 'propagated' | 'unpropagated' | 'missing';
  /** The keys of the tags that new instances get. */
  readonly propagated: readonly string[];
  readonly suspended: readonly string[];
  /** The attached target groups that still exist. */
  readonly targetGroups: readonly TargetGroupSetup[];
  readonly classicBalancers: readonly string[];
  readonly launchTemplates: readonly TemplateUse[];
  readonly launchConfiguration: string | null;
}

interface TemplateUse {
  readonly template: LaunchTemplateSpecification;
  /** The overrides' instance types. Absent: the template's own type applies. */
  readonly instanceTypes?: readonly string[];
}

interface TargetGroupSetup {
  readonly name: string;
  readonly arn: string;
  readonly isTagged: boolean;
  /** The ports of its requests and of its health check. */
  readonly ports: readonly number[];
  /** What its health check asks for, such as `HTTP:8080/health`. */
  readonly healthCheck: string;
  /** The ARNs of its load balancers. */
  readonly balancers: readonly string[];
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
  const targetGroups = described.map(async (each) => {
    const { TargetGroupArn = '', TargetGroupName = '', LoadBalancerArns: balancers = [] } = each;
    const ports = [each.Port, each.HealthCheckPort].map(Number).filter(Number.isInteger);
    const command = new DescribeTagsCommand({ ResourceArns: [TargetGroupArn] });
    const { TagDescriptions = [] } = await call(
      'elasticloadbalancing:DescribeTags',
      balancing.send(command, { abortSignal }),
    );
    const isTagged = TagDescriptions.some(({ Tags = [] }) => Tags.some(isOurs));
    const healthCheck = `${each.HealthCheckProtocol}:${ports.at(-1)}${each.HealthCheckPath ?? ''}`;
    return { name: TargetGroupName, arn: TargetGroupArn, isTagged, ports, healthCheck, balancers };
  });
  const tag = found.Tags?.find(isOurs);
  const present = tag?.PropagateAtLaunch === true ? 'propagated' : 'unpropagated';
  return {
    name: found.AutoScalingGroupName ?? fleet.group,
    arn: found.AutoScalingGroupARN ?? '',
    max: found.MaxSize ?? 0,
    isShort: (found.Instances ?? []).length < (found.DesiredCapacity ?? 0),
    subnets: found.VPCZoneIdentifier?.match(/subnet-\w+/g) ?? [],
    tag: tag === undefined ? 'missing' : present,
    propagated: (found.Tags ?? []).flatMap(({ Key = '', PropagateAtLaunch }) =>
      PropagateAtLaunch === true ? Key : [],
    ),
    suspended: (found.SuspendedProcesses ?? []).map(({ ProcessName = '' }) => ProcessName),
    targetGroups: await Promise.all(targetGroups),
    classicBalancers: found.LoadBalancerNames ?? [],
    launchTemplates: templatesOf(found),
    launchConfiguration: found.LaunchConfigurationName ?? null,
  };
};

/**
 * Returns each template once. The group's own template is used only if there are no overrides, or by overrides without
 * a template.
 */
const templatesOf = (group: AutoScalingGroup): readonly TemplateUse[] => {
  const { LaunchTemplateSpecification, Overrides = [] } = group.MixedInstancesPolicy?.LaunchTemplate ?? {};
  const base = group.LaunchTemplate ?? LaunchTemplateSpecification;
  if (base === undefined) return [];
  if (Overrides.length === 0) return [{ template: base }];
  const byTemplate = Map.groupBy(Overrides, (each) => JSON.stringify(each.LaunchTemplateSpecification ?? base));
  return [...byTemplate.values()].map((overrides) => ({
    template: overrides[0]?.LaunchTemplateSpecification ?? base,
    instanceTypes: overrides.flatMap(({ InstanceType }) => InstanceType ?? []),
  }));
};
