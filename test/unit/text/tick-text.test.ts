import { expect, it } from 'vitest';
import { describeTick } from '../../../src/text/tick.ts';
import * as w from '../../support/core/observations.ts';

it('counts no tolerance down for a newcomer that boots', () => {
  const scene: w.Scene = {
    sights: { ...w.HEALTHY_THREE.sights, 4: w.killed },
    instances: [...[1, 2, 3].map((n) => w.instance(n)), w.instance(4, { launchedAtMs: w.T0 })],
  };
  const steps = w.play([{ fromMs: w.T0 + 1_000, scene }], w.T0 + 3_000, { state: w.quorate() });
  const inventory = { ok: false, error: 'not read' } as const;
  const sentence = describeTick({ ...steps.at(-1)!, inventory, carried: null, outcome: null });
  expect(sentence).toContain('is Starting: refuses connections, within its startup grace');
});
