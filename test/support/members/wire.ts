/** Checks a raw round against the wire format, through which only its evaluation travels. */
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import type { ProbeReply } from '../../../src/prober/protocol.ts';
import { packedReply, readEvaluatedReply } from '../../../src/prober/protocol-results.ts';

export type RoundReply = Extract<ProbeReply, { sighted: boolean }>;

/** @throws Error if the round has failed, or the controller would refuse its evaluation */
export const acceptedRound = (reply: ProbeReply, { known = {} }: ProbeRequest): RoundReply => {
  if ('failed' in reply) throw new Error(reply.failed);
  const { sights, ...rest } = reply;
  const sent = packedReply({ ...rest, findings: probeResultsOf(sights, known) });
  const parsed = readEvaluatedReply(JSON.parse(JSON.stringify(sent)));
  if (!parsed.ok) throw new Error(`the controller refuses the reply: ${parsed.error}`);
  return reply;
};
