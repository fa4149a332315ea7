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
import * as listSize from 'hazelcast-client/lib/codec/ListSizeCodec.js';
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
import * as multiMapSize from 'hazelcast-client/lib/codec/MultiMapSizeCodec.js';
import * as queueSize from 'hazelcast-client/lib/codec/QueueSizeCodec.js';
import * as replicatedMapSize from 'hazelcast-client/lib/codec/ReplicatedMapSizeCodec.js';
import * as setSize from 'hazelcast-client/lib/codec/SetSizeCodec.js';
import * as invocations from 'hazelcast-client/lib/invocation/InvocationService.js';
import * as messages from 'hazelcast-client/lib/protocol/ClientMessage.js';
import * as heapData from 'hazelcast-client/lib/serialization/HeapData.js';
import type { SchemaDefinition } from '../replication/ports.ts';

export interface Uuid {
  toString(): string;
  equals(other: Uuid): boolean;
}

interface ClientConnection {
  isAlive(): boolean;
  getRemoteUuid(): Uuid;
}

/** A client with exactly one connection, to one member. */
export interface SingleMemberClient {
  readonly client: Client;
  readonly connection: ClientConnection;
}

export interface LibraryFrame {
  readonly content: Buffer;
  isNullFrame(): boolean;
  isEndFrame(): boolean;
}

export interface LibraryMessage {
  nextFrame(): LibraryFrame;
  peekNextFrame(): LibraryFrame;
  getMessageType(): number;
  addFrame(frame: LibraryFrame): void;
  setRetryable(isRetryable: boolean): void;
  setMessageType(type: number): void;
  setPartitionId(partition: number): void;
}

export interface SerializedData {
  getPartitionHash(): number;
}

/** The client library's 64-bit integer. */
export interface Long {
  toString(): string;
}

export interface CompactSchema extends SchemaDefinition {
  readonly schemaId: Long;
}

interface ClientInvocation {
  connection: ClientConnection;
  partitionId: number;
  eventHandler: (message: LibraryMessage) => void;
}

interface InvocationService {
  invoke(invocation: ClientInvocation): Promise<LibraryMessage>;
}

interface ClientInternals {
  getConnectionManager(): {
    getConnectionRegistry(): { getConnections(): readonly ClientConnection[] };
  };
  getInvocationService(): InvocationService;
  getSerializationService(): { toObject(data: SerializedData): unknown };
  readonly schemaService: { putIfAbsent(schema: CompactSchema): void };
}

interface LibraryInternals {
  readonly MapGetCodec: KeyCodec;
  readonly MapGetEntryViewCodec: KeyCodec;
  readonly MapPutIfAbsentWithMaxIdleCodec: WriteCodec;
  readonly MapSetWithMaxIdleCodec: WriteCodec;
  readonly MapDeleteCodec: KeyCodec;
  readonly MapEvictCodec: KeyCodec;
  readonly MapTryLockCodec: {
    encodeRequest(...lock: [string, SerializedData, number, number, number, number]): LibraryMessage;
  };
  readonly MapUnlockCodec: {
    encodeRequest(map: string, key: SerializedData, thread: number, reference: number): LibraryMessage;
  };
  readonly MapAddEntryListenerCodec: {
    encodeRequest(map: string, withValue: boolean, flags: number, isLocal: boolean): LibraryMessage;
  };
  readonly MapSizeCodec: SizeCodec;
  readonly MultiMapSizeCodec: SizeCodec;
  readonly ReplicatedMapSizeCodec: SizeCodec;
  readonly QueueSizeCodec: SizeCodec;
  readonly ListSizeCodec: SizeCodec;
  readonly SetSizeCodec: SizeCodec;
  readonly ClientGetDistributedObjectsCodec: {
    encodeRequest(): LibraryMessage;
    decodeResponse(message: LibraryMessage): readonly { serviceName: string; name: string }[];
  };
  readonly ClientPingCodec: { encodeRequest(): LibraryMessage };
  readonly ClientFetchSchemaCodec: {
    encodeRequest(id: Long): LibraryMessage;
    decodeResponse(message: LibraryMessage): CompactSchema | null;
  };
  readonly ClientSendSchemaCodec: {
    encodeRequest(schema: SchemaDefinition): LibraryMessage;
    decodeResponse(message: LibraryMessage): Iterable<Uuid>;
  };
  readonly ClientMessage: { createForEncode(): LibraryMessage };
  readonly Frame: (new (content: Buffer) => LibraryFrame) & { createInitialFrame(size: number): LibraryFrame };
  readonly HeapData: new (bytes: Buffer) => SerializedData;
  readonly Invocation: new (service: InvocationService, request: LibraryMessage, timeoutMs: number) => ClientInvocation;
}

export interface SizeCodec {
  encodeRequest(name: string): LibraryMessage;
  decodeResponse(message: LibraryMessage): number;
}

interface KeyCodec {
  encodeRequest(map: string, key: SerializedData, thread: number): LibraryMessage;
}

interface WriteCodec {
  encodeRequest(...write: [string, SerializedData, SerializedData, number, number, number]): LibraryMessage;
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
  ...multiMapSize,
  ...replicatedMapSize,
  ...queueSize,
  ...listSize,
  ...setSize,
  ...tryLock,
  ...unlock,
  ...invocations,
  ...messages,
  ...heapData,
} as unknown as LibraryInternals;

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- undeclared, see above
export const internalsOf = (client: Client): ClientInternals => client as unknown as ClientInternals;

/** The authenticated connections. A single-member client has at most one. */
export const connectionsOf = (client: Client): readonly ClientConnection[] =>
  internalsOf(client).getConnectionManager().getConnectionRegistry().getConnections();

/** A deadline in the past makes the client return errors at once, instead of retrying for two minutes. */
const NO_RETRY_MS = -1;

/**
 * Sends one request over this connection, without retries.
 * @param partition -1 if the request concerns no partition
 * @param onEvent receives the events that follow the request
 */
export const invokeOnMember = (
  { client, connection }: SingleMemberClient,
  request: LibraryMessage,
  partition: number,
  onEvent?: (event: LibraryMessage) => void,
): Promise<LibraryMessage> => {
  const service = internalsOf(client).getInvocationService();
  const invocation = new library.Invocation(service, request, NO_RETRY_MS);
  invocation.connection = connection;
  invocation.partitionId = partition;
  if (onEvent !== undefined) invocation.eventHandler = onEvent;
  return service.invoke(invocation);
};

export const dataOf = (bytes: Buffer): SerializedData => new library.HeapData(bytes);
