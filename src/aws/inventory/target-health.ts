/** Reads the target health of the group's instances in all target groups. */
import {
  DescribeTargetHealthCommand,
  type ElasticLoadBalancingV2Client,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { TargetState } from '../../core/model/observed/inventory.ts';
import { call, isTransient, recover } from '../sdk/call.ts';
import { isGoneTargetGroup } from './target-groups.ts';

export interface TargetEntry {
  readonly instanceId: InstanceId;
  readonly port: number | undefined;
  readonly state: TargetState;
  /** No load balancer uses the target group, so its targets are not checked. */
  readonly isIdle?: true;
  /** The target is unhealthy because its health checks time out. */
  readonly isSilent?: true;
}

/** The targets of one target group. */
export type Targets = readonly TargetEntry[] | 'unread';

/**
 * Target states from worst to best. An instance that is registered in several target groups gets the worst of its
 * states.
 */
const WORST_FIRST: readonly TargetState[] = [
  'unhealthy',
  'draining',
  'unused',
  'unknown',
  'unread',
  'initial',
  'unavailable',
  'healthy',
];

/** Returns the targets of one target group, in no particular order. The API is not paginated. @throws CallFailed */
export const readTargetHealth = async (
  client: ElasticLoadBalancingV2Client,
  targetGroupArn: string,
  abortSignal: AbortSignal,
): Promise<readonly TargetEntry[]> => {
  const response = await call(
    'elasticloadbalancing:DescribeTargetHealth',
    client.send(new DescribeTargetHealthCommand({ TargetGroupArn: targetGroupArn }), {
      abortSignal,
    }),
  );
  return (response.TargetHealthDescriptions ?? []).map((description) => ({
    instanceId: description.Target?.Id ?? '',
    port: description.Target?.Port,
    state: stateOf(description.TargetHealth?.State),
    ...(description.TargetHealth?.Reason === 'Target.NotInUse' ? { isIdle: true } : {}),
    ...(description.TargetHealth?.Reason === 'Target.Timeout' ? { isSilent: true } : {}),
  }));
};

/**
 * Returns one list of targets for each target group. A target group that was deleted, but is still attached to the Auto
 * Scaling group, is left out. A target group that temporarily cannot be read is `unread`.
 *
 * @throws CallFailed when AWS refuses the call, which a retry would not fix
 */
export const readTargets = async (
  client: ElasticLoadBalancingV2Client,
  targetGroupArns: readonly string[],
  abortSignal: AbortSignal,
): Promise<readonly Targets[]> => {
  const groups = targetGroupArns.map(async (arn): Promise<readonly Targets[]> => {
    const orUnread = recover(readTargetHealth(client, arn, abortSignal), isTransient, 'unread' as const);
    const entries = await recover(orUnread, isGoneTargetGroup, null);
    return entries === null ? [] : [entries];
  });
  const all = (await Promise.all(groups)).flat();
  // Ignore target groups that no load balancer forwards to, unless that applies to all of them. For example, the target
  // group for an admin port is unused while a failover verifies the new Auto Scaling group.
  const used = all.filter(
    (entries) => entries === 'unread' || entries.length === 0 || entries.some(({ isIdle }) => !isIdle),
  );
  return used.length > 0 ? used : all;
};

/**
 * Returns the instance's worst state in any target group, or `unknown` if there are no target groups.
 * @param groups one list of targets for each target group
 */
export const worstStateOf = (instanceId: InstanceId, groups: readonly Targets[]): TargetState => {
  const states = groups.flatMap((entries): readonly TargetState[] => {
    if (entries === 'unread') return ['unread'];
    const own = entries.filter((entry) => entry.instanceId === instanceId);
    return own.length === 0 ? ['unknown'] : own.map((entry) => entry.state);
  });
  return WORST_FIRST.find((state) => states.includes(state)) ?? 'unknown';
};

/** Whether the instance is a healthy target in some of its target groups, but not in all. */
export const isPartlyRouted = (instanceId: InstanceId, groups: readonly Targets[]): boolean =>
  worstStateOf(instanceId, groups) !== 'healthy' &&
  groups.some((entries) => worstStateOf(instanceId, [entries]) === 'healthy');

/** Whether the instance's health checks time out in every target group. */
export const isSilentEverywhere = (instanceId: InstanceId, groups: readonly Targets[]): boolean =>
  groups.length > 0 &&
  groups.every((entries) => {
    if (entries === 'unread') return false;
    const own = entries.filter((entry) => entry.instanceId === instanceId);
    return own.length > 0 && own.every(({ isSilent }) => isSilent);
  });

const stateOf = (awsState: string | undefined): TargetState => {
  if (awsState === 'unhealthy.draining') return 'draining';
  return WORST_FIRST.find((state) => state === awsState) ?? 'unread';
};
