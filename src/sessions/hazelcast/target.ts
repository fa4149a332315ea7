/** Writes to the target cluster. Every write is conditional and atomic. */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { Attempt, Bytes, Condition, Entry, Stored, Target } from '../replication/ports.ts';
import { storedIn } from './entry.ts';
import { storesBytes } from './map-format.ts';
import { assignPartitions, type Members, openMembers, partitionOf, type Side, tryAsk } from './members.ts';
import type { Schemas } from './schemas.ts';
import { pagesOf } from './source.ts';
import { dataOf, library, type Message } from './wire.ts';

/** The member itself waits 5 s for a backup that does not respond. */
const WRITE_MS = 8_000;
/**
 * The lock expires by itself if this process crashes. The lease outlasts the three requests that are sent under the
 * lock.
 */
const LEASE_MS = 30_000;
const LOCK_WAIT_MS = 1_000;
/** A lock belongs to a client and a thread. Only one task uses a key at a time, so one thread ID is enough. */
const THREAD = 1;
/** The byte offset of the value in a response. */
const VALUE_AT = 13;

/** Never rejects. Returns an error if no member accepted a connection. */
export const openTarget = async (side: Side, maps: readonly string[]): Promise<Fallible<Members>> => {
  const members = await openMembers(side, async (member) => {
    await assignPartitions(member, maps[0] ?? '');
    return true;
  });
  if (members.all().length > 0) return { ok: true, value: members };
  members.close();
  const { cluster, addresses } = side;
  return { ok: false, error: `no member of ${cluster} to write to: tried ${addresses.join(', ')}` };
};

/** Never rejects. */
export const targetOf = async (members: Members, maps: readonly string[], schemas: Schemas): Promise<Target> => {
  const nameOf = (map: number): string => maps[map] ?? '';
  const { at, changeIf } = keyed(members, nameOf);
  const [first] = members.all();
  const keepsBytes = await Promise.all(
    maps.map(async (name) => first !== undefined && (await storesBytes(first, name))),
  );
  return {
    putIfAbsent: async (map, key, entry) => {
      const brought = await schemas.bring(key, entry.value);
      if (!brought.ok) return brought;
      return await at(key, async (send) => {
        const codec = library.MapPutIfAbsentWithMaxIdleCodec;
        return valueIn(await send(writeOf(codec, { name: nameOf(map), key, entry, thread: 0 })));
      });
    },
    putIf: async (map, key, entry, condition) => {
      const brought = await schemas.bring(key, entry.value);
      if (!brought.ok) return brought;
      const write = { name: nameOf(map), key, entry, thread: THREAD };
      return await changeIf(map, key, condition, writeOf(library.MapSetWithMaxIdleCodec, write));
    },
    // `Map.RemoveIfSame` would save the lock, but in OBJECT format it calls `equals`, which session classes often lack.
    removeIf: async (map, key, condition) => {
      const request = library.MapDeleteCodec.encodeRequest(nameOf(map), dataOf(key), THREAD);
      return await changeIf(map, key, condition, request);
    },
    evictIf: async (map, key, condition) => {
      const request = library.MapEvictCodec.encodeRequest(nameOf(map), dataOf(key), THREAD);
      return await changeIf(map, key, condition, request);
    },
    get: async (map, key) => await at(key, async (send) => await view(send, nameOf(map), key)),
    keepsBytes: (map) => keepsBytes[map] ?? false,
    partitionCount: () => {
      const [any] = members.all();
      return any?.client.getPartitionService().getPartitionCount() ?? 0;
    },
    page: pagesOf(members, maps),
    close: members.close,
  };
};

type Send = (request: Message) => Promise<Fallible<Message>>;

interface Keyed {
  /** Runs `work`, whose requests all concern one key and use one connection. */
  readonly at: <T>(key: Bytes, work: (send: Send) => Promise<Fallible<T>>) => Promise<Fallible<T>>;
  /** Locks the entry against other writers, reads it, and sends the change if the condition holds. */
  readonly changeIf: (map: number, key: Bytes, condition: Condition, change: Message) => Promise<Fallible<Attempt>>;
}

/** Unlike `Map.Get`, this neither loads the entry from a MapStore nor restarts its idle time. */
const view = async (send: Send, name: string, key: Bytes): Promise<Fallible<Stored | null>> => {
  const answer = await send(library.MapGetEntryViewCodec.encodeRequest(name, dataOf(key), THREAD));
  return answer.ok ? { ok: true, value: storedIn(answer.value) } : answer;
};

const keyed = (members: Members, nameOf: (map: number) => string): Keyed => {
  let reference = 0;
  const at: Keyed['at'] = async (key, work) => {
    const [any] = members.all();
    if (any === undefined) return { ok: false, error: 'no member of the new side can be reached' };
    const partition = partitionOf(any, key);
    // Prefers the partition's owner. Any other member forwards the request to the owner.
    const member = members.ownerOf(partition) ?? any;
    return await work(async (request) => await tryAsk(member, request, { partition, deadlineMs: WRITE_MS }));
  };
  const changeIf: Keyed['changeIf'] = async (map, key, condition, change) =>
    await at(key, async (send) => {
      const [name, data] = [nameOf(map), dataOf(key)];
      const own = reference;
      reference += 2;
      const lock = [name, data, THREAD, LEASE_MS, LOCK_WAIT_MS, own] as const;
      const answer = await send(library.MapTryLockCodec.encodeRequest(...lock));
      if (!answer.ok) return answer;
      if (!boolIn(answer.value)) return { ok: false, error: 'its entry is locked by another client' };
      const found = await view(send, name, key);
      const isDone = found.ok && condition(found.value);
      const changed = isDone ? await send(change) : null;
      await send(library.MapUnlockCodec.encodeRequest(name, data, THREAD, own + 1));
      if (changed?.ok === false) return changed;
      return found.ok ? { ok: true, value: { isDone, found: found.value } } : found;
    });
  return { at, changeIf };
};

interface Write {
  readonly name: string;
  readonly key: Bytes;
  readonly entry: Entry;
  readonly thread: number;
}

const writeOf = (codec: typeof library.MapSetWithMaxIdleCodec, { name, key, entry, thread }: Write): Message => {
  const { value, ttlMs, maxIdleMs } = entry;
  return codec.encodeRequest(name, dataOf(key), dataOf(value), thread, Math.round(ttlMs), maxIdleMs);
};

const boolIn = (answer: Message): boolean => answer.nextFrame().content.readUInt8(VALUE_AT) === 1;

const valueIn = (answer: Fallible<Message>): Fallible<Bytes | null> => {
  if (!answer.ok) return answer;
  answer.value.nextFrame();
  const frame = answer.value.nextFrame();
  return { ok: true, value: frame.isNullFrame() ? null : frame.content };
};
