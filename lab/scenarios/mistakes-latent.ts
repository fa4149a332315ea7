/**
 * Misconfigurations with which a healthy fleet keeps working: open connections outlive a rule, and only an emergency
 * launches an instance or raises an alarm. Each is modelled on a public report.
 */
import {
  EnterStandbyCommand,
  PutScheduledUpdateGroupActionCommand,
  SuspendProcessesCommand,
} from '@aws-sdk/client-auto-scaling';
import {
  AuthorizeSecurityGroupEgressCommand,
  CreateNetworkAclEntryCommand,
  DeleteNetworkAclEntryCommand,
  DescribeNetworkAclsCommand,
  DescribeSecurityGroupsCommand,
  RevokeSecurityGroupEgressCommand,
  RevokeSecurityGroupIngressCommand,
} from '@aws-sdk/client-ec2';
import { AddRoleToInstanceProfileCommand, CreateInstanceProfileCommand, CreateRoleCommand } from '@aws-sdk/client-iam';
import { CreateKeyCommand } from '@aws-sdk/client-kms';
import {
  GetTopicAttributesCommand,
  ListSubscriptionsByTopicCommand,
  SetSubscriptionAttributesCommand,
  SetTopicAttributesCommand,
} from '@aws-sdk/client-sns';
import { GROUP, STANDBY } from '../aws/world/world.ts';
import { attachDeleted } from '../aws/world/world-balancing.ts';
import { EVERYTHING } from '../aws/world/world-security.ts';
import { changeTemplate, clientsOf, deny, instanceOf, type Mistake, type Site } from './mistake.ts';

const inBothGroups = (...ids: readonly string[]): readonly string[] =>
  ids.flatMap((id) => [`replace/${id}`, `failover/${id}`]);

const topicOf = ({ region, prefix }: Site): string =>
  region.lambda.find(`${prefix}-doctor`).spec.variables['TOPIC'] ?? '';

const setTopic = async (site: Site, AttributeName: string, AttributeValue: string | undefined): Promise<object> =>
  await clientsOf(site).sns.send(
    new SetTopicAttributesCommand({ TopicArn: topicOf(site), AttributeName, AttributeValue }),
  );

const ON_THE_WAY_TO_A_READER: readonly Mistake[] = [
  {
    name: 'the topic is encrypted with the AWS managed key',
    fails: ['notify/topic-key'],
    plant: async (site) => await setTopic(site, 'KmsMasterKeyId', 'alias/aws/sns'),
  },
  {
    name: "the topic's policy was replaced by one for EventBridge",
    fails: ['notify/topic-policy'],
    plant: async (site) => {
      const { Attributes } = await clientsOf(site).sns.send(new GetTopicAttributesCommand({ TopicArn: topicOf(site) }));
      const Principal = { Service: 'events.amazonaws.com' };
      const Statement = [{ Effect: 'Allow', Principal, Action: 'sns:Publish', Resource: topicOf(site) }];
      await setTopic(site, 'Policy', JSON.stringify({ Version: '2012-10-17', Statement }));
      return async () => await setTopic(site, 'Policy', Attributes?.['Policy']);
    },
  },
  {
    name: 'a subscription has a filter policy',
    fails: ['notify/subscription-filter'],
    plant: async (site) => {
      const { sns } = clientsOf(site);
      const { Subscriptions = [] } = await sns.send(new ListSubscriptionsByTopicCommand({ TopicArn: topicOf(site) }));
      const { SubscriptionArn } = Subscriptions.find(({ Protocol }) => Protocol === 'email') ?? {};
      const filter = { AttributeName: 'FilterPolicy', AttributeValue: '{"severity":["critical"]}' };
      return await sns.send(new SetSubscriptionAttributesCommand({ SubscriptionArn, ...filter }));
    },
  },
  { name: 'a policy denies publishing mails', fails: ['notify/permissions'], plant: deny('MailRole', 'sns:Publish') },
];

const IN_NEW_CONNECTIONS: readonly Mistake[] = [
  {
    name: "the members' security group has no outbound rule",
    fails: inBothGroups('launch-network', 'launch-egress'),
    plant: async ({ region: { clients }, world }) => {
      const rule = { GroupId: world.securityGroups.nodes, IpPermissions: [EVERYTHING] };
      await clients.ec2.send(new RevokeSecurityGroupEgressCommand(rule));
      return async () => await clients.ec2.send(new AuthorizeSecurityGroupEgressCommand(rule));
    },
  },
  {
    name: 'a network ACL denies the member port',
    fails: inBothGroups('launch-acl'),
    plant: async ({ region: { clients }, world }) => {
      const Filters = [{ Name: 'vpc-id', Values: [world.vpcId] }];
      const { NetworkAcls = [] } = await clients.ec2.send(new DescribeNetworkAclsCommand({ Filters }));
      const entry = { NetworkAclId: NetworkAcls[0]?.NetworkAclId, RuleNumber: 10, Egress: false };
      const ports = { Protocol: '6', PortRange: { From: 1_024, To: 65_535 }, CidrBlock: '0.0.0.0/0' };
      await clients.ec2.send(new CreateNetworkAclEntryCommand({ ...entry, ...ports, RuleAction: 'deny' }));
      return async () => await clients.ec2.send(new DeleteNetworkAclEntryCommand(entry));
    },
  },
];

const IN_NEXT_LAUNCH: readonly Mistake[] = [
  {
    name: 'a deleted target group is still attached',
    fails: ['replace/launch-targets'],
    plant: async ({ region, world }) => {
      await attachDeleted(region.clients, GROUP, { net: world, options: {} });
      return {};
    },
  },
  {
    name: 'the vCPU quota has no room for the standby',
    fails: ['failover/launch-quota'],
    plant: async ({ region: { capacity } }) => {
      const { vcpuQuota } = capacity;
      capacity.vcpuQuota = capacity.vcpusUsed() + 2;
      return async () => Object.assign(capacity, { vcpuQuota });
    },
  },
  {
    name: 'a new template version has other user data, and a volume key that does not admit Auto Scaling',
    fails: ['replace/launch-unproven', 'replace/launch-key'],
    plant: async (site) => {
      const { KeyMetadata } = await clientsOf(site).kms.send(new CreateKeyCommand({}));
      await changeTemplate(site, GROUP, {
        UserData: Buffer.from('exit 1').toString('base64'),
        BlockDeviceMappings: [{ DeviceName: '/dev/sdf', Ebs: { Encrypted: true, KmsKeyId: KeyMetadata?.Arn } }],
      });
      return async () => await changeTemplate(site, GROUP, {});
    },
  },
  {
    name: "the standby's role has no policy for SSM, and its placement group and capacity reservation are gone",
    fails: ['failover/launch-role', 'failover/launch-profile', 'failover/launch'],
    plant: async (site) => {
      const { iam } = clientsOf(site);
      const [RoleName, InstanceProfileName] = ['bare', 'bare'];
      const Statement = [{ Effect: 'Allow', Principal: { Service: 'ec2.amazonaws.com' }, Action: 'sts:AssumeRole' }];
      await iam.send(new CreateRoleCommand({ RoleName, AssumeRolePolicyDocument: JSON.stringify({ Statement }) }));
      await iam.send(new CreateInstanceProfileCommand({ InstanceProfileName }));
      await iam.send(new AddRoleToInstanceProfileCommand({ InstanceProfileName, RoleName }));
      await changeTemplate(site, STANDBY, {
        IamInstanceProfile: { Name: InstanceProfileName },
        Placement: { GroupName: 'gone' },
        CapacityReservationSpecification: {
          CapacityReservationTarget: { CapacityReservationId: 'cr-0123456789abcdef0' },
        },
      });
      return async () => await changeTemplate(site, STANDBY, {});
    },
  },
  {
    name: 'a scheduled action keeps the standby empty',
    fails: ['failover/standby-schedule'],
    plant: async ({ region }) =>
      await region.clients.autoScaling.send(
        new PutScheduledUpdateGroupActionCommand({
          AutoScalingGroupName: STANDBY,
          ScheduledActionName: 'nightly',
          Recurrence: '0 20 * * *',
          DesiredCapacity: 0,
        }),
      ),
  },
  {
    name: 'a deployment left ReplaceUnhealthy suspended',
    fails: ['replace/suspended'],
    plant: async ({ region }) =>
      await region.clients.autoScaling.send(
        new SuspendProcessesCommand({ AutoScalingGroupName: GROUP, ScalingProcesses: ['ReplaceUnhealthy'] }),
      ),
  },
];

export const LATENT: readonly Mistake[] = [...ON_THE_WAY_TO_A_READER, ...IN_NEW_CONNECTIONS, ...IN_NEXT_LAUNCH];

export const NARROWED_PORTS: Mistake = {
  name: "the probers' rule was narrowed to the member's usual port",
  fails: inBothGroups('launch-network'),
  plant: async ({ region: { clients }, world: { securityGroups } }) => {
    const GroupId = securityGroups.nodes;
    const { SecurityGroups = [] } = await clients.ec2.send(new DescribeSecurityGroupsCommand({ GroupIds: [GroupId] }));
    const ranges = SecurityGroups[0]?.IpPermissions?.filter(({ FromPort, ToPort }) => FromPort !== ToPort);
    const rule = { GroupId, IpPermissions: ranges };
    return await clients.ec2.send(new RevokeSecurityGroupIngressCommand(rule));
  },
};

/** The group's minimum size must allow one instance less. */
export const IN_STANDBY: Mistake = {
  name: 'a failed deployment left an instance in Standby',
  fails: ['detect/instance-standby'],
  plant: async (site) => {
    const InstanceIds = [instanceOf(site, 0)];
    const input = { AutoScalingGroupName: GROUP, InstanceIds, ShouldDecrementDesiredCapacity: true };
    return await site.region.clients.autoScaling.send(new EnterStandbyCommand(input));
  },
};
