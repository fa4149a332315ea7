/** `pause` warns when Auto Scaling would terminate an instance whose service the operator stops. */
import { expect, it } from 'vitest';
import type { Inventory } from '../../../src/core/model/observed/inventory.ts';
import { newFile, quorate, watched } from '../../support/cli/cli.ts';
import { HEALTHY_THREE, play, T0 } from '../../support/core/observations.ts';

const FLEETS = newFile(
  'fleets:\n  api: { group: shop-blue, networks: [10.0.0.0/16], member: { service: api.service } }\n',
);

const pauseWith = async (inventory: Partial<Inventory>) => {
  const { state } = play([{ fromMs: T0, scene: { ...HEALTHY_THREE, inventory } }], T0 + 20_000).at(-1)!;
  return await quorate('pause', '--reason', 'patching', '--fleets', FLEETS, '--store', await watched(state));
};

it('prints the command that suspends ELB health checks', async () => {
  const { exit, error } = await pauseWith({ isCheckedByBalancer: true });

  expect(exit).toBe(0);
  expect(error).toContain(
    'aws autoscaling suspend-processes --auto-scaling-group-name shop-blue --scaling-processes HealthCheck ReplaceUnhealthy',
  );
});

it.each([
  ['EC2 health checks', {}],
  ['health checks that the operator has suspended', { isCheckedByBalancer: true, suspended: ['ReplaceUnhealthy'] }],
] as const)('prints no warning with %s', async (_, inventory) => {
  expect(await pauseWith(inventory)).toMatchObject({ exit: 0, error: '' });
});
