/** Finds the listeners and rules that forward to a group's target groups. */
import {
  DescribeLoadBalancersCommand,
  type ElasticLoadBalancingV2Client,
  type Listener,
  paginateDescribeListeners,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import type { TargetGroupSettings } from '../../../aws/inventory/target-group-settings.ts';
import { forwardedTo, rulesOf, userPoolsOf } from '../../../aws/routing/routing.ts';
import { call, pagesOf } from '../../../aws/sdk/call.ts';
import { isNetworkListener } from '../../../config/balancer-arn.ts';

export interface ListenerRoute {
  /** The ARN of the rule, or of the listener if the route is its default action. */
  readonly arn: string;
  readonly balancer: string;
  /** The listener's protocol, in lower case. */
  readonly protocol: string;
  readonly port: number;
  readonly targetGroups: readonly string[];
  readonly userPools: readonly string[];
}

/**
 * @returns the routes, starting with the one most likely to serve user requests
 * @throws CallFailed
 */
export const readRoutes = async (
  client: ElasticLoadBalancingV2Client,
  targetGroups: readonly TargetGroupSettings[],
  abortSignal: AbortSignal,
): Promise<readonly ListenerRoute[]> => {
  const ours = new Set(targetGroups.map(({ arn }) => arn));
  const routes: ListenerRoute[] = [];
  for (const balancer of new Set(targetGroups.flatMap((each) => each.balancers))) {
    const pages = await pagesOf(
      'elasticloadbalancing:DescribeListeners',
      paginateDescribeListeners({ client }, { LoadBalancerArn: balancer }, { abortSignal }),
    );
    for (const listener of pages.flatMap(({ Listeners = [] }) => Listeners)) {
      const { Protocol = 'HTTP', Port: port = 80 } = listener;
      for (const { arn, Actions } of await rulesIn(client, listener, abortSignal)) {
        const used = forwardedTo({ Actions }).filter((each) => ours.has(each));
        if (used.length === 0) continue;
        const userPools = userPoolsOf([{ Actions }]);
        routes.push({ arn, balancer, protocol: Protocol.toLowerCase(), port, targetGroups: used, userPools });
      }
    }
  }
  return routes.toSorted((a, b) => rankOf(a) - rankOf(b));
};

const rankOf = ({ port }: ListenerRoute): number => (port === 443 ? 0 : port === 80 ? 1 : 2);

/**
 * Lists a listener's default action, followed by its rules. A listener of a Network Load Balancer has only the default
 * action.
 */
const rulesIn = async (
  client: ElasticLoadBalancingV2Client,
  { ListenerArn = '', DefaultActions }: Listener,
  signal: AbortSignal,
) => {
  const rules = isNetworkListener(ListenerArn) ? [] : await rulesOf(client, ListenerArn, signal);
  return [
    { arn: ListenerArn, Actions: DefaultActions },
    ...rules
      .filter(({ IsDefault }) => IsDefault !== true)
      .map(({ RuleArn = '', Actions }) => ({ arn: RuleArn, Actions })),
  ];
};

/** @throws CallFailed */
export const readBalancerGroups = async (
  client: ElasticLoadBalancingV2Client,
  { balancer }: ListenerRoute,
): Promise<readonly string[]> => {
  const { LoadBalancers = [] } = await call(
    'elasticloadbalancing:DescribeLoadBalancers',
    client.send(new DescribeLoadBalancersCommand({ LoadBalancerArns: [balancer] })),
  );
  return LoadBalancers[0]?.SecurityGroups ?? [];
};

/**
 * Builds the `routing` entry of a fleets file. Protocol, port and user pools apply only to an Application Load
 * Balancer. A failover switches every route, so the pools of all routes are named.
 */
export const routingEntry = (arn: string, routes: readonly ListenerRoute[]): object => {
  const { protocol, port } = routes.find((route) => route.arn === arn) ?? {};
  const userPools = [...new Set(routes.flatMap((route) => route.userPools))];
  return {
    [arn.includes(':listener-rule/') ? 'rule' : 'listener']: arn,
    ...((protocol === 'http' || protocol === 'https') && {
      protocol,
      port,
      ...(userPools.length > 0 && { userPools }),
    }),
  };
};
