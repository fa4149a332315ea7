/**
 * What is remembered of one side from one tick to the next: its members, and the cluster that they form. It is stored, so every type is
 * inferred from the schema that reads it.
 *
 * Times are milliseconds since the epoch on the controller's clock. Observers' clocks are never used.
 */
import * as v from 'valibot';
import { Address, Answered, Count, type DataOf, InstanceId } from './observation.ts';

const Ms = v.number();
const MsOrNull = v.nullable(Ms);

/** The words of a closed set. */
export const namesOf = <Name extends string>(
  set: Readonly<Record<Name, unknown>>,
): readonly Name[] => Object.keys(set).filter((name): name is Name => name in set);

/**
 * What a node or a cluster can be: closed sets, and the same words in state, log, metric, event, command line and runbook.
 * Each with its meaning in one clause, as `quorate explain` tells it.
 */
export const NODE_CONDITIONS = {
  Healthy: 'responds and is a cluster member',
  Starting: 'launched or restarted within the startup grace, and not a cluster member yet',
  Zombie: 'fails health checks but is still a cluster member',
  Stuck: 'responds, but its partition threads are stalled: requests for its data fail',
  Island: 'responds, but is split from the majority partition: its users see different data',
  Ghost: 'its instance is gone, but it is still a cluster member and requests wait for it',
  Dead: 'fails, and no other member lists it',
  Severed: 'is healthy, but cannot reach another healthy member; never evicted for that',
  Unreachable: 'the sources of evidence disagree; never evicted automatically',
  Impaired:
    'responds, but needs replacing: its instance is impaired or will be reclaimed, its application fails, or it is running out of memory',
  Retiring: 'is healthy, and is being replaced gracefully',
  Unknown: 'cannot be evaluated; never evicted automatically',
} as const;

export type NodeCondition = keyof typeof NODE_CONDITIONS;
export const NodeCondition = v.picklist(namesOf(NODE_CONDITIONS));

export const CLUSTER_CONDITIONS = {
  Quorate: 'all expected members are healthy',
  Degraded: 'has quorum, but is not fully healthy',
  Forming: 'members are starting and may still reach quorum',
  Split: 'split-brain: enough members respond, but no partition has quorum',
  QuorumLost: 'some members are healthy, but too few for quorum',
  Down: 'no member is healthy',
  Blind: 'no prober can see the cluster: no automatic action',
  Unknown: 'cannot be evaluated: no automatic action',
} as const;

export type ClusterCondition = keyof typeof CLUSTER_CONDITIONS;
const ClusterCondition = v.picklist(namesOf(CLUSTER_CONDITIONS));

/** After the loss of a member its data has fewer copies than configured, until the members report otherwise (I4). */
const Resync = v.looseObject({
  sinceMs: Ms,
  /** Rounds in a row in which every member of the core was safe. */
  safeRounds: v.number(),
});
export type Resync = DataOf<typeof Resync>;

/** What is known about the cluster's backups (judge/backups.ts). */
const Backups = v.looseObject({
  /** The members at the last time that backups were in sync, and those that joined since. Empty: backups were never known to be in sync. */
  members: v.array(
    v.looseObject({
      address: Address,
      /** The `uuidSinceMs` of the member's process; for a member outside the group 0, and -1 once it has left. */
      sinceMs: Ms,
    }),
  ),
  /** Members that left alone while backups were in sync, so that the cluster kept all of their data. */
  covered: v.array(InstanceId),
  /** The last membership change or negative answer; `null` while backups are known to be in sync. */
  askingSinceMs: MsOrNull,
  /** Consecutive rounds in which every member reported its backups in sync. */
  safeRounds: v.number(),
  /** Since when the cluster has been observed without a gap. */
  watchedSinceMs: Ms,
});
export type Backups = DataOf<typeof Backups>;

/** A link that is cut for one direction, as peers see it. */
const Cut = v.looseObject({
  via: InstanceId,
  to: InstanceId,
  sinceMs: Ms,
  seenAtMs: Ms,
  /** An observer did not reach the other end either: the network was cut, and TCP may use it no sooner, though it is back. */
  stalledUntilMs: v.exactOptional(Ms),
});
export type Cut = DataOf<typeof Cut>;

/** One place of the quorum base. The base grows when a joiner is stable and shrinks only on a deliberate scale-in. */
const Seat = v.looseObject({
  seat: v.pipe(v.number(), v.integer()),
  /** `null` after its holder was evicted, until a newcomer is stable. */
  instanceId: v.nullable(InstanceId),
});
export type Seat = DataOf<typeof Seat>;

/** There is no majority. */
const Loss = v.looseObject({
  sinceMs: Ms,
  /** Since when that is certain: all members that could still form one are sick, gone, or too late. `null`: they still may. */
  sureSinceMs: MsOrNull,
  /** When the remaining members last served well enough that no failover was needed. */
  servedAtMs: v.exactOptional(Ms),
});
export type Loss = DataOf<typeof Loss>;

/** One observer's run of bad rounds with one node. A good answer now and then does not end it. */
const Streak = v.looseObject({
  sinceMs: Ms,
  /** The first *wrong answer* in it; `null` while there was only silence. */
  faultSinceMs: MsOrNull,
  /** Since when, without a break, it answered well and did no work. */
  stuckSinceMs: v.optional(MsOrNull, null),
  /** How long the member has been stalled. Rounds without an answer do not count, and any canary reply ends the stall. */
  stall: v.exactOptional(
    v.looseObject({
      anyMs: v.number(),
      /** How long all sampled partitions have been stalled; `null`: some answer. */
      allMs: MsOrNull,
      /** The time of the last round if the member was stalled in it, else `null`. */
      seenAtMs: MsOrNull,
    }),
  ),
  /** The observer reached the host at least once: the failures are the node's, not the network's. */
  reached: v.boolean(),
  /** Since when the observer has seen no failure, after the last bad round. */
  quietSinceMs: MsOrNull,
  /** How long the present process was seen to fail by its own fault, without the time from a bad round to a good one. */
  failedMs: v.optional(v.number(), 0),
  /** The same, reduced by good answers; at most the tolerance of a wrong answer. */
  owedMs: v.optional(v.number(), 0),
  /** Until when the last round saw it fail by its own fault; `null`: it did not. */
  badUntilMs: v.optional(MsOrNull, null),
});
export type Streak = DataOf<typeof Streak>;

/** What is remembered of an observer's streak while it gets good answers: a member may answer now and then (docs/adr/0011). */
const Owed = v.looseObject({
  failedMs: v.number(),
  /** How much of that since its first wrong answer; `null`: there was only silence. */
  faultMs: v.nullable(v.number()),
  /** Since when it has got good answers. */
  sinceMs: Ms,
  /** How long it has to answer well from `atMs` on until all of it is forgotten. */
  owedMs: v.number(),
  atMs: Ms,
});
export type Owed = DataOf<typeof Owed>;

/** One reading of a pool of memory: seconds since the epoch, and parts of 10,000 of its limit. */
const Fullness = v.looseObject({ atS: Count, full: Count });
export type Fullness = DataOf<typeof Fullness>;

/** How the memory of a process fills, the newest readings first. */
export const Filling = v.looseObject({
  /** Metaspace or PermGen. */
  classes: v.array(Fullness),
  /** What is left of the heap after collections. */
  heap: v.array(Fullness),
  /** Its Metaspace has no limit, so that nothing can be foreseen. */
  isFree: v.exactOptional(v.boolean()),
  /** When its host was last asked for it, and how many full collections there had been by then. */
  askedAtS: v.exactOptional(Count),
  collections: v.exactOptional(Count),
  /** When the last of them ended. */
  collectedAtS: v.exactOptional(Count),
});
export type Filling = DataOf<typeof Filling>;

const NodeMemory = v.looseObject({
  address: Address,
  firstSeenMs: Ms,
  /** Answered well at least once. */
  hasWorked: v.boolean(),
  /** Since when every round has found it working. */
  worksSinceMs: v.optional(MsOrNull, null),
  /** First failed probe since the last round that was good for every observer that reached it. */
  failingSinceMs: MsOrNull,
  /** By observer: its own run of rounds without a good answer. */
  streaks: v.optional(v.record(v.string(), Streak), {}),
  /** By observer: the failures of such a run, until good answers have outweighed them. */
  owed: v.optional(v.record(v.string(), Owed), {}),
  /** Since when the core has listed it without a break. */
  listedSinceMs: MsOrNull,
  /** The member list it gave in the last round, oldest first. Reads can be torn, so it does not count yet. */
  lastView: v.nullable(v.array(Address)),
  /** The last member list that it gave in two consecutive rounds: the one that counts. */
  view: v.nullable(v.array(Address)),
  /** Its process's uuid, and since when. A restarted process has a new one. Empty: the member does not tell it. */
  uuid: v.optional(v.string(), ''),
  uuidSinceMs: v.optional(Ms, 0),
  /** By which host its list last had the member itself, where that is not its address. */
  listedAs: v.exactOptional(v.string()),
  /** Of the process that is there now. Rows of older versions have none. */
  answered: v.exactOptional(Answered),
  /** Of the present process. Not in the row, which is written every 5 s: loop/filling.ts keeps it beside. */
  filling: v.exactOptional(Filling),
  /** From when until when the core has listed another member at its address. */
  neighbour: v.exactOptional(v.nullable(v.looseObject({ sinceMs: Ms, untilMs: Ms }))),
  /** The uuid with which it was in the core; `null`: it never was. */
  coreUuid: v.optional(v.nullable(v.string()), null),
  /** Since when it has worked apart from the core. */
  strayingSinceMs: v.optional(MsOrNull, null),
  /** Since when its application has failed users while those of all other members have served them. Absent until it was seen to serve. */
  unservedSinceMs: v.exactOptional(MsOrNull),
  /** A run of late canary replies (judge/latency.ts). */
  late: v.exactOptional(
    v.looseObject({
      sinceMs: Ms,
      seenAtMs: Ms,
      tookMs: v.number(),
      /** Since when this member alone has been very slow on all sampled partitions. */
      crawlingSinceMs: MsOrNull,
    }),
  ),
  /** What it did not answer, by the prober's own number: asked for again. */
  canaryPartition: v.optional(MsOrNull, null),
  /** It carried the fleet's tag when EC2 last told of it (I11). */
  tagged: v.optional(v.boolean(), false),
  condition: NodeCondition,
  conditionSinceMs: Ms,
  /** The first of the inventory's readings in a row that left it out: one may be stale. */
  missingSinceMs: v.optional(MsOrNull, null),
});
export type NodeMemory = DataOf<typeof NodeMemory>;

/** The member answers well, but not yet for as long as it had failed. */
export const hasRecentFailures = ({ owed }: Pick<NodeMemory, 'owed'>): boolean =>
  Object.keys(owed).length > 0;

/** An instance that the inventory has left out for so long is gone: Auto Scaling's readings lag by a second or two. */
export const GONE_AFTER_MS = 5_000;

/** What is remembered of one side: its nodes, and the cluster that they form. */
export const SideMemory = v.looseObject({
  lastTickMs: Ms,
  nodes: v.record(InstanceId, NodeMemory),
  seats: v.array(Seat),
  core: v.array(InstanceId),
  cluster: ClusterCondition,
  clusterSinceMs: Ms,
  resync: v.optional(v.nullable(Resync), null),
  backups: v.exactOptional(Backups),
  /** `null` while the core has a majority, or no observer can see. */
  loss: v.optional(v.nullable(Loss), null),
  /** For how long the majority was seen to be lost; also while there is one only with members that may be answering now and then. */
  lostMs: v.optional(v.number(), 0),
  cuts: v.optional(v.array(Cut), []),
  /** Since when the application has failed users somewhere although every member works. */
  symptomsSinceMs: v.optional(MsOrNull, null),
  /** Users' calls fail, and no member is to blame (judge/users.ts); `null`: they are served. Absent until they were first seen to be. */
  usersFail: v.exactOptional(v.nullable(v.looseObject({ sinceMs: Ms, ripeAtMs: Ms }))),
  /** Since when no prober has been let in to ask any member for work of its own; `null`: one is, or none asks for that. */
  muteSinceMs: v.optional(MsOrNull, null),
  /** How long newcomers took from launch until the core listed them, newest last (ms): the start-up grace is learned from them. */
  boots: v.optional(v.array(v.number()), []),
});
export type SideMemory = DataOf<typeof SideMemory>;

export const EMPTY_SIDE: SideMemory = {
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
