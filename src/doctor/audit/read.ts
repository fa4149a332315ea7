/**
 * Reads all facts about a fleet with the operator's IAM permissions. A failed read records its error, and the others
 * continue.
 */

import {
  type AutoScalingGroup,
  DescribeLifecycleHooksCommand,
  DescribeWarmPoolCommand,
  paginateDescribeAutoScalingGroups,
} from '@aws-sdk/client-auto-scaling';
import type { EC2Client } from '@aws-sdk/client-ec2';
import {
  DescribeTargetGroupAttributesCommand,
  type ElasticLoadBalancingV2Client,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { listAgents } from '../../aws/inventory/agents.ts';
import { FLEET_TAG, targetGroupArnsOf, UnusableResponse } from '../../aws/inventory/group.ts';
import { instancesById } from '../../aws/inventory/instances.ts';
import { readTargetGroups } from '../../aws/inventory/target-groups.ts';
import { withNamedGroup } from '../../aws/inventory/traffic-group.ts';
import { call, pagesOf, within } from '../../aws/sdk/call.ts';
import { forManualRetry } from '../../aws/sdk/failure.ts';
import type { Fleet } from '../../config/fleet.ts';
import { QuorateError } from '../../controller/errors.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { readController } from './controller.ts';
import type { AuditFacts, AuditSources, GroupFacts, HookFacts, TargetGroupFacts } from './facts.ts';
import { readHosts } from './hosts.ts';

/** Deadline for all reads except those from the hosts. */
const DEADLINE_MS = 15_000;

export const readFacts = async (given: AuditSources): Promise<AuditFacts> => {
  const { clients, stage } = given;
  const { autoScaling, ec2, balancing, ssm } = clients.retried;
  const signal = within(DEADLINE_MS);
  const region = await autoScaling.config.region();
  const controller = reading(readController(given, signal));
  const named = await reading(withNamedGroup(given.fleet, clients, signal));
  const fleet = named.ok ? named.value : given.fleet;
  const name = { AutoScalingGroupName: fleet.group };
  const described = named.ok ? await reading(describeGroup({ ...given, fleet }, signal)) : named;
  if (!described.ok) {
    return { ...UNREAD, fleet, region, group: described, controller: await controller };
  }
  const group = groupOf(described.value);
  const ids = group.instances.map(({ instanceId }) => instanceId);
  const agents = await reading(listAgents(ssm, ids, signal));
  const [tags, hooks, pooled, targetGroups, hosts] = await Promise.all([
    reading(readUntagged(ec2, ids, { fleet, signal })),
    reading(
      call(
        'autoscaling:DescribeLifecycleHooks',
        autoScaling.send(new DescribeLifecycleHooksCommand(name), { abortSignal: signal }),
      ).then(({ LifecycleHooks = [] }) => LifecycleHooks.map(hookOf)),
    ),
    reading(
      call(
        'autoscaling:DescribeWarmPool',
        autoScaling.send(new DescribeWarmPoolCommand(name), { abortSignal: signal }),
      ).then(({ Instances = [] }) => Instances.length),
    ),
    reading(readChecks(balancing, targetGroupArnsOf(described.value), signal)),
    reading(readHosts(ssm, agents.ok ? agents.value : ids, { member: fleet.member, stage })),
  ]);
  return {
    fleet,
    region,
    group: { ok: true, value: group },
    tags,
    hooks,
    pooled,
    targetGroups,
    agents,
    hosts,
    controller: await controller,
  };
};

const unknown = { ok: false, error: 'the group was not read' } as const;
const UNREAD = {
  tags: unknown,
  hooks: unknown,
  pooled: unknown,
  targetGroups: unknown,
  agents: unknown,
  hosts: unknown,
};

/** Converts a failure to a value, because a denial is useful output: it names the missing IAM permission. */
const reading = async <T>(response: Promise<T>): Promise<Fallible<T>> => {
  try {
    return { ok: true, value: await response };
  } catch (error) {
    if (error instanceof QuorateError) return { ok: false, error: forManualRetry(error.message) };
    throw error;
  }
};

const describeGroup = async ({ fleet, clients }: AuditSources, abortSignal: AbortSignal): Promise<AutoScalingGroup> => {
  const client = clients.retried.autoScaling;
  const pages = await pagesOf(
    'autoscaling:DescribeAutoScalingGroups',
    paginateDescribeAutoScalingGroups({ client }, { AutoScalingGroupNames: [fleet.group] }, { abortSignal }),
  );
  const [found] = pages.flatMap(({ AutoScalingGroups = [] }) => AutoScalingGroups);
  if (found !== undefined) return found;
  throw new UnusableResponse(`there is no Auto Scaling group "${fleet.group}" in this account and region`);
};

const groupOf = (found: AutoScalingGroup): GroupFacts => ({
  instances: (found.Instances ?? []).map((each) => ({
    instanceId: each.InstanceId ?? '',
    zone: each.AvailabilityZone ?? '',
    isProtected: each.ProtectedFromScaleIn === true,
  })),
  desired: found.DesiredCapacity ?? 0,
  min: found.MinSize ?? 0,
  checkTypes: (found.HealthCheckType ?? 'EC2').split(','),
  graceS: found.HealthCheckGracePeriod ?? 0,
  suspended: (found.SuspendedProcesses ?? []).map(({ ProcessName }) => ProcessName ?? ''),
  tag: found.Tags?.find(({ Key }) => Key === FLEET_TAG)?.Value ?? null,
});

const hookOf = (hook: {
  readonly LifecycleTransition?: string | undefined;
  readonly HeartbeatTimeout?: number | undefined;
}): HookFacts => ({
  isTermination: hook.LifecycleTransition === 'autoscaling:EC2_INSTANCE_TERMINATING',
  timeoutS: hook.HeartbeatTimeout ?? HOOK_S,
});

/** Auto Scaling's default. */
const HOOK_S = 3_600;

/** Instances without the fleet's tag. */
const readUntagged = async (
  client: EC2Client,
  ids: readonly InstanceId[],
  { fleet, signal }: { readonly fleet: Fleet; readonly signal: AbortSignal },
): Promise<readonly InstanceId[]> => {
  const found = await instancesById(client, ids, signal);
  return (
    [...found.values()]
      // EC2 removes the tags of a terminated instance.
      .filter(({ State }) => State?.Name !== 'terminated')
      .filter(({ Tags = [] }) => Tags.every(({ Key, Value }) => Key !== FLEET_TAG || Value !== fleet.name))
      .map(({ InstanceId: id = '' }) => id)
  );
};

const readChecks = async (
  client: ElasticLoadBalancingV2Client,
  arns: readonly string[],
  abortSignal: AbortSignal,
): Promise<readonly TargetGroupFacts[]> => {
  if (arns.length === 0) {
    throw new UnusableResponse('the group has none: Classic Load Balancers are not read');
  }
  const groups = await readTargetGroups(client, arns, abortSignal);
  return await Promise.all(
    groups.map(async (group) => {
      const command = new DescribeTargetGroupAttributesCommand({
        TargetGroupArn: group.TargetGroupArn,
      });
      const { Attributes = [] } = await call(
        'elasticloadbalancing:DescribeTargetGroupAttributes',
        client.send(command, { abortSignal }),
      );
      return checkOf(group, new Map(Attributes.map(({ Key = '', Value = '' }) => [Key, Value])));
    }),
  );
};

const HEALTHY = 'target_group_health.unhealthy_state_routing.minimum_healthy_targets';

/** Missing values get ELBv2's defaults. */
const checkOf = (group: TargetGroup, attributes: ReadonlyMap<string, string>): TargetGroupFacts => {
  // The value `off` counts as 0.
  const number = (name: string, standard: number): number => {
    const value = Number(attributes.get(name) ?? standard);
    return Number.isNaN(value) ? 0 : value;
  };
  return {
    arn: group.TargetGroupArn ?? '',
    name: group.TargetGroupName ?? '',
    check: {
      intervalS: group.HealthCheckIntervalSeconds ?? 30,
      timeoutS: group.HealthCheckTimeoutSeconds ?? 5,
      failures: group.UnhealthyThresholdCount ?? 2,
      successes: group.HealthyThresholdCount ?? 5,
    },
    path: group.HealthCheckPath ?? null,
    deregistrationS: number('deregistration_delay.timeout_seconds', 300),
    healthyCount: number(`${HEALTHY}.count`, 1),
    healthyPercent: number(`${HEALTHY}.percentage`, 0),
  };
};
