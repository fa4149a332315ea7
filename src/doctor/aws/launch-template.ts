/**
 * Reads the launch template or launch configuration from which a group would launch its next instance. The image or key
 * pair may have been deleted unnoticed, because AWS checks them only when the group is changed or launches an instance.
 */
import { DescribeLaunchConfigurationsCommand, type LaunchTemplateSpecification } from '@aws-sdk/client-auto-scaling';
import {
  DescribeImagesCommand,
  DescribeInstanceTypesCommand,
  DescribeKeyPairsCommand,
  DescribeLaunchTemplateVersionsCommand,
} from '@aws-sdk/client-ec2';
import { call, hasCode, recover } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import type { GroupSetup } from './group-setup.ts';

type LaunchTemplateClients = FleetParts['clients'];

/** One launch template version or launch configuration of a group. */
export interface LaunchSource {
  /** Description for operators. */
  readonly source: string;
  /** `null`: the template version or launch configuration does not exist. */
  readonly settings: LaunchSettings | null;
}

export interface LaunchSettings {
  readonly image: string | undefined;
  readonly instanceTypes: readonly string[];
  readonly keyName: string | undefined;
  /** The IDs or names of the security groups. If the list is empty, the VPC's default group applies. */
  readonly securityGroups: readonly string[];
  /** The name of the instance profile. */
  readonly profile: string | undefined;
  readonly hasMetadata: boolean;
  readonly isTerminationProtected: boolean;
}

/** @param profile a name or an ARN */
export const profileNameOf = (profile: string | undefined): string | undefined =>
  profile?.replace(/.*\//, '') || undefined;

/** @throws CallFailed */
export const readLaunches = async (
  clients: LaunchTemplateClients,
  { launchTemplates, launchConfiguration }: GroupSetup,
  abortSignal: AbortSignal,
): Promise<readonly LaunchSource[]> => {
  if (launchConfiguration !== null) {
    const settings = await readConfiguration(clients, launchConfiguration, abortSignal);
    return [{ source: `launch configuration ${launchConfiguration}`, settings }];
  }
  const launches = launchTemplates.map(async ({ template, instanceTypes }) => {
    const { LaunchTemplateName, LaunchTemplateId, Version = '$Default' } = template;
    const own = (await unlessAbsent(readTemplate(clients, template, abortSignal))) ?? null;
    return {
      source: `version ${Version} of launch template ${LaunchTemplateName ?? LaunchTemplateId}`,
      settings: own && { ...own, instanceTypes: instanceTypes ?? own.instanceTypes },
    };
  });
  return await Promise.all(launches);
};

const readTemplate = async (
  { retried }: LaunchTemplateClients,
  { LaunchTemplateId, LaunchTemplateName, Version = '$Default' }: LaunchTemplateSpecification,
  abortSignal: AbortSignal,
): Promise<LaunchSettings | undefined> => {
  const command = new DescribeLaunchTemplateVersionsCommand({
    ...(LaunchTemplateId === undefined ? { LaunchTemplateName } : { LaunchTemplateId }),
    Versions: [Version],
  });
  const response = retried.ec2.send(command, { abortSignal });
  const { LaunchTemplateVersions } = await call('ec2:DescribeLaunchTemplateVersions', response);
  const data = LaunchTemplateVersions?.[0]?.LaunchTemplateData;
  if (data === undefined) return undefined;
  const primary = data.NetworkInterfaces?.find(({ DeviceIndex = 0 }) => DeviceIndex === 0);
  return {
    image: data.ImageId,
    instanceTypes: data.InstanceType === undefined ? [] : [data.InstanceType],
    keyName: data.KeyName,
    securityGroups: [primary?.Groups, data.SecurityGroupIds, data.SecurityGroups].flatMap((groups) => groups ?? []),
    profile: profileNameOf(data.IamInstanceProfile?.Arn ?? data.IamInstanceProfile?.Name),
    hasMetadata: data.MetadataOptions?.HttpEndpoint !== 'disabled',
    isTerminationProtected: data.DisableApiTermination === true,
  };
};

const readConfiguration = async (
  { retried }: LaunchTemplateClients,
  name: string,
  abortSignal: AbortSignal,
): Promise<LaunchSettings | null> => {
  const command = new DescribeLaunchConfigurationsCommand({ LaunchConfigurationNames: [name] });
  const response = retried.autoScaling.send(command, { abortSignal });
  const [data] = (await call('autoscaling:DescribeLaunchConfigurations', response)).LaunchConfigurations ?? [];
  if (data === undefined) return null;
  return {
    image: data.ImageId,
    instanceTypes: data.InstanceType === undefined ? [] : [data.InstanceType],
    keyName: data.KeyName,
    securityGroups: data.SecurityGroups ?? [],
    profile: profileNameOf(data.IamInstanceProfile),
    hasMetadata: data.MetadataOptions?.HttpEndpoint !== 'disabled',
    isTerminationProtected: false,
  };
};

/**
 * Returns the reasons why EC2 would refuse to launch an instance with these settings, or an empty list if none is
 * known. @throws CallFailed
 */
export const findLaunchRefusals = async (
  clients: LaunchTemplateClients,
  settings: LaunchSettings,
  signal: AbortSignal,
): Promise<readonly string[]> =>
  (await Promise.all([imageRefusals(clients, settings, signal), keyRefusals(clients, settings, signal)])).flat();

const imageRefusals = async (
  { retried: { ec2 } }: LaunchTemplateClients,
  { image = '', instanceTypes }: LaunchSettings,
  abortSignal: AbortSignal,
): Promise<readonly string[]> => {
  // Skip the check if the image is not given as an AMI ID, for example because it comes from an SSM parameter.
  if (!image.startsWith('ami-')) return [];
  const images = ec2.send(new DescribeImagesCommand({ ImageIds: [image] }), { abortSignal });
  const [found] = (await unlessAbsent(call('ec2:DescribeImages', images)))?.Images ?? [];
  if (found?.State !== 'available') return [`its image ${image} is not available`];
  if (instanceTypes.length === 0) return [];
  const Filters = [{ Name: 'instance-type', Values: [...instanceTypes] }];
  const types = ec2.send(new DescribeInstanceTypesCommand({ Filters }), { abortSignal });
  const { InstanceTypes = [] } = await call('ec2:DescribeInstanceTypes', types);
  return InstanceTypes.filter(
    ({ ProcessorInfo }) => ProcessorInfo?.SupportedArchitectures?.every((each) => each !== found.Architecture) === true,
  ).map(({ InstanceType }) => `its ${found.Architecture} image does not run on ${InstanceType}`);
};

const keyRefusals = async (
  { retried: { ec2 } }: LaunchTemplateClients,
  { keyName = '' }: LaunchSettings,
  abortSignal: AbortSignal,
): Promise<readonly string[]> => {
  if (keyName === '') return [];
  const response = ec2.send(new DescribeKeyPairsCommand({ KeyNames: [keyName] }), { abortSignal });
  const found = await unlessAbsent(call('ec2:DescribeKeyPairs', response));
  return found === undefined ? [`its key pair ${keyName} does not exist`] : [];
};

/** EC2's codes for a template, version, image or key pair that is gone, such as `InvalidAMIID.Unavailable`. */
const ABSENT = /NotFound|\.Unavailable$/;

const unlessAbsent = async <T>(response: Promise<T>): Promise<T | undefined> =>
  await recover(response, hasCode(ABSENT), undefined);
