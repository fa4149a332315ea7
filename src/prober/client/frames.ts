/**
 * Frames of Hazelcast's client protocol 2.x, which 4.x and 5.x members use. Input from a member is untrusted: every
 * length is checked before any data is awaited or buffered.
 */
import { rememberRecent } from '../recent.ts';

/** A frame header holds the frame's length, including the header, and its flags. */
const HEAD_BYTES = 6;
/**
 * The size limits for one message. They leave room for the longest member list that Quorate accepts: 1,000 members take
 * 300 KB in 30,000 frames.
 */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
const FRAMES_MAX = 100_000;

const FLAGS = { whole: 0xc000, last: 0x2000, begin: 0x1000, end: 0x0800, null: 0x0400 } as const;

/** A message is a list of values. A value is a buffer or a list of values; a null value is an empty buffer. */
export type Value = Buffer | readonly Value[];
export type ProtocolMessage = readonly [head: Buffer, ...values: Value[]];

/** Offsets in a message's head. */
const AT = { type: 0, correlation: 4, partition: 12 };
/** The offsets at which the fields of a response and of an event begin. */
export const FIELDS = { answer: 13, event: 16 };

export const typeOf = ([head]: ProtocolMessage): number => head.readInt32LE(AT.type);
export const correlationOf = ([head]: ProtocolMessage): number => head.readInt32LE(AT.correlation);

export interface Request {
  readonly type: number;
  /** `-1` if the request needs no partition. */
  readonly partition?: number;
  /** Fields of fixed size. */
  readonly fields?: Buffer;
  readonly values?: readonly Value[];
}

export const encode = (
  { type, partition = -1, fields = Buffer.alloc(0), values = [] }: Request,
  correlation: number,
): Buffer => {
  const head = Buffer.alloc(FIELDS.event);
  head.writeInt32LE(type, AT.type);
  head.writeInt32LE(correlation, AT.correlation);
  head.writeInt32LE(partition, AT.partition);
  const frames = [{ flags: FLAGS.whole, content: Buffer.concat([head, fields]) }, ...values.flatMap(framesOf)];
  return Buffer.concat(
    frames.flatMap(({ flags, content }, at) => {
      const front = Buffer.alloc(HEAD_BYTES);
      front.writeInt32LE(HEAD_BYTES + content.length, 0);
      front.writeUInt16LE(at === frames.length - 1 ? flags | FLAGS.last : flags, 4);
      return [front, content];
    }),
  );
};

interface ProtocolFrame {
  readonly flags: number;
  readonly content: Buffer;
}

const EMPTY = Buffer.alloc(0);

const framesOf = (value: Value): readonly ProtocolFrame[] => {
  if (Buffer.isBuffer(value)) return [{ flags: value.length === 0 ? FLAGS.null : 0, content: value }];
  return [{ flags: FLAGS.begin, content: EMPTY }, ...value.flatMap(framesOf), { flags: FLAGS.end, content: EMPTY }];
};

/** Why the peer's input is rejected and no longer read. */
export type FramingError = 'garbage' | 'tooLarge';

/** @returns a function that takes a received chunk and returns the messages that the chunk completes. */
export const createReader = (): ((chunk: Buffer) => readonly ProtocolMessage[] | FramingError) => {
  let chunks: Buffer[] = [];
  let arrived = 0;
  // Chunks are concatenated only when enough bytes have arrived, so that a peer that sends byte by byte does not cost a
  // copy per byte.
  let needed = HEAD_BYTES;
  // The complete frames of the current message that earlier chunks held.
  let parts: Buffer[] = [];
  let frames = 0;
  let bytes = 0;
  return (chunk) => {
    chunks.push(chunk);
    arrived += chunk.length;
    if (arrived < needed) return [];
    const data = chunks.length === 1 ? chunk : Buffer.concat(chunks, arrived);
    const messages: ProtocolMessage[] = [];
    let [start, at] = [0, 0];
    needed = HEAD_BYTES;
    while (data.length - at >= HEAD_BYTES) {
      const length = data.readInt32LE(at);
      if (length < HEAD_BYTES || length > MESSAGE_BYTES_MAX) return 'garbage';
      if (bytes + length > MESSAGE_BYTES_MAX || frames >= FRAMES_MAX) return 'tooLarge';
      if (data.length - at < length) {
        needed = length;
        break;
      }
      const flags = data.readUInt16LE(at + 4);
      frames += 1;
      bytes += length;
      at += length;
      if ((flags & FLAGS.last) === 0) continue;
      const last = data.subarray(start, at);
      const message = messageOf(parts.length === 0 ? last : Buffer.concat([...parts, last]), frames);
      if (message === null) return 'garbage';
      messages.push(message);
      [parts, frames, bytes, start] = [[], 0, 0, at];
    }
    if (at > start) parts.push(data.subarray(start, at));
    chunks = at === data.length ? [] : [data.subarray(at)];
    arrived = data.length - at;
    return messages;
  };
};

/** Returns `null` if the message's lists are unbalanced or its head is too short. */
const messageOf = (bytes: Buffer, frames: number): ProtocolMessage | null => {
  const head = bytes.subarray(HEAD_BYTES, bytes.readInt32LE(0));
  if (head.length < FIELDS.answer) return null;
  const values = (frames < SHARED_FROM_FRAMES ? valuesOf : sharedValuesOf)(bytes.subarray(HEAD_BYTES + head.length));
  return values === null ? null : [head, ...values];
};

/** @param body whole frames */
const valuesOf = (body: Buffer): readonly Value[] | null => {
  const open: Value[][] = [[]];
  for (let at = 0, end = 0; at < body.length; at = end) {
    end = at + body.readInt32LE(at);
    const flags = body.readUInt16LE(at + 4);
    if ((flags & FLAGS.begin) !== 0) open.push([]);
    else if ((flags & FLAGS.end) === 0) open.at(-1)?.push(body.subarray(at + HEAD_BYTES, end));
    else {
      const done = open.pop() ?? [];
      const around = open.at(-1);
      if (around === undefined) return null;
      around.push(done);
    }
  }
  const [values, ...unclosed] = open;
  return values === undefined || unclosed.length > 0 ? null : values;
};

/**
 * Every member pushes the same member list and partition table to each new connection. Messages of this many frames are
 * therefore decoded once, and equal ones get the same values. The responses to probes have fewer frames.
 */
const SHARED_FROM_FRAMES = 16;
/** The list and the table of one cluster, before and after a change. */
const BODIES_REMEMBERED = 4;
const sharedValuesOf = rememberRecent(BODIES_REMEMBERED, (one: Buffer, other) => one.equals(other), valuesOf);
