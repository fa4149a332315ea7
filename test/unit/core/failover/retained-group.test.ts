/** When the group that a failover kept running is scaled in, and when Quorate forgets it. */
import { describe, expect, it } from 'vitest';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import type { Retained } from '../../../../src/core/model/stored/failover.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const HEALTHY = w.quorate();
const KEPT: Retained = { side: 'green', sinceMs: T0, processes: [], untilMs: 0 };
const OWN = { standingBy: { instanceId: 'i-11', address: w.addressOf(11) } };
const STANDBY = { lifecycle: 'Standby' };
const DELETED = { ok: false, error: 'no such group', isGone: true } as const;

interface Case {
  /** The changes to a group that is scaled to zero; `null`: it was deleted. */
  readonly group?: Partial<Inventory> | null;
  readonly retained?: Partial<Retained>;
  readonly policy?: Partial<Policy>;
  readonly more?: w.Scene['more'];
}

const holding = (n: number, change: Partial<Instance> = {}) => ({ instances: [w.instance(n, change)] });

const stepWith = ({ group = {}, retained, policy, more }: Case) => {
  const inventory = group === null ? DELETED : ({ ok: true, value: w.inventoryOf([], group) } as const);
  const routing = { ok: true, value: { side: 'blue', preview: null } } as const;
  const move = { other: { inventory, rounds: [] }, routing, previews: [], courier: { ok: true, value: null } } as const;
  const state = { ...HEALTHY, retained: { ...KEPT, ...retained } };
  const scene = { ...w.HEALTHY_THREE, more: { move, ...more } };
  return w.stepAt(state, T0 + 1_000, scene, { ...w.POLICY, standby: true, ...policy });
};

it.each<[string, boolean, Case]>([
  ['it is empty', true, {}],
  ['it is about to launch instances', false, { group: { desired: 1 } }],
  ['an instance still runs', false, { group: holding(11) }],
  ['its last instance is terminated', true, { group: holding(11, { ec2State: 'terminated' }) }],
  ['its last instance was detached', true, { group: holding(11, { lifecycle: 'Detached' }) }],
  ['an operator keeps its last instance in Standby', true, { group: holding(12, STANDBY), retained: OWN }],
  ['Quorate left its last instance in Standby', false, { group: holding(11, STANDBY), retained: OWN }],
  ['it has lost the fleet tag', false, { group: { groupTagged: false } }],
  ['the fleet is paused', false, { more: { pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } } }],
  ['it was deleted', true, { group: null }],
  ['it was deleted, in shadow mode', false, { group: null, policy: { mode: 'shadow' } }],
])('a retained group is forgotten when %s: %s', (_, isForgotten, given) => {
  expect(stepWith(given).state.retained === undefined).toBe(isForgotten);
});

describe('retiring a retained group', () => {
  const retiring = { orderId: 'o-1', sinceMs: T0 };
  const beside = [w.instance(11, { lifecycle: 'Terminating' }), w.instance(12, STANDBY)];

  it('begins with the command', () => {
    const orders = [{ id: 'o-1', kind: 'retire', instanceId: null, by: 'ana', reason: 'checked', atMs: T0 }] as const;
    const { state } = stepWith({ group: { ...holding(11), desired: 1 }, more: { orders } });
    expect(state.retained?.retiring?.orderId).toBe('o-1');
  });

  it.each<[string, string[], Partial<Inventory>, Partial<Retained>]>([
    ['scales it to zero', ['scale'], { ...holding(11), desired: 1 }, {}],
    ['then waits for Auto Scaling', [], holding(11), {}],
    ['terminates the instance that Quorate left in Standby', ['dismiss'], holding(11, STANDBY), OWN],
    ["does not repeat that beside an operator's instance in Standby", [], { instances: beside }, OWN],
  ])('%s', (_, kinds, group, retained) => {
    const { plan } = stepWith({ group, retained: { ...retained, retiring } });
    expect(w.actionKindsOf(plan).filter((kind) => kind !== 'suspend')).toEqual(kinds);
  });
});
