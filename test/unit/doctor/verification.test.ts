/** Doctor's diagnosis of a verification request that gets no response. */
import { expect, it } from 'vitest';
import type { Inventory } from '../../../src/core/model/observed/inventory.ts';
import type { DeployedFleet } from '../../../src/doctor/context.ts';
import { exerciseVerification } from '../../../src/doctor/fleet/verification.ts';
import { BLUE_GREEN_FLEET } from '../../support/aws/wire-standby.ts';

const checksOf = async (preview: object) => {
  const deps = {
    clock: { sleep: async () => {} },
    move: { routing: async () => ({ ok: true, value: { side: 'blue', preview: null } }) },
    observers: [{ preview: async () => ({ observer: 'probe-a', answer: 'silent', ...preview }) }],
  };
  const patient = { fleet: BLUE_GREEN_FLEET, deps } as unknown as DeployedFleet;
  const inventory = { balancerAddresses: ['10.0.0.1'] } as unknown as Inventory;
  const request = { fleet: 'shop', exercise: 'verification', changesListener: false } as const;

  return await exerciseVerification(patient, 'blue', inventory, request);
};

it('leaves the check open when the rule could not be read', async () => {
  const checks = await checksOf({ detail: 'throttled', isUnsent: true });

  expect(checks).toMatchObject([{ id: 'verification', status: 'not-checked' }]);
});

it.each([
  [{ detail: 'it failed (Unhandled)', isProberFailure: true }, 'prober', 'read the log of probe-a'],
  [{ detail: '10.0.0.1: connectTimeout' }, 'balancer-port', 'let the probers reach the load balancer'],
] as const)('diagnoses %j as %s', async (preview, id, fix) => {
  const checks = await checksOf(preview);

  expect(checks).toMatchObject([{ id, status: 'failed', fix: expect.stringContaining(fix) }]);
});
