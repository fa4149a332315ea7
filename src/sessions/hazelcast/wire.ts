/**
 * Sends replication requests, each over a specific connection, with keys and values as raw bytes.
 *
 * This file types internals of hazelcast-client 5.7.0 that the package does not declare. Codecs that it lacks (pages of
 * keys, a map's format) are written from the protocol definition. `test/e2e/hazelcast` runs all of them against real
 * members.
 */
import type { Client } from 'hazelcast-client';
import * as fetchSchema from 'hazelcast-client/lib/codec/ClientFetchSchemaCodec.js';
import * as getObjects from 'hazelcast-client/lib/codec/ClientGetDistributedObjectsCodec.js';
import * as ping from 'hazelcast-client/lib/codec/ClientPingCodec.js';
import * as sendSchema from 'hazelcast-client/lib/codec/ClientSendSchemaCodec.js';
import * as addEntryListener from 'hazelcast-client/lib/codec/MapAddEntryListenerCodec.js';
import * as remove from 'hazelcast-client/lib/codec/MapDeleteCodec.js';
import * as evict from 'hazelcast-client/lib/codec/MapEvictCodec.js';
import * as get from 'hazelcast-client/lib/codec/MapGetCodec.js';
import * as getEntryView from 'hazelcast-client/lib/codec/MapGetEntryViewCodec.js';
import * as putIfAbsent from 'hazelcast-client/lib/codec/MapPutIfAbsentWithMaxIdleCodec.js';
import * as set from 'hazelcast-client/lib/codec/MapSetWithMaxIdleCodec.js';
import * as size from 'hazelcast-client/lib/codec/MapSizeCodec.js';
import * as tryLock from 'hazelcast-client/lib/codec/MapTryLockCodec.js';
import * as unlock from 'hazelcast-client/lib/codec/MapUnlockCodec.js';
import * as invocations from 'hazelcast-client/lib/invocation/InvocationService.js';
import * as messages from 'hazelcast-client/lib/protocol/ClientMessage.js';
import * as heapData from 'hazelcast-client/lib/serialization/HeapData.js';
import type { SchemaText } from '../replication/ports.ts';

export interface Uuid {
  toString(): string;
  equals(other: Uuid): boolean;
}

interface Connection {
  isAlive(): boolean;
  getRemoteUuid(): Uuid;
}

/** A client with exactly one connection, to one member. */
export interface Alone {
  readonly client: Client;
  readonly connection: Connection;
}

export interface Frame {
  readonly content: Buffer;
  isNullFrame(): boolean;
  isEndFrame(): boolean;
}

export interface Message {
  nextFrame(): Frame;
  peekNextFrame(): Frame;
  getMessageType(): number;
  addFrame(frame: Frame): void;
  setRetryable(isRetryable: boolean): void;
  setMessageType(type: number): void;
  setPartitionId(partition: number): void;
}

export interface Data {
  getPartitionHash(): number;
}

/** The client library's 64-bit integer. */
export interface Long {
  toString(): string;
}

export interface Schema extends SchemaText {
  readonly schemaId: Long;
}

interface Invocation {
  connection: Connection;
  partitionId: number;
  eventHandler: (message: Message) => void;
}

interface InvocationService {
  invoke(invocation: Invocation): Promise<Message>;
}

interface Inside {
  getConnectionManager(): {
    getConnectionRegistry(): { getConnections(): readonly Connection[] };
  };
  getInvocationService(): InvocationService;
  getSerializationService(): { toObject(data: Data): unknown };
  readonly schemaService: { putIfAbsent(schema: Schema): void };
}

interface Library {
  readonly MapGetCodec: KeyCodec;
  readonly MapGetEntryViewCodec: KeyCodec;
  readonly MapPutIfAbsentWithMaxIdleCodec: WriteCodec;
  readonly MapSetWithMaxIdleCodec: WriteCodec;
  readonly MapDeleteCodec: KeyCodec;
  readonly MapEvictCodec: KeyCodec;
  readonly MapTryLockCodec: {
    encodeRequest(...lock: [string, Data, number, number, number, number]): Message;
  };
  readonly MapUnlockCodec: {
    encodeRequest(map: string, key: Data, thread: number, reference: number): Message;
  };
  readonly MapAddEntryListenerCodec: {
    encodeRequest(map: string, withValue: boolean, flags: number, isLocal: boolean): Message;
  };
  readonly MapSizeCodec: {
    encodeRequest(map: string): Message;
    decodeResponse(message: Message): number;
  };
  readonly ClientGetDistributedObjectsCodec: {
    encodeRequest(): Message;
    decodeResponse(message: Message): readonly { serviceName: string; name: string }[];
  };
  readonly ClientPingCodec: { encodeRequest(): Message };
  readonly ClientFetchSchemaCodec: {
    encodeRequest(id: Long): Message;
    decodeResponse(message: Message): Schema | null;
  };
  readonly ClientSendSchemaCodec: {
    encodeRequest(schema: SchemaText): Message;
    decodeResponse(message: Message): Iterable<Uuid>;
  };
  readonly ClientMessage: { createForEncode(): Message };
  readonly Frame: (new (content: Buffer) => Frame) & { createInitialFrame(size: number): Frame };
  readonly HeapData: new (bytes: Buffer) => Data;
  readonly Invocation: new (service: InvocationService, request: Message, timeoutMs: number) => Invocation;
}

interface KeyCodec {
  encodeRequest(map: string, key: Data, thread: number): Message;
}

interface WriteCodec {
  encodeRequest(...write: [string, Data, Data, number, number, number]): Message;
}

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- undeclared, see above
export const library = {
  ...fetchSchema,
  ...getObjects,
  ...ping,
  ...sendSchema,
  ...addEntryListener,
  ...get,
  ...getEntryView,
  ...putIfAbsent,
  ...remove,
  ...evict,
  ...set,
  ...size,
  ...tryLock,
  ...unlock,
  ...invocations,
  ...messages,
  ...heapData,
} as unknown as Library;

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- undeclared, see above
export const insideOf = (client: Client): Inside => client as unknown as Inside;

/** The authenticated connections. A single-member client has at most one. */
export const connectionsOf = (client: Client): readonly Connection[] =>
  insideOf(client).getConnectionManager().getConnectionRegistry().getConnections();

/** A deadline in the past makes the client return errors at once, instead of retrying for two minutes. */
const NO_RETRY_MS = -1;

/**
 * Sends one request over this connection, without retries.
 * @param partition -1 if the request concerns no partition
 * @param onEvent receives the events that follow the request
 */
export const ask = (
  { client, connection }: Alone,
  request: Message,
  partition: number,
  hear?: (event: Message) => void,
): Promise<Message> => {
  const service = insideOf(client).getInvocationService();
  const invocation = new library.Invocation(service, request, NO_RETRY_MS);
  invocation.connection = connection;
  invocation.partitionId = partition;
  if (hear !== undefined) invocation.eventHandler = hear;
  return service.invoke(invocation);
};

export const dataOf = (bytes: Buffer): Data => new library.HeapData(bytes);
