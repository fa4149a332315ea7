/**
 * Reads the load balancer's type and its private addresses. A prober connects to these addresses in its self-test,
 * which checks that the prober's own network works.
 *
 * The addresses change only when the load balancer scales or loses a zone, so they are cached for five minutes. If a
 * refresh fails, the cached addresses are used for up to an hour. That is safe: a stale address costs the self-test one
 * more connection attempt, and can never make a disconnected prober pass. If a read fails and nothing is cached, the
 * addresses are unknown (`null`), which differs from an empty list. Only the self-test and requests through the load
 * balancer depend on the addresses.
 */
import { type EC2Client, paginateDescribeNetworkInterfaces } from '@aws-sdk/client-ec2';
import type { ElasticLoadBalancingV2Client, TargetGroup } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Clock } from '../../controller/ports.ts';
import type { Address } from '../../core/model/observed/identity.ts';
import { isTransient, pagesOf, recover } from '../sdk/call.ts';
import { cacheResponses } from '../sdk/response-cache.ts';
import { readTargetGroups } from './target-groups.ts';

const CACHE_AGES = { freshMs: 300_000, usableMs: 3_600_000 };

interface BalancerClients {
  readonly balancing: ElasticLoadBalancingV2Client;
  readonly ec2: EC2Client;
}

interface Balancers {
  readonly addresses: readonly Address[];
  readonly hasNetworkBalancer: boolean;
  /** The longest health check timeout of the target groups; 0 if there are none. */
  readonly checkTimeoutMs: number;
  /** The longest time from an unhealthy target's first passed check until it is healthy. */
  readonly checkRecoveryMs: number;
  /** The longest time from the start of a target's errors until it is unhealthy. */
  readonly checkDetectionMs: number;
}

/**
 * Resolves to `null` if the read failed temporarily and no cached result is usable.
 * @throws CallFailed when AWS refuses the call, which a retry would not fix
 */
export type BalancerAddresses = (
  targetGroupArns: readonly string[],
  abortSignal: AbortSignal,
) => Promise<Balancers | null>;

export const createBalancerAddresses = (clients: BalancerClients, clock: Clock): BalancerAddresses => {
  const read = cacheResponses(clock, CACHE_AGES, async (arns, signal) => await readAddresses(clients, arns, signal));
  return async (targetGroupArns, abortSignal) => await recover(read(targetGroupArns, abortSignal), isTransient, null);
};

const readAddresses = async (
  clients: BalancerClients,
  targetGroupArns: readonly string[],
  abortSignal: AbortSignal,
): Promise<Balancers> => {
  const groups = await readTargetGroups(clients.balancing, targetGroupArns, abortSignal);
  const descriptions = groups.flatMap((group) => group.LoadBalancerArns ?? []).map(descriptionOf);
  const vpcs = groups.map((group) => group.VpcId ?? '').filter((vpc) => vpc !== '');
  const longestMs = (secondsOf: (group: TargetGroup) => number): number =>
    1_000 * Math.max(0, ...groups.map(secondsOf));
  const intervalOf = (group: TargetGroup): number => group.HealthCheckIntervalSeconds ?? 0;
  const checks = {
    checkTimeoutMs: longestMs((group) => group.HealthCheckTimeoutSeconds ?? 0),
    checkRecoveryMs: longestMs((group) => intervalOf(group) * ((group.HealthyThresholdCount ?? 1) - 1)),
    checkDetectionMs: longestMs((group) => intervalOf(group) * (group.UnhealthyThresholdCount ?? 0)),
  };
  if (descriptions.length === 0) return { addresses: [], hasNetworkBalancer: false, ...checks };
  const pages = await pagesOf(
    'ec2:DescribeNetworkInterfaces',
    paginateDescribeNetworkInterfaces(
      { client: clients.ec2 },
      {
        Filters: [
          { Name: 'description', Values: [...new Set(descriptions)] },
          { Name: 'vpc-id', Values: [...new Set(vpcs)] },
        ],
      },
      { abortSignal },
    ),
  );
  const addresses = pages
    .flatMap((page) => page.NetworkInterfaces ?? [])
    .map((card) => card.PrivateIpAddress ?? '')
    .filter((address) => address !== '');
  return {
    addresses: [...new Set(addresses)].toSorted(),
    hasNetworkBalancer: descriptions.some((each) => each.startsWith('ELB net/')),
    ...checks,
  };
};

/** `...:loadbalancer/app/NAME/ID` owns network interfaces that are described as `ELB app/NAME/ID`. */
const descriptionOf = (loadBalancerArn: string): string =>
  `ELB ${loadBalancerArn.slice(loadBalancerArn.indexOf(':loadbalancer/') + ':loadbalancer/'.length)}`;
