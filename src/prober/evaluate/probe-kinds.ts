/**
 * A member can be probed through its REST API, which is off by default, or through the client protocol. REST takes
 * precedence. An unreadable response on either protocol is treated as a failure only if the same process has responded
 * correctly on that protocol before.
 */
import type { Answered, Probe, ViewMember } from '../../core/model/observed/probes.ts';
import type { MemberHealth, MemberUuids, ProbeResponses, View } from './responses.ts';

export const healthOf = ({ health, client }: ProbeResponses): Probe<MemberHealth> => readable(health, client?.health);

export const viewOf = ({ view, client }: ProbeResponses): Probe<View> => readable(view, client?.view);

export const namesOf = (responses: ProbeResponses): MemberUuids | undefined =>
  responses.names ?? (isUnreadable(responses.view) ? responses.client?.names : undefined);

/** The lists that a round has built, by their UUIDs. Members share that array only if their lists are equal (view.ts). */
export type NamedLists = Map<MemberUuids['members'], readonly ViewMember[]>;

/**
 * If the member list identifies members by UUID, replaces `view` with a successful result that is built from those
 * UUIDs. The list is then valid whatever addresses it contains.
 */
export const withNamedView = (responses: ProbeResponses, built: NamedLists = new Map()): ProbeResponses => {
  const names = namesOf(responses);
  if (names === undefined) return responses;
  const given = viewOf(responses);
  const members = built.get(names.members) ?? namedMembers(given, names);
  built.set(names.members, members);
  const view: Probe<View> = { answer: 'ok', value: { members }, tookMs: responses.view.tookMs };
  const { client } = responses;
  return client !== undefined && responses.names === undefined
    ? { ...responses, client: { ...client, view } }
    : { ...responses, view };
};

/**
 * Builds the member list from its UUIDs. A member without a usable address gets its UUID as its address, because
 * leaving it out would make it appear to have left the cluster.
 */
const namedMembers = (view: Probe<View>, { members, neighbours = [] }: MemberUuids): readonly ViewMember[] => {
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

/**
 * Whether the probe got a response that cannot be interpreted. The cause may be configuration, such as a disabled REST
 * API, rather than a fault of the member.
 */
export const isUnreadable = (probe: Probe<unknown>): boolean => probe.answer === 'wrong' && probe.cause !== 'refused';

/**
 * Selects the health and member list responses on which the verdict is based. A field is `null` if its response is
 * unreadable and says nothing about the process's health.
 */
export const evidenceIn = (
  { health, view, client }: ProbeResponses,
  answered: Answered,
): { readonly health: Probe<MemberHealth> | null; readonly view: Probe<View> | null } => {
  const clientCounts = answered.client === true && client?.isUnwelcome !== true;
  return {
    health: counted(health, answered.health, client?.health, clientCounts),
    view: counted(view, answered.view && !exceedsProberLimits(view), client?.view, clientCounts),
  };
};

const counted = <T>(
  rest: Probe<T>,
  hasAnswered: boolean,
  client: Probe<T> | undefined,
  clientCounts: boolean,
): Probe<T> | null => {
  if (!isUnreadable(rest) || hasAnswered) return rest;
  return client?.answer === 'ok' || (client !== undefined && clientCounts && !isProberProblem(client)) ? client : null;
};

/** The failure detail for a list that has only host names, and no UUIDs to match them by. */
export const HOST_NAMES = 'lists no member by an IPv4 address';

/**
 * The text in a failure's `detail` that marks a path which requires a login. Like `HOST_NAMES`, it is part of the wire
 * format and must not change. It is not a separate `cause`, because earlier Quorate versions accept only a fixed list
 * of causes.
 */
export const NEEDS_LOGIN = 'asks for a login';

export const needsLogin = (probe: Probe<unknown> | null): boolean =>
  probe?.answer === 'wrong' && probe.detail.includes(NEEDS_LOGIN);

/** The limits on a list's size and content are Quorate's own, so a cluster that exceeds them is not unhealthy. */
const exceedsProberLimits = (probe: Probe<unknown>): boolean =>
  probe.answer === 'wrong' && (probe.cause === 'tooLarge' || probe.detail === HOST_NAMES);

/**
 * Whether a failed client probe is the prober's problem and not the member's. A connect timeout is, because the REST
 * probe reached the same host in the same round.
 */
const isProberProblem = (probe: Probe<unknown>): boolean =>
  exceedsProberLimits(probe) || (probe.answer === 'silent' && probe.cause === 'connectTimeout');
