/**
 * Reads and changes which of a fleet's two Auto Scaling groups a Classic Load Balancer is attached to. That group
 * receives all traffic. Experimental: tested against the wire protocol, never with a real load balancer.
 *
 * The load balancer cannot switch groups atomically, so it is detached from the old group before it is attached to the
 * new one. Requests get a 503 for some seconds, until the new targets pass the health check. In return, no user
 * alternates between two clusters.
 */
import {
  AttachLoadBalancersCommand,
  type AutoScalingClient,
  DetachLoadBalancersCommand,
  paginateDescribeLoadBalancers,
} from '@aws-sdk/client-auto-scaling';
import { describeMissingGroup, fleetOn } from '../../config/fleet.ts';
import type { Routing } from '../../core/model/observed/failover.ts';
import { type GroupColor, oppositeGroup } from '../../core/model/observed/identity.ts';
import { afterReading, done, failed, mutate, type Result } from '../sdk/action-result.ts';
import { pagesOf } from '../sdk/call.ts';
import type { RoutedBy } from './routing.ts';

type Attached = Readonly<Record<GroupColor, boolean>>;

/** @throws CallFailed */
export const readClassicRouting = async (parts: RoutedBy<'classic'>, signal: AbortSignal): Promise<Routing> => {
  const { blue, green } = await readAttached(parts, signal);
  if (!blue && !green) return { side: null, preview: null, isHalf: true };
  return { side: blue && green ? null : blue ? 'blue' : 'green', preview: null };
};

/**
 * Detaches the load balancer from the other group, then attaches it to the group `side`. A repeated call resumes an
 * interrupted switch.
 */
export const switchClassic = async (
  parts: RoutedBy<'classic'>,
  side: GroupColor,
  signal: AbortSignal,
): Promise<Result> =>
  await afterReading(readAttached(parts, signal), async (attached) => {
    if (fleetOn(parts.fleet, side) === null) return failed(describeMissingGroup(parts.fleet, side));
    const other = oppositeGroup(side);
    const left = attached[other] ? await detach(parts, other, signal) : done('');
    if (left.outcome !== 'done') return left;
    return attached[side] ? done(`users go to the ${side} side already`) : await attach(parts, side, signal);
  });

const readAttached = async (
  { fleet, clients, routing }: RoutedBy<'classic'>,
  signal: AbortSignal,
): Promise<Attached> => {
  const isOn = async (side: GroupColor): Promise<boolean> => {
    const groupFleet = fleetOn(fleet, side);
    if (groupFleet === null) return false;
    const states = await readStates(clients.retried.autoScaling, groupFleet.group, signal);
    return ATTACHED.includes(states.get(routing.balancer) ?? '');
  };
  const [blue, green] = await Promise.all([isOn('blue'), isOn('green')]);
  return { blue, green };
};

/**
 * The attachment states in which a group counts as attached to the load balancer. In the other states, `Removing` and
 * `Removed`, the group receives no new requests.
 */
const ATTACHED: readonly string[] = ['Adding', 'Added', 'InService'];

const readStates = async (
  client: AutoScalingClient,
  AutoScalingGroupName: string,
  abortSignal: AbortSignal,
): Promise<ReadonlyMap<string, string>> => {
  const pages = await pagesOf(
    'autoscaling:DescribeLoadBalancers',
    paginateDescribeLoadBalancers({ client }, { AutoScalingGroupName }, { abortSignal }),
  );
  const all = pages.flatMap((page) => page.LoadBalancers ?? []);
  return new Map(all.map(({ LoadBalancerName = '', State = '' }) => [LoadBalancerName, State]));
};

const inputOf = ({ fleet, routing }: RoutedBy<'classic'>, side: GroupColor) => ({
  AutoScalingGroupName: fleetOn(fleet, side)?.group,
  LoadBalancerNames: [routing.balancer],
});

const detach = async (parts: RoutedBy<'classic'>, side: GroupColor, abortSignal: AbortSignal): Promise<Result> => {
  const command = new DetachLoadBalancersCommand(inputOf(parts, side));
  return await mutate('autoscaling:DetachLoadBalancers', abortSignal, async () => {
    await parts.clients.once.autoScaling.send(command, { abortSignal });
    return done(`users go to the ${side} side no more`);
  });
};

const attach = async (parts: RoutedBy<'classic'>, side: GroupColor, abortSignal: AbortSignal): Promise<Result> => {
  const command = new AttachLoadBalancersCommand(inputOf(parts, side));
  return await mutate('autoscaling:AttachLoadBalancers', abortSignal, async () => {
    await parts.clients.once.autoScaling.send(command, { abortSignal });
    return done(`users go to the ${side} side`);
  });
};
