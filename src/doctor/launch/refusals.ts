/** Finds the reasons why EC2 would refuse to launch the next instance. */
import type { LaunchResources } from '../aws/launch-resources.ts';
import { type Check, failed, warning } from '../report.ts';
import { PROVE_LAUNCH } from './history.ts';
import { cannotLaunch, type NextInstance } from './next-instance.ts';

export const launchRefusals = (next: NextInstance, resources: LaunchResources): readonly Check[] =>
  [
    ...resources.missing,
    ...typeRefusals(resources),
    ...volumeRefusals(next, resources),
    ...tagRefusals(next),
    ...(next.settings.hasFixedInterface
      ? ['it names a network interface or address, which only one instance can have']
      : []),
  ].map((why) => cannotLaunch(next, why));

/**
 * Doctor may read no SSM parameter, because parameters hold secrets. The verdict is not affected, because nothing that
 * the team could do would let this check pass.
 */
export const unresolvedImageWarnings = ({ source, settings: { image = '' } }: NextInstance): readonly Check[] => {
  if (image === '' || image.startsWith('ami-')) return [];
  const detail = `${source} names its image as ${image}, which doctor cannot resolve`;
  return [{ ...warning('launch-image', detail), fix: `after each change of the parameter, ${PROVE_LAUNCH}` }];
};

const typeRefusals = ({ image, types }: LaunchResources): readonly string[] =>
  image === null
    ? []
    : types.flatMap(({ InstanceType, ProcessorInfo, NetworkInfo }) => {
        if (ProcessorInfo?.SupportedArchitectures?.every((each) => each !== image.Architecture) === true)
          return [`its ${image.Architecture} image does not run on ${InstanceType}`];
        return NetworkInfo?.EnaSupport === 'required' && image.EnaSupport === false
          ? [`its image lacks ENA support, which ${InstanceType} requires`]
          : [];
      });

/** The keys that EC2 accepts while tags are in the instance metadata, from the text of its error. */
const METADATA_TAG_KEY = /^(?!(\.|\.\.|_index)$)[\w+=,.@:-]+$/;

const tagRefusals = ({ group, settings: { metadata, tagKeys } }: NextInstance): readonly string[] =>
  [...group.propagated, ...tagKeys]
    .filter((key) => metadata.InstanceMetadataTags === 'enabled' && !METADATA_TAG_KEY.test(key))
    .map((key) => `it allows tags in instance metadata, for which the tag key "${key}" is not valid`);

const volumeRefusals = ({ settings }: NextInstance, { image }: LaunchResources): readonly string[] =>
  settings.volumes.flatMap(({ device, sizeGb = Infinity }) => {
    const neededGb = image?.BlockDeviceMappings?.find(({ DeviceName }) => DeviceName === device)?.Ebs?.VolumeSize ?? 0;
    return sizeGb < neededGb ? [`its volume ${device} has ${sizeGb} GiB, but the image needs ${neededGb} GiB`] : [];
  });

/**
 * Reports the zones of a group that offer none of its instance types.
 * @param all the resources of each of the group's launch templates
 */
export const offeringProblems = (
  { group, subnets }: Pick<NextInstance, 'group' | 'subnets'>,
  types: readonly string[],
  all: readonly LaunchResources[],
): readonly Check[] => {
  const offered = new Set(all.flatMap(({ offerings }) => offerings.map(({ Location }) => Location)));
  const zones = [...new Set(subnets.map(({ zone }) => zone))].filter((zone) => !offered.has(zone));
  if (zones.length === 0) return [];
  const detail = `group ${group.name} launches into zone ${zones.join(', ')}, which does not offer ${types.join(' or ')}`;
  return [failed('launch-type', detail, "add an instance type that the zone offers, or take the zone's subnet out")];
};
