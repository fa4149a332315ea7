/**
 * A member can be probed through its REST API, which is off by default, or through the client protocol. REST takes
 * precedence. A failure on either protocol counts against a process only after that process has responded correctly on
 * it.
 */
import type { Answered, Probe, ViewMember } from '../../core/model/observed/probes.ts';
import type { MemberHealth, MemberUuids, ProbeResponses, View } from './responses.ts';

export const healthOf = ({ health, client }: ProbeResponses): Probe<MemberHealth> => readable(health, client?.health);

export const viewOf = ({ view, client }: ProbeResponses): Probe<View> => readable(view, client?.view);

export const namesOf = (responses: ProbeResponses): MemberUuids | undefined =>
  responses.names ?? (isUnreadable(responses.view) ? responses.client?.names : undefined);

/** If members are matched by UUID, the list is a valid response whatever addresses it contains. */
export const withNamedView = (responses: ProbeResponses): ProbeResponses => {
  const names = namesOf(responses);
  if (names === undefined) return responses;
  const view: Probe<View> = {
    answer: 'ok',
    value: { members: namedMembers(viewOf(responses), names) },
    tookMs: responses.view.tookMs,
  };
  const { client } = responses;
  return client !== undefined && responses.names === undefined
    ? { ...responses, client: { ...client, view } }
    : { ...responses, view };
};

/** A member without a readable address is listed by its UUID. Otherwise it would appear to have left. */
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

/** The response is not in the expected format, which may not be the process's fault. */
export const isUnreadable = (probe: Probe<unknown>): boolean => probe.answer === 'wrong' && probe.cause !== 'refused';

/**
 * Returns the responses that count for or against a process. `null` marks an unreadable response that is no evidence.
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

/** Part of the probers' wire format, like `HOST_NAMES`, because earlier versions accept only a fixed list of causes. */
export const NEEDS_LOGIN = 'asks for a login';

export const needsLogin = (probe: Probe<unknown> | null): boolean =>
  probe?.answer === 'wrong' && probe.detail.includes(NEEDS_LOGIN);

/** The limits on a list's size and content are Quorate's own, so a cluster that exceeds them is not unhealthy. */
const exceedsProberLimits = (probe: Probe<unknown>): boolean =>
  probe.answer === 'wrong' && (probe.cause === 'tooLarge' || probe.detail === HOST_NAMES);

/** REST reached the host in the same round, so a failed client connection is the prober's problem. */
const isProberProblem = (probe: Probe<unknown>): boolean =>
  exceedsProberLimits(probe) || (probe.answer === 'silent' && probe.cause === 'connectTimeout');
