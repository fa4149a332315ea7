/** Decodes the events that a member sends for the entries it owns. */
import type { Change } from '../replication/ports.ts';
import type { Message } from './wire.ts';

const EVENT_TYPE = 0x01_19_02;
const KIND_AT = 16;

/**
 * Bits of `EntryEventType`. Evictions (under memory pressure, or of a whole map) are omitted because they are not
 * logouts.
 */
const KINDS: Readonly<Record<number, Change['what']>> = {
  1: 'put',
  2: 'gone',
  4: 'put',
  16: 'ended',
  // 128: merged after a split-brain. 512: loaded from a MapStore.
  128: 'put',
  512: 'put',
};
export const EVENT_FLAGS = Object.keys(KINDS).reduce((flags, kind) => flags | Number(kind), 0);

export const eventIn = (message: Message): Pick<Change, 'what' | 'key'> | null => {
  if (message.getMessageType() !== EVENT_TYPE) return null;
  const { content } = message.nextFrame();
  const what = KINDS[content.readInt32LE(KIND_AT)];
  const key = message.nextFrame();
  return what === undefined || key.isNullFrame() ? null : { what, key: key.content };
};
