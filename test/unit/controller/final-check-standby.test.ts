/** The inventory check just before an action, for instances that are leaving the group or are in standby. */
import { describe, expect, it } from 'vitest';
import { refusalFor } from '../../../src/controller/preconditions.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import type { State } from '../../../src/core/model/state.ts';
import * as w from '../../support/core/observations.ts';

const third = (more: Partial<Instance>) => [w.instance(1), w.instance(2), w.instance(3, more)];
const order = { id: 'o', kind: 'replace', instanceId: 'i-3', by: 'a', reason: 'b' } as const;
/** The third member is being replaced gracefully. */
const replacing = w.stepAt(w.quorate(), w.T0 + 1_000, {
  ...w.HEALTHY_THREE,
  more: { orders: [{ ...order, atMs: w.T0 }] },
}).state;

describe('the check just before an action', () => {
  it.each<[string, Partial<Instance>, State, string | null]>([
    ['one in service', {}, w.quorate(), null],
    ['one that leaves', { lifecycle: 'Detaching' }, replacing, 'it is leaving the group'],
    ['one that waits in a hook', { lifecycle: 'Terminating:Wait' }, w.quorate(), null],
    ['one that drains first', { lifecycle: 'Terminating' }, w.quorate(), null],
    ['one that stands by for us', { lifecycle: 'Standby' }, replacing, null],
    ['one that others put in standby', { lifecycle: 'Standby' }, w.quorate(), 'it is leaving the group'],
  ])('%s', (_, more, state, reason) => {
    const inventory = { ok: true, value: w.inventoryOf(third(more)) } as const;
    const target = { instanceId: 'i-3', address: w.addressOf(3) };
    const acts = [{ kind: 'deregister', target } as const];
    const plan = { kind: 'act', acts, lastLook: true, reason: '', nextCheckAtMs: 0 } as const;
    const unread = { ok: false, error: 'not asked for' } as const;
    const fresh = { sides: { blue: inventory, green: unread }, routing: unread };
    expect(refusalFor(fresh, state, plan)?.reason ?? null).toBe(reason);
  });
});
