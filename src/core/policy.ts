/**
 * The tunable values that decisions depend on. Each default states its reason, and config/policy-problems.ts checks the
 * values against each other.
 */

export interface Policy {
  /** `shadow`: decide and report, but take no action. New fleets start in shadow mode (I5). */
  readonly mode: 'shadow' | 'act';
  /**
   * The priority when backups are not back in sync in time after a loss (I4). `data`: the next kill waits indefinitely.
   * `mitigation`: it proceeds after `safetyDeadlineMs`, because requests are failing.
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
  /** How long some partitions of a member may stall while others answer. One long call looks the same, and ends by itself. */
  readonly partialStallToleranceMs: number;
  /** The time from launch until a member that was never healthy counts as failed. */
  readonly startupGraceMs: number;
  /** How long the cluster must list a new member before it fills a member slot. */
  readonly stableAfterMs: number;
  /** A tick that starts more than this long after its scheduled time takes no action (I2). */
  readonly lateAfterMs: number;
  /** After a gap between ticks longer than this, all timers restart (I2). */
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
  /** How long the next kill waits for backups to be in sync again (I4). */
  readonly safetyDeadlineMs: number;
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
  /** Replaces `replaceDeadlineMs` while the member is not proven to have left the cluster, and may still harm it. */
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
  /** Failover: how long session replication may take for its first full pass. */
  readonly copyDeadlineMs: number;
  /** Failover: how long session replication may take to catch up. */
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
  /** The maximum number of kills per member slot within `seatBudgetWindowMs` (I9). */
  readonly seatKillsMax: number;
  readonly seatBudgetWindowMs: number;
  /** The maximum number of incidents with kills per fleet within `fleetBudgetWindowMs` (I9). */
  readonly fleetKillsMax: number;
  readonly fleetBudgetWindowMs: number;
  /** For this long after a kill, no member is evicted that only Quorate's probers find unhealthy (I9). */
  readonly cooldownMs: number;
  /*
   * The lighter remedies. Each is off when absent, as in the recordings of earlier versions.
   */
  /** A sole suspect is deregistered once it has failed for both probers for this long (remediation/early-drain.ts). */
  readonly deregisterAfterMs?: number;
  /** A killed or crashed member is started again on its host before its instance is replaced (restart/). */
  readonly restart?: true;
  /** The tolerance for silence that the member's host or its peers witness (remediation/witnessed-kill.ts). */
  readonly witnessedToleranceMs?: number;
}

type Profile = 'careful' | 'balanced' | 'eager';

/** Tolerances by profile. */
export const PROFILES: Readonly<
  Record<Profile, Pick<Policy, 'silenceToleranceMs' | 'faultToleranceMs' | 'partialStallToleranceMs'>>
> = {
  careful: {
    silenceToleranceMs: 30_000,
    faultToleranceMs: 15_000,
    partialStallToleranceMs: 60_000,
  },
  balanced: {
    silenceToleranceMs: 10_000,
    faultToleranceMs: 5_000,
    partialStallToleranceMs: 30_000,
  },
  eager: { silenceToleranceMs: 4_000, faultToleranceMs: 3_000, partialStallToleranceMs: 15_000 },
};

/** A full collection of a small heap ends sooner, and registering a target again costs it a health check. */
export const DEREGISTER_AFTER_MS = 3_000;

/** What the profile `fast` changes in `balanced`. */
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
  // Below the default silence tolerance, so that unobserved time cannot use it up. A slow tick takes 5 s.
  blindGapMs: 8_000,
  // Twice what SSM needs: about 1.5 s to dispatch and 1.5 s to report.
  killDeadlineMs: 6_000,
  // A working kill shows by then: 1.5 s to dispatch, 0.5 s of diagnostics, 0.4 s until peers drop it (measured).
  fenceAfterMs: 4_000,
  // Twice what SSM needs to dispatch and to report.
  fenceDeadlineMs: 6_000,
  // The maximum that a host accepts, because EC2 may reassign the address to another instance.
  fenceMs: 600_000,
  // A few hundred MB re-replicate in seconds, but with a second unhealthy member backups never get in sync.
  safetyDeadlineMs: 30_000,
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
  // This adds to the tolerances. Instances recover from a zone-wide pause within seconds.
  confirmMs: 10_000,
  // A database failover takes one or two minutes, and the stall ends with it. A deadlock never ends.
  stallFailoverMs: 300_000,
  // An instance runs 10-60 s after the request. A capacity shortage does not end within minutes.
  launchDeadlineMs: 300_000,
  // A million entries take about a minute (goal: 15,000 in a second).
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
