/**
 * The prober. Runs inside the VPC, without any IAM permissions, and only reports how a fleet's members respond from
 * there. The ports, paths and networks to probe come from its own bundle, not from the request.
 */

import { bundledFleets, fleetsSource } from '../src/config/bundled-fleets.ts';
import { type Fleet, fleetOn } from '../src/config/fleet.ts';
import { evaluatedRound } from '../src/prober/evaluated-round.ts';
import { preview } from '../src/prober/preview.ts';
import { type PreviewReply, type ProberRequest, REFUSED, readRequest } from '../src/prober/protocol.ts';
import { type ParsedEvent, withMiddleware } from '../src/wiring/middleware.ts';

type ProbeHandlerResponse = Awaited<ReturnType<typeof evaluatedRound>> | PreviewReply;
interface ProbeHandlerEvent {
  readonly fleet: Fleet;
  readonly question: ProberRequest;
}

// Created once, because per-fleet caches are keyed by the identity of these objects.
const fleetsByColor = new Map(
  bundledFleets.map((fleet) => [fleet.name, { blue: fleet, green: fleetOn(fleet, 'green') } as const]),
);

const read = (event: unknown): ParsedEvent<ProbeHandlerEvent, ProbeHandlerResponse> => {
  const request = readRequest(event);
  if (!request.ok) return { answer: { failed: `${REFUSED}: ${request.error}` } };
  const question = request.value;
  const target = 'preview' in question ? { ...question.preview, side: 'blue' as const } : question;
  const fleet = fleetsByColor.get(target.fleet)?.[target.side] ?? null;
  return fleet === null
    ? { answer: { failed: unknownFleetMessage(target.fleet, target.side) } }
    : { event: { fleet, question } };
};

const unknownFleetMessage = (fleet: string, side: string): string =>
  `its fleets (${fleetsSource}) have no ${fleet}${side === 'blue' ? '' : ` with a ${side} side`}: deploy it again`;

export const handler = withMiddleware({ read }, async ({ fleet, question }): Promise<ProbeHandlerResponse> => {
  const { signal } = new AbortController();
  return 'preview' in question
    ? await preview(fleet, question.preview, signal)
    : await evaluatedRound(fleet, question, signal);
});
