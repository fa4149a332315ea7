/**
 * Reads the problems that AWS reports for the fleet's instances: failed status checks, scheduled events and Spot
 * interruption notices.
 *
 * Quorate can work without this information, which only lets it act before a member fails. A call that fails or times
 * out is not evidence that an instance is unhealthy.
 */
import {
  type EC2Client,
  type Instance,
  type InstanceStatus,
  type InstanceStatusEvent,
  paginateDescribeInstanceStatus,
  paginateDescribeSpotInstanceRequests,
} from '@aws-sdk/client-ec2';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { Impairment } from '../../core/model/observed/inventory.ts';
import { pagesOf, readingOf, slicesOf } from '../sdk/call.ts';

/** Maximum IDs per DescribeInstanceStatus request. */
const IDS_MAX = 100;

export type Impairments = ReadonlyMap<InstanceId, readonly Impairment[]>;

type ImpairmentEntries = readonly (readonly [InstanceId, Impairment])[];

/** Impairments by instance; healthy ones are absent. Never rejects because of an AWS error. */
export const readImpairments = async (
  client: EC2Client,
  instances: readonly Instance[],
  abortSignal: AbortSignal,
): Promise<Impairments> => {
  const ids = instances.map((instance) => instance.InstanceId ?? '');
  const found = await Promise.all([
    ...slicesOf(ids, IDS_MAX).map((slice) => readStatus(client, slice, abortSignal)),
    ...slicesOf(spotRequestsOf(instances), IDS_MAX).map((slice) => readSpotNotices(client, slice, abortSignal)),
  ]);
  const byInstance = new Map<InstanceId, readonly Impairment[]>();
  for (const [id, impairment] of found.flat()) {
    byInstance.set(id, [...(byInstance.get(id) ?? []), impairment]);
  }
  return byInstance;
};

const readStatus = async (
  client: EC2Client,
  ids: readonly InstanceId[],
  abortSignal: AbortSignal,
): Promise<ImpairmentEntries> => {
  const pages = paginateDescribeInstanceStatus({ client }, { InstanceIds: [...ids] }, { abortSignal });
  const responses = await pagesOrNone('ec2:DescribeInstanceStatus', pages);
  return responses
    .flatMap((response) => response.InstanceStatuses ?? [])
    .flatMap((status) => impairmentsOf(status).map((each) => [status.InstanceId ?? '', each] as const));
};

const impairmentsOf = (status: InstanceStatus): readonly Impairment[] => [
  ...check('systemStatus', status.SystemStatus?.Status),
  ...check('instanceStatus', status.InstanceStatus?.Status),
  ...(status.Events ?? []).filter(isUpcoming).map(
    (event): Impairment => ({
      kind: 'scheduledEvent',
      code: event.Code ?? 'unknown',
      atMs: event.NotBefore?.getTime() ?? null,
    }),
  ),
];

/**
 * Only the status `impaired` is a problem. `initializing` and `insufficient-data` mean that AWS does not know, and
 * statuses that AWS may add later are ignored.
 */
const check = (kind: 'systemStatus' | 'instanceStatus', checkStatus: string | undefined): readonly Impairment[] =>
  checkStatus === 'impaired' ? [{ kind, code: checkStatus, atMs: null }] : [];

/**
 * EC2 keeps listing a scheduled event for a week after it has ended, and prefixes its description with `[Completed]` or
 * `[Canceled]`.
 */
const isUpcoming = ({ Description = '' }: InstanceStatusEvent): boolean =>
  !/^\[(completed|cancell?ed)\]/i.test(Description.trim());

const spotRequestsOf = (instances: readonly Instance[]): readonly string[] =>
  instances
    .filter((instance) => instance.InstanceLifecycle === 'spot')
    .map((instance) => instance.SpotInstanceRequestId ?? '')
    .filter((id) => id !== '');

/**
 * Matches the Spot request statuses `marked-for-termination` and `marked-for-stop`, which EC2 sets at most two minutes
 * before it interrupts the instance.
 */
const NOTICE = /^marked-for-/;
const NOTICE_MS = 120_000;

const readSpotNotices = async (
  client: EC2Client,
  ids: readonly string[],
  abortSignal: AbortSignal,
): Promise<ImpairmentEntries> => {
  const input = { SpotInstanceRequestIds: [...ids] };
  const pages = paginateDescribeSpotInstanceRequests({ client }, input, { abortSignal });
  const responses = await pagesOrNone('ec2:DescribeSpotInstanceRequests', pages);
  return responses
    .flatMap((response) => response.SpotInstanceRequests ?? [])
    .filter((request) => NOTICE.test(request.Status?.Code ?? ''))
    .map((request) => {
      const code = request.Status?.Code ?? '';
      const noticedAt = request.Status?.UpdateTime;
      const atMs = noticedAt === undefined ? null : noticedAt.getTime() + NOTICE_MS;
      return [request.InstanceId ?? '', { kind: 'spotNotice', code, atMs }] as const;
    });
};

/** Returns all pages, or none if the call fails. */
const pagesOrNone = async <T>(action: string, pages: AsyncIterable<T>): Promise<readonly T[]> => {
  const all = await readingOf(pagesOf(action, pages));
  return all.ok ? all.value : [];
};
