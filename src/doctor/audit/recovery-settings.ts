/**
 * The settings, from Hazelcast to the fleets file, that determine how long a fault affects users and how many sessions
 * it costs. Each has the value of the worst member, host or target group. Times are in seconds.
 */
import type { HealthyPercentages } from '../../aws/inventory/refresh-batch.ts';
import type { TargetHealthCheck } from '../../aws/inventory/target-group-settings.ts';
import { DEFAULT_POLICY, type Policy } from '../../core/policy.ts';

export interface RecoverySettings {
  // Size and boot time of the fleet.
  readonly members: number;
  /** The largest number of members in one zone. */
  readonly zoneMembers: number;
  /** The number of zones that have members. */
  readonly zones: number;
  /** The range of the group's size, from its limits and its scheduled actions. */
  readonly smallest: number;
  readonly largest: number;
  /** No scheduled action shrinks the group to a single member. */
  readonly keepsPeers: boolean;
  /** The percentages of an instance refresh that does not specify its own. `null`: the account's defaults. */
  readonly healthyPercentages: HealthyPercentages | null;
  /** How many members a scale-in from the largest size can terminate at once. */
  readonly surplus: number;
  /**
   * Seconds from an instance's launch until its member is healthy, as the 90th percentile of the observed boots. `null`
   * if no boot was observed.
   */
  readonly bootS: number | null;

  // Settings and status of Quorate.
  readonly policy: Pick<
    Policy,
    | 'tickEveryMs'
    | 'suspectTickEveryMs'
    | 'probeDeadlineMs'
    | 'silenceToleranceMs'
    | 'witnessedToleranceMs'
    | 'faultToleranceMs'
    | 'lastLookDeadlineMs'
    | 'captureMs'
    | 'deregisterAfterMs'
    | 'restart'
    | 'prefer'
    | 'needsHostWitness'
    | 'isDeregisterAfterSet'
  >;
  readonly isDeployed: boolean;
  /** Whether the fleet runs with `mode: act`, rather than in shadow mode. */
  readonly acts: boolean;
  readonly isTagged: boolean;
  /** Quorate's functions run, and the fleet is not paused. */
  readonly isWatching: boolean;
  /**
   * Whether Quorate can identify a member whose threads are stuck. That requires the canary, the probers' Hazelcast
   * client, to connect to the members.
   */
  readonly detectsStuck: boolean;
  /**
   * Whether Quorate can ask the other members to confirm that a host is unreachable. Before Hazelcast 4.0 only the load
   * balancer's health check can confirm that.
   */
  readonly hasPeerChecks: boolean;

  // Settings of Hazelcast.
  readonly isReadable: boolean;
  readonly heartbeatS: number;
  /** How often the members compare the heartbeats with their timeout. */
  readonly heartbeatIntervalS: number;
  /** The lowest configured backup count of all maps. Too few zones give fewer backups: see `effectiveBackups`. */
  readonly backups: number;
  /** An entry's copies are in different zones. */
  readonly isZoneAware: boolean;
  /** After a split-brain, the merging side adds the keys that the other side lacks. Its other changes may be discarded. */
  readonly mergesMissingKeys: boolean;
  /** No session map has a size limit for each member, which the others could exceed when one leaves. */
  readonly keepsCapacity: boolean;
  /** A member migrates its data before it stops. */
  readonly stopsGracefully: boolean;
  /**
   * The minimum cluster size below which Hazelcast's split-brain protection rejects operations, or 0 if there is no
   * such protection.
   */
  readonly protectedMembers: number;

  // Settings of the JVM.
  readonly limitsMetaspace: boolean;
  /** An OutOfMemoryError ends the process. */
  readonly exitsOnOutOfMemory: boolean;
  /** Time to write the dump of a full heap before the process ends; 0: there is no dump. */
  readonly heapDumpS: number;

  // Settings of the hosts.
  readonly hasAgents: boolean;
  /** The member's process can be found on its host, and killed. */
  readonly showsProcess: boolean;
  /** `member.service` is the systemd unit that runs the member. */
  readonly hasUnit: boolean;
  /** Whether a host can fence another member, that is, block its network connections. */
  readonly canFence: boolean;
  /** systemd's `TimeoutStopSec`: how long a hung member survives a stop command. */
  readonly stopS: number;
  /** The stop timeout leaves time for a graceful shutdown. */
  readonly hasTimeToStop: boolean;
  /** A unit or a container engine runs the member, so that Quorate can start it again. */
  readonly isRestartable: boolean;
  /** The unit or the container engine starts a member again that has exited with an error. */
  readonly restartsOnExit: boolean;
  /** A boot of the host starts the member. */
  readonly startsAtBoot: boolean;
  /** A local watchdog may end a hung member. Whether and when it would is not read, so no time counts on it. */
  readonly hasWatchdog: boolean;

  // Settings of the load balancer.
  readonly check: TargetHealthCheck;
  /** The health check's result depends on the whole cluster. */
  readonly checkDependsOnCluster: boolean;
  /**
   * The health check is known to depend on one member alone. An application's own page is not: it may read a session,
   * or wait for a thread that a blocked request holds.
   */
  readonly isCheckLocal: boolean;
  /** Quorate drains no member early behind a Network Load Balancer. */
  readonly allowsEarlyDrain: boolean;
  /** How long a target still gets requests after the call that deregisters it. */
  readonly deregistrationLagS: number;
  readonly deregistrationS: number;
  /** The minimum number of healthy targets. Below it, the load balancer also routes to unhealthy targets. */
  readonly minimumHealthy: number;

  // Settings of Auto Scaling.
  /**
   * Whether the group has the health check type `ELB`, so that Auto Scaling replaces instances that fail the load
   * balancer's check.
   */
  readonly usesElbChecks: boolean;
  readonly graceS: number;
  /** The startup grace that Quorate gives a new instance. Only the fleets file can make it shorter than `graceS`. */
  readonly startupGraceMs: number;
  /** No process that replaces instances is suspended. */
  readonly replaces: boolean;
  /** How long a termination hook may hold an instance. */
  readonly hookS: number;
  /**
   * The number of instances in the warm pool. Such instances start their member, which joins the cluster, and are then
   * stopped again.
   */
  readonly pooled: number;
}

/**
 * Good values for settings that could not be read. They cause no findings, so that no finding rests on a guess. No
 * figure rests on them either: see bounds.ts.
 */
export const ASSUMED_SETTINGS: RecoverySettings = {
  members: 3,
  zoneMembers: 1,
  zones: 3,
  smallest: 3,
  largest: 3,
  keepsPeers: true,
  healthyPercentages: null,
  surplus: 0,
  bootS: null,
  policy: DEFAULT_POLICY,
  isDeployed: true,
  acts: true,
  isTagged: true,
  isWatching: true,
  detectsStuck: true,
  hasPeerChecks: true,
  isReadable: true,
  // Hazelcast's default since 3.9.
  heartbeatS: 60,
  // The default of `hazelcast.heartbeat.interval.seconds` since 3.6.
  heartbeatIntervalS: 5,
  backups: 1,
  isZoneAware: true,
  mergesMissingKeys: true,
  keepsCapacity: true,
  stopsGracefully: true,
  protectedMembers: 0,
  limitsMetaspace: true,
  exitsOnOutOfMemory: true,
  heapDumpS: 0,
  hasAgents: true,
  showsProcess: true,
  hasUnit: true,
  canFence: true,
  // systemd's default (systemd-system.conf(5), DefaultTimeoutStopSec).
  stopS: 90,
  hasTimeToStop: true,
  isRestartable: true,
  restartsOnExit: true,
  startsAtBoot: true,
  hasWatchdog: false,
  check: { intervalS: 10, timeoutS: 5, failures: 3, successes: 2 },
  checkDependsOnCluster: false,
  isCheckLocal: true,
  allowsEarlyDrain: true,
  // AWS does not report this lag. The value is that of the lab's production conditions (lab/README.md).
  deregistrationLagS: 5,
  deregistrationS: 30,
  minimumHealthy: 1,
  usesElbChecks: false,
  graceS: 300,
  startupGraceMs: DEFAULT_POLICY.startupGraceMs,
  replaces: true,
  hookS: 0,
  pooled: 0,
};

/** Whether a member that is stopped has migrated its data before its process ends. */
export const handsDataOver = ({ stopsGracefully, hasTimeToStop }: RecoverySettings): boolean =>
  stopsGracefully && hasTimeToStop;
