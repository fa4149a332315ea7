/** Checks that the next instance of a group could open and accept each connection that Quorate or the cluster needs. */
import type { Instance as Described } from '@aws-sdk/client-ec2';
import { describeRange, type PortRange, probedPorts } from '../../deploy/ingress.ts';
import { listed } from '../audit/part.ts';
import { type Balancer, readBalancers } from '../aws/balancers.ts';
import { readSecurityGroups, type SecurityGroup } from '../aws/security-groups.ts';
import { readProberPlacements, readSubnets, type Subnet } from '../aws/subnets.ts';
import { readVpc, type Vpc } from '../aws/vpc.ts';
import type { CheckContext } from '../context.ts';
import { authorize, aws } from '../fixes.ts';
import { type Check, failed } from '../report.ts';
import { aclsAgainst, type Connection, type ConnectionEnd, mayEnter, mayLeave, type Place } from './connections.ts';
import { AGENT_NEEDS } from './instance-needs.ts';
import { cannotLaunch, type NextInstance } from './next-instance.ts';
import { HTTPS_PORT, ssmAccessProblems } from './ssm-access.ts';

const groupIdsOf = ({ SecurityGroups = [] }: Described): readonly string[] =>
  SecurityGroups.flatMap(({ GroupId }) => GroupId ?? []);

const placeOf = ({ id, cidr }: Subnet): Place => ({ subnet: id, block: cidr });

/** @throws CallFailed */
export const checkNetwork = async (context: CheckContext, next: NextInstance): Promise<readonly Check[]> => {
  const { clients, signal } = context;
  const { settings, subnets } = next;
  // Without an existing subnet the VPC is unknown. Another check reports the missing subnets.
  if (subnets[0] === undefined) return [];
  const wanted = settings.securityGroups.length > 0 ? settings.securityGroups : ['default'];
  const key = wanted.every((each) => each.startsWith('sg-')) ? 'group-id' : 'group-name';
  const balancerArns = context.group.targetGroups.flatMap((each) => each.balancers);
  const [found, vpc, balancers] = await Promise.all([
    readSecurityGroups(clients, [{ Name: key, Values: [...wanted] }], signal),
    readVpc(clients, subnets[0].vpc, signal),
    readBalancers(clients, balancerArns, signal),
  ]);
  const groups = found.filter((each) => subnets.some((subnet) => subnet.vpc === each.vpc));
  const gone = wanted.filter((each) => !groups.some(({ id, name }) => [id, name].includes(each)));
  if (gone.length > 0) return [cannotLaunch(next, `its VPC has no security group ${listed(gone)}`)];
  const peers = await readPeers(context, next, vpc, balancers);
  const connections = connectionsOf(
    context,
    next,
    { name: 'new instances', groups, places: subnets.map(placeOf) },
    peers,
  );
  return [
    ...zoneProblems(next, balancers),
    ...securityGroupProblems(context, next, connections),
    ...aclProblems(next, vpc, connections),
    ...ssmAccessProblems(context, next, vpc, { next: groups, running: peers.members.flatMap((each) => each.groups) }),
  ];
};

interface Peers {
  /** One end for each set of security groups that running members have. */
  readonly members: readonly ConnectionEnd[];
  readonly probers: ConnectionEnd;
  readonly balancers: readonly (ConnectionEnd & Pick<Balancer, 'arn' | 'type'>)[];
  readonly ssm: readonly ConnectionEnd[];
}

/** @throws CallFailed */
const readPeers = async (
  context: CheckContext,
  { running }: NextInstance,
  { endpoints }: Vpc,
  balancers: readonly Balancer[],
): Promise<Peers> => {
  const { clients, signal } = context;
  const placements = await readProberPlacements(context, signal);
  const ssmEndpoints = endpoints.filter(({ service }) => AGENT_NEEDS.some(({ endpoint }) => endpoint === service));
  const managed = [...balancers, ...ssmEndpoints];
  const ids = [...running.flatMap(groupIdsOf), ...[...placements, ...managed].flatMap((each) => each.securityGroups)];
  const [groups, subnets] = await Promise.all([
    readSecurityGroups(clients, [{ Name: 'group-id', Values: [...new Set(ids)] }], signal),
    readSubnets(clients, [...new Set(managed.flatMap((each) => each.subnets))], signal),
  ]);
  const among = (wanted: readonly string[]): readonly SecurityGroup[] => groups.filter(({ id }) => wanted.includes(id));
  const endOf = (name: string, each: Pick<Balancer, 'securityGroups' | 'subnets'>): ConnectionEnd => ({
    name,
    groups: among(each.securityGroups),
    places: subnets.filter(({ id }) => each.subnets.includes(id)).map(placeOf),
    isManaged: true,
  });
  return {
    members: [...Map.groupBy(running, (each) => groupIdsOf(each).toSorted().join()).values()].map((alike) => ({
      name: 'the members',
      groups: among(alike.flatMap(groupIdsOf)),
      places: alike.map(({ SubnetId = '', PrivateIpAddress = '' }) => ({ subnet: SubnetId, block: PrivateIpAddress })),
    })),
    probers: {
      name: 'the probers',
      groups: among(placements.flatMap((each) => each.securityGroups)),
      places: placements.flatMap((each) => each.subnets.map(placeOf)),
      isManaged: true,
    },
    balancers: balancers.map((each) => ({ ...endOf('the load balancer', each), arn: each.arn, type: each.type })),
    ssm: ssmEndpoints.map((each) => endOf(`the SSM endpoint ${each.id}`, each)),
  };
};

const connectionsOf = (
  { fleet, group }: CheckContext,
  { joins }: NextInstance,
  self: ConnectionEnd,
  { members, probers, balancers, ssm }: Peers,
): readonly Connection[] => {
  // A member that restarts opens new connections too, and either side of a pair may open one.
  const cluster = joins ? [self, ...members] : [self];
  const probed = probedPorts(fleet).flatMap(({ fromPort, toPort }) =>
    Array.from({ length: toPort - fromPort + 1 }, (_, offset) => fromPort + offset),
  );
  // A Network Load Balancer may forward requests with the client's address, so only its health checks are evaluated.
  const portsOf = ({ arn, type }: Peers['balancers'][number]): readonly number[] =>
    group.targetGroups
      .filter((each) => each.balancers.includes(arn))
      .flatMap(({ traffic, checked }) => (type === 'application' ? [traffic, checked] : [checked]))
      .flatMap((each) => each?.port ?? []);
  return [
    ...cluster.flatMap((from) => cluster.map((to): Connection => [from, to, fleet.member.port])),
    ...cluster.flatMap((to) => probed.map((port): Connection => [probers, to, port])),
    ...balancers.flatMap((from) => portsOf(from).map((port): Connection => [from, self, port])),
    ...ssm.map((to): Connection => [self, to, HTTPS_PORT]),
  ];
};

/** The ports of the connections, with consecutive ones joined. */
const rangesOf = (connections: readonly Connection[]): readonly string[] => {
  const ports = [...new Set(connections.map(([, , port]) => port))].toSorted((a, b) => a - b);
  const ends = ports.filter((port) => !ports.includes(port + 1));
  const starts = ports.filter((port) => !ports.includes(port - 1));
  return starts.map((fromPort, index): PortRange => ({ fromPort, toPort: ends[index] ?? fromPort })).map(describeRange);
};

const describeConnections = (connections: readonly Connection[]): string =>
  [...Map.groupBy(connections, ([from, to]) => `${from.name} to ${to.name}`)]
    .map(([direction, same]) => `${direction} (port ${rangesOf(same).join(', ')})`)
    .join(', and from ');

const securityGroupProblems = (
  context: CheckContext,
  { source }: NextInstance,
  connections: readonly Connection[],
): readonly Check[] => {
  const blocked = connections.filter((each) => !mayLeave(each) || !mayEnter(each));
  if (blocked.length === 0) return [];
  const detail = `with ${source}, security groups block new connections from ${describeConnections(blocked)}`;
  const fix = "open these ports, or correct the template's security groups. Open connections outlive a removed rule";
  return [failed('launch-network', detail, { fix, commands: commandsFor(context, blocked) })];
};

/**
 * Returns the AWS CLI commands that allow the connections. There are none if either end has no security group, because
 * the rule would need an address range that only the operator knows.
 */
const commandsFor = (context: CheckContext, blocked: readonly Connection[]): readonly string[] =>
  [...Map.groupBy(blocked, ([from, to]) => `${from.groups[0]?.id} ${to.groups[0]?.id}`).values()].flatMap((same) => {
    const [from, to] = [same[0]?.[0].groups[0], same[0]?.[1].groups[0]];
    if (from === undefined || to === undefined) return [];
    return [
      ...rangesOf(same.filter((each) => !mayEnter(each))).map((ports) => authorize('ingress', to, from, ports)),
      ...rangesOf(same.filter((each) => !mayLeave(each))).map((ports) => authorize('egress', from, to, ports)),
    ].map((command) => aws(context, command));
  });

const aclProblems = ({ group }: NextInstance, { acls }: Vpc, connections: readonly Connection[]): readonly Check[] => {
  const blocked = connections.filter((each) => aclsAgainst(acls, each).length > 0);
  if (blocked.length === 0) return [];
  const causes = [...new Set(blocked.flatMap((each) => aclsAgainst(acls, each)))];
  const detail = `in the subnets of group ${group.name}, network ACLs block ${describeConnections(blocked)}: ${listed(causes)}`;
  const fix = 'allow these ports and the replies to ports 1024 to 65535; a network ACL is stateless';
  return [failed('launch-acl', detail, fix)];
};

const zoneProblems = ({ group, subnets }: NextInstance, balancers: readonly Balancer[]): readonly Check[] =>
  balancers.flatMap(({ name, zones }) => {
    const unserved = [...new Set(subnets.map(({ zone }) => zone))].filter((zone) => !zones.includes(zone));
    if (unserved.length === 0) return [];
    const detail = `group ${group.name} launches into zone ${listed(unserved)}, where load balancer ${name} sends no traffic`;
    return [failed('launch-zone', detail, 'enable the zone on the load balancer, or take its subnet out of the group')];
  });
