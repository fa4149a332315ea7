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

const Cluster = v.object({ members: v.array(v.unknown()) });

/** `[10.0.0.1]:5701`. A member is identified by its address alone, so ports are reported separately (`withPorts`). */
const MemberEntry = v.object({
  address: v.pipe(v.string(), v.regex(/^\[[0-9.]{7,15}\]:[0-9]{1,5}$/)),
  uuid: v.pipe(v.string(), v.uuid(), v.toLowerCase()),
});

/** @param memberList the parsed REST body, or the same structure from another probe */
export const readView = (memberList: unknown): ProbeOutcome<View> => {
  const cluster = v.safeParse(Cluster, memberList, { abortEarly: true });
  if (!cluster.success) return wrong('garbage', 'not a member list');
  const listed = cluster.output.members;
  if (listed.length > MEMBERS_MAX) return wrong('tooLarge', `more than ${MEMBERS_MAX} members`);
  const members = withoutRepeats(listed.flatMap(readMember));
  // A member that has not joined yet may return an empty list. A list with only malformed entries is invalid.
  return listed.length > 0 && members.length === 0
    ? wrong('garbage', 'lists no member with an IPv4 address and a uuid')
    : { answer: 'ok', value: { members } };
};

const Named = v.object({
  address: v.string(),
  localMember: v.optional(v.boolean(), false),
  uuid: v.pipe(v.string(), v.uuid(), v.toLowerCase()),
});

/**
 * Reads the UUIDs from a list whose addresses differ from those that EC2 reports: with `public-address`, behind Docker,
 * or on a second interface. The endpoint is the one that returned the list.
 * @returns `null` if addresses are sufficient, or the UUIDs are unusable
 */
export const readNames = (memberList: unknown, { address: own, port }: Endpoint): MemberUuids | null => {
  const cluster = v.safeParse(Cluster, memberList, { abortEarly: true });
  if (!cluster.success || cluster.output.members.length > MEMBERS_MAX) return null;
  const named = v.safeParse(v.array(Named), cluster.output.members, { abortEarly: true });
  if (!named.success) return null;
  const selves = named.output.filter(({ localMember }) => localMember);
  const [self] = selves;
  const members = [...new Set(named.output.map(({ uuid }) => uuid))];
  if (self === undefined || selves.length > 1 || members.length < named.output.length) return null;
  const isPlain = hostOf(self.address) === own && named.output.every(isByAddress);
  if (isPlain) return null;
  const hosts = Map.groupBy(named.output, ({ address }) => hostOf(address));
  const neighbours = [...hosts.values()].flatMap((there) => (there.length > 1 ? there.map(({ uuid }) => uuid) : []));
  const host = hostOf(self.address);
  const moved = movedIn(memberList, port).filter((each) => v.is(Host, each.host));
  return {
    self: self.uuid,
    members,
    ...(neighbours.length > 0 && { neighbours }),
    ...(v.is(Host, host) && { host }),
    ...(moved.length > 0 && { moved }),
  };
};

const hostOf = (address: string): string => address.slice(1, address.indexOf(']'));
const isByAddress = ({ address }: { readonly address: string }): boolean => isIPv4(hostOf(address));

const HOST_AND_PORT = /^\[(.*)\]:([0-9]{1,5})$/;
const ListedEndpoints = v.object({
  members: v.array(
    v.object({
      address: v.pipe(
        v.string(),
        v.transform((text) => {
          const [, host = '', port] = HOST_AND_PORT.exec(text) ?? [];
          return { host, port: Number(port) };
        }),
      ),
      localMember: v.optional(v.boolean(), false),
      uuid: v.optional(v.pipe(v.string(), v.toLowerCase()), ''),
    }),
  ),
});

/**
 * Returns the members whose port differs from that of the member that returned the list. Hazelcast takes the next free
 * port if its own is in use. Each result is the probed port plus that difference, because members may list each other
 * under other port numbers than the probers use.
 */
const movedIn = (memberList: unknown, probedPort: number): NonNullable<MemberUuids['moved']> => {
  const endpoints = v.safeParse(ListedEndpoints, memberList, { abortEarly: true });
  const listed = endpoints.success ? endpoints.output.members : [];
  const own = listed.find(({ localMember }) => localMember)?.address.port;
  if (own === undefined || listed.every(({ address }) => address.port === own)) return [];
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
  const ports = movedIn(memberList, probedPort).flatMap(({ host, port }) =>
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
