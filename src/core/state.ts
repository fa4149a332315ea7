/**
 * What a tick finds a fleet's nodes and clusters to be, and what is remembered of everything that was begun. What is remembered of the
 * members is in side.ts. What is stored is inferred from the schema that reads it.
 *
 * Times are milliseconds since the epoch on the controller's clock. Observers' clocks are never used.
 */

import * as v from 'valibot';
import { Incident, Summary, Told } from './history.ts';
import {
  Address,
  type DataOf,
  type Evidence,
  InstanceId,
  OrderKind,
  SideName,
  Target,
  VaultReport,
} from './observation.ts';
import {
  type ClusterCondition,
  EMPTY_SIDE,
  NodeCondition,
  type Seat,
  type SideMemory,
} from './side.ts';

const Ms = v.number();
const MsOrNull = v.nullable(Ms);
const Whole = v.pipe(v.number(), v.integer());
/** Absent, or true. */
const True = v.exactOptional(v.literal(true));

export interface Diagnosis {
  readonly instanceId: InstanceId;
  readonly address: Address;
  readonly condition: NodeCondition;
  /** Present while the node misbehaves, acted on or not. */
  readonly suspicion: Suspicion | null;
  /** One clause for people: which evidence, from which source. */
  readonly because: string;
  /** Its host runs no commands: it is unreachable, or its SSM agent is lost. Then only its peers can shut it out. */
  readonly hostSilent: boolean;
  readonly shortage?: Shortage;
  /** The others wait for it, and people have taken it out of the group's service: they decide. */
  readonly isLeftToPeople?: true;
  /** The member gives Hazelcast-level answers, even if it is stalled or an island. The gate protects its data. */
  readonly isResponsive?: true;
  /** The member's canary replies have been late for some time. `tookMs` is the latest such reply. */
  readonly slow?: { readonly sinceMs: number; readonly tookMs: number };
}

/** Conditions in which a member is taken out. */
export const EVICTABLE: readonly Diagnosis['condition'][] = [
  'Zombie',
  'Stuck',
  'Dead',
  'Island',
  'Ghost',
];
export const isEvictable = ({ condition, suspicion }: Diagnosis, nowMs: number): boolean =>
  EVICTABLE.includes(condition) && suspicion !== null && nowMs >= suspicion.ripeAtMs;

/** The others list such a member, and wait for it. */
export const HURTING: readonly Diagnosis['condition'][] = ['Zombie', 'Stuck', 'Ghost'];

/** A running count of misbehaviour, from the first failed probe. */
export interface Suspicion {
  readonly evidence: Evidence;
  readonly sinceMs: number;
  /** When the tolerance for this evidence runs out. */
  readonly ripeAtMs: number;
  readonly cause: string;
}

/** A suspicion whose tolerance still runs; `null`: there is none. While a member boots, silence is what is expected of it. */
export const toleratedSuspicion = (
  { suspicion, condition }: Pick<Diagnosis, 'suspicion' | 'condition'>,
  nowMs: number,
): Suspicion | null =>
  suspicion === null || condition === 'Starting' || nowMs >= suspicion.ripeAtMs ? null : suspicion;

export interface ClusterDiagnosis {
  readonly condition: ClusterCondition;
  readonly because: string;
  /** The largest set whose members work and list each other, by instance id. */
  readonly core: readonly InstanceId[];
  /** Quorum is lost only because responsive members that list each other are stalled. */
  readonly isStalled?: true;
}

/** It has its majority, so a sick member can be evicted. */
export const isCurable = ({ condition }: Pick<ClusterDiagnosis, 'condition'>): boolean =>
  condition === 'Quorate' || condition === 'Degraded';

/** Which memory a member runs out of, and in how many ms. */
export interface Shortage {
  readonly of: 'Metaspace' | 'heap';
  readonly inMs: number;
  /** Most members fill: then it is no member's own fault, but that of what all of them run. */
  readonly isShared?: boolean;
}

/** What one look says of one side, with what is remembered of it from now on. */
export interface SideDiagnosis {
  readonly nodes: readonly Diagnosis[];
  readonly cluster: ClusterDiagnosis;
  readonly memory: SideMemory;
}

/** More than half of the seats. 3 -> 2, 4 -> 3, 5 -> 3. */
export const majorityOf = (seats: number): number => Math.floor(seats / 2) + 1;

export const isHeldBy =
  (core: readonly InstanceId[]) =>
  ({ instanceId }: Seat): boolean =>
    instanceId !== null && core.includes(instanceId);

/** One host that was asked to refuse a victim's address, or to accept it again. */
const FencedHost = v.looseObject({
  instanceId: InstanceId,
  wanted: v.picklist(['fence', 'lift']),
  status: v.picklist(['asked', 'done', 'failed']),
  askedAtMs: Ms,
  /** SSM's; `null` while the call's answer is not known. */
  commandId: v.nullable(v.string()),
  detail: v.string(),
});
export type FencedHost = DataOf<typeof FencedHost>;

/** The firewall rules on peers' hosts against one victim. The record stays until every host has removed its rule (I8). */
const Fence = v.looseObject({
  fence: Whole,
  instanceId: InstanceId,
  address: Address,
  /** Of its instance, as EC2 gave them: its peers may know it by one of them. */
  otherAddresses: v.exactOptional(v.array(Address)),
  /** The victim was the master: all of its peers or none (fence.ts). */
  isMaster: v.boolean(),
  /** When the hosts remove the rule by themselves. */
  untilMs: Ms,
  hosts: v.array(FencedHost),
});
export type Fence = DataOf<typeof Fence>;

/** A member that still works is replaced in good order: a spare first, then it goes. */
const Retirement = v.looseObject({
  fence: Whole,
  instanceId: InstanceId,
  address: Address,
  because: v.string(),
  orderId: v.nullable(v.string()),
  startedAtMs: Ms,
  /** The group's desired capacity while the member is in standby: the undo restores it. */
  desired: v.number(),
  /** Instances that were there before the spare. */
  veterans: v.array(InstanceId),
  phase: v.picklist(['spare', 'safe', 'drain', 'stop', 'undo']),
  phaseSinceMs: Ms,
  /** Whether the act of this phase was accepted; of `undo`: whether the way back into service may have been. */
  isAsked: v.boolean(),
  commandId: v.nullable(v.string()),
});
export type Retirement = DataOf<typeof Retirement>;

/** A past kill, for the budget (I9). */
const Kill = v.looseObject({
  atMs: Ms,
  seat: v.nullable(v.number()),
  instanceId: InstanceId,
  /** Since when the victim had failed; absent in rows of earlier versions. */
  failingSinceMs: v.exactOptional(Ms),
});
export type Kill = DataOf<typeof Kill>;

const Rung = v.looseObject({
  rung: v.picklist(['deregister', 'kill', 'fence', 'replace', 'terminate']),
  startedAtMs: Ms,
  deadlineMs: Ms,
  outcome: v.picklist(['pending', 'done', 'failed', 'unknown', 'skipped']),
  detail: v.string(),
  /** SSM command id of a kill. */
  commandId: v.nullable(v.string()),
});
export type Rung = DataOf<typeof Rung>;
export type RungName = Rung['rung'];

/** An eviction, as a state machine that any later invocation can pick up (I6). */
export const Eviction = v.looseObject({
  /** Fence number: hosts refuse a lower one for the same victim. */
  fence: Whole,
  instanceId: InstanceId,
  address: Address,
  condition: NodeCondition,
  failingSinceMs: Ms,
  startedAtMs: Ms,
  /** When the last look confirmed the verdict; from here only forward, as long as the look is fresh. */
  confirmedAtMs: MsOrNull,
  /** Gone from every core member's list. */
  evictedAtMs: MsOrNull,
  /** `order`, `retirement`: no look stands it down. */
  begunBy: v.optional(v.picklist(['tolerance', 'order', 'retirement']), 'tolerance'),
  orderId: v.optional(v.nullable(v.string()), null),
  /** What is wrong with a responsive victim (safety/remedy.ts). Absent: the victim was not responsive. */
  symptom: v.exactOptional(v.string()),
  /** The next eviction no longer waits for this one (evict/finishing.ts). At most one eviction lacks this (I1). */
  isFinishing: True,
  rungs: v.array(Rung),
});
export type Eviction = DataOf<typeof Eviction>;

/** The last kill of a responsive member, remembered until its symptom has gone (safety/remedy.ts). */
const Remedy = v.looseObject({
  fence: Whole,
  instanceId: InstanceId,
  symptom: v.string(),
  /** The kill, or the last time that another member had the symptom past its tolerance. */
  seenAtMs: Ms,
});

/** Auto Scaling's own health checks, held still while users fail on several members (auto-scaling.ts). */
const Still = v.looseObject({
  side: SideName,
  /** Those that Quorate has suspended; empty: a first bad round was seen, and nothing is held yet. */
  processes: v.array(v.string()),
  /** The last round in which users failed on several members. */
  badAtMs: Ms,
  /** When Quorate was last evicting or protecting a member; absent in rows of earlier versions. */
  curingAtMs: v.exactOptional(Ms),
  /** When a schedule of AWS lets them go, if no watcher does before. */
  untilMs: Ms,
  /** How often in a row the call that makes this schedule timed out or was throttled. */
  scheduleMisses: v.exactOptional(Whole),
});
export type Still = DataOf<typeof Still>;

/** What a host said about the member's service, in the words of infra/documents/ask-host.sh. */
const HostReport = v.looseObject({
  askedAtMs: Ms,
  service: v.string(),
  /** When the running process started; `null`: no process runs, or the host did not say. */
  startedAtMs: MsOrNull,
  isStopping: True,
});
export type HostReport = DataOf<typeof HostReport>;

/** One failure of a member, from its first failed probe until it is healthy again. */
const Outage = v.looseObject({
  sinceMs: Ms,
  /** What the probes find at the member's port: `open`, `closed` or `unreachable`. */
  port: v.string(),
  /** The process that failed is gone or may be, and another one may be starting. */
  mayRestart: v.boolean(),
  /** The host could not be reached at some time. */
  wasUnreachable: v.boolean(),
  /** Quorate has asked the host to kill the member, so a stopped service is not an operator's doing. */
  wasKilled: v.boolean(),
  /** The last start, reboot, pause or gap in observation. An older report is outdated. */
  changedAtMs: Ms,
  /** When the startup grace began. */
  graceFromMs: Ms,
});
export type Outage = DataOf<typeof Outage>;

/** The one record of a host: the open question, its last report, and the outage of its member (judge/host-reports.ts). */
const AskedHost = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  askedAtMs: v.number(),
  /** SSM's, while there is no answer yet. */
  commandId: v.nullable(v.string()),
  /** The member's JVM has no memory left. */
  isExhausted: v.boolean(),
  report: v.exactOptional(HostReport),
  outage: v.exactOptional(Outage),
});
export type AskedHost = DataOf<typeof AskedHost>;

/**
 * A member outside the cluster that is deregistered until it recovers or is evicted (evict/aside.ts). `untilMs`, `askedAtMs`, `service`
 * and `isStartedAgain` are copies from the host's record, for status and for earlier versions; nothing is decided by them.
 */
const Aside = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  failingSinceMs: v.number(),
  /** The end of the startup grace. */
  untilMs: v.number(),
  /** The load balancer has confirmed the deregistration. */
  isOut: v.boolean(),
  askedAtMs: v.number(),
  /** Always `null`; earlier versions keep their question to the host here. */
  commandId: v.nullable(v.string()),
  service: v.nullable(v.string()),
  isStartedAgain: v.optional(v.boolean(), false),
  /** How often the load balancer was to leave it out. */
  deregistrations: v.exactOptional(v.number()),
  /** Others had taken it out of the load balancer before, and it is theirs to put back. */
  wasOut: v.exactOptional(v.boolean()),
});
export type Aside = DataOf<typeof Aside>;

/** The result of a person's order, kept under its request id. */
const OrderRecord = v.looseObject({
  id: v.string(),
  kind: OrderKind,
  /** `null`: it is about the whole fleet. */
  instanceId: v.nullable(InstanceId),
  by: v.string(),
  /** `accepted`: begun, and what follows is told like any other eviction. */
  status: v.picklist(['accepted', 'refused', 'done']),
  /** For people: why not, or how it ended. */
  detail: v.string(),
  atMs: Ms,
});
export type OrderRecord = DataOf<typeof OrderRecord>;

/** The new side has its instances, and users are still on the old one. */
export const PREPARING_PHASES = ['form', 'copy', 'isolate', 'level', 'restore', 'verify'] as const;

/**
 * In order. `launch`: the new side gets its instances. `form`: they find each other, and no other member. `copy`: the courier
 * carries all sessions once. `isolate`: sick members of the old side are killed, so that their copies become readable.
 * `level`: both sides are kept level. `restore`: instead of these three, the vault's last generation is put into the new side.
 * `verify`: a call through the load balancer reaches the new side and is answered. `switch`: users go there. `drain`: calls of
 * the old side end. `retire`: the old side goes. `undo`: from any of them back.
 *
 * A rebuilding in place knows `replace`, `form` and `settle` only.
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

/** One thing that was changed, as it was before; struck out once the world shows it again. */
const Changed = v.variant('what', [
  v.looseObject({ what: v.literal('processes'), side: SideName, processes: v.array(v.string()) }),
  v.looseObject({
    what: v.literal('size'),
    side: SideName,
    min: v.number(),
    desired: v.number(),
    /** Its members hold sessions that have since changed elsewhere: all of them are replaced by new ones. */
    isStale: True,
  }),
  /** It was in standby when users left its side (rung 0), so the group's size does not remove it. */
  v.looseObject({ what: v.literal('standby'), side: SideName, node: Target }),
  v.looseObject({ what: v.literal('preview'), side: SideName }),
  v.looseObject({
    what: v.literal('courier'),
    job: v.number(),
    /** It restores the vault: no member could be read on the side that users left. */
    isRestoring: True,
    /** Its row tells the job to end: a courier that has not begun yet never will. */
    isToldToEnd: True,
  }),
]);
export type Changed = DataOf<typeof Changed>;

const inEveryPhase = {
  /** Also the courier's job number. */
  fence: Whole,
  /** The job that is undone: what users have done on the new side since is carried back. */
  undoes: v.optional(v.nullable(v.number()), null),
  path: v.picklist(['move', 'rebuild']),
  because: v.string(),
  /** For people, told before anything is done: what is expected to be lost. */
  expected: v.string(),
  begunBy: v.picklist(['loss', 'order']),
  /** Asked for of a cluster that works, and only for as long as it does. */
  isPlanned: v.optional(v.boolean(), false),
  orderId: v.nullable(v.string()),
  /** An operator gave the command `failover`, which overrides the gate. */
  isForced: v.exactOptional(v.boolean()),
  /** Present in a move back after an `abort`: whether the way there had copied every session. */
  wasCopied: v.exactOptional(v.boolean()),
  from: SideName,
  /** The same in a rebuilding. */
  to: SideName,
  /** How many members the new cluster shall have. */
  size: v.number(),
  startedAtMs: Ms,
  phaseSinceMs: Ms,
  /** Oldest first; undone from the end. */
  changed: v.array(Changed),
  /** The courier's last new report, and when it came. */
  courier: v.nullable(
    v.looseObject({
      beat: v.number(),
      heardAtMs: Ms,
      /** The courier was started then and has not reported yet: the report in its row is an earlier courier's. */
      isAwaited: True,
    }),
  ),
  /** When the sick members of the old side were last asked to be killed; 0: never. */
  isolatedAtMs: v.optional(Ms, 0),
};

/**
 * The state machine of a move to the other side, or of a rebuild in place. It is in the row, so that any later invocation resumes it
 * where the last one crashed (I6), and everything that was changed is changed back (I8).
 */
export const Failover = v.variant('phase', [
  v.looseObject({ ...inEveryPhase, phase: v.picklist(FORWARD_PHASES) }),
  v.looseObject({
    ...inEveryPhase,
    phase: v.literal('undo'),
    undoneFor: v.nullable(v.string(), 'the reason was not kept'),
    /** It is undone for another reason than the standby: that one is tried again. */
    isStandbyFit: True,
    /** A person's `abort` before users were known to have moved: should they have, they move back. `null`: none. */
    abortedFor: v.optional(v.nullable(v.string()), null),
    /** The load balancer was asked to switch before: only its own state tells where users are. */
    isSwitchAsked: v.optional(v.boolean(), false),
  }),
]);
export type Failover = DataOf<typeof Failover>;
type Undoing = Extract<Failover, { phase: 'undo' }>;

/** Why it is undone; `null` while it goes forward. */
export const reasonToUndo = (failover: Failover): string | null =>
  failover.phase === 'undo' ? failover.undoneFor : null;

/** Into a phase that goes forward, without what only an undoing has. */
export const onward = (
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

const VaultMemory = v.looseObject({
  /** When a generation was last asked for; 0: never. */
  askedAtMs: Ms,
  word: v.nullable(VaultReport),
});
export type VaultMemory = DataOf<typeof VaultMemory>;

/** The previous group, left running after a failover without a verified copy of its sessions (failover/retained.ts). */
const Retained = v.looseObject({
  side: SideName,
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

/** What is remembered of a fleet beside its sides: everything that was begun. */
export const FleetMemory = v.looseObject({
  /** The side that carries the traffic. */
  active: v.optional(SideName, 'blue'),
  fence: Whole,
  /** Members that may come back by themselves. */
  aside: v.optional(v.array(Aside), []),
  still: v.optional(v.nullable(Still), null),
  asked: v.exactOptional(v.array(AskedHost)),
  kills: v.array(Kill),
  remedy: v.exactOptional(Remedy),
  retirement: v.optional(v.nullable(Retirement), null),
  /** No retirement before this time: the last one could not get a spare. */
  retireAfterMs: v.optional(Ms, 0),
  fences: v.optional(v.array(Fence), []),
  failover: v.optional(v.nullable(Failover), null),
  retained: v.exactOptional(Retained),
  /** No automatic failover before this time: the last one failed, or a person aborted it. */
  failoverAfterMs: v.optional(Ms, 0),
  /** No automatic move to the standby before this time: the last one failed, and the fleet is rebuilt in place. */
  standbyAfterMs: v.optional(Ms, 0),
  /** `null`: nothing of a vault is known. */
  vault: v.optional(v.nullable(VaultMemory), null),
  /** Newest last. */
  orders: v.optional(v.array(OrderRecord), []),
  /** Absent in rows of versions that did not write it. */
  summary: v.exactOptional(Summary),
  /** Under way, or ended in the last tick. Absent: none. */
  incident: v.exactOptional(Incident),
  /** Absent while nothing is wrong. */
  told: v.exactOptional(Told),
  /** When each standing reminder is due next (report/reminders.ts). Absent: there is none. */
  reminders: v.exactOptional(v.record(v.string(), Ms)),
});

export interface State extends DataOf<typeof FleetMemory> {
  /** The one without traffic is remembered only while a move is under way. */
  readonly sides: Readonly<Record<SideName, SideMemory>>;
  /** All evictions that are not over, oldest first. The one in flight is the last. */
  readonly evictions: readonly Eviction[];
}

export const evictionsOf = ({ evictions }: Pick<State, 'evictions'>): readonly Eviction[] =>
  evictions;

/** An eviction, a replacement in good order or a failover has begun, and is not over. */
export const isUnderWay = (state: State): boolean =>
  state.evictions.length > 0 || state.retirement !== null || state.failover !== null;

export const INITIAL_STATE: State = {
  active: 'blue',
  sides: { blue: EMPTY_SIDE, green: EMPTY_SIDE },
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

export const rungOf = (eviction: Eviction, name: RungName): Rung | undefined =>
  eviction.rungs.find(({ rung }) => rung === name);

/** The command whose fate is wanted this tick. */
export const commandInFlight = (eviction: Eviction): string | null => {
  const kill = rungOf(eviction, 'kill');
  return kill?.outcome === 'pending' ? kill.commandId : null;
};

/** Keeps only the fact that the eviction was begun: it is judged from the start, and then resumed or undone. */
export const asUnconfirmed = (eviction: Eviction): Eviction => ({
  ...eviction,
  confirmedAtMs: null,
  evictedAtMs: null,
  rungs: [],
});

/** Records how an accepted order ended. */
export const withEnd = (
  orders: State['orders'],
  orderId: string | null,
  end: Pick<OrderRecord, 'status' | 'detail' | 'atMs'>,
): State['orders'] =>
  orders.map((order) =>
    order.id === orderId && order.status === 'accepted' ? { ...order, ...end } : order,
  );

export const hostOf = ({ asked = [] }: State, instanceId: InstanceId): AskedHost | undefined =>
  asked.find((each) => each.instanceId === instanceId);

export const activeSide = ({ active, sides }: Pick<State, 'active' | 'sides'>): SideMemory =>
  sides[active];

/** The first of these addresses that a member of the side lists; `undefined`: none does. */
export const listedOn = (
  { nodes }: Pick<SideMemory, 'nodes'>,
  targets: readonly { readonly address: string }[],
): string | undefined =>
  Object.values(nodes)
    .flatMap(({ view }) => view ?? [])
    .find((each) => targets.some(({ address }) => address === each));

/** With something else remembered of one member of the active side, if it is known at all. */
export const withNode = (
  state: State,
  instanceId: InstanceId,
  change: Partial<SideMemory['nodes'][InstanceId]>,
): State => {
  const { nodes } = activeSide(state);
  const node = nodes[instanceId];
  return node === undefined
    ? state
    : withSide(state, state.active, { nodes: { ...nodes, [instanceId]: { ...node, ...change } } });
};

export const withSide = (state: State, side: SideName, change: Partial<SideMemory>): State => ({
  ...state,
  sides: { ...state.sides, [side]: { ...state.sides[side], ...change } },
});
