/** The settings of a simulated fleet: its size, its times and its policy. */
import type { ProfileName } from '../../../src/config/profiles.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { T0 } from '../../support/core/observations.ts';
import type { ReplicationOptions } from './sessions.ts';

/** Hazelcast's default heartbeat timeout up to version 3.8, which was also in effect in the original incident. */
export const HEARTBEAT_MS = 300_000;

/** A target group's health check settings. */
export interface HealthCheck {
  readonly intervalMs: number;
  readonly healthyCount: number;
  readonly unhealthyCount: number;
  /** Default 2 s. */
  readonly timeoutMs?: number;
}

/** The defaults of an Application Load Balancer's target group. */
export const DEFAULT_CHECK: HealthCheck = { intervalMs: 30_000, healthyCount: 5, unhealthyCount: 2, timeoutMs: 5_000 };
/** The fastest settings that AWS allows. */
export const FASTEST_CHECK: HealthCheck = { intervalMs: 5_000, healthyCount: 2, unhealthyCount: 2 };

/** The settings of one Auto Scaling group and its members. */
export interface Size {
  readonly nodes: number;
  readonly bootMs: number;
  /** The time from a member's last heartbeat until its peers drop it. Real members take 55 to 65 s for a timeout of 60. */
  readonly heartbeatMs: number;
  /** The time from the end of a pause or a split until the sides have merged; default 12 s. Real members take up to 180 s. */
  readonly mergeMs?: number;
  /** How long the migration of all partitions takes after a change of the member list. */
  readonly resyncMs: number;
  /** The synchronous backups of each partition; default 1. */
  readonly backupCount?: 0 | 1 | 2;
  /** The backup count was raised by one, member by member, so every fifth partition lacks its last copy until it migrates. */
  readonly hasRaisedBackups?: boolean;
  /** The shutdown hook is `GRACEFUL`, so a working member that is stopped hands its copies over first. */
  readonly stopsGracefully?: boolean;
  /**
   * Hazelcast's `partition-group` keeps the copies of a partition in different zones, and Auto Scaling launches each
   * instance in the zone that has the fewest.
   */
  readonly placesByZone?: boolean;
  /** The number of zones in which the group launches instances; default 3. */
  readonly zones?: 1 | 2;
  /** The unit has `Restart=always`. */
  readonly restartsAlways?: boolean;
  /** User data has started the unit without enabling it, so it stays down after a reboot. */
  readonly isUnitDisabled?: boolean;
  /** The unit stays active without its JVM, so the host cannot say why the member is down. */
  readonly isUnitOneshot?: boolean;
  /** The range of times in which SSM delivers a command, drawn for each command and host; default exactly 2 s. */
  readonly ssmMs?: readonly [min: number, max: number];
  /** The time from the end of a command until SSM reports its result; default 1.5 s. */
  readonly ssmReportMs?: number;
  /** The member's owner counts its automatic restarts, as systemd does since version 235; default `true`. */
  readonly countsRestarts?: boolean;
  /** How long a killed JVM keeps its sockets open, which grows with its heap; default 0. */
  readonly dyingMs?: number;
  /** The time from a member's join until its application opens its port; default 0. */
  readonly applicationLagMs?: number;
  /** Without this, a target is unhealthy 5 s after its fault, and healthy as soon as it recovers. */
  readonly healthCheck?: HealthCheck;
  /** Cross-zone load balancing is off, so a request that enters a zone without a target fails. */
  readonly isZonal?: boolean;
  /** All instances are protected from scale-in, so lowering the desired capacity terminates none of them. */
  readonly isProtected?: boolean;
  /** A termination lifecycle hook is never completed, so even terminated instances stay listed in the group. */
  readonly hasEndlessHook?: boolean;
  /** The time from Auto Scaling's decision to terminate an instance until EC2 terminates it; default 8 s. */
  readonly drainMs?: number;
  /**
   * How long the load balancer takes to apply a deregistration, and to check a target that is registered again; default
   * 0.
   */
  readonly balancerLagMs?: number;
  /** Quorate cannot read target health, as without a target group. */
  readonly lacksTargetHealth?: boolean;
  /** The group's health check type is ELB. */
  readonly hasElbChecks?: boolean;
  /** The group's health check grace period; default 5 min. */
  readonly graceMs?: number;
  /**
   * Adds a cluster member that runs outside the Auto Scaling group. With `data`, only that member holds data, and the
   * group's members are lite members.
   */
  readonly outsider?: 'peer' | 'data';
}

export interface Fleet extends Size {
  readonly seed: number;
  /** When the controller first probes the fleet, which has been healthy for an hour. */
  readonly startAtMs: number;
  /** The hosts have no firewall tool. */
  readonly cannotQuarantine?: boolean;
  /** Neither a unit nor a container engine runs the members. */
  readonly cannotStart?: true;
  /** The members report whether their backups are in sync. Hazelcast 2.x does not. */
  readonly reportsBackups: boolean;
  /** The members' REST API is off, so the probers read them over the client protocol. */
  readonly isRestOff?: boolean;
  /** What follows a lost quorum: nothing, a page, a rebuild in place, or a failover to a standby. */
  readonly failover: 'never' | 'tell' | 'rebuild' | 'standby';
  /** The controller ticks once a minute. */
  readonly ticksRarely: boolean;
  /** The hosts have not told Quorate the backup count. By default it was read just before the controller started. */
  readonly hidesBackupCount?: boolean;
  /** What the hosts print for the backup configuration, in place of the true one. */
  readonly configAnswer?: string;
  /** The members' metrics are off, so their entries cannot be counted. */
  readonly hidesEntryCounts?: boolean;
  /** The members report their metrics, but no map appears in them. */
  readonly reportsNoMaps?: boolean;
  /** Default `balanced`. */
  readonly profile?: ProfileName;
  readonly policy?: Partial<Policy>;
  /** The settings in which the standby group differs from the active group. */
  readonly standby?: Partial<Size> & {
    /** A mistake in discovery makes the standby's members join the active group's cluster. */
    readonly joinsActive?: boolean;
  };
  readonly replication?: ReplicationOptions;
  /** A switch detaches one group and then attaches the other, so requests fail in between. Needs `verifyBy: 'nodes'`. */
  readonly switchesInTwo?: boolean;
  /** Quorate reads the load balancer's request and error counts from CloudWatch. */
  readonly readsMetrics?: boolean;
}

/** The default fleet for scripted stories, as opposed to randomly generated ones. */
export const HEALTHY_FLEET: Fleet = {
  nodes: 3,
  bootMs: 5_000,
  heartbeatMs: HEARTBEAT_MS,
  resyncMs: 2_000,
  seed: 0,
  startAtMs: T0,
  reportsBackups: true,
  failover: 'never',
  ticksRarely: false,
};

/** The assumptions of the lab's `--production` (lab/differences.md), and AWS's default deregistration delay. */
export const PRODUCTION = {
  bootMs: 105_000,
  drainMs: 300_000,
  balancerLagMs: 5_000,
} as const satisfies Partial<Fleet>;

/** Production with uneven SSM, a 4 GB heap, a slow application and the load balancer's default thresholds. */
export const UNTIDY = {
  ...PRODUCTION,
  ssmMs: [500, 8_000],
  dyingMs: 1_200,
  applicationLagMs: 20_000,
  healthCheck: DEFAULT_CHECK,
} as const satisfies Partial<Fleet>;

/** The set-up of docs/tuning.md, under the conditions of the lab's `--production`. */
export const SET_UP = {
  ...PRODUCTION,
  drainMs: 60_000,
  heartbeatMs: 60_000,
  ssmMs: [1_500, 1_500],
  backupCount: 2,
  restartsAlways: true,
  healthCheck: FASTEST_CHECK,
  profile: 'fast',
} as const satisfies Partial<Fleet>;

/** For tests of how several silent members are evicted, which would otherwise begin a minute later. */
export const NO_LAST_COPY_WAIT = { policy: { lastCopyWaitMs: 0 } } as const satisfies Partial<Fleet>;
