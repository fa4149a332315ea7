/**
 * The raw responses of one member to one prober in one round, and the schemas that validate them when a prober sends
 * them.
 */
import * as v from 'valibot';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { EntryCounts, PeerCheck, UnservedData } from '../../core/model/observed/probes.ts';
import type { DataOf } from '../../core/model/stored/fields.ts';

/**
 * The longest member list that is accepted. The limit is far above any real cluster (the largest known have a few
 * hundred members), and far below what would overload Quorate.
 */
export const MEMBERS_MAX = 1_000;

export const Address = v.pipe(v.string(), v.ipv4());
export const DetailText = v.pipe(v.string(), v.regex(/^[\x20-\x7e]*$/), v.maxLength(300));
export const Milliseconds = v.pipe(v.number(), v.finite(), v.minValue(0));
export const Count = v.pipe(v.number(), v.integer(), v.minValue(0));
export const Partition = v.pipe(Count, v.maxValue(65_535));

export const Promotions = v.object({
  listenedMs: Milliseconds,
  completeAgoMs: v.exactOptional(Milliseconds),
  partitionCount: v.pipe(Count, v.maxValue(65_536)),
  batches: v.array(v.object({ ageMs: Milliseconds, lostBackups: Count, partitions: v.array(Partition) })),
});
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

/** A member's UUID. It is the empty string before Hazelcast 3.x. */
export const Uuid = v.union([v.literal(''), v.pipe(v.string(), v.uuid())]);

const State = v.pipe(v.string(), v.regex(/^[A-Za-z_]{1,32}$/));

/**
 * The result of `HEAD /hazelcast/health`. The response depends only on the member's own threads and state, never on
 * other members.
 */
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
  /**
   * The ports of the listed members, by address. Only members whose port differs from that of the member that returned
   * the list are included.
   */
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
  /** The members whose port differs from that of the member that returned the list. */
  moved: v.exactOptional(
    v.pipe(v.array(v.object({ host: Host, port: Port, uuid: v.pipe(v.string(), v.uuid()) })), v.maxLength(MEMBERS_MAX)),
  ),
});
export type MemberUuids = DataOf<typeof MemberUuids>;

/**
 * The result of the canary: a read of a key that the member itself owns, which its partition threads must serve. No
 * other probe can identify a member whose partition threads are stuck while it responds to everything else (measured on
 * 5.7). Any reply, even an error, proves that the member is healthy. The only exception is an OutOfMemoryError.
 */
const Canary = v.variant('answer', [
  v.object({
    answer: v.literal('ok'),
    partition: Partition,
    tookMs: Milliseconds,
    /** The fastest reply of this round, where several partitions were sampled. `tookMs` is then the slowest. */
    fastestMs: v.exactOptional(Milliseconds),
    /** How many partitions the member owns. Present only while it is `PASSIVE`. */
    owned: v.exactOptional(Count),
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
   * The canary gave no result, which says nothing about the member's health. `why` is one of:
   * - off: the fleets file disables the canary, or the Hazelcast version has none
   * - notConnected: the prober is not connected to the cluster (yet)
   * - noPartition: the member owns no data partition (a lite member, a member that just joined, an unused cluster)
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
   * The member list by UUID. Present only if the entries of `view` cannot be matched to instances by address, because
   * the list uses host names or another address than the probed one.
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
   * A port that may be blocked for the probers only. Present if the member did not respond, although its peers or its
   * application (see `by`) show that it is running (closed-port.ts).
   */
  shut: v.exactOptional(
    v.object({
      port: Port,
      by: v.picklist(['peers', 'application']),
      /** The member's UUID. Present if its peers do not list it by its EC2 address. */
      uuid: v.exactOptional(Uuid),
    }),
  ),
  canary: Canary,
  /**
   * The application check, which shows what users experience. Its failure is only a symptom: the cause may be another
   * member, so it never decides this member's health by itself.
   */
  application: probeOf(v.null()),
  /** `null`: the fleet has no metrics to read. */
  memory: v.nullable(probeOf(Memory)),
  /**
   * The result of `GET /hazelcast/health/cluster-safe`: whether backups are in sync. The request waits for other
   * members, so it decides only whether another member may be killed, never this member's health. It is `null` if it
   * was not requested.
   */
  safe: v.nullable(probeOf(v.boolean())),
  promotions: v.exactOptional(Promotions),
});
export type ProbeResponses = DataOf<typeof ProbeResponses>;

export type ResponsesByMember = Readonly<Record<InstanceId, ProbeResponses>>;

/** The round of a prober that does not evaluate its responses: one in the controller's own process, or a simulated one. */
export interface RawRound {
  readonly observer: string;
  readonly sighted: boolean;
  readonly sights: ResponsesByMember;
  readonly crossings: readonly PeerCheck[];
  readonly unserved?: UnservedData;
  readonly entries?: EntryCounts;
  readonly missed?: string;
}
