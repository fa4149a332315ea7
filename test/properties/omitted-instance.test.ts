/** AWS omits an instance from its answers, Quorate fails over, and the instance appears again with its data. */
import { expect, it } from 'vitest';
import { T0 } from '../core/world.ts';
import { playTempted } from './stories.ts';
import { HEALTHY_FLEET } from './troubles.ts';

it('a member that reappears during a failover keeps running', async () => {
  const { played, flaws } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 1, bootMs: 30_000, failover: 'standby' },
    [{ at: T0 + 236_137, what: 'leftOut', node: 0, lastsMs: 60_000 }],
  ]);
  expect(played.reports.some(({ failover }) => failover?.phase === 'drain')).toBe(true);
  expect(flaws).toEqual([]);
});
