/** Reads the account's vCPU quota for standard instances and its use, which EC2 publishes to CloudWatch. */
import { GetMetricDataCommand } from '@aws-sdk/client-cloudwatch';
import { call } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';

export type Market = 'OnDemand' | 'Spot';

/** Usage metrics arrive some minutes late. */
const WINDOW_MS = 1_800_000;

/** @returns `null` if CloudWatch has no data, as in an account that runs no such instance. @throws CallFailed */
export const readVcpuQuota = async (
  { retried }: Pick<FleetParts['clients'], 'retried'>,
  market: Market,
  nowMs: number,
  abortSignal: AbortSignal,
): Promise<{ readonly used: number; readonly quota: number } | null> => {
  const dimensions = { Service: 'EC2', Type: 'Resource', Resource: 'vCPU', Class: `Standard/${market}` };
  const Dimensions = Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }));
  const Metric = { Namespace: 'AWS/Usage', MetricName: 'ResourceCount', Dimensions };
  const command = new GetMetricDataCommand({
    StartTime: new Date(nowMs - WINDOW_MS),
    EndTime: new Date(nowMs),
    MetricDataQueries: [
      { Id: 'used', MetricStat: { Metric, Period: 60, Stat: 'Maximum' } },
      { Id: 'quota', Expression: 'SERVICE_QUOTA(used)' },
    ],
  });
  const response = await call('cloudwatch:GetMetricData', retried.cloudWatch.send(command, { abortSignal }));
  // The newest value comes first.
  const [used, quota] = ['used', 'quota'].map(
    (id) => response.MetricDataResults?.find(({ Id }) => Id === id)?.Values?.[0],
  );
  return used === undefined || quota === undefined ? null : { used, quota };
};
