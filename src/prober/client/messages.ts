/**
 * The client protocol messages that the prober uses. `test/e2e/hazelcast` sends them to real members of 4.2, 5.0 and
 * 5.7.
 */
import { randomUUID } from 'node:crypto';
import { oncePerObject } from '../recent.ts';
import { FIELDS, type ProtocolMessage, type Request, typeOf, type Value } from './frames.ts';

const EMPTY = Buffer.alloc(0);
/** A UUID field is a null flag followed by two 64-bit numbers. */
const UUID_BYTES = 17;

const uuidAt = (bytes: Buffer, at: number): string => {
  if (bytes.length < at + UUID_BYTES || bytes[at] !== 0) return '';
  const hex = [at + 1, at + 9].map((half) => bytes.readBigUInt64LE(half).toString(16).padStart(16, '0')).join('');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
};

const uuidBytes = (uuid: string): Buffer => {
  const bytes = Buffer.from(`00${uuid.replaceAll('-', '')}`, 'hex');
  // The protocol sends the two longs of a Java UUID in little-endian order.
  bytes.subarray(1).swap64();
  return bytes;
};

/** The client version that this implementation follows. Members show it to operators. */
const CLIENT = { type: 'NJS', version: '5.7.0', name: 'quorate', serialization: 1 };

export const authenticate = (cluster: string): Request => {
  const clientUuid = Buffer.from(randomUUID().replaceAll('-', ''), 'hex');
  const texts = [CLIENT.type, CLIENT.version, CLIENT.name].map((text) => Buffer.from(text));
  return {
    type: 0x00_01_00,
    fields: Buffer.concat([Buffer.from([0]), clientUuid, Buffer.from([CLIENT.serialization])]),
    // No user name, password or labels.
    values: [Buffer.from(cluster), EMPTY, EMPTY, ...texts, []],
  };
};

/**
 * Why a member rejects the client: it has another cluster name or requires a password, or its operators block clients.
 */
export type AuthRejection = 'credentials' | 'notAllowed';

export interface AuthSuccess {
  /** The member's UUID, as it appears in member lists. */
  readonly uuid: string;
  readonly partitions: number;
}

const STATUS = { welcome: 0, notAllowed: 3 };
const PARTITIONS_MAX = 65_536;

/** @returns `null` if the message is not a valid authentication response */
export const authResultIn = (response: ProtocolMessage): AuthSuccess | AuthRejection | null => {
  const [head] = response;
  if (typeOf(response) !== 0x00_01_01 || head.length < FIELDS.answer + 2 * UUID_BYTES) return null;
  const status = head.readUInt8(FIELDS.answer);
  if (status === STATUS.notAllowed) return 'notAllowed';
  if (status !== STATUS.welcome) return 'credentials';
  const uuid = uuidAt(head, FIELDS.answer + 1);
  const partitions = head.readInt32LE(FIELDS.answer + 1 + UUID_BYTES + 1);
  return uuid === '' || partitions < 1 || partitions > PARTITIONS_MAX ? null : { uuid, partitions };
};

/** Subscribes to the member list and the partition table. The member pushes both, and every later change. */
export const SUBSCRIBE_TO_CLUSTER_VIEW: Request = { type: 0x00_03_00 };

/**
 * `Client.AddPartitionLostListener`, for the partitions that this member takes over. The flag makes the listener local:
 * a cluster-wide one is registered on every member, and so waits for a hung one.
 */
export const SUBSCRIBE_TO_PROMOTIONS: Request = { type: 0x00_06_00, fields: Buffer.from([1]) };

export const PING: Request = { type: 0x00_0b_00 };

/** Returns `null` for any other type of event. */
export const promotionIn = (
  event: ProtocolMessage,
): { readonly partition: number; readonly lostBackups: number } | null =>
  typeOf(event) === 0x00_06_02 && event[0].length >= FIELDS.event + 8
    ? { partition: event[0].readUInt32LE(FIELDS.event), lostBackups: event[0].readUInt32LE(FIELDS.event + 4) }
    : null;

/** A member list entry. The address has the format of the member's own JSON: `[10.0.0.1]:5701`. */
export interface ListedMember {
  readonly address: string;
  readonly uuid: string;
}

/** Returns `null` for any other type of event. */
export const membersIn = (event: ProtocolMessage): readonly ListedMember[] | null =>
  typeOf(event) === 0x00_03_02 ? membersOf(listOf(event[1])) : null;

const membersOf = oncePerObject((members: readonly Value[]): readonly ListedMember[] =>
  members.map((member) => {
    const [head, address] = listOf(member);
    const [port, host] = listOf(address);
    const number = bytesOf(port).length < 4 ? 0 : bytesOf(port).readInt32LE(0);
    return { address: `[${bytesOf(host).toString()}]:${number}`, uuid: uuidAt(bytesOf(head), 0) };
  }),
);

/** Returns the owners by partition, or `null` for any other type of event. */
export const ownersIn = (event: ProtocolMessage): ReadonlyMap<number, string> | null => {
  if (typeOf(event) !== 0x00_03_03) return null;
  // Two messages share a list only if all their values are equal (frames.ts), so the list identifies the table.
  const partitions = listOf(event[1]);
  const table = tables.get(partitions) ?? tableOf(partitions, bytesOf(event[2]));
  tables.set(partitions, table);
  return table;
};

const tables = new WeakMap<readonly Value[], ReadonlyMap<number, string>>();

const tableOf = (partitions: readonly Value[], owners: Buffer): ReadonlyMap<number, string> =>
  new Map(
    partitions.flatMap((owned, at) => {
      const uuid = uuidAt(owners, at * UUID_BYTES);
      const numbers = bytesOf(owned);
      return Array.from(
        { length: Math.min(PARTITIONS_MAX, Math.floor(numbers.length / 4)) },
        (_, n) => [numbers.readInt32LE(n * 4), uuid] as const,
      );
    }),
  );

const listOf = (value: Value | undefined): readonly Value[] =>
  value === undefined || Buffer.isBuffer(value) ? [] : value;
const bytesOf = (value: Value | undefined): Buffer => (Buffer.isBuffer(value) ? value : EMPTY);

/** The type ID of `java.lang.String` in Hazelcast's serialization. */
const STRING = -11;
const KEY = Buffer.from('quorate-canary');

/**
 * Builds the canary read: `Map.IsLocked` for a key that no application stores, which the thread of the given data
 * partition serves. This operation is used because it touches no MapStore, whereas `Map.Get` loads the key on each call
 * and `Map.GetEntryView` starts the map's initial load (measured on 4.2, 5.0 and 5.7).
 */
export const readIn = (map: string, partition: number): Request => {
  // The partition hash is left at 0, for the member to compute.
  const front = Buffer.alloc(12);
  front.writeInt32BE(STRING, 4);
  front.writeInt32BE(KEY.length, 8);
  return {
    type: 0x01_12_00,
    partition,
    values: [Buffer.from(map), Buffer.concat([front, KEY])],
  };
};

/** `Client.GetDistributedObjects`: answered from the member's own memory. It creates and initializes nothing. */
export const LIST_OBJECTS: Request = { type: 0x00_08_00 };
const MAP_SERVICE = 'hz:impl:mapService';

/** Returns the names of the maps among the objects, or an empty list for any other type of response. */
export const mapsIn = (response: ProtocolMessage): readonly string[] =>
  (typeOf(response) === 0x00_08_01 ? listOf(response[1]) : []).flatMap((object) => {
    const [service, name] = listOf(object);
    return bytesOf(service).toString() === MAP_SERVICE ? [bytesOf(name).toString()] : [];
  });

/** `MC.GetClusterMetadata`: answered from the member's own memory. */
export const GET_CLUSTER_STATE: Request = { type: 0x20_0e_00 };
const STATES = ['ACTIVE', 'NO_MIGRATION', 'FROZEN', 'PASSIVE', 'IN_TRANSITION'];

/** Returns the cluster state, or `null` for any other type of response. */
export const stateIn = (response: ProtocolMessage): string | null =>
  typeOf(response) === 0x20_0e_01 ? (STATES[response[0][FIELDS.answer] ?? -1] ?? null) : null;

/** `MC.GetTimedMemberState`: the only request that shows the member's own state. Management Center sends it every 5 s. */
export const GET_MEMBER_STATE: Request = { type: 0x20_0b_00 };

/** The node state and the cluster state of the same moment, or `null` for any other type of response. */
export const memberStatesIn = (response: ProtocolMessage): { nodeState: string; clusterState: string } | null => {
  const json = typeOf(response) === 0x20_0b_01 ? bytesOf(response[1]).toString() : '';
  const [nodeState, clusterState] = [/"nodeState":"(\w+)"/, /"clusterState":"(\w+)"/].map(
    (each) => each.exec(json)?.[1],
  );
  return nodeState === undefined || clusterState === undefined ? null : { nodeState, clusterState };
};

/**
 * `MC.ReadMetrics`: the member's own metrics. The member responds once it has a measurement newer than the last one
 * returned.
 * @param from the `next` value of the previous response
 */
export const readMetrics = (uuid: string, from: bigint): Request => {
  const next = Buffer.alloc(8);
  next.writeBigInt64LE(from);
  return { type: 0x20_01_00, fields: Buffer.concat([uuidBytes(uuid), next]) };
};

/**
 * Returns the newest metrics, compressed (`metrics.ts`), and the next sequence number, or `null` for any other type of
 * response.
 */
export const metricsIn = (response: ProtocolMessage): { readonly packed: Buffer; readonly next: bigint } | null => {
  const [head, measured] = response;
  return typeOf(response) === 0x20_01_01 && head.length >= FIELDS.answer + 8
    ? { packed: bytesOf(listOf(measured).at(-1)), next: head.readBigInt64LE(FIELDS.answer) }
    : null;
};

/** When the member stored the newest metrics of this response, by its own clock. */
export const metricsTimeIn = (response: ProtocolMessage): number | null => {
  const times = bytesOf(response[2]);
  return times.length < 8 ? null : Number(times.readBigInt64LE(times.length - 8));
};

const ERROR = 0;
/**
 * Matches the error's name and the text after it, which says which memory is exhausted. Only printable ASCII is
 * matched: the JVM's message is ASCII, and a prober's reply to the controller may contain nothing else.
 */
const OUT_OF_MEMORY = /OutOfMemoryError[ -~]{0,100}/;

/** Returns the member's error text with all its causes, or `null` if the response is not an error. */
export const errorIn = (response: ProtocolMessage): string | null =>
  typeOf(response) === ERROR ? textsOf(response.slice(1)).join(' ') : null;

export const outOfMemoryDetail = (error: string): string | null => OUT_OF_MEMORY.exec(error)?.[0] ?? null;

const REFUSED = /SplitBrainProtectionException/;
/**
 * Matches the errors which mean that no member served the data partition that was read. Any other error, such as a
 * missing permission, says nothing about whether the data is available.
 */
const UNREACHABLE =
  /(NoDataMemberInCluster|WrongTarget|TargetNotMember|MemberLeft|OperationTimeout)Exception|OutOfMemoryError/;

/**
 * How the cluster handled a map read. `refused`: split-brain protection rejected it. `unreachable`: no owner of the
 * data served it. `unknown`: the outcome says nothing about whether the data is available.
 */
export type Service = 'served' | 'refused' | 'unreachable' | 'unknown';

export const serviceIn = (response: ProtocolMessage): Service => {
  const error = errorIn(response);
  if (error === null) return 'served';
  if (REFUSED.test(error)) return 'refused';
  return UNREACHABLE.test(error) ? 'unreachable' : 'unknown';
};

const textsOf = (values: readonly Value[]): readonly string[] =>
  values.flatMap((value) => (Buffer.isBuffer(value) ? value.toString('latin1') : textsOf(value)));
