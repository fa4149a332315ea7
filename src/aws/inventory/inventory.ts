/**
 * What AWS says of the fleet, in two round trips: the group and its instances, then how the load balancer, EC2's checks
 * and SSM see them. It runs on the critical path, freshly before each act. A listing that fails is an error and never an
 * empty or shorter list. One entry that cannot be used costs that entry: an instance is named as not read, a target group
 * says "unknown". Agents, impairments, instance refreshes and the load balancer's addresses have a word for "not known" too, and do not
 * hold the reading up.
 */
import type { Instance, InstanceStateName } from '@aws-sdk/client-ec2';
import { BY_TAG, type Fleet, fleetOn, noSuchSide } from '../../config/fleet.ts';
import { QuorateError } from '../../controller/errors.ts';
import type { Clock, InventoryReader } from '../../controller/ports.ts';
import type { Followed } from '../../core/group-by-tag.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { Inventory, Instance as Observed } from '../../core/model/observed/inventory.ts';
import { isLeaving } from '../../core/model/observed/lifecycle.ts';
import { readingOf, within } from '../sdk/call.ts';
import type { AwsClients } from '../sdk/clients.ts';
import { readAgents } from './agents.ts';
import { type BalancerAddresses, createBalancerAddresses } from './balancer-addresses.ts';
import { createDeregistrationDelay, type DeregistrationDelay } from './deregistration-delay.ts';
import { AnswerUnusable, FLEET_TAG, GroupBeingDeleted, GroupGone, type GroupMember, readGroup } from './group.ts';
import { type Impairments, readImpairments } from './impairments.ts';
import { describeInstances, instancesById } from './instances.ts';
import { keptBy } from './kept-tag.ts';
import { activeRefresh, deployment, readRefreshes, refreshing } from './other-actors.ts';
import { rehearsedBy } from './rehearsed-tag.ts';
import { readTargets, type TargetEntry, worstStateOf } from './target-health.ts';
import { readTrafficGroup } from './traffic-group.ts';

/** The whole reading. Ten times what it takes on a good day, and short enough to leave a tick its time. */
const READ_DEADLINE_MS = 4_000;
/** What is not vital has less time, so that it is given up before the rest is. */
const EXTRA_DEADLINE_MS = 1_500;

interface InventoryParts {
  readonly fleet: Fleet;
  readonly clock: Clock;
  readonly clients: Pick<AwsClients, 'retried'>;
}

export const createInventory = ({ fleet, clock, clients }: InventoryParts): InventoryReader => {
  const balancerAddresses = createBalancerAddresses(clients.retried, clock);
  const delay = createDeregistrationDelay(clients.retried.balancing, clock);
  return {
    read: async (side, signal, known = [], followed) => {
      const there = fleetOn(fleet, side);
      if (there === null) return { ok: false, error: noSuchSide(fleet, side) };
      try {
        const deadline = within(READ_DEADLINE_MS, signal);
        const readAtMs = clock.nowMs();
        const sources = { fleet: there, clients, balancerAddresses, delay, readAtMs, known };
        const found = await (there.group === BY_TAG
          ? readFollowed(sources, followed, deadline)
          : readAll(sources, deadline));
        return { ok: true, value: found };
      } catch (error) {
        const why =
          error instanceof QuorateError ? error.message : `the AWS inventory could not be read: ${String(error)}`;
        return { ok: false, error: why, ...(error instanceof GroupGone && { isGone: true }) };
      }
    },
  };
};

type Sources = Pick<InventoryParts, 'fleet' | 'clients'> & {
  readonly balancerAddresses: BalancerAddresses;
  readonly delay: DeregistrationDelay;
  readonly readAtMs: number;
  readonly known: readonly InstanceId[];
};

/** Reads the followed group, unless the fleet may leave it for the one that receives traffic, or it was deleted. */
const readFollowed = async (
  sources: Sources,
  followed: Followed | undefined,
  signal: AbortSignal,
): Promise<Inventory> => {
  const traffic = await readTrafficGroup(sources, followed, signal);
  const read = async (group: string): Promise<Inventory> => {
    // The instances of the previous group must not be taken for detached ones of this group.
    const known = group === (followed?.group ?? group) ? sources.known : [];
    const fleet = { ...sources.fleet, group };
    const inventory = await readAll({ ...sources, fleet, known }, signal);
    return { ...inventory, following: { group, traffic } };
  };
  if (followed !== undefined && !(followed.mayLeave && traffic.ok)) {
    try {
      return await read(followed.group);
    } catch (error) {
      if (!(error instanceof GroupGone || error instanceof GroupBeingDeleted)) throw error;
    }
  }
  if (!traffic.ok) throw new GroupGone(traffic.error);
  return await read(traffic.value);
};

const readAll = async (
  { fleet, clients, balancerAddresses, delay, readAtMs, known }: Sources,
  signal: AbortSignal,
): Promise<Inventory> => {
  const { autoScaling, ec2, balancing, ssm } = clients.retried;
  const [group, described, refreshes, region] = await Promise.all([
    readGroup(autoScaling, fleet, signal),
    // By Auto Scaling's own tag, so that it needs no list of ids and runs beside the reading of the group.
    describeInstances(ec2, { Name: `tag:${GROUP_TAG}`, Values: [fleet.group] }, signal),
    readRefreshes(autoScaling, fleet, within(EXTRA_DEADLINE_MS, signal)),
    // Without a region the calls above fail, and say what to set.
    autoScaling.config.region().catch(() => ''),
  ]);
  const ids = group.members.map((member) => member.instanceId);
  const listed = ids.flatMap((id) => described.get(id) ?? []);
  const missing = known.filter((id) => !ids.includes(id));
  const extra = within(EXTRA_DEADLINE_MS, signal);
  // A terminated instance loses its tags after a short while (EC2 User Guide, "Terminate your instance"), and Auto Scaling goes on listing it
  // for as long as a lifecycle hook waits, or for ever in standby. By its id it is found for about an hour.
  const bare = [...ids, ...missing].filter((id) => id !== '' && !described.has(id));
  const [targets, balancers, agents, impairments, byId, draining] = await Promise.all([
    readTargets(balancing, group.targetGroupArns, extra),
    balancerAddresses(group.targetGroupArns, extra),
    readAgents(ssm, [...ids, ...missing], extra),
    readImpairments(ec2, listed, extra),
    readingOf(instancesById(ec2, bare, extra)),
    delay(group, extra),
  ]);
  const untagged = byId.ok ? byId.value : null;
  const all = new Map([...described, ...(untagged ?? [])]);
  // Being taken out, and EC2 has forgotten it: it ended more than an hour ago.
  const isOver = ({ instanceId, lifecycle }: GroupMember): boolean =>
    untagged !== null && !all.has(instanceId) && isLeaving({ lifecycle, ec2State: 'unknown' });
  const running = missing.filter((id) => RUNNING.includes(all.get(id)?.State?.Name));
  const detached = running.filter((id) => isOurs(fleet, all.get(id)));
  const members = [
    ...group.members.filter((member) => !isOver(member)),
    ...detached.map((instanceId) => ({ ...DETACHED, instanceId })),
  ];
  const witnesses = { described: all, targets, agents, impairments, readAtMs };
  const entries = instancesOf(fleet, members, witnesses);
  const unread = [...entries.unread, ...(untagged === null ? missing.filter((id) => !described.has(id)) : [])];
  const outside = running.filter((id) => !detached.includes(id));
  return {
    readAtMs,
    groupTagged: group.tagged,
    desired: group.desired,
    max: group.max,
    min: group.min,
    suspended: group.suspended,
    ...(group.isCheckedByBalancer && { isCheckedByBalancer: true }),
    otherActors: [...refreshing(refreshes), ...group.suspendedBy, ...deployment(group.tags, readAtMs)],
    ...activeRefresh(refreshes, { group: fleet.group, region, warmupS: group.warmupS, readAtMs }),
    ...draining,
    departed: departedOf(ids, all),
    instances: entries.instances,
    ...(unread.length > 0 && { unread }),
    ...(outside.length > 0 && { outside }),
    balancerAddresses: balancers?.addresses ?? null,
    ...(balancers?.hasNetworkBalancer !== false && { mayRegisterSlowly: true }),
  };
};

/** Its member may be working. */
const RUNNING: readonly (InstanceStateName | undefined)[] = ['pending', 'running'];

/** No group has it any more, and it still carries the fleet's tag: a person can have it evicted (I11). */
const isOurs = (fleet: Fleet, instance: Instance | undefined): boolean =>
  isTagged(fleet, instance) && instance?.Tags?.some(({ Key }) => Key === GROUP_TAG) === false;

const isTagged = ({ name }: Fleet, instance: Instance | undefined): boolean =>
  instance?.Tags?.some(({ Key, Value }) => Key === FLEET_TAG && Value === name) === true;

/** Auto Scaling gives it to each of its instances, and takes it back when it lets one go. */
const GROUP_TAG = 'aws:autoscaling:groupName';

/** As Auto Scaling calls what it does first, `Detaching`. */
const DETACHED = { zone: '', lifecycle: 'Detached', isMarkedUnhealthy: false } as const;

/** EC2 shows a terminated instance for about an hour, Auto Scaling only until it is gone. */
const departedOf = (ids: readonly InstanceId[], described: ReadonlyMap<InstanceId, Instance>): readonly InstanceId[] =>
  [...described]
    .filter(([id, instance]) => instance.State?.Name === 'terminated' && !ids.includes(id))
    .map(([id]) => id);

interface Witnesses {
  readonly described: ReadonlyMap<InstanceId, Instance>;
  readonly targets: readonly (readonly TargetEntry[])[];
  readonly agents: ReadonlySet<InstanceId> | null;
  readonly impairments: Impairments;
  readonly readAtMs: number;
}

/**
 * Those that can be judged, and the ids of those that cannot, because EC2 tells nothing of them, or no address.
 *
 * @throws AnswerUnusable when that is so of all who are in service: then it is the answer that is wrong, not an entry.
 */
const instancesOf = (
  fleet: Fleet,
  members: readonly GroupMember[],
  witnesses: Witnesses,
): Required<Pick<Inventory, 'instances' | 'unread'>> => {
  const entries = members.map((member) => ({
    member,
    found: instanceOf(fleet, member, witnesses),
  }));
  const instances = entries.flatMap(({ found }) => (typeof found === 'string' ? [] : [found]));
  const unread = entries.filter(({ found }) => typeof found === 'string');
  const serving = entries.filter(({ member }) => member.lifecycle === 'InService');
  const [first] = serving;
  if (typeof first?.found === 'string' && serving.every((entry) => unread.includes(entry))) {
    throw new AnswerUnusable(`${first.found}; asked again at the next tick`);
  }
  return { instances, unread: unread.map(({ member }) => member.instanceId) };
};

/** A sentence when EC2 does not tell what is needed. */
const instanceOf = (
  fleet: Fleet,
  { instanceId, zone, lifecycle, isMarkedUnhealthy }: GroupMember,
  { described, targets, agents, impairments, readAtMs }: Witnesses,
): Observed | string => {
  const instance = described.get(instanceId);
  if (instance === undefined) {
    return `Auto Scaling lists ${instanceId || 'an instance without an id'} in "${fleet.group}" but EC2 does not know it`;
  }
  const ec2State = instance.State?.Name ?? 'unknown';
  const address = instance.PrivateIpAddress ?? '';
  // Empty only once EC2 has taken the address back.
  if (address === '' && ec2State !== 'terminated' && ec2State !== 'shutting-down') {
    return instance.Ipv6Address === undefined
      ? `EC2 gives no private address for ${instanceId} (${ec2State})`
      : `${instanceId} has an IPv6 address only: give the group subnets with IPv4, by which members are asked`;
  }
  if (instance.LaunchTime === undefined) return `EC2 gives no launch time for ${instanceId}`;
  return {
    instanceId,
    address,
    ...othersOf(instance),
    zone: instance.Placement?.AvailabilityZone ?? zone,
    ec2State,
    lifecycle,
    launchedAtMs: instance.LaunchTime.getTime(),
    tagged: isTagged(fleet, instance),
    target: worstStateOf(instanceId, targets),
    ...(isMarkedUnhealthy && { isMarkedUnhealthy }),
    agentOnline: agents?.has(instanceId) ?? null,
    impairments: impairments.get(instanceId) ?? [],
    ...keptBy(instance.Tags ?? [], readAtMs),
    ...rehearsedBy(instance.Tags ?? [], readAtMs),
  };
};

/** Its member may be known to its peers by any of them. Hosts of pods have hundreds, which are of no member. */
const OTHERS_MAX = 16;

const othersOf = ({
  PrivateIpAddress,
  PublicIpAddress,
  NetworkInterfaces = [],
}: Instance): Pick<Observed, 'otherAddresses'> => {
  const all = NetworkInterfaces.flatMap(({ PrivateIpAddresses = [] }) =>
    PrivateIpAddresses.flatMap((each) => [each.Association?.PublicIp, each.PrivateIpAddress]),
  );
  const others = new Set([PublicIpAddress, ...all].flatMap((address) => address ?? []));
  others.delete(PrivateIpAddress ?? '');
  return others.size === 0 ? {} : { otherAddresses: [...others].slice(0, OTHERS_MAX) };
};
