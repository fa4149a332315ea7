/** The new group loses quorum right after a planned switchover, while the healthy old group is still running. */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import type { Played } from './drive.ts';
import { ended } from './messages.ts';
import { asks, MINUTE_MS, onceIn, ordered, play } from './play.ts';

const lost = async (thenMs: number, happen: 'abort' | 'recover' | null): Promise<Played> =>
  await play({
    untilMs: T0 + 8 * MINUTE_MS,
    happens: (world, store) => {
      ordered(world, store);
      onceIn('drain', { world, store }, () => {
        const members = world.staying('green');
        for (const member of members) member.process = 'hung';
        world.at(world.nowMs + thenMs, () => {
          if (happen === 'abort') asks(world, store, 'abort');
          if (happen === 'recover') for (const member of members) member.process = 'good';
        });
      });
    },
  });

const retired = ({ world }: Played): readonly string[] =>
  world.acts.flatMap(({ act }) => (act.kind === 'scale' && act.desired === 0 ? [act.side] : []));

describe('a new group that loses quorum', () => {
  it('keeps the old group running, and reports how to fail back', async () => {
    const played = await lost(0, null);
    expect(retired(played)).toEqual([]);
    expect(played.world.staying('blue')).toHaveLength(3);
    expect(played.state.failover?.phase).toBe('drain');
    expect(played.reports.at(-1)?.sentence).toContain('Abort to switch back: npx --no-install quorate abort');
  });

  it("fails back on an operator's command", async () => {
    const played = await lost(60_000, 'abort');
    // The replication worker is expected to be left running until its time limit. No other worker is started, because
    // the destination group has no members left.
    const left = ['the courier goes on'];
    expect(ended(played)).toEqual({ active: 'blue', serving: 3, left });
  });

  it('recovers, and then the old group is retired', async () => {
    const played = await lost(60_000, 'recover');
    expect(retired(played)).toEqual(['blue']);
    expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
  });
});
