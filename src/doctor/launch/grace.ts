/**
 * Checks that Auto Scaling would let the next instance start. With health check type `ELB`, it replaces an instance
 * whose target is unhealthy when the group's health check grace period ends.
 */
import { graceOf } from '../../core/facts/grace.ts';
import { oppositeGroup } from '../../core/model/observed/identity.ts';
import type { Instance } from '../../core/model/observed/inventory.ts';
import type { Policy } from '../../core/policy.ts';
import { seconds } from '../../core/seconds.ts';
import { shell } from '../../core/shell.ts';
import type { GroupSetup } from '../aws/group-setup.ts';
import { readLaunchHooks } from '../aws/launch-history.ts';
import type { CheckContext } from '../context.ts';
import { aws } from '../fixes.ts';
import { type Check, failed, notChecked, warning } from '../report.ts';

/**
 * An instance can take a minute just to start its operating system. This is the least that a boot is assumed to take,
 * and the part of a boot that may pass before the instance is in service, which is when the grace period begins.
 */
const SYSTEM_BOOT_MS = 60_000;

/** Returns the startup grace of a new instance in a group, before Quorate adapts it to the measured boot times. */
export const newInstanceGraceMs = (policy: Policy, { graceS }: Pick<GroupSetup, 'graceS'>): number =>
  graceOf(policy, { boots: [], healthCheckGraceMs: graceS * 1_000 }, 'boot');

export const isPastGrace = ({ fleet, group, deps }: CheckContext, { launchedAtMs }: Instance): boolean =>
  deps.clock.nowMs() - launchedAtMs > newInstanceGraceMs(fleet.policy, group);

/** @throws CallFailed */
export const checkGrace = async (context: CheckContext, group: GroupSetup): Promise<readonly Check[]> => {
  const { name, checkTypes, graceS, targetGroups, classicBalancers } = group;
  if (!checkTypes.includes('ELB') || targetGroups.length + classicBalancers.length === 0) return [];
  const bootMs = medianBootMs(context, group);
  if (graceS * 1_000 >= (bootMs ?? SYSTEM_BOOT_MS)) return [];
  // A launch hook may hold the instance until its member has started, and the group then needs no grace period.
  if ((await readLaunchHooks(context.clients, name, context.signal)).length > 0) return [];
  const neededS = Math.ceil((bootMs === undefined ? context.fleet.policy.startupGraceMs : 2 * bootMs) / 1_000);
  const command = shell`autoscaling update-auto-scaling-group --auto-scaling-group-name ${name} --health-check-grace-period ${neededS}`;
  const fix = { fix: 'lengthen the grace period', commands: [aws(context, command)] };
  const boot = bootMs === undefined ? 'Quorate has seen no member start' : `a member starts in ${seconds(bootMs)}`;
  const facts = `group ${name} has ELB health checks with a grace period of ${graceS} s, and ${boot}`;
  if (bootMs !== undefined && bootMs > SYSTEM_BOOT_MS + toleratedMs(group))
    return [failed('launch-grace', `${facts}: Auto Scaling replaces new instances before they have started`, fix)];
  // A grace period below any boot is harmless only if the member starts before its target becomes unhealthy.
  const isUnproven = graceS * 1_000 < SYSTEM_BOOT_MS && (bootMs ?? Infinity) > toleratedMs(group);
  const detail = `${facts}: Auto Scaling may replace new instances too early`;
  return [{ ...(isUnproven ? notChecked : warning)('launch-grace', detail), ...fix }];
};

/** A standby that has never run is assumed to start like the active group. */
const medianBootMs = ({ row, side, group: active }: CheckContext, { name }: GroupSetup): number | undefined => {
  const sides = name === active.name ? [side] : [oppositeGroup(side), side];
  const boots = sides.map((each) => row.state?.sides[each].boots ?? []).find(({ length }) => length > 0) ?? [];
  return boots.toSorted((a, b) => a - b)[Math.floor((boots.length - 1) / 2)];
};

/** An instance stays in service until its grace period has ended and its target has become unhealthy. */
const toleratedMs = ({ graceS, targetGroups }: GroupSetup): number =>
  1_000 * Math.max(graceS, ...targetGroups.map(({ check }) => check.failures * check.intervalS));
