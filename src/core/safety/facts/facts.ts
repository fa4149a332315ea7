/**
 * What is true of each member and of the cluster in this tick. The facts are computed once (compute.ts) and never stored. The safety
 * rules read these and Quorate's own records, and nothing else about the members.
 */

import type { ClusterDiagnosis, Diagnosis } from '../../model/diagnosis.ts';
import type { InstanceId } from '../../model/observed/identity.ts';

export interface MemberFacts extends Pick<Diagnosis, 'instanceId' | 'address' | 'condition' | 'suspicion'> {
  /*
   * Health. The four notions ask different questions, from the weakest to the strictest.
   */
  /** The member gives Hazelcast-level answers, even if it is stalled or an island. Its data is protected. */
  readonly isResponsive: boolean;
  /** The member is in the majority partition and not suspected, in this tick. Its copies of the data exist. */
  readonly isHealthy: boolean;
  /** From when the member counts towards quorum: it is in the majority partition and has passed for every prober for a tolerance. */
  readonly countsForQuorumAtMs: number | null;
  /** The member is in the majority partition, but has passed its probes for less than `stableAfterMs`. Its backups are not relied on. */
  readonly isUnstable: boolean;

  /*
   * Evidence.
   */
  /** How many probers see the member fail. */
  readonly failingProbers: number;
  /** The process that was healthy accepts connections and answers nothing within the probe deadline. */
  readonly isSilent: boolean;
  /** The member has recently been asked with a long deadline. If it answers most such questions, it is responsive. */
  readonly wasRechecked: boolean;
  /** The member passes its probes, but alone takes seconds for every read, for every prober and for a whole tolerance. */
  readonly isTooSlow: boolean;
  /** The member has served a canary read in this tick. */
  readonly servesReads: boolean;
  /** Its peers get no answer from the member, its JVM is out of memory, or its instance is down. */
  readonly isCutOff: boolean;
  /** A second source (peers, EC2, the host or the load balancer) also reports the member as unhealthy. */
  readonly isConfirmed: boolean;

  /*
   * Membership.
   */
  /** The number of its member slot; `null`: the member is new or leaving, and no expected member. */
  readonly slot: number | null;
  /** The majority partition lists the member, and so waits for it. */
  readonly isListed: boolean;
  /** Some process on this instance has been in the cluster, or may have been. */
  readonly hasJoined: boolean;
  /** The instance has failed without becoming an expected member, so the cluster loses nothing with it. */
  readonly isFailedLaunch: boolean;
  /** The member is dead or its instance gone, and no other partition lists it. */
  readonly isGone: boolean;
  /** Auto Scaling or an operator is removing the instance. */
  readonly isLeaving: boolean;
  /** The cluster consists of this member and one healthy other. */
  readonly isOneOfTwo: boolean;
  /** The partitions of a split all wait for this member, and have quorum between them. */
  readonly holdsUpSplit: boolean;
  /** The process that was a member still runs, answers nothing, and is no longer listed. */
  readonly hangsOutsideCluster: boolean;
  /** It was seen hanging, is dropped, and its host reports the process from before the failure. Its backlog may be full by now (docs/adr/0001). */
  readonly runsOutsideCluster: boolean;
  /** The members that have dropped such a process and respond, if they are a quorum (docs/adr/0019); else empty. */
  readonly droppedBy: readonly InstanceId[];

  /*
   * Process and data.
   */
  /** Nothing shows that the process has ended or is out of memory: not its port, its host or EC2. */
  readonly mayBeRunning: boolean;
  /** The process is gone and may come back: an operator has stopped it, or it may be restarting within its grace. */
  readonly absence: 'stopped' | 'restarting' | null;
  /** When the startup grace of the current failure ends. */
  readonly graceEndMs: number;
  /** The host reports that the service is stopping. */
  readonly isStopping: boolean;
  readonly backups: BackupCover;
}

/**
 * How a member's data stood when backups were last in sync. `empty`: the process never joined. `neverSynced`: backups were never
 * confirmed. `unsynced`: not while this process was a member. `apart`: one of two that ran alone. `synced`: its data had a backup,
 * which still exists unless another member of that time is lost.
 */
export type BackupCover = 'empty' | 'neverSynced' | 'unsynced' | 'apart' | 'synced';

/** A member of the time when backups were last in sync. */
export interface SyncedMember {
  /** The instance id, or the address of a member outside the group. */
  readonly name: string;
  /** The same process still runs. */
  readonly isSameProcess: boolean;
  /** The same process is still healthy. Of a member outside the group, only its peers' lists are known. */
  readonly isIntact: boolean;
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
  /** Empty: backups were never known to be in sync. */
  readonly synced: readonly SyncedMember[];
  /** The members that left alone while backups were in sync. */
  readonly covered: readonly InstanceId[];
}

export interface Facts {
  /** Every member that is known, also one that the inventory omits in this tick. */
  readonly members: ReadonlyMap<InstanceId, MemberFacts>;
  readonly cluster: ClusterFacts;
}
