/** An observer in this process, for a controller that runs where it can reach the nodes: the same probes, no Lambda. */
import { type Fleet, fleetOn, noSuchSide } from '../config/fleet.ts';
import type { Prober } from '../controller/ports.ts';
import { preview } from './preview.ts';
import { probeRound } from './round.ts';

export const localObserver = (name: string, fleet: Fleet): Prober => {
  // Kept, because what is known of a fleet is kept for this object.
  const sides = { blue: fleet, green: fleetOn(fleet, 'green') };
  return {
    name,
    look: async (request, signal) => {
      const there = sides[request.side];
      if (there === null) return { observer: name, failed: noSuchSide(fleet, request.side) };
      const reply = await probeRound(there, request, signal);
      if (signal.aborted) return { observer: name, failed: 'the round was broken off' };
      if ('failed' in reply) return { observer: name, failed: reply.failed };
      const { sighted, sights, crossings, unserved } = reply;
      return { observer: name, sighted, sights, crossings, ...(unserved && { unserved }) };
    },
    preview: async (request, signal) => ({
      observer: name,
      ...(await preview(fleet, request, signal)),
    }),
  };
};
