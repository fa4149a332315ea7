/** Decodes one entry and its expiry times from a member's response to `Map.GetEntryView`. */
import { lifeLeft } from '../replication/expiry.ts';
import type { Entry, Stored } from '../replication/ports.ts';
import type { Message } from './wire.ts';

/** Byte offsets of the entry's version and of the times that determine its expiry. */
const AT = { endsAt: 16, updatedAt: 48, version: 56, ttl: 64, maxIdle: 72 };

const longAt = (content: Buffer, at: number): number =>
  content.readInt32LE(at + 4) * 2 ** 32 + content.readUInt32LE(at);

const viewIn = (answer: Message): { readonly content: Buffer; readonly value: Buffer } | null => {
  answer.nextFrame();
  if (answer.peekNextFrame().isNullFrame()) return null;
  // Skips the begin frame of the entry view.
  answer.nextFrame();
  const { content } = answer.nextFrame();
  // Skips the key, which the caller already has.
  answer.nextFrame();
  return { content, value: answer.nextFrame().content };
};

export const storedIn = (answer: Message): Stored | null => {
  const view = viewIn(answer);
  return view && { value: view.value, version: longAt(view.content, AT.version) };
};

export const entryIn = (answer: Message, nowMs: number): Entry | null => {
  const view = viewIn(answer);
  if (view === null) return null;
  const { content, value } = view;
  const times = {
    ttlMs: longAt(content, AT.ttl),
    maxIdleMs: longAt(content, AT.maxIdle),
    endsAtMs: longAt(content, AT.endsAt),
    updatedAtMs: longAt(content, AT.updatedAt),
  };
  return { value, ...lifeLeft(times, nowMs) };
};
