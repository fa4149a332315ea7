/** Lists the maps of a cluster with their sizes. No entry is read. */
import type { MapSize } from '../../core/model/map-sizes.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { within } from '../../prober/within.ts';
import type { ConnectedMember } from './members.ts';
import { invokeOnMember, type LibraryMessage, library } from './wire.ts';

const MAP_SERVICE = 'hz:impl:mapService';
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
    .filter(({ serviceName }) => serviceName === MAP_SERVICE)
    .map(({ name }) => name)
    .filter((name) => !named.includes(name) && !name.startsWith(INTERNAL_PREFIX))
    .toSorted();
  const value = await Promise.all(
    [...named, ...others].map(async (name, at) => ({
      name,
      size: at < MAX_SIZE_REQUESTS ? await sizeOf(member, name) : null,
      isNamed: at < named.length,
    })),
  );
  return { ok: true, value };
};

const sizeOf = async (member: ConnectedMember, name: string): Promise<number | null> => {
  const response = await responseTo(member, library.MapSizeCodec.encodeRequest(name));
  return response === null ? null : library.MapSizeCodec.decodeResponse(response);
};

/**
 * Sends one request, and returns `null` on an error or a timeout. Unlike in `tryInvoke`, a timeout does not stop
 * further requests to this member, because it may only be waiting for another member.
 */
const responseTo = async (member: ConnectedMember, request: LibraryMessage): Promise<LibraryMessage | null> => {
  const response = await within(
    invokeOnMember(member, request, -1).catch(() => null),
    DEADLINE_MS,
  );
  return typeof response === 'object' ? response : null;
};
