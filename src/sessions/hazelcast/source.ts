/**
 * Reads the source cluster. Only connections with an entry listener are used, so that no change after a read is missed.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { within } from '../../prober/within.ts';
import type { SessionSource, SourceEvent } from '../replication/ports.ts';
import { decodeEntry } from './entry.ts';
import { decodeEvent, EVENT_FLAGS } from './events.ts';
import { decodeKeyPage, keysRequest } from './keys.ts';
import { readMapSizes } from './map-sizes.ts';
import {
  assignPartitions,
  type ClusterAddresses,
  type ConnectedMember,
  type ConnectedMembers,
  openMembers,
  partitionOf,
  tryInvoke,
} from './members.ts';
import { dataOf, invokeOnMember, library } from './wire.ts';

/**
 * How long to wait for an entry or a page of keys. A healthy member responds within 10 ms, or within a second during a
 * garbage collection.
 */
const READ_TIMEOUT_MS = 3_000;
const LISTEN_TIMEOUT_MS = 3_000;
/** A page of 200 keys of 50 bytes each is 10 KB. The entries are then read one by one. */
const PAGE_KEYS = 200;

export interface OpenSource {
  readonly source: SessionSource;
  readonly members: ConnectedMembers;
}

/**
 * Never rejects. Returns an error if no member accepted both a connection and the listeners.
 * @param onChange `null` registers no listeners
 */
export const openSource = async (
  side: ClusterAddresses,
  maps: readonly string[],
  onChange: ((change: SourceEvent) => void) | null,
): Promise<Fallible<OpenSource>> => {
  const members = await openMembers(side, async (member) => {
    if (onChange !== null) {
      const listening = listenAll(member, maps, onChange);
      if ((await within(listening, LISTEN_TIMEOUT_MS)) !== true) return false;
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

const listenAll = async (
  member: ConnectedMember,
  maps: readonly string[],
  onChange: (change: SourceEvent) => void,
): Promise<boolean> => {
  try {
    await Promise.all(
      maps.map(async (name, map) => {
        // Listens only to the member's own entries. A cluster-wide listener would wait for every member, including
        // unresponsive ones.
        const request = library.MapAddEntryListenerCodec.encodeRequest(name, false, EVENT_FLAGS, true);
        await invokeOnMember(member, request, -1, (message) => {
          const event = decodeEvent(message);
          if (event === null) return;
          if (event.what === 'cleared') onChange({ ...event, map });
          else onChange({ ...event, map, partition: partitionOf(member, event.key) });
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
  (members: ConnectedMembers, maps: readonly string[]): SessionSource['page'] =>
  async (map, partition, pageToken) => {
    const owner = members.ownerOf(partition);
    if (owner === null) return NO_OWNER;
    const request = keysRequest(maps[map] ?? '', pageToken, PAGE_KEYS);
    const response = await tryInvoke(owner, request, { partition, deadlineMs: READ_TIMEOUT_MS });
    return response.ok ? { ok: true, value: decodeKeyPage(response.value) } : response;
  };

export const sourceOf = (
  members: ConnectedMembers,
  maps: readonly string[],
  partitionCount: number,
): SessionSource => ({
  partitionCount: () => partitionCount,
  readerOf: (partition) => members.ownerOf(partition)?.number ?? null,
  ownerOf: (partition) => members.ownerOf(partition)?.uuid.toString() ?? null,
  confirmReaders: members.confirm,
  page: pagesOf(members, maps),
  entry: async ({ map, partition, key }) => {
    const owner = members.ownerOf(partition);
    if (owner === null) return NO_OWNER;
    const request = library.MapGetEntryViewCodec.encodeRequest(maps[map] ?? '', dataOf(key), 0);
    const response = await tryInvoke(owner, request, { partition, deadlineMs: READ_TIMEOUT_MS });
    return response.ok ? { ok: true, value: decodeEntry(response.value, Date.now()) } : response;
  },
  mapSizes: async () => {
    const [member] = members.all();
    return member === undefined ? { ok: false, error: 'no member can be read' } : await readMapSizes(member, maps);
  },
  close: members.close,
});
