import { expect, it } from 'vitest';
import { impactOf } from '../../../src/core/alerting/impact.ts';
import { HEALTHY_THREE, instance, play, T0 } from '../../support/core/observations.ts';

it.each([
  ['no target group', {}, 'deregistered'],
  ['another target group', { isPartlyRouted: true }, undefined],
] as const)('draining targets that are healthy in %s give the impact that fits', (_, more, cause) => {
  const instances = [1, 2, 3].map((n) => instance(n, { target: 'draining', ...more }));
  const scenes = [
    { fromMs: T0, scene: HEALTHY_THREE },
    { fromMs: T0 + 30_000, scene: { ...HEALTHY_THREE, instances } },
  ];
  const last = play(scenes, T0 + 60_000).at(-1);
  expect(impactOf(last?.state.summary, 'unrouted')?.cause).toBe(cause);
});
