/**
 * The input of one tick: probe results, the AWS inventory, operators' commands and the progress of a failover. What a
 * member reports is only evidence and never selects a target (I12). Probers interpret the members' replies themselves,
 * so src/core does not depend on the cluster software. Fields named `observer` identify a prober.
 *
 * Times are milliseconds since the epoch on the controller's clock. The probers' clocks are never used.
 *
 * Stored data is declared once, as the schema that parses it, and its type is inferred. A field that older versions did
 * not write is optional or has a default.
 */

import * as v from 'valibot';
import { MapSize } from './map-sizes.ts';

/** A schema's output type: read-only, and without the unknown fields of other versions, which the row still preserves. */
export type DataOf<Schema extends v.GenericSchema> = KnownFields<v.InferOutput<Schema>>;
type KnownFields<T> = T extends readonly (infer Item)[]
  ? readonly KnownFields<Item>[]
  : T extends object
    ? { readonly [Key in keyof T as unknown extends T[Key] ? never : Key]: KnownFields<T[Key]> }
    : T;

export const InstanceId = v.string();
export type InstanceId = string;
/** An IPv4 address as reported by EC2. */
export const Address = v.string();
export type Address = string;
export const Count = v.pipe(v.number(), v.integer(), v.minValue(0));

/** A member's identity in AWS. */
export const Target = v.looseObject({ instanceId: InstanceId, address: Address });
export type Target = DataOf<typeof Target>;

export const targetOf = ({ instanceId, address }: Target): Target => ({ instanceId, address });

/** A predicate that matches records with the same instance id. */
export const isSame =
  (one: Pick<Target, 'instanceId'>) =>
  (other: { readonly instanceId: InstanceId | null }): boolean =>
    one.instanceId === other.instanceId;

/**
 * A fleet has one Auto Scaling group (blue) and optionally a standby (green). Code and stored fields call a group a
 * `side`. The active group serves the traffic. Every failover swaps the roles, and Quorate never fails back
 * automatically (I10).
 */
export const GroupColor = v.picklist(['blue', 'green']);
export type GroupColor = DataOf<typeof GroupColor>;

export const oppositeGroup = (side: GroupColor): GroupColor => (side === 'blue' ? 'green' : 'blue');

/** A value, or the reason why it could not be read. An error is never represented as an empty list. */
export type Reading<T> =
  | { readonly ok: true; readonly value: T }
  | {
      readonly ok: false;
      readonly error: string;
      /** The call succeeded, but the resource does not exist. */
      readonly isGone?: true;
    };

/** Why a probe failed although the host responded. */
export type WrongCause =
  /** The host's kernel refused the connection: no process listens on the port. */
  | 'refused'
  /** The connection was closed or reset before the response was complete. */
  | 'closed'
  /** An HTTP status other than the expected one, redirects included. */
  | 'status'
  /** The response cannot be parsed. */
  | 'garbage'
  /** The response exceeds the probe's size limit. */
  | 'tooLarge';

/** Why a probe timed out. The cause may be the member or the network path to it. */
export type SilentCause =
  /** The TCP handshake timed out, or there is no route. The prober's own network may be at fault. */
  | 'connectTimeout'
  /** The connection opened, but the response was not complete in time: a hang, a long pause or a very slow reply. */
  | 'answerTimeout';

/** The result of one probe by one prober. A timeout (`silent`) and a bad response (`wrong`) are different evidence. */
export type Probe<T> =
  | { readonly answer: 'ok'; readonly value: T; readonly tookMs: number }
  | {
      readonly answer: 'wrong';
      readonly cause: WrongCause;
      readonly detail: string;
      readonly tookMs: number;
    }
  | { readonly answer: 'silent'; readonly cause: SilentCause; readonly tookMs: number };

/** An entry in a member's view, which is its list of cluster members. */
export interface ViewMember {
  readonly address: Address;
  /** Empty if the cluster software has no member uuids. */
  readonly uuid: string;
  /** Another member is listed at the same address. */
  readonly hasNeighbour?: true;
}

/** The usage and limit of a JVM memory pool. `maxBytes` is `null` if the pool has no limit. */
export interface Pool {
  readonly usedBytes: number;
  readonly maxBytes: number | null;
  /** The usage may include garbage: no collection has been reported, or classes are being loaded and unloaded. */
  readonly hasGarbage?: true;
}

/** A JVM's memory according to its metrics. A pool is `null` if it is not reported. */
export interface Memory {
  /** Metaspace, or PermGen before Java 8. */
  readonly metaspace: Pool | null;
  /** The heap usage after the last garbage collection. */
  readonly heapAfterGc: Pool | null;
  /** The present usage of G1's old generation, garbage included. Absent with other collectors. */
  readonly g1Old?: Pool;
}

/**
 * The kind of failure, which selects the tolerance. `silence` is a timeout and may be a long GC pause. `fault` is a bad
 * response. `stuck` means that partition threads are stalled while the other probes succeed.
 */
export type Evidence = 'silence' | 'fault' | 'stuck';

/** The probes that a process has answered successfully. Only probers, including other versions, interpret the fields. */
export const Answered = v.looseObject({
  health: v.boolean(),
  view: v.boolean(),
  client: v.exactOptional(v.boolean()),
  port: v.exactOptional(v.number()),
});
export type Answered = DataOf<typeof Answered>;

/** The `cause` of a member that did not respond at all. */
export const SILENT = 'does not answer';

export interface Failure {
  readonly says: 'fails';
  readonly evidence: Evidence;
  /** A human-readable description. */
  readonly cause: string;
  /** No process listens on the port: it has exited, or has not started yet. */
  readonly isRefused?: true;
  /** With the evidence `stuck`: other partitions of the member still answer. */
  readonly isPartial?: true;
  /** With `isPartial`: the read has waited for longer than `REPLY_MAX_MS` (judge/round.ts). */
  readonly isOverdue?: true;
  /** The member never answered a probe readably, and its application check fails. `remedy` is set in this case. */
  readonly isUnread?: true;
  readonly remedy?: string;
}

export type Judgement =
  /** `works`: healthy. `unreached`: the host did not respond at all. */
  | { readonly says: 'works' | 'unreached' }
  /** The port responds, but its responses could never be parsed. */
  | { readonly says: 'unreadable'; readonly cause: string; readonly remedy: string }
  | Failure;

/** One prober's result for one member in one probe round. */
export interface Finding {
  /** The judgement if the process is the same as in earlier rounds. */
  readonly judgement: Judgement;
  /** The judgement if the process is new, so that earlier responses do not apply. Absent: same as `judgement`. */
  readonly ifNew?: Judgement;
  /** The judgement if the member was already stalled. Absent: same as `judgement`. */
  readonly ifStuck?: Judgement;
  /** Opaque to src/core, and passed back to the prober in the next round. */
  readonly answered: Answered;
  /** The prober's id of an unanswered request (a canary partition), to be checked again in the next round. */
  readonly again?: number;
  /** The member's view, oldest member first; `null`: the member returned none. */
  readonly members: readonly ViewMember[] | null;
  /** The member's own uuid. Present only if its view uses other addresses than EC2 reports. */
  readonly self?: string;
  /** The host under which the member lists itself. Present in the same case as `self`. */
  readonly listedAs?: string;
  /** Why the member's view cannot be read, and how to fix that. */
  readonly noList?: string;
  /** `chosen` is the cluster state that an operator has set, such as FROZEN, or `null`. Absent: not reported. */
  readonly cluster?: { readonly chosen: string | null };
  /** `done`: the member served a canary read. `barred`: the prober's client is not admitted. Absent: unknown. */
  readonly work?: 'done' | 'barred';
  /** How long the canary replies of this round took, in ms. Absent: no reply arrived. */
  readonly latency?: { readonly fastestMs: number; readonly slowestMs: number };
  /** `areMade`: backups were in sync `ageMs` ago. `isUntold`: the member did not answer. Absent: it was not asked. */
  readonly copies?: { readonly areMade: boolean; readonly ageMs: number; readonly isUntold?: true };
  /** The application check. A failure is a symptom, never a verdict on this member. */
  readonly application: Probe<null>;
  /** `null`: the fleet has no memory metrics configured, or they were not read in this round. */
  readonly memory: Probe<Memory> | null;
  /** A warning for operators about a member that is otherwise healthy. */
  readonly remark?: string;
  /** Each probe and its response, for display. */
  readonly told: readonly { readonly probe: string; readonly answer: string }[];
}

/** A peer check: the prober asks member `via` for a key that member `to` owns, to test the link between them. */
export interface PeerCheck {
  readonly via: InstanceId;
  readonly to: InstanceId;
  /** `none`: the check could not be run, which is no evidence. */
  readonly answer: 'ok' | 'silent' | 'none';
}

/** One prober's probe round: its findings by member, or why the round failed. */
export type Round =
  | {
      readonly observer: string;
      /** The prober's self-test passed: it reached the load balancer or at least one member. */
      readonly sighted: boolean;
      readonly findings: Readonly<Record<InstanceId, Finding>>;
      readonly crossings: readonly PeerCheck[];
      /** Why some members have no finding, if the prober could not probe all of them. */
      readonly missed?: string;
    }
  | { readonly observer: string; readonly failed: string };

export const passedSelfTest = (round: Round): round is Extract<Round, { sighted: boolean }> =>
  'sighted' in round && round.sighted;

/**
 * The members whose application check fails for every prober that ran it. This is a symptom and not a verdict, because
 * one unhealthy member can fail the check on all members.
 */
export const failingApplications = (rounds: readonly Round[]): readonly InstanceId[] => {
  const sighted = rounds.filter(passedSelfTest);
  const asked = new Set(sighted.flatMap(({ findings }) => Object.keys(findings)));
  return [...asked].filter((id) =>
    sighted.every(
      ({ findings }) => findings[id] === undefined || findings[id].application.answer !== 'ok',
    ),
  );
};

/** The history of a member that a prober needs to judge it. */
export interface MemberProbeHistory {
  readonly answered: Answered;
  /** Whether any process on this instance was ever healthy. Older versions omit the field. */
  readonly hasWorked?: boolean;
  /** The age of the member's process; `null`: unknown, because the member reports no uuid. */
  readonly processMs: number | null;
  /** The host under which the last process was listed, if that differs from its EC2 address. */
  readonly listedAs?: string;
  /** This prober must not read the member's metrics in this round. Older versions ignore the field. */
  readonly skipsMetrics?: boolean;
}

/** What a probe round checks in addition to the standard probes. */
export interface ExtraProbes {
  /** All probers of a round get the same number, so that probes which rotate through samples pick the same ones. */
  readonly turn: number;
  /** By member, the `Finding.again` of an unanswered request, to be repeated over a new connection. */
  readonly confirm: Readonly<Record<InstanceId, number>>;
  /** The round is a final check, which is sent even while an earlier request is unanswered. */
  readonly isLast: boolean;
  readonly crossings: readonly { readonly via: Target; readonly to: Target }[];
  /** Whether to ask every member if its backups are in sync. */
  readonly safety: boolean;
}

export type TargetState =
  | 'initial'
  | 'healthy'
  | 'unhealthy'
  | 'draining'
  | 'unused'
  | 'unavailable'
  /** Not registered in the target group, or a state that AWS added later. */
  | 'unknown';

/** One instance of the fleet's group, as reported by AWS. */
export interface Instance {
  readonly instanceId: InstanceId;
  readonly address: Address;
  /** The instance's other addresses on any network interface, including public ones. Absent: none. */
  readonly otherAddresses?: readonly Address[];
  readonly zone: string;
  /** EC2 state: `pending`, `running`, `shutting-down`, `terminated`, `stopping`, `stopped`. */
  readonly ec2State: string;
  /** Auto Scaling lifecycle: `InService`, `Pending:Wait`, `Terminating`, ... Unknown words are tolerated. */
  readonly lifecycle: string;
  /** Quorate put the instance in Standby for a graceful replacement, so it does not count as leaving. */
  readonly isRetiring?: true;
  readonly launchedAtMs: number;
  /** Carries `quorate:fleet=<this fleet>` (I11). */
  readonly tagged: boolean;
  readonly target: TargetState;
  /** Auto Scaling has marked the instance `Unhealthy`. `ReplaceUnhealthy` will replace it even if it has recovered. */
  readonly isMarkedUnhealthy?: true;
  /** The SSM agent reported recently; `null` when AWS did not say. */
  readonly agentOnline: boolean | null;
  /** The problems that AWS reports for the instance. Also empty if they could not be read. */
  readonly impairments: readonly Impairment[];
  /** The instance is protected from Quorate by the tag `quorate:keep-until`. */
  readonly kept?: KeepProtection;
}

export interface KeepProtection {
  /** Who protects the instance and why, for display. */
  readonly reason: string;
  /** `null`: the end time cannot be parsed. */
  readonly untilMs: number | null;
}

/** An AWS report that an instance is unhealthy or will be taken away. */
export interface Impairment {
  readonly kind: 'systemStatus' | 'instanceStatus' | 'scheduledEvent' | 'spotNotice';
  /** AWS's code: `impaired`, `instance-retirement`, `marked-for-termination`, ... */
  readonly code: string;
  /** When AWS acts on it; `null` when it does not say. */
  readonly atMs: number | null;
}

/** An external change to the group that is in progress. Quorate must not interfere with it (I5). */
export interface OtherActor {
  readonly kind: 'instanceRefresh' | 'suspendedProcess' | 'deployment';
  /** The refresh, process or tag concerned, for display. */
  readonly detail: string;
}

export interface Inventory {
  readonly readAtMs: number;
  /** Present for a fleet that selects its group by tag (following.ts). */
  readonly following?: {
    /** The group that this inventory describes. */
    readonly group: string;
    /** The group that receives traffic, or why that is not clear. */
    readonly traffic: Reading<string>;
  };
  readonly groupTagged: boolean;
  readonly desired: number;
  /** The group's MaxSize. */
  readonly max: number;
  /** The group's MinSize. */
  readonly min: number;
  /** Auto Scaling processes that are suspended now, by Quorate or by others. */
  readonly suspended: readonly string[];
  /** Auto Scaling marks instances that the load balancer finds unhealthy (health check type ELB). */
  readonly isCheckedByBalancer?: true;
  readonly otherActors: readonly OtherActor[];
  /** Terminated instances that Auto Scaling no longer lists. Members that still list them wait for them in vain. */
  readonly departed: readonly InstanceId[];
  readonly instances: readonly Instance[];
  /** Instances that Auto Scaling lists but EC2 does not describe, perhaps not yet. This is no evidence. Absent: none. */
  readonly unread?: readonly InstanceId[];
  /** Known instances that EC2 runs but Auto Scaling no longer lists: detached, or missing from a response. Absent: none. */
  readonly outside?: readonly InstanceId[];
  /** The load balancer's private addresses, for the probers' self-test; `null`: unknown in this tick. */
  readonly balancerAddresses: readonly Address[] | null;
}

/** Whether EC2 has reassigned the target's address to another instance. */
export const isReused = ({ instances }: Inventory, { instanceId, address }: Target): boolean =>
  instances.some((each) => each.address === address && each.instanceId !== instanceId);

/** `ReplacingRootVolume` counts as leaving, because the instance refresh restarts and manages that instance. */
const LEAVING = /^(Terminat|Detach|EnteringStandby|Standby|ReplacingRootVolume)/;

/** Auto Scaling or an operator is removing the instance. */
export const isLeaving = ({
  lifecycle,
  ec2State,
  isRetiring,
}: Pick<Instance, 'lifecycle' | 'ec2State' | 'isRetiring'>): boolean =>
  (isRetiring !== true && LEAVING.test(lifecycle)) ||
  ec2State === 'shutting-down' ||
  ec2State === 'terminated';

/**
 * Auto Scaling is terminating the instance and waits for the load balancer to drain it. The process keeps running
 * during that time (300 s by default). Lifecycle hooks run afterwards.
 */
export const isDraining = ({
  lifecycle,
  ec2State,
}: Pick<Instance, 'lifecycle' | 'ec2State'>): boolean =>
  lifecycle === 'Terminating' && ec2State === 'running';

const STANDBY = /^(Entering)?Standby$/;

/**
 * Marks the instance that Quorate put in Standby for a graceful replacement. Auto Scaling neither counts it nor routes
 * requests to it, but it remains a cluster member. An instance that others put in Standby counts as leaving.
 */
export const withOwnStandby = (
  inventory: Inventory,
  retirement: Pick<Target, 'instanceId'> | null,
): Inventory => ({
  ...inventory,
  instances: inventory.instances.map((each) =>
    each.instanceId === retirement?.instanceId && STANDBY.test(each.lifecycle)
      ? { ...each, isRetiring: true }
      : each,
  ),
});

/** Somebody else put the instance in Standby. The inventory must have passed through `withOwnStandby`. */
export const isInForeignStandby = ({ lifecycle, isRetiring }: Instance): boolean =>
  isRetiring !== true && STANDBY.test(lifecycle);

/** An operator detached the instance from the group, and it still carries the fleet's tag. */
export const isDetached = ({ lifecycle }: Instance): boolean => lifecycle === 'Detached';

export const isInOwnStandby = ({ isRetiring }: Instance): boolean => isRetiring === true;

/** Auto Scaling reports `Standby` only after the load balancer has drained the instance. */
export const isDrained = ({ lifecycle, isRetiring }: Instance): boolean =>
  isRetiring === true && lifecycle === 'Standby';

/** The status of an SSM command. */
export type CommandStatus =
  | { readonly status: 'pending' }
  | { readonly status: 'succeeded'; readonly detail: string }
  /** The host refused or failed. `detail` is the last output line of the script in infra/documents. */
  | { readonly status: 'failed'; readonly detail: string; readonly exitCode?: number }
  | { readonly status: 'unknown'; readonly detail: string };

/** The status of one SSM command on one host. */
export type CommandResult = CommandStatus & {
  readonly commandId: string;
  readonly instanceId: InstanceId;
};

/**
 * `failover` switches to the standby, or rebuilds in place, without waiting for the tolerance. `move` is a planned
 * switchover of a healthy cluster, which kills no member. `abort` rolls back the one in progress.
 */
export const OperatorCommandKind = v.picklist(['evict', 'replace', 'failover', 'move', 'abort']);

/**
 * The command `retire` is stored as `replace` with this name in place of an instance id. Earlier versions cannot parse
 * a new command kind, but they can parse and refuse this form.
 */
export const RETAINED_GROUP = 'retained-group';

/** An operator's command. The loop checks it against the safety rules, and decides it once for each `id`. */
export const OperatorCommand = v.looseObject({
  /** The request id, which is the idempotency key. */
  id: v.string(),
  kind: OperatorCommandKind,
  /** `null`: the command applies to the whole fleet. */
  instanceId: v.nullable(InstanceId),
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
  /** A failover may go on although the named session maps are empty and others are not. */
  allowsEmptyMaps: v.exactOptional(v.literal(true)),
});
export type OperatorCommand = DataOf<typeof OperatorCommand>;

const OnePause = v.looseObject({
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
  untilMs: v.nullable(v.number()),
});

/** An operator's pause. It blocks actions until it is lifted or `untilMs` has passed. */
export interface Pause extends DataOf<typeof OnePause> {
  /** Pauses by other operators or for other reasons. None lasts longer than this one (requests/pause-list.ts). */
  readonly others?: readonly Pause[];
}
export const Pause: v.GenericSchema<unknown, Pause> = v.looseObject({
  ...OnePause.entries,
  others: v.exactOptional(v.array(v.lazy(() => Pause))),
});

/** Where the load balancer routes traffic, as read from AWS. */
export interface Routing {
  /** `null`: traffic does not go to exactly one group, because somebody else changed the routing. */
  readonly side: GroupColor | null;
  /** The group that the verification rule forwards to; `null` while there is no such rule. */
  readonly preview: GroupColor | null;
  /** A switch that takes several calls is incomplete: some or all traffic does not reach this group yet. */
  readonly isHalf?: true;
  /** Other routes to this group that Quorate may not change. After a failover they would point to an empty group. */
  readonly stranded?: readonly string[];
  readonly obstacle?: VerificationObstacle;
}

/** What keeps Quorate's own verification request from passing the load balancer. */
export interface VerificationObstacle {
  /**
   * `rule`: no verification rule may be created. `request`: the rule may be created, but the request does not reach it.
   * `path`: the request's path may not exist on the port that the load balancer forwards to, or a rule may refuse it.
   */
  readonly cause: 'rule' | 'request' | 'path';
  /** For display, with the remedy if there is one. */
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
}

/** How a sample of the copied entries compares with what was written. */
const ReadBack = v.looseObject({
  equal: Count,
  different: Count,
  missing: Count,
  unanswered: Count,
});
export type ReadBack = DataOf<typeof ReadBack>;

/** The progress report of one session replication job (the courier function). Phase `level` means caught up. */
export const ReplicationReport = v.looseObject({
  /** The failover's fence number. */
  job: Count,
  /** A heartbeat counter. A job whose counter stops is considered dead; its clock is never used. */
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
  /** The sum over all samples of this job. */
  readBack: v.exactOptional(ReadBack),
  /** The old cluster's maps, listed only while the job has found no entry. */
  maps: v.exactOptional(v.array(MapSize)),
  /** The current activity or the error, for display. */
  detail: v.string(),
});
export type ReplicationReport = DataOf<typeof ReplicationReport>;

/** The status of session snapshots (the `vault`), as last reported by the courier function in its own row. */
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

/** One tick's observation of one group. */
interface GroupObservation {
  readonly inventory: Reading<Inventory>;
  readonly rounds: readonly Round[];
}

/** The additional observations that a failover needs. */
export interface FailoverObservation {
  /** The group that is not active; `null`: the fleet has no standby. */
  readonly other: GroupObservation | null;
  readonly routing: Reading<Routing>;
  /** The verification requests through the load balancer; empty while there is no verification rule. */
  readonly previews: readonly Preview[];
  /** The last session replication report, of any job. The value is `null` if there is none yet. */
  readonly courier: Reading<ReplicationReport | null>;
}

/** All input of one tick. The inherited fields describe the active group, and `move` describes the other one. */
export interface Observation extends GroupObservation {
  /** When this tick was scheduled to start. */
  readonly dueAtMs: number;
  /** The time before the first probe was sent. Failures in this round are dated with it. */
  readonly startedAtMs: number;
  /** The time after the last response, which is the time of the decision. */
  readonly nowMs: number;
  /** Background rounds with a long deadline that have just ended (judge/late-answers.ts). Absent in recordings of earlier versions. */
  readonly rechecks?: readonly Round[];
  /** The status of each pending SSM command, as far as SSM reports it. */
  readonly commands: readonly CommandResult[];
  readonly pause: Pause | null;
  /** Operators' commands, oldest first. */
  readonly orders: readonly OperatorCommand[];
  /** `null`: not read, because no failover is in progress or likely. */
  readonly move: FailoverObservation | null;
  /** The last snapshot report; `null`: snapshots are not configured. The value is `null` if there is no report yet. */
  readonly vault: Reading<SnapshotReport | null> | null;
}

/** Returns `undefined` if the instance is not listed or the inventory cannot be read. */
export const instanceIn = (
  { inventory }: Pick<Observation, 'inventory'>,
  instanceId: InstanceId,
): Instance | undefined =>
  inventory.ok
    ? inventory.value.instances.find((each) => each.instanceId === instanceId)
    : undefined;

interface ObservedState {
  readonly state: { readonly active: GroupColor };
  readonly observation: Observation;
}

export const inventoryOf = (
  { state, observation }: ObservedState,
  side: GroupColor,
): Reading<Inventory> =>
  side === state.active
    ? observation.inventory
    : (observation.move?.other?.inventory ?? {
        ok: false,
        error: 'the standby group was not read',
      });
