/** The standby group is deleted or unreadable during a failover. Service must still be restored. */
import { describe, expect, it } from 'vitest';
import { afterAction, inPhase } from '../stories/faults.ts';
import { endingOf, phasesOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import { at, type Trouble } from '../world/faults.ts';
import { ALL_CRASH, abort, deleted, ON_BLUE, REBUILD_PHASES, switchover } from './common.ts';

describe('a standby that is deleted', () => {
  it.each([
    ['while it launches', afterAction('scale', ...deleted('green'))],
    ['while it forms a cluster', inPhase('form', ...deleted('green'))],
  ])('%s is given up, and the fleet is rebuilt', async (_, deletion) => {
    const played = await play(12, {}, [...ALL_CRASH, deletion]);
    expect(rollbackReasonsOf(played).at(-1)).toMatch(
      /; what was changed on green is left as it is: there is no such group$/,
    );
    expect(phasesOf(played).slice(-3)).toEqual(REBUILD_PHASES);
    expect(secondOf(played, 'replace')).toBeLessThan(9 * 60);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it("does not keep an operator's rollback from completing", async () => {
    const played = await play(4, {}, [switchover(0), inPhase('form', abort(0)), inPhase('undo', ...deleted('green'))]);
    expect(played.state?.orders).toMatchObject([
      { kind: 'move', detail: expect.stringMatching(/green is left as it is: there is no such/) },
      { kind: 'abort' },
    ]);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });
});

describe('a standby that cannot be read', () => {
  const REASON = 'the standby cannot be read: Throttling';
  const unreadableFor = (lastsMs: number): Trouble =>
    afterAction('scale', { at: at(), what: 'groupUnreadable', side: 'green', lastsMs });

  it('is rolled back at its launch deadline, and abandoned after 15 min', async () => {
    const played = await play(26, {}, [...ALL_CRASH, unreadableFor(Infinity)]);
    expect(rollbackReasonsOf(played)[0]).toBe(REASON);
    expect(secondOf(played, 'replace')).toBeGreaterThan(20 * 60);
    expect(secondOf(played, 'replace')).toBeLessThan(25 * 60);
    expect(endingOf(played)).toMatchObject({ active: 'blue', serving: 3 });
  });

  it('is changed back when it can be read again', async () => {
    const played = await play(9, {}, [switchover(0), unreadableFor(360_000)]);
    expect(rollbackReasonsOf(played)).toEqual([REASON]);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });
});
