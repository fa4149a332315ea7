/**
 * The two requests that a member serves from its own memory (health and member list), in the format of each Hazelcast
 * version.
 */
import type { HazelcastLine } from '../config/fleet.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import type { Endpoint, ProbeLimits } from './attempt.ts';
import { HOST_NAMES } from './evaluate/probe-kinds.ts';
import type { MemberHealth, ProbeResponses, View } from './evaluate/responses.ts';
import { wrong } from './failure.ts';
import { readHealth } from './health.ts';
import { type HttpProbeRequest, probeHttp } from './http-probe.ts';
import { readNames, readView, withPorts } from './view.ts';
import { parseMemberList } from './view-json.ts';
import { readTextView, type TextView } from './view-text.ts';

/** The size limit for a member list. The longest list that Quorate accepts, 1,000 members, takes about 140 KB. */
const VIEW_BYTES_MAX = 256 * 1024;

const HEALTH: HttpProbeRequest<MemberHealth> = {
  method: 'HEAD',
  path: '/hazelcast/health',
  bodyBytesMax: 0,
  isExpected: (status) => status === 200,
  read: ({ headers }) => readHealth(headers),
};

const CLUSTER = {
  method: 'GET',
  path: '/hazelcast/rest/cluster',
  bodyBytesMax: VIEW_BYTES_MAX,
  isExpected: (status: number) => status === 200,
} as const;
/** Returns the parsed JSON unchanged, because it is read both by address and by UUID. */
const LIST: HttpProbeRequest<unknown> = {
  ...CLUSTER,
  read: ({ body }) => ({ answer: 'ok', value: parseMemberList(body) }),
};
const textView = (endpoint: Endpoint): HttpProbeRequest<TextView> => ({
  ...CLUSTER,
  read: ({ body }) => readTextView(body, endpoint),
});

/** `view` is `null` if it has not been requested yet. */
export type HealthResponses = Pick<ProbeResponses, 'tcp' | 'health'> & { readonly view: Probe<View> | null };

/**
 * Probes the member's health over REST. Never rejects.
 *
 * - A member that times out gets no request for its member list, and `view` reports the same timeout as `health`. The
 * reason: a hung process accepts no connections, and its kernel drops new ones once 101 are waiting (Hazelcast's
 * backlog is 100). The hung member would then look like an unreachable host.
 * - The TCP result is taken from the handshake of the health request, because a separate connection without a request
 * would add two lines to the member's log each time.
 * - 2.x has no health endpoint. Its member list is used instead, and a member that lists itself is active.
 */
export const probeHealth = async (
  version: HazelcastLine,
  endpoint: Endpoint,
  bounds: ProbeLimits,
): Promise<HealthResponses> => {
  const begunMs = performance.now();
  let connectedMs: number | null = null;
  const onConnect = (): void => {
    connectedMs = Math.round(performance.now() - begunMs);
  };
  if (version === '2.x') {
    const view = await probeHttp(endpoint, bounds, textView(endpoint), onConnect);
    return { tcp: tcpOf(view, connectedMs), health: healthOf(view), ...listIn(view) };
  }
  const health = await probeHttp(endpoint, bounds, HEALTH, onConnect);
  const view = health.answer === 'silent' ? health : null;
  return { tcp: tcpOf(health, connectedMs), health, view };
};

/** Never rejects. */
export const probeMemberList = async (
  version: HazelcastLine,
  endpoint: Endpoint,
  bounds: ProbeLimits,
): Promise<Pick<ProbeResponses, 'view' | 'names'>> => {
  if (version === '2.x' || version === '3.x') {
    return listIn(await probeHttp(endpoint, bounds, textView(endpoint)));
  }
  const list = await probeHttp(endpoint, bounds, LIST);
  if (list.answer !== 'ok') return { view: list };
  const names = readNames(list.value, endpoint);
  const listed = withPorts(readView(list.value), list.value, endpoint.port);
  const view = { ...listed, tookMs: list.tookMs };
  return names === null ? { view } : { view, names };
};

/**
 * Converts a parsed text list into probe results. A list without any IPv4 address is reported as unreadable in `view`.
 * Its members can then be matched only by the UUIDs in `names`, if it has any.
 */
const listIn = (view: Probe<TextView>): Pick<ProbeResponses, 'view' | 'names'> => {
  if (view.answer !== 'ok') return { view };
  const { hasSelf, names, ...list } = view.value;
  const { tookMs } = view;
  return {
    view:
      hasSelf && list.members.length === 0
        ? { ...wrong('garbage', HOST_NAMES), tookMs }
        : { answer: 'ok', value: list, tookMs },
    ...(names !== undefined && { names }),
  };
};

const tcpOf = (first: Probe<unknown>, connectedMs: number | null): Probe<null> =>
  connectedMs !== null || first.answer === 'ok'
    ? { answer: 'ok', value: null, tookMs: connectedMs ?? first.tookMs }
    : first;

/** 2.x has no member or cluster states: every joined member is active. */
const healthOf = (view: Probe<TextView>): Probe<MemberHealth> => {
  if (view.answer !== 'ok') return view;
  const { hasSelf, members } = view.value;
  return hasSelf
    ? {
        ...view,
        value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: members.length },
      }
    : { ...wrong('garbage', 'a list of members without itself'), tookMs: view.tookMs };
};
