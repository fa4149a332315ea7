/**
 * A member can be read in two ways: by its REST API, which is off by default, and as a client of Hazelcast is told. What REST tells comes
 * first. Each way speaks against a process only after that process has answered it well.
 */
import type { Answered, Probe, ViewMember } from '../../core/model/observed/probes.ts';
import type { MemberHealth, Names, ProbeResponses, View } from './responses.ts';

export const healthOf = ({ health, client }: ProbeResponses): Probe<MemberHealth> => readable(health, client?.health);

export const viewOf = ({ view, client }: ProbeResponses): Probe<View> => readable(view, client?.view);

export const namesOf = (sight: ProbeResponses): Names | undefined =>
  sight.names ?? (isUnreadable(sight.view) ? sight.client?.names : undefined);

/** Where members go by names, the list is a good answer, whatever addresses it has. */
export const withNamedView = (sight: ProbeResponses): ProbeResponses => {
  const names = namesOf(sight);
  if (names === undefined) return sight;
  const view: Probe<View> = {
    answer: 'ok',
    value: { members: namedMembers(viewOf(sight), names) },
    tookMs: sight.view.tookMs,
  };
  const { client } = sight;
  return client !== undefined && sight.names === undefined
    ? { ...sight, client: { ...client, view } }
    : { ...sight, view };
};

/** A member without an address that could be read stands in the list by its uuid: without it, it would seem gone. */
const namedMembers = (view: Probe<View>, { members, neighbours = [] }: Names): readonly ViewMember[] => {
  const given = view.answer === 'ok' ? view.value.members : [];
  const known = new Map(given.map(({ uuid, address }) => [uuid, address]));
  const shared = new Set(neighbours);
  return members.map((uuid) => ({
    uuid,
    address: known.get(uuid) ?? uuid,
    ...(shared.has(uuid) && { hasNeighbour: true }),
  }));
};

const readable = <T>(rest: Probe<T>, client: Probe<T> | undefined): Probe<T> =>
  client?.answer === 'ok' && isUnreadable(rest) ? client : rest;

/** Something came back, and not what was asked for: that may be no fault of the process. */
export const isUnreadable = (probe: Probe<unknown>): boolean => probe.answer === 'wrong' && probe.cause !== 'refused';

/** What speaks for or against a process; `null`: what came back cannot be read, and says nothing of it. */
export const evidenceIn = (
  { health, view, client }: ProbeResponses,
  answered: Answered,
): { readonly health: Probe<MemberHealth> | null; readonly view: Probe<View> | null } => {
  const isHeard = answered.client === true && client?.isUnwelcome !== true;
  return {
    health: counted(health, answered.health, client?.health, isHeard),
    view: counted(view, answered.view && !isBeyondUs(view), client?.view, isHeard),
  };
};

const counted = <T>(
  rest: Probe<T>,
  hasAnswered: boolean,
  client: Probe<T> | undefined,
  isHeard: boolean,
): Probe<T> | null => {
  if (!isUnreadable(rest) || hasAnswered) return rest;
  return client?.answer === 'ok' || (client !== undefined && isHeard && !isOurs(client)) ? client : null;
};

/** What is wrong with a list that has nothing but host names, and no uuids to match them by. */
export const HOST_NAMES = 'lists no member by an IPv4 address';

/** Part of the probers' wire format, like `HOST_NAMES`: its list of causes is closed for earlier versions. */
export const NEEDS_LOGIN = 'asks for a login';

export const needsLogin = (probe: Probe<unknown> | null): boolean =>
  probe?.answer === 'wrong' && probe.detail.includes(NEEDS_LOGIN);

/** How long a list may be, and what it must tell, are our own limits: a cluster beyond them has done nothing wrong. */
const isBeyondUs = (probe: Probe<unknown>): boolean =>
  probe.answer === 'wrong' && (probe.cause === 'tooLarge' || probe.detail === HOST_NAMES);

/** REST got through to the host in the same look, so a connection that was not made is our trouble. */
const isOurs = (probe: Probe<unknown>): boolean =>
  isBeyondUs(probe) || (probe.answer === 'silent' && probe.cause === 'connectTimeout');
