/** An isolated availability zone: every member answers one prober, and no member is at fault. */
import { expect, it } from 'vitest';
import { T0 } from '../core/world.ts';
import { playTempted } from './stories.ts';
import { HEALTHY_FLEET } from './troubles.ts';

it('a zone that is cut off causes one notification and one page, and no kill', async () => {
  const { played, flaws } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 7, heartbeatMs: 300_000 },
    [{ at: T0 + 60_000, what: 'cut', zone: 'a', lastsMs: 68_000 }],
  ]);
  const messages = played.reports.flatMap(({ message }) => message ?? []);
  expect(flaws).toEqual([]);
  expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person', 'over']);
  expect(messages[0]?.topic).toBe('network');
  expect(played.reports.every(({ inFlight }) => inFlight === null)).toBe(true);
});
