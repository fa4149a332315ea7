/**
 * Tests a failover under the low-cost policy, with rare ticks and few writes. No step may time out before the
 * controller has observed it, and elapsed time alone must not cause a write.
 */
import { expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import type { Script } from './drive.ts';
import { ended } from './messages.ts';
import { asks, MINUTE_MS, ordered, play, rollbackReasons } from './play.ts';

/** The low-cost policy that docs/cost.md describes. */
const policy = {
  tickEveryMs: MINUTE_MS,
  suspectTickEveryMs: MINUTE_MS,
  blindGapMs: 3 * MINUTE_MS,
  silenceToleranceMs: 3 * MINUTE_MS,
  faultToleranceMs: 2 * MINUTE_MS,
};

it.each<[string, Script['happens']]>([
  ['a planned move', (world, store) => asks(world, store, 'move')],
  [
    'a rescue',
    (world) => {
      for (const member of world.staying('blue').slice(-2)) member.process = 'hung';
    },
  ],
  [
    'a rescue without members',
    (world) => {
      for (const member of world.staying('blue')) member.process = 'dead';
    },
  ],
])('a fleet that is probed once a minute completes %s', async (_name, happens) => {
  const played = await play({
    policy,
    untilMs: T0 + 60 * MINUTE_MS,
    happens: (world, store) => {
      world.at(T0 + 5 * MINUTE_MS - 1_000, () => {
        happens(world, store);
      });
    },
  });
  expect(rollbackReasons(played)).toEqual([]);
  expect(ended(played)).toEqual({ active: 'green', serving: 3, left: [] });
});

it('writes the row of a waiting failover only to renew its lease', async () => {
  const writtenAtMs: number[] = [];
  await play({
    policy: { drainMs: 2 * MINUTE_MS },
    happens: (world, store) => {
      ordered(world, store);
      store.beforeSave = ({ state }) => {
        const { phase, phaseSinceMs } = state.failover ?? {};
        const isWaiting = phase === 'drain' && world.nowMs - (phaseSinceMs ?? 0) > MINUTE_MS;
        if (isWaiting) writtenAtMs.push(world.nowMs);
      };
    },
  });
  // The controller ticks every second but writes only every 5 s, which makes 12 writes in a minute. A handover between
  // invocations adds a few more.
  expect(writtenAtMs.length).toBeGreaterThanOrEqual(12);
  expect(writtenAtMs.length).toBeLessThan(20);
});
