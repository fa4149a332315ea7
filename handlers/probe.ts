/**
 * The prober. Runs inside the VPC, without any IAM permissions, and only reports how a fleet's members respond from
 * there. The ports, paths and networks to probe come from its own bundle, not from the request.
 */

import { bundledFleets, fleetsSource } from '../src/config/bundled-fleets.ts';
import { type Fleet, fleetOn } from '../src/config/fleet.ts';
import { evaluatedRound } from '../src/prober/evaluated-round.ts';
import { preview } from '../src/prober/preview.ts';
import { type PreviewReply, type ProberQuestion, REFUSED, readRequest } from '../src/prober/protocol.ts';
import { type Understood, withMiddleware } from '../src/wiring/middleware.ts';

type Reply = Awaited<ReturnType<typeof evaluatedRound>> | PreviewReply;
interface Question {
  readonly fleet: Fleet;
  readonly question: ProberQuestion;
}

// Created once, because per-fleet caches are keyed by the identity of these objects.
const sides = new Map(
  bundledFleets.map((fleet) => [fleet.name, { blue: fleet, green: fleetOn(fleet, 'green') } as const]),
);

const read = (event: unknown): Understood<Question, Reply> => {
  const request = readRequest(event);
  if (!request.ok) return { answer: { failed: `${REFUSED}: ${request.error}` } };
  const question = request.value;
  const asked = 'preview' in question ? { ...question.preview, side: 'blue' as const } : question;
  const fleet = sides.get(asked.fleet)?.[asked.side] ?? null;
  return fleet === null ? { answer: { failed: unknown(asked.fleet, asked.side) } } : { event: { fleet, question } };
};

const unknown = (fleet: string, side: string): string =>
  `its fleets (${fleetsSource}) have no ${fleet}${side === 'blue' ? '' : ` with a ${side} side`}: deploy it again`;

export const handler = withMiddleware({ read }, async ({ fleet, question }): Promise<Reply> => {
  const { signal } = new AbortController();
  return 'preview' in question
    ? await preview(fleet, question.preview, signal)
    : await evaluatedRound(fleet, question, signal);
});
