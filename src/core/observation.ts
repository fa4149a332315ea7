/**
 * What one tick sees: what probers find of the nodes, what AWS says of them, what people ask, and how far a move is. Data only, and what a
 * node says is only ever evidence. A prober knows the kind of cluster and judges its own answers, so that nothing else in the core has to
 * know what members of that kind can be asked, or how they answer.
 *
 * Times are milliseconds since the epoch on the controller's clock. Observers' clocks are never used.
 *
 * What is stored in a row is declared once, as the schema that reads it; its type is inferred. A field that older versions did not write
 * has a default there or may be absent.
 */

import * as v from 'valibot';

/** What a schema lets through: read-only, and without the unknown fields of other versions, which a row keeps all the same. */
export type DataOf<Schema extends v.GenericSchema> = KnownFields<v.InferOutput<Schema>>;
type KnownFields<T> = T extends readonly (infer Item)[]
  ? readonly KnownFields<Item>[]
  : T extends object
    ? { readonly [Key in keyof T as unknown extends T[Key] ? never : Key]: KnownFields<T[Key]> }
    : T;

export const InstanceId = v.string();
export type InstanceId = string;
/** IPv4 address as EC2 gives it. */
export const Address = v.string();
export type Address = string;
export const Count = v.pipe(v.number(), v.integer(), v.minValue(0));

/** A node by the names that AWS gives it. */
export const Target = v.looseObject({ instanceId: InstanceId, address: Address });
export type Target = DataOf<typeof Target>;

/** The names alone, of whatever else is known of a node. */
export const targetOf = ({ instanceId, address }: Target): Target => ({ instanceId, address });

/** For lists of whatever is kept by instance. */
export const isSame =
  (one: Pick<Target, 'instanceId'>) =>
  (other: { readonly instanceId: InstanceId | null }): boolean =>
    one.instanceId === other.instanceId;

/**
 * A fleet has one place to live, and may have a second one to move to: blue is the group of the fleets file, green its
 * standby. One of them carries the traffic. They swap roles with every move, and Quorate never moves back by itself (I10).
 */
export const SideName = v.picklist(['blue', 'green']);
export type SideName = DataOf<typeof SideName>;

export const otherSide = (side: SideName): SideName => (side === 'blue' ? 'green' : 'blue');

/** A value, or why it could not be read. An error is never an empty list. */
export type Reading<T> =
  | { readonly ok: true; readonly value: T }
  | {
      readonly ok: false;
      readonly error: string;
      /** It was read, and what it is of is not there. */
      readonly isGone?: true;
    };

/** Why an answer was no good although something answered. */
export type WrongCause =
  /** The host's kernel refused the connection: nothing listens. */
  | 'refused'
  /** Connected, then closed or reset without a complete answer. */
  | 'closed'
  /** An HTTP status other than the expected one, redirects included. */
  | 'status'
  /** An answer that cannot be parsed. */
  | 'garbage'
  /** More bytes than the probe's limit. */
  | 'tooLarge';

/** Why nothing usable came within the deadline. It may be the node, or the way to it. */
export type SilentCause =
  /** No answer to the TCP handshake, or no route: may be our own network. */
  | 'connectTimeout'
  /** Connected, but no complete answer in time: a hang, a long pause, or byte by byte. */
  | 'answerTimeout';

/** One probe by one observer. Silence and a wrong answer are different evidence. */
export type Probe<T> =
  | { readonly answer: 'ok'; readonly value: T; readonly tookMs: number }
  | {
      readonly answer: 'wrong';
      readonly cause: WrongCause;
      readonly detail: string;
      readonly tookMs: number;
    }
  | { readonly answer: 'silent'; readonly cause: SilentCause; readonly tookMs: number };

/** An entry in a member's list. */
export interface ViewMember {
  readonly address: Address;
  /** Empty where members have none. */
  readonly uuid: string;
  /** Another member is listed at its address. */
  readonly hasNeighbour?: true;
}

/** Bytes used, and the limit; `null` where the JVM has none. */
export interface Pool {
  readonly usedBytes: number;
  readonly maxBytes: number | null;
  /** Part of what is used may be garbage: no collection has been reported, or classes come and go. */
  readonly hasGarbage?: true;
}

/** A JVM's memory as its metrics tell it. `null`: not told. */
export interface Memory {
  /** Metaspace, or PermGen before Java 8. */
  readonly metaspace: Pool | null;
  /** The heap after the last collection: what is really kept. */
  readonly heapAfterGc: Pool | null;
}

/**
 * The kind of failure, which picks the tolerance: silence may be a long GC pause; a wrong answer (`fault`) is not, nor
 * are partition threads that do no work while everything else answers (`stuck`).
 */
export type Evidence = 'silence' | 'fault' | 'stuck';

/** What a process has answered well, in the words of the prober that asked: nothing here reads them, and other versions do. */
export const Answered = v.looseObject({
  health: v.boolean(),
  view: v.boolean(),
  client: v.exactOptional(v.boolean()),
  port: v.exactOptional(v.number()),
});
export type Answered = DataOf<typeof Answered>;

/** The cause of a member that gave no answer at all. */
export const SILENT = 'does not answer';

export interface Failure {
  readonly says: 'fails';
  readonly evidence: Evidence;
  /** For people. */
  readonly cause: string;
  /** No process listens on the port: it is gone, or has not started yet. */
  readonly isRefused?: true;
  /** With the evidence `stuck`: other partitions of the member still answer. */
  readonly isPartial?: true;
  /** It never answered, and cannot be read: what fails is its application. Then there is a remedy, too. */
  readonly isUnread?: true;
  readonly remedy?: string;
}

export type Judgement =
  /** `unreached`: nothing came back from the host. */
  | { readonly says: 'works' | 'unreached' }
  /** Something answers that could never be read. */
  | { readonly says: 'unreadable'; readonly cause: string; readonly remedy: string }
  | Failure;

/** What one observer found of one node in one round. */
export interface Finding {
  /** Of the process that was there before. */
  readonly judgement: Judgement;
  /** Of another process, which earlier answers say nothing of: only where it differs. */
  readonly ifNew?: Judgement;
  /** Of a member that was stuck before: only where it differs. */
  readonly ifStuck?: Judgement;
  /** What it answered well, in the prober's own words: handed back to the prober next time, and read only there. */
  readonly answered: Answered;
  /** What it did not answer, by the prober's own number: asked for again next time. */
  readonly again?: number;
  /** The members that it lists, oldest first; `null`: it gave no list. */
  readonly members: readonly ViewMember[] | null;
  /** Its own uuid, where its list has other addresses than those that EC2 gives. */
  readonly self?: string;
  /** By which host it is listed, in the same case. */
  readonly listedAs?: string;
  /** Why its list cannot be read, and what to do about that. */
  readonly noList?: string;
  /** What it says of the whole cluster: the state that people have put it in, if any. Absent: it says nothing. */
  readonly cluster?: { readonly chosen: string | null };
  /** Work of its own, which some faults alone keep it from. `barred`: the prober is not let in to ask for any. Absent: not known. */
  readonly work?: 'done' | 'barred';
  /** How long the canary replies of this round took, in ms. Absent: no reply arrived. */
  readonly latency?: { readonly fastestMs: number; readonly slowestMs: number };
  /** Whether the member's backups are in sync, measured `ageMs` ago. Absent: it was not asked. `isUntold`: it was asked and did not say. */
  readonly copies?: { readonly areMade: boolean; readonly ageMs: number; readonly isUntold?: true };
  /** What users get. A symptom, never a verdict on the member. */
  readonly application: Probe<null>;
  /** `null`: the fleet has no metrics to read. */
  readonly memory: Probe<Memory> | null;
  /** What a person should know of it although it works. */
  readonly remark?: string;
  /** For people: each thing that was asked, and what came back. */
  readonly told: readonly { readonly probe: string; readonly answer: string }[];
}

/** A peer witness: `via`, asked through one connection to it alone for something that only `to` has. */
export interface Crossing {
  readonly via: InstanceId;
  readonly to: InstanceId;
  /** `none`: could not be asked, which says nothing. */
  readonly answer: 'ok' | 'silent' | 'none';
}

/** One observer's round: what it found of each node, or why it saw nothing. */
export type Round =
  | {
      readonly observer: string;
      /** The observer's self-test: it reached the load balancer or at least one node. */
      readonly sighted: boolean;
      readonly findings: Readonly<Record<InstanceId, Finding>>;
      readonly crossings: readonly Crossing[];
      /** Why nothing was found of some nodes, where an observer could not look at all of them. */
      readonly missed?: string;
    }
  | { readonly observer: string; readonly failed: string };

export const isSighted = (round: Round): round is Extract<Round, { sighted: boolean }> =>
  'sighted' in round && round.sighted;

/**
 * Nodes whose application fails users, for every observer that asked. A symptom and no verdict: one sick
 * member can cause it on all nodes.
 */
export const failingApplications = (rounds: readonly Round[]): readonly InstanceId[] => {
  const sighted = rounds.filter(isSighted);
  const asked = new Set(sighted.flatMap(({ findings }) => Object.keys(findings)));
  return [...asked].filter((id) =>
    sighted.every(
      ({ findings }) => findings[id] === undefined || findings[id].application.answer !== 'ok',
    ),
  );
};

/** What a prober has to know of a node to judge it. */
export interface Known {
  readonly answered: Answered;
  /** Any process of the node. Absent: an older version does not tell. */
  readonly hasWorked?: boolean;
  /** How long its process has been there; `null`: its kind tells no names, so it is not known. */
  readonly processMs: number | null;
  /** By which host its last process was listed, where that is not the address that EC2 gives. */
  readonly listedAs?: string;
}

/** What a round asks beyond the plain probes of every node. */
export interface Questions {
  /** Observers of one round get the same number: where a prober asks for one thing after the other, they ask for the same. */
  readonly turn: number;
  /** What a member did not answer, by the prober's own number for it: asked for again, over a fresh connection. */
  readonly confirm: Readonly<Record<InstanceId, number>>;
  /** The last look: asked although an earlier question is still unanswered. */
  readonly isLast: boolean;
  readonly crossings: readonly { readonly via: Target; readonly to: Target }[];
  /** Ask every node whether all copies are made. */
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

/** One instance of the fleet's group, as AWS tells it. */
export interface Instance {
  readonly instanceId: InstanceId;
  readonly address: Address;
  /** Those that EC2 gives it besides, on any network interface, public ones too. Absent: none. */
  readonly otherAddresses?: readonly Address[];
  readonly zone: string;
  /** EC2 state: `pending`, `running`, `shutting-down`, `terminated`, `stopping`, `stopped`. */
  readonly ec2State: string;
  /** Auto Scaling lifecycle: `InService`, `Pending:Wait`, `Terminating`, ... Unknown words are tolerated. */
  readonly lifecycle: string;
  /** In standby for our own replacement in good order, so it does not count as leaving. */
  readonly isRetiring?: true;
  readonly launchedAtMs: number;
  /** Carries `quorate:fleet=<this fleet>` (I11). */
  readonly tagged: boolean;
  readonly target: TargetState;
  /** Auto Scaling has marked it: it goes as soon as `ReplaceUnhealthy` runs, however well it works by then. */
  readonly isMarkedUnhealthy?: true;
  /** The SSM agent reported recently; `null` when AWS did not say. */
  readonly agentOnline: boolean | null;
  /** What AWS has against it; empty when all is well, or when AWS did not say. */
  readonly impairments: readonly Impairment[];
  /** People or programs want it left alone for a time. */
  readonly kept?: Kept;
}

export interface Kept {
  /** For people: who, and why. */
  readonly reason: string;
  /** `null`: that cannot be read. */
  readonly untilMs: number | null;
}

/** AWS reports that an instance is sick, or will go. */
export interface Impairment {
  readonly kind: 'systemStatus' | 'instanceStatus' | 'scheduledEvent' | 'spotNotice';
  /** AWS's code: `impaired`, `instance-retirement`, `marked-for-termination`, ... */
  readonly code: string;
  /** When AWS acts on it; `null` when it does not say. */
  readonly atMs: number | null;
}

/** Another program or person that is changing the group right now. Quorate must not get in its way (I5). */
export interface OtherActor {
  readonly kind: 'instanceRefresh' | 'suspendedProcess' | 'deployment';
  /** For people: which refresh, process or tag. */
  readonly detail: string;
}

export interface Inventory {
  readonly readAtMs: number;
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
  /** Instances of the group that EC2 has terminated and Auto Scaling no longer lists. Members that still list them wait in vain. */
  readonly departed: readonly InstanceId[];
  readonly instances: readonly Instance[];
  /**
   * Instances that Auto Scaling lists and EC2 tells nothing of, perhaps not yet. Nothing is concluded from that. Absent: there are none.
   */
  readonly unread?: readonly InstanceId[];
  /**
   * Instances seen before that Auto Scaling no longer lists and EC2 still runs: detached, or left out of a reading. Absent: there are none.
   */
  readonly outside?: readonly InstanceId[];
  /** Private addresses of the load balancer: the observers' self-test. `null`: not known this time. */
  readonly balancerAddresses: readonly Address[] | null;
}

/** EC2 gives a terminated instance's address to the next one. */
export const isReused = ({ instances }: Inventory, { instanceId, address }: Target): boolean =>
  instances.some((each) => each.address === address && each.instanceId !== instanceId);

/** An instance refresh that replaces root volumes starts the instance anew, and takes care of it. */
const LEAVING = /^(Terminat|Detach|EnteringStandby|Standby|ReplacingRootVolume)/;

/** Auto Scaling or a person is taking the instance out. */
export const isLeaving = ({
  lifecycle,
  ec2State,
  isRetiring,
}: Pick<Instance, 'lifecycle' | 'ec2State' | 'isRetiring'>): boolean =>
  (isRetiring !== true && LEAVING.test(lifecycle)) ||
  ec2State === 'shutting-down' ||
  ec2State === 'terminated';

/**
 * Auto Scaling terminates it, and lets the load balancer drain it first: for 300 s by default, in which its process runs on. A hook comes
 * after that.
 */
export const isDraining = ({
  lifecycle,
  ec2State,
}: Pick<Instance, 'lifecycle' | 'ec2State'>): boolean =>
  lifecycle === 'Terminating' && ec2State === 'running';

const STANDBY = /^(Entering)?Standby$/;

/**
 * The inventory in which the standby of our own retirement is told apart. A member that is replaced in good order is in standby in its
 * group: Auto Scaling neither counts it nor sends it calls, and it stays a member of the cluster. An instance that others put in standby
 * counts as leaving.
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

/** In standby, and not for our own retirement as far as `withOwnStandby` has marked it. */
export const isSetAside = ({ lifecycle, isRetiring }: Instance): boolean =>
  isRetiring !== true && STANDBY.test(lifecycle);

/** A person took it out of the group, and it still carries the fleet's tag. */
export const isDetached = ({ lifecycle }: Instance): boolean => lifecycle === 'Detached';

export const isStandingBy = ({ isRetiring }: Instance): boolean => isRetiring === true;

/** Auto Scaling says so once the load balancer has drained it. */
export const isDrained = ({ lifecycle, isRetiring }: Instance): boolean =>
  isRetiring === true && lifecycle === 'Standby';

/** What became of a command that a host was asked to run. */
export type CommandStatus =
  | { readonly status: 'pending' }
  | { readonly status: 'succeeded'; readonly detail: string }
  /** The host refused or failed: `detail` is its own last line, and the exit code that of the script in infra/documents. */
  | { readonly status: 'failed'; readonly detail: string; readonly exitCode?: number }
  | { readonly status: 'unknown'; readonly detail: string };

/** The status of one command on one host. */
export type CommandResult = CommandStatus & {
  readonly commandId: string;
  readonly instanceId: InstanceId;
};

/**
 * `failover`: to the other side, or rebuilt in place, although the tolerance is not over. `move`: the same of a cluster
 * that works, for which nothing is isolated. `abort`: undo the one under way.
 */
export const OrderKind = v.picklist(['evict', 'replace', 'failover', 'move', 'abort']);

/**
 * The command `retire` is stored as `replace` with this name in place of an instance id. Earlier versions cannot read a new kind of
 * order; this one they read, and refuse.
 */
export const RETAINED_GROUP = 'retained-group';

/** What a person asked for by hand. Decided by the loop like anything else, and once for each `id`. */
export const Order = v.looseObject({
  /** The person's request id: the same one again is the same order. */
  id: v.string(),
  kind: OrderKind,
  /** `null`: it is about the whole fleet. */
  instanceId: v.nullable(InstanceId),
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
});
export type Order = DataOf<typeof Order>;

const OnePause = v.looseObject({
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
  untilMs: v.nullable(v.number()),
});

/** Asked by a person; stops every act until it is lifted or `untilMs` has passed. */
export interface Pause extends DataOf<typeof OnePause> {
  /** Of other people or for other reasons; none of them lasts longer than this one (requests/pause-list.ts). */
  readonly others?: readonly Pause[];
}
export const Pause: v.GenericSchema<unknown, Pause> = v.looseObject({
  ...OnePause.entries,
  others: v.exactOptional(v.array(v.lazy(() => Pause))),
});

/** Where the load balancer sends users, as it says itself. */
export interface Routing {
  /** `null`: to neither side alone; a person or another program has changed it. */
  readonly side: SideName | null;
  /** The side that the rule for verifying leads to; `null` while there is none. */
  readonly preview: SideName | null;
  /** A change that takes more than one step has come half way: users, or some of them, are not led to this side yet. */
  readonly isHalf?: true;
  /** What else sends users to this side and may not be changed: after a move it would send them to an empty group. */
  readonly stranded?: readonly string[];
}

/** How one call through the load balancer to the side in preview ended, by observer. */
export interface Preview {
  readonly observer: string;
  readonly answer: 'ok' | 'wrong' | 'silent';
  /** For people: the status, or what went wrong. */
  readonly detail: string;
}

/** A courier's report on one job, in a row of its own. */
export const CourierReport = v.looseObject({
  /** The failover's fence number. */
  job: Count,
  /** Grows with every report: a courier that stops reporting is dead. Its clock is never used. */
  beat: Count,
  phase: v.picklist(['copying', 'level', 'ended', 'failed']),
  /** Whole passes over all maps. */
  passes: Count,
  /** Age of the oldest change that is not carried yet; `null` before the first pass is over. */
  lagMs: v.nullable(v.number()),
  moved: Count,
  /** Not carried, because they have expired or are about to. */
  expired: Count,
  /** On partitions without an answer. */
  unreachable: Count,
  /** Changed on the new side meanwhile, and left as they are there. */
  conflicts: Count,
  /** For people: what it does, or why it failed. */
  detail: v.string(),
});
export type CourierReport = DataOf<typeof CourierReport>;

/** The state of the vault, as the courier last reported it in a row of its own. */
export const VaultReport = v.looseObject({
  /**
   * When the last whole generation was begun; `null`: there is none. On the clock of the function that took it: the clocks of
   * AWS's hosts are ms apart, and this is about minutes.
   */
  takenAtMs: v.nullable(v.number()),
  entries: v.number(),
  bytes: v.number(),
  tookMs: v.number(),
  /** Why the last try failed, or what it left undone; `null`: all is well. */
  error: v.nullable(v.string()),
});
export type VaultReport = DataOf<typeof VaultReport>;

/** What one tick sees of one side. */
interface SideSight {
  readonly inventory: Reading<Inventory>;
  readonly rounds: readonly Round[];
}

/** What a tick sees beyond the side that carries the traffic. */
export interface MoveSight {
  /** `null`: the fleet has no standby. */
  readonly other: SideSight | null;
  readonly routing: Reading<Routing>;
  /** Calls through the load balancer to the side in preview; empty when there is no preview. */
  readonly previews: readonly Preview[];
  /** The courier's last report, whichever job it is about; `null` inside: there was none yet. */
  readonly courier: Reading<CourierReport | null>;
}

/**
 * Everything one tick knows: the side that carries the traffic, and in `move` the other one. Two equal observations with equal state and
 * policy give equal plans (I7).
 */
export interface Observation extends SideSight {
  /** When this tick was meant to begin. */
  readonly dueAtMs: number;
  /** Before the first probe was sent: the time that failures of this round are dated with. */
  readonly startedAtMs: number;
  /** After the last answer: the time of the decision. */
  readonly nowMs: number;
  /** Of every command whose outcome is still open, as far as SSM tells. */
  readonly commands: readonly CommandResult[];
  readonly pause: Pause | null;
  /** Oldest first. */
  readonly orders: readonly Order[];
  /** What belongs to a move to the other side; `null`: not read, because no move is under way or likely. */
  readonly move: MoveSight | null;
  /** The vault's last report; `null`: the fleet has no vault. `null` inside: there was no report yet. */
  readonly vault: Reading<VaultReport | null> | null;
}

/** `undefined` also while the inventory cannot be read. */
export const instanceIn = (
  { inventory }: Pick<Observation, 'inventory'>,
  instanceId: InstanceId,
): Instance | undefined =>
  inventory.ok
    ? inventory.value.instances.find((each) => each.instanceId === instanceId)
    : undefined;

interface Around {
  readonly state: { readonly active: SideName };
  readonly observation: Observation;
}

export const inventoryOf = ({ state, observation }: Around, side: SideName): Reading<Inventory> =>
  side === state.active
    ? observation.inventory
    : (observation.move?.other?.inventory ?? {
        ok: false,
        error: 'the standby group was not read',
      });
