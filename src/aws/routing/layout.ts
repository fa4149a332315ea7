/**
 * Reads a load balancer's target groups and listeners, and which rules and listeners have the fleet's tag. Quorate
 * changes none of this information, so it is cached for a minute. Where a rule forwards to is not part of the layout,
 * and is never cached.
 */
import {
  DescribeTagsCommand,
  type ElasticLoadBalancingV2Client,
  type Listener,
  paginateDescribeListeners,
  type TagDescription,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Clock } from '../../controller/ports.ts';
import { FLEET_TAG } from '../inventory/group.ts';
import { readTargetGroups } from '../inventory/target-groups.ts';
import { call, hasCode, pagesOf, recover, slicesOf } from '../sdk/call.ts';
import { cacheResponses } from '../sdk/response-cache.ts';

/** Each method rejects with `CallFailed`. */
export interface BalancerLayout {
  /** Describes the given target groups, omitting deleted ones. */
  readonly targetGroups: (arns: readonly string[], signal: AbortSignal) => Promise<readonly TargetGroup[]>;
  /** All listeners of the given load balancers. */
  readonly listeners: (balancers: readonly string[], signal: AbortSignal) => Promise<readonly Listener[]>;
  /** Selects the rules and listeners that have the fleet's tag. */
  readonly tagged: (arns: readonly string[], signal: AbortSignal) => Promise<ReadonlySet<string>>;
}

const CACHE_AGES = { freshMs: 60_000, usableMs: 300_000 };
/** Maximum ARNs per DescribeTags request. */
const ARNS_MAX = 20;

export const createLayout = (
  client: ElasticLoadBalancingV2Client,
  fleet: string,
  clock: Pick<Clock, 'nowMs'>,
): BalancerLayout => ({
  targetGroups: cacheResponses(clock, CACHE_AGES, async (arns, signal) => await readTargetGroups(client, arns, signal)),
  listeners: cacheResponses(clock, CACHE_AGES, async (balancers, signal) => {
    const each = balancers.map(async (arn) => await readListeners(client, arn, signal));
    return (await Promise.all(each)).flat();
  }),
  tagged: cacheResponses(clock, CACHE_AGES, async (arns, signal) => await readTagged(client, arns, { fleet, signal })),
});

const readListeners = async (
  client: ElasticLoadBalancingV2Client,
  LoadBalancerArn: string,
  abortSignal: AbortSignal,
): Promise<readonly Listener[]> => {
  const pages = pagesOf(
    'elasticloadbalancing:DescribeListeners',
    paginateDescribeListeners({ client }, { LoadBalancerArn }, { abortSignal }),
  );
  return (await pages).flatMap(({ Listeners = [] }) => Listeners);
};

/**
 * Whether the error means that a listener or rule no longer exists. This is expected, because the team's deployment
 * tool may delete them at any time.
 */
export const isGoneRule = hasCode(/^(Rule|Listener)NotFound(Exception)?$/);

const readTagged = async (
  client: ElasticLoadBalancingV2Client,
  arns: readonly string[],
  { fleet, signal: abortSignal }: { readonly fleet: string; readonly signal: AbortSignal },
): Promise<ReadonlySet<string>> => {
  const describe = async (ResourceArns: readonly string[]): Promise<readonly TagDescription[]> => {
    const command = new DescribeTagsCommand({ ResourceArns: [...ResourceArns] });
    const response = call('elasticloadbalancing:DescribeTags', client.send(command, { abortSignal }));
    const found = await recover(response, isGoneRule, null);
    if (found !== null) return found.TagDescriptions ?? [];
    // One deleted resource fails the whole request, so each is retried separately.
    if (ResourceArns.length === 1) return [];
    return (await Promise.all(ResourceArns.map(async (arn) => await describe([arn])))).flat();
  };
  const tagged = (await Promise.all(slicesOf(arns, ARNS_MAX).map(describe)))
    .flat()
    .filter(({ Tags = [] }) => Tags.some(({ Key, Value }) => Key === FLEET_TAG && Value === fleet));
  return new Set(tagged.map(({ ResourceArn = '' }) => ResourceArn));
};
