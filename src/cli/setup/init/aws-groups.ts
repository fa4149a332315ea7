/**
 * Reads an account's Auto Scaling groups and a group's related resources, from which `quorate init` proposes defaults.
 */
import { DescribeInstancesCommand, DescribeSecurityGroupsCommand, DescribeSubnetsCommand } from '@aws-sdk/client-ec2';
import { type GroupSettings, listGroupSettings } from '../../../aws/inventory/group-settings.ts';
import { readTargetGroupSettings, type TargetGroupSettings } from '../../../aws/inventory/target-group-settings.ts';
import { call, readingOf, within } from '../../../aws/sdk/call.ts';
import type { AwsClients } from '../../../aws/sdk/clients.ts';
import { forManualRetry } from '../../../aws/sdk/failure.ts';
import { type ListenerRoute, readRoutes } from './aws-routes.ts';

export interface Account {
  readonly clients: AwsClients;
  readonly region: string;
  /** The AWS account id. It is taken from an Auto Scaling group's ARN, so it is empty if the account has no groups. */
  readonly id: string;
  readonly groups: readonly GroupSettings[];
}

export interface Host {
  readonly id: string;
  readonly address: string;
  readonly securityGroups: readonly string[];
}

/** A group and its related resources. A field is empty if the resource does not exist or AWS denies the read. */
export interface GroupResources {
  readonly clients: AwsClients;
  readonly group: GroupSettings;
  readonly vpc: string;
  /** IPv4 blocks of the group's subnets. */
  readonly networks: readonly string[];
  /** One subnet in each of two Availability Zones. */
  readonly subnets: readonly string[];
  /** Instances that are in service. */
  readonly hosts: readonly Host[];
  readonly targetGroups: readonly TargetGroupSettings[];
  /**
   * The load balancer listeners and rules that forward to the group. The one most likely to serve user requests comes
   * first.
   */
  readonly routes: readonly ListenerRoute[];
}

/** The timeout of each AWS lookup that `quorate init` makes. */
export const DEADLINE_MS = 10_000;

/** @throws CallFailed, whose message names what is missing: credentials, a region or a permission */
export const readAccount = async (clients: AwsClients): Promise<Account> => {
  const client = clients.retried.autoScaling;
  const groups = await listGroupSettings(client, within(DEADLINE_MS));
  const id = groups[0]?.arn.split(':')[4] ?? '';
  return { clients, region: await client.config.region(), id, groups };
};

/**
 * Returns the result of an AWS call. If the call fails, it adds a note for the user and returns `otherwise`, so that
 * `init` continues without the default answer that the call would have supplied.
 */
export const orElse = async <T>(part: Promise<T>, otherwise: T, notes: string[]): Promise<T> => {
  const read = await readingOf(part);
  if (read.ok) return read.value;
  notes.push(`not read: ${forManualRetry(read.error)}`);
  return otherwise;
};

/** @returns `null` when the account has no such group */
export const readGroupResources = async (
  { clients, groups }: Account,
  name: string,
  notes: string[],
): Promise<GroupResources | null> => {
  const group = groups.find((each) => each.name === name);
  if (group === undefined) return null;
  const { balancing } = clients.retried;
  const [network, hosts, targetGroups] = await Promise.all([
    orElse(readNetwork(group, clients), NO_NETWORK, notes),
    orElse(readHosts(group, clients), [], notes),
    orElse(readTargetGroupSettings(balancing, group, within(DEADLINE_MS)), [], notes),
  ]);
  const routes = await orElse(readRoutes(balancing, targetGroups, within(DEADLINE_MS)), [], notes);
  return { clients, group, ...network, hosts, targetGroups, routes };
};

type GroupNetwork = Pick<GroupResources, 'vpc' | 'networks' | 'subnets'>;
const NO_NETWORK: GroupNetwork = { vpc: '', networks: [], subnets: [] };

const readNetwork = async ({ subnets }: GroupSettings, { retried }: AwsClients): Promise<GroupNetwork> => {
  if (subnets.length === 0) return NO_NETWORK;
  const { Subnets = [] } = await call(
    'ec2:DescribeSubnets',
    retried.ec2.send(new DescribeSubnetsCommand({ SubnetIds: [...subnets] })),
  );
  const zones = Map.groupBy(Subnets, ({ AvailabilityZone }) => AvailabilityZone);
  return {
    vpc: Subnets[0]?.VpcId ?? '',
    networks: Subnets.flatMap(({ CidrBlock }) => CidrBlock ?? []),
    subnets: [...zones.values()].flatMap(([first]) => first?.SubnetId ?? []).slice(0, 2),
  };
};

const readHosts = async ({ instances }: GroupSettings, { retried }: AwsClients): Promise<readonly Host[]> => {
  const serving = instances.filter(({ lifecycle }) => lifecycle === 'InService');
  const InstanceIds = serving.map(({ instanceId }) => instanceId);
  if (InstanceIds.length === 0) return [];
  const { Reservations = [] } = await call(
    'ec2:DescribeInstances',
    retried.ec2.send(new DescribeInstancesCommand({ InstanceIds })),
  );
  return Reservations.flatMap((each) => each.Instances ?? []).map((instance) => ({
    id: instance.InstanceId ?? '',
    address: instance.PrivateIpAddress ?? '',
    securityGroups: (instance.SecurityGroups ?? []).flatMap(({ GroupId }) => GroupId ?? []),
  }));
};

/**
 * Chooses the security group with the narrowest rule that already allows `port`. A host's other security groups, such
 * as one for SSH, are a poor choice because they are often shared with unrelated hosts.
 * @returns the first group if none allows the port, and an empty string for an empty list
 * @throws CallFailed
 */
export const groupAdmitting = async (
  { retried }: AwsClients,
  ids: readonly string[],
  port: number,
): Promise<string> => {
  if (ids.length <= 1) return ids[0] ?? '';
  const { SecurityGroups = [] } = await call(
    'ec2:DescribeSecurityGroups',
    retried.ec2.send(new DescribeSecurityGroupsCommand({ GroupIds: [...ids] })),
  );
  const admitting = SecurityGroups.flatMap(({ GroupId = '', IpPermissions = [] }) =>
    IpPermissions.map(({ IpProtocol, FromPort = 0, ToPort = LAST_PORT }) =>
      IpProtocol === '-1' ? { GroupId, from: 0, to: LAST_PORT } : { GroupId, from: FromPort, to: ToPort },
    ),
  ).filter(({ from, to }) => from <= port && port <= to);
  const [narrowest] = admitting.toSorted((a, b) => a.to - a.from - (b.to - b.from));
  return narrowest?.GroupId ?? ids[0] ?? '';
};

const LAST_PORT = 65_535;
