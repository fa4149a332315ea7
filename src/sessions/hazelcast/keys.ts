/** A codec for `Map.FetchKeys` (client protocol 2.x), which returns keys page by page. hazelcast-client has none. */
import type { Page, PagePlace } from '../replication/ports.ts';
import { library, type Message } from './wire.ts';

const REQUEST_TYPE = 0x01_37_00;
/** The batch size follows the message type, correlation ID and partition ID. */
const BATCH_AT = 16;
const INITIAL_BYTES = 20;
/** An iteration pointer holds the index and the size of a hash table, 32 bits each. */
const POINTER_BYTES = 8;
/** The initial iteration pointer that the Java client sends. */
const BEGIN = Buffer.from([0xff, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff, 0xff]);

/** @param map the map's name */
export const keysRequest = (map: string, place: PagePlace | null, count: number): Message => {
  const request = library.ClientMessage.createForEncode();
  const initial = library.Frame.createInitialFrame(INITIAL_BYTES);
  initial.content.writeInt32LE(count, BATCH_AT);
  request.setRetryable(true);
  request.addFrame(initial);
  request.setMessageType(REQUEST_TYPE);
  request.setPartitionId(-1);
  request.addFrame(new library.Frame(Buffer.from(map)));
  request.addFrame(new library.Frame(place ?? BEGIN));
  return request;
};

export const pageIn = (answer: Message): Page => {
  answer.nextFrame();
  const place = answer.nextFrame().content;
  const keys: Buffer[] = [];
  answer.nextFrame();
  while (!answer.peekNextFrame().isEndFrame()) keys.push(answer.nextFrame().content);
  // The index of the last pointer counts down to -1.
  const isOver = place.length < POINTER_BYTES || place.readInt32LE(place.length - POINTER_BYTES) < 0;
  return { keys, next: isOver || keys.length === 0 ? null : Buffer.from(place) };
};
