/** Builds a prober's reply: the results of a round, evaluated against the members' probe history. */
import type { Fleet } from '../config/fleet.ts';
import type { ProbeRequest } from '../controller/ports.ts';
import { probeResultsOf } from './evaluate/results.ts';
import type { ProberFailure } from './protocol.ts';
import { packedReply } from './protocol-results.ts';
import { probeRound } from './round.ts';

export const evaluatedRound = async (
  fleet: Fleet,
  request: ProbeRequest,
  signal: AbortSignal,
): Promise<ProberFailure | ReturnType<typeof packedReply>> => {
  const reply = await probeRound(fleet, request, signal);
  if ('failed' in reply) return reply;
  const { sights, ...rest } = reply;
  return packedReply({
    ...rest,
    findings: probeResultsOf(sights, request.known ?? {}, fleet.member.version),
  });
};
