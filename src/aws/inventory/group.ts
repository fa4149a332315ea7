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

/** Opt-in tag of groups and instances (I11). */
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
  /** The warm-up that an instance refresh uses if it specifies none. */
  readonly warmupS: number;
  /** Suspensions that indicate that another actor is changing the group. Quorate must not interfere. */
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
    paginateDescribeAutoScalingGroups({ client }, query, { abortSignal }),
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
    // Set only while the group is being deleted.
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
    warmupS: warmupOf(found),
    suspendedBy: suspendedProcesses(found),
    tags,
  };
};

/** A default instance warm-up of -1 means that it was removed. */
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

/** Target groups can be attached through two APIs, and appear in that API's list or in both lists. */
export const targetGroupArnsOf = (found: AutoScalingGroup): readonly string[] => {
  const sources = (found.TrafficSources ?? [])
    .filter((source) => source.Type === undefined || source.Type === 'elbv2')
    .map((source) => source.Identifier ?? '')
    .filter((identifier) => identifier.includes(':targetgroup/'));
  return [...new Set([...(found.TargetGroupARNs ?? []), ...sources])];
};
