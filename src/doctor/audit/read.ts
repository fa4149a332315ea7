/**
 * Reads all facts about a fleet with the operator's IAM permissions. A failed read records its error, and the others
 * continue.
 */

import { DescribeLifecycleHooksCommand, paginateDescribeWarmPool } from '@aws-sdk/client-auto-scaling';
import type { EC2Client } from '@aws-sdk/client-ec2';
import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { listAgents } from '../../aws/inventory/agents.ts';
import { FLEET_TAG, UnusableResponse } from '../../aws/inventory/group.ts';
import { type GroupSettings, readGroupSettings } from '../../aws/inventory/group-settings.ts';
import { instancesById } from '../../aws/inventory/instances.ts';
import { readTargetGroupSettings } from '../../aws/inventory/target-group-settings.ts';
import { DEREGISTRATION_DELAY, readTargetGroupAttributes } from '../../aws/inventory/target-groups.ts';
import { withNamedGroup } from '../../aws/inventory/traffic-group.ts';
import { call, pagesOf, readingOf, within } from '../../aws/sdk/call.ts';
import type { AwsClients } from '../../aws/sdk/clients.ts';
import { forManualRetry } from '../../aws/sdk/failure.ts';
import type { Fleet } from '../../config/fleet.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { readScheduledSizes } from '../aws/group-setup.ts';
import { readController } from './controller.ts';
import type { AuditFacts, AuditSources, HookFacts, TargetGroupFacts } from './facts.ts';
import { readHosts } from './hosts.ts';

/** Deadline for all reads except those from the hosts. */
const DEADLINE_MS = 15_000;

export const readFacts = async (given: AuditSources): Promise<AuditFacts> => {
  const { clients, stage } = given;
  const { autoScaling, ec2, ssm } = clients.retried;
  const signal = within(DEADLINE_MS);
  const region = await autoScaling.config.region();
  const controller = reading(readController(given, signal));
  const named = await reading(withNamedGroup(given.fleet, clients, signal));
  const fleet = named.ok ? named.value : given.fleet;
  const group = named.ok ? await reading(readGroupSettings(autoScaling, fleet, signal)) : named;
  if (!group.ok) return { ...UNREAD, fleet, region, group, controller: await controller };
  const ids = group.value.instances.map(({ instanceId }) => instanceId);
  const [tags, around] = await Promise.all([
    reading(readUntagged(ec2, ids, { fleet, signal })),
    readAroundGroup(clients, group.value, signal),
  ]);
  const hosts = await reading(
    readHosts(ssm, around.agents.ok ? around.agents.value : ids, { member: fleet.member, stage }),
  );
  return { fleet, region, group, tags, ...around, hosts, controller: await controller };
};

export type AroundGroup = Pick<AuditFacts, 'hooks' | 'pooled' | 'schedule' | 'targetGroups' | 'agents'>;

/** Reads what belongs to a group in AWS. None of it needs a deployment. */
export const readAroundGroup = async (
  clients: AwsClients,
  group: GroupSettings,
  signal: AbortSignal,
): Promise<AroundGroup> => {
  const { autoScaling, balancing, ssm } = clients.retried;
  const name = { AutoScalingGroupName: group.name };
  const ids = group.instances.map(({ instanceId }) => instanceId);
  const [hooks, pooled, schedule, targetGroups, agents] = await Promise.all([
    reading(
      call(
        'autoscaling:DescribeLifecycleHooks',
        autoScaling.send(new DescribeLifecycleHooksCommand(name), { abortSignal: signal }),
      ).then(({ LifecycleHooks = [] }) => LifecycleHooks.map(hookOf)),
    ),
    reading(
      pagesOf(
        'autoscaling:DescribeWarmPool',
        paginateDescribeWarmPool({ client: autoScaling }, { ...name }, { abortSignal: signal }),
      ).then((pages) => pages.flatMap(({ Instances = [] }) => Instances).length),
    ),
    reading(readScheduledSizes(clients, group.name, signal)),
    reading(readChecks(balancing, group, signal)),
    reading(listAgents(ssm, ids, signal)),
  ]);
  return { hooks, pooled, schedule, targetGroups, agents };
};

const unknown = { ok: false, error: 'the group was not read' } as const;
const UNREAD = {
  tags: unknown,
  hooks: unknown,
  pooled: unknown,
  schedule: unknown,
  targetGroups: unknown,
  agents: unknown,
  hosts: unknown,
};

/** Converts a failure to a value, because a denial is useful output: it names the missing IAM permission. */
export const reading = async <T>(response: Promise<T>): Promise<Fallible<T>> => {
  const result = await readingOf(response);
  return result.ok ? result : { ok: false, error: forManualRetry(result.error) };
};

const hookOf = (hook: {
  readonly LifecycleTransition?: string | undefined;
  readonly HeartbeatTimeout?: number | undefined;
}): HookFacts => ({
  isTermination: hook.LifecycleTransition === 'autoscaling:EC2_INSTANCE_TERMINATING',
  timeoutS: hook.HeartbeatTimeout ?? HOOK_S,
});

/** Auto Scaling's default heartbeat timeout for a lifecycle hook, in seconds. */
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
      // Skip terminated instances, which only look untagged because EC2 removes their tags.
      .filter(({ State }) => State?.Name !== 'terminated')
      .filter(({ Tags = [] }) => Tags.every(({ Key, Value }) => Key !== FLEET_TAG || Value !== fleet.name))
      .map(({ InstanceId: id = '' }) => id)
  );
};

const readChecks = async (
  client: ElasticLoadBalancingV2Client,
  group: GroupSettings,
  signal: AbortSignal,
): Promise<readonly TargetGroupFacts[]> => {
  if (group.targetGroupArns.length === 0) {
    throw new UnusableResponse('the group has none: Classic Load Balancers are not read');
  }
  const targetGroups = (await readTargetGroupSettings(client, group, signal)).map(async (targetGroup) => {
    const attributes = await readTargetGroupAttributes(client, targetGroup.arn, signal);
    // A missing attribute has the default of Elastic Load Balancing, and the value `off` counts as 0.
    const number = (name: string, standard: number): number => Number(attributes.get(name) ?? standard) || 0;
    return {
      ...targetGroup,
      isNetwork: !/^HTTPS?$/.test(targetGroup.traffic?.protocol || 'HTTP'),
      deregistrationS: number(DEREGISTRATION_DELAY, 300),
      healthyCount: number(`${MINIMUM_HEALTHY}.count`, 1),
      healthyPercent: number(`${MINIMUM_HEALTHY}.percentage`, 0),
    };
  });
  return await Promise.all(targetGroups);
};

const MINIMUM_HEALTHY = 'target_group_health.unhealthy_state_routing.minimum_healthy_targets';
