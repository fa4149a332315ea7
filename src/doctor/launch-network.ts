/**
 * Checks the security groups of the next instance that a group would launch. They must allow each connection that
 * Quorate or the cluster needs, if a running member is allowed that connection.
 */
import type { Instance as Described } from '@aws-sdk/client-ec2';
import { listed } from './audit/part.ts';
import type { GroupSetup } from './aws/group-setup.ts';
import type { LaunchSettings } from './aws/launch-template.ts';
import { readBalancerGroups, readSecurityGroups, type SecurityGroup } from './aws/security-groups.ts';
import { readProberPlacements, type Subnet } from './aws/subnets.ts';
import type { CheckContext } from './context.ts';
import { authorize, aws } from './fixes.ts';
import { type Check, failed } from './report.ts';

interface NextInstance {
  readonly group: GroupSetup;
  readonly source: string;
  readonly settings: LaunchSettings;
  readonly subnets: readonly Subnet[];
  readonly running: readonly Described[];
}

/** One end of a connection. An end without security groups filters nothing. */
interface ConnectionEnd {
  readonly name: string;
  readonly groups: readonly SecurityGroup[];
  /** Addresses or CIDR blocks. */
  readonly addresses: readonly string[];
}

type RequiredConnection = readonly [from: ConnectionEnd, to: ConnectionEnd, port: number];

/**
 * Hosts reach SSM by HTTPS, on the internet or at a VPC endpoint. Its addresses are unknown here, so only an egress
 * rule for all addresses counts as allowing the connection.
 */
const SSM: ConnectionEnd = { name: 'SSM', groups: [], addresses: [] };
const HTTPS_PORT = 443;

const groupIdsOf = ({ SecurityGroups = [] }: Described): readonly string[] =>
  SecurityGroups.flatMap(({ GroupId }) => GroupId ?? []);

/** @throws CallFailed */
export const securityGroupProblems = async (context: CheckContext, next: NextInstance): Promise<readonly Check[]> => {
  const { clients, signal } = context;
  const { group, source, settings, subnets, running } = next;
  // Skip the check if the group has no existing subnet, because its VPC is then unknown. Another check reports the
  // missing subnets.
  if (subnets.length === 0) return [];
  const wanted = settings.securityGroups.length > 0 ? settings.securityGroups : ['default'];
  const key = wanted.every((each) => each.startsWith('sg-')) ? 'group-id' : 'group-name';
  const found = await readSecurityGroups(clients, [{ Name: key, Values: [...wanted] }], signal);
  const groups = found.filter(({ vpc }) => subnets.some((subnet) => subnet.vpc === vpc));
  const gone = wanted.filter((each) => !groups.some(({ id, name }) => [id, name].includes(each)));
  if (gone.length > 0) {
    const detail = `group ${group.name} cannot launch ${source}: its VPC has no security group ${listed(gone)}`;
    return [failed('launch', detail, 'correct that in a new version, and point the group to it')];
  }
  const ids = groups.map(({ id }) => id);
  const [model] = running;
  if (model === undefined) return [];
  // Skip the comparison if the next instance has the same security groups and subnets as the running members. The
  // subnets matter because a rule for an address range could treat a new subnet differently.
  const isAlike = running.every((each) => groupIdsOf(each).toSorted().join() === ids.toSorted().join());
  if (isAlike && subnets.every(({ id }) => running.some(({ SubnetId }) => SubnetId === id))) return [];
  const self = { name: 'new instances', groups, addresses: subnets.map(({ cidr }) => cidr) };
  const lost = await lostConnections(context, group, self, model);
  if (lost.length === 0) return [];
  const named = [...Map.groupBy(lost, ([from, to]) => `${from.name} to ${to.name}`)].map(
    ([direction, same]) => `${direction} (port ${[...new Set(same.map(([, , port]) => port))].join(', ')})`,
  );
  const detail = `with ${source}, the security groups (${listed(ids)}) block ${named.join('; ')}`;
  const fix = `give it the running members' groups (${listed(groupIdsOf(model))}), or open these ports`;
  const commands = [...new Set(lost.flatMap((each) => commandsFor(context, each)))];
  return [failed('launch-network', detail, { fix, commands })];
};

/**
 * Returns the required connections that the security groups allow for `model`, a running member, but would block for
 * the next instance. @throws CallFailed
 */
const lostConnections = async (
  context: CheckContext,
  group: GroupSetup,
  next: ConnectionEnd,
  model: Described,
): Promise<readonly RequiredConnection[]> => {
  const { clients, fleet, inventory, members, signal } = context;
  const endOf = async (name: string, ids: readonly string[], addresses: readonly string[]) => {
    const filter = { Name: 'group-id', Values: [...ids] };
    return { name, groups: await readSecurityGroups(clients, [filter], signal), addresses };
  };
  const placements = await readProberPlacements(context, signal);
  const blocks = placements.flatMap(({ subnets }) => subnets.map(({ cidr }) => cidr));
  const [probers, member, ...balancers] = await Promise.all([
    endOf('the probers', placements[0]?.securityGroups ?? [], blocks),
    endOf(
      'the members',
      groupIdsOf(model),
      members.map(({ address }) => address),
    ),
    ...context.group.targetGroups.map(async ({ balancers: arns, traffic, checked }) => {
      const ids = await readBalancerGroups(clients, arns, signal);
      return {
        ...(await endOf('the load balancer', ids, inventory.balancerAddresses ?? [])),
        ports: [...new Set([traffic, checked].flatMap((each) => each?.port ?? []))],
      };
    }),
  ]);
  const { port } = fleet.member;
  const probed = [fleet.member, fleet.application, fleet.memory].flatMap((each) => each?.port ?? []);
  // An instance of the active group must reach the running members. An instance of the standby group need not, because
  // that group forms its own cluster.
  const joins = group.name === context.group.name;
  const needsOf = (self: ConnectionEnd): readonly RequiredConnection[] => [
    ...probed.map((each): RequiredConnection => [probers, self, each]),
    ...balancers.flatMap((from) => from.ports.map((each): RequiredConnection => [from, self, each])),
    [joins ? member : self, self, port],
    [self, joins ? member : self, port],
    [self, self, port],
    [self, SSM, HTTPS_PORT],
  ];
  const ofMember = needsOf(member).map(isOpen);
  return needsOf(next).filter((each, index) => ofMember[index] === true && !isOpen(each));
};

const mayLeave = ([from, to, port]: RequiredConnection): boolean =>
  from.groups.length === 0 || from.groups.some((each) => each.reaches(to.groups, port, to.addresses));

const mayEnter = ([from, to, port]: RequiredConnection): boolean =>
  to.groups.length === 0 || to.groups.some((each) => each.admits(from.groups, port, from.addresses));

const isOpen = (connection: RequiredConnection): boolean => mayLeave(connection) && mayEnter(connection);

/**
 * Returns the AWS CLI commands that allow a connection. There are none if either end has no security group, because the
 * rule would need an address range that only the operator knows.
 */
const commandsFor = (context: CheckContext, connection: RequiredConnection): readonly string[] => {
  const [
    {
      groups: [from],
    },
    {
      groups: [to],
    },
    port,
  ] = connection;
  if (from === undefined || to === undefined) return [];
  return [
    ...(mayEnter(connection) ? [] : [authorize('ingress', to, from, port)]),
    ...(mayLeave(connection) ? [] : [authorize('egress', from, to, port)]),
  ].map((command) => aws(context, command));
};
