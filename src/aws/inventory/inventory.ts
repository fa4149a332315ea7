/**
 * Reads the fleet's inventory from AWS in two round trips: first the group and its instances, then their status in the
 * load balancer, EC2 and SSM. The read must be fast, because it is repeated before each action.
 *
 * If the group or its instances cannot be listed, the result is an error, never an empty or shorter list. Unusable data
 * about one instance affects only that instance: its ID is listed in `unread`, or its target state is `unread`. SSM
 * agents, EC2 impairments, instance refreshes and load balancer addresses are optional: if they cannot be read in time,
 * the inventory is returned without them, and says so. The same applies to a part that a paced read leaves out
 * because AWS throttles it (read-pace.ts).
 */
import type { Instance, InstanceStateName } from '@aws-sdk/client-ec2';
import { BY_TAG, describeMissingGroup, type Fleet, fleetOn } from '../../config/fleet.ts';
import { QuorateError } from '../../controller/errors.ts';
import type { Clock, InventoryReader } from '../../controller/ports.ts';
import { isLeaving } from '../../core/facts/instance.ts';
import type { Followed } from '../../core/group-by-tag.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { Inventory, Instance as Observed } from '../../core/model/observed/inventory.ts';
import { readingOf, within } from '../sdk/call.ts';
import type { AwsClients } from '../sdk/clients.ts';
import { createScalingReasons, type ScalingReasons } from './activities.ts';
import { readAgents } from './agents.ts';
import { type BalancerAddresses, createBalancerAddresses } from './balancer-addresses.ts';
import { type CrossZone, createCrossZone } from './cross-zone.ts';
import { createDeregistrationDelay, type DeregistrationDelay } from './deregistration-delay.ts';
import { FLEET_TAG, GroupBeingDeleted, GroupGone, type GroupMember, readGroup, UnusableResponse } from './group.ts';
import { type Impairments, readImpairments } from './impairments.ts';
import { describeInstances, instancesById } from './instances.ts';
import { protectionFromTags } from './kept-tag.ts';
import { activeRefresh, deployment, readRefreshes, refreshing } from './other-actors.ts';
import { ALL_PARTS, createReadPace, type DueParts } from './read-pace.ts';
import { rehearsedBy } from './rehearsed-tag.ts';
import { isPartlyRouted, isSilentEverywhere, readTargets, type Targets, worstStateOf } from './target-health.ts';
import { readTrafficGroup } from './traffic-group.ts';

/**
 * Deadline for the whole read: ten times its normal duration, and short enough to leave time for the rest of the tick.
 */
const READ_DEADLINE_MS = 4_000;
/** Optional reads have a shorter deadline, so that they time out before the whole read does. */
const OPTIONAL_DEADLINE_MS = 1_500;

const POSTPONED =
  'AWS throttles the reads of Auto Scaling groups and instances: asked again within seconds; if it lasts, ask AWS for a higher rate';

interface InventoryParts {
  readonly fleet: Fleet;
  readonly clock: Clock;
  readonly clients: Pick<AwsClients, 'retried' | 'throttled'>;
}

export const createInventory = ({ fleet, clock, clients }: InventoryParts): InventoryReader => {
  const balancerAddresses = createBalancerAddresses(clients.retried, clock);
  const delay = createDeregistrationDelay(clients.retried.balancing, clock);
  const crossZone = createCrossZone(clients.retried.balancing, clock);
  const reasons = createScalingReasons(clients.retried.autoScaling, clock);
  const needsBalancer = fleet.group === BY_TAG;
  const pace = createReadPace({ throttled: clients.throttled, nowMs: () => clock.nowMs(), needsBalancer });
  const readerOf =
    (dueParts: () => DueParts): InventoryReader['read'] =>
    async (side, signal, known = [], followed) => {
      const groupFleet = fleetOn(fleet, side);
      if (groupFleet === null) return { ok: false, error: describeMissingGroup(fleet, side) };
      const due = dueParts();
      if (!due.group) return { ok: false, error: POSTPONED };
      try {
        const deadline = within(READ_DEADLINE_MS, signal);
        const readAtMs = clock.nowMs();
        const sources = {
          fleet: groupFleet,
          clients,
          balancerAddresses,
          delay,
          crossZone,
          reasons,
          readAtMs,
          known,
          due,
        };
        const found = await (groupFleet.group === BY_TAG
          ? readFollowed(sources, followed, deadline)
          : readAll(sources, deadline));
        return { ok: true, value: found };
      } catch (error) {
        const why =
          error instanceof QuorateError ? error.message : `the AWS inventory could not be read: ${String(error)}`;
        return { ok: false, error: why, ...(error instanceof GroupGone && { isGone: true }) };
      }
    };
  return {
    read: readerOf(() => ALL_PARTS),
    paced: { watch: readerOf(pace.takeTurn), check: readerOf(pace.beforeAction) },
  };
};

type InventorySources = Pick<InventoryParts, 'fleet' | 'clients'> & {
  readonly balancerAddresses: BalancerAddresses;
  readonly delay: DeregistrationDelay;
  readonly crossZone: CrossZone;
  readonly reasons: ScalingReasons;
  readonly readAtMs: number;
  readonly known: readonly InstanceId[];
  readonly due: DueParts;
};

/**
 * Reads the inventory of a fleet that finds its Auto Scaling group by tag. Stays with the group that was used so far
 * (`followed`), except in two cases, in which it reads the tagged group that receives traffic: no action is in progress
 * (`mayLeave`), or the followed group was deleted.
 */
const readFollowed = async (
  sources: InventorySources,
  followed: Followed | undefined,
  signal: AbortSignal,
): Promise<Inventory> => {
  const traffic = await readTrafficGroup(sources, followed, signal);
  const read = async (group: string): Promise<Inventory> => {
    // After a change of group, forget the known instance IDs. They belong to the previous group, and would be mistaken
    // for instances that were detached from the new one.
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
  { fleet, clients, balancerAddresses, delay, crossZone, reasons, readAtMs, known, due }: InventorySources,
  signal: AbortSignal,
): Promise<Inventory> => {
  const { autoScaling, ec2, balancing, ssm } = clients.retried;
  const [group, described, refreshes, region] = await Promise.all([
    readGroup(autoScaling, fleet, signal),
    // Filtering by Auto Scaling's own tag needs no list of IDs, so this call runs in parallel with `readGroup`.
    describeInstances(ec2, { Name: `tag:${GROUP_TAG}`, Values: [fleet.group] }, signal),
    readRefreshes(autoScaling, fleet, within(OPTIONAL_DEADLINE_MS, signal)),
    // A missing region is ignored here, because the calls above then fail with a message that explains what to set.
    autoScaling.config.region().catch(() => ''),
  ]);
  const ids = group.members.map((member) => member.instanceId);
  const listed = ids.flatMap((id) => described.get(id) ?? []);
  const missing = known.filter((id) => !ids.includes(id));
  const optionalDeadline = within(OPTIONAL_DEADLINE_MS, signal);
  // The SDK sends no request with an aborted signal, so a part that is not due ends like one that timed out: not read.
  const signalOf = (part: keyof DueParts): AbortSignal => (due[part] ? optionalDeadline : AbortSignal.abort());
  // Look up by ID the instances that the search by tag did not find. A terminated instance soon loses its tags (EC2
  // User Guide, "Terminate your instance"), but Auto Scaling keeps listing it while a lifecycle hook waits, or
  // indefinitely in the `Standby` state. EC2 still finds it by ID for about an hour.
  const undescribedIds = [...ids, ...missing].filter((id) => id !== '' && !described.has(id));
  const staying = group.members.filter(({ lifecycle }) => !lifecycle.startsWith('Terminating'));
  const isScaling = staying.length < Math.max(group.desired, group.members.length);
  const stack = group.tags.find(({ Key }) => Key === STACK_TAG)?.Value;
  const [targets, balancers, agents, impairments, byId, draining, zonal, why] = await Promise.all([
    readTargets(balancing, group.targetGroupArns, signalOf('balancer')),
    balancerAddresses(group.targetGroupArns, signalOf('balancer')),
    readAgents(ssm, [...ids, ...missing], signalOf('agents')),
    readImpairments(ec2, listed, signalOf('impairments')),
    readingOf(instancesById(ec2, undescribedIds, optionalDeadline)),
    delay(group, signalOf('balancer')),
    crossZone(group.targetGroupArns, signalOf('balancer')),
    isScaling ? reasons(fleet.group, optionalDeadline) : null,
  ]);
  const untagged = byId.ok ? byId.value : null;
  const all = new Map([...described, ...(untagged ?? [])]);
  // If Auto Scaling lists an instance as leaving the group and EC2 no longer knows its ID, the instance was terminated
  // more than an hour ago.
  const isLongTerminated = ({ instanceId, lifecycle }: GroupMember): boolean =>
    untagged !== null && !all.has(instanceId) && isLeaving({ lifecycle, ec2State: 'unknown' });
  const running = missing.filter((id) => RUNNING.includes(all.get(id)?.State?.Name));
  const detached = running.filter((id) => isDetachedFromFleet(fleet, all.get(id)));
  const members = [
    ...group.members.filter((member) => !isLongTerminated(member)),
    ...detached.map((instanceId) => ({ ...DETACHED, instanceId })),
  ];
  const lookups = { described: all, targets, agents, impairments, readAtMs };
  const entries = instancesOf(fleet, members, lookups);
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
    ...(group.graceS > 0 && { healthCheckGraceMs: group.graceS * 1_000 }),
    ...(targets.length > 0 && { hasTargetGroup: true }),
    otherActors: [...refreshing(refreshes), ...group.suspendedBy, ...deployment(group.tags, readAtMs)],
    ...activeRefresh(refreshes, { ...group, group: fleet.group, region, readAtMs }),
    ...draining,
    departed: departedOf(ids, all),
    instances: entries.instances,
    ...(unread.length > 0 && { unread }),
    ...(outside.length > 0 && { outside }),
    balancerAddresses: balancers?.addresses ?? null,
    ...(balancers?.hasNetworkBalancer !== false && { mayRegisterSlowly: true }),
    ...(balancers !== null &&
      balancers.checkTimeoutMs > 0 && {
        healthCheckTimeoutMs: balancers.checkTimeoutMs,
        healthCheckRecoveryMs: balancers.checkRecoveryMs,
        healthCheckDetectionMs: balancers.checkDetectionMs,
      }),
    ...zonal,
    ...(why && { scaling: { group: fleet.group, region, ...(stack !== undefined && { stack }), ...why } }),
  };
};

/** EC2 states in which the instance's member may be running. */
const RUNNING: readonly (InstanceStateName | undefined)[] = ['pending', 'running'];

/**
 * Whether the instance belongs to no Auto Scaling group but still has the fleet's tag. The opt-in tag rule (I11) then
 * still lets an operator have it evicted.
 */
const isDetachedFromFleet = (fleet: Fleet, instance: Instance | undefined): boolean =>
  isTagged(fleet, instance) && instance?.Tags?.some(({ Key }) => Key === GROUP_TAG) === false;

const isTagged = ({ name }: Fleet, instance: Instance | undefined): boolean =>
  instance?.Tags?.some(({ Key, Value }) => Key === FLEET_TAG && Value === name) === true;

/** CloudFormation adds this tag to the groups that it creates. */
const STACK_TAG = 'aws:cloudformation:stack-name';

/** Auto Scaling adds this tag to each of its instances, and removes it on detaching one. */
const GROUP_TAG = 'aws:autoscaling:groupName';

/**
 * Placeholder values for an instance that was detached from its group. `Detached` is Quorate's name for the state that
 * follows Auto Scaling's `Detaching`.
 */
const DETACHED = { zone: '', lifecycle: 'Detached', isMarkedUnhealthy: false } as const;

/**
 * Returns the terminated instances that Auto Scaling no longer lists. They can still be found because EC2 lists a
 * terminated instance for about an hour.
 */
const departedOf = (ids: readonly InstanceId[], described: ReadonlyMap<InstanceId, Instance>): readonly InstanceId[] =>
  [...described]
    .filter(([id, instance]) => instance.State?.Name === 'terminated' && !ids.includes(id))
    .map(([id]) => id);

interface InstanceLookups {
  readonly described: ReadonlyMap<InstanceId, Instance>;
  readonly targets: readonly Targets[];
  readonly agents: ReadonlySet<InstanceId> | null;
  readonly impairments: Impairments;
  readonly readAtMs: number;
}

/**
 * Returns the instances that can be evaluated, and the IDs of those for which EC2 returned no data or no address.
 *
 * @throws UnusableResponse when that applies to every instance in service, because then the response itself is wrong
 */
const instancesOf = (
  fleet: Fleet,
  members: readonly GroupMember[],
  lookups: InstanceLookups,
): Required<Pick<Inventory, 'instances' | 'unread'>> => {
  const entries = members.map((member) => ({
    member,
    found: instanceOf(fleet, member, lookups),
  }));
  const instances = entries.flatMap(({ found }) => (typeof found === 'string' ? [] : [found]));
  const unread = entries.filter(({ found }) => typeof found === 'string');
  const serving = entries.filter(({ member }) => member.lifecycle === 'InService');
  const [first] = serving;
  if (typeof first?.found === 'string' && serving.every((entry) => unread.includes(entry))) {
    throw new UnusableResponse(`${first.found}; asked again at the next tick`);
  }
  return { instances, unread: unread.map(({ member }) => member.instanceId) };
};

/** Returns an error message if EC2's data is incomplete. */
const instanceOf = (
  fleet: Fleet,
  { instanceId, zone, lifecycle, isMarkedUnhealthy }: GroupMember,
  { described, targets, agents, impairments, readAtMs }: InstanceLookups,
): Observed | string => {
  const instance = described.get(instanceId);
  if (instance === undefined) {
    return `Auto Scaling lists ${instanceId || 'an instance without an id'} in "${fleet.group}" but EC2 does not know it`;
  }
  const ec2State = instance.State?.Name ?? 'unknown';
  const address = instance.PrivateIpAddress ?? '';
  // An empty address is normal only for an instance that is shutting down or terminated, because EC2 has then released
  // the address.
  if (address === '' && ec2State !== 'terminated' && ec2State !== 'shutting-down') {
    return instance.Ipv6Address === undefined
      ? `EC2 gives no private address for ${instanceId} (${ec2State})`
      : `${instanceId} has an IPv6 address only: give the group subnets with IPv4, by which members are asked`;
  }
  if (instance.LaunchTime === undefined) return `EC2 gives no launch time for ${instanceId}`;
  return {
    instanceId,
    address,
    ...otherAddressesOf(instance),
    zone: instance.Placement?.AvailabilityZone ?? zone,
    ec2State,
    lifecycle,
    launchedAtMs: instance.LaunchTime.getTime(),
    tagged: isTagged(fleet, instance),
    target: worstStateOf(instanceId, targets),
    ...(isSilentEverywhere(instanceId, targets) && { isTargetSilent: true }),
    ...(isPartlyRouted(instanceId, targets) && { isPartlyRouted: true }),
    ...(isMarkedUnhealthy && { isMarkedUnhealthy }),
    agentOnline: agents?.has(instanceId) ?? null,
    impairments: [],
    ...impairments.get(instanceId),
    ...protectionFromTags(instance.Tags ?? [], readAtMs),
    ...rehearsedBy(instance.Tags ?? [], readAtMs),
  };
};

/**
 * The maximum number of IP addresses that are kept for an instance besides its primary one. Other members may know the
 * member by any of its addresses. The limit is needed because a host that runs pods has hundreds of addresses that no
 * member uses. Each interface's primary address comes first, so that those of pods do not displace it.
 */
const OTHER_ADDRESSES_MAX = 16;

const otherAddressesOf = ({
  PrivateIpAddress,
  PublicIpAddress,
  NetworkInterfaces = [],
}: Instance): Pick<Observed, 'otherAddresses'> => {
  const all = NetworkInterfaces.flatMap(({ PrivateIpAddresses = [] }) => PrivateIpAddresses)
    .toSorted((a, b) => Number(b.Primary === true) - Number(a.Primary === true))
    .flatMap((each) => [each.Association?.PublicIp, each.PrivateIpAddress]);
  const others = new Set([PublicIpAddress, ...all].flatMap((address) => address ?? []));
  others.delete(PrivateIpAddress ?? '');
  return others.size === 0 ? {} : { otherAddresses: [...others].slice(0, OTHER_ADDRESSES_MAX) };
};
