/**
 * Detects members that are running but whose port may be blocked for the probers only. This happens when a security
 * group omits the configured port, or allows only that port while a member had to take the next free one. Such a member
 * is recognised by other evidence: its peers list it, with its port, or its application responds. A member of another
 * cluster may even respond in its place.
 *
 * If member lists use other addresses than EC2 reports, a member is looked up by the address under which its last
 * process listed itself.
 */
import type { Fleet } from '../config/fleet.ts';
import type { InstanceId, InstanceRef } from '../core/model/observed/identity.ts';
import type { MemberProbeHistory } from '../core/model/observed/probes.ts';
import { healthOf, namesOf, viewOf } from './evaluate/probe-kinds.ts';
import type { ProbeResponses, ResponsesByMember } from './evaluate/responses.ts';

interface PortCheckContext extends Pick<Fleet, 'member' | 'application'> {
  readonly nodes: readonly InstanceRef[];
  readonly known?: Readonly<Record<InstanceId, MemberProbeHistory>> | undefined;
}

export const withClosedPorts = (
  { member: { port: configuredPort }, application, nodes, known = {} }: PortCheckContext,
  responsesByMember: ResponsesByMember,
): ResponsesByMember => {
  const all = Object.values(responsesByMember);
  if (all.every(isAnswering) && new Set(all.map((each) => uuidsIn(each)[0])).size <= 1) return responsesByMember;
  const lists = all.flatMap((responses) => listedPortsIn(responses, configuredPort) ?? []);
  const listedPortsAt = (name: string) => lists.flatMap((list) => list.get(name) ?? []);
  // Groups the instances by the host name under which each last listed itself. A name that two instances share
  // identifies neither, and is not used below.
  const names = Map.groupBy(nodes, ({ instanceId }) => known[instanceId]?.listedAs ?? '');
  const closedPortOf = (responses: ProbeResponses, { instanceId, address }: InstanceRef): ProbeResponses['shut'] => {
    const probedPort = responses.port ?? configuredPort;
    const name = known[instanceId]?.listedAs ?? '';
    const byAddress = listedPortsAt(address);
    const byName = names.get(name)?.length === 1 ? listedPortsAt(name) : [];
    const others = [...byAddress, ...byName].filter(({ port }) => port !== probedPort);
    const [other] = others;
    // At least half of the member lists must show another port, because a single list may be stale or wrong. A process
    // that responds is outvoted only by most lists, and only if it is in another cluster than the listed member.
    const isOutvoted = isAnswering(responses)
      ? 2 * others.length > lists.length && !uuidsIn(responses).includes(other?.uuid ?? '')
      : 2 * others.length >= lists.length;
    if (other !== undefined && isOutvoted)
      return { ...(byAddress.includes(other) ? { port: other.port } : other), by: 'peers' };
    return application !== null && cannotConnect(responses) && isApplicationResponding(responses)
      ? { port: probedPort, by: 'application' }
      : undefined;
  };
  return Object.fromEntries(
    nodes.flatMap((instance) => {
      const responses = responsesByMember[instance.instanceId];
      if (responses === undefined) return [];
      const shut = closedPortOf(responses, instance);
      return [[instance.instanceId, shut === undefined ? responses : { ...responses, shut }] as const];
    }),
  );
};

type ListedPort = Pick<NonNullable<ProbeResponses['shut']>, 'port' | 'uuid'>;

/** Returns the port and UUID of each host in a member's list, or `null` if the member returned no list. */
const listedPortsIn = (responses: ProbeResponses, configuredPort: number): ReadonlyMap<string, ListedPort> | null => {
  const view = viewOf(responses);
  const names = namesOf(responses);
  if (view.answer !== 'ok' && names === undefined) return null;
  const { members, ports = {} } = view.answer === 'ok' ? view.value : { members: [] };
  const calledPort = responses.port ?? configuredPort;
  return new Map([
    ...members.map(({ address, uuid }) => [address, { port: ports[address] ?? calledPort, uuid }] as const),
    ...(names?.moved ?? []).map(({ host, port, uuid }) => [host, { port, uuid }] as const),
  ]);
};

/** The processes that a member lists, its master first. */
const uuidsIn = (responses: ProbeResponses): readonly string[] => {
  const view = viewOf(responses);
  return namesOf(responses)?.members ?? (view.answer === 'ok' ? view.value.members.map(({ uuid }) => uuid) : []);
};

const isAnswering = (responses: ProbeResponses): boolean => healthOf(responses).answer === 'ok';

const cannotConnect = ({ health }: ProbeResponses): boolean =>
  health.answer !== 'ok' && ['refused', 'connectTimeout'].includes(health.cause);

/** Any response, even an error, shows that a process is running. */
const isApplicationResponding = ({ application }: ProbeResponses): boolean =>
  application.answer === 'ok' || (application.answer === 'wrong' && !['refused', 'closed'].includes(application.cause));
