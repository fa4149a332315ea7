/** The security groups between the probers and what they call. They only make a fix exact; a probe decides whether one is needed. */
import {
  type SecurityGroup as Described,
  DescribeManagedPrefixListsCommand,
  DescribeSecurityGroupsCommand,
  type IpPermission,
} from '@aws-sdk/client-ec2';
import { DescribeLoadBalancersCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda';
import { balancerOf } from '../../../config/balancer-arn.ts';
import type { Target } from '../../../core/observed/identity.ts';
import { instancesById } from '../inventory/instances.ts';
import { call, readingOf } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';

/** A rule for a narrower range than all addresses is not evaluated: adding a rule beside it does no harm. */
export interface SecurityGroup {
  readonly id: string;
  readonly admits: (peers: readonly SecurityGroup[], port: number) => boolean;
  readonly reaches: (peers: readonly SecurityGroup[], port: number) => boolean;
  readonly reachesService: (prefixList: string) => boolean;
}

export interface Network {
  readonly probers: readonly SecurityGroup[];
  readonly nodes: readonly SecurityGroup[];
  readonly balancer: readonly SecurityGroup[];
  /** The ids of AWS's prefix lists, by name. */
  readonly prefixLists: ReadonlyMap<string, string>;
}

/** Never rejects. `null`: it cannot be read. */
export const readNetwork = async (
  parts: FleetParts,
  members: readonly Target[],
  signal: AbortSignal,
): Promise<Network | null> => {
  const network = await readingOf(readAll(parts, members, signal));
  return network.ok ? network.value : null;
};

const readAll = async (
  parts: FleetParts,
  members: readonly Target[],
  abortSignal: AbortSignal,
): Promise<Network> => {
  const { ec2 } = parts.clients.retried;
  const ids = members.map(({ instanceId }) => instanceId);
  const [probers, instances, balancer, prefixLists] = await Promise.all([
    readProberGroups(parts, abortSignal),
    instancesById(ec2, ids, abortSignal),
    readBalancerGroups(parts, abortSignal),
    readPrefixLists(parts, abortSignal),
  ]);
  // Only a group that every node has opens the port for all of them.
  const [first = [], ...others] = [...instances.values()].map(({ SecurityGroups = [] }) =>
    SecurityGroups.flatMap(({ GroupId }) => GroupId ?? []),
  );
  const nodes = first.filter((id) => others.every((groups) => groups.includes(id)));
  const GroupIds = [...new Set([...probers, ...nodes, ...balancer])];
  const { SecurityGroups = [] } = await call(
    'ec2:DescribeSecurityGroups',
    ec2.send(new DescribeSecurityGroupsCommand({ GroupIds }), { abortSignal }),
  );
  const among = (wanted: readonly string[]): readonly SecurityGroup[] =>
    SecurityGroups.filter(({ GroupId = '' }) => wanted.includes(GroupId)).map(groupOf);
  return { probers: among(probers), nodes: among(nodes), balancer: among(balancer), prefixLists };
};

const readProberGroups = async (
  { clients, settings }: FleetParts,
  abortSignal: AbortSignal,
): Promise<readonly string[]> => {
  const command = new GetFunctionConfigurationCommand({ FunctionName: settings.probers[0] });
  const answer = clients.once.lambda.send(command, { abortSignal });
  return (await call('lambda:GetFunctionConfiguration', answer)).VpcConfig?.SecurityGroupIds ?? [];
};

const readBalancerGroups = async (
  { clients, fleet: { routing } }: FleetParts,
  abortSignal: AbortSignal,
): Promise<readonly string[]> => {
  if (routing?.kind !== 'application') return [];
  const command = new DescribeLoadBalancersCommand({ LoadBalancerArns: [balancerOf(routing.arn)] });
  const answer = clients.retried.balancing.send(command, { abortSignal });
  const { LoadBalancers } = await call('elasticloadbalancing:DescribeLoadBalancers', answer);
  return LoadBalancers?.[0]?.SecurityGroups ?? [];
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
  const answer = clients.retried.ec2.send(command, { abortSignal });
  const { PrefixLists = [] } = await call('ec2:DescribeManagedPrefixLists', answer);
  return new Map(PrefixLists.map((each) => [each.PrefixListName ?? '', each.PrefixListId ?? '']));
};

const HTTPS_PORT = 443;

const groupOf = (group: Described): SecurityGroup => {
  const { GroupId = '', IpPermissions = [], IpPermissionsEgress = [] } = group;
  const idsOf = (peers: readonly SecurityGroup[]): readonly string[] => peers.map(({ id }) => id);
  return {
    id: GroupId,
    admits: (peers, port) => allows(IpPermissions, idsOf(peers), port),
    reaches: (peers, port) => allows(IpPermissionsEgress, idsOf(peers), port),
    reachesService: (prefixList) => allows(IpPermissionsEgress, [prefixList], HTTPS_PORT),
  };
};

/** @param peers ids of security groups or prefix lists */
const allows = (rules: readonly IpPermission[], peers: readonly string[], port: number): boolean =>
  rules
    .filter(
      ({ IpProtocol, FromPort = 0, ToPort = 0 }) =>
        IpProtocol === '-1' || (IpProtocol === 'tcp' && FromPort <= port && port <= ToPort),
    )
    .some(
      ({ IpRanges = [], UserIdGroupPairs = [], PrefixListIds = [] }) =>
        IpRanges.some(({ CidrIp }) => CidrIp === '0.0.0.0/0') ||
        UserIdGroupPairs.some(({ GroupId = '' }) => peers.includes(GroupId)) ||
        PrefixListIds.some(({ PrefixListId = '' }) => peers.includes(PrefixListId)),
    );
