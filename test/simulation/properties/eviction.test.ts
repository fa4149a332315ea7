/**
 * Runs the whole controller through random fault stories, and checks it against the simulation's true state. The
 * random search (test/simulation/search) draws from the same faults, and from many more.
 */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cured, futile, healed, playCured, playHealed, playTempted, tempted } from '../world/random-stories.ts';

describe('the controller, whatever happens', () => {
  it('harms no serving member and no quorum, acts one at a time, and is idle once the fleet is healthy', async () => {
    const property = fc.asyncProperty(healed, async (story) => {
      expect((await playHealed(story)).flaws).toEqual([]);
    });
    await fc.assert(property, { numRuns: 20 });
  });

  it('destroys no last copy, kills one responsive member for one cause, and lets members restart', async () => {
    const property = fc.asyncProperty(tempted, async (story) => {
      expect((await playTempted(story)).flaws).toEqual([]);
    });
    await fc.assert(property, { numRuns: 25 });
  });

  it('repeats no action without end', async () => {
    const property = fc.asyncProperty(futile, async (story) => {
      expect((await playTempted(story)).flaws).toEqual([]);
    });
    await fc.assert(property, { numRuns: 8 });
  });

  it('evicts and replaces a permanently unhealthy member, despite faults of its own', async () => {
    const property = fc.asyncProperty(cured, async (story) => {
      expect((await playCured(story)).flaws).toEqual([]);
    });
    await fc.assert(property, { numRuns: 12 });
  });
});
