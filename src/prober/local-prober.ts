/** An in-process prober, for a controller that can reach the members itself. It runs the same probes without Lambda. */
import { describeMissingGroup, type Fleet, fleetOn } from '../config/fleet.ts';
import type { Prober } from '../controller/ports.ts';
import { entryCountsOf } from './entries/sums.ts';
import { preview } from './preview.ts';
import { failedPreview } from './protocol.ts';
import { probeRound } from './round.ts';

export const localProber = (name: string, fleet: Fleet): Prober => {
  // The objects are created once, because a fleet's connections and caches are keyed by object identity.
  const fleetByGroup = { blue: fleet, green: fleetOn(fleet, 'green') };
  return {
    name,
    look: async (request, signal) => {
      const groupFleet = fleetByGroup[request.side];
      if (groupFleet === null) return { observer: name, failed: describeMissingGroup(fleet, request.side) };
      const reply = await probeRound(groupFleet, request, signal);
      if (signal.aborted) return { observer: name, failed: 'the round was broken off' };
      if ('failed' in reply) return { observer: name, failed: reply.failed };
      const { sighted, sights, crossings, unserved } = reply;
      const entries = entryCountsOf([reply]);
      return { observer: name, sighted, sights, crossings, ...(unserved && { unserved }), ...(entries && { entries }) };
    },
    preview: async (request, signal) => {
      const reply = await preview(fleet, request, signal);
      return { observer: name, ...('failed' in reply ? failedPreview(reply.failed) : reply) };
    },
  };
};
