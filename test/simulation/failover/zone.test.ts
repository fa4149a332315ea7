/**
 * Tests a network partition that only looks like a loss of quorum. One prober's zone is cut off, and the other prober
 * times out or reaches only an unhealthy member.
 */
import { describe, expect, it } from 'vitest';
import { actionsOf, play } from '../stories/play.ts';
import type { Trouble } from '../world/faults.ts';
import { FOR_GOOD } from './common.ts';

/** Zone b holds member 1 and the second prober. The load balancer's checks run from there too, and fail elsewhere. */
const ZONE_CUT: readonly Trouble[] = [
  { ...FOR_GOOD, what: 'cut', zone: 'b' },
  { at: FOR_GOOD.at, what: 'symptoms', nodes: [1, 2] },
];

describe.each(['standby', 'rebuild'] as const)('a cut-off zone in a fleet with failover: %s', (failover) => {
  it.each<[string, Trouble[]]>([
    ['times out', [{ ...FOR_GOOD, what: 'blind', observer: 'probe-a' }]],
    [
      'reaches only an unhealthy member',
      [
        { ...FOR_GOOD, what: 'lossy', observer: 'probe-a', node: 1, as: 'vanished' },
        { ...FOR_GOOD, what: 'lossy', observer: 'probe-a', node: 2, as: 'zombie' },
      ],
    ],
  ])('costs no member when the other prober %s', async (_, troubles) => {
    const played = await play(4, { failover }, [...ZONE_CUT, ...troubles]);
    expect(actionsOf(played)).toEqual([]);
    expect(played.reports.at(-1)?.sentence).toContain('only one prober reaches the healthy members, all in b,');
  });
});
