/**
 * GuardDuty's Runtime Monitoring adds an endpoint and a security group to each VPC with instances. CloudFormation
 * cannot delete the subnets and the VPC while they exist.
 */
import {
  DeleteSecurityGroupCommand,
  DeleteVpcEndpointsCommand,
  DescribeSecurityGroupsCommand,
  DescribeVpcEndpointsCommand,
} from '@aws-sdk/client-ec2';
import { call, hasCode, recover } from '../../src/aws/sdk/call.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import type { Account } from './account.ts';

/**
 * Takes the next step in deleting both from one VPC.
 * @returns whether an endpoint is still being deleted
 * @throws QuorateError
 */
export const removeGuardDuty = async ({ retried: { ec2 } }: Account, vpcId: string): Promise<boolean> => {
  const Filters = [
    { Name: 'vpc-id', Values: [vpcId] },
    { Name: 'tag:GuardDutyManaged', Values: ['true'] },
  ];
  const listing = ec2.send(new DescribeVpcEndpointsCommand({ Filters }));
  const { VpcEndpoints = [] } = await call('ec2:DescribeVpcEndpoints', listing);
  // EC2 sends the states in lower case, although its API reference capitalizes them.
  const existing = VpcEndpoints.filter(({ State = '' }) => !/^deleted$/i.test(State));
  const VpcEndpointIds = existing.flatMap(({ State = '', VpcEndpointId = '' }) =>
    /^deleting$/i.test(State) ? [] : [VpcEndpointId],
  );
  if (VpcEndpointIds.length > 0) {
    const deleting = ec2.send(new DeleteVpcEndpointsCommand({ VpcEndpointIds }));
    const [refused] = (await call('ec2:DeleteVpcEndpoints', deleting)).Unsuccessful ?? [];
    if (refused) throw new QuorateError(`GuardDuty's endpoint ${refused.ResourceId}: ${refused.Error?.Message}`);
  }
  if (existing.length > 0) return true;
  const groups = await call('ec2:DescribeSecurityGroups', ec2.send(new DescribeSecurityGroupsCommand({ Filters })));
  for (const { GroupId } of groups.SecurityGroups ?? []) {
    const deleting = call('ec2:DeleteSecurityGroup', ec2.send(new DeleteSecurityGroupCommand({ GroupId })));
    // The endpoint's network interfaces can outlast it, so the next call tries again.
    await recover(deleting, hasCode(/^(DependencyViolation|InvalidGroup\.NotFound)$/), null);
  }
  return false;
};
