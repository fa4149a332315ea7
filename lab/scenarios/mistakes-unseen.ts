/**
 * Misconfigurations that neither a probe nor a running member reveals: in the stack, in the instances that the group
 * would launch, and in settings that block an eviction.
 */
import { CreateOrUpdateTagsCommand, PutLifecycleHookCommand } from '@aws-sdk/client-auto-scaling';
import { DescribeAlarmsCommand, DisableAlarmActionsCommand, type MetricAlarm } from '@aws-sdk/client-cloudwatch';
import { UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import { CreateSecurityGroupCommand, CreateTagsCommand } from '@aws-sdk/client-ec2';
import { ModifyTargetGroupCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { DeauthorizeConnectionCommand, DisableRuleCommand, UpdateConnectionCommand } from '@aws-sdk/client-eventbridge';
import { PutFunctionConcurrencyCommand } from '@aws-sdk/client-lambda';
import { GetScheduleCommand, UpdateScheduleCommand } from '@aws-sdk/client-scheduler';
import { GROUP, STANDBY } from '../aws/world/world.ts';
import { changeTemplate, clientsOf, instanceOf, type Mistake, type Site } from './mistake.ts';

/** Returns the physical name that the lab gives to a template resource when it deploys the template directly. */
const nameOf = (logicalId: string): string => `lab-${logicalId}`;

const disabledRule = (id: string): Mistake => ({
  name: `the rule ${id} is disabled`,
  fails: [`notify/stack:${id}`],
  plant: async ({ region, prefix }) =>
    await region.clients.events.send(new DisableRuleCommand({ Name: nameOf(id), EventBusName: prefix })),
});

const switchedOff = (name: string, key: string): Mistake => ({
  name: `the function ${name} has a reserved concurrency of 0`,
  fails: [key],
  plant: async (site) => {
    const input = { FunctionName: `${site.prefix}-${name}`, ReservedConcurrentExecutions: 0 };
    return await clientsOf(site).lambda.send(new PutFunctionConcurrencyCommand(input));
  },
});

const changeAlarm =
  (kind: string, change: MetricAlarm): Mistake['plant'] =>
  async (site) => {
    const name = `${site.prefix}-api-${kind}`;
    const { MetricAlarms: [deployed] = [] } = await clientsOf(site).cloudWatch.send(
      new DescribeAlarmsCommand({ AlarmNames: [name] }),
    );
    const put = (alarm: MetricAlarm): void => site.region.alarms.add(name, alarm.AlarmArn ?? '', { ...alarm });
    put({ ...deployed, ...change });
    return async () => put({ ...deployed });
  };

export const IN_STACK: readonly Mistake[] = [
  disabledRule('PeopleRule'),
  {
    name: 'the state table is provisioned at one write a second',
    fails: ['detect/stack:StateTable'],
    plant: async ({ region, prefix }) =>
      await region.clients.dynamodb.send(
        new UpdateTableCommand({
          TableName: `${prefix}-state`,
          BillingMode: 'PROVISIONED',
          ProvisionedThroughput: { ReadCapacityUnits: 1, WriteCapacityUnits: 1 },
        }),
      ),
  },
  {
    name: 'an alarm has a dimension that its metric lacks',
    fails: ['notify/stack:BlindAlarmApi'],
    plant: changeAlarm('blind', {
      Dimensions: [
        { Name: 'Fleet', Value: 'api' },
        { Name: 'Stage', Value: 'prod' },
      ],
    }),
  },
  {
    name: 'an alarm has a unit that its metric lacks',
    fails: ['notify/stack:QuorumAtRiskAlarmApi'],
    plant: changeAlarm('quorum-at-risk', { Unit: 'Percent' }),
  },
  switchedOff('query', 'detect/stack:QueryLambdaFunction'),
  switchedOff('pause', 'evict/stack:PauseLambdaFunction'),
  {
    name: "an alarm's actions are disabled",
    fails: ['notify/stack:SilentAlarmApi'],
    plant: async (site) =>
      await clientsOf(site).cloudWatch.send(
        new DisableAlarmActionsCommand({ AlarmNames: [`${site.prefix}-api-silent`] }),
      ),
  },
  {
    name: 'a schedule is disabled',
    fails: ['detect/stack:AwakeQueryLambdaFunction'],
    plant: async (site) => {
      const { scheduler } = clientsOf(site);
      const Name = nameOf('AwakeQueryLambdaFunction');
      const { ScheduleExpression, FlexibleTimeWindow, Target } = await scheduler.send(new GetScheduleCommand({ Name }));
      const kept = { Name, ScheduleExpression, FlexibleTimeWindow, Target };
      return await scheduler.send(new UpdateScheduleCommand({ ...kept, State: 'DISABLED' }));
    },
  },
  {
    name: 'an SSM document was deleted',
    fails: ['evict/stack:FenceDocument'],
    plant: async ({ region: { ssm }, prefix }) => {
      const name = `${prefix}-fence-peer`;
      const document = ssm.documents.get(name);
      ssm.documents.delete(name);
      return async () => document && ssm.documents.set(name, document);
    },
  },
  {
    name: "a function has another function's role",
    fails: ['detect/stack:AlarmLambdaFunction'],
    plant: async ({ region: { lambda }, prefix }) => {
      const { spec } = lambda.find(`${prefix}-alarm`);
      lambda.create({ ...spec, role: lambda.find(`${prefix}-schedule`).spec.role });
      return async () => lambda.create(spec);
    },
  },
  {
    name: 'both probers are in one zone',
    fails: ['detect/zones'],
    plant: async ({ region: { lambda }, prefix, world }) => {
      const { spec } = lambda.find(`${prefix}-probe-b`);
      lambda.create({ ...spec, subnets: [world.balancerSubnets.a] });
      return async () => lambda.create(spec);
    },
  },
];

/** Misconfigurations that apply to a deployment with Slack and PagerDuty. */
export const IN_CHANNELS: readonly Mistake[] = [
  disabledRule('SlackRule'),
  disabledRule('PagerDutyRule'),
  {
    name: "PagerDuty's connection is deauthorized",
    fails: ['notify/stack:PagerDutyKey'],
    plant: async ({ region: { clients } }) => {
      const Name = nameOf('PagerDutyKey');
      await clients.events.send(new DeauthorizeConnectionCommand({ Name }));
      return async () => await clients.events.send(new UpdateConnectionCommand({ Name }));
    },
  },
];

const tagGroup = async ({ region }: Site, Key: string, PropagateAtLaunch: boolean) => {
  const on = { ResourceId: GROUP, ResourceType: 'auto-scaling-group' };
  const Tags = [{ ...on, Key, Value: 'soon', PropagateAtLaunch }];
  return await region.clients.autoScaling.send(new CreateOrUpdateTagsCommand({ Tags }));
};

export const IN_LAUNCH: readonly Mistake[] = [
  {
    name: "a new launch template version's security group admits nobody",
    fails: ['replace/launch-network'],
    plant: async (site) => {
      const group = { VpcId: site.world.vpcId, GroupName: 'closed', Description: 'No rules' };
      const { GroupId = '' } = await site.region.clients.ec2.send(new CreateSecurityGroupCommand(group));
      return await changeTemplate(site, GROUP, { SecurityGroupIds: [GroupId] });
    },
  },
  {
    name: 'nothing completes a launch hook',
    fails: ['replace/launch-hook:orphan'],
    plant: async ({ region }) =>
      await region.clients.autoScaling.send(
        new PutLifecycleHookCommand({
          AutoScalingGroupName: GROUP,
          LifecycleHookName: 'orphan',
          LifecycleTransition: 'autoscaling:EC2_INSTANCE_LAUNCHING',
          HeartbeatTimeout: 3_600,
          DefaultResult: 'ABANDON',
        }),
      ),
  },
  {
    name: 'the group passes a keep tag on',
    fails: ['replace/launch-tag'],
    plant: async (site) => await tagGroup(site, 'quorate:keep-until', true),
  },
  {
    name: "the standby's target group has another health check",
    fails: ['failover/launch-health-check'],
    plant: async ({ region: { clients }, world }) => {
      const TargetGroupArn = world.standby?.targetGroupArn;
      const use = async (HealthCheckPath: string) =>
        await clients.elb.send(new ModifyTargetGroupCommand({ TargetGroupArn, HealthCheckPath }));
      await use('/old');
      return async () => await use('/health');
    },
  },
  {
    name: "the standby's template has a deleted key pair, another architecture, and a profile that never ran",
    fails: ['failover/launch', 'failover/launch-profile'],
    plant: async (site) => {
      const IamInstanceProfile = { Name: 'new' };
      await changeTemplate(site, STANDBY, {
        KeyName: 'gone',
        InstanceType: 't4g.small',
        IamInstanceProfile,
      });
      return async () => await changeTemplate(site, STANDBY, {});
    },
  },
];

export const IN_SAFETY: readonly Mistake[] = [
  {
    name: 'every instance is kept until "tomorrow"',
    fails: ['evict/safety:I5'],
    plant: async (site) =>
      await site.region.clients.ec2.send(
        new CreateTagsCommand({
          Resources: [0, 1, 2].map((index) => instanceOf(site, index)),
          Tags: [{ Key: 'quorate:keep-until', Value: 'tomorrow' }],
        }),
      ),
  },
  {
    name: 'a deployment tag never expires',
    fails: ['evict/safety:I5'],
    plant: async (site) => await tagGroup(site, 'quorate:deploying-until', false),
  },
];
