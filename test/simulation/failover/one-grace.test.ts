/** Every part of Quorate that waits for a starting member waits for the same startup grace. */
import { describe, expect, it } from 'vitest';
import { INITIAL_STATE, withGroupState } from '../../../src/core/model/state.ts';
import { command, event, serviceFault } from '../stories/faults.ts';
import { actionsOf, play } from '../stories/play.ts';
import { at } from '../world/faults.ts';
import { PRODUCTION } from '../world/fleet.ts';
import { ALL_CRASH, ALL_HANG } from './common.ts';

/** As in a real fleet, only the active group has a history. */
const afterFiveBoots = (ms: number) => withGroupState(INITIAL_STATE, 'blue', { boots: Array(5).fill(ms) });

describe('after five boots of 280 s', () => {
  const slow = { ...PRODUCTION, bootMs: 330_000, state: afterFiveBoots(280_000) };

  it('a rebuild waits for instances that need 330 s', async () => {
    const played = await play(12, { ...slow, failover: 'rebuild' }, ALL_CRASH);

    expect(played.users.failedMs).toBeLessThan(450_000);
  });

  it('a failover waits for them too', async () => {
    const played = await play(15, slow, ALL_HANG);

    expect(actionsOf(played, 'switch')).toHaveLength(1);
    expect(played.users.failedMs).toBeLessThan(450_000);
  });
});

it('after five boots of 400 s, a graceful replacement waits for a spare that needs 650 s', async () => {
  const fleet = { bootMs: 650_000, state: withGroupState(INITIAL_STATE, 'blue', { boots: Array(5).fill(400_000) }) };
  const played = await play(14, fleet, [command('replace')(0, 2)]);

  expect(actionsOf(played, 'exitStandby', 'stop')).toEqual(['stop i-2']);
});

it.each([
  ['closed', [serviceFault('restart', 0, 150_000)(2, 5)]],
  ['open', [{ at: at(), what: 'discovery', lastsMs: 150_000 } as const, serviceFault('restart', 0)(2, 5)]],
])('after five boots of 40 s, a restarted member gets 150 s to join while its port is %s', async (_, faults) => {
  const played = await play(8, { state: afterFiveBoots(40_000) }, [...faults, event(300, () => {})]);

  expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
});
