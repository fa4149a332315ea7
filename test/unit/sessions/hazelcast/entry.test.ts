/**
 * Session replication reads an entry's timestamps at hard-coded byte offsets. These tests check the offsets against
 * entries encoded by Hazelcast's own codec.
 */
import { createRequire } from 'node:module';
import { expect, it } from 'vitest';
import { decodeEntry, decodeVersionedEntry } from '../../../../src/sessions/hazelcast/entry.ts';
import type { LibraryMessage } from '../../../../src/sessions/hazelcast/wire.ts';

// These modules declare no types.
const require = createRequire(import.meta.url);
const { SimpleEntryViewCodec } = require('hazelcast-client/lib/codec/custom/SimpleEntryViewCodec');
const { ClientMessage, Frame } = require('hazelcast-client/lib/protocol/ClientMessage');

const NOW_MS = 1_800_000_000_000;
const MINUTE_MS = 60_000;
const VALUE = Buffer.from('session');

/** No two fields are equal, so that a wrong offset cannot give the right result. */
const answer = (): LibraryMessage => {
  const message = ClientMessage.createForEncode();
  message.addFrame(Frame.createInitialFrame(13));
  SimpleEntryViewCodec.encode(message, {
    key: { toBuffer: () => Buffer.from('key') },
    value: { toBuffer: () => VALUE },
    cost: 300,
    hits: 5,
    version: 7,
    creationTime: NOW_MS - 40 * MINUTE_MS,
    lastStoredTime: NOW_MS - 20 * MINUTE_MS,
    lastUpdateTime: NOW_MS - 10 * MINUTE_MS,
    lastAccessTime: NOW_MS - 2 * MINUTE_MS,
    ttl: 60 * MINUTE_MS,
    maxIdle: 30 * MINUTE_MS,
    expirationTime: NOW_MS + 28 * MINUTE_MS,
  });
  return ClientMessage.createForDecode(message.startFrame) as LibraryMessage;
};

it('reads the remaining time to live, the idle time and the expiry', () => {
  expect(decodeEntry(answer(), NOW_MS)).toEqual({
    value: VALUE,
    ttlMs: 50 * MINUTE_MS,
    maxIdleMs: 30 * MINUTE_MS,
    endsInMs: 28 * MINUTE_MS,
  });
});

it('reads the version', () => {
  expect(decodeVersionedEntry(answer())).toEqual({ value: VALUE, version: 7 });
});
