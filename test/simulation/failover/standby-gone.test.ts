/** The standby group is deleted or unreadable during an emergency failover. Service must still be restored. */
import { describe, expect, it } from 'vitest';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Played, Script } from './drive.ts';
import { ended, phasesOf } from './messages.ts';
import { asks, FAULT_MS, MINUTE_MS, onceIn, ordered, play, rollbackReasons, strike } from './play.ts';

const hiddenIn = async (
  phase: FailoverPhase,
  how: 'unreadable' | 'deleted',
  happens: Script['happens'] = strike(3, 'dead'),
): Promise<Played> =>
  await play({
    untilMs: T0 + 35 * MINUTE_MS,
    isBrief: true,
    happens: (world, store) => {
      happens(world, store);
      onceIn(phase, { world, store }, () => {
        world.hides = how;
        const group = world.groups.green;
        if (how === 'deleted') Object.assign(group, { min: 0, desired: 0, suspended: [] });
      });
    },
  });

/** When the in-place rebuild began. */
const rebuiltAtMs = ({ reports }: Played): number =>
  reports.find(({ failover }) => failover?.path === 'rebuild')?.atMs ?? Infinity;

describe('a standby that is deleted', () => {
  it.each(['launch', 'form'] as const)('in %s is given up, and the fleet is rebuilt', async (phase) => {
    const played = await hiddenIn(phase, 'deleted');
    expect(rollbackReasons(played).at(-1)).toMatch(
      /; what was changed on green is left as it is: there is no such group$/,
    );
    expect(phasesOf(played).slice(-3)).toEqual(['replace', 'form', 'settle']);
    expect(rebuiltAtMs(played) - FAULT_MS).toBeLessThan(9 * MINUTE_MS);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });

  it("does not keep an operator's rollback from completing", async () => {
    const played = await hiddenIn('undo', 'deleted', (world, store) => {
      ordered(world, store);
      onceIn('form', { world, store }, () => {
        asks(world, store, 'abort');
      });
    });
    expect(played.state.orders).toMatchObject([
      { kind: 'move', detail: expect.stringMatching(/green is left as it is: there is no such/) },
      { kind: 'abort' },
    ]);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});

describe('a standby that cannot be read', () => {
  it('is rolled back at its launch deadline, and abandoned after 15 min', async () => {
    const played = await hiddenIn('launch', 'unreadable');
    expect(rollbackReasons(played)[0]).toBe('the standby cannot be read: throttled');
    const tookMs = rebuiltAtMs(played) - FAULT_MS;
    expect(tookMs).toBeGreaterThan(20 * MINUTE_MS);
    expect(tookMs).toBeLessThan(25 * MINUTE_MS);
    const { active, serving } = ended(played);
    expect({ active, serving }).toEqual({ active: 'blue', serving: 3 });
  });

  it('is changed back when it can be read again', async () => {
    const played = await play({
      happens: (world, store) => {
        ordered(world, store);
        onceIn('launch', { world, store }, () => {
          world.hides = 'unreadable';
          world.at(world.nowMs + 6 * MINUTE_MS, () => {
            world.hides = 'no';
          });
        });
      },
    });
    expect(rollbackReasons(played)).toEqual(['the standby cannot be read: throttled']);
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left: [] });
  });
});
