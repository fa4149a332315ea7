/** Reads one entry with its times from a member's answer to `Map.GetEntryView`. */
import { lifeLeft } from '../replication/expiry.ts';
import type { Entry, Stored } from '../replication/ports.ts';
import type { Message } from './wire.ts';

/** Offsets of the entry's version, and of the times that decide how long it lives. */
const AT = { endsAt: 16, updatedAt: 48, version: 56, ttl: 64, maxIdle: 72 };

const longAt = (content: Buffer, at: number): number =>
  content.readInt32LE(at + 4) * 2 ** 32 + content.readUInt32LE(at);

const viewIn = (answer: Message): { readonly content: Buffer; readonly value: Buffer } | null => {
  answer.nextFrame();
  if (answer.peekNextFrame().isNullFrame()) return null;
  // Begin of the view.
  answer.nextFrame();
  const { content } = answer.nextFrame();
  // The key, which we asked for.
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
