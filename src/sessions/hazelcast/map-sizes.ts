/** Lists the maps, queues and other collections of a cluster with their sizes. No entry is read. */
import { DEFAULT_CANARY_MAP } from '../../config/canary-field.ts';
import type { MapSize } from '../../core/model/map-sizes.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { within } from '../../prober/within.ts';
import type { ConnectedMember } from './members.ts';
import { invokeOnMember, type LibraryMessage, library, type SizeCodec } from './wire.ts';

interface Structure extends Pick<MapSize, 'kind'> {
  readonly codec: SizeCodec;
  /** The request goes to the partition of the structure's name. Otherwise the member asks all partitions. */
  readonly isInOnePartition?: true;
}

const MAP: Structure = { codec: library.MapSizeCodec };

/** The data structures that store entries, by the name of their service. */
const STRUCTURES: ReadonlyMap<string, Structure> = new Map([
  ['hz:impl:mapService', MAP],
  ['hz:impl:multiMapService', { kind: 'multimap', codec: library.MultiMapSizeCodec }],
  [
    'hz:impl:replicatedMapService',
    { kind: 'replicated map', codec: library.ReplicatedMapSizeCodec, isInOnePartition: true },
  ],
  ['hz:impl:queueService', { kind: 'queue', codec: library.QueueSizeCodec, isInOnePartition: true }],
  ['hz:impl:listService', { kind: 'list', codec: library.ListSizeCodec, isInOnePartition: true }],
  ['hz:impl:setService', { kind: 'set', codec: library.SetSizeCodec, isInOnePartition: true }],
]);

/** The prefix of Hazelcast's internal maps, such as `__sql.catalog`. */
const INTERNAL_PREFIX = '__';
/**
 * How long to wait for each response. A deadline is needed because every member takes part in a size request, so the
 * response never arrives while any member hangs.
 */
const DEADLINE_MS = 2_000;
/** Limits the number of concurrent size requests. Maps beyond the limit are listed with an unknown size. */
const MAX_SIZE_REQUESTS = 500;

/**
 * Never rejects.
 * @param named the maps in the fleets file, which are listed first whether or not they exist
 */
export const readMapSizes = async (
  member: ConnectedMember,
  named: readonly string[],
): Promise<Fallible<readonly MapSize[]>> => {
  const codec = library.ClientGetDistributedObjectsCodec;
  const response = await responseTo(member, codec.encodeRequest());
  if (response === null) return { ok: false, error: 'the member did not list its maps' };
  const others = codec
    .decodeResponse(response)
    .filter(({ name }) => !name.startsWith(INTERNAL_PREFIX) && name !== DEFAULT_CANARY_MAP)
    .flatMap(({ serviceName, name }) => {
      const structure = STRUCTURES.get(serviceName);
      return structure === undefined || (structure === MAP && named.includes(name)) ? [] : [{ name, structure }];
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const value = await Promise.all(
    [...named.map((name) => ({ name, structure: MAP })), ...others].map(async ({ name, structure }, at) => ({
      name,
      ...(structure.kind !== undefined && { kind: structure.kind }),
      size: at < MAX_SIZE_REQUESTS ? await sizeOf(member, name, structure) : null,
      isNamed: at < named.length,
    })),
  );
  return { ok: true, value };
};

const sizeOf = async (
  member: ConnectedMember,
  name: string,
  { codec, isInOnePartition }: Structure,
): Promise<number | null> => {
  // Hazelcast places `orders@eu` by the part after the first `@`.
  const key = name.slice(name.indexOf('@') + 1);
  const partition = isInOnePartition ? member.client.getPartitionService().getPartitionId(key) : -1;
  const response = await responseTo(member, codec.encodeRequest(name), partition);
  return response === null ? null : codec.decodeResponse(response);
};

/**
 * Sends one request, and returns `null` on an error or a timeout. Unlike in `tryInvoke`, a timeout does not stop
 * further requests to this member, because it may only be waiting for another member.
 */
const responseTo = async (
  member: ConnectedMember,
  request: LibraryMessage,
  partition = -1,
): Promise<LibraryMessage | null> => {
  const response = await within(
    invokeOnMember(member, request, partition).catch(() => null),
    DEADLINE_MS,
  );
  return typeof response === 'object' ? response : null;
};
