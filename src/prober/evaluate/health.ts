/**
 * Decides whether a member is healthy, from its own responses alone.
 *
 * The verdict rests on three probes. A member serves two of them from its own memory in 1-4 ms, without waiting for
 * other members: `HEAD /hazelcast/health` and `GET /hazelcast/rest/cluster`. The third is the canary, a map read that
 * the member's own partition threads must serve. `GET /hazelcast/health` and the application check are not used as
 * evidence, because one unhealthy member can make them fail on every member.
 *
 * An unreadable response (a closed connection, another format, a list that is too long) is a failure only if the same
 * process has passed that probe before (probe-kinds.ts). A refused connection or a timeout is a failure even without
 * such a history, unless other evidence shows that the member is running (closed-port.ts).
 */
import { REPLY_MAX_MS } from '../../core/diagnosis/round.ts';
import {
  type Answered,
  type Failure,
  type Probe,
  type ProbeVerdict,
  SILENT,
} from '../../core/model/observed/probes.ts';
import { evidenceIn, isUnreadable, namesOf, viewOf } from './probe-kinds.ts';
import type { Canary, MemberHealth, ProbeResponses, View } from './responses.ts';

/**
 * Node states in which a member passes its probes. A `PASSIVE` one still serves its data: either an operator has set the
 * whole cluster to that state, or the member is handing its data over (shutdown.ts).
 */
const HEALTHY_STATES: readonly string[] = ['ACTIVE', 'PASSIVE'];

/**
 * @param answered the probes that the current process passed before this round
 * @param hasWorked whether any process on the instance has ever been healthy
 * @param version selects the advice for an unreadable member
 */
export const evaluateHealth = (
  responses: ProbeResponses,
  answered: Answered,
  hasWorked: boolean,
  version: MemberVersion = '5.x',
): ProbeVerdict => {
  const { tcp, canary, shut } = responses;
  if (shut?.by === 'peers' || (shut?.by === 'application' && !hasWorked)) {
    return unreadableVerdict(responses, wrongResponseText(responses.health) ?? SILENT, closedPortRemedy(shut));
  }
  if ([tcp, responses.health].every(isUnreached)) return { says: 'unreached' };
  const { health, view } = evidenceIn(responses, answered);
  const failure =
    (health === null ? null : (failureOf(health) ?? stateFailure(health))) ??
    (view === null || namesOf(responses) !== undefined ? null : failureOf(view)) ??
    canaryFailure(canary);
  if (failure !== null) return failure;
  const cause = health === null ? wrongResponseText(responses.health) : null;
  return cause === null || viewOf(responses).answer === 'ok'
    ? { says: 'works' }
    : unreadableVerdict(responses, cause, remedyOf(responses, SWITCH_ON[version]));
};

/**
 * The verdict for a member whose responses cannot be read. That alone is treated as a probing problem and not as a
 * fault of the member. If its application check fails too, the member is reported as failing.
 */
const unreadableVerdict = ({ application }: ProbeResponses, cause: string, remedy: string): ProbeVerdict => {
  if (application.answer === 'ok') return { says: 'unreadable', cause, remedy };
  const evidence = application.answer === 'silent' ? 'silence' : 'fault';
  const more = `${cause}, and its application fails`;
  return { says: 'fails', evidence, cause: more, isUnread: true, remedy };
};

/** Nothing came back, not even the TCP handshake. */
const isUnreached = (probe: Probe<unknown>): boolean => probe.answer === 'silent' && probe.cause === 'connectTimeout';

const failureOf = (probe: Probe<MemberHealth | View>): Failure | null => {
  switch (probe.answer) {
    case 'ok':
      return null;
    case 'silent':
      return { says: 'fails', evidence: 'silence', cause: SILENT };
    case 'wrong':
      return {
        says: 'fails',
        evidence: 'fault',
        cause: WRONG_RESPONSE_TEXT[probe.cause],
        ...(probe.cause === 'refused' && { isRefused: true }),
      };
  }
};

const stateFailure = (health: Probe<MemberHealth>): Failure | null =>
  health.answer === 'ok' && !HEALTHY_STATES.includes(health.value.nodeState)
    ? {
        says: 'fails',
        evidence: 'fault',
        cause: `says that its state is ${health.value.nodeState}`,
      }
    : null;

/**
 * Returns the failure that the canary shows, if any. It is consulted only after all other probes have passed, because
 * during a long GC pause the canary times out like the rest and does not indicate a stuck thread.
 */
const canaryFailure = (canary: Canary): Failure | null => {
  switch (canary.answer) {
    case 'silent':
      return {
        says: 'fails',
        evidence: 'stuck',
        cause: `responds, but partition ${canary.partition} is stalled`,
        ...(canary.fastestMs !== undefined && { isPartial: true }),
        ...(canary.fastestMs !== undefined && canary.forMs > REPLY_MAX_MS && { isOverdue: true }),
      };
    case 'outOfMemory':
      return { says: 'fails', evidence: 'fault', cause: 'is out of memory' };
    case 'ok':
    case 'none':
      return null;
  }
};

const WRONG_RESPONSE_TEXT = {
  refused: 'refuses connections',
  closed: 'closes connections without an answer',
  status: 'answers with a wrong status',
  garbage: 'answers garbage',
  tooLarge: 'answers without end',
} as const;

const wrongResponseText = (probe: Probe<unknown>): string | null =>
  probe.answer === 'wrong' ? WRONG_RESPONSE_TEXT[probe.cause] : null;

/**
 * Tells an operator how to make a member readable when it has never given a valid response. The text is appended to the
 * cause of the verdict.
 */
const remedyOf = ({ client }: ProbeResponses, switchOn: string): string =>
  client === undefined
    ? ` and never answered before; is HEALTH_CHECK on? If not, ${switchOn}`
    : `, and ${client.health.answer === 'wrong' ? client.health.detail : 'answers no client'}; or ${switchOn}`;

const closedPortRemedy = ({ port, by }: NonNullable<ProbeResponses['shut']>): string =>
  by === 'peers'
    ? `, and its peers list it on port ${port}: let the probers in on port ${port}`
    : `, and never answered there: let the probers in on port ${port}, or set member.port in the fleets file to its port`;

const REST_API = 'set hazelcast.network.rest-api.enabled to true (docs/deploy.md)';
/**
 * How to enable the health endpoint, by Hazelcast version. 3.x needs its own advice: on 3.12.13 the setting of later
 * versions does nothing, and `hazelcast.rest.enabled` would allow map writes without a password (measured).
 */
const SWITCH_ON = {
  '2.x': 'remove hazelcast.rest.enabled=false (docs/deploy.md)',
  '3.x': 'set -Dhazelcast.http.healthcheck.enabled=true (before 3.12: docs/deploy.md)',
  '4.x': REST_API,
  '5.x': REST_API,
} as const;

export type MemberVersion = keyof typeof SWITCH_ON;

/** Returns why a member's list is unreadable, or `null` if it is readable or there was no response at all. */
export const unreadableListReason = (responses: ProbeResponses): string | null => {
  const view = viewOf(responses);
  return isUnreadable(view)
    ? `it ${wrongResponseText(view)}; is CLUSTER_READ on? It may hold 1,000 members at most`
    : null;
};
