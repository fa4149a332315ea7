/** What one tick needs from the outside. The interfaces are as small as possible, so that real and simulated parts behave alike. */
import type { SightedRound } from '../adapters/hazelcast/judge/sight.ts';
import type { Act, Change, Hold, Outcome, Performed, Plan, Question } from '../core/acts.ts';
import type { Incident, Summary } from '../core/history.ts';
import type {
  Address,
  CommandResult,
  CourierReport,
  InstanceId,
  Inventory,
  Known,
  Observation,
  Order,
  Pause,
  Preview,
  Questions,
  Reading,
  Round,
  Routing,
  SideName,
  Target,
  VaultReport,
} from '../core/observation.ts';
import type { Policy } from '../core/policy.ts';
import type {
  ClusterDiagnosis,
  Diagnosis,
  Eviction,
  Failover,
  State,
  VaultMemory,
} from '../core/state.ts';

export interface Clock {
  nowMs(): number;
  /** Resolves after `ms`, or at once when `signal` aborts. Never rejects. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

export interface InventoryReader {
  /**
   * Never rejects: what AWS refuses or loses is `{ ok: false }`.
   *
   * @param known instances that were seen before: what becomes of one that the group no longer lists is asked of EC2
   */
  read(
    side: SideName,
    signal: AbortSignal,
    known?: readonly InstanceId[],
  ): Promise<Reading<Inventory>>;
}

/** What a move to the other side needs to see beyond the two groups. `null` in `Deps`: the fleet has no routing to change. */
export interface MoveReader {
  /** Where the load balancer sends users. Never rejects. */
  routing(signal: AbortSignal): Promise<Reading<Routing>>;
  /** The courier's own row. Never rejects. */
  courier(signal: AbortSignal): Promise<Reading<CourierReport | null>>;
  /** The vault's last report. Never rejects. */
  vault(signal: AbortSignal): Promise<Reading<VaultReport | null>>;
}

export interface LookRequest {
  readonly fleet: string;
  /** The side that the nodes belong to: each has a cluster name of its own. */
  readonly side: SideName;
  readonly nodes: readonly Target[];
  /** Addresses for the self-test. */
  readonly balancerAddresses: readonly Address[];
  /** Deadline of each probe, in ms. */
  readonly probeDeadlineMs: number;
  readonly questions: Questions;
  /** What is remembered of the nodes: for a prober that judges its own round. */
  readonly known?: Readonly<Record<InstanceId, Known>>;
}

/** A prober in one zone. */
export interface Observer {
  readonly name: string;
  /** Never rejects: an observer that does not answer gives a `failed` round. One that does not judge gives what it was answered. */
  look(request: LookRequest, signal: AbortSignal): Promise<Round | SightedRound>;
  /** One call of the application through the load balancer with the header that leads to the side in preview. Never rejects. */
  preview(request: PreviewRequest, signal: AbortSignal): Promise<Preview>;
}

export interface PreviewRequest {
  readonly fleet: string;
  readonly balancerAddresses: readonly Address[];
  readonly deadlineMs: number;
}

export interface Actuator {
  /**
   * Performs one act with one attempt, on the group and targets of `side`: the one that carries the traffic, unless the act
   * names another. Never rejects: a refusal is `failed`, a lost reply `unknown`.
   * `signal` aborts before the lease ends.
   */
  perform(act: Act, side: SideName, signal: AbortSignal): Promise<Performed>;
  /** Takes the act `ask`, which `perform` never gets: the host's answer is the command's result. Absent: hosts cannot be asked. */
  ask?(question: Question, side: SideName, signal: AbortSignal): Promise<Performed>;
  /** What became of a command on each host that was asked. Never rejects. */
  commandResults(command: AskedHosts, signal: AbortSignal): Promise<readonly CommandResult[]>;
}

/** A command and the hosts that were asked to run it. */
export interface AskedHosts {
  readonly commandId: string;
  readonly instanceIds: readonly InstanceId[];
}

/** Held by the one invocation that may act; time on the holder's clock plus a margin. */
export interface Lease {
  readonly holder: string;
  readonly untilMs: number;
}

/** The newest invocation that asked to watch: the current holder hands over to it. */
export interface Watcher {
  readonly id: string;
  readonly sinceMs: number;
}

/** One fleet's row. Every write, by whomever, raises `version`; so a pause beats a plan made before it. */
export interface Row {
  readonly version: number;
  readonly state: State | null;
  readonly lease: Lease | null;
  readonly watcher: Watcher | null;
  readonly pause: Pause | null;
  /** What people asked for by hand, oldest first. */
  readonly orders: readonly Order[];
}

/** Incidents for people who ask afterwards: beside the row, which says nothing of what is over. */
export interface History {
  /** Writes one down, once more as it goes on. @throws StoreUnavailable */
  note(fleet: string, incident: Incident, signal?: AbortSignal): Promise<void>;
  /** Those that began between the two times, oldest first. @throws StoreUnavailable */
  recall(
    fleet: string,
    fromMs: number,
    toMs: number,
    signal?: AbortSignal,
  ): Promise<readonly Incident[]>;
}

/** What may be lost, beside the row: that is written every 5 s, and DynamoDB charges by its size. */
export interface Notes {
  /** `null`: there is none. @throws StoreUnavailable */
  read(fleet: string, topic: Topic, signal?: AbortSignal): Promise<string | null>;
  /** In place of the last one. @throws StoreUnavailable */
  write(fleet: string, topic: Topic, text: string, signal?: AbortSignal): Promise<void>;
}
/** How members' memory fills (loop/filling.ts); which findings of an audit people know (audit/daily.ts). */
export type Topic = 'memory' | 'audit';

export interface StateStore {
  /** Absent: it keeps none. */
  readonly history?: History;
  /** Absent: it keeps none. */
  readonly notes?: Notes;
  /**
   * The row, strongly consistent; `version` 0 when there is none yet.
   * @throws StoreUnavailable when it cannot be read, StateUnreadable when it is corrupt or from a newer schema.
   */
  load(fleet: string, signal?: AbortSignal): Promise<Row>;
  /**
   * Writes state and lease if the row still has `expectedVersion`.
   * @returns the new version, or `conflict` when another invocation or a person wrote meanwhile.
   * @throws StoreUnavailable when the outcome is not known.
   */
  save(
    fleet: string,
    write: StateWrite,
    signal?: AbortSignal,
  ): Promise<{ version: number } | 'conflict'>;
  /** Registers `watcher` as successor unless a newer one is registered. @returns whether it is now the newest. */
  register(fleet: string, watcher: Watcher, signal?: AbortSignal): Promise<boolean>;
  /**
   * Sets or lifts the pause; with `expectedVersion` only if the row still has that, so that no pause overwrites another.
   * @returns `conflict` when it has not: nothing was written.
   * @throws StoreUnavailable
   */
  setPause(
    fleet: string,
    pause: Pause | null,
    signal?: AbortSignal,
    expectedVersion?: number,
  ): Promise<'conflict' | undefined>;
  /** Adds an order; one with an id that is there already changes nothing. @throws StoreUnavailable */
  addOrder(fleet: string, order: Order, signal?: AbortSignal): Promise<void>;
}

export interface StateWrite {
  readonly expectedVersion: number;
  readonly state: State;
  /** `null` releases the lease. */
  readonly lease: Lease | null;
}

/** One tick, for logs, events and people. */
export interface Report {
  readonly fleet: string;
  readonly atMs: number;
  readonly tookMs: number;
  readonly mode: 'shadow' | 'act';
  readonly cluster: ClusterDiagnosis;
  readonly seats: number;
  readonly nodes: readonly Diagnosis[];
  readonly changes: readonly Change[];
  /** Nodes whose application fails users: what the fault does, not where it sits. */
  readonly symptoms: readonly InstanceId[];
  /** Before this tick, and after it. */
  readonly inFlightBefore: Eviction | null;
  readonly inFlight: Eviction | null;
  readonly finishingBefore: readonly Eviction[];
  readonly finishing: readonly Eviction[];
  readonly failoverBefore: Failover | null;
  readonly failover: Failover | null;
  /** The courier's report in this tick; `null`: it was not asked, or said nothing. */
  readonly carried: CourierReport | null;
  readonly vault: VaultMemory | null;
  readonly plan: Plan;
  /** What held at the last tick, also where that was another invocation's; absent: nothing is known of one. */
  readonly heldBefore?: Summary['holds'];
  readonly outcome: Outcome | null;
  /** Under way, or ended in this tick. */
  readonly incident?: Incident;
  /** The tick in one plain sentence. */
  readonly sentence: string;
  /** Users fail and no member is to blame, since then; absent: they do not. */
  readonly usersFail?: { readonly sinceMs: number; readonly isNew: boolean };
  /** The group's desired capacity is 0, so there is no cluster to judge. */
  readonly isScaledToZero?: true;
  /** What people are to be told now; absent: nothing. */
  readonly message?: Message;
}

/** The words are in report/message.ts. */
export interface Message {
  /** An incident begins, needs a person, still needs one, or is over. `advice` is a reminder that belongs to no incident. */
  readonly moment: 'begun' | 'person' | 'reminder' | 'over' | 'advice';
  /**
   * `lost`: the majority; `held`: a rail keeps Quorate from acting; `short`: a member is missing, and none comes; `memory`: a member will
   * run out of it; `release`: most members will; `left`: users fail, and their cure is left to Auto Scaling. The topics from `member`
   * to `slow` are kinds of impact (core/impact.ts); `paused`, `retained` and `suspended` are reminders (report/reminders.ts).
   */
  readonly topic:
    | 'lost'
    | 'held'
    | 'failover'
    | 'eviction'
    | 'replacement'
    | 'users'
    | 'short'
    | 'memory'
    | 'release'
    | 'left'
    | 'member'
    | 'blind'
    | 'unrouted'
    | 'backups'
    | 'launch'
    | 'slow'
    | 'sessions'
    | 'rollback'
    | 'paused'
    | 'retained'
    | 'suspended'
    | 'over';
  /** When the incident began; also its name. */
  readonly sinceMs: number;
  readonly victims: readonly InstanceId[];
  /** Why it waits for a person. */
  readonly holds: readonly Hold[];
  readonly state: State;
  /** The same with what mode `act` would have begun; no other one where that is the mode. */
  readonly planned: State;
  readonly pause: Pause | null;
}

export interface Reporter {
  /** Sends events, metrics and log lines. Never rejects and never changes a decision. */
  report(report: Report, signal: AbortSignal): Promise<void>;
  /**
   * Tells people that this is only a test, by the way of all messages. Absent: it tells nobody.
   * @param by who asked for it
   * @throws QuorateError when it was not taken
   */
  notify?: (by: string) => Promise<void>;
  /**
   * Tells people by the same way what no incident is about. Absent: it tells nobody.
   * @throws QuorateError when it was not taken
   */
  advise?: (advice: Advice) => Promise<void>;
}

export interface Advice {
  /** One short line in ASCII. */
  readonly subject: string;
  readonly lines: readonly string[];
  /** Of `quorate`, which tells more. */
  readonly command: string;
}

/** The input and the result of one tick. */
export interface TickRecord {
  readonly policy: Policy;
  /** The state that `step` was given. */
  readonly before: State;
  readonly observation: Observation;
  /** What `step` returned. The report's plan differs from it while the store is unavailable. */
  readonly stepped: { readonly state: State; readonly plan: Plan };
  readonly report: Report;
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
  readonly move: MoveReader | null;
  readonly observers: readonly Observer[];
  readonly actuator: Actuator;
  readonly store: StateStore;
  readonly reporter: Reporter;
  /** Absent: nothing is recorded. */
  readonly recorder?: Recorder;
}
