/**
 * The audit rules: one for each possible finding, with the recommended setting and its fix. Rules specify no durations,
 * because a finding's cost is the difference between the worst cases with the current and the recommended setting.
 */

import type { TargetHealthCheck } from '../../aws/inventory/target-group-settings.ts';
import { formatDuration } from '../../config/duration.ts';
import { DEFAULT_POLICY, PROFILES } from '../../core/policy.ts';
import { awsCommand, groupTag, shell } from '../../core/shell.ts';
import type { RemedyNames } from './part.ts';
import { handsDataOver, type RecoverySettings } from './recovery-settings.ts';
import { batchLossOf } from './sessions.ts';
import { describePercentages, oneAtATime } from './size-range.ts';
import type { Price } from './trade-offs.ts';
import { inThreeZones } from './zones.ts';

export interface Snippet {
  /** Where the lines belong, such as "in the member's unit". */
  readonly where: string;
  readonly lines: readonly string[];
  /** A member with these lines cannot join the running cluster. */
  readonly needsNewCluster?: true;
}

export interface AuditRule {
  /** The rule's row in docs/findings.md. */
  readonly name: string;
  /** The fix as a headline. */
  readonly action: string;
  /** The fix helps only together with a deployment. */
  readonly needsQuorate?: true;
  /** The setting that the rule checks and reports. */
  readonly of: keyof RecoverySettings;
  /**
   * Returns the recommended settings, which equal the current ones if nothing is wrong. If a rule has no such function,
   * the recommended value of the setting that `of` names is `true`.
   */
  readonly right?: (recovery: RecoverySettings) => Partial<RecoverySettings>;
  /**
   * Describes in words what a wrong setting causes, for settings whose cost the worst-case calculation does not cover.
   */
  readonly effect?: { readonly effect: string; readonly gain: string; readonly when: string };
  /** What the fix costs beyond what trade-offs.ts derives from the forecast. */
  readonly price?: Partial<Price>;
  /** The fix with all its conditions. No output shows flags, a snippet or commands without it. */
  readonly remedy: string | ((right: RecoverySettings, names: RemedyNames) => string);
  /** JVM flags that apply the fix. */
  readonly flags?: (names: RemedyNames) => readonly string[];
  /** Lines that apply the fix on the hosts, other than JVM flags. */
  readonly snippet?: (right: RecoverySettings, names: RemedyNames) => Snippet | null;
  /** Ready-to-run AWS CLI commands that apply the fix. */
  readonly commands?: (right: RecoverySettings, names: RemedyNames) => readonly string[];
  readonly source: string;
}

export const withRemedy = ({ of, right }: AuditRule, recovery: RecoverySettings): RecoverySettings => ({
  ...recovery,
  ...(right === undefined ? { [of]: true } : right(recovery)),
});

export const withRemedies = (rules: readonly AuditRule[], recovery: RecoverySettings): RecoverySettings =>
  rules.reduce((fixed, rule) => withRemedy(rule, fixed), recovery);

const HAZELCAST = 'https://docs.hazelcast.com/hazelcast/latest';
const SCALING = 'https://docs.aws.amazon.com/autoscaling/ec2/userguide';
const BALANCING = 'https://docs.aws.amazon.com/elasticloadbalancing/latest/application';

/** Hazelcast's default heartbeat timeout since 3.9, in seconds. It was 300 before. */
export const HEARTBEAT_S = 60;
/**
 * The recommended deregistration delay, in seconds. It gives Quorate time to stop a member gracefully before Auto
 * Scaling terminates the instance: up to 15 s to notice the termination, up to 15 s for requests to drain, and then
 * time for the stop and a backup sync.
 */
const DEREGISTRATION_S = 60;
/** The recommended stop timeout in seconds, which is systemd's default. */
export const STOP_S = 90;
const HEALTHY = 'target_group_health.unhealthy_state_routing.minimum_healthy_targets';
/** A slower health check is a finding. The set-up's own is quicker, but suits only health check type EC2 (set-up.ts). */
const CHECK: TargetHealthCheck = { intervalS: 10, timeoutS: 5, failures: 3, successes: 2 };
/**
 * The policy of the `careful` profile, which has the longest tolerances of all profiles. The audit reports any that are
 * longer.
 */
const MOST_TOLERANT_POLICY = { ...DEFAULT_POLICY, ...PROFILES.careful };
const slownessOf = ({ intervalS, failures, successes }: TargetHealthCheck): number =>
  intervalS * Math.max(failures, successes);
const quicker = (check: TargetHealthCheck): TargetHealthCheck => ({
  intervalS: Math.min(check.intervalS, CHECK.intervalS),
  timeoutS: Math.min(check.timeoutS, CHECK.timeoutS),
  failures: Math.min(check.failures, CHECK.failures),
  successes: Math.min(check.successes, CHECK.successes),
});

/**
 * Returns the names of all resources whose value exceeds `limit`. The suggested commands must fix all of them, or the
 * next audit would report the same finding for another resource.
 */
const above = (limit: number, values: Readonly<Record<string, number>>): readonly string[] =>
  Object.entries(values).flatMap(([name, value]) => (value > limit ? [name] : []));

const setAttributes = (arn: string, ...attributes: readonly string[]): string =>
  shell`aws elbv2 modify-target-group-attributes --target-group-arn ${arn} --attributes ${attributes}`;

const scaling = (command: string, { group }: RemedyNames, options: string): string =>
  awsCommand(shell`autoscaling ${command} --auto-scaling-group-name ${group}`, options);

const inConfiguration = (line: string): Snippet => ({ where: "in Hazelcast's configuration", lines: [line] });

export const inEveryMap = (line: string): Snippet => ({ where: "in each map's configuration", lines: [line] });

/** The fix for a Hazelcast property. A JVM flag has no effect if Hazelcast's configuration sets the property. */
const property = (
  name: string,
  value: number | string,
  caution = '',
): Pick<AuditRule, 'remedy' | 'flags' | 'snippet'> => ({
  remedy: (_, { configured }) =>
    (configured.includes(name)
      ? `set ${name} to ${value} in Hazelcast's configuration on every member, and restart them one at a time`
      : ONE_BY_ONE) + caution,
  flags: ({ configured }) => (configured.includes(name) ? [] : [`-D${name}=${value}`]),
  snippet: (_, { configured }) =>
    configured.includes(name) ? inConfiguration(`<property name="${name}">${value}</property>`) : null,
});

const ONE_BY_ONE =
  'add this to the JVM flags, in the launch template or image too, and restart the members one at a time';

/** A member that still has the old count sends no entries to the additional backup, and Hazelcast does not repair that. */
export const RESTART_TWICE =
  'Restart the members gracefully, one at a time, and then do so again: the first round leaves existing entries without the new backup (docs/tuning.md, "Raise the backup count")';

/** The fewest members that the group can have while it runs. */
const fewestOf = ({ members, smallest }: RecoverySettings): number => Math.min(members, Math.max(1, smallest));
const majorityOf = (recovery: RecoverySettings): number => Math.floor(fewestOf(recovery) / 2) + 1;

export const RULES: readonly AuditRule[] = [
  {
    name: 'not deployed',
    action: 'Deploy Quorate',
    needsQuorate: true,
    of: 'isDeployed',
    remedy: 'deploy Quorate: docs/deploy.md',
    price: { money: 'about $15 a month for three members; quorate check --cost has your figure' },
    source: 'docs/tuning.md, "Why not just tune Hazelcast?"',
  },
  {
    name: 'shadow mode',
    action: 'Switch from shadow mode to act mode',
    needsQuorate: true,
    of: 'acts',
    remedy: 'set mode: act in the fleets file and deploy, once you trust its decisions',
    price: { risk: 'Quorate may kill a member that would have recovered' },
    source: 'docs/runbook.md, I5',
  },
  {
    name: 'no tag',
    action: 'Tag the group and its instances',
    needsQuorate: true,
    of: 'isTagged',
    remedy: 'tag the group with quorate:fleet=NAME, propagated at launch, and the running instances',
    commands: (_, { fleet, group, untagged }) => [
      shell`aws autoscaling create-or-update-tags --tags ${groupTag(group, 'quorate:fleet', fleet)}`,
      ...(untagged.length === 0
        ? []
        : [shell`aws ec2 create-tags --resources ${untagged} --tags Key=quorate:fleet,Value=${fleet}`]),
    ],
    source: 'docs/runbook.md, I11',
  },
  {
    name: 'not watched',
    action: 'Let Quorate monitor the fleet again',
    needsQuorate: true,
    of: 'isWatching',
    remedy:
      "lift the pause (npx --no-install quorate resume), restore the functions' reserved concurrency, or follow the runbook for the alarm silent",
    source: 'docs/runbook.md, silent',
  },
  {
    name: 'long tolerance',
    action: 'Shorten the tolerances',
    needsQuorate: true,
    of: 'policy',
    right: ({ policy }) => ({
      policy: {
        ...policy,
        tickEveryMs: Math.min(policy.tickEveryMs, MOST_TOLERANT_POLICY.tickEveryMs),
        silenceToleranceMs: Math.min(policy.silenceToleranceMs, MOST_TOLERANT_POLICY.silenceToleranceMs),
        faultToleranceMs: Math.min(policy.faultToleranceMs, MOST_TOLERANT_POLICY.faultToleranceMs),
      },
    }),
    remedy:
      'remove tickEvery, suspectTickEvery, blindGap and both tolerances from the fleets file (profile: careful where pauses are long), and deploy',
    price: {
      money: 'more frequent ticks; quorate check --cost has your figure',
      risk: 'a shorter pause gets a member killed',
    },
    source: 'docs/cost.md, "Low-cost mode"',
  },
  {
    name: 'members cannot be read',
    action: 'Let Quorate read the members',
    needsQuorate: true,
    of: 'isReadable',
    remedy:
      "let Quorate in as a client (member.cluster in the fleets file is the members' cluster name), or enable rest-api in Hazelcast's configuration on every member. On 3.12, -Dhazelcast.http.healthcheck.enabled=true is enough. Older versions need hazelcast.rest.enabled=true, which also opens map writes without a password",
    source: 'docs/deploy.md, "Hazelcast"',
  },
  {
    name: 'no canary',
    action: 'Let the canary connect to the members',
    needsQuorate: true,
    of: 'detectsStuck',
    remedy: "set member.cluster in the fleets file to the members' cluster name, and leave the canary on",
    source: 'docs/runbook.md, Stuck',
  },
  {
    name: 'heart-beat time-out',
    action: `Lower the heartbeat timeout to ${HEARTBEAT_S} s`,
    of: 'heartbeatS',
    right: ({ heartbeatS }) => ({ heartbeatS: Math.min(heartbeatS, HEARTBEAT_S) }),
    ...property(
      'hazelcast.max.no.heartbeat.seconds',
      HEARTBEAT_S,
      '. A much shorter timeout risks split-brain: any pause that outlasts it splits the cluster',
    ),
    source: 'docs/tuning.md, "Recommended settings"',
  },
  {
    name: 'no backups',
    action: 'Give every map a backup',
    of: 'backups',
    right: ({ backups }) => ({ backups: Math.max(backups, 1) }),
    remedy: `set backup-count to 1 for every map that users would miss. A member that does not shut down gracefully loses its entries. ${RESTART_TWICE}`,
    snippet: () => inEveryMap('<backup-count>1</backup-count>'),
    source: `${HAZELCAST}/data-structures/backing-up-maps`,
  },
  {
    name: 'copies in one zone',
    action: 'Keep backups in another zone',
    of: 'isZoneAware',
    right: (recovery) => ({
      isZoneAware: true,
      // In two zones, the setting alone would cost the entries their second backup.
      ...(!recovery.isZoneAware && recovery.zones === 2 && recovery.backups > 1 && inThreeZones(recovery)),
    }),
    remedy:
      'use ZONE_AWARE only if discovery supplies the zone, as hazelcast-aws does: otherwise every write fails. With a TCP/IP member list, use CUSTOM with a group for each zone. A second backup then needs three zones. Members with different settings cannot join each other, so start a new cluster and switch over (docs/upgrading.md, "Upgrade Hazelcast")',
    snippet: () => ({
      ...inConfiguration('<partition-group enabled="true" group-type="ZONE_AWARE"/>'),
      needsNewCluster: true,
    }),
    price: { money: 'more traffic between Availability Zones' },
    source: 'https://docs.hazelcast.com/hazelcast/5.7/clusters/partition-group-configuration',
  },
  {
    name: 'merge policy',
    action: 'Restore missing entries when a split-brain heals',
    of: 'mergesMissingKeys',
    remedy:
      "set merge-policy to PutIfAbsentMergePolicy, which is the default, and restart the members one at a time. It adds only the keys that the larger side lacks, and discards the smaller side's other changes, even if that side served the users",
    price: { risk: 'a merge brings back deleted keys, such as sessions that were logged out' },
    snippet: () => inEveryMap('<merge-policy>PutIfAbsentMergePolicy</merge-policy>'),
    source: `${HAZELCAST}/network-partitioning/split-brain-recovery`,
  },
  {
    name: 'size limit',
    action: 'Remove the size limit of the session maps',
    of: 'keepsCapacity',
    // The loss depends on how full the map is, which the audit does not read.
    effect: {
      effect: 'the other members take over its entries, and evict the sessions above their size limit',
      gain: 'no session is evicted',
      when: 'a member leaves while the map is near its limit',
    },
    remedy:
      "set eviction-policy to NONE for the maps that hold sessions, and remove any eviction class. If a limit in default or a wildcard is meant for caches, give the sessions a configuration of their own. Let sessions expire by time-to-live-seconds or max-idle-seconds instead. To keep a cap, use PER_PARTITION, which does not fall with the cluster's size. Restart the members one at a time",
    price: { risk: 'without a limit, a flood of sessions can fill the heap' },
    source: `${HAZELCAST}/data-structures/managing-map-memory`,
  },
  {
    name: 'shutdown policy',
    action: 'Shut members down gracefully',
    of: 'stopsGracefully',
    ...property('hazelcast.shutdownhook.policy', 'GRACEFUL'),
    source: 'https://docs.hazelcast.com/hazelcast/5.5-snapshot/maintain-cluster/shutdown',
  },
  {
    name: 'short stop timeout',
    action: 'Lengthen the stop timeout',
    of: 'hasTimeToStop',
    right: ({ hasTimeToStop, stopS }) => (hasTimeToStop ? {} : { hasTimeToStop: true, stopS: Math.max(stopS, STOP_S) }),
    remedy: (_, { unit }) =>
      `${unit === null ? `set the container's stop timeout to ${STOP_S} s` : `set TimeoutStopSec=${STOP_S} in ${unit}, and run systemctl daemon-reload`}. Do so in the launch template or image too. A member with much data may need longer`,
    snippet: (_, { unit }) =>
      unit === null
        ? { where: 'as an option of the container', lines: [shell`--stop-timeout ${STOP_S}`] }
        : { where: `under [Service] in ${unit}`, lines: [`TimeoutStopSec=${STOP_S}`] },
    source: 'docs/tuning.md, "Recommended settings"',
  },
  {
    name: 'large refresh batches',
    action: 'Let an instance refresh replace one instance at a time',
    of: 'healthyPercentages',
    right: (recovery) => (batchLossOf(recovery) > 0 ? { healthyPercentages: oneAtATime(recovery.largest) } : {}),
    remedy:
      "narrow the healthy percentages of the group's instance maintenance policy, and of any refresh that sets its own",
    commands: ({ largest }, names) => [
      scaling(
        'update-auto-scaling-group',
        names,
        shell`--instance-maintenance-policy ${describePercentages(oneAtATime(largest))}`,
      ),
    ],
    price: { risk: 'a refresh takes longer' },
    source: `${SCALING}/ec2-auto-scaling-instance-maintenance-policy.html`,
  },
  {
    name: 'scheduled single member',
    action: 'Keep three instances at all hours',
    of: 'keepsPeers',
    effect: {
      effect: 'all sessions are lost, because a single member has no backups',
      gain: 'the other members keep the sessions',
      when: 'a member fails after the scheduled scale-in',
    },
    remedy: 'raise the capacity of that scheduled action to 3, or delete the action',
    price: { money: 'two more instances during those hours' },
    source: `${SCALING}/ec2-auto-scaling-scheduled-scaling.html`,
  },
  {
    name: 'split-brain protection',
    action: 'Let split-brain protection tolerate the loss of one member',
    of: 'protectedMembers',
    right: (recovery) => ({
      // Recommend no change if the group has no instances, because the cluster's normal size is then unknown.
      protectedMembers: Math.min(recovery.protectedMembers, recovery.members === 0 ? Infinity : fewestOf(recovery) - 1),
    }),
    effect: {
      effect: 'all operations on protected data fail until a replacement has joined',
      gain: 'protected data stays available',
      when: 'one member is evicted or lost',
    },
    remedy: (recovery) =>
      fewestOf(recovery) < 3
        ? 'run at least three members at all hours, with a minimum-cluster-size of 2, or disable the protection'
        : `set minimum-cluster-size to ${majorityOf(recovery)}, a majority of the ${fewestOf(recovery)} members, and restart them one at a time. Or run more members`,
    snippet: (recovery) =>
      fewestOf(recovery) < 3
        ? null
        : inConfiguration(`<minimum-cluster-size>${majorityOf(recovery)}</minimum-cluster-size>`),
    source: `${HAZELCAST}/network-partitioning/split-brain-protection`,
  },
  {
    name: 'no limit of Metaspace',
    action: 'Limit Metaspace, and exit on OutOfMemoryError',
    of: 'limitsMetaspace',
    right: () => ({ limitsMetaspace: true, exitsOnOutOfMemory: true }),
    remedy: `${ONE_BY_ONE}; the limit should be twice a member's usage after a day`,
    flags: ({ metaspace, exit }) => [`-XX:MaxMetaspaceSize=${metaspace}`, exit],
    price: { risk: 'a limit that is too low ends a healthy JVM' },
    source: 'docs/tuning.md, "Recommended settings"',
  },
  {
    name: 'lives on without memory',
    action: 'Exit on OutOfMemoryError',
    of: 'exitsOnOutOfMemory',
    right: () => ({ limitsMetaspace: true, exitsOnOutOfMemory: true }),
    remedy: ONE_BY_ONE,
    flags: ({ exit }) => [exit],
    source: 'docs/tuning.md, "Recommended settings"',
  },
  {
    name: 'heap dump',
    action: 'Write no heap dump on OutOfMemoryError',
    of: 'heapDumpS',
    right: () => ({ heapDumpS: 0 }),
    remedy: `${ONE_BY_ONE}. The other members wait while one writes its heap dump`,
    flags: () => ['-XX:-HeapDumpOnOutOfMemoryError'],
    price: { risk: 'no dump is left to find the leak in' },
    source:
      'https://aws.amazon.com/blogs/storage/migrate-your-amazon-ebs-volumes-from-gp2-to-gp3-and-save-up-to-20-on-costs/',
  },
  {
    name: 'no unit',
    action: 'Run the member as a systemd unit',
    of: 'isRestartable',
    // The worst cases allow a restart as long as a boot, so they would understate this cost.
    effect: {
      effect: 'Quorate cannot restart it, and the cluster waits for a new instance',
      gain: 'the member can be restarted in place, without a new instance,',
      when: 'a member crashes or is killed',
    },
    remedy:
      'run the JVM as an enabled systemd unit of its own, or in a Docker or Podman container with a restart policy. Do so in the launch template or image too. In a fleets file, name the unit in member.service: that is all it takes if the unit already exists',
    snippet: () => ({ where: 'under [Service] in the unit', lines: ['Restart=always', `TimeoutStopSec=${STOP_S}`] }),
    source: 'docs/deploy.md, "Hosts"',
  },
  {
    name: 'no restart policy',
    action: 'Restart a member that exits',
    of: 'restartsOnExit',
    remedy: (_, { unit }) =>
      `${unit === null ? "set the container's restart policy to always" : `set Restart=always in ${unit}, and run systemctl daemon-reload`}. Do so in the launch template or image too`,
    snippet: (_, { unit }) =>
      unit === null
        ? { where: 'as an option of the container', lines: ['--restart always'] }
        : { where: `under [Service] in ${unit}`, lines: ['Restart=always'] },
    source: 'docs/tuning.md, "Recommended settings"',
  },
  {
    name: 'unit not enabled',
    action: 'Start the member when its host boots',
    of: 'startsAtBoot',
    effect: {
      effect: 'the member stays down unless Quorate starts it',
      gain: 'the member starts by itself',
      when: 'a host reboots',
    },
    remedy:
      'enable the unit, in the launch template or image too. A static unit first needs WantedBy=multi-user.target under [Install]',
    snippet: (_, { unit }) =>
      unit === null ? null : { where: 'on each host', lines: [shell`systemctl enable ${unit}`] },
    source: 'docs/deploy.md, "Hosts"',
  },
  {
    name: 'no SSM agent',
    action: 'Run the SSM agent on every instance',
    needsQuorate: true,
    of: 'hasAgents',
    remedy:
      'run the SSM agent on every instance, and attach the policy AmazonSSMManagedInstanceCore to the instance role',
    source: 'docs/deploy.md, "Hosts"',
  },
  {
    name: 'process not found',
    action: "Let the hosts find the member's process",
    needsQuorate: true,
    of: 'showsProcess',
    remedy:
      "set member.port to the member's port, and member.service to its systemd unit if it has one; install ss (iproute2)",
    source: 'docs/deploy.md, "Hosts"',
  },
  {
    name: 'wrong unit',
    action: 'Correct member.service',
    needsQuorate: true,
    of: 'hasUnit',
    effect: {
      effect: 'Quorate ignores that unit, and cannot keep the member down if another unit restarts it',
      gain: 'Quorate can keep the member down',
      when: 'a member fails or is replaced',
    },
    remedy:
      'name the unit of the member in member.service (systemctl status PID shows it), or remove the field if a container engine or a script runs the member',
    source: 'docs/deploy.md, "Hosts"',
  },
  {
    name: 'no way to refuse a peer',
    action: 'Install a packet filter for fencing',
    needsQuorate: true,
    of: 'canFence',
    remedy: 'install iproute2 and nftables or iptables on every instance',
    source: 'docs/deploy.md, "Hosts"',
  },
  {
    name: 'check that asks the cluster',
    action: 'Use a health check path that every member answers by itself',
    of: 'checkDependsOnCluster',
    right: ({ checkDependsOnCluster }) =>
      checkDependsOnCluster ? { checkDependsOnCluster: false, isCheckLocal: true } : {},
    remedy: (_, { ownPage }) =>
      `use a health check path that depends on one member alone, such as ${ownPage ?? '/hazelcast/rest/cluster (it may be disabled: first confirm that every member returns 200)'} or your own health page`,
    commands: (_, { asking, ownPage }) =>
      ownPage === null
        ? []
        : asking.map(
            (arn) => shell`aws elbv2 modify-target-group --target-group-arn ${arn} --health-check-path ${ownPage}`,
          ),
    source: 'docs/tuning.md, "Recommended settings"',
  },
  {
    name: 'slow check',
    action: 'Speed up the health check',
    of: 'check',
    right: ({ check }) => ({
      check: slownessOf(check) > slownessOf(CHECK) ? quicker(check) : check,
    }),
    remedy: ({ check }) =>
      `set the target group's health check to every ${check.intervalS} s, a timeout of ${check.timeoutS} s, unhealthy after ${check.failures} failures, healthy after ${check.successes} successes`,
    commands: ({ check }, { checked }) => [
      shell`aws elbv2 modify-target-group --target-group-arn ${checked} --health-check-interval-seconds ${check.intervalS} --health-check-timeout-seconds ${check.timeoutS} --unhealthy-threshold-count ${check.failures} --healthy-threshold-count ${check.successes}`,
    ],
    price: { risk: 'a shorter stall takes a target out of the load balancer' },
    source: `${BALANCING}/target-group-health-checks.html`,
  },
  {
    name: 'deregistration delay',
    action: 'Shorten the deregistration delay',
    of: 'deregistrationS',
    right: ({ deregistrationS }) => ({
      deregistrationS: Math.min(deregistrationS, DEREGISTRATION_S),
    }),
    remedy: `set deregistration_delay.timeout_seconds of the target group to ${DEREGISTRATION_S}, or to your longest request if that is longer`,
    commands: ({ deregistrationS }, { draining }) =>
      above(deregistrationS, draining).map((arn) =>
        setAttributes(arn, `Key=deregistration_delay.timeout_seconds,Value=${deregistrationS}`),
      ),
    price: { risk: 'a request that outlasts the delay is cut off' },
    source: `${BALANCING}/edit-target-group-attributes.html`,
  },
  {
    name: 'short deregistration delay',
    action: 'Lengthen the deregistration delay',
    needsQuorate: true,
    of: 'deregistrationS',
    // A short delay is harmless if members shut down gracefully, because they then migrate their data by themselves,
    // however many stop together.
    right: (recovery) => ({
      deregistrationS: Math.max(recovery.deregistrationS, handsDataOver(recovery) ? 0 : DEREGISTRATION_S),
    }),
    effect: {
      effect: 'Quorate has too little time to stop the members one at a time, and sessions are lost',
      gain: 'Quorate has time to stop the members one at a time',
      when: 'Auto Scaling terminates several instances at once',
    },
    remedy: `set deregistration_delay.timeout_seconds of the target group to at least ${DEREGISTRATION_S}, or set hazelcast.shutdownhook.policy to GRACEFUL`,
    commands: ({ deregistrationS }, { draining }) =>
      Object.keys(draining).map((arn) =>
        setAttributes(arn, `Key=deregistration_delay.timeout_seconds,Value=${deregistrationS}`),
      ),
    source: `${BALANCING}/edit-target-group-attributes.html`,
  },
  {
    name: 'fails open early',
    action: 'Route to unhealthy targets only if no target is healthy',
    of: 'minimumHealthy',
    right: () => ({ minimumHealthy: 1 }),
    remedy:
      'set target_group_health.unhealthy_state_routing.minimum_healthy_targets.count to 1, and .percentage to off',
    commands: ({ minimumHealthy }, { opening }) =>
      above(minimumHealthy, opening).map((arn) =>
        setAttributes(arn, `Key=${HEALTHY}.count,Value=1`, `Key=${HEALTHY}.percentage,Value=off`),
      ),
    source: `${BALANCING}/modify-target-group-health-settings.html`,
  },
  {
    name: 'short grace period',
    action: 'Lengthen the health check grace period',
    of: 'graceS',
    right: ({ graceS, bootS }) => ({ graceS: Math.max(graceS, Math.ceil(2 * (bootS ?? 0))) }),
    remedy: ({ graceS }) => `set the group's HealthCheckGracePeriod to ${graceS} s, twice a slow boot`,
    commands: ({ graceS }, names) => [
      scaling('update-auto-scaling-group', names, shell`--health-check-grace-period ${graceS}`),
    ],
    source: `${SCALING}/health-check-grace-period.html`,
  },
  {
    name: 'short startup grace',
    action: 'Lengthen the startup grace',
    needsQuorate: true,
    of: 'startupGraceMs',
    right: ({ startupGraceMs, graceS }) => ({ startupGraceMs: Math.max(startupGraceMs, graceS * 1_000) }),
    effect: {
      effect: 'Quorate replaces an instance that Auto Scaling would still wait for',
      gain: 'Quorate waits as long as Auto Scaling does',
      when: 'a boot takes longer than the startup grace',
    },
    remedy: ({ startupGraceMs }) =>
      `remove policy.startupGrace from the fleets file, or set it to at least ${formatDuration(startupGraceMs)}, and deploy. If no boot takes that long, shorten the group's HealthCheckGracePeriod instead`,
    source: 'docs/rules.md, "Startup grace"',
  },
  {
    name: 'suspended processes',
    action: 'Resume Auto Scaling, once you know why it was suspended',
    of: 'replaces',
    remedy: 'resume them, once you know who suspended them and why',
    commands: (_, names) => [scaling('resume-processes', names, shell`--scaling-processes ${names.suspended}`)],
    source: `${SCALING}/as-suspend-resume-processes.html`,
  },
  {
    name: 'one zone',
    action: 'Spread the group over three zones',
    of: 'zoneMembers',
    right: (recovery) =>
      recovery.zoneMembers === recovery.members && recovery.members > 1 ? inThreeZones(recovery) : {},
    remedy: 'give the group subnets in three zones',
    price: { money: 'traffic between Availability Zones' },
    source: 'https://docs.hazelcast.com/hazelcast/5.7/clusters/partition-group-configuration',
  },
  {
    name: 'warm pool',
    action: 'Keep the instances of the warm pool out of the cluster',
    of: 'pooled',
    right: () => ({ pooled: 0 }),
    remedy:
      'delete the warm pool, whose instances join the cluster and are stopped again. A pool is safe if the member starts only once its instance is in service, but the audit cannot check that',
    price: { risk: 'a scale-out waits for a whole boot' },
    source: `${SCALING}/warm-pool-instance-lifecycle.html`,
  },
];
