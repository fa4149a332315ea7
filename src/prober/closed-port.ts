/**
 * Detects ports that may be closed to the probers only. A security group that allows only the configured port drops
 * packets to a member that had to take the next port, and a group that omits the port drops packets to all members.
 * Other evidence then shows that the member is running: its peers list it, with its port, or its application responds.
 *
 * If member lists use other addresses than EC2 reports, a member is matched by the address under which its last process
 * listed itself.
 */
import type { Fleet } from '../config/fleet.ts';
import type { InstanceId, InstanceRef } from '../core/model/observed/identity.ts';
import type { MemberProbeHistory } from '../core/model/observed/probes.ts';
import { healthOf, namesOf, viewOf } from './evaluate/probe-kinds.ts';
import type { ProbeResponses, ResponsesByMember } from './evaluate/responses.ts';

interface Look extends Pick<Fleet, 'member' | 'application'> {
  readonly nodes: readonly InstanceRef[];
  readonly known?: Readonly<Record<InstanceId, MemberProbeHistory>> | undefined;
}

export const withShutPorts = (
  { member: { port: usual }, application, nodes, known = {} }: Look,
  sights: ResponsesByMember,
): ResponsesByMember => {
  if (Object.values(sights).every(isAnswering)) return sights;
  const lists = Object.values(sights).flatMap((sight) => placesIn(sight, usual) ?? []);
  const placesAt = (name: string) => lists.flatMap((list) => list.get(name) ?? []);
  // A name that two members claim counts for neither.
  const names = Map.groupBy(nodes, ({ instanceId }) => known[instanceId]?.listedAs ?? '');
  const shutPort = (sight: ProbeResponses, { instanceId, address }: InstanceRef): ProbeResponses['shut'] => {
    if (isAnswering(sight)) return undefined;
    const asked = sight.port ?? usual;
    const name = known[instanceId]?.listedAs ?? '';
    const byAddress = placesAt(address).map(({ port }): Place => ({ port }));
    const byName = names.get(name)?.length === 1 ? placesAt(name) : [];
    const others = [...byAddress, ...byName].filter(({ port }) => port !== asked);
    const [other] = others;
    // A single list may be stale or wrong.
    if (other !== undefined && 2 * others.length >= lists.length) return { ...other, by: 'peers' };
    return application !== null && isLetInNowhere(sight) && isSpeaking(sight)
      ? { port: asked, by: 'application' }
      : undefined;
  };
  return Object.fromEntries(
    nodes.flatMap((node) => {
      const sight = sights[node.instanceId];
      if (sight === undefined) return [];
      const shut = shutPort(sight, node);
      return [[node.instanceId, shut === undefined ? sight : { ...sight, shut }] as const];
    }),
  );
};

type Place = Pick<NonNullable<ProbeResponses['shut']>, 'port' | 'uuid'>;

/** Returns the port and UUID of each host in a member's list, or `null` if the member returned no list. */
const placesIn = (sight: ProbeResponses, usual: number): ReadonlyMap<string, Place> | null => {
  const view = viewOf(sight);
  const names = namesOf(sight);
  if (view.answer !== 'ok' && names === undefined) return null;
  const { members, ports = {} } = view.answer === 'ok' ? view.value : { members: [] };
  const called = sight.port ?? usual;
  return new Map([
    ...members.map(({ address, uuid }) => [address, { port: ports[address] ?? called, uuid }] as const),
    ...(names?.moved ?? []).map(({ host, port, uuid }) => [host, { port, uuid }] as const),
  ]);
};

const isAnswering = (sight: ProbeResponses): boolean => healthOf(sight).answer === 'ok';

const isLetInNowhere = ({ health }: ProbeResponses): boolean =>
  health.answer !== 'ok' && ['refused', 'connectTimeout'].includes(health.cause);

/** Any response, even an error, shows that a process is running. */
const isSpeaking = ({ application }: ProbeResponses): boolean =>
  application.answer === 'ok' || (application.answer === 'wrong' && !['refused', 'closed'].includes(application.cause));
