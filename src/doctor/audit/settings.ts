/**
 * Derives the recovery settings and their descriptions from the facts. Each setting has the value of the worst host or
 * target group.
 */
import { REQUIRED_PROCESSES } from '../../aws/inventory/group-settings.ts';
import { formatDuration } from '../../config/duration.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { seconds } from '../../core/seconds.ts';
import { newInstanceGraceMs } from '../launch/grace.ts';
import { assumptionsOf } from './assumptions.ts';
import { boundsOf, isKnown } from './bounds.ts';
import type { AuditFacts, ControllerFacts, GroupFacts, HookFacts, TargetGroupFacts } from './facts.ts';
import { type ClientAccess, hostSettings, isRead, unreadHosts } from './host-settings.ts';
import {
  flag,
  listed,
  mergeParts,
  NOTHING,
  type RemedyNames,
  type SettingDescriptions,
  type SettingsPart,
  type Unread,
} from './part.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import { describePercentages, sizeRangeOf } from './size-range.ts';

export interface AuditedSettings {
  /** Unread settings have good values. */
  readonly recovery: RecoverySettings;
  /** The same, but unread settings have the worst values. */
  readonly worst: RecoverySettings;
  /** The settings whose value comes from a source that may be incomplete. */
  readonly assumed: readonly (keyof RecoverySettings)[];
  readonly descriptions: SettingDescriptions;
  readonly names: RemedyNames;
  readonly unread: readonly Unread[];
}

export const UNREAD_HOSTS = 'hosts, JVMs and members';

export const settingsOf = (facts: AuditFacts): AuditedSettings => {
  const { fleet, group, tags, hooks, pooled, schedule, targetGroups, agents, hosts, controller } = facts;
  const ids = group.ok ? group.value.instances.map(({ instanceId }) => instanceId) : [];
  const parts: SettingsPart[] = [fleetSettings(facts)];
  const unread: Unread[] = [];
  const isGroupTagged = group.ok && group.value.tag === fleet.name;
  const take = <T>(what: string, reading: Fallible<T>, read: (value: T) => SettingsPart): void => {
    if (reading.ok) parts.push(read(reading.value));
    // If the Auto Scaling group could not be read, the reads that depend on it have failed too, and are not listed
    // separately. Only the controller's status is read independently of the group.
    else if (group.ok || reading === controller) {
      unread.push({ what, why: reading.error });
    }
  };
  const range = group.ok ? rangeSettings(group.value, schedule) : NOTHING;
  if (group.ok) parts.push(groupSettings(group.value, fleet), range);
  else unread.push({ what: 'the Auto Scaling group, and what is found through it', why: group.error });
  take('the tags of its instances', tags, (untaggedIds) => {
    if (untaggedIds.length === 0 && !isGroupTagged) return NOTHING;
    const description = `no tag quorate:fleet=${fleet.name} on ${listed(untaggedIds)}`;
    return { ...flag('isTagged', untaggedIds, description), names: { untagged: untaggedIds } };
  });
  take('its lifecycle hooks', hooks, hookSettings);
  take('its warm pool', pooled, (count) => ({
    recovery: { pooled: count },
    descriptions: { pooled: `there is a warm pool of ${count}` },
  }));
  take('its scheduled actions', schedule, (actions) => {
    const lone = actions.flatMap(({ name, size }) => (size === 1 ? name : []));
    return flag('keepsPeers', lone, `the scheduled action ${listed(lone)} shrinks the group to one instance`);
  });
  take('the target groups', targetGroups, (all) => checkSettings(all, ids.length, range.recovery.smallest));
  take('the SSM agents', agents, (online) => {
    const missing = ids.filter((id) => !online.includes(id));
    return flag('hasAgents', missing, `no SSM agent is online on ${listed(missing)}`);
  });
  take(UNREAD_HOSTS, hosts, (all) => hostSettings(all, fleet, clientAccessOf(facts)));
  take('Quorate itself', controller, controllerSettings);
  if (hosts.ok) unread.push(...unreadHosts(hosts.value, ids, fleet));
  const { recovery, descriptions, partlyRead, names } = mergeParts(...parts);
  if (recovery.usesElbChecks === true && recovery.isDeployed === true && recovery.bootS === null) {
    unread.push({
      what: 'how long a member takes to start',
      why: 'Quorate has not observed a launch yet. Make sure that HealthCheckGracePeriod is longer than a boot',
      isYetToCome: true,
    });
  }
  const { good, worst } = boundsOf(recovery, partlyRead);
  // The figures assume that the hosts that were not read are like the others.
  const lacksHosts = hosts.ok && hosts.value.filter(isRead).length < ids.length;
  const assumptions = assumptionsOf(facts).filter(({ settings }) =>
    settings.some((name) => isKnown({ good, worst }, name)),
  );
  unread.push(...assumptions.map(({ what, why }): Unread => ({ what, why, isAssumed: true })));
  return {
    recovery: good,
    worst,
    assumed: [...assumptions.flatMap(({ settings }) => settings), ...(lacksHosts ? HOST_SETTINGS : [])],
    descriptions: withRange(descriptions, good),
    names: { ...DEFAULT_NAMES, ...names, fleet: fleet.name, group: fleet.group, region: facts.region },
    unread,
  };
};

/** These settings may be harmless at today's size, so their findings name the range. */
const SIZE_DEPENDENT = ['stopsGracefully', 'isZoneAware', 'protectedMembers', 'minimumHealthy'] as const;

const withRange = (descriptions: SettingDescriptions, { smallest, largest }: RecoverySettings): SettingDescriptions => {
  const names = SIZE_DEPENDENT.filter((name) => smallest < largest && name in descriptions);
  const range = `the group can have ${smallest} to ${largest} instances`;
  return { ...descriptions, ...Object.fromEntries(names.map((name) => [name, `${descriptions[name]}; ${range}`])) };
};

/** The settings of a host that can differ from those of its peers, and that a figure depends on. */
const HOST_SETTINGS: AuditedSettings['assumed'] = [
  'heartbeatS',
  'backups',
  'limitsMetaspace',
  'exitsOnOutOfMemory',
  'showsProcess',
  'hasWatchdog',
];

const clientAccessOf = ({ controller, isClientAccessUnknown }: AuditFacts): ClientAccess => {
  if (controller.ok && controller.value.isMute) return 'refused';
  return isClientAccessUnknown === true ? 'unknown' : 'accepted';
};

const DEFAULT_NAMES: Omit<RemedyNames, 'fleet' | 'group' | 'region'> = {
  untagged: [],
  suspended: [],
  configured: [],
  unit: null,
  // The default recommendation for `MaxMetaspaceSize`. Most applications need less.
  metaspace: '512m',
  exit: '-XX:+ExitOnOutOfMemoryError',
  checked: '',
  draining: {},
  opening: {},
  asking: [],
  ownPage: '/hazelcast/health/node-state',
};

const fleetSettings = ({ fleet: { policy, member }, controller, isClientAccessUnknown }: AuditFacts): SettingsPart => {
  const mode = (controller.ok ? controller.value.mode : undefined) ?? policy.mode;
  const drift = mode === policy.mode ? '' : ` as deployed, and ${policy.mode} in the fleets file`;
  const acts = flag('acts', mode === 'act' ? [] : [mode], `mode is ${mode}${drift}`);
  // On 3.x the operator cannot enable a canary, so its absence is not a finding.
  const hasNone = member.version === '3.x';
  const hasPeerChecks = !hasNone && member.version !== '2.x';
  const isOff = member.canary === null && !hasNone;
  return mergeParts(
    {
      recovery: { policy, ...(isClientAccessUnknown !== true && { hasPeerChecks, detectsStuck: !hasNone }) },
      descriptions: {
        policy: `tickEvery is ${seconds(policy.tickEveryMs)}, silenceTolerance ${seconds(policy.silenceToleranceMs)}, and faultTolerance ${seconds(policy.faultToleranceMs)}`,
      },
      // Recommend `/hazelcast/health/node-state` as the health check only for 5.x. Members up to 3.9 respond to it with
      // 400, and up to 4.0 its response also depends on the rest of the cluster.
      ...(member.version !== '5.x' && { names: { ownPage: null } }),
    },
    acts,
    isOff ? flag('detectsStuck', [member], 'member.canary is off') : NOTHING,
  );
};

const controllerSettings = ({ isDeployed, idleFor, isMute, bootsS }: ControllerFacts): SettingsPart => {
  const slow = bootsS.toSorted((a, b) => a - b)[Math.ceil(bootsS.length * SLOW_BOOT_QUANTILE) - 1] ?? null;
  return mergeParts(
    { recovery: { bootS: slow }, descriptions: {} },
    flag('isDeployed', isDeployed ? [] : ['none'], 'there is no deployment of this stage'),
    flag('isWatching', idleFor === null ? [] : [idleFor], idleFor ?? ''),
    isMute ? flag('detectsStuck', ['mute'], 'the canary cannot connect to any member') : NOTHING,
  );
};

/** The 90th percentile of boot times, as for the startup grace period (core/diagnosis/timers.ts). */
const SLOW_BOOT_QUANTILE = 0.9;

const groupSettings = (group: GroupFacts, { name, policy }: AuditFacts['fleet']): SettingsPart => {
  const { instances, tag, checkTypes, graceS, suspended } = group;
  const zones = Map.groupBy(instances, ({ zone }) => zone);
  const sizes = [...zones.values()].map(({ length }) => length);
  const missing = suspended.filter((each) => REQUIRED_PROCESSES.includes(each));
  return mergeParts(
    {
      recovery: {
        members: instances.length,
        zoneMembers: Math.max(0, ...sizes),
        zones: Math.max(1, zones.size),
        usesElbChecks: checkTypes.includes('ELB'),
        graceS,
        startupGraceMs: newInstanceGraceMs(policy, group),
      },
      descriptions: {
        zoneMembers: `all members are in ${[...zones.keys()].join(', ')}`,
        graceS: `HealthCheckGracePeriod is ${graceS} s`,
        startupGraceMs: `policy.startupGrace is ${formatDuration(policy.startupGraceMs)}, and the group's HealthCheckGracePeriod is ${graceS} s`,
      },
      names: { suspended: missing },
    },
    tag === name ? NOTHING : flag('isTagged', [tag], `the group has no tag quorate:fleet=${name}`),
    flag('replaces', missing, `${missing.join(' and ')} of the group is suspended`),
  );
};

const rangeSettings = (group: GroupFacts, schedule: AuditFacts['schedule']): SettingsPart => {
  const { instances, protectsNew, healthyPercentages } = group;
  const { smallest, largest } = sizeRangeOf(group, schedule.ok ? schedule.value : []);
  const protectedCount = instances.filter(({ isProtected }) => isProtected).length;
  const unprotected = (protectsNew ? instances.length : largest) - protectedCount;
  return {
    recovery: {
      smallest,
      largest,
      healthyPercentages,
      surplus: Math.max(0, Math.min(largest - smallest, unprotected)),
    },
    // What AWS's default percentages lose is reported with the shutdown policy.
    descriptions:
      healthyPercentages === null
        ? {}
        : { healthyPercentages: `the instance maintenance policy is ${describePercentages(healthyPercentages)}` },
    partlyRead: schedule.ok ? [] : ['largest', 'surplus'],
  };
};

/**
 * The timeout of a termination lifecycle hook adds to the worst-case times, but is never reported as a finding. The
 * hook may be waiting for the cluster's backups to be in sync, in which case a shorter timeout would lose data.
 */
const hookSettings = (hooks: readonly HookFacts[]): SettingsPart => {
  const timeouts = hooks.filter(({ isTermination }) => isTermination).map(({ timeoutS }) => timeoutS);
  return { recovery: { hookS: Math.max(0, ...timeouts) }, descriptions: {} };
};

/**
 * Matches the Hazelcast health endpoints that wait for other members before they respond, so that one unhealthy member
 * can fail every member's health check.
 */
const CLUSTER_PAGES = /^\/hazelcast\/health(\/cluster-safe)?\/?$/;

/** Matches the Hazelcast health endpoints that the member answers from its own state. */
const LOCAL_PAGES = /^\/hazelcast\/health\/(node-state|ready)\/?$/;

const checkSettings = (groups: readonly TargetGroupFacts[], members: number, smallest = members): SettingsPart => {
  // Evaluate the target group that detects a failure soonest, because an instance counts as unhealthy as soon as any of
  // its target groups marks it so.
  const [first] = groups.toSorted((a, b) => lengthOf(a) - lengthOf(b));
  if (first === undefined) return NOTHING;
  const { intervalS, timeoutS, failures, successes } = first.check;
  const asking = groups.filter(({ path }) => path !== null && CLUSTER_PAGES.test(path));
  const [slowest = first] = groups.toSorted((a, b) => b.deregistrationS - a.deregistrationS);
  const leastAt = (size: number, { healthyCount, healthyPercent }: TargetGroupFacts): number =>
    Math.max(healthyCount, Math.ceil((healthyPercent * size) / 100));
  const fewest = Math.max(2, smallest);
  // A target group that tolerates no unhealthy target at the smallest size is judged as if it tolerated none today.
  const leastOf = (group: TargetGroupFacts): number =>
    Math.max(leastAt(members, group), leastAt(fewest, group) >= fewest ? members : 0);
  const [opening = first] = groups.toSorted((a, b) => leastOf(b) - leastOf(a));
  return {
    recovery: {
      check: first.check,
      checkDependsOnCluster: asking.length > 0,
      isCheckLocal: groups.every(({ path }) => path === null || LOCAL_PAGES.test(path)),
      allowsEarlyDrain: groups.every(({ isNetwork }) => isNetwork !== true),
      deregistrationS: slowest.deregistrationS,
      minimumHealthy: leastOf(opening),
    },
    descriptions: {
      check: `${first.name} is checked every ${intervalS} s, with a timeout of ${timeoutS} s, unhealthy after ${failures} failures, healthy after ${successes} successes`,
      checkDependsOnCluster: `${asking[0]?.name ?? ''} is checked by GET ${asking[0]?.path ?? ''}`,
      deregistrationS: `${slowest.name} drains for ${slowest.deregistrationS} s`,
      minimumHealthy: `${opening.name} fails open below ${leastAt(members, opening)} healthy targets`,
    },
    names: {
      checked: first.arn,
      draining: Object.fromEntries(groups.map((each) => [each.arn, each.deregistrationS])),
      opening: Object.fromEntries(groups.map((each) => [each.arn, leastOf(each)])),
      asking: asking.map(({ arn }) => arn),
    },
  };
};

const lengthOf = ({ check }: TargetGroupFacts): number => check.intervalS * check.failures;
