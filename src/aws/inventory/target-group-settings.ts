/** The settings of a group's target groups, as doctor, audit and init read them. */
import type { ElasticLoadBalancingV2Client, TargetGroup } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { GroupSettings } from './group-settings.ts';
import { readTargetGroups } from './target-groups.ts';

export interface TargetGroupSettings {
  readonly arn: string;
  readonly name: string;
  /** The ARNs of its load balancers. */
  readonly balancers: readonly string[];
  /** The protocol and port to which requests are forwarded, or `null` if the targets are Lambda functions. */
  readonly traffic: TargetEndpoint | null;
  /** The protocol and port of the health check, or `null` if the targets are Lambda functions. */
  readonly checked: TargetEndpoint | null;
  /** The path that the health check requests, or `null` if it has none. */
  readonly path: string | null;
  readonly check: TargetHealthCheck;
  /**
   * The target group exactly as AWS returned it. `quorate init` copies it to create a target group for the standby Auto
   * Scaling group.
   */
  readonly description: TargetGroup;
}

export interface TargetEndpoint {
  /** As AWS spells it, such as `HTTPS`. */
  readonly protocol: string;
  readonly port: number;
}

/** Health checks of a target group. */
export interface TargetHealthCheck {
  readonly intervalS: number;
  readonly timeoutS: number;
  /** Failures in a row until a target is unhealthy. */
  readonly failures: number;
  /**
   * The number of consecutive successful checks after which an unhealthy target receives traffic again. This also
   * delays a new instance, because it has already been marked unhealthy by the time its member starts.
   */
  readonly successes: number;
}

/** The attached target groups that still exist. @throws CallFailed */
export const readTargetGroupSettings = async (
  client: ElasticLoadBalancingV2Client,
  { targetGroupArns }: GroupSettings,
  signal: AbortSignal,
): Promise<readonly TargetGroupSettings[]> =>
  (await readTargetGroups(client, targetGroupArns, signal)).map(targetGroupSettingsOf);

/** Missing values get the defaults of Elastic Load Balancing. */
export const targetGroupSettingsOf = (group: TargetGroup): TargetGroupSettings => {
  const { Port: port, Protocol: protocol = '', HealthCheckProtocol = protocol } = group;
  return {
    arn: group.TargetGroupArn ?? '',
    name: group.TargetGroupName ?? '',
    balancers: group.LoadBalancerArns ?? [],
    traffic: port === undefined ? null : { protocol, port },
    // The health check's port is a number or `traffic-port`.
    checked: port === undefined ? null : { protocol: HealthCheckProtocol, port: Number(group.HealthCheckPort) || port },
    path: group.HealthCheckPath ?? null,
    check: {
      intervalS: group.HealthCheckIntervalSeconds ?? 30,
      timeoutS: group.HealthCheckTimeoutSeconds ?? 5,
      failures: group.UnhealthyThresholdCount ?? 2,
      successes: group.HealthyThresholdCount ?? 5,
    },
    description: group,
  };
};
