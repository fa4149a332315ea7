/**
 * Doctor's checks of what Auto Scaling may do to the group at another hour: scale it in, or refresh it in batches. What
 * that loses depends on the backups that the group's zones allow.
 */
import { readingOf } from '../../aws/sdk/call.ts';
import { canTakeEveryCopy } from '../../core/data/refresh-batches.ts';
import { DEFAULT_BACKUPS } from '../../core/model/backup-count.ts';
import { MIN_MEMBERS_FOR_QUORUM } from '../../core/model/diagnosis.ts';
import { STOP_S } from '../audit/findings.ts';
import { describeStopTimeout } from '../audit/host-settings.ts';
import { batchesIn, describePercentages, oneAtATime, type SizeRange, sizeRangeOf } from '../audit/size-range.ts';
import {
  describeZoneLimit,
  effectiveBackups,
  lacksThirdZone,
  type Placement,
  THIRD_ZONE_REMEDY,
} from '../audit/zones.ts';
import { readScheduledSizes, type ScheduledSize } from '../aws/group-setup.ts';
import { type CheckContext, count, type MemberSettings, unread } from '../context.ts';
import { type Check, failed, warning } from '../report.ts';
import { sizeProblems } from './group-size.ts';

/** Never rejects for a failure of AWS. */
export const checkRange = async (context: CheckContext): Promise<readonly Check[]> => {
  const { clients, group, signal } = context;
  const schedule = await readingOf(readScheduledSizes(clients, group.name, signal));
  const actions = schedule.ok ? schedule.value : [];
  const range = sizeRangeOf(group, actions);
  const settings = (await context.memberSettings) ?? UNREAD_SETTINGS;
  const placement: Placement = {
    backups: settings.backups ?? DEFAULT_BACKUPS,
    isZoneAware: settings.isZoneAware,
    zones: Math.max(1, new Set(group.instances.map(({ zone }) => zone)).size),
  };
  return [
    ...(schedule.ok ? [] : [unread('scheduled-size', schedule.error)]),
    ...sizeProblems({ ...context, group: { ...group, max: range.largest } }),
    ...scaleInProblems(context, range, actions),
    ...zoneWarnings(placement),
    ...batchWarnings(context, range, effectiveBackups(placement), settings),
    ...stopTimeoutWarnings(settings),
  ];
};

const UNREAD_SETTINGS: MemberSettings = { backups: null, isZoneAware: false, isGraceful: false, cutShort: [] };

/** A scheduled size will come, so it fails. The minimum may never be reached, and an empty group is probably intended. */
const scaleInProblems = (
  { fleet: { member } }: CheckContext,
  { smallest }: SizeRange,
  actions: readonly ScheduledSize[],
): readonly Check[] => {
  // The quorum rule (I3) evicts one of two members only with the canary's evidence.
  const needed = member.canary === null || member.version === '3.x' ? MIN_MEMBERS_FOR_QUORUM : 2;
  const tooFew = (size: number): string =>
    `${count(size, 'instance')}, too few for ${size < 2 ? 'a backup or ' : ''}an eviction`;
  const scheduled = actions
    .filter(({ size }) => size < needed)
    .map(({ name, size }) =>
      size === 0
        ? warning('scheduled-stop', `scheduled action ${name} empties the group, which ends all sessions`)
        : failed(
            'scheduled-size',
            `scheduled action ${name} shrinks the group to ${tooFew(size)}`,
            `raise the action's capacity to ${MIN_MEMBERS_FOR_QUORUM}, or delete it`,
          ),
    );
  const detail = `the group may shrink to ${tooFew(smallest)}: raise its minimum size to ${MIN_MEMBERS_FOR_QUORUM}`;
  const isNamed = actions.some(({ size }) => size === smallest);
  return smallest >= needed || isNamed ? scheduled : [...scheduled, warning('minimum-size', detail)];
};

/** This only warns, because a second backup is a choice. */
const zoneWarnings = (placement: Placement): readonly Check[] =>
  lacksThirdZone(placement) && placement.backups > 1
    ? [warning('backup-zones', `${describeZoneLimit(placement)}: ${THIRD_ZONE_REMEDY}`)]
    : [];

/** This only warns, because the group may never be refreshed, and a refresh may set its own percentages. */
const batchWarnings = (
  { group }: CheckContext,
  range: SizeRange,
  backups: number,
  { isGraceful }: MemberSettings,
): readonly Check[] => {
  const batch = batchesIn(range, group.healthyPercentages).find((each) => canTakeEveryCopy(each, backups, isGraceful));
  if (batch === undefined) return [];
  const policy = `set the instance maintenance policy to ${describePercentages(oneAtATime(range.largest))}`;
  const fix = batch.staying === 0 ? policy : `make sure that members shut down gracefully, or ${policy}`;
  const basis = group.healthyPercentages === null ? ' (assuming the account setting launchBeforeTerminate)' : '';
  const detail = `an instance refresh may replace ${batch.size} of ${batch.of} members at once${basis}, and with them every copy of a session`;
  return [warning('refresh-batches', `${detail}: ${fix}`)];
};

const stopTimeoutWarnings = ({ cutShort }: MemberSettings): readonly Check[] =>
  cutShort.length === 0 ? [] : [warning('stop-timeout', `${describeStopTimeout(cutShort)}: raise it to ${STOP_S} s`)];
