/** The CloudFormation template of an empty standby group and its target groups, copied from the live ones. */
import type { AutoScalingGroup, LaunchTemplateSpecification } from '@aws-sdk/client-auto-scaling';
import { DescribeLaunchTemplateVersionsCommand } from '@aws-sdk/client-ec2';
import {
  DescribeTargetGroupAttributesCommand,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { stringify } from 'yaml';
import { AnswerUnusable, FLEET_TAG } from '../../../adapters/aws/inventory/group.ts';
import { call } from '../../../adapters/aws/sdk/call.ts';
import type { AwsClients } from '../../../adapters/aws/sdk/clients.ts';
import type { Surroundings } from './aws-groups.ts';
import { REHEARSAL_TAG } from './tags.ts';

/** Tells a boot script which cluster its instance belongs to. */
export const CLUSTER_TAG = 'quorate:cluster';

export interface StandbyWanted {
  readonly fleet: string;
  readonly group: string;
  readonly cluster: string;
  /** The id or name of another launch template than the live group's. */
  readonly launchTemplate: string | undefined;
}

/** @throws CallFailed, AnswerUnusable: half a copy is worse than none */
export const standbyTemplate = async (
  { clients, group, targetGroups }: Surroundings,
  wanted: StandbyWanted,
): Promise<string> => {
  const launch = await readLaunchTemplate(clients, group, wanted.launchTemplate);
  const copies: Record<string, object> = {};
  for (const [index, each] of targetGroups.entries()) {
    copies[`TargetGroup${index + 1}`] = await copyTargetGroup(clients, each, wanted.fleet);
  }
  const template = {
    AWSTemplateFormatVersion: '2010-09-09',
    Description: `Standby group of Quorate's fleet ${wanted.fleet}. After a failover it serves all traffic.`,
    Parameters: {
      LaunchTemplateId: { Type: 'String', Default: launch.id },
      LaunchTemplateVersion: {
        Type: 'String',
        Default: launch.version,
        Description: 'The release that a failover starts. Update it with each release.',
      },
    },
    Resources: { ...copies, Group: copyGroup(group, wanted, Object.keys(copies)) },
  };
  // CloudFormation reads YAML 1.1, in which a bare `yes` is a boolean, and supports no aliases.
  return stringify(template, { lineWidth: 0, version: '1.1', aliasDuplicateObjects: false });
};

/** CloudFormation accepts neither `$Latest` nor `$Default`, so the version is resolved to its number. */
const readLaunchTemplate = async (
  { retried }: AwsClients,
  group: AutoScalingGroup,
  other: string | undefined,
): Promise<{ readonly id: string; readonly version: string }> => {
  const live =
    group.LaunchTemplate ?? group.MixedInstancesPolicy?.LaunchTemplate?.LaunchTemplateSpecification;
  const named: LaunchTemplateSpecification | undefined =
    other === undefined
      ? live
      : { [other.startsWith('lt-') ? 'LaunchTemplateId' : 'LaunchTemplateName']: other };
  if (named === undefined) {
    throw new AnswerUnusable(
      `${group.AutoScalingGroupName} has no launch template: name one for the standby with --launch-template`,
    );
  }
  const { LaunchTemplateId, LaunchTemplateName, Version = '$Default' } = named;
  const request = new DescribeLaunchTemplateVersionsCommand({
    ...(LaunchTemplateId === undefined ? { LaunchTemplateName } : { LaunchTemplateId }),
    Versions: [Version],
  });
  const answer = await call('ec2:DescribeLaunchTemplateVersions', retried.ec2.send(request));
  const { LaunchTemplateId: id, VersionNumber } = answer.LaunchTemplateVersions?.[0] ?? {};
  if (id === undefined) throw new AnswerUnusable(`the launch template has no version ${Version}`);
  return { id, version: String(VersionNumber) };
};

const pick = <T extends object>(from: T, names: readonly (keyof T)[]): object =>
  Object.fromEntries(names.flatMap((name) => (from[name] ? [[name, from[name]]] : [])));

const copyTargetGroup = async (
  { retried }: AwsClients,
  live: TargetGroup,
  fleet: string,
): Promise<object> => {
  const request = new DescribeTargetGroupAttributesCommand({ TargetGroupArn: live.TargetGroupArn });
  const { Attributes = [] } = await call(
    'elasticloadbalancing:DescribeTargetGroupAttributes',
    retried.balancing.send(request),
  );
  return {
    Type: 'AWS::ElasticLoadBalancingV2::TargetGroup',
    Properties: {
      ...pick(live, [
        'VpcId',
        'TargetType',
        'Protocol',
        'ProtocolVersion',
        'Port',
        'HealthCheckProtocol',
        'HealthCheckPort',
        'HealthCheckPath',
        'HealthCheckIntervalSeconds',
        'HealthCheckTimeoutSeconds',
        'HealthyThresholdCount',
        'UnhealthyThresholdCount',
        'Matcher',
      ]),
      // AWS reports an attribute that is not set as empty, and refuses it as input.
      TargetGroupAttributes: Attributes.filter(({ Value = '' }) => Value !== ''),
      Tags: [{ Key: FLEET_TAG, Value: fleet }],
    },
  };
};

const LAUNCH_TEMPLATE = {
  LaunchTemplateId: { Ref: 'LaunchTemplateId' },
  Version: { Ref: 'LaunchTemplateVersion' },
};

/** `DesiredCapacity` is left out on purpose: with it, a stack update after a failover would empty the active group. */
const copyGroup = (
  live: AutoScalingGroup,
  { fleet, group, cluster }: StandbyWanted,
  targetGroupIds: readonly string[],
): object => {
  const { MixedInstancesPolicy: mixed, VPCZoneIdentifier = '', Tags = [] } = live;
  const kept = Tags.filter(
    ({ Key = '' }) => Key === REHEARSAL_TAG || !/^(aws|quorate):/.test(Key),
  ).map(({ Key, Value = '', PropagateAtLaunch = false }) => ({ Key, Value, PropagateAtLaunch }));
  return {
    Type: 'AWS::AutoScaling::AutoScalingGroup',
    Properties: {
      AutoScalingGroupName: group,
      MinSize: '0',
      MaxSize: String(live.MaxSize),
      ...(mixed === undefined
        ? { LaunchTemplate: LAUNCH_TEMPLATE }
        : {
            MixedInstancesPolicy: {
              ...mixed,
              LaunchTemplate: {
                ...mixed.LaunchTemplate,
                LaunchTemplateSpecification: LAUNCH_TEMPLATE,
              },
            },
          }),
      VPCZoneIdentifier: VPCZoneIdentifier.split(','),
      TargetGroupARNs: targetGroupIds.map((Ref) => ({ Ref })),
      ...pick(live, [
        'HealthCheckType',
        'HealthCheckGracePeriod',
        'TerminationPolicies',
        'ServiceLinkedRoleARN',
        'CapacityRebalance',
        'MaxInstanceLifetime',
      ]),
      Tags: [
        ...kept,
        { Key: FLEET_TAG, Value: fleet, PropagateAtLaunch: true },
        { Key: CLUSTER_TAG, Value: cluster, PropagateAtLaunch: true },
      ],
    },
  };
};
