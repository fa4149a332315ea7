/**
 * Builds a prober's reply: evaluated results if the controller sends the members' probe history, otherwise the raw
 * responses.
 */
import type { Fleet } from '../config/fleet.ts';
import type { ProbeRequest } from '../controller/ports.ts';
import { probeResultsOf } from './evaluate/results.ts';
import type { ProbeReply } from './protocol.ts';
import { packedReply } from './protocol-results.ts';
import { probeRound } from './round.ts';

export const evaluatedRound = async (
  fleet: Fleet,
  request: ProbeRequest,
  signal: AbortSignal,
): Promise<ProbeReply | ReturnType<typeof packedReply>> => {
  const reply = await probeRound(fleet, request, signal);
  if ('failed' in reply) return reply;
  // Without the probe history, the reply holds raw responses, and `judges` announces that this prober can evaluate
  // them. An older controller ignores the flag. A newer one requests evaluated results from the next round on.
  if (request.known === undefined) return { ...reply, judges: true };
  const { sights, ...rest } = reply;
  return packedReply({
    ...rest,
    findings: probeResultsOf(sights, request.known, fleet.member.version),
  });
};
