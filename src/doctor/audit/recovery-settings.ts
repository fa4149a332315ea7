/**
 * The settings, from Hazelcast to the fleets file, that determine how long a fault affects users and how many sessions
 * it costs. Each has the value of the worst member, host or target group. Times are in seconds.
 */
import type { TargetHealthCheck } from '../../aws/inventory/target-group-settings.ts';
import { DEFAULT_POLICY, type Policy } from '../../core/policy.ts';

export interface RecoverySettings {
  // The fleet.
  readonly members: number;
  /** The largest number of members in one zone. */
  readonly zoneMembers: number;
  /** How many members a scale-in may take at once: the desired capacity above the minimum, unless they are protected. */
  readonly surplus: number;
  /** Time from launch until a new member is healthy, for this fleet's slow boots; `null`: no boot was observed. */
  readonly bootS: number | null;

  // Quorate.
  readonly policy: Pick<
    Policy,
    'tickEveryMs' | 'probeDeadlineMs' | 'silenceToleranceMs' | 'faultToleranceMs' | 'lastLookDeadlineMs' | 'captureMs'
  >;
  readonly isDeployed: boolean;
  /** `mode: act`. */
  readonly acts: boolean;
  readonly isTagged: boolean;
  /** Quorate's functions run, and the fleet is not paused. */
  readonly isWatching: boolean;
  /** Stuck members can be identified, because the canary can connect. */
  readonly namesStuck: boolean;
  /**
   * Members report whether they reach a host that the probers cannot reach. Before 4.0 only the load balancer can
   * confirm that.
   */
  readonly asksPeers: boolean;

  // Hazelcast.
  readonly isReadable: boolean;
  readonly heartbeatS: number;
  /** The lowest backup count of all maps. */
  readonly backups: number;
  /** An entry's copies are in different zones. */
  readonly spreadsCopies: boolean;
  /** After a split-brain, writes to the minority partition are merged. */
  readonly mergesWrites: boolean;
  /** A member migrates its data before it stops. */
  readonly stopsGracefully: boolean;
  /** Split-brain protection rejects operations while the cluster has fewer members; 0: there is none. */
  readonly protectedMembers: number;

  // The JVM.
  readonly limitsMetaspace: boolean;
  /** An OutOfMemoryError ends the process. */
  readonly endsOutOfMemory: boolean;
  /** Time to write the dump of a full heap before the process ends; 0: there is no dump. */
  readonly heapDumpS: number;

  // The hosts.
  readonly hasAgents: boolean;
  /** The member's process can be found on its host, and killed. */
  readonly showsProcess: boolean;
  /** `member.service` is the systemd unit that runs the member. */
  readonly hasUnit: boolean;
  /** The host can fence a peer. */
  readonly canRefuse: boolean;
  /** systemd's `TimeoutStopSec`: how long a hung member survives a stop command. */
  readonly stopS: number;

  // The load balancer.
  readonly check: TargetHealthCheck;
  /** The health check's result depends on the whole cluster. */
  readonly asksCluster: boolean;
  readonly deregistrationS: number;
  /** With fewer healthy targets, the load balancer also routes to unhealthy ones. */
  readonly healthyLeast: number;

  // Auto Scaling.
  /** Health check type `ELB`. */
  readonly believesBalancer: boolean;
  readonly graceS: number;
  /** No process that replaces instances is suspended. */
  readonly replaces: boolean;
  /** How long a termination hook may hold an instance. */
  readonly hookS: number;
  /** Instances of a warm pool, which start the member and are stopped again. */
  readonly pooled: number;
}

/**
 * Assumed for settings that were not read. These values cost nothing, so that no finding rests on a guess. The report
 * lists unread settings, and its verdict is then never `fine`.
 */
export const ASSUMED_SETTINGS: RecoverySettings = {
  members: 3,
  zoneMembers: 1,
  surplus: 0,
  bootS: null,
  policy: DEFAULT_POLICY,
  isDeployed: true,
  acts: true,
  isTagged: true,
  isWatching: true,
  namesStuck: true,
  asksPeers: true,
  isReadable: true,
  // Hazelcast's default since 3.9.
  heartbeatS: 60,
  backups: 1,
  spreadsCopies: true,
  mergesWrites: true,
  stopsGracefully: true,
  protectedMembers: 0,
  limitsMetaspace: true,
  endsOutOfMemory: true,
  heapDumpS: 0,
  hasAgents: true,
  showsProcess: true,
  hasUnit: true,
  canRefuse: true,
  // systemd's default (systemd-system.conf(5), DefaultTimeoutStopSec).
  stopS: 90,
  check: { intervalS: 10, timeoutS: 5, failures: 3, successes: 2 },
  asksCluster: false,
  deregistrationS: 30,
  healthyLeast: 1,
  believesBalancer: false,
  graceS: 300,
  replaces: true,
  hookS: 0,
  pooled: 0,
};
