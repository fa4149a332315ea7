/**
 * Reads security groups. Whether a running member is reachable is decided by a real probe, and its security groups
 * serve only to suggest a precise fix. An instance that is not launched yet cannot be probed, so doctor evaluates the
 * rules of its security groups instead.
 */
import { BlockList, isIPv4 } from 'node:net';
import {
  type SecurityGroup as Described,
  DescribeManagedPrefixListsCommand,
  DescribeSecurityGroupsCommand,
  type Filter,
  type IpPermission,
} from '@aws-sdk/client-ec2';
import { DescribeLoadBalancersCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { instancesById } from '../../aws/inventory/instances.ts';
import { call, readingOf } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { balancerOf } from '../../config/balancer-arn.ts';
import type { InstanceRef } from '../../core/model/observed/identity.ts';
import { readProberPlacements } from './subnets.ts';

type Allows = (peers: readonly SecurityGroup[], port: number, addresses?: readonly string[]) => boolean;

/**
 * A security group, with tests for whether its inbound (`admits`) and outbound (`reaches`) rules allow a connection. A
 * rule for a specific address range is considered only if the caller passes the peer's addresses. At worst doctor then
 * recommends a redundant rule, which does no harm.
 */
export interface SecurityGroup {
  readonly id: string;
  readonly name: string;
  readonly vpc: string;
  readonly admits: Allows;
  readonly reaches: Allows;
  readonly reachesService: (prefixList: string) => boolean;
}

export interface FleetNetwork {
  readonly probers: readonly SecurityGroup[];
  readonly nodes: readonly SecurityGroup[];
  readonly balancer: readonly SecurityGroup[];
  /** The ids of AWS's prefix lists, by name. */
  readonly prefixLists: ReadonlyMap<string, string>;
}

/** Never rejects. Returns `null` if the network cannot be read. */
export const readNetwork = async (
  parts: FleetParts,
  members: readonly InstanceRef[],
  signal: AbortSignal,
): Promise<FleetNetwork | null> => {
  const network = await readingOf(readAll(parts, members, signal));
  return network.ok ? network.value : null;
};

const readAll = async (
  parts: FleetParts,
  members: readonly InstanceRef[],
  abortSignal: AbortSignal,
): Promise<FleetNetwork> => {
  const { ec2 } = parts.clients.retried;
  const ids = members.map(({ instanceId }) => instanceId);
  const { routing } = parts.fleet;
  const balancers = routing?.kind === 'application' ? [balancerOf(routing.arn)] : [];
  const [placements, instances, balancer, prefixLists] = await Promise.all([
    readProberPlacements(parts, abortSignal),
    instancesById(ec2, ids, abortSignal),
    readBalancerGroups(parts.clients, balancers, abortSignal),
    readPrefixLists(parts, abortSignal),
  ]);
  const probers = placements[0]?.securityGroups ?? [];
  // Keep only the security groups that all members share, because only a rule in one of those opens a port on every
  // member.
  const [first = [], ...others] = [...instances.values()].map(({ SecurityGroups = [] }) =>
    SecurityGroups.flatMap(({ GroupId }) => GroupId ?? []),
  );
  const nodes = first.filter((id) => others.every((groups) => groups.includes(id)));
  const Values = [...probers, ...nodes, ...balancer];
  const groups = await readSecurityGroups(parts.clients, [{ Name: 'group-id', Values }], abortSignal);
  const among = (wanted: readonly string[]): readonly SecurityGroup[] => groups.filter(({ id }) => wanted.includes(id));
  return { probers: among(probers), nodes: among(nodes), balancer: among(balancer), prefixLists };
};

/** With filters, a group that no longer exists is left out instead of failing the call. @throws CallFailed */
export const readSecurityGroups = async (
  { retried }: FleetParts['clients'],
  Filters: Filter[],
  abortSignal: AbortSignal,
): Promise<readonly SecurityGroup[]> => {
  if (Filters.some(({ Values = [] }) => Values.length === 0)) return [];
  const response = retried.ec2.send(new DescribeSecurityGroupsCommand({ Filters }), { abortSignal });
  return ((await call('ec2:DescribeSecurityGroups', response)).SecurityGroups ?? []).map(groupOf);
};

/** The ids of the load balancers' security groups. @throws CallFailed */
export const readBalancerGroups = async (
  { retried }: FleetParts['clients'],
  arns: readonly string[],
  abortSignal: AbortSignal,
): Promise<readonly string[]> => {
  if (arns.length === 0) return [];
  const command = new DescribeLoadBalancersCommand({ LoadBalancerArns: [...arns] });
  const response = retried.balancing.send(command, { abortSignal });
  const { LoadBalancers = [] } = await call('elasticloadbalancing:DescribeLoadBalancers', response);
  return LoadBalancers.flatMap(({ SecurityGroups = [] }) => SecurityGroups);
};

const readPrefixLists = async (
  { clients, fleet }: FleetParts,
  abortSignal: AbortSignal,
): Promise<ReadonlyMap<string, string>> => {
  if (fleet.sessions === null) return new Map();
  const region = await clients.retried.ec2.config.region();
  const Values = ['dynamodb', 's3'].map((service) => `com.amazonaws.${region}.${service}`);
  const command = new DescribeManagedPrefixListsCommand({
    Filters: [{ Name: 'prefix-list-name', Values }],
  });
  const response = clients.retried.ec2.send(command, { abortSignal });
  const { PrefixLists = [] } = await call('ec2:DescribeManagedPrefixLists', response);
  return new Map(PrefixLists.map((each) => [each.PrefixListName ?? '', each.PrefixListId ?? '']));
};

const HTTPS_PORT = 443;

const groupOf = (group: Described): SecurityGroup => {
  const { GroupId = '', IpPermissions = [], IpPermissionsEgress = [] } = group;
  const idsOf = (peers: readonly SecurityGroup[]): readonly string[] => peers.map(({ id }) => id);
  return {
    id: GroupId,
    name: group.GroupName ?? '',
    vpc: group.VpcId ?? '',
    admits: (peers, port, addresses) => allows(IpPermissions, idsOf(peers), port, addresses),
    reaches: (peers, port, addresses) => allows(IpPermissionsEgress, idsOf(peers), port, addresses),
    reachesService: (prefixList) => allows(IpPermissionsEgress, [prefixList], HTTPS_PORT),
  };
};

/** @param peers ids of security groups or prefix lists */
const allows = (
  rules: readonly IpPermission[],
  peers: readonly string[],
  port: number,
  addresses: readonly string[] = [],
): boolean => {
  const open = rules.filter(
    ({ IpProtocol, FromPort = 0, ToPort = 0 }) =>
      IpProtocol === '-1' || (IpProtocol === 'tcp' && FromPort <= port && port <= ToPort),
  );
  const ranges = open.flatMap(({ IpRanges = [] }) => IpRanges.map(({ CidrIp = '' }) => CidrIp));
  const named = open.flatMap(({ UserIdGroupPairs = [], PrefixListIds = [] }) => [
    ...UserIdGroupPairs.map(({ GroupId = '' }) => GroupId),
    ...PrefixListIds.map(({ PrefixListId = '' }) => PrefixListId),
  ]);
  return (
    ranges.includes('0.0.0.0/0') ||
    named.some((id) => peers.includes(id)) ||
    (addresses.length > 0 && addresses.every((each) => ranges.some((cidr) => contains(cidr, each))))
  );
};

/** Whether the block `cidr` contains all of `inner`, which is an IPv4 address or another CIDR block. */
export const contains = (cidr: string, inner: string): boolean => {
  const [first = '', prefix = ''] = cidr.split('/');
  const [address = '', innerPrefix = '32'] = inner.split('/');
  if (!isIPv4(first) || !isIPv4(address) || Number(innerPrefix) < Number(prefix)) return false;
  const block = new BlockList();
  block.addSubnet(first, Number(prefix));
  return block.check(address);
};
