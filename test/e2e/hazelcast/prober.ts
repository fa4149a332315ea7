/** A prober for a cluster of real members, and helpers that read its rounds. */

import type { Fleet } from '../../../src/config/fleet.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import type { ExtraProbes } from '../../../src/core/model/observed/probes.ts';
import { connectionsOf } from '../../../src/prober/connections.ts';
import type { Canary, ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeRound } from '../../../src/prober/round.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt } from '../../support/members/members.ts';
import { acceptedRound, type RoundReply } from '../../support/members/wire.ts';
import { CLUSTER, PORT, type Release } from './releases.ts';

/**
 * The probe deadline. It is long enough for a healthy member on a busy machine, and short enough that tests can wait it
 * out for an unresponsive member.
 */
export const DEADLINE_MS = 2_000;

export interface ClusterProber {
  readonly fleet: Fleet;
  /**
   * Runs one probe round over these members.
   * @throws Error when the prober reports that the round failed, or the controller would reject its reply
   */
  see(
    members: readonly InstanceRef[],
    questions?: Partial<ExtraProbes>,
    known?: ProbeRequest['known'],
  ): Promise<RoundReply>;
  close(): void;
}

/** @param application the application's port, or `null` if there is no application */
export const createClusterProber = (
  { line, maps }: Release,
  cluster = CLUSTER,
  application: number | null = null,
  port = PORT,
): ClusterProber => {
  const fleet = fleetAt(port, {
    member: {
      port,
      service: 'member.service',
      version: line,
      cluster,
      canary: 'quorate-canary',
    },
    application: application === null ? null : { port: application, path: '/' },
    sessions: maps === undefined ? null : { maps, discard: [], entriesPerS: 1, leastTtlMs: 0, vault: null },
  });
  return {
    fleet,
    see: async (members, questions = {}, known = {}) => {
      const request = { ...requestOf(fleet, members, questions), known };
      return acceptedRound(await probeRound(fleet, request, new AbortController().signal), request);
    },
    close: () => connectionsOf(fleet).close(),
  };
};

export const requestOf = (
  fleet: Fleet,
  members: readonly InstanceRef[],
  questions: Partial<ExtraProbes> = {},
): ProbeRequest => ({
  fleet: fleet.name,
  side: 'blue',
  nodes: members.map(({ instanceId, address }) => ({ instanceId, address })),
  balancerAddresses: [],
  probeDeadlineMs: DEADLINE_MS,
  questions: { ...NO_EXTRA_PROBES, ...questions },
});

export const memberResponsesOf = ({ sights }: RoundReply, { instanceId }: InstanceRef): ProbeResponses => {
  const responses = sights[instanceId];
  if (responses === undefined) throw new Error(`no sight of ${instanceId}`);
  return responses;
};

/** Summarises the member's health probe as a string such as `ok`, `silent/answerTimeout` or `wrong/refused`. */
export const healthOf = (roundReply: RoundReply, member: InstanceRef): string => {
  const { health } = memberResponsesOf(roundReply, member);
  return health.answer === 'ok' ? 'ok' : `${health.answer}/${health.cause}`;
};

/** The addresses that the member lists, or why it lists none. */
export const viewOf = (roundReply: RoundReply, member: InstanceRef): readonly string[] => {
  const { view } = memberResponsesOf(roundReply, member);
  return view.answer === 'ok' ? view.value.members.map(({ address }) => address) : [`${view.answer}/${view.cause}`];
};

/** Summarises the member's canary read as a string such as `ok`, `silent` or `none/off`. */
export const canaryOf = (roundReply: RoundReply, member: InstanceRef): string => {
  const { canary } = memberResponsesOf(roundReply, member);
  return canary.answer === 'none' ? `none/${canary.why}` : canary.answer;
};

/** The partition that a canary read. @throws Error when there was no canary. */
export const partitionOf = (canary: Canary): number => {
  if (canary.answer === 'none') throw new Error(`no canary: ${canary.why}`);
  return canary.partition;
};

export const crossingOf = ({ via, to }: ExtraProbes['crossings'][number]) => ({
  via: { instanceId: via.instanceId, address: via.address },
  to: { instanceId: to.instanceId, address: to.address },
});
