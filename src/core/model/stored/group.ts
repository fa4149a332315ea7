/**
 * The state of one group (a `side`) that is kept between ticks: its members and the cluster that they form. The state
 * is stored, so every type is inferred from the schema that parses it.
 *
 * Times are milliseconds since the epoch on the controller's clock. The probers' clocks are never used.
 */

import * as v from 'valibot';
import { Address, InstanceId } from '../observed/identity.ts';
import { Answered } from '../observed/probes.ts';
import { CheckFailure, SlowCheck } from './application.ts';
import { FailingTime } from './degraded.ts';
import { Count, type DataOf, OptionalTrue } from './fields.ts';

const Ms = v.number();
const MsOrNull = v.nullable(Ms);

/** The keys of a record, with their literal type. */
export const namesOf = <Name extends string>(set: Readonly<Record<Name, unknown>>): readonly Name[] =>
  Object.keys(set).filter((name): name is Name => name in set);

/**
 * The conditions of a member and of a cluster, each with the description that `quorate explain` prints. Both sets are
 * closed, and the same names appear in state, logs, metrics, events, the CLI and the runbook.
 */
export const NODE_CONDITIONS = {
  Healthy: 'responds and is a cluster member',
  Starting: 'launched or restarted within the startup grace, and not a cluster member yet',
  Zombie: 'fails health checks but is still a cluster member',
  Stuck: 'responds, but its partition threads are stalled: requests for its data fail',
  Island: 'responds, but is split from the cluster: its users see different data',
  Ghost: 'its instance is gone, but it is still a cluster member and requests wait for it',
  Dead: 'fails, and no other member lists it',
  Severed: 'is healthy, but cannot reach another healthy member',
  Unreachable: 'the sources of evidence disagree; never evicted automatically',
  Impaired:
    'responds, but needs a restart or a replacement: it keeps failing requests, it is running out of memory, or its instance is impaired or will be reclaimed',
  Retiring: 'is healthy, and is being replaced gracefully',
  Unknown: 'cannot be evaluated; never evicted automatically',
} as const;

export type NodeCondition = keyof typeof NODE_CONDITIONS;
export const NodeCondition = v.picklist(namesOf(NODE_CONDITIONS));

export const CLUSTER_CONDITIONS = {
  Quorate: 'all expected members are healthy',
  Degraded: 'has quorum, but is not fully healthy',
  Forming: 'members are starting and may still reach quorum',
  Split: 'split-brain: enough members respond, but no side has quorum',
  QuorumLost: 'some members are healthy, but too few for quorum',
  Down: 'no member is healthy',
  Blind: 'no prober can see the cluster: no automatic action',
  Unknown: 'cannot be evaluated: no automatic action',
} as const;

export type ClusterCondition = keyof typeof CLUSTER_CONDITIONS;
const ClusterCondition = v.picklist(namesOf(CLUSTER_CONDITIONS));

/**
 * Re-replication after the loss of a member. Until the members report their backups in sync again, the backup-sync rule
 * (I4) delays the next kill.
 */
const Resync = v.looseObject({
  sinceMs: Ms,
  /** How often every cluster member has reported its backups in sync since. */
  safeRounds: v.number(),
  /** When a member last became healthy since. It is kept here because that member forgets it when it fails again. */
  resumedAtMs: v.exactOptional(Ms),
});
export type Resync = DataOf<typeof Resync>;

const CountedMap = v.looseObject({ name: v.string(), owned: Count, backupCount: Count });

/** The latest count of the maps' entries on all members (diagnosis/counted-copies.ts). */
const CountedEntries = v.looseObject({
  /** The earliest time at which a member can have measured. */
  atMs: Ms,
  /** How many counts these members have had, up to `SHORT_COUNTS`. */
  times: Count,
  /** On how many members the map with the fewest backups stores each entry, unless it is short. */
  copies: Count,
  /** The maps with fewer backup entries than their backup count calls for, and in how many successive counts. */
  short: v.array(v.looseObject({ name: v.string(), owned: Count, missing: Count, times: Count })),
  largest: v.array(CountedMap),
});
export type CountedEntries = DataOf<typeof CountedEntries>;

/** The one record of who holds copies of the cluster's data (diagnosis/backups.ts). */
const Backups = v.looseObject({
  /** The members when backups were last in sync, and those that joined since. Empty: never known to be in sync. */
  members: v.array(
    v.looseObject({
      address: Address,
      /**
       * Identifies the member's process by when it was first seen (its `uuidSinceMs`). The value is 0 for a member
       * outside the Auto Scaling group, and -1 for a member whose copies of the data are not trusted.
       */
      sinceMs: Ms,
      /** The member's partition group. Absent: the member has joined since `copies` was confirmed. */
      group: v.exactOptional(v.string()),
    }),
  ),
  /** In how many partition groups every map entry was stored before any of `members` failed. Absent: unconfirmed. */
  copies: v.exactOptional(Count),
  counts: v.exactOptional(CountedEntries),
  /** Earlier counts are outdated: at this time, backups came in sync or a link between members was broken. */
  countFromMs: v.exactOptional(Ms),
  /** Members that left the cluster, alone or together, while a counted copy of everything remained. */
  copied: v.exactOptional(v.array(InstanceId)),
  /**
   * Members that left the cluster one at a time while backups were in sync, so that the cluster kept all of their data.
   */
  covered: v.array(InstanceId),
  /**
   * Since when Quorate has been waiting for backups to be confirmed: the last membership change, or the last report
   * that they are not in sync. The value is `null` while they are known to be in sync.
   */
  askingSinceMs: MsOrNull,
  /** How often every member has reported its backups in sync since. */
  safeRounds: v.number(),
  /** By member, when the latest questions were asked that it answered with "in sync", oldest first. Absent: nothing is awaited. */
  answers: v.exactOptional(v.record(InstanceId, v.array(Ms))),
  /** Backups last counted as in sync only because nothing failed for a while: the members did not report on them. */
  isAssumed: v.exactOptional(v.boolean()),
  /** How long new backups took after the last loss of a member. Absent: none was seen. */
  resyncMs: v.exactOptional(Ms),
  /** Since when the cluster has been observed without a gap. */
  watchedSinceMs: Ms,
});
export type Backups = DataOf<typeof Backups>;

/** A one-way link failure between two members, found by a peer check. */
const BrokenLink = v.looseObject({
  via: InstanceId,
  to: InstanceId,
  sinceMs: Ms,
  seenAtMs: Ms,
  /**
   * Until this time, TCP retransmission backoff may keep the link stalled even if the network has recovered. It is set
   * if a prober could not reach `to` either, which indicates a network outage.
   */
  stalledUntilMs: v.exactOptional(Ms),
});
export type BrokenLink = DataOf<typeof BrokenLink>;

/**
 * One slot of the expected members, from which quorum is computed. A slot is added when a new member is stable, and is
 * removed only on a deliberate scale-in.
 */
const MemberSlot = v.looseObject({
  seat: v.pipe(v.number(), v.integer()),
  /** `null` after the slot's member was evicted, until a new member is stable. */
  instanceId: v.nullable(InstanceId),
});
export type MemberSlot = DataOf<typeof MemberSlot>;

/** A loss of quorum. */
const Loss = v.looseObject({
  sinceMs: Ms,
  /** Since when the loss is certain: the members needed for quorum are unhealthy, gone or overdue. `null`: not yet. */
  sureSinceMs: MsOrNull,
  /** When the remaining members last served well enough that no failover was needed. */
  servedAtMs: v.exactOptional(Ms),
  /** When a failover was last due, but had to wait for a last copy. */
  dueAtMs: v.exactOptional(Ms),
  /** Since when the standby group or the routing cannot be read although the loss is confirmed. `null`: it was read. */
  standbyUnreadSinceMs: v.exactOptional(MsOrNull),
});
export type Loss = DataOf<typeof Loss>;

/** One prober's run of failed rounds for one member. An occasional successful probe does not end it. */
const Streak = v.looseObject({
  sinceMs: Ms,
  /** The first bad response in the streak; `null` while there were only timeouts. */
  faultSinceMs: MsOrNull,
  /** Since when the member has continuously answered probes but served no canary read. */
  stuckSinceMs: v.optional(MsOrNull, null),
  /** How long the member has been stalled. Rounds without an answer do not count, and any canary reply ends the stall. */
  stall: v.exactOptional(
    v.looseObject({
      anyMs: v.number(),
      /** How long all sampled data partitions have been stalled. The value is `null` if some of them answer. */
      allMs: MsOrNull,
      /** The time of the last round if the member was stalled in it, else `null`. */
      seenAtMs: MsOrNull,
    }),
  ),
  /** The prober reached the host at least once, so the failures are the member's and not the network's. */
  reached: v.boolean(),
  /** Since when the prober has seen no failure, after the last failed round. */
  quietSinceMs: MsOrNull,
  /**
   * For how long the current process was seen failing, not counting stalls or an unreachable host. The time between a
   * failed round and the next good round is excluded.
   */
  failedMs: v.optional(v.number(), 0),
  /**
   * The failure time that the member must still offset by being healthy: `failedMs` minus its healthy time, capped at
   * the fault tolerance.
   */
  owedMs: v.optional(v.number(), 0),
  /**
   * When the last round ended, if the member itself failed in it. The value is `null` after a good round, a stall or an
   * unreachable host.
   */
  badUntilMs: v.optional(MsOrNull, null),
});
export type Streak = DataOf<typeof Streak>;

/** The failure time carried over from a streak while probes succeed, to detect a flapping member (docs/adr/0011). */
const FailureDebt = v.looseObject({
  failedMs: v.number(),
  /** The part of `failedMs` since the first bad response; `null`: there were only timeouts. */
  faultMs: v.nullable(v.number()),
  /** Since when the probes have succeeded. */
  sinceMs: Ms,
  /** How long the member must stay healthy, from `atMs` on, until this record is dropped. */
  owedMs: v.number(),
  atMs: Ms,
});
export type FailureDebt = DataOf<typeof FailureDebt>;

/** One sample of a memory pool: seconds since the epoch, and usage in 1/10,000 of the pool's limit. */
const MemorySample = v.looseObject({ atS: Count, full: Count });
export type MemorySample = DataOf<typeof MemorySample>;

/** The memory usage samples of a process, newest first. */
export const MemoryTrend = v.looseObject({
  /** Metaspace or PermGen. */
  classes: v.array(MemorySample),
  /** Heap usage after garbage collections. */
  heap: v.array(MemorySample),
  /** G1's old generation with its garbage, while it is more than half full. Absent with other collectors. */
  g1Old: v.exactOptional(v.array(MemorySample)),
  /**
   * When the member's metrics last reported a usable level for class metadata and for the heap. A pool that the metrics
   * do not cover is read from the host instead.
   */
  classesMeteredAtS: v.exactOptional(Count),
  heapMeteredAtS: v.exactOptional(Count),
  /** Metaspace has no limit, so its exhaustion cannot be forecast. */
  isFree: v.exactOptional(v.boolean()),
  /** When the host was last queried for memory counters, and the number of full collections at that time. */
  askedAtS: v.exactOptional(Count),
  collections: v.exactOptional(Count),
  /** When the last full collection ended. */
  collectedAtS: v.exactOptional(Count),
});
export type MemoryTrend = DataOf<typeof MemoryTrend>;

/** What a member's host has reported about its backup configuration (model/backup-config.ts). */
const BackupConfig = v.looseObject({
  /** When the host was last asked. */
  askedAtMs: Ms,
  /** When the question was asked that `answer` belongs to. */
  readAtMs: v.exactOptional(Ms),
  /** The host's words after `config` (infra/host/member-config.sh). */
  answer: v.exactOptional(v.string()),
});

const MemberState = v.looseObject({
  address: Address,
  /** The availability zone, for display. */
  zone: v.exactOptional(v.string()),
  firstSeenMs: Ms,
  /** When the instance left the lifecycle state `Pending`; `null`: it has not yet. Absent: it was never seen there. */
  inServiceSinceMs: v.exactOptional(MsOrNull),
  /** The earliest time at which Auto Scaling may have begun to terminate the instance; 0: unknown. Absent: it has not. */
  drainingSinceMs: v.exactOptional(Ms),
  /** Quorate has had the instance terminated as an unneeded spare. Its member runs on for as long as it drains. */
  isDismissed: v.exactOptional(v.literal(true)),
  /** The member was healthy at least once. */
  hasWorked: v.boolean(),
  /** Since when the member has been healthy in every round. */
  worksSinceMs: v.optional(MsOrNull, null),
  /** The first failed probe since the last round that succeeded for every prober that reached the member. */
  failingSinceMs: MsOrNull,
  /** The current failure streaks, by prober. */
  streaks: v.optional(v.record(v.string(), Streak), {}),
  /** By prober, the failure time of past streaks that healthy time has not yet offset. */
  owed: v.optional(v.record(v.string(), FailureDebt), {}),
  /** Since when the cluster has continuously listed the member. */
  listedSinceMs: MsOrNull,
  /** The member's view in the last round, oldest first. A read can be inconsistent, so this view is unconfirmed. */
  lastView: v.nullable(v.array(Address)),
  /** The confirmed view: the last one that the member returned in two consecutive rounds. */
  view: v.nullable(v.array(Address)),
  /** The uuid of the member's process, which changes with every restart and merge. Empty: the member does not report one. */
  uuid: v.optional(v.string(), ''),
  uuidSinceMs: v.optional(Ms, 0),
  /** When the member's port last refused a connection. Unlike a new uuid, this shows that its process had ended. */
  refusedAtMs: v.exactOptional(Ms),
  /** The host under which the member last listed itself, if that differs from its address. */
  listedAs: v.exactOptional(v.string()),
  shutdown: v.exactOptional(
    v.looseObject({
      sinceMs: Ms,
      seenAtMs: Ms,
      /** The fewest partitions that the member has owned during its shutdown, and since when. */
      partitions: v.exactOptional(v.number()),
      progressAtMs: Ms,
      /** When another member was last failing or shutting down, which can hold the handover up. */
      peerUnfitAtMs: v.exactOptional(Ms),
    }),
  ),
  /** The probes that the current process has answered. */
  answered: Answered,
  /**
   * The memory usage history of the current process. controller/memory-trends.ts stores it outside the fleet's state
   * row, because that row is written every 5 s.
   */
  filling: v.exactOptional(MemoryTrend),
  backupConfig: v.exactOptional(BackupConfig),
  /** Whether the host has said that a unit or a container engine can start the member again. */
  canStart: v.exactOptional(v.boolean()),
  /** The period in which the cluster listed a second member at this address. */
  neighbour: v.exactOptional(v.nullable(v.looseObject({ sinceMs: Ms, untilMs: Ms }))),
  /** The uuid with which the member was in the majority partition; `null`: it never was. */
  coreUuid: v.optional(v.nullable(v.string()), null),
  /** Since when the member has been running outside the majority partition. */
  strayingSinceMs: v.optional(MsOrNull, null),
  /** Since when the application check has failed on this member alone. Absent until the check has first passed. */
  unservedSinceMs: v.exactOptional(MsOrNull),
  /**
   * Set while the member is healthy, but the load balancer sends it no requests (diagnosis/no-traffic.ts). `cause` is
   * the instance's lifecycle state if that is not `InService`, and otherwise its target state.
   */
  noTraffic: v.exactOptional(v.nullable(v.looseObject({ sinceMs: Ms, cause: v.string() }))),
  slowCheck: v.exactOptional(SlowCheck),
  checkFailure: v.exactOptional(CheckFailure),
  /** The last process ended after its check had answered with errors for a budget, since this time. A passed check clears it. */
  stopErrorsSinceMs: v.exactOptional(Ms),
  /** The current process has not passed the application check yet. */
  isWarmingUp: OptionalTrue,
  /** By `Symptom`, what the member has spent of its budget. Absent: nothing. */
  failingTime: v.exactOptional(v.record(v.string(), FailingTime)),
  /** By prober, when it last lost a TCP handshake while another prober's succeeded. Absent: not recently. */
  handshakeLostAtMs: v.exactOptional(v.record(v.string(), Ms)),
  /** Since when the member has missed every round. */
  silentSinceMs: v.exactOptional(Ms),
  /** A run of late canary replies (diagnosis/latency.ts). */
  late: v.exactOptional(
    v.looseObject({
      sinceMs: Ms,
      seenAtMs: Ms,
      tookMs: v.number(),
      /** Even the fastest of the last replies took longer than users wait, so the cause is not a single hot key. */
      isTooSlow: OptionalTrue,
    }),
  ),
  /** The latest rechecks of a silent member, oldest first: `1` for an answer, `0` for none (diagnosis/late-responses.ts). */
  rechecks: v.exactOptional(v.looseObject({ seenAtMs: Ms, answers: v.string() })),
  /** The canary partition that did not answer, to be checked again. */
  canaryPartition: v.optional(MsOrNull, null),
  /** The instance carried the fleet's tag when EC2 last described it, as the opt-in tag rule (I11) requires. */
  tagged: v.optional(v.boolean(), false),
  condition: NodeCondition,
  conditionSinceMs: Ms,
  /**
   * When the instance was first missing from the inventory, in an unbroken run of reads. It is not declared gone at
   * once, because a single read may be stale.
   */
  missingSinceMs: v.optional(MsOrNull, null),
});
export type MemberState = DataOf<typeof MemberState>;

/** The member answers probes again, but has not yet been healthy for as long as it had failed. */
export const hasRecentFailures = ({ owed }: Pick<MemberState, 'owed'>): boolean => Object.keys(owed).length > 0;

/** An instance missing from the inventory for this long is gone. Auto Scaling's responses lag by a second or two. */
export const GONE_AFTER_MS = 5_000;

/** `seats` are the expected member slots. `core` is the majority partition (see `ClusterDiagnosis`). */
export const GroupState = v.looseObject({
  lastTickMs: Ms,
  nodes: v.record(InstanceId, MemberState),
  seats: v.array(MemberSlot),
  core: v.array(InstanceId),
  cluster: ClusterCondition,
  clusterSinceMs: Ms,
  resync: v.optional(v.nullable(Resync), null),
  backups: v.exactOptional(Backups),
  /** `null` while the cluster has quorum, or while no prober can see it. */
  loss: v.optional(v.nullable(Loss), null),
  /**
   * The accumulated time for which quorum was observed lost. It is not reset while quorum depends on members that may
   * be flapping.
   */
  lostMs: v.optional(v.number(), 0),
  cuts: v.optional(v.array(BrokenLink), []),
  /** Since when an application check has failed although every member is healthy. */
  symptomsSinceMs: v.optional(MsOrNull, null),
  /**
   * Set while requests fail and no member is the cause (diagnosis/request-failures.ts). The value is `null` while
   * requests succeed, and the field is absent until they have succeeded once.
   */
  usersFail: v.exactOptional(v.nullable(v.looseObject({ sinceMs: Ms, ripeAtMs: Ms }))),
  /** No prober reads any member, although they may all be serving (diagnosis/unreadable.ts). */
  isUnreadable: v.exactOptional(v.literal(true)),
  /** Since when no member has admitted a prober's canary client; `null`: one does, or no canary is in use. */
  muteSinceMs: v.optional(MsOrNull, null),
  /** Boot times in ms, from launch until the cluster listed the member, newest last. They set the startup grace. */
  boots: v.optional(v.array(v.number()), []),
  /** A copy of `Inventory.healthCheckGraceMs`. */
  healthCheckGraceMs: v.exactOptional(v.number()),
  /** Present once the group has had targets in service (diagnosis/optional-reads.ts). */
  targets: v.exactOptional(v.looseObject({ detachedSinceMs: v.exactOptional(Ms) })),
  /** By `OptionalRead`, since when it has failed. Absent: all succeed. */
  unreadSinceMs: v.exactOptional(v.record(v.string(), Ms)),
});
export type GroupState = DataOf<typeof GroupState>;

export const EMPTY_GROUP_STATE: GroupState = {
  lastTickMs: 0,
  nodes: {},
  seats: [],
  core: [],
  cluster: 'Unknown',
  clusterSinceMs: 0,
  resync: null,
  loss: null,
  lostMs: 0,
  cuts: [],
  symptomsSinceMs: null,
  muteSinceMs: null,
  boots: [],
};
