/** Quorate stands in for Auto Scaling's suspended health checks only in a group that has opted in. */
import { expect, it } from 'vitest';
import * as w from '../../../support/core/observations.ts';

const still = { side: 'blue', processes: ['HealthCheck'], badAtMs: w.T0, untilMs: w.T0 + 600_000 } as const;
const SUSPENDED = { ...w.quorate(), still };

it.each([true, false])(
  "an instance that EC2 has ended is replaced if the group has the fleet's tag: %s",
  (groupTagged) => {
    const instances = [w.instance(1), w.instance(2), w.instance(3), w.instance(4, { ec2State: 'terminated' })];
    const scene = { ...w.HEALTHY_THREE, instances, inventory: { groupTagged, suspended: still.processes } };

    expect(w.actionKindsOf(w.stepAt(SUSPENDED, w.T0 + 1_000, scene).plan).includes('replace')).toBe(groupTagged);
  },
);

it('an instance that EC2 has ended is left to Auto Scaling if only rebalancing is suspended', () => {
  const instances = [w.instance(1), w.instance(2), w.instance(3), w.instance(4, { ec2State: 'terminated' })];
  const processes = ['AZRebalance'];
  const scene = { ...w.HEALTHY_THREE, instances, inventory: { suspended: processes } };
  const { plan } = w.stepAt({ ...SUSPENDED, still: { ...still, processes } }, w.T0 + 1_000, scene);

  expect(w.actionKindsOf(plan)).not.toContain('replace');
});
