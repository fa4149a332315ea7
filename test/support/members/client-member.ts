/** A mock member that speaks the Hazelcast client protocol and returns the responses that a test sets. */
import type { Socket } from 'node:net';
import {
  correlationOf,
  createReader,
  encode,
  type ProtocolMessage,
  typeOf,
  type Value,
} from '../../../src/prober/client/frames.ts';
import { packMetrics } from './pack-metrics.ts';

export interface MemberBehavior {
  readonly uuid: string;
  readonly members: readonly { readonly host: string; readonly uuid: string }[];
  /** The authentication status. 0: authenticated, 1: wrong credentials, 3: not allowed. */
  readonly status?: number;
  /** The cluster state. 0: ACTIVE, 2: FROZEN. */
  readonly state?: number;
  /** The number of pending migrations. If absent, the member has no metrics. */
  readonly migrations?: number;
  /** A new member list, which the member pushes just before it responds to a map read. */
  readonly membersOnRead?: MemberBehavior['members'];
  /** A new partition table, pushed likewise. Each member owns the partition that has the number of its position. */
  readonly ownersOnRead?: MemberBehavior['members'];
  /** The error with which the member responds to a map read. */
  readonly readError?: string;
  /** The member responds to no map read. */
  readonly isStuck?: boolean;
  /** The maps that exist. If absent, the member does not respond to a listing. */
  readonly maps?: readonly string[];
  /** The member responds to a subscription to lost partitions with an error. */
  readonly refusesListener?: boolean;
  /** Sees each request before the member responds to it. */
  readonly onRequest?: (type: number, socket: Socket) => void;
}

const NOTHING = Buffer.alloc(0);

const uuidBytes = (uuid: string): Buffer => {
  const hex = uuid.replaceAll('-', '');
  const bytes = Buffer.alloc(17);
  bytes.writeBigUInt64LE(BigInt(`0x${hex.slice(0, 16)}`), 1);
  bytes.writeBigUInt64LE(BigInt(`0x${hex.slice(16)}`), 9);
  return bytes;
};

const intBytes = (...numbers: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(4 * numbers.length);
  for (const [at, number] of numbers.entries()) bytes.writeInt32LE(number, 4 * at);
  return bytes;
};

/**
 * Encodes a response. A response header is 3 bytes shorter than the request header that `encode` writes, so the fields
 * are moved forward.
 */
const answer = (asked: ProtocolMessage, fields: Buffer, values: readonly Value[] = []): Buffer => {
  const bytes = encode({ type: typeOf(asked) + 1, fields, values }, correlationOf(asked));
  const head = bytes.readInt32LE(0);
  const shorter = Buffer.concat([bytes.subarray(0, 19), fields, bytes.subarray(head)]);
  shorter.writeInt32LE(head - 3, 0);
  shorter.writeUInt8(0, 18);
  return shorter;
};

const event = (type: number, values: readonly Value[]): Buffer => encode({ type, fields: intBytes(1), values }, 0);

/** The event for a partition that the member has taken over. A real one also names the member. */
export const promotionEvent = (...fields: readonly [partition: number, lostBackups?: number]): Buffer =>
  encode({ type: 0x00_06_02, fields: intBytes(...fields.filter((each) => each !== undefined)) }, 0);

export const memberListEvent = (members: MemberBehavior['members']): Buffer => viewsOf({ members }).members;

/** The byte offset of the correlation ID, which follows the frame length, the frame flags and the message type. */
const CORRELATION_AT = 10;

const inReplyTo = (asked: ProtocolMessage, message: Buffer): Buffer => {
  const bytes = Buffer.from(message);
  bytes.writeBigInt64LE(BigInt(correlationOf(asked)), CORRELATION_AT);
  return bytes;
};

const errorFor = (asked: ProtocolMessage, text: string): Buffer => inReplyTo(asked, event(0, [Buffer.from(text)]));

const memberValue = ({ host, uuid }: MemberBehavior['members'][number]): Value => [
  Buffer.concat([uuidBytes(uuid), Buffer.from([0])]),
  [intBytes(5701), Buffer.from(host)],
  [],
  [Buffer.from([5, 7, 0])],
  [],
];

const viewsOf = ({ members }: Pick<MemberBehavior, 'members'>) => ({
  members: event(0x00_03_02, [members.map(memberValue)]),
  partitions: event(0x00_03_03, [
    members.map((_, at) => intBytes(at)),
    Buffer.concat(members.map((each) => uuidBytes(each.uuid))),
  ]),
});

const answersToRead = (
  asked: ProtocolMessage,
  { membersOnRead, ownersOnRead, readError }: MemberBehavior,
): readonly Buffer[] => [
  ...(membersOnRead ? [viewsOf({ members: membersOnRead }).members] : []),
  ...(ownersOnRead ? [viewsOf({ members: ownersOnRead }).partitions] : []),
  readError === undefined ? answer(asked, Buffer.from([0])) : errorFor(asked, readError),
];

const answersTo = (
  asked: ProtocolMessage,
  behavior: MemberBehavior,
  views: ReturnType<typeof viewsOf>,
): readonly Buffer[] => {
  const { uuid, members, status = 0, state = 0 } = behavior;
  switch (typeOf(asked)) {
    case 0x00_01_00: {
      const own = Buffer.concat([Buffer.from([status]), uuidBytes(uuid), Buffer.from([1])]);
      const cluster = Buffer.concat([intBytes(members.length), uuidBytes(uuid), Buffer.from([0])]);
      return [answer(asked, Buffer.concat([own, cluster]), [NOTHING, Buffer.from('5.7.0')])];
    }
    case 0x00_03_00:
      return [inReplyTo(asked, views.members), answer(asked, NOTHING), inReplyTo(asked, views.partitions)];
    case 0x00_06_00:
      return [behavior.refusesListener ? errorFor(asked, 'AccessControlException') : answer(asked, uuidBytes(uuid))];
    case 0x00_0b_00:
      return [answer(asked, NOTHING)];
    case 0x00_08_00: {
      const objects = behavior.maps?.map((map) => [Buffer.from('hz:impl:mapService'), Buffer.from(map)]);
      return objects === undefined ? [] : [answer(asked, NOTHING, [objects])];
    }
    case 0x20_0e_00:
      return [answer(asked, Buffer.concat([Buffer.from([state]), Buffer.alloc(8)]))];
    case 0x01_12_00:
      return behavior.isStuck === true ? [] : answersToRead(asked, behavior);
    case 0x20_01_00: {
      const { migrations } = behavior;
      // A real member responds only when it has new metrics. This mock has one set, so follow-up requests get no
      // response.
      if (migrations === undefined || asked[0].readBigInt64LE(33) > 0n) return [];
      const next = Buffer.alloc(8, 1);
      return [answer(asked, next, [[packMetrics({ migrationQueueSize: migrations })], next])];
    }
    default:
      return [];
  }
};

const viewsByList = new WeakMap<MemberBehavior['members'], ReturnType<typeof viewsOf>>();

/**
 * Creates a mock member. The member list is encoded in advance because the mock runs in the prober's process: encoding
 * 10,000 entries takes 0.5 s of CPU, which would stall the prober during a probe.
 *
 * @returns a handler for one connection. `first` holds the bytes already received, starting with the three-byte
 *   protocol header.
 */
export const createMember = (behavior: MemberBehavior): ((socket: Socket, first: Buffer) => void) => {
  const views = viewsByList.get(behavior.members) ?? viewsOf(behavior);
  viewsByList.set(behavior.members, views);
  return (socket, first) => {
    const read = createReader();
    const respond = (asked: ProtocolMessage): void => {
      behavior.onRequest?.(typeOf(asked), socket);
      socket.write(Buffer.concat(answersTo(asked, behavior, views)));
    };
    const hear = (chunk: Buffer): void => {
      const messages = chunk.length === 0 ? [] : read(chunk);
      if (typeof messages === 'string') socket.destroy();
      else for (const each of messages) respond(each);
    };
    hear(first.subarray(3));
    socket.on('data', hear);
  };
};
