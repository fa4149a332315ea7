/**
 * A manually created Auto Scaling group with mixed architectures. Its Graviton override has its own launch template,
 * and its members discover each other by tag.
 */

import type { AutoScalingGroup } from '@aws-sdk/client-auto-scaling';
import { groupSettingsOf } from '../../../src/aws/inventory/group-settings.ts';
import { type StandbyTemplate, standbyTemplate } from '../../../src/cli/setup/init/standby-template.ts';
import { useWire } from '../aws/use-wire.ts';
import { ec2Xml, type WireAnswer } from '../aws/wire-server.ts';

export const X86 = 'lt-0000000000000000a';
export const ARM = 'lt-0000000000000000b';

const described = (LaunchTemplateId: string) => ({
  LaunchTemplateId,
  LaunchTemplateName: 'api',
  Version: '$Latest',
});

const GROUP = {
  AutoScalingGroupName: 'api',
  MaxSize: 6,
  VPCZoneIdentifier: 'subnet-11111111,subnet-22222222',
  NewInstancesProtectedFromScaleIn: true,
  DefaultInstanceWarmup: 120,
  InstanceMaintenancePolicy: { MinHealthyPercentage: 100, MaxHealthyPercentage: 150 },
  MixedInstancesPolicy: {
    InstancesDistribution: { OnDemandPercentageAboveBaseCapacity: 100 },
    LaunchTemplate: {
      LaunchTemplateSpecification: described(X86),
      Overrides: [
        { InstanceType: 'm7i.large' },
        { InstanceType: 'm7g.large', LaunchTemplateSpecification: described(ARM) },
      ],
    },
  },
  Tags: [
    { Key: 'hz-cluster', Value: 'api' },
    { Key: 'role', Value: 'blue' },
    { Key: 'team', Value: 'shop' },
  ],
} as AutoScalingGroup;

const version = (id: string, number: number): WireAnswer =>
  ec2Xml(
    'DescribeLaunchTemplateVersions',
    `<launchTemplateVersionSet><item><launchTemplateId>${id}</launchTemplateId><versionNumber>${number}</versionNumber></item></launchTemplateVersionSet>`,
  );

/**
 * Sets up the mock AWS endpoint. Call this function at the top of a test file.
 * @returns a function that generates the template of the standby group
 */
export const useMixedStandby = (): ((launchTemplate?: string) => Promise<StandbyTemplate>) => {
  const { clients, answer } = useWire(() => ({}));
  return async (launchTemplate) => {
    answer({ DescribeLaunchTemplateVersions: [version(X86, 3), version(ARM, 7)] });
    const none = { vpc: '', networks: [], subnets: [], hosts: [], targetGroups: [], routes: [] };
    const names = { fleet: 'api', group: 'api-standby', cluster: 'green', liveCluster: 'blue' };
    return await standbyTemplate(
      { ...none, clients: clients(), group: groupSettingsOf(GROUP) },
      { ...names, launchTemplate },
    );
  };
};
