/**
 * What a tick reads of the standby group: nothing while the fleet is healthy, and everything once a failover is
 * possible.
 */
import { describe, expect, it } from 'vitest';
import { InventoryCache } from '../../../src/controller/inventory-cache.ts';
import { observe } from '../../../src/controller/observe.ts';
import type { Deps } from '../../../src/controller/ports.ts';
import type { RequiredFailoverReads } from '../../../src/core/diagnosis/extra-probes.ts';
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import { INITIAL_STATE, type State, withGroupState } from '../../../src/core/model/state.ts';
import { instance, inventoryOf, POLICY, round, T0 } from '../../support/core/observations.ts';
import { stateWith } from '../../support/region/states.ts';

const ROUTING = { ok: true, value: { side: 'blue', preview: 'green' } } as const;
const SILENT = { ok: true, value: null } as const;

/** Blue has instances 1 and 2, and green has instance 5. Every read is recorded. */
const worldOf = (more: Partial<Deps> = {}, balancer: readonly string[] | null = ['10.0.0.250']) => {
  const asked: string[] = [];
  const deps: Pick<Deps, 'clock' | 'inventory' | 'move' | 'observers' | 'actuator'> = {
    clock: { nowMs: () => T0, sleep: async () => {} },
    inventory: {
      read: async (side: GroupColor) => {
        asked.push(`inventory ${side}`);
        const known = side === 'blue' ? [instance(1), instance(2)] : [instance(5)];
        const balancerAddresses = side === 'blue' ? balancer : [];
        return await Promise.resolve({
          ok: true,
          value: inventoryOf(known, { readAtMs: T0, balancerAddresses }),
        });
      },
    },
    move: {
      routing: async () => await Promise.resolve(ROUTING),
      courier: async () => await Promise.resolve(SILENT),
      vault: async () => await Promise.resolve(SILENT),
    },
    observers: [
      {
        name: 'probe-a',
        look: async ({ side, nodes, balancerAddresses }) => {
          const ids = nodes.map(({ instanceId }) => instanceId).join(',');
          asked.push(`look ${side} ${ids} ${balancerAddresses.join(',')}`);
          return await Promise.resolve(round('probe-a', {}));
        },
        preview: async ({ balancerAddresses }) => {
          asked.push(`preview ${balancerAddresses.join(',')}`);
          return await Promise.resolve({ observer: 'probe-a', answer: 'ok', detail: '' });
        },
      },
    ],
    actuator: {
      perform: async () => await Promise.reject(new Error('a look acts on nothing')),
      commandResults: async () => await Promise.resolve([]),
    },
  };
  const see = async (state: State, needs?: RequiredFailoverReads) => {
    const observation = await observe(
      {
        fleet: 'api',
        policy: POLICY,
        deps: { ...deps, ...more } as Deps,
        dueAtMs: T0,
        pause: null,
        orders: [],
        cache: new InventoryCache(),
        ...(needs === undefined ? {} : { needs }),
      },
      state,
    );
    return { observation, asked: asked.toSorted() };
  };
  return { see };
};

const LOST: State = withGroupState(INITIAL_STATE, 'blue', {
  loss: { sinceMs: T0, sureSinceMs: null },
});
const { failover, ...REST } = stateWith(1);
const MOVING = {
  ...REST,
  active: 'blue',
  evictions: [],
  retirement: null,
  failover: { ...failover, phase: 'verify' },
} as State;

describe('the standby group', () => {
  it('is not read while the fleet is healthy', async () => {
    const { observation, asked } = await worldOf().see(INITIAL_STATE);
    expect(observation.move).toBeNull();
    expect(asked).toEqual(['inventory blue', 'look blue i-1,i-2 10.0.0.250']);
  });

  it("is read in full once quorum is lost, or on an operator's request", async () => {
    for (const [state, needs] of [
      [LOST, undefined],
      [INITIAL_STATE, { move: true, preview: false }],
    ] as const) {
      const { observation, asked } = await worldOf().see(state, needs);
      expect(observation.move).toMatchObject({
        other: { inventory: { ok: true }, rounds: [{ observer: 'probe-a' }] },
        routing: ROUTING,
        previews: [],
        courier: SILENT,
      });
      expect(asked).toEqual([
        'inventory blue',
        'inventory green',
        'look blue i-1,i-2 10.0.0.250',
        'look green i-5 10.0.0.250',
      ]);
    }
  });

  it('is the group that receives no traffic', async () => {
    const { asked } = await worldOf().see({
      ...withGroupState(LOST, 'green', LOST.sides.blue),
      active: 'green',
    });
    expect(asked).toContain('look green i-5 10.0.0.250');
    expect(asked).toContain('look blue i-1,i-2 10.0.0.250');
  });

  it('gets a request through the load balancer while a verification rule exists', async () => {
    const { observation, asked } = await worldOf().see(MOVING);
    expect(observation.move?.previews).toEqual([{ observer: 'probe-a', answer: 'ok', detail: '' }]);
    expect(asked).toContain('preview 10.0.0.250');
  });

  it("gets no such request, and delays nothing else, while the load balancer's addresses are unknown", async () => {
    const { observation, asked } = await worldOf({}, null).see(MOVING);
    expect(observation.move?.previews).toMatchObject([{ observer: 'probe-a', answer: 'silent' }]);
    expect(asked).toEqual(['inventory blue', 'inventory green', 'look blue i-1,i-2 ', 'look green i-5 ']);
  });

  it('is not read for a fleet without routing', async () => {
    const { observation } = await worldOf({ move: null }).see(LOST);
    expect(observation.move).toBeNull();
  });
});
