/** The new group loses quorum right after a planned switchover, while the healthy old group is still running. */
import { describe, expect, it } from 'vitest';
import { FAULTS, inPhase } from '../stories/faults.ts';
import { actionsOf, endingOf, play, secondOf } from '../stories/play.ts';
import { abort, BLUE_KEPT, ON_BLUE, ON_GREEN, recovers, switchover } from './common.ts';

const GREEN_HANGS = [4, 5, 6].map((member) => FAULTS.hang(member));

describe('a new group that loses quorum', () => {
  it('keeps the old group running, and reports how to fail back', async () => {
    const played = await play(7, {}, [switchover(0), inPhase('drain', ...GREEN_HANGS)]);
    expect(actionsOf(played, 'scale')).toEqual(['scale green to 3']);
    expect(played.state?.failover?.phase).toBe('drain');
    expect(played.reports.at(-1)?.sentence).toContain('Abort to switch back: npx --no-install quorate abort');
  });

  it("fails back on an operator's command", async () => {
    const played = await play(5, {}, [switchover(0), inPhase('drain', ...GREEN_HANGS, abort(60))]);
    // The replication worker runs until its time limit. No other worker takes its place, because the new group has no
    // member left to read. For the same reason that group is kept: its hung members hold what users wrote there.
    expect(endingOf(played)).toEqual({ ...ON_BLUE, left: [...BLUE_KEPT.left, 'session replication runs'] });
  });

  it('recovers, and only then is the old group retired', async () => {
    const played = await play(5, {}, [switchover(0), inPhase('drain', ...GREEN_HANGS, recovers('green', 60))]);
    expect(secondOf(played, 'scale blue to 0')).toBeGreaterThan(secondOf(played, 'switch')! + 60);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });
});
