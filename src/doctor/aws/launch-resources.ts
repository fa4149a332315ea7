/**
 * Reads the resources that launch settings refer to. They may have been deleted unnoticed, because AWS checks them only
 * when the group is changed or launches an instance.
 */
import {
  DescribeCapacityReservationsCommand,
  DescribeImagesCommand,
  DescribeKeyPairsCommand,
  DescribePlacementGroupsCommand,
  type EC2Client,
  type Image,
  type InstanceTypeInfo,
  type InstanceTypeOffering,
  paginateDescribeInstanceTypeOfferings,
  paginateDescribeInstanceTypes,
} from '@aws-sdk/client-ec2';
import { call, pagesOf } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { type LaunchSettings, unlessAbsent } from './launch-template.ts';

export interface LaunchResources {
  /** `null`: the image is not available, or is not given as an AMI ID but as an SSM parameter. */
  readonly image: Image | null;
  readonly types: readonly InstanceTypeInfo[];
  /** The Availability Zones that offer each type. */
  readonly offerings: readonly InstanceTypeOffering[];
  /** How many more instances the capacity reservations have room for. `null`: the launch needs no active one. */
  readonly reserved: number | null;
  /** One clause for each resource that is gone. */
  readonly missing: readonly string[];
}

/** @throws CallFailed */
export const readLaunchResources = async (
  { retried: { ec2 } }: FleetParts['clients'],
  settings: LaunchSettings,
  signal: AbortSignal,
): Promise<LaunchResources> => {
  const { image: id = '' } = settings;
  const isAmi = id.startsWith('ami-');
  const [image, types, reservations, ...missing] = await Promise.all([
    isAmi ? readImage(ec2, id, signal) : null,
    readTypes(ec2, settings.instanceTypes, signal),
    readReservations(ec2, settings.capacityReservations, signal),
    missingKeyPair(ec2, settings, signal),
    missingPlacementGroup(ec2, settings, signal),
  ]);
  const missingImage = isAmi && image === null ? [`its image ${id} is not available`] : [];
  const { reserved, missing: missingReservations } = reservations;
  return { image, ...types, reserved, missing: [...missingImage, ...missing.flat(), ...missingReservations] };
};

const readImage = async (ec2: EC2Client, id: string, abortSignal: AbortSignal): Promise<Image | null> => {
  const response = ec2.send(new DescribeImagesCommand({ ImageIds: [id] }), { abortSignal });
  const [found] = (await unlessAbsent(call('ec2:DescribeImages', response)))?.Images ?? [];
  return found?.State === 'available' ? found : null;
};

/** EC2 filters each page after it has cut it, so a match may follow any number of empty pages. */
const readTypes = async (
  client: EC2Client,
  names: readonly string[],
  abortSignal: AbortSignal,
): Promise<Pick<LaunchResources, 'types' | 'offerings'>> => {
  if (names.length === 0) return { types: [], offerings: [] };
  const Filters = [{ Name: 'instance-type', Values: [...names] }];
  const byZone = { Filters, LocationType: 'availability-zone' } as const;
  const [types, offerings] = await Promise.all([
    pagesOf('ec2:DescribeInstanceTypes', paginateDescribeInstanceTypes({ client }, { Filters }, { abortSignal })),
    pagesOf(
      'ec2:DescribeInstanceTypeOfferings',
      paginateDescribeInstanceTypeOfferings({ client }, { ...byZone }, { abortSignal }),
    ),
  ]);
  return {
    types: types.flatMap(({ InstanceTypes = [] }) => InstanceTypes),
    offerings: offerings.flatMap(({ InstanceTypeOfferings = [] }) => InstanceTypeOfferings),
  };
};

type FindMissing = (ec2: EC2Client, settings: LaunchSettings, signal: AbortSignal) => Promise<readonly string[]>;

const missingKeyPair: FindMissing = async (ec2, { keyName = '' }, abortSignal) => {
  if (keyName === '') return [];
  const response = ec2.send(new DescribeKeyPairsCommand({ KeyNames: [keyName] }), { abortSignal });
  const found = await unlessAbsent(call('ec2:DescribeKeyPairs', response));
  return found === undefined ? [`its key pair ${keyName} does not exist`] : [];
};

const missingPlacementGroup: FindMissing = async (ec2, { placementGroup = '' }, abortSignal) => {
  if (placementGroup === '') return [];
  const response = ec2.send(new DescribePlacementGroupsCommand({ GroupNames: [placementGroup] }), { abortSignal });
  const [found] = (await unlessAbsent(call('ec2:DescribePlacementGroups', response)))?.PlacementGroups ?? [];
  return found?.State === 'available' ? [] : [`its placement group ${placementGroup} does not exist`];
};

/** One active reservation is enough for a launch. Each is read alone, because one unknown id fails the whole call. */
const readReservations = async (
  ec2: EC2Client,
  ids: readonly string[],
  abortSignal: AbortSignal,
): Promise<Pick<LaunchResources, 'reserved' | 'missing'>> => {
  const all = await Promise.all(
    ids.map(async (id) => {
      const response = ec2.send(new DescribeCapacityReservationsCommand({ CapacityReservationIds: [id] }), {
        abortSignal,
      });
      const [found] =
        (await unlessAbsent(call('ec2:DescribeCapacityReservations', response)))?.CapacityReservations ?? [];
      return { id, state: found?.State ?? 'gone', available: found?.AvailableInstanceCount ?? 0 };
    }),
  );
  const active = all.filter(({ state }) => state === 'active');
  return active.length > 0
    ? { reserved: active.reduce((sum, { available }) => sum + available, 0), missing: [] }
    : { reserved: null, missing: all.map(({ id, state }) => `its capacity reservation ${id} is ${state}`) };
};
