/**
 * Reads a load balancer's target groups and listeners, and which rules and listeners have the fleet's tag. Quorate
 * changes none of these, so they are cached for a minute. The rules' targets are read every time.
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
import { call, hasCode, isRefused, pagesOf, recover, slicesOf } from '../sdk/call.ts';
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

/**
 * Returns no listeners for an older role that lacks this IAM permission, so only the fleet's own listener is
 * considered.
 */
const readListeners = async (
  client: ElasticLoadBalancingV2Client,
  LoadBalancerArn: string,
  abortSignal: AbortSignal,
): Promise<readonly Listener[]> => {
  const pages = pagesOf(
    'elasticloadbalancing:DescribeListeners',
    paginateDescribeListeners({ client }, { LoadBalancerArn }, { abortSignal }),
  );
  return (await recover(pages, isRefused, [])).flatMap(({ Listeners = [] }) => Listeners);
};

/** A deploy tool deletes rules and listeners at any time. */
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
