/** Decodes one entry and its expiry times from a member's response to `Map.GetEntryView`. */
import { remainingLifetime } from '../replication/expiry.ts';
import type { SessionEntry, VersionedEntry } from '../replication/ports.ts';
import type { LibraryMessage } from './wire.ts';

/** Byte offsets of the entry's version and of the times that determine its expiry. */
const OFFSETS = { endsAt: 16, updatedAt: 48, version: 56, ttl: 64, maxIdle: 72 };

const longAt = (content: Buffer, at: number): number =>
  content.readInt32LE(at + 4) * 2 ** 32 + content.readUInt32LE(at);

const decodeEntryView = (response: LibraryMessage): { readonly content: Buffer; readonly value: Buffer } | null => {
  response.nextFrame();
  if (response.peekNextFrame().isNullFrame()) return null;
  // Skips the begin frame of the entry view.
  response.nextFrame();
  const { content } = response.nextFrame();
  // Skips the key, which the caller already has.
  response.nextFrame();
  return { content, value: response.nextFrame().content };
};

export const decodeVersionedEntry = (response: LibraryMessage): VersionedEntry | null => {
  const view = decodeEntryView(response);
  return view && { value: view.value, version: longAt(view.content, OFFSETS.version) };
};

export const decodeEntry = (response: LibraryMessage, nowMs: number): SessionEntry | null => {
  const view = decodeEntryView(response);
  if (view === null) return null;
  const { content, value } = view;
  const times = {
    ttlMs: longAt(content, OFFSETS.ttl),
    maxIdleMs: longAt(content, OFFSETS.maxIdle),
    endsAtMs: longAt(content, OFFSETS.endsAt),
    updatedAtMs: longAt(content, OFFSETS.updatedAt),
  };
  return { value, ...remainingLifetime(times, nowMs) };
};
