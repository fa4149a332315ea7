/** What one observer was answered by one node in one round, before it is judged; and how that is checked when a prober sends it. */
import * as v from 'valibot';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { PeerCheck, UnservedData } from '../../core/model/observed/probes.ts';
import type { DataOf } from '../../core/model/stored/fields.ts';

/** Far above any real cluster (the largest known have some hundreds), far below what would hurt us. */
export const MEMBERS_MAX = 1_000;

export const Address = v.pipe(v.string(), v.ipv4());
export const Words = v.pipe(v.string(), v.regex(/^[\x20-\x7e]*$/), v.maxLength(300));
export const Milliseconds = v.pipe(v.number(), v.finite(), v.minValue(0));
export const Count = v.pipe(v.number(), v.integer(), v.minValue(0));
export const Partition = v.pipe(Count, v.maxValue(65_535));
const Port = v.pipe(Count, v.maxValue(65_535));

/** A `Probe` of the core. */
export const probeOf = <T>(value: v.GenericSchema<unknown, T>) =>
  v.variant('answer', [
    v.object({ answer: v.literal('ok'), value, tookMs: Milliseconds }),
    v.object({
      answer: v.literal('wrong'),
      cause: v.picklist(['refused', 'closed', 'status', 'garbage', 'tooLarge']),
      detail: Words,
      tookMs: Milliseconds,
    }),
    v.object({
      answer: v.literal('silent'),
      cause: v.picklist(['connectTimeout', 'answerTimeout']),
      tookMs: Milliseconds,
    }),
  ]);

/** Empty before 3.x. */
export const Uuid = v.union([v.literal(''), v.pipe(v.string(), v.uuid())]);

const State = v.pipe(v.string(), v.regex(/^[A-Za-z_]{1,32}$/));

/** `HEAD /hazelcast/health`: the member's own threads and state, never other members. */
const MemberHealth = v.object({
  /** `ACTIVE`, `PASSIVE`, `STARTING`, ... as the member spells it. */
  nodeState: State,
  clusterState: State,
  clusterSize: Count,
});
export type MemberHealth = DataOf<typeof MemberHealth>;

/** `GET /hazelcast/rest/cluster`: the members that a member lists, oldest (the master) first. */
const View = v.object({
  members: v.pipe(
    v.array(v.object({ address: Address, uuid: Uuid, hasNeighbour: v.exactOptional(v.literal(true)) })),
    v.maxLength(MEMBERS_MAX),
  ),
  /** Ports of those among them that are on another one than the member that lists them, by their addresses. */
  ports: v.exactOptional(v.record(Address, Port)),
});
export type View = DataOf<typeof View>;

/** By which lists have a member: a host name, or another address than EC2 gives first. */
export const Host = v.pipe(v.string(), v.regex(/^[\x21-\x7e]{1,253}$/));

const NamesOf = v.pipe(v.array(v.pipe(v.string(), v.uuid())), v.maxLength(MEMBERS_MAX));

/** The names in a member's list, oldest first, and its own name: for lists with other addresses than those that EC2 gives. */
const Names = v.object({
  self: v.pipe(v.string(), v.uuid()),
  members: NamesOf,
  /** Those that are not alone at their address. */
  neighbours: v.exactOptional(NamesOf),
  /** Where the list has the member itself. */
  host: v.exactOptional(Host),
  /** Those on another port than the member itself. */
  moved: v.exactOptional(
    v.pipe(v.array(v.object({ host: Host, port: Port, uuid: v.pipe(v.string(), v.uuid()) })), v.maxLength(MEMBERS_MAX)),
  ),
});
export type Names = DataOf<typeof Names>;

/**
 * One read of a key that the member itself owns, through its partition threads: the only probe that can name a member
 * whose threads are stuck while it answers everything else (facts: measured on 5.7). Any reply of the member, an error
 * included, proves that it works; only an OutOfMemoryError does not.
 */
const Canary = v.variant('answer', [
  v.object({
    answer: v.literal('ok'),
    partition: Partition,
    tookMs: Milliseconds,
    /** The fastest reply of this round, where several partitions were sampled. `tookMs` is then the slowest. */
    fastestMs: v.exactOptional(Milliseconds),
  }),
  v.object({ answer: v.literal('outOfMemory'), partition: Partition, detail: Words }),
  /** Asked `forMs` ago and not answered yet. */
  v.object({
    answer: v.literal('silent'),
    partition: Partition,
    forMs: Milliseconds,
    /** The fastest reply of another partition in this round. Absent: no other partition replied. */
    fastestMs: v.exactOptional(Milliseconds),
  }),
  /**
   * It says nothing of the member:
   * - off: the fleets file switches it off, or the member's line of Hazelcast has none
   * - notConnected: the observer is not connected to the cluster (yet)
   * - noPartition: the member owns none: a lite member, one that just joined, an unused cluster
   * - resting: not asked again, for one that was not answered is still queued on the member
   */
  v.object({
    answer: v.literal('none'),
    why: v.picklist(['off', 'notConnected', 'noPartition', 'resting']),
  }),
]);
export type Canary = DataOf<typeof Canary>;
export type CanaryAbsence = Extract<Canary, { answer: 'none' }>['why'];

const Told = {
  health: probeOf(MemberHealth),
  view: probeOf(View),
  /** Only where `view` cannot be matched by its addresses: the member has a host name, or another address than we called. */
  names: v.exactOptional(Names),
};

/**
 * Health and list as a member tells them to a client of Hazelcast: asked for where its REST API does not tell them. When a health is
 * wrong, its `detail` has the remedy.
 */
const ClientSight = v.object({
  ...Told,
  /** It answers, and lets no client in. */
  isUnwelcome: v.exactOptional(v.literal(true)),
});
export type ClientSight = DataOf<typeof ClientSight>;

const Pool = v.object({
  usedBytes: Count,
  maxBytes: v.nullable(Count),
  hasGarbage: v.exactOptional(v.literal(true)),
});
export const Memory = v.object({
  metaspace: v.nullable(Pool),
  heapAfterGc: v.nullable(Pool),
  g1Old: v.exactOptional(Pool),
});

/** What one observer saw of one node in one round. */
export const ProbeResponses = v.object({
  tcp: probeOf(v.null()),
  ...Told,
  /** Only where `health` or `view` cannot be read: what a client was told instead (probe-kinds.ts). */
  client: v.exactOptional(ClientSight),
  /** Where the member answers, when that is not the port of the fleets file. */
  port: v.exactOptional(Port),
  /** Only where no answer came: a port that may let us in on nothing, for others tell that the node is there (closed-port.ts). */
  shut: v.exactOptional(
    v.object({
      port: Port,
      by: v.picklist(['peers', 'application']),
      /** Where its peers do not list it by the address that EC2 gives. */
      uuid: v.exactOptional(Uuid),
    }),
  ),
  canary: Canary,
  /** What users get. A symptom, never a verdict on the member. */
  application: probeOf(v.null()),
  /** `null`: the fleet has no metrics to read. */
  memory: v.nullable(probeOf(Memory)),
  /**
   * `GET /hazelcast/health/cluster-safe`, which waits for other members: a gate before the next kill, never a verdict.
   * `null`: not asked.
   */
  safe: v.nullable(probeOf(v.boolean())),
});
export type ProbeResponses = DataOf<typeof ProbeResponses>;

export type ResponsesByMember = Readonly<Record<InstanceId, ProbeResponses>>;

/** The round of an observer that does not judge: an older prober, or a program of others. */
export interface RawRound {
  readonly observer: string;
  readonly sighted: boolean;
  readonly sights: ResponsesByMember;
  readonly crossings: readonly PeerCheck[];
  readonly unserved?: UnservedData;
  readonly missed?: string;
}
