/**
 * The tunable values that decisions depend on. Each default states its reason, and config/policy-problems.ts checks the
 * values against each other.
 */

export interface Policy {
  /**
   * In `shadow` mode Quorate decides and reports, but takes no action, under the operator-control rule (I5). New fleets
   * start in shadow mode.
   */
  readonly mode: 'shadow' | 'act';
  /**
   * What the backup-sync rule (I4) does when backups are slow to get back in sync after a member was lost. With `data`,
   * the next kill waits indefinitely. With `mitigation`, it proceeds after `safetyDeadlineMs`, because requests are
   * failing.
   */
  readonly prefer: 'data' | 'mitigation';
  /** On quorum loss, `tell` notifies and waits for an operator's command; `act` starts the failover automatically. */
  readonly failover: 'tell' | 'act';
  /** The fleets file names a standby group. */
  readonly standby: boolean;
  /**
   * How the new group is verified before it gets traffic. `balancer`: by requests with Quorate's header through the
   * load balancer. `nodes`: by a request to each member, for load balancers without header rules.
   */
  readonly verifyBy: 'balancer' | 'nodes';
  /** The fleets file names maps for session replication. */
  readonly sessions: boolean;
  /** The interval between session snapshots, and the maximum age of one that is restored; `null`: no snapshots. */
  readonly vault: { readonly everyMs: number; readonly maxAgeMs: number } | null;
  /** The normal interval between ticks. */
  readonly tickEveryMs: number;
  /** The interval between ticks while a member is suspect or an action is in progress. */
  readonly suspectTickEveryMs: number;
  /**
   * The timeout of one probe. Healthy members answer in 1-4 ms. A JVM that is running out of Metaspace takes 0.1-0.95 s
   * for some seconds before it stops responding (measured), and fails requests meanwhile; a timeout of 1 s would find
   * it healthy. A short timeout is safe, because only failures that outlast the tolerance lead to an action.
   */
  readonly probeDeadlineMs: number;
  /** The timeout of the final check. A member that has recovered answers at once. */
  readonly lastLookDeadlineMs: number;
  /** How long a member may be unresponsive. The cause may be a long GC pause. */
  readonly silenceToleranceMs: number;
  /** How long a member may return bad responses. */
  readonly faultToleranceMs: number;
  /**
   * How long some of a member's data partitions may stall while others answer. A single long-running call looks the
   * same and ends by itself, so this tolerance is longer than the others.
   */
  readonly partialStallToleranceMs: number;
  /** The failing time after which a member is degraded (diagnosis/failure-budget.ts). */
  readonly failureBudgetMs: number;
  /** A degraded member is only reported. */
  readonly leavesDegraded?: true;
  /** How long a member may take to start. facts/grace.ts says when it begins, and adapts it for new instances. */
  readonly startupGraceMs: number;
  /**
   * The fleets file sets `startupGrace`, so that value applies even if the Auto Scaling group's health check grace
   * period is longer. Otherwise a new instance gets at least the group's grace period.
   */
  readonly isStartupGraceSet?: true;
  /** How long the cluster must list a new member before it fills a member slot. */
  readonly stableAfterMs: number;
  /**
   * A tick that starts more than this long after its scheduled time takes no action, under the insufficient-evidence
   * rule (I2).
   */
  readonly lateAfterMs: number;
  /**
   * After a gap between ticks longer than this, all failure timers restart, under the insufficient-evidence rule (I2).
   */
  readonly blindGapMs: number;
  /** Kill step: the time from SendCommand until the next eviction step. */
  readonly killDeadlineMs: number;
  /** Kill step: how long the host may collect diagnostics first. At most 1 s, because it delays mitigation. */
  readonly captureMs: number;
  /** Fence step: the time from the kill's SendCommand until the peers are asked to fence the victim. */
  readonly fenceAfterMs: number;
  /** Fence step: the time from asking the peers until an incomplete fence is rolled back. */
  readonly fenceDeadlineMs: number;
  /** Fence step: the peers remove the firewall rule after this long. It is renewed while the victim may be running. */
  readonly fenceMs: number;
  /**
   * The longest time that the next kill waits, after a member was lost, for backups to be in sync again (backup-sync
   * rule, I4).
   */
  readonly safetyDeadlineMs: number;
  /** How long an unresponsive member that may hold the last copy of some data must fail without a break before it is evicted (I13). */
  readonly lastCopyWaitMs: number;
  /** Graceful replacement: how long the spare may take to become a healthy cluster member. */
  readonly spareDeadlineMs: number;
  /** Graceful replacement: the longest time that the old member gets to finish its open requests. */
  readonly drainMs: number;
  /** Graceful replacement: how long the member may take to shut down. */
  readonly stopDeadlineMs: number;
  /** Graceful replacement: the backoff after an attempt that could not get a spare. */
  readonly retireBackoffMs: number;
  /** Replace step: the time from the Auto Scaling termination until a forced EC2 termination. */
  readonly replaceDeadlineMs: number;
  /**
   * Used instead of `replaceDeadlineMs` while the member is not proven to have left the cluster, and so may still harm
   * it.
   */
  readonly replaceUnprovenDeadlineMs: number;
  /** Terminate step: the time until the EC2 termination is retried. */
  readonly terminateDeadlineMs: number;
  /** How long an eviction waits for the members to drop a victim whose instance is gone. */
  readonly ghostPatienceMs: number;
  /** How long quorum loss must be certain before a failover begins. */
  readonly confirmMs: number;
  /** How long a stalled cluster may be without quorum until it fails over to the standby. */
  readonly stallFailoverMs: number;
  /** Failover: the time from requesting instances until all of them must be running. */
  readonly launchDeadlineMs: number;
  /** Failover: how long the first full copy may stall; after a loss of quorum, how long it or a restore may take. */
  readonly copyDeadlineMs: number;
  /** Failover: how long catching up or a restore may stall; after a loss of quorum, how long catching up may take. */
  readonly levelDeadlineMs: number;
  /** Failover: the maximum replication lag at which traffic is switched. */
  readonly lagMaxMs: number;
  /** Failover: how long the new group may take to pass verification. */
  readonly verifyDeadlineMs: number;
  /** Failover: how long the load balancer may take to show the new routing. */
  readonly switchDeadlineMs: number;
  /** Failover: how long the old group may take to shut down. */
  readonly goDeadlineMs: number;
  /** Failover: a session replication job that has not reported for this long is considered dead. */
  readonly courierSilenceMs: number;
  /** The backoff after a failed failover. */
  readonly failoverBackoffMs: number;
  /** The rate limit (I9) per member slot: the maximum number of kills within `seatBudgetWindowMs`. */
  readonly seatKillsMax: number;
  readonly seatBudgetWindowMs: number;
  /** The rate limit (I9) per fleet: the maximum number of incidents with kills within `fleetBudgetWindowMs`. */
  readonly fleetKillsMax: number;
  readonly fleetBudgetWindowMs: number;
  /**
   * For this long after a kill, the rate limit (I9) blocks the eviction of any member that only Quorate's own probers
   * find unhealthy.
   */
  readonly cooldownMs: number;
  /**
   * The remaining fields enable optional remedies that act sooner or cost less than replacing an instance. Each is off
   * when its field is absent, as it is in recordings made by earlier versions.
   */
  /** A sole suspect is deregistered once it has failed for both probers for this long (remediation/early-drain.ts). */
  readonly deregisterAfterMs?: number;
  /** A killed or crashed member is started again on its host before its instance is replaced (restart/). */
  readonly restart?: true;
  /**
   * A shorter silence tolerance, which applies when the member's host or its peers confirm the silence
   * (remediation/witnessed-kill.ts).
   */
  readonly witnessedToleranceMs?: number;
  /** Members that hang together are killed and restarted if the others hold all data (remediation/majority-restart.ts). */
  readonly restartMajority?: true;
}

type Profile = 'careful' | 'balanced' | 'eager';

/** Tolerances by profile. */
export const PROFILES: Readonly<
  Record<
    Profile,
    Pick<Policy, 'silenceToleranceMs' | 'faultToleranceMs' | 'partialStallToleranceMs' | 'failureBudgetMs'>
  >
> = {
  careful: {
    silenceToleranceMs: 30_000,
    faultToleranceMs: 15_000,
    partialStallToleranceMs: 60_000,
    failureBudgetMs: 45_000,
  },
  balanced: {
    silenceToleranceMs: 10_000,
    faultToleranceMs: 5_000,
    partialStallToleranceMs: 30_000,
    // Three or four long collections in a row. A member that pauses for 6 s of every 15 spends it within a minute.
    failureBudgetMs: 15_000,
  },
  eager: {
    silenceToleranceMs: 4_000,
    faultToleranceMs: 3_000,
    partialStallToleranceMs: 15_000,
    failureBudgetMs: 15_000,
  },
};

/**
 * The standard value of `deregisterAfterMs`. It is long enough for a full collection of a small heap to end first. A
 * needless deregistration has a cost, because the target must pass a health check when it is registered again.
 */
export const DEREGISTER_AFTER_MS = 3_000;

/** The profile `fast` is the profile `balanced` with these overrides. */
export const FAST = {
  tickEveryMs: 1_000,
  deregisterAfterMs: 0,
  restart: true,
  witnessedToleranceMs: 3_000,
} as const satisfies Partial<Policy>;

export const DEFAULT_POLICY: Policy = {
  mode: 'shadow',
  prefer: 'mitigation',
  failover: 'tell',
  standby: false,
  verifyBy: 'balancer',
  sessions: false,
  vault: null,
  tickEveryMs: 2_500,
  suspectTickEveryMs: 1_000,
  probeDeadlineMs: 500,
  lastLookDeadlineMs: 500,
  ...PROFILES.balanced,
  startupGraceMs: 300_000,
  stableAfterMs: 10_000,
  lateAfterMs: 2_000,
  // This is below the default silence tolerance, so that unobserved time cannot use that tolerance up, and above the 5
  // s that a slow tick takes.
  blindGapMs: 8_000,
  // Twice what SSM needs: about 1.5 s to dispatch and 1.5 s to report.
  killDeadlineMs: 6_000,
  // A successful kill is visible within this time: 1.5 s for SSM to dispatch it, 0.5 s of diagnostics, and 0.4 s until
  // the peers drop the member (measured).
  fenceAfterMs: 4_000,
  // Twice what SSM needs to dispatch and to report.
  fenceDeadlineMs: 6_000,
  // This is the longest fence that a host accepts. Hosts limit it because EC2 may reassign the blocked address to
  // another instance.
  fenceMs: 600_000,
  // A few hundred MB re-replicate in seconds. Waiting much longer would not help, because with a second unhealthy
  // member backups never get in sync.
  safetyDeadlineMs: 30_000,
  // Hazelcast's default heartbeat timeout, for which the cluster would wait without Quorate.
  lastCopyWaitMs: 60_000,
  spareDeadlineMs: 600_000,
  drainMs: 15_000,
  // A graceful shutdown moves the member's partitions away first.
  stopDeadlineMs: 120_000,
  retireBackoffMs: 600_000,
  // A socket list and a thread dump take 0.2-0.3 s on a responsive JVM. An unresponsive one never returns a dump.
  captureMs: 500,
  // Once the member is harmless, Quorate waits for the deregistration delay (300 s by default) and lifecycle hooks.
  replaceDeadlineMs: 600_000,
  replaceUnprovenDeadlineMs: 10_000,
  terminateDeadlineMs: 60_000,
  // Twice Hazelcast's default heartbeat timeout up to 3.8 (300 s).
  ghostPatienceMs: 600_000,
  // This wait comes on top of the members' tolerances. It covers a brief freeze of a whole Availability Zone, from
  // which instances recover within seconds.
  confirmMs: 10_000,
  // This outlasts a stall caused by a database failover, which takes one or two minutes. A longer stall may be a
  // deadlock, which never ends.
  stallFailoverMs: 300_000,
  // An instance is normally running 10-60 s after the request. A longer deadline would not help, because a capacity
  // shortage does not end within minutes.
  launchDeadlineMs: 300_000,
  // Covers the most entries that can be copied, at 2 KB each (docs/deploy.md, "Size limits").
  copyDeadlineMs: 900_000,
  levelDeadlineMs: 120_000,
  lagMaxMs: 1_000,
  // Covers a new listener rule and two health checks at the load balancer's slowest usual interval (30 s).
  verifyDeadlineMs: 120_000,
  switchDeadlineMs: 30_000,
  goDeadlineMs: 900_000,
  // The job reports once a second, and a cold start in a VPC takes seconds.
  courierSilenceMs: 20_000,
  failoverBackoffMs: 600_000,
  seatKillsMax: 1,
  seatBudgetWindowMs: 600_000,
  fleetKillsMax: 3,
  fleetBudgetWindowMs: 3_600_000,
  cooldownMs: 30_000,
};
