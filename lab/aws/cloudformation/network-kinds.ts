/** Handlers for a template's own VPC. Hosts have a network only if its subnets are those of `PLAN`. */
import * as ec2Api from '@aws-sdk/client-ec2';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import { type Parameters, text } from '../gateway/parameters.ts';
import type { Resolver } from './intrinsics.ts';
import { identifiedKind, type Kinds } from './kind.ts';

const attachmentOf = (properties: Parameters) => ({
  VpcId: text(properties, 'VpcId'),
  InternetGatewayId: text(properties, 'InternetGatewayId'),
});

const routeOf = (properties: Parameters) => ({
  RouteTableId: text(properties, 'RouteTableId'),
  DestinationCidrBlock: text(properties, 'DestinationCidrBlock'),
});

export const networkKinds = ({ ec2 }: Clients, resolver: Resolver): Kinds => {
  const kind = identifiedKind(resolver);
  return {
    'AWS::EC2::VPC': kind(
      async (properties) => (await ec2.send(new ec2Api.CreateVpcCommand(properties))).Vpc?.VpcId,
      async (VpcId) => await deleteVpc({ ec2 }, VpcId),
    ),
    'AWS::EC2::InternetGateway': kind(
      async () => (await ec2.send(new ec2Api.CreateInternetGatewayCommand({}))).InternetGateway?.InternetGatewayId,
      async (InternetGatewayId) => await ec2.send(new ec2Api.DeleteInternetGatewayCommand({ InternetGatewayId })),
    ),
    'AWS::EC2::VPCGatewayAttachment': kind(
      async (properties) => void (await ec2.send(new ec2Api.AttachInternetGatewayCommand(attachmentOf(properties)))),
      async (_, properties) => await ec2.send(new ec2Api.DetachInternetGatewayCommand(attachmentOf(properties))),
    ),
    'AWS::EC2::RouteTable': kind(
      async (properties) => {
        const request = new ec2Api.CreateRouteTableCommand({ VpcId: text(properties, 'VpcId') });
        return (await ec2.send(request)).RouteTable?.RouteTableId;
      },
      async (RouteTableId) => await ec2.send(new ec2Api.DeleteRouteTableCommand({ RouteTableId })),
    ),
    'AWS::EC2::Route': kind(
      async (properties) =>
        void (await ec2.send(new ec2Api.CreateRouteCommand({ ...properties, ...routeOf(properties) }))),
      async (_, properties) => await ec2.send(new ec2Api.DeleteRouteCommand(routeOf(properties))),
    ),
    'AWS::EC2::Subnet': kind(
      async (properties) => {
        const request = new ec2Api.CreateSubnetCommand({ ...properties, VpcId: text(properties, 'VpcId') });
        const SubnetId = (await ec2.send(request)).Subnet?.SubnetId;
        const MapPublicIpOnLaunch = { Value: properties['MapPublicIpOnLaunch'] === true };
        await ec2.send(new ec2Api.ModifySubnetAttributeCommand({ SubnetId, MapPublicIpOnLaunch }));
        return SubnetId;
      },
      async (SubnetId) => await deleteSubnet({ ec2 }, SubnetId),
    ),
    'AWS::EC2::SubnetRouteTableAssociation': kind(
      async (properties) => {
        const request = { ...properties, RouteTableId: text(properties, 'RouteTableId') };
        return (await ec2.send(new ec2Api.AssociateRouteTableCommand(request))).AssociationId;
      },
      async (AssociationId) => await ec2.send(new ec2Api.DisassociateRouteTableCommand({ AssociationId })),
    ),
  };
};

const hasDependencies = (what: string): AwsError =>
  new AwsError('DependencyViolation', `The ${what} has dependencies and cannot be deleted.`);

/** moto would delete a VPC that still has security groups. */
const deleteVpc = async ({ ec2 }: Pick<Clients, 'ec2'>, VpcId: string): Promise<void> => {
  const Filters = [{ Name: 'vpc-id', Values: [VpcId] }];
  const { SecurityGroups = [] } = await ec2.send(new ec2Api.DescribeSecurityGroupsCommand({ Filters }));
  if (SecurityGroups.some(({ GroupName }) => GroupName !== 'default')) throw hasDependencies(`vpc '${VpcId}'`);
  await ec2.send(new ec2Api.DeleteVpcCommand({ VpcId }));
};

/** The lab keeps the network interfaces of ended instances, functions and load balancers until their subnet goes. */
export const deleteSubnet = async ({ ec2 }: Pick<Clients, 'ec2'>, SubnetId: string | undefined): Promise<void> => {
  const { VpcEndpoints = [] } = await ec2.send(new ec2Api.DescribeVpcEndpointsCommand({}));
  if (
    VpcEndpoints.some(({ State = '', SubnetIds }) => !/^deleted$/i.test(State) && SubnetIds?.includes(SubnetId ?? ''))
  ) {
    throw hasDependencies(`subnet '${SubnetId}'`);
  }
  const { NetworkInterfaces = [] } = await ec2.send(new ec2Api.DescribeNetworkInterfacesCommand({}));
  for (const { NetworkInterfaceId } of NetworkInterfaces.filter((each) => each.SubnetId === SubnetId)) {
    await ec2.send(new ec2Api.DeleteNetworkInterfaceCommand({ NetworkInterfaceId }));
  }
  await ec2.send(new ec2Api.DeleteSubnetCommand({ SubnetId }));
};
