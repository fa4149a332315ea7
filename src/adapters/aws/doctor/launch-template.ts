/** Whether a group's launch template and its image still exist. AWS checks both only when the group is changed or launches. */
import {
  DescribeLaunchConfigurationsCommand,
  type LaunchTemplateSpecification,
} from '@aws-sdk/client-auto-scaling';
import { DescribeImagesCommand, DescribeLaunchTemplateVersionsCommand } from '@aws-sdk/client-ec2';
import { CallFailed, call } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import type { GroupSetup } from './group-setup.ts';

type Clients = FleetParts['clients'];

/** @returns why the group cannot launch, or `null`. @throws CallFailed */
export const findLaunchProblem = async (
  clients: Clients,
  { launchTemplate, launchConfiguration }: GroupSetup,
  abortSignal: AbortSignal,
): Promise<string | null> => {
  const source =
    launchTemplate === null
      ? `launch configuration ${launchConfiguration}`
      : `version ${launchTemplate.Version ?? '$Default'} of launch template ${launchTemplate.LaunchTemplateName ?? launchTemplate.LaunchTemplateId}`;
  const found = await unlessAbsent(
    launchTemplate === null
      ? readConfiguration(clients, launchConfiguration ?? '', abortSignal)
      : readTemplate(clients, launchTemplate, abortSignal),
  );
  if (found === undefined) return `${source} does not exist`;
  const { ImageId = '' } = found;
  // The image may also come from an SSM parameter, or from an override of a mixed instances policy.
  if (!ImageId.startsWith('ami-')) return null;
  const command = new DescribeImagesCommand({ ImageIds: [ImageId] });
  const images = await unlessAbsent(
    call('ec2:DescribeImages', clients.retried.ec2.send(command, { abortSignal })),
  );
  return images?.Images?.[0]?.State === 'available'
    ? null
    : `image ${ImageId} of ${source} is not available`;
};

interface Launched {
  readonly ImageId?: string | undefined;
}

const readTemplate = async (
  { retried }: Clients,
  { LaunchTemplateId, LaunchTemplateName, Version = '$Default' }: LaunchTemplateSpecification,
  abortSignal: AbortSignal,
): Promise<Launched | undefined> => {
  const command = new DescribeLaunchTemplateVersionsCommand({
    ...(LaunchTemplateId === undefined ? { LaunchTemplateName } : { LaunchTemplateId }),
    Versions: [Version],
  });
  const answer = retried.ec2.send(command, { abortSignal });
  const { LaunchTemplateVersions } = await call('ec2:DescribeLaunchTemplateVersions', answer);
  return LaunchTemplateVersions?.[0]?.LaunchTemplateData;
};

const readConfiguration = async (
  { retried }: Clients,
  name: string,
  abortSignal: AbortSignal,
): Promise<Launched | undefined> => {
  const command = new DescribeLaunchConfigurationsCommand({ LaunchConfigurationNames: [name] });
  const answer = retried.autoScaling.send(command, { abortSignal });
  return (await call('autoscaling:DescribeLaunchConfigurations', answer)).LaunchConfigurations?.[0];
};

/** EC2's codes for a template, version or image that is gone, such as `InvalidAMIID.Unavailable`. */
const ABSENT = /NotFound|\.Unavailable$/;

const unlessAbsent = async <T>(answer: Promise<T>): Promise<T | undefined> =>
  await answer.catch((error: unknown) => {
    if (error instanceof CallFailed && ABSENT.test(error.failure.code)) return undefined;
    throw error;
  });
