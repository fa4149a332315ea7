/**
 * Detects that a person or another program is changing the group, in which case the operator control rule (I5) blocks
 * Quorate's actions. The signs are an instance refresh, a suspended Launch or Terminate process, and a deployment
 * announced by a tag.
 *
 * If the instance refreshes cannot be read, a refresh is assumed to be in progress. Two programs that replace instances
 * at once may remove more members than the cluster can spare, whereas waiting for the next read costs seconds.
 */
import {
  type AutoScalingClient,
  type AutoScalingGroup,
  DescribeInstanceRefreshesCommand,
  type InstanceRefresh,
  type TagDescription as Tag,
} from '@aws-sdk/client-auto-scaling';
import type { Fleet } from '../../config/fleet.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { Inventory, OtherActor } from '../../core/model/observed/inventory.ts';
import { quoted } from '../../text/printable.ts';
import { call, readingOf } from '../sdk/call.ts';
import { batchOf, type HealthyPercentages, percentagesOf } from './refresh-batch.ts';
import { untilTag } from './until-tag.ts';

/** A deployment sets this tag on the group. The value is the deployment's end time. */
export const DEPLOYING_TAG = 'quorate:deploying-until';

/** Statuses of a refresh that changes instances, or is about to. The others are over. */
const ACTIVE: ReadonlySet<string> = new Set(['Pending', 'InProgress', 'Cancelling', 'RollbackInProgress', 'Baking']);

/** The active statuses in which further instances will be replaced. */
const ADVANCING: ReadonlySet<string> = new Set(['Pending', 'InProgress', 'RollbackInProgress']);

type Refreshes = Fallible<readonly InstanceRefresh[]>;

/**
 * How many instance refreshes are requested. A few are enough, because AWS lists the newest first and only one can be
 * active.
 */
const REFRESHES_MAX = 5;

/** Returns the active refreshes. Never rejects because of an AWS error. */
export const readRefreshes = async (
  client: AutoScalingClient,
  fleet: Fleet,
  abortSignal: AbortSignal,
): Promise<Refreshes> => {
  const input = { AutoScalingGroupName: fleet.group, MaxRecords: REFRESHES_MAX };
  const command = new DescribeInstanceRefreshesCommand(input);
  const response = await readingOf(
    call('autoscaling:DescribeInstanceRefreshes', client.send(command, { abortSignal })),
  );
  if (!response.ok) return response;
  const { InstanceRefreshes = [] } = response.value;
  return { ok: true, value: InstanceRefreshes.filter(({ Status = '' }) => ACTIVE.has(Status)) };
};

export const refreshing = (refreshes: Refreshes): readonly OtherActor[] => {
  if (!refreshes.ok) {
    const detail = `whether an instance refresh is under way is not known: ${refreshes.error}`;
    return [{ kind: 'instanceRefresh', detail }];
  }
  return refreshes.value.map(({ InstanceRefreshId, Status, PercentageComplete }) => ({
    kind: 'instanceRefresh',
    detail: `instance refresh ${InstanceRefreshId ?? 'without an id'} is ${Status ?? ''} (${PercentageComplete ?? 0} %)`,
  }));
};

interface RefreshContext {
  readonly group: string;
  readonly region: string;
  /** The group's instance warm-up in seconds, which applies if the instance refresh specifies none. */
  readonly warmupS: number;
  readonly desired: number;
  readonly healthyPercentages: HealthyPercentages | null;
  readonly readAtMs: number;
}

export const activeRefresh = (
  refreshes: Refreshes,
  { group, region, warmupS, desired, healthyPercentages, readAtMs }: RefreshContext,
): Pick<Inventory, 'refresh'> => {
  const [active] = refreshes.ok ? refreshes.value : [];
  if (active === undefined) return {};
  const rollbackAtMs = active.RollbackDetails?.RollbackStartTime?.getTime() ?? readAtMs;
  const batch = batchOf(desired, percentagesOf(active.Preferences, healthyPercentages));
  return {
    refresh: {
      id: active.InstanceRefreshId ?? '',
      group,
      region,
      isAdvancing: ADVANCING.has(active.Status ?? ''),
      // A pending refresh may have no start time yet.
      startedAtMs: active.StartTime?.getTime() ?? readAtMs,
      ...(active.Status === 'RollbackInProgress' && { rollbackAtMs }),
      ...(active.Strategy === 'ReplaceRootVolume' && { replacesRootVolume: true }),
      warmupMs: (active.Preferences?.InstanceWarmup ?? warmupS) * 1_000,
      ...(batch.size > 1 && { batch }),
    },
  };
};

/** Without `Launch` a terminated instance is not replaced; without `Terminate` no instance is removed. */
const REQUIRED_PROCESSES: ReadonlySet<string> = new Set(['Launch', 'Terminate']);

export const suspendedProcesses = (group: AutoScalingGroup): readonly OtherActor[] =>
  (group.SuspendedProcesses ?? [])
    .filter(({ ProcessName }) => REQUIRED_PROCESSES.has(ProcessName ?? ''))
    .map(({ ProcessName, SuspensionReason }) => ({
      kind: 'suspendedProcess',
      detail: `${ProcessName ?? ''} is suspended in the Auto Scaling group (${quoted(SuspensionReason ?? 'no reason given')})`,
    }));

/**
 * Reports a deployment while the group has an unexpired `DEPLOYING_TAG`. A value that is not a timestamp also counts as
 * a deployment, because whoever set the tag wanted Quorate to take no action.
 */
export const deployment = (tags: readonly Tag[], nowMs: number): readonly OtherActor[] => {
  const tag = untilTag(tags, DEPLOYING_TAG, 'group', nowMs);
  return tag === null ? [] : [{ kind: 'deployment', detail: tag.says }];
};
