/**
 * Describes EC2 instances. Selects them with filters instead of `InstanceIds`, where one ID that EC2 no longer knows
 * would fail the whole request.
 */
import { type EC2Client, type Filter, type Instance, paginateDescribeInstances } from '@aws-sdk/client-ec2';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { pagesOf, slicesOf } from '../sdk/call.ts';

export type InstancesById = ReadonlyMap<InstanceId, Instance>;

/** The maximum number of values that EC2 accepts in one filter. */
const FILTER_VALUES_MAX = 200;

/** Omits instances that Auto Scaling still lists but EC2 no longer knows. @throws CallFailed */
export const instancesById = async (
  client: EC2Client,
  ids: readonly InstanceId[],
  abortSignal: AbortSignal,
): Promise<InstancesById> => {
  const slices = slicesOf(ids, FILTER_VALUES_MAX).map(async (Values) => {
    const filter = { Name: 'instance-id', Values: [...Values] };
    return [...(await describeInstances(client, filter, abortSignal))];
  });
  return new Map((await Promise.all(slices)).flat());
};

/** @throws CallFailed */
export const describeInstances = async (
  client: EC2Client,
  filter: Filter,
  abortSignal: AbortSignal,
): Promise<InstancesById> => {
  const pages = await pagesOf(
    'ec2:DescribeInstances',
    paginateDescribeInstances({ client, pageSize: 1_000 }, { Filters: [filter] }, { abortSignal }),
  );
  const instances = pages
    .flatMap((page) => page.Reservations ?? [])
    .flatMap((reservation) => reservation.Instances ?? []);
  return new Map(instances.map((instance) => [instance.InstanceId ?? '', instance]));
};
