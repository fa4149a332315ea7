/** Creates the test environment's security groups, with only the rules that docs/deploy.md requires. */
import {
  AuthorizeSecurityGroupEgressCommand,
  AuthorizeSecurityGroupIngressCommand,
  CreateSecurityGroupCommand,
  DescribeManagedPrefixListsCommand,
  type IpPermission,
  RevokeSecurityGroupEgressCommand,
} from '@aws-sdk/client-ec2';
import { PLAN } from '../../run/interfaces.ts';
import type { Clients } from '../gateway/clients.ts';
import type { SecurityGroups, WorldOptions } from './world-options.ts';

export const EVERYTHING: IpPermission = { IpProtocol: '-1', IpRanges: [{ CidrIp: '0.0.0.0/0' }] };

export const createSecurityGroups = async (
  { ec2 }: Clients,
  VpcId: string,
  {
    healthCheck,
    isUnprepared = false,
    memberPort = PLAN.memberPort,
  }: Pick<WorldOptions, 'healthCheck' | 'isUnprepared' | 'memberPort'>,
): Promise<SecurityGroups> => {
  const checked = healthCheck === undefined || healthCheck.port === PLAN.applicationPort ? [] : [healthCheck.port];
  const create = async (GroupName: string, Description: string): Promise<string> => {
    const group = new CreateSecurityGroupCommand({ VpcId, GroupName, Description });
    return (await ec2.send(group)).GroupId ?? '';
  };
  const nodes = await create('nodes', 'The members');
  const balancer = await create('balancer', 'The load balancers');
  const observers = await create('observers', 'Quorate in the VPC');
  const letIn = async (GroupId: string, IpPermissions: IpPermission[]): Promise<void> => {
    await ec2.send(new AuthorizeSecurityGroupIngressCommand({ GroupId, IpPermissions }));
  };
  // The probers may reach every port that the load balancer checks.
  const probed = (GroupId: string): IpPermission[] => [
    ...tcp(GroupId, ...new Set([PLAN.memberPort, memberPort, PLAN.applicationPort, ...checked])),
    ...[...new Set([PLAN.memberPort, memberPort])].flatMap((port) => spareMemberPorts(GroupId, port)),
  ];
  await letIn(nodes, [...tcp(nodes, memberPort), ...tcp(balancer, PLAN.applicationPort, PLAN.adminPort, ...checked)]);
  if (isUnprepared) return { nodes, balancer, observers };
  await letIn(nodes, probed(observers));
  await letIn(balancer, tcp(observers, 80));
  // A new security group allows all egress by default.
  const all = { GroupId: observers, IpPermissions: [EVERYTHING] };
  await ec2.send(new RevokeSecurityGroupEgressCommand(all));
  const out = [
    ...probed(nodes),
    ...tcp(balancer, 80),
    await toService({ ec2 }, 'dynamodb'),
    await toService({ ec2 }, 's3'),
  ];
  await ec2.send(new AuthorizeSecurityGroupEgressCommand({ GroupId: observers, IpPermissions: out }));
  return { nodes, balancer, observers };
};

export const tcp = (GroupId: string, ...ports: readonly number[]): IpPermission[] =>
  ports.map((port) => ({
    IpProtocol: 'tcp',
    FromPort: port,
    ToPort: port,
    UserIdGroupPairs: [{ GroupId }],
  }));

/** The number of ports after its own that a member tries if that one is in use. */
export const SPARE_MEMBER_PORTS = 7;

const spareMemberPorts = (GroupId: string, port: number): IpPermission[] => [
  { IpProtocol: 'tcp', FromPort: port + 1, ToPort: port + SPARE_MEMBER_PORTS, UserIdGroupPairs: [{ GroupId }] },
];

/** A rule for traffic to an AWS service's own addresses. */
export const toService = async ({ ec2 }: Pick<Clients, 'ec2'>, service: 'dynamodb' | 's3'): Promise<IpPermission> => {
  const { PrefixLists = [] } = await ec2.send(new DescribeManagedPrefixListsCommand({}));
  const name = `com.amazonaws.${PLAN.region}.${service}`;
  const PrefixListId = PrefixLists.find((each) => each.PrefixListName === name)?.PrefixListId;
  return { IpProtocol: 'tcp', FromPort: 443, ToPort: 443, PrefixListIds: [{ PrefixListId }] };
};
