/** What a prober answers: its findings, where the controller tells what is known of the nodes; else what it was answered itself. */
import type { Fleet } from '../config/fleet.ts';
import type { ProbeRequest } from '../controller/ports.ts';
import { findingsOf } from './evaluate/results.ts';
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
  // An older controller passes over the mark. A newer one asks for findings from the next round on.
  if (request.known === undefined) return { ...reply, judges: true };
  const { sights, ...rest } = reply;
  return packedReply({
    ...rest,
    findings: findingsOf(sights, request.known, fleet.member.version),
  });
};
