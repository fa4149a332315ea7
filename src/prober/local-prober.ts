/** An in-process prober, for a controller that can reach the members itself. It runs the same probes without Lambda. */
import { type Fleet, fleetOn, noSuchSide } from '../config/fleet.ts';
import type { Prober } from '../controller/ports.ts';
import { preview } from './preview.ts';
import { probeRound } from './round.ts';

export const localObserver = (name: string, fleet: Fleet): Prober => {
  // The objects are created once, because a fleet's connections and caches are keyed by object identity.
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
