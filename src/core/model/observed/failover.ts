/** What a failover observes: the routing, verification requests, session replication and snapshots. */
import * as v from 'valibot';
import { MapSize } from '../map-sizes.ts';
import { Count, type DataOf } from '../stored/fields.ts';
import type { GroupColor } from './identity.ts';

/** Where the load balancer routes traffic, as read from AWS. */
export interface Routing {
  /** `null`: traffic does not go to exactly one group, because somebody else changed the routing. */
  readonly side: GroupColor | null;
  /** The group that the verification rule forwards to; `null` while there is no such rule. */
  readonly preview: GroupColor | null;
  /** A switch that takes several calls is incomplete: some or all traffic does not reach this group yet. */
  readonly isHalf?: true;
  /**
   * Other routes to the same group that Quorate is not allowed to change. After a failover they would point to an empty
   * group.
   */
  readonly stranded?: readonly string[];
  /** The Cognito user pools on which a switch needs a permission, and which `routing.userPools` does not name. */
  readonly unnamedPools?: readonly string[];
  readonly obstacle?: VerificationObstacle;
}

/** What keeps Quorate's own verification request from passing the load balancer. */
export interface VerificationObstacle {
  /**
   * `rule`: no verification rule may be created. `request`: the rule may be created, but the request does not reach it.
   * `path`: the request's path may not exist on the port that the load balancer forwards to, or a rule may refuse it.
   */
  readonly cause: 'rule' | 'request' | 'path';
  /** A description of the obstacle for display, with the remedy if there is one. */
  readonly reason: string;
}

/** The result of one prober's verification request through the load balancer to the new group. */
export interface Preview {
  readonly observer: string;
  readonly answer: 'ok' | 'wrong' | 'silent';
  /** The HTTP status or the error, for display. */
  readonly detail: string;
  /** The HTTP status, if it was not the expected one. */
  readonly status?: number;
  /** No request was sent, because the header token that the verification rule expects could not be read. */
  readonly isUnsent?: true;
  /** The prober itself gave no usable answer. */
  readonly isProberFailure?: true;
}

/** The result of reading a sample of the replicated entries back and comparing them with what was written. */
export const ReadBack = v.looseObject({
  equal: Count,
  different: Count,
  missing: Count,
  unanswered: Count,
});
export type ReadBack = DataOf<typeof ReadBack>;

/** How far the entries of the readable partitions have been read. */
export const CopyProgress = v.looseObject({
  done: Count,
  /** For a cluster this is an estimate from the partitions read so far, and `null` before the first. */
  total: v.nullable(Count),
  /** The remaining time at the speed so far; `null`: not yet known. */
  leftMs: v.nullable(v.number()),
  /** The counts are those of a snapshot's check, which comes before its restore. */
  isChecking: v.exactOptional(v.literal(true)),
});
export type CopyProgress = DataOf<typeof CopyProgress>;

/** The progress report of one session replication job (the courier function). Phase `level` means caught up. */
export const ReplicationReport = v.looseObject({
  /** The job's id, which is the fencing token (`fence`) of the failover that started it. */
  job: Count,
  /**
   * A heartbeat counter. The job is considered dead when the counter stops rising, so the job's own clock is never
   * needed.
   */
  beat: Count,
  phase: v.picklist(['copying', 'level', 'ended', 'failed']),
  /** Completed passes over all maps. */
  passes: Count,
  /** The age of the oldest change that is not replicated yet; `null` until the first pass is complete. */
  lagMs: v.nullable(v.number()),
  moved: Count,
  /** Entries skipped because they have expired or are about to. */
  expired: Count,
  /** Entries on partitions that did not respond. */
  unreachable: Count,
  /** Entries that were changed in the new group meanwhile, and were not overwritten. */
  conflicts: Count,
  /** The results of reading copied entries back, summed over all samples that this job has taken. */
  readBack: v.exactOptional(ReadBack),
  /** The old cluster's maps and queues, listed while the job has found no entry, and when it ends. */
  maps: v.exactOptional(v.array(MapSize)),
  /** Present while a readable partition remains to be read. */
  progress: v.exactOptional(CopyProgress),
  /** The current activity or the error, for display. */
  detail: v.string(),
});
export type ReplicationReport = DataOf<typeof ReplicationReport>;

/**
 * The status of session snapshots (stored as `vault`), as last reported by the session replication function in its own
 * row of the state table.
 */
export const SnapshotReport = v.looseObject({
  /**
   * When the last complete snapshot began; `null`: there is none. This uses the clock of the function that took it,
   * which is safe because AWS clocks differ by milliseconds and snapshot ages are minutes.
   */
  takenAtMs: v.nullable(v.number()),
  entries: v.number(),
  bytes: v.number(),
  tookMs: v.number(),
  /** Why the last attempt failed or was incomplete; `null`: it succeeded. */
  error: v.nullable(v.string()),
});
export type SnapshotReport = DataOf<typeof SnapshotReport>;
