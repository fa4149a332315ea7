/**
 * Reads the settings of an Auto Scaling group for the commands `doctor`, `audit` and `init`. The controller's
 * `readGroup` rejects a group that Quorate cannot manage. This reader accepts any group, because these commands exist
 * to report what is wrong with it.
 */
import type { AutoScalingClient, AutoScalingGroup, LaunchTemplateSpecification } from '@aws-sdk/client-auto-scaling';
import type { Fleet } from '../../config/fleet.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { describeGroup, describeGroups, FLEET_TAG, targetGroupArnsOf } from './group.ts';
import { type HealthyPercentages, percentagesOf } from './refresh-batch.ts';

export interface GroupSettings {
  readonly name: string;
  readonly arn: string;
  readonly min: number;
  readonly max: number;
  readonly desired: number;
  readonly instances: readonly GroupInstance[];
  readonly subnets: readonly string[];
  /** The value of the tag `quorate:fleet`. */
  readonly tag: string | null;
  /** The keys of the tags that new instances get. */
  readonly propagated: readonly string[];
  /** `EC2`, `ELB` and others. */
  readonly checkTypes: readonly string[];
  readonly graceS: number;
  /** The percentages of an instance refresh that does not specify its own. */
  readonly healthyPercentages: HealthyPercentages | null;
  /** New instances are protected from scale-in. */
  readonly protectsNew: boolean;
  readonly suspended: readonly string[];
  /** May include target groups that were deleted. */
  readonly targetGroupArns: readonly string[];
  readonly classicBalancers: readonly string[];
  readonly launchTemplates: readonly TemplateUse[];
  readonly launchConfiguration: string | null;
  /** The group exactly as AWS returned it. `quorate init` copies it to create the standby group for failovers. */
  readonly description: AutoScalingGroup;
}

interface GroupInstance {
  readonly instanceId: InstanceId;
  readonly zone: string;
  readonly lifecycle: string;
  /** Protected from scale-in. */
  readonly isProtected: boolean;
}

interface TemplateUse {
  readonly template: LaunchTemplateSpecification;
  /**
   * The instance types that the mixed instances policy sets for this template. If the field is absent, the template's
   * own instance type applies.
   */
  readonly instanceTypes?: readonly string[];
  /** The image with which the mixed instances policy replaces the template's own. */
  readonly image?: string;
}

/** Without these processes a terminated instance is not replaced, or its replacement receives no traffic. */
export const REQUIRED_PROCESSES: readonly string[] = ['Launch', 'Terminate', 'AddToLoadBalancer'];

/** @throws CallFailed, GroupGone */
export const readGroupSettings = async (
  client: AutoScalingClient,
  fleet: Fleet,
  signal: AbortSignal,
): Promise<GroupSettings> => groupSettingsOf(await describeGroup(client, fleet, signal));

/** Every group of the account and region. @throws CallFailed */
export const listGroupSettings = async (
  client: AutoScalingClient,
  signal: AbortSignal,
): Promise<readonly GroupSettings[]> => (await describeGroups(client, {}, signal)).map(groupSettingsOf);

export const groupSettingsOf = (group: AutoScalingGroup): GroupSettings => ({
  name: group.AutoScalingGroupName ?? '',
  arn: group.AutoScalingGroupARN ?? '',
  min: group.MinSize ?? 0,
  max: group.MaxSize ?? 0,
  desired: group.DesiredCapacity ?? 0,
  instances: (group.Instances ?? []).map((instance) => ({
    instanceId: instance.InstanceId ?? '',
    zone: instance.AvailabilityZone ?? '',
    lifecycle: instance.LifecycleState ?? '',
    isProtected: instance.ProtectedFromScaleIn === true,
  })),
  subnets: group.VPCZoneIdentifier?.match(/subnet-\w+/g) ?? [],
  tag: group.Tags?.find(({ Key }) => Key === FLEET_TAG)?.Value ?? null,
  propagated: (group.Tags ?? []).flatMap(({ Key = '', PropagateAtLaunch }) => (PropagateAtLaunch === true ? Key : [])),
  checkTypes: (group.HealthCheckType ?? 'EC2').split(','),
  graceS: group.HealthCheckGracePeriod ?? 0,
  healthyPercentages: percentagesOf(group.InstanceMaintenancePolicy),
  protectsNew: group.NewInstancesProtectedFromScaleIn === true,
  suspended: (group.SuspendedProcesses ?? []).map(({ ProcessName = '' }) => ProcessName),
  targetGroupArns: targetGroupArnsOf(group),
  classicBalancers: group.LoadBalancerNames ?? [],
  launchTemplates: templatesOf(group),
  launchConfiguration: group.LaunchConfigurationName ?? null,
  description: group,
});

/**
 * Lists each launch template that the group can launch from, once for each image. An override in a mixed instances policy may name its
 * own template. The group's base template is listed only if there are no overrides, or if some override names no
 * template.
 */
const templatesOf = (group: AutoScalingGroup): readonly TemplateUse[] => {
  const { LaunchTemplateSpecification, Overrides = [] } = group.MixedInstancesPolicy?.LaunchTemplate ?? {};
  const base = group.LaunchTemplate ?? LaunchTemplateSpecification;
  if (base === undefined) return [];
  if (Overrides.length === 0) return [{ template: base }];
  const byTemplate = Map.groupBy(Overrides, (each) =>
    JSON.stringify([each.LaunchTemplateSpecification ?? base, each.ImageId]),
  );
  return [...byTemplate.values()].map((overrides) => ({
    template: overrides[0]?.LaunchTemplateSpecification ?? base,
    instanceTypes: overrides.flatMap(({ InstanceType }) => InstanceType ?? []),
    ...(overrides[0]?.ImageId !== undefined && { image: overrides[0].ImageId }),
  }));
};
