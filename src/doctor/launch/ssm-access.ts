/**
 * Checks that the next instance could reach each AWS service that it needs and for which the VPC has no endpoint. The
 * agent keeps its connection open, so a host that runs commands today does not prove that. A proxy or another VPC may
 * provide the way. A missing route is therefore reported only if the running members have one, or if the VPC evidently
 * relies on endpoints, because it has some for SSM.
 */
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import type { SecurityGroup } from '../aws/security-groups.ts';
import type { Subnet } from '../aws/subnets.ts';
import type { Vpc } from '../aws/vpc.ts';
import type { CheckContext } from '../context.ts';
import { aws } from '../fixes.ts';
import { type Check, failed, warning } from '../report.ts';
import { AGENT_NEEDS, DISCOVERY_NEED } from './instance-needs.ts';
import type { NextInstance } from './next-instance.ts';

export const HTTPS_PORT = 443;
/** The usual ports of HTTP proxies. */
const PROXY_PORTS: readonly number[] = [3128, 8080, 8888];

interface Groups {
  readonly next: readonly SecurityGroup[];
  readonly running: readonly SecurityGroup[];
}

/** What a new instance must reach without an endpoint. */
interface Gap {
  readonly services: readonly string[];
  readonly reliesOnEndpoints: boolean;
}

export const ssmAccessProblems = (
  context: CheckContext,
  next: NextInstance,
  vpc: Vpc,
  groups: Groups,
): readonly Check[] => {
  const lacksEndpoint = (name: string): boolean => vpc.endpoints.every(({ service }) => service !== name);
  const services = AGENT_NEEDS.map(({ endpoint }) => endpoint).filter(lacksEndpoint);
  if (services.length === 0) return lacksEndpoint(DISCOVERY_NEED.endpoint) ? discoveryWarnings(next, vpc) : [];
  const gap = { services, reliesOnEndpoints: services.length < AGENT_NEEDS.length || !lacksEndpoint('ec2messages') };
  return [...egressProblems(context, groups, gap), ...routeProblems(next, vpc, gap)];
};

const consequenceOf = ({ services }: Gap): string =>
  `and the VPC has no endpoint for ${services.join(' or ')}, so SSM could not reach a new instance`;

const reachesInternet = (groups: readonly SecurityGroup[]): boolean =>
  groups.some((each) => each.reaches([], HTTPS_PORT));

const egressProblems = (context: CheckContext, { next, running }: Groups, gap: Gap): readonly Check[] => {
  // In a VPC that relies on endpoints, a narrow rule for HTTPS leads only to those.
  const ports = gap.reliesOnEndpoints ? PROXY_PORTS : [HTTPS_PORT, ...PROXY_PORTS];
  const hasOtherWay = ports.some((port) => next.some((each) => each.reachesOthers(next, port)));
  if (reachesInternet(next) || (hasOtherWay && !reachesInternet(running))) return [];
  const ids = next.map(({ id }) => id);
  const detail = `security group ${listed(ids)} blocks outbound HTTPS, ${consequenceOf(gap)}`;
  const command = shell`ec2 authorize-security-group-egress --group-id ${ids.slice(0, 1)} --protocol tcp --port ${HTTPS_PORT} --cidr 0.0.0.0/0`;
  const fix = `allow outbound port ${HTTPS_PORT}, to the internet or to VPC endpoints`;
  return [failed('launch-egress', detail, { fix, commands: [aws(context, command)] })];
};

/** Why an instance in the subnet has no route to the internet, or `null` if it has one. */
const obstacleIn = (vpc: Vpc, subnet: string, hasPublicAddress: boolean): string | null => {
  const route = vpc.defaultRouteOf(subnet);
  if (route === 'internet-gateway' && !hasPublicAddress) return 'has an internet gateway, but gives no public address';
  if (route === 'blackhole') return 'has a default route whose target was deleted';
  return route === 'none' ? 'has no default route' : null;
};

const closedSubnets = (
  { settings, subnets }: NextInstance,
  vpc: Vpc,
): readonly { readonly id: string; readonly obstacle: string }[] =>
  subnets.flatMap(({ id, givesPublicAddress }: Subnet) => {
    const obstacle = obstacleIn(vpc, id, settings.hasPublicAddress ?? givesPublicAddress);
    return obstacle === null ? [] : [{ id, obstacle }];
  });

const routeProblems = (next: NextInstance, vpc: Vpc, gap: Gap): readonly Check[] => {
  const isRouteUsed = next.running.some(
    ({ SubnetId = '', PublicIpAddress }) => obstacleIn(vpc, SubnetId, PublicIpAddress !== undefined) === null,
  );
  const fix = `add a VPC endpoint with private DNS for ${gap.services.join(' and ')}, route the subnet through a NAT gateway, or assign public addresses`;
  return closedSubnets(next, vpc)
    .filter(({ id }) => isRouteUsed || gap.reliesOnEndpoints || vpc.defaultRouteOf(id) === 'blackhole')
    .map(({ id, obstacle }) =>
      failed('launch-route', `subnet ${id} of group ${next.group.name} ${obstacle}, ${consequenceOf(gap)}`, fix),
    );
};

const discoveryWarnings = (next: NextInstance, vpc: Vpc): readonly Check[] =>
  closedSubnets(next, vpc)
    .slice(0, 1)
    .map(({ id, obstacle }) =>
      warning(
        'launch-discovery',
        `subnet ${id} ${obstacle}, and the VPC has no endpoint for ${DISCOVERY_NEED.endpoint}: if the members use Hazelcast's AWS discovery, the next one starts a cluster of its own`,
      ),
    );
