/**
 * Follows a member to another port. Hazelcast takes the next free one, but so does the Hazelcast of another application
 * on the same host, and kills go to the port that the probers report. So no port is ever searched: the member's peers
 * must list it there (closed-port.ts), or its host must report that the member's unit or container listens there.
 */
import type { Fleet } from '../config/fleet.ts';
import { isMembersPort } from '../config/member-port.ts';
import type { ProbeRequest } from '../controller/ports.ts';
import type { InstanceId, InstanceRef } from '../core/model/observed/identity.ts';
import { withClosedPorts } from './closed-port.ts';
import type { ResponsesByMember } from './evaluate/responses.ts';
import { OTHER_PORT_CONNECT_MS } from './probe-member.ts';

/** By instance, the port that its peers listed in the last round, if the member did not respond there. */
const listedPorts = new Map<InstanceId, number>();

export const portToTryFirst = (
  { member }: Pick<Fleet, 'member'>,
  { known }: Pick<ProbeRequest, 'known'>,
  { instanceId }: InstanceRef,
): number | undefined => {
  const port = listedPorts.get(instanceId) ?? known?.[instanceId]?.portOnHost;
  return port !== undefined && isMembersPort(member.port, port) ? port : undefined;
};

interface RoundSoFar extends Pick<ProbeRequest, 'known' | 'nodes'> {
  readonly sights: ResponsesByMember;
  /** The round's deadline, on the clock of `performance.now()`. */
  readonly endMs: number;
  /** Must not reject. */
  readonly probe: (nodes: readonly InstanceRef[], deadlineMs: number) => Promise<ResponsesByMember>;
}

/** The peers' lists are known only when all members are probed. If that has left no time, the next round follows them. */
export const withMovedMembers = async (fleet: Fleet, round: RoundSoFar): Promise<ResponsesByMember> => {
  const { nodes, known, sights, endMs, probe } = round;
  const first = withClosedPorts({ ...fleet, nodes, known }, sights);
  const tried = new Map(listedPorts);
  noteListedPorts(first);
  const moved = nodes.filter(({ instanceId: id }) => listedPorts.has(id) && listedPorts.get(id) !== tried.get(id));
  const leftMs = endMs - performance.now();
  if (moved.length === 0 || leftMs < 2 * OTHER_PORT_CONNECT_MS) return first;
  const again = Object.entries(await probe(moved, leftMs));
  // The time was shorter than a probe's deadline, so only a response on the listed port counts.
  const found = again.filter(([id, { port = fleet.member.port }]) => port === listedPorts.get(id));
  noteListedPorts(Object.fromEntries(found));
  return { ...first, ...Object.fromEntries(found) };
};

const noteListedPorts = (sights: ResponsesByMember): void => {
  for (const [id, { shut }] of Object.entries(sights)) {
    if (shut?.by === 'peers') listedPorts.set(id, shut.port);
    else listedPorts.delete(id);
  }
};
