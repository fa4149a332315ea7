/**
 * Tests the preconditions that the controller checks again just before each failover action, and the actions that have
 * none.
 */
import { describe, expect, it } from 'vitest';
import { InventoryCache } from '../../../src/controller/inventory-cache.ts';
import { type FreshReadings, readAgain, refusalFor } from '../../../src/controller/preconditions.ts';
import type { GroupAction, MemberAction } from '../../../src/core/model/actions.ts';
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import type { GroupColor, InstanceRef } from '../../../src/core/model/observed/identity.ts';
import type { Inventory } from '../../../src/core/model/observed/inventory.ts';
import { INITIAL_STATE } from '../../../src/core/model/state.ts';
import { addressOf, idOf, instance, inventoryOf, POLICY, quorate } from '../../support/core/observations.ts';
import { FakeFleet } from '../../support/fakes/fleet.ts';
import { VirtualClock } from '../../support/fakes/virtual-clock.ts';

const TAGGED: Fallible<Inventory> = { ok: true, value: inventoryOf([instance(1)]) };
const UNTAGGED: Fallible<Inventory> = {
  ok: true,
  value: inventoryOf([instance(1)], { groupTagged: false }),
};
const UNREAD: Fallible<Inventory> = { ok: false, error: 'AWS is away' };

const ACTIONS: readonly GroupAction[] = [
  { kind: 'scale', side: 'green', min: 3, desired: 3 },
  { kind: 'suspend', side: 'green', processes: ['AZRebalance'] },
  { kind: 'preview', side: 'green' },
  { kind: 'switch', side: 'green' },
  { kind: 'carry', side: 'green', job: 1, undoes: null, from: [], to: [] },
  { kind: 'restore', side: 'green', job: 1, to: [] },
  { kind: 'keep', side: 'green', nodes: [] },
];
const RELEASING: readonly GroupAction[] = [
  { kind: 'unsuspend', side: 'green', processes: ['AZRebalance'] },
  { kind: 'endPreview', side: 'green' },
  { kind: 'endCarry', side: 'green', job: 1 },
];

const planOf = (...acts: readonly GroupAction[]) =>
  ({ kind: 'act', acts, lastLook: false, reason: 'a test', nextCheckAtMs: 0 }) as const;

const check = (act: GroupAction, change: Partial<FreshReadings> = {}) =>
  refusalFor(
    {
      sides: { blue: TAGGED, green: TAGGED },
      routing: { ok: true, value: { side: 'blue', preview: null } },
      ...change,
    },
    INITIAL_STATE,
    planOf(act),
  );

describe.each(ACTIONS.map((act) => [act.kind, act] as const))('%s', (kind, act) => {
  it('proceeds when its group can be read and is tagged', () => {
    expect(check(act)).toBeNull();
  });

  it('is blocked when its group cannot be read, or is not tagged (I2, I11)', () => {
    expect(check(act, { sides: { blue: TAGGED, green: UNREAD } })).toMatchObject({
      rail: 'I2',
      reason: expect.stringContaining('green group: AWS is away'),
    });
    expect(check(act, { sides: { blue: TAGGED, green: UNTAGGED } })).toMatchObject({
      rail: 'I11',
      reason: expect.stringContaining('quorate:fleet'),
    });
  });

  it('checks the other group only if it also changes that group', () => {
    const no = check(act, { sides: { blue: UNREAD, green: TAGGED } });
    expect(no === null).toBe(kind !== 'carry');
  });
});

const NODE = { instanceId: idOf(1), address: addressOf(1) };
const MOVED = { instanceId: idOf(1), address: '10.0.0.99' };
const STRANGER = { instanceId: idOf(7), address: addressOf(1) };

describe.each<[string, (node: InstanceRef) => GroupAction]>([
  ['carry, from', (node) => ({ kind: 'carry', side: 'green', job: 1, undoes: null, from: [node], to: [NODE] })],
  ['carry, to', (node) => ({ kind: 'carry', side: 'green', job: 1, undoes: null, from: [NODE], to: [node] })],
  ['restore', (node) => ({ kind: 'restore', side: 'green', job: 1, to: [node] })],
  ['keep', (node) => ({ kind: 'keep', side: 'blue', nodes: [node] })],
  ['dismiss', (node) => ({ kind: 'dismiss', side: 'blue', node })],
])('%s a member', (_name, act) => {
  it('proceeds when the group has the member at its address', () => {
    expect(check(act(NODE))).toBeNull();
  });

  it('is blocked when its address has changed, or it is not in the group (I11, I12)', () => {
    expect(check(act(MOVED))).toMatchObject({ rail: 'I12' });
    expect(check(act(STRANGER))).toMatchObject({ rail: 'I11' });
  });
});

describe('switch', () => {
  const act: GroupAction = { kind: 'switch', side: 'green' };

  it.each<GroupColor>(['blue', 'green'])('proceeds while traffic goes to %s', (side) => {
    expect(check(act, { routing: { ok: true, value: { side, preview: null } } })).toBeNull();
  });

  it('resumes when it is half complete', () => {
    const half = { side: null, preview: null, isHalf: true } as const;
    expect(check(act, { routing: { ok: true, value: half } })).toBeNull();
  });

  it('is blocked when another actor has changed the routing, or when it cannot be read', () => {
    const changed = { ok: true, value: { side: null, preview: null } } as const;
    expect(check(act, { routing: changed })).toMatchObject({ rail: 'I5' });
    const unknown = { ok: false, error: 'throttled' } as const;
    expect(check(act, { routing: unknown })).toMatchObject({ rail: 'I2' });
  });
});

it.each(RELEASING)('$kind always proceeds', (act) => {
  const unknown = { ok: false, error: 'throttled' } as const;
  const sides = { blue: UNREAD, green: UNREAD };
  expect(check(act, { sides, routing: unknown })).toBeNull();
});

it('reads again only what the actions depend on', async () => {
  const clock = new VirtualClock(0);
  const fleet = new FakeFleet(clock, { sights: {} });
  const asked: string[] = [];
  const deps = {
    ...fleet.deps(),
    inventory: {
      read: async (side: GroupColor) => {
        asked.push(side);
        return await Promise.resolve(TAGGED);
      },
    },
    move: {
      routing: async () => {
        asked.push('routing');
        return await Promise.resolve({ ok: true, value: { side: 'blue', preview: null } } as const);
      },
      courier: async () => await Promise.resolve({ ok: true, value: null } as const),
      vault: async () => await Promise.resolve({ ok: true, value: null } as const),
    },
  };
  const common = { fleet: 'api', policy: POLICY, deps, dueAtMs: 0, pause: null, orders: [] };
  const reads = async (...acts: readonly GroupAction[]): Promise<readonly string[]> => {
    asked.length = 0;
    await readAgain({ ...common, cache: new InventoryCache() }, INITIAL_STATE, acts);
    return asked.toSorted();
  };
  expect(await reads(...RELEASING)).toEqual([]);
  expect(await reads({ kind: 'switch', side: 'green' })).toEqual(['green', 'routing']);
  expect(await reads({ kind: 'carry', side: 'green', job: 1, undoes: null, from: [], to: [] })).toEqual([
    'blue',
    'green',
  ]);
});

it('a fence is not started for an address that now belongs to another instance (I12)', () => {
  const heir = instance(2, { otherAddresses: ['54.0.0.3'] });
  const inventory = { ok: true, value: inventoryOf([instance(1), heir, instance(3)]) } as const;
  const fresh = {
    sides: { blue: inventory, green: UNREAD },
    routing: { ok: true, value: { side: 'blue', preview: null } },
  } as const;
  const target = { instanceId: idOf(3), address: addressOf(3) };
  const order = { hosts: [idOf(1)], fence: 1, notAfterMs: 0, untilMs: 0, seats: 3 };
  const refusal = (otherAddresses: readonly string[]) => {
    const acts = [{ kind: 'fence', target, otherAddresses, ...order }] as const;
    return refusalFor(fresh, quorate(), { ...planOf(), acts });
  };
  expect(refusal(['54.0.0.4'])).toBeNull();
  expect(refusal(['54.0.0.3'])).toMatchObject({ rail: 'I12' });
});

describe('an instance that received the keep tag after the plan was made (I5)', () => {
  const target = { instanceId: idOf(3), address: addressOf(3) };
  const order = { target, fence: 1, notAfterMs: 0 };
  const refusal = (act: MemberAction, more: Parameters<typeof instance>[1]) => {
    const value = inventoryOf([instance(1), instance(2), instance(3, more)]);
    const fresh = {
      sides: { blue: { ok: true, value }, green: UNREAD },
      routing: { ok: true, value: { side: 'blue', preview: null } },
    } as const;
    return refusalFor(fresh, quorate(), { ...planOf(), acts: [act] });
  };

  it.each([
    { kind: 'kill', ...order, startedBeforeMs: 0 },
    { kind: 'fence', ...order, hosts: [idOf(1)], otherAddresses: [], untilMs: 0, seats: 3 },
    { kind: 'stop', ...order },
    { kind: 'start', ...order },
    { kind: 'enterStandby', target },
    { kind: 'replace', target, shrink: false },
    { kind: 'terminate', target },
  ] as MemberAction[])('gets no $kind', (act) => {
    expect(refusal(act, {})).toBeNull();
    expect(refusal(act, { kept: { reason: 'ana: heap dump', untilMs: null } })).toEqual(
      expect.objectContaining({ rail: 'I5', reason: 'i-3 is kept (ana: heap dump)' }),
    );
  });
});
