/**
 * The settings that decide how long a fault hurts and how many sessions it costs, from Hazelcast to the fleets file, each as the worst
 * member, host or target group has it. Times are in seconds.
 */
import { DEFAULT_POLICY, type Policy } from '../../core/policy.ts';

export interface RecoverySettings {
  // The fleet.
  readonly members: number;
  /** The most members that stand in one zone. */
  readonly zoneMembers: number;
  /** How many members a scale-in may take at once: the desired capacity above the minimum, unless they are protected. */
  readonly surplus: number;
  /** From launch until a newcomer works, as the slow ones of this fleet do; `null`: none was seen. */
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
  /** Its functions run, and no pause is in force. */
  readonly isWatching: boolean;
  /** Stuck members are named: the canary gets its connections. */
  readonly namesStuck: boolean;
  /** Members tell whether they reach a host that our probers do not reach; before 4.0 only the load balancer does. */
  readonly asksPeers: boolean;

  // Hazelcast.
  readonly isReadable: boolean;
  readonly heartbeatS: number;
  /** Copies of an entry beside the first one: the least of all maps. */
  readonly backups: number;
  /** An entry's copies stand in different zones. */
  readonly spreadsCopies: boolean;
  /** After a split, what was written on the smaller side is merged. */
  readonly mergesWrites: boolean;
  /** A member that is stopped moves its data away first. */
  readonly stopsGracefully: boolean;
  /** Split-brain protection rejects operations while the cluster has fewer members; 0: there is none. */
  readonly protectedMembers: number;

  // The JVM.
  readonly limitsMetaspace: boolean;
  /** An OutOfMemoryError ends the process. */
  readonly endsOutOfMemory: boolean;
  /** How long the dump of a full heap takes before that; 0: there is none. */
  readonly heapDumpS: number;

  // The hosts.
  readonly hasAgents: boolean;
  /** The member's process can be found on its host, and killed. */
  readonly showsProcess: boolean;
  /** `member.service` is the systemd unit that runs the member. */
  readonly hasUnit: boolean;
  /** The host has a way to refuse a peer. */
  readonly canRefuse: boolean;
  /** systemd's `TimeoutStopSec`: how long a member that hangs outlives the order to stop. */
  readonly stopS: number;

  // The load balancer.
  readonly check: Check;
  /** The check's answer depends on the whole cluster. */
  readonly asksCluster: boolean;
  readonly deregistrationS: number;
  /** Below this many healthy targets it sends users to the unhealthy ones, too. */
  readonly healthyLeast: number;

  // Auto Scaling.
  /** Health check type `ELB`. */
  readonly believesBalancer: boolean;
  readonly graceS: number;
  /** Nothing that replaces instances is suspended. */
  readonly replaces: boolean;
  /** How long a termination hook may hold an instance. */
  readonly hookS: number;
  /** Instances of a warm pool, which start the member and are stopped again. */
  readonly pooled: number;
}

/** Health checks of a target group. */
export interface Check {
  readonly intervalS: number;
  readonly timeoutS: number;
  /** Failures in a row until a target is unhealthy. */
  readonly failures: number;
  /** Good answers in a row until an unhealthy one gets users: one that starts is unhealthy by then. */
  readonly successes: number;
}

/** What is not read costs nothing, so that no finding rests on a guess. The report lists it, and its verdict is then never `fine`. */
export const WELL_SET: RecoverySettings = {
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
