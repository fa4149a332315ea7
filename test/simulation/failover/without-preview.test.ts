/** Failover behind routing that cannot send single requests to the new group, or that switches traffic in two steps. */
import { describe, expect, it } from 'vitest';
import { command, FAULTS, once } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf } from '../stories/play.ts';
import { at } from '../world/faults.ts';

const SWITCHOVER = command('move')(0);
const DIRECTLY = { policy: { verifyBy: 'nodes' } } as const;
const IN_TWO_STEPS = { ...DIRECTLY, switchesInTwo: true };
const NONE_PASSES = 'only 0 of 3 nodes of the new group pass the application check';

describe('a new group that is verified directly at its members', () => {
  it('gets the traffic when they respond, and no rule is requested', async () => {
    const played = await play(4, DIRECTLY, [SWITCHOVER]);
    expect(actionsOf(played, 'preview', 'endPreview')).toEqual([]);
    expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('gets no traffic when they do not respond', async () => {
    const played = await play(8, DIRECTLY, [
      { at: at(), what: 'application', seenBy: 'everyone', side: 'green', lastsMs: Infinity },
      SWITCHOVER,
    ]);
    expect(rollbackReasonsOf(played)).toEqual([NONE_PASSES]);
    expect(actionsOf(played, 'switch')).toEqual([]);
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

describe('a switch in two steps', () => {
  it('resumes after the first step', async () => {
    const played = await play(4, IN_TWO_STEPS, [SWITCHOVER]);
    expect(actionsOf(played, 'switch')).toEqual(['switch green', 'switch green']);
    expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });

  it('is reverted when the new group stops responding', async () => {
    const standbyHangs = [4, 5, 6].map((member) => FAULTS.hang(member));
    const halfway = once(({ truth }) => truth.balancer.routing.isHalf === true, ...standbyHangs);
    const played = await play(8, IN_TWO_STEPS, [SWITCHOVER, halfway]);
    expect(rollbackReasonsOf(played)).toEqual([NONE_PASSES]);
    expect(actionsOf(played, 'switch').at(-1)).toBe('switch blue');
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});
