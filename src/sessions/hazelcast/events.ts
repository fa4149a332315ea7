/** Decodes the events that a member sends for the entries it owns. */
import type { EntryChange, MapCleared, SourceEvent } from '../replication/ports.ts';
import type { LibraryMessage } from './wire.ts';

const EVENT_TYPE = 0x01_19_02;
const KIND_OFFSET = 16;

/**
 * Maps the bits of Hazelcast's `EntryEventType` to the changes that replication handles. Evictions (under memory
 * pressure, or of a whole map) are omitted, because an evicted session was not logged out and must stay on the target.
 */
const KINDS: Readonly<Record<number, SourceEvent['what']>> = {
  1: 'put',
  2: 'gone',
  4: 'put',
  16: 'ended',
  // Only the member that coordinates the clear sends this, once all partitions are empty.
  64: 'cleared',
  // 128: merged after a split-brain. 512: loaded from a MapStore.
  128: 'put',
  512: 'put',
};
export const EVENT_FLAGS = Object.keys(KINDS).reduce((flags, kind) => flags | Number(kind), 0);

export const decodeEvent = (
  message: LibraryMessage,
): Pick<EntryChange, 'what' | 'key'> | Pick<MapCleared, 'what'> | null => {
  if (message.getMessageType() !== EVENT_TYPE) return null;
  const { content } = message.nextFrame();
  const what = KINDS[content.readInt32LE(KIND_OFFSET)];
  if (what === 'cleared') return { what };
  const key = message.nextFrame();
  return what === undefined || key.isNullFrame() ? null : { what, key: key.content };
};
