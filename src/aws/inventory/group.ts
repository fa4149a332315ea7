/** The fleet's Auto Scaling group, and the target groups it registers its instances in. */
import {
  type AutoScalingClient,
  type AutoScalingGroup,
  type DescribeAutoScalingGroupsCommandInput,
  paginateDescribeAutoScalingGroups,
  type TagDescription,
} from '@aws-sdk/client-auto-scaling';
import type { Fleet } from '../../config/fleet.ts';
import { QuorateError } from '../../controller/errors.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { OtherActor } from '../../core/model/observed/inventory.ts';
import { pagesOf } from '../sdk/call.ts';
import { suspendedProcesses } from './other-actors.ts';
import { type HealthyPercentages, percentagesOf } from './refresh-batch.ts';

/**
 * The tag that opts a group or instance in to Quorate. Its value is the fleet's name. The opt-in tag rule (I11) blocks
 * actions on resources without it.
 */
export const FLEET_TAG = 'quorate:fleet';

/** AWS responded, but the response is unusable. The message is written for operators. */
export class UnusableResponse extends QuorateError {
  override readonly name: string = 'AnswerUnusable';
}

/** AWS reported that the group does not exist. */
export class GroupGone extends UnusableResponse {
  override readonly name = 'GroupGone';
}

export class GroupBeingDeleted extends UnusableResponse {
  override readonly name = 'GroupBeingDeleted';
}

export interface GroupMember {
  readonly instanceId: InstanceId;
  readonly zone: string;
  readonly lifecycle: string;
  readonly isMarkedUnhealthy: boolean;
}

export interface Group {
  readonly tagged: boolean;
  readonly desired: number;
  readonly max: number;
  readonly min: number;
  readonly members: readonly GroupMember[];
  readonly targetGroupArns: readonly string[];
  /** Suspended processes, regardless of who suspended them. */
  readonly suspended: readonly string[];
  readonly isCheckedByBalancer: boolean;
  /** The health check grace period, in seconds. */
  readonly graceS: number;
  /** The instance warm-up, in seconds, that an instance refresh uses if the refresh does not specify its own. */
  readonly warmupS: number;
  /** The percentages of an instance refresh that does not specify its own. */
  readonly healthyPercentages: HealthyPercentages | null;
  /**
   * One entry for each of `Launch` and `Terminate` that is suspended. Such a suspension indicates that a person or
   * another program is changing the group, so Quorate must not interfere.
   */
  readonly suspendedBy: readonly OtherActor[];
  readonly tags: readonly TagDescription[];
}

/** @throws CallFailed, UnusableResponse */
export const readGroup = async (client: AutoScalingClient, fleet: Fleet, abortSignal: AbortSignal): Promise<Group> =>
  groupOf(await describeGroup(client, fleet, abortSignal), fleet);

/** Every page of the groups that match the query. @throws CallFailed */
export const describeGroups = async (
  client: AutoScalingClient,
  query: DescribeAutoScalingGroupsCommandInput,
  abortSignal: AbortSignal,
): Promise<readonly AutoScalingGroup[]> => {
  const pages = await pagesOf(
    'autoscaling:DescribeAutoScalingGroups',
    paginateDescribeAutoScalingGroups({ client }, { ...query }, { abortSignal }),
  );
  return pages.flatMap((page) => page.AutoScalingGroups ?? []);
};

/** @throws CallFailed, GroupGone */
export const describeGroup = async (
  client: AutoScalingClient,
  fleet: Fleet,
  abortSignal: AbortSignal,
): Promise<AutoScalingGroup> => {
  const groups = await describeGroups(client, { AutoScalingGroupNames: [fleet.group] }, abortSignal);
  const found = groups.find((group) => group.AutoScalingGroupName === fleet.group);
  if (found === undefined) {
    throw new GroupGone(
      `there is no Auto Scaling group "${fleet.group}" in this account and region: correct \`group\` of fleet "${fleet.name}" or create the group`,
    );
  }
  return found;
};

const groupOf = (found: AutoScalingGroup, fleet: Fleet): Group => {
  if (found.Status !== undefined) {
    // AWS sets `Status` only while the group is being deleted.
    throw new GroupBeingDeleted(
      `Auto Scaling group "${fleet.group}" reports "${found.Status}": remove fleet "${fleet.name}" from the fleets file if that is meant`,
    );
  }
  if (hasWeightedCapacity(found)) {
    throw new UnusableResponse(
      `Auto Scaling group "${fleet.group}" counts its capacity in weights, vCPUs or memory: Quorate needs one in which each instance counts as one`,
    );
  }
  if (found.DesiredCapacity === undefined) {
    throw new UnusableResponse(`Auto Scaling group "${fleet.group}" came without a desired capacity`);
  }
  if (found.MaxSize === undefined) {
    throw new UnusableResponse(`Auto Scaling group "${fleet.group}" came without a maximum size`);
  }
  if (found.MinSize === undefined) {
    throw new UnusableResponse(`Auto Scaling group "${fleet.group}" came without a minimum size`);
  }
  const tags = found.Tags ?? [];
  return {
    tagged: tags.some((tag) => tag.Key === FLEET_TAG && tag.Value === fleet.name),
    desired: found.DesiredCapacity,
    max: found.MaxSize,
    min: found.MinSize,
    members: (found.Instances ?? []).map((instance) => ({
      instanceId: instance.InstanceId ?? '',
      zone: instance.AvailabilityZone ?? '',
      lifecycle: instance.LifecycleState ?? '',
      isMarkedUnhealthy: instance.HealthStatus?.toLowerCase() === 'unhealthy',
    })),
    targetGroupArns: targetGroupArnsOf(found),
    suspended: (found.SuspendedProcesses ?? []).map(({ ProcessName }) => ProcessName ?? ''),
    // `HealthCheckType` is a comma-separated list.
    isCheckedByBalancer: (found.HealthCheckType ?? '').split(',').includes('ELB'),
    graceS: found.HealthCheckGracePeriod ?? 0,
    warmupS: warmupOf(found),
    healthyPercentages: percentagesOf(found.InstanceMaintenancePolicy),
    suspendedBy: suspendedProcesses(found),
    tags,
  };
};

/**
 * Returns the group's default instance warm-up, or its health check grace period if it has none. AWS reports -1 for a
 * default warm-up that was removed.
 */
const warmupOf = ({ DefaultInstanceWarmup = -1, HealthCheckGracePeriod = 0 }: AutoScalingGroup): number =>
  DefaultInstanceWarmup >= 0 ? DefaultInstanceWarmup : HealthCheckGracePeriod;

/** With weighted capacity the desired capacity is not a member count, so quorum cannot be derived from it. */
const hasWeightedCapacity = ({
  DesiredCapacityType = 'units',
  MixedInstancesPolicy,
  Instances = [],
}: AutoScalingGroup): boolean => {
  const overrides = MixedInstancesPolicy?.LaunchTemplate?.Overrides ?? [];
  const weights = [...overrides, ...Instances].map(({ WeightedCapacity = '1' }) => WeightedCapacity);
  return DesiredCapacityType !== 'units' || weights.some((weight) => weight !== '1');
};

/**
 * Merges `TargetGroupARNs` and `TrafficSources`. A target group can be attached through either of two APIs, and AWS may
 * report it in only one of the lists or in both.
 */
export const targetGroupArnsOf = (found: AutoScalingGroup): readonly string[] => {
  const sources = (found.TrafficSources ?? [])
    .filter((source) => source.Type === undefined || source.Type === 'elbv2')
    .map((source) => source.Identifier ?? '')
    .filter((identifier) => identifier.includes(':targetgroup/'));
  return [...new Set([...(found.TargetGroupARNs ?? []), ...sources])];
};
