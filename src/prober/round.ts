/** One round: probes all members of a request concurrently, and runs the prober's connectivity self-test. */

import { isIPv4 } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { Fleet } from '../config/fleet.ts';
import { isMembersPort } from '../config/member-port.ts';
import { SELF_TEST_PORTS } from '../config/self-test-ports.ts';
import type { ProbeRequest } from '../controller/ports.ts';
import { CHECK_DEADLINE_MAX_MS } from '../core/diagnosis/slow-checks.ts';
import type { Address, InstanceId, InstanceRef } from '../core/model/observed/identity.ts';
import type { ExtraProbes, PeerCheck } from '../core/model/observed/probes.ts';
import { attempt, type ProbeLimits } from './attempt.ts';
import { connectionsOf, type FleetConnections } from './connections.ts';
import type { ProbeResponses } from './evaluate/responses.ts';
import { portToTryFirst, withMovedMembers } from './moved-port.ts';
import { balancersOf, networksOf } from './networks.ts';
import { type Pass, withoutOwnFaults } from './own-faults.ts';
import { type InstanceProbeOptions, probeInstance } from './probe-instance.ts';
import type { ProbeReply } from './protocol.ts';
import { beginRound, type RunningRound } from './sockets.ts';

/**
 * The limits for the probe deadline that a caller requests. The minimum allows for a network round trip with one
 * retransmitted SYN. The maximum is the longest deadline with which the controller repeats an application check.
 */
const DEADLINE_MS = { min: 100, max: CHECK_DEADLINE_MAX_MS };
/**
 * How many members are probed concurrently. The limit is high, because a member that waits for its turn and then hangs
 * makes the round exceed its deadline. In Lambda a request has at most 50 members. Elsewhere Node.js may use the host's
 * hard limit of file descriptors, which is 4,096 or more.
 */
const MAX_CONCURRENT_MEMBERS = 250;
/**
 * After starting this many probes the prober reads its sockets, so that a busy process does not mistake its own delay
 * for a timeout.
 */
const START_BATCH_SIZE = 25;

/**
 * Networks, ports and paths come from the fleet, never from the caller. Never rejects.
 *
 * @param signal ends the round early, which makes its reply unusable.
 */
export const probeRound = async (fleet: Fleet, request: ProbeRequest, signal: AbortSignal): Promise<ProbeReply> => {
  const round = beginRound();
  return await runRound(round, fleet, request, signal).finally(round.end);
};

const runRound = async (
  round: RunningRound,
  fleet: Fleet,
  request: ProbeRequest,
  signal: AbortSignal,
): Promise<ProbeReply> => {
  const mayReach = networksOf(fleet);
  const nodes = request.nodes.filter(({ address }) => mayReach(address));
  const outside = request.nodes.filter(({ address }) => isIPv4(address) && !mayReach(address));
  if (nodes.length === 0 && outside.length > 0) return allRefused(fleet, outside);
  const deadlineMs = clampDeadline(request.probeDeadlineMs);
  const endMs = performance.now() + deadlineMs;
  const selfTest = new AbortController();
  const bounds = { deadlineMs, signal };
  const reached = canReachAny(request.balancerAddresses.filter(balancersOf(fleet)), {
    deadlineMs,
    signal: AbortSignal.any([signal, selfTest.signal]),
  });
  const { questions } = request;
  const connections = connectionsOf(fleet);
  const portOf = ({ instanceId }: InstanceRef): number => {
    const port = request.known?.[instanceId]?.answered.port ?? fleet.member.port;
    return isMembersPort(fleet.member.port, port) ? port : fleet.member.port;
  };
  const extrasOf = (target: InstanceRef): InstanceProbeOptions => ({
    canary: async (limits) => await connections.canary(target, questions, limits),
    client: connections.client(target, questions),
    listen: connections.listen,
    safety: questions.safety,
    isClogged: connections.isClogged(target),
    port: portOf(target),
    listedPort: portToTryFirst(fleet, request, target),
    skipsMetrics: request.known?.[target.instanceId]?.skipsMetrics === true,
    isLast: questions.isLast,
  });
  const probe = async (members: readonly InstanceRef[]): Promise<Pass> => {
    const [sights, crossings] = await Promise.all([
      probeInstances(fleet, members, { ...bounds, extrasOf }),
      runPeerChecks(connections, questions, { deadlineMs, mayReach, portOf }),
    ]);
    return { sights, crossings };
  };
  const pass = await withoutOwnFaults(round, { nodes, deadlineMs, probe });
  if ('failed' in pass) {
    selfTest.abort();
    return pass;
  }
  const { crossings } = pass;
  const sights = await withMovedMembers(fleet, {
    ...request,
    nodes,
    sights: pass.sights,
    endMs,
    probe: async (members, leftMs) => await probeInstances(fleet, members, { deadlineMs: leftMs, signal, extrasOf }),
  });
  const answered = Object.values(sights).some((responses) => hasAnswered(fleet, responses));
  // An unreachable load balancer must not slow down a round in which members respond.
  if (answered) selfTest.abort();
  const sighted = (await reached) || answered;
  // The check for unserved data is skipped in a final check or a recheck. Those rounds probe only some members, so the
  // others would be mistaken for data owners outside the group.
  const unserved = questions.isLast ? undefined : await connections.unserved({ ...request, nodes, sights });
  // Entries are counted last, so that decoding the metrics cannot make a probe late.
  const entries = questions.entries === true ? await connections.entries({ nodes, sights }, endMs) : undefined;
  const probed = new Set(nodes);
  const refused = request.nodes.flatMap((instance) => (probed.has(instance) ? [] : [instance.instanceId]));
  return { sighted, sights, crossings, refused, ...(unserved && { unserved }), ...(entries && { entries }) };
};

/** The caller chooses the deadline, within limits: neither too long nor too short for a healthy member. */
export const clampDeadline = (wantedMs: number): number =>
  Math.min(DEADLINE_MS.max, Math.max(DEADLINE_MS.min, wantedMs));

/**
 * Fails the whole round when every instance is outside the fleet's networks. That is a mistake in the fleets file, and
 * must not look like a cluster outage.
 */
const allRefused = (fleet: Fleet, [first]: readonly InstanceRef[]): ProbeReply => ({
  failed: `every node is outside the networks of fleet ${fleet.name} (${fleet.networks[0]}), for example ${first?.address}`,
});

/**
 * A round lasts until the last hung member reaches its deadline, so members that timed out in the previous round are
 * probed first.
 */
const silentBefore = new WeakMap<Fleet, ReadonlySet<InstanceId>>();

const silentFirst = (fleet: Fleet, nodes: readonly InstanceRef[]): readonly InstanceRef[] => {
  const silent = silentBefore.get(fleet);
  const wasSilent = ({ instanceId }: InstanceRef): boolean => silent?.has(instanceId) === true;
  return [...nodes.filter(wasSilent), ...nodes.filter((instance) => !wasSilent(instance))];
};

/**
 * Workers share one queue, so that a hung member blocks only its own worker. The responses keep the order of the
 * members.
 */
const probeInstances = async (
  fleet: Fleet,
  nodes: readonly InstanceRef[],
  { extrasOf, ...bounds }: ProbeLimits & { readonly extrasOf: (target: InstanceRef) => InstanceProbeOptions },
): Promise<Record<InstanceId, ProbeResponses>> => {
  const sights = new Map<InstanceId, ProbeResponses>();
  const waiting = silentFirst(fleet, nodes).values();
  const work = async (): Promise<void> => {
    for (const target of waiting) {
      if (bounds.signal.aborted) return;
      const responses = await probeInstance(fleet, target.address, bounds, extrasOf(target));
      sights.set(target.instanceId, responses);
    }
  };
  const workers: Promise<void>[] = [];
  while (workers.length < Math.min(MAX_CONCURRENT_MEMBERS, nodes.length)) {
    workers.push(work());
    if (workers.length % START_BATCH_SIZE === 0) await setImmediate();
  }
  await Promise.all(workers);
  const silent = [...sights].filter(([, responses]) => isSilent(responses)).map(([id]) => id);
  silentBefore.set(fleet, new Set(silent));
  const inOrder = nodes.flatMap(({ instanceId }): [InstanceId, ProbeResponses][] => {
    const responses = sights.get(instanceId);
    return responses === undefined ? [] : [[instanceId, responses]];
  });
  return Object.fromEntries(inOrder);
};

/** Results are in request order. Both members of a pair must be inside the fleet's networks. */
const runPeerChecks = async (
  connections: FleetConnections,
  questions: ExtraProbes,
  {
    deadlineMs,
    mayReach,
    portOf,
  }: {
    readonly deadlineMs: number;
    readonly mayReach: (address: Address) => boolean;
    readonly portOf: (target: InstanceRef) => number;
  },
): Promise<readonly PeerCheck[]> =>
  await Promise.all(
    questions.crossings.map(async (pair) =>
      mayReach(pair.via.address) && mayReach(pair.to.address)
        ? await connections.crossing(pair, questions, { deadlineMs, port: portOf(pair.via) })
        : { via: pair.via.instanceId, to: pair.to.instanceId, answer: 'none' as const },
    ),
  );

/** Resolves when any address responds, or when all have failed. */
const canReachAny = async (addresses: readonly Address[], bounds: ProbeLimits): Promise<boolean> => {
  const answers = addresses
    .flatMap((address) => SELF_TEST_PORTS.map((port) => ({ address, port })))
    .map(async (endpoint) => {
      const probe = await attempt<null>(endpoint, bounds, (socket, settle) => {
        socket.once('connect', () => settle({ answer: 'ok', value: null }));
      });
      if (probe.answer === 'silent') throw new Error('silent');
    });
  return await Promise.any(answers).then(
    () => true,
    () => false,
  );
};

/** Any response, even a wrong one or a refusal, proves that the host is reachable. */
const hasAnswered = (fleet: Fleet, { tcp, health, application }: ProbeResponses): boolean =>
  [tcp, health, ...(fleet.application === null ? [] : [application])].some(({ answer }) => answer !== 'silent');

const isSilent = (responses: ProbeResponses): boolean =>
  [responses.health, responses.view, responses.application].some(({ answer }) => answer === 'silent');
