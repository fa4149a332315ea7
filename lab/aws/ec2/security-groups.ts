/** Translates EC2's security groups into packet filter rules. */
import {
  CreateNetworkInterfaceCommand,
  DescribeManagedPrefixListsCommand,
  DescribeNetworkInterfacesCommand,
  DescribeSecurityGroupsCommand,
  type IpPermission,
  type ManagedPrefixList,
  type NetworkInterface,
  type SecurityGroup,
} from '@aws-sdk/client-ec2';
import { type Allowed, PLAN, type SecurityRules, type Zone } from '../../run/interfaces.ts';
import type { Clients } from '../gateway/clients.ts';
import type { Handler, Handlers } from '../gateway/dispatch.ts';
import { createQueue } from '../queue.ts';

export interface Security {
  /** Reloads all security groups and enforces them. */
  refresh: () => Promise<void>;
  /** Creates the network interface that all Lambda functions in a zone share. */
  attachFunctions: (zone: Zone, subnetId: string, groupIds: readonly string[]) => Promise<void>;
}

export const createSecurity = (
  { ec2 }: Clients,
  enforce: ((doors: SecurityRules) => Promise<void>) | undefined,
): Security => {
  const oneAtATime = createQueue();
  const read = async (): Promise<void> => {
    if (enforce === undefined) return;
    const { SecurityGroups = [] } = await ec2.send(new DescribeSecurityGroupsCommand({}));
    const { NetworkInterfaces = [] } = await ec2.send(new DescribeNetworkInterfacesCommand({}));
    const { PrefixLists = [] } = await ec2.send(new DescribeManagedPrefixListsCommand({}));
    await enforce(securityRulesOf(SecurityGroups, NetworkInterfaces, PrefixLists));
  };
  const refresh = async (): Promise<void> => await oneAtATime(read);
  return {
    refresh,
    attachFunctions: async (zone, SubnetId, groupIds) => {
      const Description = 'AWS Lambda VPC ENI';
      const PrivateIpAddress = PLAN.prober(zone);
      const own = { SubnetId, Description, PrivateIpAddress, Groups: [...groupIds] };
      await ec2.send(new CreateNetworkInterfaceCommand(own));
      await refresh();
    },
  };
};

const CHANGES = [
  'AuthorizeSecurityGroupEgress',
  'AuthorizeSecurityGroupIngress',
  'RevokeSecurityGroupEgress',
  'RevokeSecurityGroupIngress',
  'CreateNetworkInterface',
] as const;

/** The lab enforces a security group change before it responds. AWS promises only "as quickly as possible". */
export const securityHandlers = (forward: Handler, { refresh }: Security): Handlers => {
  const change: Handler = async (call) => {
    const answer = await forward(call);
    if (answer.status === 200) await refresh();
    return answer;
  };
  return { ec2: Object.fromEntries(CHANGES.map((action) => [action, change])) };
};

/**
 * The lab's port for each AWS service that a VPC reaches through a gateway endpoint. Each key is the last part of the
 * name of the service's prefix list.
 */
const SERVICES = { dynamodb: PLAN.dynamodbPort, s3: PLAN.s3Port } as const;
const HTTPS = 443;
const ANYWHERE = '0.0.0.0/0';

/** The egress and ingress that each interface's groups allow. Interfaces without a group are not filtered. */
export const securityRulesOf = (
  groups: readonly SecurityGroup[],
  interfaces: readonly NetworkInterface[],
  lists: readonly ManagedPrefixList[],
): SecurityRules => {
  const members = (groupId: string | undefined): readonly string[] => [
    ...new Set(
      interfaces
        .filter(({ Groups = [] }) => Groups.some((each) => each.GroupId === groupId))
        .flatMap(({ PrivateIpAddress }) => PrivateIpAddress ?? []),
    ),
  ];
  const peersOf = (permission: IpPermission): readonly (readonly string[])[] => [
    ...(permission.IpRanges ?? []).map(({ CidrIp = '' }) => [CidrIp]),
    ...(permission.UserIdGroupPairs ?? []).map(({ GroupId }) => members(GroupId)),
  ];
  const servicesOf = (permission: IpPermission): readonly Pick<Allowed, 'to' | 'ports'>[] => {
    const ports = portsOf(permission);
    if (ports !== null && (ports[0] > HTTPS || ports[1] < HTTPS)) return [];
    const isOpen = (permission.IpRanges ?? []).some(({ CidrIp }) => CidrIp === ANYWHERE);
    const named = (permission.PrefixListIds ?? []).map(
      ({ PrefixListId }) => lists.find((list) => list.PrefixListId === PrefixListId)?.PrefixListName ?? '',
    );
    return Object.entries(SERVICES)
      .filter(([service]) => isOpen || named.some((name) => name.endsWith(`.${service}`)))
      .map(([, port]) => ({ to: [PLAN.endpoint], ports: [port, port] }));
  };
  return {
    secured: [...new Set(groups.flatMap(({ GroupId }) => members(GroupId)))],
    out: groups.flatMap(({ GroupId, IpPermissionsEgress = [] }) =>
      IpPermissionsEgress.filter(isTcp).flatMap((permission) =>
        [...peersOf(permission).map((to) => ({ to, ports: portsOf(permission) })), ...servicesOf(permission)].map(
          (allowed) => ({ ...allowed, from: members(GroupId) }),
        ),
      ),
    ),
    in: groups.flatMap(({ GroupId, IpPermissions = [] }) =>
      IpPermissions.filter(isTcp).flatMap((permission) =>
        peersOf(permission).map((from) => {
          return { from, to: members(GroupId), ports: portsOf(permission) };
        }),
      ),
    ),
  };
};

/** Whether a rule covers TCP, which is the only protocol that the lab uses. `-1` means all protocols. */
const isTcp = ({ IpProtocol }: IpPermission): boolean => IpProtocol === '-1' || IpProtocol === 'tcp';

const portsOf = ({ IpProtocol, FromPort = 0, ToPort = 65_535 }: IpPermission): Allowed['ports'] =>
  IpProtocol === '-1' ? null : [FromPort, ToPort];
