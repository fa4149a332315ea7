/**
 * Reads and changes where a Network Load Balancer listener routes a fleet's traffic. Such a listener has only a default
 * action. Experimental: tested against the wire protocol, never with a real load balancer.
 */
import { DescribeListenersCommand, ModifyListenerCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Routing } from '../../core/model/observed/failover.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { UnusableResponse } from '../inventory/group.ts';
import { afterReading, done, failed, mutate, type Result } from '../sdk/action-result.ts';
import { call } from '../sdk/call.ts';
import { forwardedTo, type RoutedBy, readGroupTargets, routedGroupOf } from './routing.ts';
import { isSame, withoutTargets } from './routing-actions.ts';
import type { TargetsByGroup } from './target-pairs.ts';

type DefaultAction = Parameters<typeof forwardedTo>[0];

/** @throws CallFailed, UnusableResponse */
export const readNetworkRouting = async (parts: RoutedBy<'network'>, signal: AbortSignal): Promise<Routing> => {
  const [users, targets] = await readAll(parts, signal);
  return { side: routedGroupOf(users, targets), preview: null };
};

/**
 * Routes all new connections to one group in a single call. Open connections stay until they close or their target is
 * removed.
 */
export const switchNetwork = async (
  parts: RoutedBy<'network'>,
  side: GroupColor,
  abortSignal: AbortSignal,
): Promise<Result> =>
  await afterReading(readAll(parts, abortSignal), async ([users, { [side]: wanted }]) => {
    const { fleet, clients, routing } = parts;
    const [arn] = wanted;
    if (arn === undefined) return failed(withoutTargets(fleet, side));
    if (wanted.length > 1) {
      return failed(
        `the group of the ${side} side has ${wanted.length} target groups, and a listener of a Network Load Balancer is led to one: keep that one`,
      );
    }
    if (isSame(forwardedTo(users), wanted)) return done(`users go to the ${side} side already`);
    const command = new ModifyListenerCommand({
      ListenerArn: routing.arn,
      DefaultActions: [{ Type: 'forward', TargetGroupArn: arn }],
    });
    return await mutate('elasticloadbalancing:ModifyListener', abortSignal, async () => {
      await clients.once.balancing.send(command, { abortSignal });
      return done(`users go to the ${side} side`);
    });
  });

const readAll = async (
  parts: RoutedBy<'network'>,
  signal: AbortSignal,
): Promise<readonly [users: DefaultAction, targets: TargetsByGroup]> =>
  await Promise.all([readDefaultAction(parts, signal), readGroupTargets(parts, signal)]);

const readDefaultAction = async (
  { fleet, clients, routing }: RoutedBy<'network'>,
  abortSignal: AbortSignal,
): Promise<DefaultAction> => {
  const command = new DescribeListenersCommand({ ListenerArns: [routing.arn] });
  const { Listeners = [] } = await call(
    'elasticloadbalancing:DescribeListeners',
    clients.retried.balancing.send(command, { abortSignal }),
  );
  const [listener] = Listeners;
  if (listener === undefined) {
    throw new UnusableResponse(
      `the load balancer has no listener ${routing.arn}: correct \`routing\` of fleet "${fleet.name}"`,
    );
  }
  return { Actions: listener.DefaultActions };
};
