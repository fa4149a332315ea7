/** Reads a group's launch lifecycle hooks and the result of its last launch. Each function throws CallFailed. */
import { DescribeLifecycleHooksCommand, DescribeScalingActivitiesCommand } from '@aws-sdk/client-auto-scaling';
import { call } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { quoted } from '../../text/printable.ts';

type LaunchHistoryClients = FleetParts['clients'];

export interface LaunchHook {
  readonly name: string;
  readonly timeoutMs: number;
  /** The instance is terminated at the timeout, instead of entering service. */
  readonly abandons: boolean;
}

export const readLaunchHooks = async (
  { retried }: LaunchHistoryClients,
  AutoScalingGroupName: string,
  abortSignal: AbortSignal,
): Promise<readonly LaunchHook[]> => {
  const command = new DescribeLifecycleHooksCommand({ AutoScalingGroupName });
  const response = retried.autoScaling.send(command, { abortSignal });
  const { LifecycleHooks = [] } = await call('autoscaling:DescribeLifecycleHooks', response);
  return LifecycleHooks.filter(
    ({ LifecycleTransition }) => LifecycleTransition === 'autoscaling:EC2_INSTANCE_LAUNCHING',
  ).map(({ LifecycleHookName = '', HeartbeatTimeout = 0, DefaultResult }) => ({
    name: LifecycleHookName,
    timeoutMs: HeartbeatTimeout * 1_000,
    abandons: DefaultResult === 'ABANDON',
  }));
};

/**
 * How many scaling activities are read to find the last launch. Auto Scaling lists the newest first, but terminations
 * may come before the last launch.
 */
const ACTIVITIES_MAX = 20;
const ENDED: readonly string[] = ['Successful', 'Failed', 'Cancelled'];

/** Auto Scaling's reason if the last launch that has ended failed; otherwise `null`. */
export const readLaunchFailure = async (
  { retried }: LaunchHistoryClients,
  AutoScalingGroupName: string,
  abortSignal: AbortSignal,
): Promise<string | null> => {
  const input = { AutoScalingGroupName, MaxRecords: ACTIVITIES_MAX };
  const response = retried.autoScaling.send(new DescribeScalingActivitiesCommand(input), {
    abortSignal,
  });
  const { Activities = [] } = await call('autoscaling:DescribeScalingActivities', response);
  // Only the description tells a launch from other activities.
  const last = Activities.find(
    ({ Description = '', StatusCode = '' }) => Description.startsWith('Launching') && ENDED.includes(StatusCode),
  );
  return last === undefined || last.StatusCode === 'Successful'
    ? null
    : quoted(last.StatusMessage ?? 'no reason given');
};
