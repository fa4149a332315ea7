/** The interfaces between a tick and the outside. They are minimal, so that real and simulated adapters behave alike. */

import type { Message } from '../core/alerting/message.ts';
import type { Followed } from '../core/group-by-tag.ts';
import type { Action, ActionResult, Change, HostQuery, Plan, PlanOutcome } from '../core/model/actions.ts';
import type { ClusterDiagnosis, Diagnosis } from '../core/model/diagnosis.ts';
import type { Observation } from '../core/model/observation.ts';
import type { CommandResult, OperatorCommand, Pause } from '../core/model/observed/commands.ts';
import type { Preview, ReplicationReport, Routing, SnapshotReport } from '../core/model/observed/failover.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import type { Address, GroupColor, InstanceId, InstanceRef } from '../core/model/observed/identity.ts';
import type { Inventory } from '../core/model/observed/inventory.ts';
import type { ExtraProbes, MemberProbeHistory, Round } from '../core/model/observed/probes.ts';
import type { ReplicationCheck } from '../core/model/replication-check.ts';
import type { State } from '../core/model/state.ts';
import type { ActionEntry } from '../core/model/stored/action-log.ts';
import type { Eviction } from '../core/model/stored/eviction.ts';
import type { Failover, SnapshotState } from '../core/model/stored/failover.ts';
import type { BalancerCounts, Incident, Summary } from '../core/model/stored/history.ts';
import type { Restart } from '../core/model/stored/restart.ts';
import type { ConfirmedKill } from '../core/model/witnessed-kills.ts';
import type { Policy } from '../core/policy.ts';
import type { RawRound } from '../prober/evaluate/responses.ts';

export interface Clock {
  nowMs(): number;
  /** Resolves after `ms`, or at once when `signal` aborts. Never rejects. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

export interface InventoryReader {
  /**
   * Reads one group's instances from AWS. Never rejects: a failed or lost AWS call gives `{ ok: false }`.
   *
   * @param known instances that were seen before. EC2 is asked about any that the group no longer lists.
   * @param followed the group that is being followed, for a fleet that selects its group by tag. If absent, the group
   * that receives traffic is read.
   */
  read(
    side: GroupColor,
    signal: AbortSignal,
    known?: readonly InstanceId[],
    followed?: Followed,
  ): Promise<Fallible<Inventory>>;
  /** Like `read`, but what AWS has lately throttled may be left unread, as far as the purpose allows. */
  readonly paced?: Readonly<Record<ReadPurpose, InventoryReader['read']>>;
}

/**
 * `watch`: a tick's routine read, of which any part can wait. `check`: the read just before an action, which always
 * covers the group and its instances. preconditions.ts uses no other part.
 */
export type ReadPurpose = 'watch' | 'check';

/**
 * Reads what a failover needs besides the inventories of the two groups. `Deps.move` is `null` if the fleet has no
 * routing to change.
 */
export interface FailoverReader {
  /** Where the load balancer routes traffic. Never rejects. */
  routing(signal: AbortSignal): Promise<Fallible<Routing>>;
  /** The status row of session replication. Never rejects. */
  courier(signal: AbortSignal): Promise<Fallible<ReplicationReport | null>>;
  /** The latest report on session snapshots. Never rejects. */
  vault(signal: AbortSignal): Promise<Fallible<SnapshotReport | null>>;
}

/** The load balancer's own metrics. */
export interface BalancerMetrics {
  /**
   * The group's counts in the latest complete minutes, oldest first. A minute without data is left out. Never rejects.
   * `followed` names the group of a fleet that selects it by tag.
   */
  read(side: GroupColor, signal: AbortSignal, followed?: string): Promise<Fallible<readonly BalancerCounts[]>>;
}

/** Runs the read-only check of session replication against these members. Never rejects; an error means "not checked". */
export type ReplicationChecker = (
  side: GroupColor,
  members: readonly InstanceRef[],
) => Promise<Fallible<ReplicationCheck>>;

export interface ProbeRequest {
  readonly fleet: string;
  /** The group that the members belong to. Each group has its own cluster name. */
  readonly side: GroupColor;
  readonly nodes: readonly InstanceRef[];
  /** The load balancer's addresses, which the prober uses for its self-test. */
  readonly balancerAddresses: readonly Address[];
  /** Deadline of each probe, in ms. */
  readonly probeDeadlineMs: number;
  readonly questions: ExtraProbes;
  /** What is already known about the members, which a prober needs to evaluate its own round. */
  readonly known?: Readonly<Record<InstanceId, MemberProbeHistory>>;
}

/** A prober in one zone. */
export interface Prober {
  readonly name: string;
  /**
   * Runs one probe round. Never rejects: a prober that does not respond gives a `failed` round. A prober that does not
   * evaluate its round returns the raw responses.
   */
  look(request: ProbeRequest, signal: AbortSignal): Promise<Round | RawRound>;
  /**
   * Sends one request through the load balancer, with the header that routes it to the group being verified. Never
   * rejects.
   */
  preview(request: PreviewRequest, signal: AbortSignal): Promise<Preview>;
}

export interface PreviewRequest {
  readonly fleet: string;
  readonly balancerAddresses: readonly Address[];
  readonly deadlineMs: number;
}

type Several<Kind extends Action['kind']> = readonly [
  Extract<Action, { kind: Kind }>,
  ...Extract<Action, { kind: Kind }>[],
];
/** Actions that differ only in their member. */
export type Batch = Several<'deregister'> | FenceBatch;
export type FenceBatch = Several<'fence' | 'lift'>;

export interface Actuator {
  /**
   * Makes one attempt at an action, on the group and targets of `side` (the active group) unless the action names
   * another. Never rejects: a rejected call is `failed`, and a lost response is `unknown`. `signal` aborts before the
   * lease expires. `followed` names the group of a fleet that selects it by tag.
   */
  perform(act: Action, side: GroupColor, signal: AbortSignal, followed?: string): Promise<ActionResult>;
  /**
   * Performs several actions with one call, and returns a result for each. If this method is absent, they are performed
   * one by one.
   */
  performBatch?(
    acts: Batch,
    side: GroupColor,
    signal: AbortSignal,
    followed?: string,
  ): Promise<readonly ActionResult[]>;
  /**
   * Sends a host query, which is the action `ask`; `perform` is never called with that action. The host's answer
   * arrives later, as the result of the SSM command. If this method is absent, hosts cannot be queried.
   */
  ask?(question: HostQuery, side: GroupColor, signal: AbortSignal): Promise<ActionResult>;
  /** The result of an SSM command on each of its hosts. Never rejects. */
  commandResults(command: AskedHosts, signal: AbortSignal): Promise<readonly CommandResult[]>;
}

/** Writes actions as shell commands, for an operator to run. It changes nothing itself. */
export interface CliWriter {
  /** Shell commands that make the script exit if it is run after `untilMs`, or in another AWS account. */
  checks(untilMs: number): readonly string[];
  /**
   * The shell commands for one action. Takes the same arguments as `Actuator.perform`. Never rejects; an error result
   * explains why the action is omitted.
   */
  commandsOf(
    act: Action,
    side: GroupColor,
    signal: AbortSignal,
    followed?: string,
  ): Promise<Fallible<readonly string[]>>;
}

/** An SSM command and the hosts that it was sent to. */
export interface AskedHosts {
  readonly commandId: string;
  readonly instanceIds: readonly InstanceId[];
}

/**
 * The lease on a fleet. Only the invocation that holds it may act. `untilMs` is on the holder's clock, so other
 * invocations add a margin for clock skew (lease.ts).
 */
export interface Lease {
  readonly holder: string;
  readonly untilMs: number;
}

/** The newest invocation that has registered to watch. The current lease holder hands over to it. */
export interface Successor {
  readonly id: string;
  readonly sinceMs: number;
}

/**
 * One fleet's row in the state table. Every write increments `version`, so an operator's pause makes the commit of any
 * plan that was made before it fail.
 */
export interface Row {
  readonly version: number;
  readonly state: State | null;
  readonly lease: Lease | null;
  readonly watcher: Successor | null;
  readonly pause: Pause | null;
  /** Operator commands, oldest first. */
  readonly orders: readonly OperatorCommand[];
}

/** What a pause needs of a row. `state` is also `null` if it cannot be read. */
export type PauseRow = Pick<Row, 'version' | 'state' | 'pause'>;

/** The incident history. It is stored separately, because the row keeps nothing about past incidents. */
export interface History {
  /** Writes entries of the action log, and is called again with their results. @throws StoreUnavailable */
  noteActions?(fleet: string, entries: readonly ActionEntry[], signal?: AbortSignal): Promise<void>;
  /** The entries between the two times, in any order. @throws StoreUnavailable */
  recallActions?(fleet: string, fromMs: number, toMs: number, signal?: AbortSignal): Promise<readonly ActionEntry[]>;
  /** Writes an incident, and is called again to update it. @throws StoreUnavailable */
  note(fleet: string, incident: Incident, signal?: AbortSignal): Promise<void>;
  /** The incidents that began between the two times, oldest first. @throws StoreUnavailable */
  recall(fleet: string, fromMs: number, toMs: number, signal?: AbortSignal): Promise<readonly Incident[]>;
}

/** Data that is safe to lose. It is kept outside the row, which is written every 5 s and billed by size. */
export interface Notes {
  /** `null`: no note exists. @throws StoreUnavailable */
  read(fleet: string, topic: Topic, signal?: AbortSignal): Promise<string | null>;
  /** Replaces the previous note. @throws StoreUnavailable */
  write(fleet: string, topic: Topic, text: string, signal?: AbortSignal): Promise<void>;
}
/**
 * The kinds of note:
 * - `memory`: members' memory trends (controller/memory-trends.ts).
 * - `audit`: the audit findings that have already been notified (audit/daily.ts).
 * - `doctor`: the last result of `quorate doctor` (doctor/record.ts).
 * - `backups`: the backup count that was last read from the hosts (controller/backup-reading.ts).
 */
export type Topic = 'memory' | 'audit' | 'doctor' | 'backups';

export interface StateStore {
  /** Absent: the store keeps no incident history. */
  readonly history?: History;
  /** Absent: the store keeps no notes. */
  readonly notes?: Notes;
  /**
   * The row, strongly consistent; `version` 0 when there is none yet.
   * @throws StoreUnavailable when it cannot be read, StateUnreadable when it is corrupt or from a newer schema.
   */
  load(fleet: string, signal?: AbortSignal): Promise<Row>;
  /**
   * Like `load`, but also for a row whose state or commands are corrupt or from a newer schema. Absent: `load` is used.
   * @throws StoreUnavailable, and StateUnreadable when the pause itself is corrupt.
   */
  readonly loadPause?: (fleet: string, signal?: AbortSignal) => Promise<PauseRow>;
  /**
   * Writes the state and the lease if the row still has `expectedVersion`.
   * @returns the new version, or `conflict` if another invocation or an operator wrote meanwhile.
   * @throws StoreUnavailable when the outcome is not known.
   */
  save(fleet: string, write: StateWrite, signal?: AbortSignal): Promise<{ version: number } | 'conflict'>;
  /** Registers `watcher` as successor unless a newer one is registered. @returns whether it is now the newest. */
  register(fleet: string, watcher: Successor, signal?: AbortSignal): Promise<boolean>;
  /**
   * Sets or clears the pause. With `expectedVersion` the write is conditional, so that no pause overwrites another.
   * @returns `conflict` if the row has another version; nothing was written.
   * @throws StoreUnavailable
   */
  setPause(
    fleet: string,
    pause: Pause | null,
    signal?: AbortSignal,
    expectedVersion?: number,
  ): Promise<'conflict' | undefined>;
  /** Adds an operator command. A duplicate id changes nothing. @throws StoreUnavailable */
  addOrder(fleet: string, order: OperatorCommand, signal?: AbortSignal): Promise<void>;
}

export interface StateWrite {
  readonly expectedVersion: number;
  readonly state: State;
  /** `null` releases the lease. */
  readonly lease: Lease | null;
}

/** The result of one tick, for logs, events and notifications. */
export interface TickReport {
  readonly fleet: string;
  readonly atMs: number;
  readonly tookMs: number;
  readonly mode: 'shadow' | 'act';
  readonly cluster: ClusterDiagnosis;
  readonly seats: number;
  readonly nodes: readonly Diagnosis[];
  readonly changes: readonly Change[];
  /** The members on which application requests fail. This shows the effect of a fault, not its source. */
  readonly symptoms: readonly InstanceId[];
  /** The fields named `...Before` hold the value before this tick; their counterparts hold the value after it. */
  readonly inFlightBefore: Eviction | null;
  readonly inFlight: Eviction | null;
  readonly finishingBefore: readonly Eviction[];
  readonly finishing: readonly Eviction[];
  /** The restarts in progress, and those of the last hour. Absent: none. */
  readonly restarts?: readonly Restart[];
  /** The conditional kills that their hosts confirmed in this tick. Absent: none. */
  readonly confirmedKills?: readonly ConfirmedKill[];
  readonly failoverBefore: Failover | null;
  readonly failover: Failover | null;
  /** The session replication report in this tick. `null`: it was not read, or there is none. */
  readonly carried: ReplicationReport | null;
  readonly vault: SnapshotState | null;
  /** The partitions whose sessions the recent departures are measured to have cost. Absent: nothing is measured. */
  readonly lostPartitions?: number;
  readonly plan: Plan;
  /**
   * The safety rule blocks of the previous tick, even if another invocation ran it. Absent if no previous tick is
   * known.
   */
  readonly heldBefore?: Summary['holds'];
  readonly outcome: PlanOutcome | null;
  /** The incident that is open, or that ended in this tick. */
  readonly incident?: Incident;
  /** The recent entries of the action log. */
  readonly actions?: readonly ActionEntry[];
  /** A one-sentence summary of the tick. */
  readonly sentence: string;
  /**
   * Present while requests are failing and no member has been identified as the cause. `sinceMs` is when that began.
   */
  readonly usersFail?: { readonly sinceMs: number; readonly isNew: boolean };
  /** Set when the group's desired capacity is 0, so that there is no cluster to evaluate. */
  readonly isScaledToZero?: true;
  /** The notification to send now, if any. */
  readonly message?: Message;
}

export interface Reporter {
  /** Sends events, metrics and log lines. Never rejects and never changes a decision. */
  report(report: TickReport, signal: AbortSignal): Promise<void>;
  /**
   * Sends a test notification through the same channel as all others. Absent: this reporter sends no notifications.
   * @param by who requested the test
   * @throws QuorateError when the notification was not accepted
   */
  notify?: (by: string) => Promise<void>;
  /**
   * Sends a notification that belongs to no incident. Absent: this reporter sends no notifications.
   * @throws QuorateError when the notification was not accepted
   */
  advise?: (advice: Advice) => Promise<void>;
}

export interface Advice {
  /** One short line in ASCII, with a phrase that the runbook indexes (text/subjects.ts). */
  readonly subject: `${string} ${'in an emergency' | 'seconds or sessions'}`;
  readonly lines: readonly string[];
  /** The `quorate` command that shows the details. */
  readonly command: string;
}

/** The input and the result of one tick. */
export interface TickRecord {
  readonly policy: Policy;
  /** The state that `step` was given. */
  readonly before: State;
  readonly observation: Observation;
  /** What `step` returned. The report's plan differs from it while the store is unavailable. */
  readonly decision: { readonly state: State; readonly plan: Plan };
  readonly report: TickReport;
}

/** The flight recorder. Neither method throws, and no decision depends on it. */
export interface Recorder {
  /** Called after the tick's actions. Returns at once: storage is written in the background. */
  record(tick: TickRecord): void;
  /** Stores what is still buffered. Called after the lease is released, and ends within seconds. */
  finish(): Promise<void>;
}

export interface Deps {
  readonly clock: Clock;
  readonly inventory: InventoryReader;
  readonly move: FailoverReader | null;
  readonly observers: readonly Prober[];
  readonly actuator: Actuator;
  readonly store: StateStore;
  readonly reporter: Reporter;
  /** The flight recorder. If absent, ticks are not recorded. */
  readonly recorder?: Recorder;
  /** Checks session replication. Absent if the fleet replicates no sessions. */
  readonly checkReplication?: ReplicationChecker;
  /** Absent if the load balancer's metrics are not read for this fleet. */
  readonly balancerMetrics?: BalancerMetrics;
  /** Writes the shell commands that `quorate plan` prints in shadow mode. If absent, it prints none. */
  readonly cli?: CliWriter;
}
