/**
 * Reads a map's in-memory format with `MC.GetMapConfig` (client protocol 2.x), for which hazelcast-client has no codec.
 */
import { type ConnectedMember, tryInvoke } from './members.ts';
import { library } from './wire.ts';

const REQUEST_TYPE = 0x20_03_00;
/** The message type, correlation ID and partition ID. */
const INITIAL_BYTES = 16;
/** The format is the first field of the response. */
const FORMAT_OFFSET = 13;
/** The id of `InMemoryFormat.OBJECT`. BINARY and NATIVE both store the bytes. */
const OBJECT = 1;
const DEADLINE_MS = 3_000;

/** Whether the map is known to store bytes. `false` also when the member refuses management requests. Never rejects. */
export const storesBytes = async (member: ConnectedMember, map: string): Promise<boolean> => {
  const request = library.ClientMessage.createForEncode();
  request.addFrame(library.Frame.createInitialFrame(INITIAL_BYTES));
  request.setMessageType(REQUEST_TYPE);
  request.setPartitionId(-1);
  request.addFrame(new library.Frame(Buffer.from(map)));
  const response = await tryInvoke(member, request, { partition: -1, deadlineMs: DEADLINE_MS });
  return response.ok && response.value.nextFrame().content.readInt32LE(FORMAT_OFFSET) !== OBJECT;
};
