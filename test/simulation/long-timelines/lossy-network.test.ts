/** Both probers lose packets to one healthy member at random. The member must not be evicted. */

import { expect, it } from 'vitest';
import type { Prober } from '../../../src/controller/ports.ts';
import type { RawRound } from '../../../src/prober/evaluate/responses.ts';
import { hung } from '../../support/core/observations.ts';
import { actionsOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { seededDraw } from '../world/draw.ts';
import { drive, failuresOf, type Script } from '../world/drive.ts';

/** Loses a quarter of the probes of member 3. Peer checks are left out, because they would clear the member at once. */
const lossy = (prober: Prober, draw: (below: number) => number): Prober => ({
  ...prober,
  look: async (...args) => {
    const round = (await prober.look(...args)) as RawRound;
    return { ...round, crossings: [], sights: { ...round.sights, ...(draw(4) === 0 && { 'i-3': hung }) } };
  },
});

/** Early deregistration is off: it is a harmless reaction to lost probes, which the harm check cannot see. */
const POLICY = { tickEveryMs: 1_000, deregisterAfterMs: 3_600_000 };

it.each([1, 2, 4])(
  'evicts no member in an hour in which each prober loses a quarter of its probes, seed %i',
  async (seed) => {
    const draw = seededDraw(seed);
    const adapt: Script['adapt'] = (deps) => ({ ...deps, observers: deps.observers.map((each) => lossy(each, draw)) });
    const fleet = { failover: 'tell', policy: POLICY, calmMs: Infinity, adapt } as const;
    const played = await drive(story('lost probes', 60, fleet, []).script);
    // Without peer checks, these probes are those of a member that drops a quarter of its requests.
    expect(failuresOf(played).filter(({ detail }) => !detail.endsWith('but every request is served'))).toEqual([]);
    expect(played.reports.filter(({ nodes }) => nodes[2]?.suspicion != null).length).toBeGreaterThan(100);
    expect(actionsOf(played, 'kill', 'fence', 'replace')).toEqual([]);
  },
);
