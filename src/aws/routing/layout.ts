/**
 * What stands around the rules of a load balancer: target groups, listeners, and which of them carry the fleet's tag. No change of
 * Quorate's touches it, so it is kept for a minute; where the rules lead is read each time.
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
import { CallFailed, call, pagesOf, slicesOf } from '../sdk/call.ts';
import { keepAnswers } from '../sdk/response-cache.ts';

/** Each rejects with `CallFailed`. */
export interface Layout {
  /** Those that are there, as they are described. */
  readonly targetGroups: (arns: readonly string[], signal: AbortSignal) => Promise<readonly TargetGroup[]>;
  /** All listeners of some load balancers. */
  readonly listeners: (balancers: readonly string[], signal: AbortSignal) => Promise<readonly Listener[]>;
  /** Those of some rules and listeners that carry the fleet's tag. */
  readonly tagged: (arns: readonly string[], signal: AbortSignal) => Promise<ReadonlySet<string>>;
}

const AGES = { freshMs: 60_000, usableMs: 300_000 };
/** Most ARNs that one DescribeTags may name. */
const ARNS_MAX = 20;

export const createLayout = (
  client: ElasticLoadBalancingV2Client,
  fleet: string,
  clock: Pick<Clock, 'nowMs'>,
): Layout => ({
  targetGroups: keepAnswers(clock, AGES, async (arns, signal) => await readTargetGroups(client, arns, signal)),
  listeners: keepAnswers(clock, AGES, async (balancers, signal) => {
    const each = balancers.map(async (arn) => await readListeners(client, arn, signal));
    return (await Promise.all(each)).flat();
  }),
  tagged: keepAnswers(clock, AGES, async (arns, signal) => await readTagged(client, arns, { fleet, signal })),
});

/** A role from before that right was needed sees its own listener alone. */
const readListeners = async (
  client: ElasticLoadBalancingV2Client,
  LoadBalancerArn: string,
  abortSignal: AbortSignal,
): Promise<readonly Listener[]> => {
  try {
    const pages = await pagesOf(
      'elasticloadbalancing:DescribeListeners',
      paginateDescribeListeners({ client }, { LoadBalancerArn }, { abortSignal }),
    );
    return pages.flatMap(({ Listeners = [] }) => Listeners);
  } catch (error) {
    if (error instanceof CallFailed && error.failure.kind === 'refused') return [];
    throw error;
  }
};

/** A deploy tool deletes rules and listeners at any time. */
export const isGoneRule = (error: unknown): boolean =>
  error instanceof CallFailed && /^(Rule|Listener)NotFound(Exception)?$/.test(error.failure.code);

const readTagged = async (
  client: ElasticLoadBalancingV2Client,
  arns: readonly string[],
  { fleet, signal: abortSignal }: { readonly fleet: string; readonly signal: AbortSignal },
): Promise<ReadonlySet<string>> => {
  const describe = async (ResourceArns: readonly string[]): Promise<readonly TagDescription[]> => {
    try {
      const command = new DescribeTagsCommand({ ResourceArns: [...ResourceArns] });
      const answer = client.send(command, { abortSignal });
      return (await call('elasticloadbalancing:DescribeTags', answer)).TagDescriptions ?? [];
    } catch (error) {
      if (!isGoneRule(error)) throw error;
      // One that has just been deleted has all of them refused.
      if (ResourceArns.length === 1) return [];
      return (await Promise.all(ResourceArns.map(async (arn) => await describe([arn])))).flat();
    }
  };
  const tagged = (await Promise.all(slicesOf(arns, ARNS_MAX).map(describe)))
    .flat()
    .filter(({ Tags = [] }) => Tags.some(({ Key, Value }) => Key === FLEET_TAG && Value === fleet));
  return new Set(tagged.map(({ ResourceArn = '' }) => ResourceArn));
};
