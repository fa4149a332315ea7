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
}

/** Worst first: with several target groups an instance is as good as its worst entry. */
const WORST_FIRST: readonly TargetState[] = [
  'unhealthy',
  'draining',
  'unused',
  'unknown',
  'initial',
  'unavailable',
  'healthy',
];

/** Entries of one target group, in no order; the listing has no pages. @throws CallFailed */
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
  }));
};

/**
 * Returns the entries of each target group. A deleted target group that is still attached to the Auto Scaling group
 * provides no target health, and neither does one whose read fails temporarily.
 *
 * @throws CallFailed when AWS refuses the call, which a retry would not fix
 */
export const readTargets = async (
  client: ElasticLoadBalancingV2Client,
  targetGroupArns: readonly string[],
  abortSignal: AbortSignal,
): Promise<readonly (readonly TargetEntry[])[]> => {
  const groups = targetGroupArns.map(async (arn): Promise<readonly (readonly TargetEntry[])[]> => {
    const orUnknown = recover(readTargetHealth(client, arn, abortSignal), isTransient, []);
    const entries = await recover(orUnknown, isGoneTargetGroup, null);
    return entries === null ? [] : [entries];
  });
  const all = (await Promise.all(groups)).flat();
  // Ignore unused target groups if another is in use. An example is the admin port's target group while a new group is
  // verified.
  const used = all.filter((entries) => entries.length === 0 || entries.some(({ isIdle }) => !isIdle));
  return used.length > 0 ? used : all;
};

/** @param groups one list of entries for each target group; no groups: `unknown`. */
export const worstStateOf = (instanceId: InstanceId, groups: readonly (readonly TargetEntry[])[]): TargetState => {
  const states = groups.flatMap((entries): readonly TargetState[] => {
    const own = entries.filter((entry) => entry.instanceId === instanceId);
    return own.length === 0 ? ['unknown'] : own.map((entry) => entry.state);
  });
  return WORST_FIRST.find((state) => states.includes(state)) ?? 'unknown';
};

const stateOf = (awsState: string | undefined): TargetState => {
  if (awsState === 'unhealthy.draining') return 'draining';
  return WORST_FIRST.find((state) => state === awsState) ?? 'unknown';
};
