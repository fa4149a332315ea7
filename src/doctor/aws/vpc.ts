/** Reads what decides, besides security groups, whether a packet arrives: network ACLs, routes and VPC endpoints. */
import {
  type NetworkAclEntry,
  paginateDescribeNetworkAcls,
  paginateDescribeRouteTables,
  paginateDescribeVpcEndpoints,
  type RouteTable,
} from '@aws-sdk/client-ec2';
import { pagesOf } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';

export interface NetworkAcl {
  readonly id: string;
  readonly subnets: readonly string[];
  /** In the order of evaluation. */
  readonly entries: readonly NetworkAclEntry[];
}

/** Where a subnet's route for 0.0.0.0/0 leads. `blackhole`: its target, such as a NAT gateway, was deleted. */
export type DefaultRoute = 'none' | 'blackhole' | 'internet-gateway' | 'other';

export interface VpcEndpoint {
  readonly id: string;
  /** The last part of the service's name, such as `ssm`. */
  readonly service: string;
  readonly securityGroups: readonly string[];
  readonly subnets: readonly string[];
}

export interface Vpc {
  readonly acls: readonly NetworkAcl[];
  readonly defaultRouteOf: (subnet: string) => DefaultRoute;
  /** The interface endpoints to which the names of AWS services resolve in this VPC. */
  readonly endpoints: readonly VpcEndpoint[];
}

/** @throws CallFailed */
export const readVpc = async (
  { retried: { ec2: client } }: FleetParts['clients'],
  vpc: string,
  abortSignal: AbortSignal,
): Promise<Vpc> => {
  const Filters = [{ Name: 'vpc-id', Values: [vpc] }];
  const [acls, tables, endpoints] = await Promise.all([
    pagesOf('ec2:DescribeNetworkAcls', paginateDescribeNetworkAcls({ client }, { Filters }, { abortSignal })),
    pagesOf('ec2:DescribeRouteTables', paginateDescribeRouteTables({ client }, { Filters }, { abortSignal })),
    pagesOf('ec2:DescribeVpcEndpoints', paginateDescribeVpcEndpoints({ client }, { Filters }, { abortSignal })),
  ]);
  const routeTables = tables.flatMap(({ RouteTables = [] }) => RouteTables);
  return {
    acls: acls
      .flatMap(({ NetworkAcls = [] }) => NetworkAcls)
      .map(({ NetworkAclId = '', Associations = [], Entries = [] }) => ({
        id: NetworkAclId,
        subnets: Associations.flatMap(({ SubnetId }) => SubnetId ?? []),
        entries: Entries.toSorted((a, b) => (a.RuleNumber ?? 0) - (b.RuleNumber ?? 0)),
      })),
    defaultRouteOf: (subnet) => defaultRouteIn(routeTables, subnet),
    endpoints: endpoints
      .flatMap(({ VpcEndpoints = [] }) => VpcEndpoints)
      .filter(({ PrivateDnsEnabled }) => PrivateDnsEnabled === true)
      .filter(({ State = '' }) => State.toLowerCase() === 'available')
      .map(({ VpcEndpointId = '', ServiceName = '', Groups = [], SubnetIds = [] }) => ({
        id: VpcEndpointId,
        service: ServiceName.replace(/.*\./, ''),
        securityGroups: Groups.flatMap(({ GroupId }) => GroupId ?? []),
        subnets: SubnetIds,
      })),
  };
};

/** A subnet without a route table of its own uses the VPC's main one. */
const defaultRouteIn = (tables: readonly RouteTable[], subnet: string): DefaultRoute => {
  const table =
    tables.find(({ Associations = [] }) => Associations.some(({ SubnetId }) => SubnetId === subnet)) ??
    tables.find(({ Associations = [] }) => Associations.some(({ Main }) => Main === true));
  const route = table?.Routes?.find(({ DestinationCidrBlock }) => DestinationCidrBlock === '0.0.0.0/0');
  if (route === undefined) return 'none';
  if (route.State === 'blackhole') return 'blackhole';
  return route.GatewayId?.startsWith('igw-') === true ? 'internet-gateway' : 'other';
};
