/** A codec for `Map.FetchKeys` (client protocol 2.x), which returns keys page by page. hazelcast-client has none. */
import type { KeyPage, PageToken } from '../replication/ports.ts';
import { type LibraryMessage, library } from './wire.ts';

const REQUEST_TYPE = 0x01_37_00;
/** The batch size follows the message type, correlation ID and partition ID. */
const BATCH_OFFSET = 16;
const INITIAL_BYTES = 20;
/** An iteration pointer holds the index and the size of a hash table, 32 bits each. */
const POINTER_BYTES = 8;
/** The initial iteration pointer that the Java client sends. */
const INITIAL_POINTER = Buffer.from([0xff, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff, 0xff]);

/** @param map the map's name */
export const keysRequest = (map: string, pointers: PageToken | null, count: number): LibraryMessage => {
  const request = library.ClientMessage.createForEncode();
  const initial = library.Frame.createInitialFrame(INITIAL_BYTES);
  initial.content.writeInt32LE(count, BATCH_OFFSET);
  request.setRetryable(true);
  request.addFrame(initial);
  request.setMessageType(REQUEST_TYPE);
  request.setPartitionId(-1);
  request.addFrame(new library.Frame(Buffer.from(map)));
  request.addFrame(new library.Frame(pointers ?? INITIAL_POINTER));
  return request;
};

export const decodeKeyPage = (response: LibraryMessage): KeyPage => {
  response.nextFrame();
  const pointers = response.nextFrame().content;
  const keys: Buffer[] = [];
  response.nextFrame();
  while (!response.peekNextFrame().isEndFrame()) keys.push(response.nextFrame().content);
  // The index in the last iteration pointer counts down from page to page, and is -1 when no keys are left.
  const isLastPage = pointers.length < POINTER_BYTES || pointers.readInt32LE(pointers.length - POINTER_BYTES) < 0;
  return { keys, next: isLastPage || keys.length === 0 ? null : Buffer.from(pointers) };
};
