/**
 * The facts that follow from the diagnosis. They are computed once a tick (derived/assess.ts), and never stored.
 * Planners, safety rules and alerts read these, the basic facts (facts.ts) and Quorate's own records.
 */

import type { ClusterDiagnosis, Diagnosis } from './diagnosis.ts';
import type { BasicFacts, GroupFacts } from './facts.ts';
import type { InstanceId } from './observed/identity.ts';
import type { UnservedData } from './observed/probes.ts';
import type { Symptom } from './symptoms.ts';

export interface MemberFacts extends BasicFacts, Pick<Diagnosis, 'instanceId' | 'address' | 'condition' | 'suspicion'> {
  /**
   * The next four fields describe the member's health. Each answers a different question, and they are ordered from the
   * weakest to the strictest.
   */
  /**
   * The member gives Hazelcast-level answers, even if it is stalled or outside the majority partition. The last-copy
   * rule (I13) protects the data of such a member.
   */
  readonly isResponsive: boolean;
  /** The member is in the majority partition and is not suspected of failing in this tick. */
  readonly isHealthy: boolean;
  /** The member is healthy, and does not fail on and off (docs/adr/0011), so its copies of the data count as available. */
  readonly isReliable: boolean;
  /**
   * The time from which the member counts towards quorum: when it will have passed all probers' checks for the fault
   * tolerance. It is `null` if the member cannot count, for example because it is failing or outside the majority
   * partition.
   */
  readonly countsForQuorumAtMs: number | null;
  /** The member is in the majority partition, but has passed its probes for less than `stableAfterMs`. Its backups are not relied on. */
  readonly isUnstable: boolean;

  /** The next fields describe the evidence that the member has failed. */
  /** How many probers see the member fail. */
  readonly failingProbers: number;
  /** The process that was healthy accepts connections and answers nothing within the probe deadline. */
  readonly isSilent: boolean;
  /** The member is silent, and two probers have reached its host during this failure and still get no answer. */
  readonly isSilentForBothProbers: boolean;
  /**
   * The member has recently been probed with a long deadline (a recheck). If it answers most rechecks, it counts as
   * responsive.
   */
  readonly wasRechecked: boolean;
  /** The symptom on which the member has spent its budget of failing time; `null`: none. */
  readonly degradedBy: Symptom | null;
  /** The member has served a canary read in this tick. */
  readonly servesReads: boolean;
  /** Its peers get no answer from the member, its JVM is out of memory, or its instance is down. */
  readonly isCutOff: boolean;
  /** The cluster lists the member, but its instance is gone, or neither a prober nor its peers can reach its host. */
  readonly hasVanished: boolean;
  /** A second source (peers, EC2, the host or the load balancer) also reports the member as unhealthy. */
  readonly isConfirmed: boolean;

  /** The next fields describe the member's place in the cluster. */
  /** The number of the member's slot among the expected members. It is `null` for a member that is new or leaving. */
  readonly slot: number | null;

  /** The majority partition possibly lists the member, and so waits for it. */
  readonly isListed: boolean;
  /** Some process on this instance has been in the cluster, or may have been. */
  readonly hasJoined: boolean;
  /** The instance has failed without becoming an expected member, so the cluster loses nothing with it. */
  readonly isFailedLaunch: boolean;
  /** The member is dead or its instance gone, and no other partition lists it. */
  readonly isGone: boolean;
  /** Auto Scaling or an operator is removing the instance. */
  readonly isLeaving: boolean;
  /** The member has served, and somebody other than Quorate or Auto Scaling has deregistered its target. */
  readonly isDeregisteredByOthers: boolean;
  /** The earliest time at which AWS may end the running instance; `null`: it is neither terminating it, nor has announced that. */
  readonly departsAtMs: number | null;
  /** The member passes its probes, but its links to all other healthy members are cut. */
  readonly reachesNoPeer: boolean;
  /** The cluster consists of this member and one healthy other. */
  readonly isOneOfTwo: boolean;
  /**
   * The cluster is split, every network partition is waiting for this member, and the other members together would have
   * quorum.
   */
  readonly holdsUpSplit: boolean;
  /** One of two members has run alone and without traffic since it started, and the other has all the data. */
  readonly isEmptyIsland: boolean;
  /** The process that was a member still runs, answers nothing, and is no longer listed. */
  readonly hangsOutsideCluster: boolean;
  /**
   * The member was seen hanging and has been dropped from the cluster, and its host reports that the same process still
   * runs. This holds even if the process no longer accepts connections because its TCP backlog is full (docs/adr/0001).
   */
  readonly runsOutsideCluster: boolean;
  /**
   * For a member that hangs outside the cluster: the responding members that have dropped it (docs/adr/0019). The list
   * is empty unless they form a quorum.
   */
  readonly droppedBy: readonly InstanceId[];

  /** The remaining fields describe the member's process and its data. */
  /** Nothing shows that the process has ended or is out of memory: not its port, its host or EC2. */
  readonly mayBeRunning: boolean;
  /**
   * Why a process that is gone may come back. `stopped`: an operator has stopped it. `restarting`: it may be
   * restarting, and is within its grace period. `deregistered`: somebody else has taken it out of service. The value is `null` if the process is not gone, or is not expected
   * back.
   */
  readonly absence: 'stopped' | 'restarting' | 'deregistered' | null;
  /** When the startup grace of the current failure ends. */
  readonly graceEndMs: number;
  /** The host reports that the service is stopping. */
  readonly isStopping: boolean;
  readonly backups: BackupCover;
}

/**
 * Whether a member's data has a backup, judged by the last time that backups were in sync.
 * - `empty`: the process never joined the cluster.
 * - `neverSynced`: backups were never confirmed in sync.
 * - `unsynced`: backups were not confirmed in sync while this process was a member.
 * - `apart`: the member belongs to a cluster of two, and ran separately from the other member.
 * - `synced`: its data had a backup, which still exists unless another member has been lost since.
 */
export type BackupCover = 'empty' | 'neverSynced' | 'unsynced' | 'apart' | 'synced';

/** A member that was in the cluster when backups were last in sync. */
export interface SyncedMember {
  /** The instance id, or the address of a member outside the group. */
  readonly name: string;
  /** The same process still runs. */
  readonly isSameProcess: boolean;
  /**
   * The same process still runs and is healthy. A member outside the Auto Scaling group is not probed, so it counts as
   * intact while all healthy members list it.
   */
  readonly isIntact: boolean;
  /** The member's partition group. Absent: the counted copies do not cover the loss of this member. */
  readonly group?: string;
}

export interface ClusterFacts extends Pick<ClusterDiagnosis, 'condition' | 'because'> {
  /** The majority partition, which may be short of quorum. */
  readonly majority: readonly InstanceId[];
  /** The holder of each member slot; `null`: the slot is vacant. */
  readonly expected: readonly (InstanceId | null)[];
  /** The group's desired capacity; 0 while it cannot be read. */
  readonly desired: number;
  /** The majority partition serves: it has quorum, or the fleet is too small (under 3) to have one. */
  readonly canServe: boolean;
  /** Quorum is lost, but the remaining members serve, and replacing the missing ones restores it. */
  readonly isRepairable: boolean;
  /** Quorum is lost only because members are stalled. They and the healthy ones list each other, and are enough for one. */
  readonly isStalled: boolean;
  /**
   * The members that were in the cluster when backups were last in sync. The list is empty if backups were never known
   * to be in sync.
   */
  readonly synced: readonly SyncedMember[];
  /** A member has left every healthy member's latest list, but the next round has yet to confirm that. */
  readonly hasUnconfirmedLoss: boolean;
  /** The data that the cluster cannot serve, although no member's probes show a cause. */
  readonly unserved: UnservedData | undefined;
  /**
   * The members that left the cluster one at a time while backups were in sync, so that none of their data was lost.
   */
  readonly covered: readonly InstanceId[];
}

export interface Facts extends GroupFacts {
  readonly members: ReadonlyMap<InstanceId, MemberFacts>;
  readonly cluster: ClusterFacts;
}
