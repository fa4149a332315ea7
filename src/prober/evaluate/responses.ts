/**
 * The raw responses of one member to one prober in one round, and the schemas that validate them when a prober sends
 * them.
 */
import * as v from 'valibot';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { PeerCheck, UnservedData } from '../../core/model/observed/probes.ts';
import type { DataOf } from '../../core/model/stored/fields.ts';

/**
 * Far above any real cluster (the largest known have a few hundred members), and far below what would overload Quorate.
 */
export const MEMBERS_MAX = 1_000;

export const Address = v.pipe(v.string(), v.ipv4());
export const DetailText = v.pipe(v.string(), v.regex(/^[\x20-\x7e]*$/), v.maxLength(300));
export const Milliseconds = v.pipe(v.number(), v.finite(), v.minValue(0));
export const Count = v.pipe(v.number(), v.integer(), v.minValue(0));
export const Partition = v.pipe(Count, v.maxValue(65_535));
const Port = v.pipe(Count, v.maxValue(65_535));

/** The schema of the core's `Probe`. */
export const probeOf = <T>(value: v.GenericSchema<unknown, T>) =>
  v.variant('answer', [
    v.object({ answer: v.literal('ok'), value, tookMs: Milliseconds }),
    v.object({
      answer: v.literal('wrong'),
      cause: v.picklist(['refused', 'closed', 'status', 'garbage', 'tooLarge']),
      detail: DetailText,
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
  /** By address, the ports of listed members that use another port than the listing member. */
  ports: v.exactOptional(v.record(Address, Port)),
});
export type View = DataOf<typeof View>;

/** How a member appears in member lists: a host name, or an address other than its primary EC2 address. */
export const Host = v.pipe(v.string(), v.regex(/^[\x21-\x7e]{1,253}$/));

const UuidList = v.pipe(v.array(v.pipe(v.string(), v.uuid())), v.maxLength(MEMBERS_MAX));

/**
 * The UUIDs in a member's list, oldest first, and its own UUID. Used when lists have other addresses than EC2 reports.
 */
const MemberUuids = v.object({
  self: v.pipe(v.string(), v.uuid()),
  members: UuidList,
  /** Members that share their address with another member. */
  neighbours: v.exactOptional(UuidList),
  /** The host under which the member lists itself. */
  host: v.exactOptional(Host),
  /** Members on another port than the listing member. */
  moved: v.exactOptional(
    v.pipe(v.array(v.object({ host: Host, port: Port, uuid: v.pipe(v.string(), v.uuid()) })), v.maxLength(MEMBERS_MAX)),
  ),
});
export type MemberUuids = DataOf<typeof MemberUuids>;

/**
 * One read of a key that the member itself owns, through its partition threads. This is the only probe that can
 * identify a member whose threads are stuck while it responds to everything else (measured on 5.7). Any reply, even an
 * error, proves that the member is healthy, except an OutOfMemoryError.
 */
const Canary = v.variant('answer', [
  v.object({
    answer: v.literal('ok'),
    partition: Partition,
    tookMs: Milliseconds,
    /** The fastest reply of this round, where several partitions were sampled. `tookMs` is then the slowest. */
    fastestMs: v.exactOptional(Milliseconds),
  }),
  v.object({ answer: v.literal('outOfMemory'), partition: Partition, detail: DetailText }),
  /** The read was sent `forMs` ago and is still unanswered. */
  v.object({
    answer: v.literal('silent'),
    partition: Partition,
    forMs: Milliseconds,
    /** The fastest reply of another partition in this round. Absent: no other partition replied. */
    fastestMs: v.exactOptional(Milliseconds),
  }),
  /**
   * No evidence about the member:
   * - off: the fleets file disables the canary, or the Hazelcast version has none
   * - notConnected: the prober is not connected to the cluster (yet)
   * - noPartition: the member owns none (a lite member, a member that just joined, an unused cluster)
   * - resting: no read was sent, because an unanswered read is still queued on the member
   */
  v.object({
    answer: v.literal('none'),
    why: v.picklist(['off', 'notConnected', 'noPartition', 'resting']),
  }),
]);
export type Canary = DataOf<typeof Canary>;
export type CanaryAbsence = Extract<Canary, { answer: 'none' }>['why'];

const MembershipFields = {
  health: probeOf(MemberHealth),
  view: probeOf(View),
  /**
   * Present only if `view` cannot be matched by address: the member has a host name, or another address than the probed
   * one.
   */
  names: v.exactOptional(MemberUuids),
};

/**
 * Health and member list as read over the client protocol, which is used when the REST API does not provide them. If
 * `health` is `wrong`, its `detail` holds the remedy.
 */
const ClientResponses = v.object({
  ...MembershipFields,
  /** The member responds, but rejects the client. */
  isUnwelcome: v.exactOptional(v.literal(true)),
});
export type ClientResponses = DataOf<typeof ClientResponses>;

const MemoryPoolSchema = v.object({
  usedBytes: Count,
  maxBytes: v.nullable(Count),
  hasGarbage: v.exactOptional(v.literal(true)),
});
export const Memory = v.object({
  metaspace: v.nullable(MemoryPoolSchema),
  heapAfterGc: v.nullable(MemoryPoolSchema),
  g1Old: v.exactOptional(MemoryPoolSchema),
});

/** One member's responses to one prober in one round. */
export const ProbeResponses = v.object({
  tcp: probeOf(v.null()),
  ...MembershipFields,
  /** The client probe's result. Present only if `health` or `view` is unreadable (probe-kinds.ts). */
  client: v.exactOptional(ClientResponses),
  /** The port on which the member responds, if it differs from the port in the fleets file. */
  port: v.exactOptional(Port),
  /**
   * Present only without a response: a port that may be closed to the probers, because other evidence shows that the
   * member is running (closed-port.ts).
   */
  shut: v.exactOptional(
    v.object({
      port: Port,
      by: v.picklist(['peers', 'application']),
      /** Present if its peers do not list the member by its EC2 address. */
      uuid: v.exactOptional(Uuid),
    }),
  ),
  canary: Canary,
  /** The application check, which shows what users experience. It is a symptom, never a verdict on the member. */
  application: probeOf(v.null()),
  /** `null`: the fleet has no metrics to read. */
  memory: v.nullable(probeOf(Memory)),
  /**
   * `GET /hazelcast/health/cluster-safe`, which waits for other members. It gates the next kill, and never decides a
   * member's health. `null`: not requested.
   */
  safe: v.nullable(probeOf(v.boolean())),
});
export type ProbeResponses = DataOf<typeof ProbeResponses>;

export type ResponsesByMember = Readonly<Record<InstanceId, ProbeResponses>>;

/** The round of a prober that does not evaluate its responses: an older prober, or a third-party program. */
export interface RawRound {
  readonly observer: string;
  readonly sighted: boolean;
  readonly sights: ResponsesByMember;
  readonly crossings: readonly PeerCheck[];
  readonly unserved?: UnservedData;
  readonly missed?: string;
}
