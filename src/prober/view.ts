/**
 * Parses a member list in the format of `GET /hazelcast/rest/cluster` since 4.0. The list is evidence about the member
 * that returned it and may be wrong, so only well-formed entries are kept, and never more than a cluster can have.
 */
import { isIPv4 } from 'node:net';
import * as v from 'valibot';
import type { ViewMember } from '../core/model/observed/probes.ts';
import type { Endpoint, ProbeOutcome } from './attempt.ts';
import { Host, MEMBERS_MAX, type MemberUuids, type View } from './evaluate/responses.ts';
import { wrong } from './failure.ts';
import { rememberRecent } from './recent.ts';

/** `[10.0.0.1]:5701`. A member is identified by its address alone, so ports are reported separately (`withPorts`). */
const MemberEntry = v.object({
  address: v.pipe(v.string(), v.regex(/^\[[0-9.]{7,15}\]:[0-9]{1,5}$/)),
  uuid: v.pipe(v.string(), v.uuid(), v.toLowerCase()),
});

const Named = v.array(v.object({ address: v.string(), uuid: v.pipe(v.string(), v.uuid(), v.toLowerCase()) }));

const HOST_AND_PORT = /^\[(.*)\]:([0-9]{1,5})$/;
const ListedEndpoints = v.array(
  v.object({
    address: v.pipe(
      v.string(),
      v.transform((text) => {
        const [, host = '', port] = HOST_AND_PORT.exec(text) ?? [];
        return { host, port: Number(port) };
      }),
    ),
    uuid: v.optional(v.pipe(v.string(), v.toLowerCase()), ''),
  }),
);

/** An entry of a list, before validation. */
type Entry = { readonly [Field in 'address' | 'uuid' | 'localMember']?: unknown } | null | undefined;

/** All that a list tells, whichever member returned it. */
interface ParsedList {
  readonly view: ProbeOutcome<View>;
  /** The entries by UUID. Empty if a UUID is missing or repeated. */
  readonly named: v.InferOutput<typeof Named>;
  readonly names: Pick<MemberUuids, 'members' | 'neighbours'>;
  readonly isByAddress: boolean;
  /** Empty if all members use the same port. */
  readonly endpoints: v.InferOutput<typeof ListedEndpoints>;
}

const parseList = (entries: readonly Entry[]): ParsedList => {
  const members = withoutRepeats(entries.flatMap(readMember));
  const named = itemsOf(Named, entries);
  const uuids = [...new Set(named.map(({ uuid }) => uuid))];
  const hosts = Map.groupBy(named, ({ address }) => hostOf(address));
  const neighbours = [...hosts.values()].flatMap((there) => (there.length > 1 ? there.map(({ uuid }) => uuid) : []));
  const endpoints = itemsOf(ListedEndpoints, entries);
  return {
    // A member that has not joined yet may return an empty list. A list with only malformed entries is invalid.
    view:
      entries.length > 0 && members.length === 0
        ? wrong('garbage', 'lists no member with an IPv4 address and a uuid')
        : { answer: 'ok', value: { members } },
    named: uuids.length < named.length ? [] : named,
    names: { members: uuids, ...(neighbours.length > 0 && { neighbours }) },
    isByAddress: [...hosts.keys()].every((host) => isIPv4(host)),
    endpoints: new Set(endpoints.map(({ address }) => address.port)).size > 1 ? endpoints : [],
  };
};

const itemsOf = <T>(schema: v.GenericSchema<unknown, T[]>, entries: readonly Entry[]): T[] => {
  const result = v.safeParse(schema, entries, { abortEarly: true });
  return result.success ? result.output : [];
};

const isSameList = (one: readonly Entry[], other: readonly Entry[]): boolean =>
  one.length === other.length &&
  one.every((entry, at) => entry?.uuid === other[at]?.uuid && entry?.address === other[at]?.address);

/** Both groups of the 20 fleets of a deployment, and some lists that differ while members join or leave. */
const LISTS_REMEMBERED = 48;
const parsed = rememberRecent(LISTS_REMEMBERED, isSameList, parseList);

const entriesOf = (memberList: unknown): readonly Entry[] | null =>
  typeof memberList === 'object' && memberList !== null && 'members' in memberList && Array.isArray(memberList.members)
    ? memberList.members
    : null;

const isLocal = (entry: Entry): boolean => entry?.localMember === true;

/**
 * Equal lists give the same `members` array.
 * @param memberList the parsed REST body, or the same structure from another probe
 */
export const readView = (memberList: unknown): ProbeOutcome<View> => {
  const entries = entriesOf(memberList);
  if (entries === null) return wrong('garbage', 'not a member list');
  return entries.length > MEMBERS_MAX ? wrong('tooLarge', `more than ${MEMBERS_MAX} members`) : parsed(entries).view;
};

/**
 * Reads the UUIDs from a list whose addresses differ from those that EC2 reports: with `public-address`, behind Docker,
 * or on a second interface. The endpoint is the one that returned the list.
 * @returns `null` if addresses are sufficient, or the UUIDs are unusable
 */
export const readNames = (memberList: unknown, { address: own, port }: Endpoint): MemberUuids | null => {
  const entries = entriesOf(memberList);
  if (entries === null || entries.length > MEMBERS_MAX) return null;
  const { named, names, isByAddress } = parsed(entries);
  const selfAt = entries.findIndex(isLocal);
  const self = named[selfAt];
  if (self === undefined || entries.findLastIndex(isLocal) !== selfAt) return null;
  const host = hostOf(self.address);
  if (host === own && isByAddress) return null;
  const moved = movedIn(entries, port).filter((each) => v.is(Host, each.host));
  return {
    self: self.uuid,
    ...names,
    ...(v.is(Host, host) && { host }),
    ...(moved.length > 0 && { moved }),
  };
};

const hostOf = (address: string): string => address.slice(1, address.indexOf(']'));

/**
 * Returns the members whose port differs from that of the member that returned the list. Hazelcast takes the next free
 * port if its own is in use. Each result is the probed port plus that difference, because members may list each other
 * under other port numbers than the probers use.
 */
const movedIn = (entries: readonly Entry[], probedPort: number): NonNullable<MemberUuids['moved']> => {
  const listed = parsed(entries).endpoints;
  const own = listed[entries.findIndex(isLocal)]?.address.port;
  if (own === undefined) return [];
  // If a host has two members and one of them uses the usual port, that one is probed, and the other is left out of the
  // result.
  const usual = new Set(listed.flatMap(({ address }) => (address.port === own ? address.host : [])));
  return listed.flatMap(({ address: { host, port }, uuid }) => {
    const there = probedPort + port - own;
    return !usual.has(host) && there > 0 && there < 65_536 ? [{ host, port: there, uuid }] : [];
  });
};

/**
 * Adds the ports of members that use another port.
 * @param memberList the list that the view was read from
 */
export const withPorts = <T extends View>(
  view: ProbeOutcome<T>,
  memberList: unknown,
  probedPort: number,
): ProbeOutcome<T> => {
  if (view.answer !== 'ok') return view;
  const ports = movedIn(entriesOf(memberList) ?? [], probedPort).flatMap(({ host, port }) =>
    isIPv4(host) ? [[host, port] as const] : [],
  );
  return ports.length === 0 ? view : { ...view, value: { ...view.value, ports: Object.fromEntries(ports) } };
};

const readMember = (entry: unknown): readonly ViewMember[] => {
  const member = v.safeParse(MemberEntry, entry, { abortEarly: true });
  if (!member.success) return [];
  const address = hostOf(member.output.address);
  return isIPv4(address) ? [{ address, uuid: member.output.uuid }] : [];
};

/** Keeps one entry per address. The first member listed at an address keeps its position in the join order. */
export const withoutRepeats = (members: readonly ViewMember[]): readonly ViewMember[] => {
  const seen = new Map<string, ViewMember>();
  for (const member of members) {
    const first = seen.get(member.address);
    const isOther = first?.uuid === '' || first?.uuid !== member.uuid;
    if (first === undefined) seen.set(member.address, member);
    else if (isOther) seen.set(member.address, { ...first, hasNeighbour: true });
  }
  return [...seen.values()];
};
