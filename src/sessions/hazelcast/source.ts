/**
 * Reads the source cluster. Only connections with an entry listener are used, so that no change after a read is missed.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { within } from '../../prober/within.ts';
import type { Change, Source } from '../replication/ports.ts';
import { entryIn } from './entry.ts';
import { EVENT_FLAGS, eventIn } from './events.ts';
import { keysRequest, pageIn } from './keys.ts';
import { readMapSizes } from './map-sizes.ts';
import { assignPartitions, type Member, type Members, openMembers, partitionOf, type Side, tryAsk } from './members.ts';
import { ask, dataOf, library } from './wire.ts';

/** A healthy member responds within 10 ms, or within a second during a garbage collection. */
const READ_MS = 3_000;
const LISTEN_MS = 3_000;
/** A page of 200 keys of 50 bytes each is 10 KB. The entries are then read one by one. */
const PAGE_KEYS = 200;

export interface OpenSource {
  readonly source: Source;
  readonly members: Members;
}

/**
 * Never rejects. Returns an error if no member accepted both a connection and the listeners.
 * @param onChange `null` registers no listeners
 */
export const openSource = async (
  side: Side,
  maps: readonly string[],
  hear: ((change: Change) => void) | null,
): Promise<Fallible<OpenSource>> => {
  const members = await openMembers(side, async (member) => {
    if (hear !== null) {
      const listening = listenAll(member, maps, hear);
      if ((await within(listening, LISTEN_MS)) !== true) return false;
    }
    await assignPartitions(member, maps[0] ?? '');
    return true;
  });
  const [first] = members.all();
  if (first === undefined) {
    members.close();
    const { cluster, addresses } = side;
    return {
      ok: false,
      error: `no member of ${cluster} to read from: tried ${addresses.join(', ')}`,
    };
  }
  const partitionCount = first.client.getPartitionService().getPartitionCount();
  return { ok: true, value: { source: sourceOf(members, maps, partitionCount), members } };
};

const listenAll = async (member: Member, maps: readonly string[], hear: (change: Change) => void): Promise<boolean> => {
  try {
    await Promise.all(
      maps.map(async (name, map) => {
        // Listens only to the member's own entries. A cluster-wide listener would wait for every member, including
        // unresponsive ones.
        const request = library.MapAddEntryListenerCodec.encodeRequest(name, false, EVENT_FLAGS, true);
        await ask(member, request, -1, (message) => {
          const event = eventIn(message);
          if (event !== null) hear({ ...event, map, partition: partitionOf(member, event.key) });
        });
      }),
    );
    return true;
  } catch {
    return false;
  }
};

const NO_OWNER = { ok: false, error: 'no member that can be read owns it' } as const;

/** Reads pages of keys, each from the member that owns the partition. */
export const pagesOf =
  (members: Members, maps: readonly string[]): Source['page'] =>
  async (map, partition, place) => {
    const owner = members.ownerOf(partition);
    if (owner === null) return NO_OWNER;
    const request = keysRequest(maps[map] ?? '', place, PAGE_KEYS);
    const answer = await tryAsk(owner, request, { partition, deadlineMs: READ_MS });
    return answer.ok ? { ok: true, value: pageIn(answer.value) } : answer;
  };

const sourceOf = (members: Members, maps: readonly string[], partitionCount: number): Source => ({
  partitionCount: () => partitionCount,
  readerOf: (partition) => members.ownerOf(partition)?.number ?? null,
  ownerOf: (partition) => members.ownerOf(partition)?.uuid.toString() ?? null,
  page: pagesOf(members, maps),
  entry: async ({ map, partition, key }) => {
    const owner = members.ownerOf(partition);
    if (owner === null) return NO_OWNER;
    const request = library.MapGetEntryViewCodec.encodeRequest(maps[map] ?? '', dataOf(key), 0);
    const answer = await tryAsk(owner, request, { partition, deadlineMs: READ_MS });
    return answer.ok ? { ok: true, value: entryIn(answer.value, Date.now()) } : answer;
  },
  mapSizes: async () => {
    const [member] = members.all();
    return member === undefined ? { ok: false, error: 'no member can be read' } : await readMapSizes(member, maps);
  },
  close: members.close,
});
