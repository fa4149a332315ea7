/** Tests that doctor accounts for every instance of the group and every member of the cluster. */
import { expect, it } from 'vitest';
import type { Instance, Inventory } from '../../../src/core/model/observed/inventory.ts';
import type { Round } from '../../../src/core/model/observed/probes.ts';
import { type CheckContext, membersOf } from '../../../src/doctor/context.ts';
import { instanceProblems, outsiderWarnings } from '../../../src/doctor/fleet/accounting.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { instance, T0 } from '../../support/core/observations.ts';

const contextOf = (change: Partial<Instance>): CheckContext => {
  const inventory = {
    desired: 2,
    instances: [instance(1), instance(2, { launchedAtMs: 0, ...change })],
  };
  return {
    fleet: FLEET,
    own: { region: 'eu-central-1' },
    group: { name: 'shop', graceS: 0 },
    deps: { clock: { nowMs: () => T0 } },
    inventory,
    members: membersOf(inventory as unknown as Inventory),
  } as unknown as CheckContext;
};

it.each<[Partial<Instance>, readonly string[]]>([
  [{}, []],
  [{ lifecycle: 'Standby' }, ['failed instance-standby']],
  [{ lifecycle: 'Detached' }, ['failed instance-detached']],
  [{ lifecycle: 'Pending:Wait' }, ['failed instance-pending']],
  [{ lifecycle: 'Pending:Wait', launchedAtMs: T0 }, ['not-checked instances']],
  [{ ec2State: 'stopped' }, ['failed instance-stopped']],
])('an instance with %j', (change, expected) => {
  expect(instanceProblems(contextOf(change)).map(({ status, id }) => `${status} ${id}`)).toEqual(expected);
});

it('names a member outside the group, but not one that is listed by its host name', () => {
  const members = [instance(1).address, 'host-2', '10.9.9.9'].map((address) => ({ address }));
  const round = { observer: 'a', findings: { 'i-1': { members }, 'i-2': { members, listedAs: 'host-2' } } };

  expect(outsiderWarnings(contextOf({}), [round as unknown as Round])).toMatchObject([
    { detail: expect.stringMatching(/^10\.9\.9\.9: /), isNotApplicable: true },
  ]);
});
