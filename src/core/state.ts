/**
 * The diagnosis of members and clusters, and the stored state of everything that Quorate has started. The state of the
 * members is in stored/side.ts. Stored types are inferred from the schemas that parse them.
 *
 * Times are milliseconds since the epoch on the controller's clock. The probers' clocks are never used.
 */

import * as v from 'valibot';
import {
  Address,
  type DataOf,
  type Evidence,
  GroupColor,
  InstanceId,
  OperatorCommandKind,
  SnapshotReport,
  Target,
} from './observation.ts';
import { Attempt, FailedLaunches } from './stored/attempts.ts';
import { Incident, NotificationState, Summary } from './stored/history.ts';
import { HostRecord } from './stored/host-record.ts';
import { ReplicationHeartbeat } from './stored/replication-heartbeat.ts';
import {
  type ClusterCondition,
  EMPTY_GROUP_STATE,
  type GroupState,
  type MemberSlot,
  NodeCondition,
} from './stored/side.ts';

const Ms = v.number();
const MsOrNull = v.nullable(Ms);
const Integer = v.pipe(v.number(), v.integer());
const OptionalTrue = v.exactOptional(v.literal(true));

export interface Diagnosis {
  readonly instanceId: InstanceId;
  readonly address: Address;
  readonly condition: NodeCondition;
  /** Present while the member is failing, whether or not Quorate acts on it. */
  readonly suspicion: Suspicion | null;
  /** The evidence and its source, as one clause for display. */
  readonly because: string;
  /** The host is unreachable or its SSM agent is offline, so only fencing by its peers can isolate the member. */
  readonly hostSilent: boolean;
  readonly shortage?: Shortage;
  /** The cluster waits for this member, but an operator has taken it out of service, so the operator decides. */
  readonly isLeftToPeople?: true;
  /** The member gives Hazelcast-level answers, even if it is stalled or an island. The gate protects its data. */
  readonly isResponsive?: true;
  /** The member misses the probe deadline, but answers within seconds. It is treated like a stalled one. */
  readonly isLate?: true;
  /** The member's canary replies have been late for some time. `tookMs` is the latest such reply. */
  readonly slow?: { readonly sinceMs: number; readonly tookMs: number };
}

/** The conditions for which a member is evicted. */
export const EVICTABLE: readonly Diagnosis['condition'][] = [
  'Zombie',
  'Stuck',
  'Dead',
  'Island',
  'Ghost',
];
export const isEvictable = ({ condition, suspicion }: Diagnosis, nowMs: number): boolean =>
  EVICTABLE.includes(condition) && suspicion !== null && nowMs >= suspicion.ripeAtMs;

/** The conditions in which a failed member is still in the cluster, so that requests wait for it. */
export const BLOCKING_CONDITIONS: readonly Diagnosis['condition'][] = ['Zombie', 'Stuck', 'Ghost'];

/** A member's current failure, timed from the first failed probe. */
export interface Suspicion {
  readonly evidence: Evidence;
  readonly sinceMs: number;
  /** When the tolerance for this evidence ends. */
  readonly ripeAtMs: number;
  readonly cause: string;
}

/** The suspicion, if its tolerance has not ended; otherwise `null`. A booting member is expected not to respond. */
export const toleratedSuspicion = (
  { suspicion, condition }: Pick<Diagnosis, 'suspicion' | 'condition'>,
  nowMs: number,
): Suspicion | null =>
  suspicion === null || condition === 'Starting' || nowMs >= suspicion.ripeAtMs ? null : suspicion;

export interface ClusterDiagnosis {
  readonly condition: ClusterCondition;
  readonly because: string;
  /** The majority partition: the largest set of healthy members that list each other. It may be short of quorum. */
  readonly core: readonly InstanceId[];
  /** Quorum is lost only because responsive members that list each other are stalled. */
  readonly isStalled?: true;
}

/** The cluster has quorum, so an unhealthy member can be evicted. */
export const clusterHasQuorum = ({ condition }: Pick<ClusterDiagnosis, 'condition'>): boolean =>
  condition === 'Quorate' || condition === 'Degraded';

/** Which memory pool a member will exhaust, and in how many ms. */
export interface Shortage {
  readonly of: 'Metaspace' | 'heap';
  readonly inMs: number;
  /** Memory is filling on most members, so the cause is the software that all of them run. */
  readonly isShared?: boolean;
}

/** The diagnosis of one group, with its updated state. */
export interface GroupDiagnosis {
  readonly nodes: readonly Diagnosis[];
  readonly cluster: ClusterDiagnosis;
  readonly memory: GroupState;
}

/** With one or two members, every loss is a loss of quorum. */
export const MIN_MEMBERS_FOR_QUORUM = 3;

/** The quorum for a number of expected members: 3 -> 2, 4 -> 3, 5 -> 3. */
export const quorumOf = (seats: number): number => Math.floor(seats / 2) + 1;

export const isSlotFilledFrom =
  (core: readonly InstanceId[]) =>
  ({ instanceId }: MemberSlot): boolean =>
    instanceId !== null && core.includes(instanceId);

/** One host that was asked to block a victim's address, or to unblock it. */
const FencedHost = v.looseObject({
  instanceId: InstanceId,
  wanted: v.picklist(['fence', 'lift']),
  status: v.picklist(['asked', 'done', 'failed']),
  askedAtMs: Ms,
  /** The SSM command id; `null` while the result of SendCommand is unknown. */
  commandId: v.nullable(v.string()),
  detail: v.string(),
});
export type FencedHost = DataOf<typeof FencedHost>;

/** The firewall rules on peers' hosts against one victim. The record stays until every host has removed its rule (I8). */
const Fence = v.looseObject({
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  /** The victim's other EC2 addresses. Its peers may know it by one of them. */
  otherAddresses: v.exactOptional(v.array(Address)),
  /** The victim was the master, so either all of its peers fence it or none (evict/fence.ts). */
  isMaster: v.boolean(),
  /** When the hosts remove the rule by themselves. */
  untilMs: Ms,
  hosts: v.array(FencedHost),
});
export type Fence = DataOf<typeof Fence>;

/** The graceful replacement of a member that still serves: a spare joins first, and then the member leaves. */
const GracefulReplacement = v.looseObject({
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  because: v.string(),
  orderId: v.nullable(v.string()),
  startedAtMs: Ms,
  /** The group's desired capacity while the member is in Standby. A rollback restores it. */
  desired: v.number(),
  /** The instances that existed before the spare was launched. */
  veterans: v.array(InstanceId),
  phase: v.picklist(['spare', 'safe', 'drain', 'stop', 'undo']),
  phaseSinceMs: Ms,
  /** Whether this phase's action was accepted. In `undo`: whether the return to service may have been accepted. */
  isAsked: v.boolean(),
  commandId: v.nullable(v.string()),
});
export type GracefulReplacement = DataOf<typeof GracefulReplacement>;

/** A past kill, for the rate limit (I9). `seat` is the victim's member slot. */
const Kill = v.looseObject({
  atMs: Ms,
  seat: v.nullable(v.number()),
  instanceId: InstanceId,
  /** When the victim began to fail; absent in rows of earlier versions. */
  failingSinceMs: v.exactOptional(Ms),
  /** The victim had never joined the cluster, so the kill counts against no limit. */
  isFailedLaunch: OptionalTrue,
});
export type Kill = DataOf<typeof Kill>;

const EvictionStep = v.looseObject({
  rung: v.picklist(['deregister', 'kill', 'fence', 'replace', 'terminate']),
  startedAtMs: Ms,
  deadlineMs: Ms,
  outcome: v.picklist(['pending', 'done', 'failed', 'unknown', 'skipped']),
  detail: v.string(),
  /** The SSM command id of a kill. */
  commandId: v.nullable(v.string()),
});
export type EvictionStep = DataOf<typeof EvictionStep>;
export type EvictionStepName = EvictionStep['rung'];

/** An eviction, as a state machine that any later invocation can resume (I6). `rungs` are its steps so far. */
export const Eviction = v.looseObject({
  /** The fence number (fencing token). Hosts refuse a lower one for the same victim. */
  fence: Integer,
  instanceId: InstanceId,
  address: Address,
  condition: NodeCondition,
  failingSinceMs: Ms,
  startedAtMs: Ms,
  /** When the final check confirmed the diagnosis. The eviction then proceeds for as long as that check is recent. */
  confirmedAtMs: MsOrNull,
  /** When the victim had left the view of every cluster member. */
  evictedAtMs: MsOrNull,
  /** `order` (an operator's command) and `retirement` (a graceful replacement) are not cancelled by a final check. */
  begunBy: v.optional(v.picklist(['tolerance', 'order', 'retirement']), 'tolerance'),
  orderId: v.optional(v.nullable(v.string()), null),
  /** What is wrong with a responsive victim (safety/remedy.ts). Absent: the victim was not responsive. */
  symptom: v.exactOptional(v.string()),
  /** The next eviction no longer waits for this one (evict/finishing.ts). At most one eviction lacks this (I1). */
  isFinishing: OptionalTrue,
  rungs: v.array(EvictionStep),
});
export type Eviction = DataOf<typeof Eviction>;

/** The last kill of a responsive member, remembered until its symptom has gone (safety/remedy.ts). */
const Remedy = v.looseObject({
  fence: Integer,
  instanceId: InstanceId,
  symptom: v.string(),
  /** The kill, or the last time that another member had the symptom past its tolerance. */
  seenAtMs: Ms,
});

/** Quorate's suspension of Auto Scaling's health checks (auto-scaling.ts), stored as `still`. */
const HealthCheckSuspension = v.looseObject({
  side: GroupColor,
  /** The processes that Quorate has suspended. Empty: none is suspended, as after the first failed round. */
  processes: v.array(v.string()),
  /** The last round that called for the suspension, for example because requests failed on several members. */
  badAtMs: Ms,
  /** When Quorate was last evicting or protecting a member; absent in rows of earlier versions. */
  curingAtMs: v.exactOptional(Ms),
  /** When an EventBridge schedule resumes the processes, unless Quorate does so earlier. */
  untilMs: Ms,
  /** How many consecutive calls to create that schedule timed out or were throttled. */
  scheduleMisses: v.exactOptional(Integer),
});
export type HealthCheckSuspension = DataOf<typeof HealthCheckSuspension>;

/**
 * A member outside the cluster that is deregistered until it recovers or is evicted (evict/restarts.ts). `untilMs`,
 * `askedAtMs`, `service` and `isStartedAgain` mirror the host's record for status and earlier versions only.
 */
const DeregisteredMember = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  failingSinceMs: v.number(),
  /** The end of the startup grace. */
  untilMs: v.number(),
  /** The load balancer has confirmed the deregistration. */
  isOut: v.boolean(),
  askedAtMs: v.number(),
  /** Always `null`. Earlier versions store their pending host query here. */
  commandId: v.nullable(v.string()),
  service: v.nullable(v.string()),
  isStartedAgain: v.optional(v.boolean(), false),
  /** How many times the deregistration was requested. */
  deregistrations: v.exactOptional(v.number()),
  /** Somebody else had already deregistered the member, so Quorate does not register it again. */
  wasOut: v.exactOptional(v.boolean()),
  /** A failover has killed the member. */
  isKilled: v.exactOptional(v.boolean()),
});
export type DeregisteredMember = DataOf<typeof DeregisteredMember>;

/** The result of an operator's command, stored under its request id. */
const OperatorCommandRecord = v.looseObject({
  id: v.string(),
  kind: OperatorCommandKind,
  /** `null`: the command applies to the whole fleet. */
  instanceId: v.nullable(InstanceId),
  by: v.string(),
  /** `accepted`: the action has started, and its progress is reported like that of an automatic one. */
  status: v.picklist(['accepted', 'refused', 'done']),
  /** Why the command was refused, or how it ended, for display. */
  detail: v.string(),
  atMs: Ms,
});
export type OperatorCommandRecord = DataOf<typeof OperatorCommandRecord>;

/** The phases in which the new group has its instances and the old group still has the traffic. */
export const PREPARING_PHASES = ['form', 'copy', 'isolate', 'level', 'restore', 'verify'] as const;

/**
 * The phases in order. `launch`: the new group gets instances. `form`: they form their own cluster. `copy`: all
 * sessions are replicated once. `isolate`: unhealthy old members are killed, so that their backups become readable.
 * `level`: replication catches up. `restore`: replaces the last three by restoring a snapshot. `verify`: the new group
 * answers a test request. `switch`: traffic moves. `drain`: the old group finishes its requests. `retire`: the old
 * group is shut down. `settle`: temporary changes are reverted. `undo` is the rollback.
 *
 * A rebuild in place uses only `replace`, `form` and `settle`.
 */
const FORWARD_PHASES = [
  'launch',
  'replace',
  ...PREPARING_PHASES,
  'switch',
  'drain',
  'retire',
  'settle',
] as const;
export type ForwardPhase = (typeof FORWARD_PHASES)[number];
export const FAILOVER_PHASES = [...FORWARD_PHASES, 'undo'] as const;
export type FailoverPhase = (typeof FAILOVER_PHASES)[number];

/** In these phases a working group serves the traffic. Evictions there take priority over the failover's steps. */
export const PHASES_ALLOWING_EVICTION: readonly FailoverPhase[] = [
  'drain',
  'retire',
  'settle',
  'undo',
];

/** One change that a failover made, with the earlier value. It is removed once the revert has been observed. */
const FailoverChange = v.variant('what', [
  v.looseObject({ what: v.literal('processes'), side: GroupColor, processes: v.array(v.string()) }),
  v.looseObject({
    what: v.literal('size'),
    side: GroupColor,
    min: v.number(),
    desired: v.number(),
    /** The group's members hold outdated sessions, so all of them are replaced. */
    isStale: OptionalTrue,
  }),
  /** The instance was in Standby for a graceful replacement when traffic left, so scaling down does not remove it. */
  v.looseObject({ what: v.literal('standby'), side: GroupColor, node: Target }),
  v.looseObject({ what: v.literal('preview'), side: GroupColor }),
  v.looseObject({
    what: v.literal('courier'),
    job: v.number(),
    /** The job restores a snapshot, because no member of the old group was readable. */
    isRestoring: OptionalTrue,
    /** The job's row says to end, so a job that has not started yet never will. */
    isToldToEnd: OptionalTrue,
  }),
]);
export type FailoverChange = DataOf<typeof FailoverChange>;

const inEveryPhase = {
  /** The fence number, which is also the id of the session replication job. */
  fence: Integer,
  /** In a failback, the replication job to reverse: changes made in the new group since are copied back. */
  undoes: v.optional(v.nullable(v.number()), null),
  path: v.picklist(['move', 'rebuild']),
  because: v.string(),
  /** The expected session loss, reported before any action. */
  expected: v.string(),
  begunBy: v.picklist(['loss', 'order']),
  /** A planned switchover. It becomes a failover if the cluster loses quorum. */
  isPlanned: v.optional(v.boolean(), false),
  orderId: v.nullable(v.string()),
  /** An operator gave the command `failover`, which overrides the gate. */
  isForced: v.exactOptional(v.boolean()),
  /** Present in a failback after an `abort`: whether the original failover had copied every session. */
  wasCopied: v.exactOptional(v.boolean()),
  /** The operator confirmed that the named maps may be empty while other maps are not. */
  allowsEmptyMaps: OptionalTrue,
  /** What was wrong with the session copy before the switch (failover/copy-problems.ts). */
  copyProblem: v.exactOptional(v.string()),
  from: GroupColor,
  /** Equal to `from` in a rebuild. */
  to: GroupColor,
  /** The number of members of the new cluster. */
  size: v.number(),
  startedAtMs: Ms,
  phaseSinceMs: Ms,
  /** Oldest first, and reverted in reverse order. */
  changed: v.array(FailoverChange),
  /** The last new heartbeat of the session replication job, and when it was seen. */
  courier: v.nullable(ReplicationHeartbeat),
  /** When the kill of the old group's unhealthy members was last requested; 0: never. */
  isolatedAtMs: v.optional(Ms, 0),
  /** Why AWS refused to create the verification rule, or to switch the traffic. A refused change is not retried. */
  refused: v.exactOptional(
    v.looseObject({ preview: v.exactOptional(v.string()), switch: v.exactOptional(v.string()) }),
  ),
  /** Members that Quorate had deregistered when their group lost the traffic. A failback registers them again. */
  deregistered: v.exactOptional(v.array(Target)),
};

/**
 * The state machine of a failover to the other group (path `move`) or of a rebuild in place. It is stored in the row,
 * so that a later invocation can resume it after a crash (I6) and every change is reverted (I8).
 */
export const Failover = v.variant('phase', [
  v.looseObject({ ...inEveryPhase, phase: v.picklist(FORWARD_PHASES) }),
  v.looseObject({
    ...inEveryPhase,
    phase: v.literal('undo'),
    undoneFor: v.nullable(v.string(), 'the reason was not kept'),
    /** The standby did not cause the rollback, so it may be tried again. */
    isStandbyFit: OptionalTrue,
    /** An operator's `abort` before the switch was confirmed. If traffic did move, Quorate fails back. `null`: none. */
    abortedFor: v.optional(v.nullable(v.string()), null),
    /** The switch was already requested, so only the load balancer's state shows where the traffic goes. */
    isSwitchAsked: v.optional(v.boolean(), false),
  }),
]);
export type Failover = DataOf<typeof Failover>;
type Undoing = Extract<Failover, { phase: 'undo' }>;

/** Why the failover is being rolled back; `null` if it is not. */
export const reasonToUndo = (failover: Failover): string | null =>
  failover.phase === 'undo' ? failover.undoneFor : null;

/** Moves a failover into a forward phase, and drops the fields of a rollback. */
export const toForwardPhase = (
  failover: Omit<Failover, 'phase'> & Partial<Omit<Undoing, 'phase'>>,
  phase: ForwardPhase,
): Failover => {
  const {
    undoneFor: _why,
    isStandbyFit: _fit,
    abortedFor: _by,
    isSwitchAsked: _,
    ...rest
  } = failover;
  return { ...rest, phase };
};

const SnapshotState = v.looseObject({
  /** When a snapshot was last requested; 0: never. `word` is the last snapshot report. */
  askedAtMs: Ms,
  word: v.nullable(SnapshotReport),
});
export type SnapshotState = DataOf<typeof SnapshotState>;

/** The previous group, left running after a failover without a verified copy of its sessions (failover/retained.ts). */
const Retained = v.looseObject({
  side: GroupColor,
  sinceMs: Ms,
  /** The Auto Scaling processes that Quorate keeps suspended there. */
  processes: v.array(v.string()),
  /** When a schedule resumes those processes, unless Quorate postpones it. */
  untilMs: Ms,
  /** A member that was in standby for a graceful replacement; the group's size does not remove it. */
  standingBy: v.exactOptional(Target),
  /** The command that retires the group. Absent: none was given. */
  retiring: v.exactOptional(v.looseObject({ orderId: v.string(), sinceMs: Ms })),
});
export type Retained = DataOf<typeof Retained>;

/** The stored state of a fleet, apart from its groups: everything that Quorate has started. */
export const StoredFleetState = v.looseObject({
  /** The group that serves the traffic. */
  active: v.optional(GroupColor, 'blue'),
  fence: Integer,
  /** Deregistered members that may recover by themselves. */
  aside: v.optional(v.array(DeregisteredMember), []),
  still: v.optional(v.nullable(HealthCheckSuspension), null),
  asked: v.exactOptional(v.array(HostRecord)),
  /** The silent members that the loop asks again with a long deadline. Absent: none. */
  rechecksDue: v.exactOptional(v.array(InstanceId)),
  kills: v.array(Kill),
  failedLaunches: v.exactOptional(FailedLaunches),
  attempts: v.exactOptional(v.array(Attempt)),
  remedy: v.exactOptional(Remedy),
  /** The last kill for the other symptom. */
  earlierRemedy: v.exactOptional(Remedy),
  retirement: v.optional(v.nullable(GracefulReplacement), null),
  /** No graceful replacement starts before this time, because the last one could not get a spare. */
  retireAfterMs: v.optional(Ms, 0),
  fences: v.optional(v.array(Fence), []),
  failover: v.optional(v.nullable(Failover), null),
  retained: v.exactOptional(Retained),
  /** For a fleet that selects its group by tag: the monitored group, and why that may be the wrong one (following.ts). */
  following: v.exactOptional(v.looseObject({ group: v.string(), doubt: v.nullable(v.string()) })),
  /** No automatic failover starts before this time, because the last one was rolled back. */
  failoverAfterMs: v.optional(Ms, 0),
  /** How many automatic failovers in a row were rolled back because the cluster recovered, and when the last one was. */
  falseStarts: v.exactOptional(v.looseObject({ count: Integer, atMs: Ms })),
  /** Until this time the fleet is rebuilt in place, because the last failover to the standby failed. */
  standbyAfterMs: v.optional(Ms, 0),
  /** The status of session snapshots; `null`: unknown. */
  vault: v.optional(v.nullable(SnapshotState), null),
  /** Newest last. */
  orders: v.optional(v.array(OperatorCommandRecord), []),
  /** Absent in rows of versions that did not write it. */
  summary: v.exactOptional(Summary),
  /** The incident that is open, or that ended in the last tick. Absent: none. */
  incident: v.exactOptional(Incident),
  /** The notifications sent. Absent while nothing is wrong. */
  told: v.exactOptional(NotificationState),
  /** When each standing reminder is due next (report/reminders.ts). Absent: there is none. */
  reminders: v.exactOptional(v.record(v.string(), Ms)),
});

export interface State extends DataOf<typeof StoredFleetState> {
  /** The state of the group without traffic is kept only during a failover. */
  readonly sides: Readonly<Record<GroupColor, GroupState>>;
  /** All unfinished evictions, oldest first. The one in flight is the last. */
  readonly evictions: readonly Eviction[];
}

export const evictionsOf = ({ evictions }: Pick<State, 'evictions'>): readonly Eviction[] =>
  evictions;

/** An eviction, a graceful replacement or a failover is in progress. */
export const isUnderWay = (state: State): boolean =>
  state.evictions.length > 0 || state.retirement !== null || state.failover !== null;

export const INITIAL_STATE: State = {
  active: 'blue',
  sides: { blue: EMPTY_GROUP_STATE, green: EMPTY_GROUP_STATE },
  fence: 0,
  evictions: [],
  aside: [],
  still: null,
  kills: [],
  retirement: null,
  retireAfterMs: 0,
  fences: [],
  failover: null,
  failoverAfterMs: 0,
  standbyAfterMs: 0,
  orders: [],
  vault: null,
};

export const evictionStepOf = (
  eviction: Eviction,
  name: EvictionStepName,
): EvictionStep | undefined => eviction.rungs.find(({ rung }) => rung === name);

/** The id of the kill's SSM command, while its result is pending. */
export const commandInFlight = (eviction: Eviction): string | null => {
  const kill = evictionStepOf(eviction, 'kill');
  return kill?.outcome === 'pending' ? kill.commandId : null;
};

/** Resets an eviction to unconfirmed, so that it is diagnosed again and then resumed or rolled back. */
export const asUnconfirmed = (eviction: Eviction): Eviction => ({
  ...eviction,
  confirmedAtMs: null,
  evictedAtMs: null,
  rungs: [],
});

/** Records how an accepted command ended. */
export const withCommandResult = (
  orders: State['orders'],
  orderId: string | null,
  end: Pick<OperatorCommandRecord, 'status' | 'detail' | 'atMs'>,
): State['orders'] =>
  orders.map((order) =>
    order.id === orderId && order.status === 'accepted' ? { ...order, ...end } : order,
  );

export const hostOf = ({ asked = [] }: State, instanceId: InstanceId): HostRecord | undefined =>
  asked.find((each) => each.instanceId === instanceId);

export const activeGroupState = ({ active, sides }: Pick<State, 'active' | 'sides'>): GroupState =>
  sides[active];

/** The first of the targets' addresses that a member of the group lists; `undefined`: none is listed. */
export const listedOn = (
  { nodes }: Pick<GroupState, 'nodes'>,
  targets: readonly { readonly address: string }[],
): string | undefined =>
  Object.values(nodes)
    .flatMap(({ view }) => view ?? [])
    .find((each) => targets.some(({ address }) => address === each));

/** Updates the stored state of one member of the active group. An unknown member is ignored. */
export const withNode = (
  state: State,
  instanceId: InstanceId,
  change: Partial<GroupState['nodes'][InstanceId]>,
): State => {
  const { nodes } = activeGroupState(state);
  const node = nodes[instanceId];
  return node === undefined
    ? state
    : withGroupState(state, state.active, {
        nodes: { ...nodes, [instanceId]: { ...node, ...change } },
      });
};

export const withGroupState = (
  state: State,
  side: GroupColor,
  change: Partial<GroupState>,
): State => ({
  ...state,
  sides: { ...state.sides, [side]: { ...state.sides[side], ...change } },
});
