/**
 * Tests a failover under the low-cost policy, with rare ticks and few writes. No step may time out before the
 * controller has observed it, and elapsed time alone must not cause a write.
 */
import { expect, it } from 'vitest';
import { event, inPhase } from '../stories/faults.ts';
import { endingOf, play, rollbackReasonsOf } from '../stories/play.ts';
import { at } from '../world/faults.ts';
import { ALL_CRASH, FULL_COPIES, ON_GREEN, switchover, TWO_HANG } from './common.ts';

it.each([
  ['a switchover', [switchover(0)]],
  ['a failover with sessions', TWO_HANG],
  ['a failover without members', ALL_CRASH],
])('a fleet that is probed once a minute completes %s', async (_, troubles) => {
  const played = await play(30, { ...FULL_COPIES, ticksRarely: true, startAtMs: at(-300), calmMs: 180_000 }, troubles);
  expect(rollbackReasonsOf(played)).toEqual([]);
  expect(endingOf(played)).toEqual(ON_GREEN);
});

it('writes the row of a waiting failover only to renew its lease', async () => {
  const versions: number[] = [];
  const noteVersion = (atS: number) => event(atS, ({ store }) => versions.push(store.row('api').version));
  await play(3, { policy: { drainMs: 120_000 } }, [switchover(0), inPhase('drain', noteVersion(55), noteVersion(115))]);
  // The controller ticks every second but writes only every 5 s, which makes about 12 writes in a minute. A handover
  // between invocations adds a few more.
  expect(versions[1]! - versions[0]!).toBeGreaterThanOrEqual(10);
  expect(versions[1]! - versions[0]!).toBeLessThan(20);
});
