/** Commands that operators issue manually. */
import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import * as w from '../../support/core/observations.ts';
import { settle } from '../../support/core/settle.ts';

const { T0, POLICY, actionKindsOf } = w;

const order = (more: Partial<OperatorCommand> = {}): OperatorCommand => ({
  id: 'order-1',
  kind: 'evict',
  instanceId: 'i-3',
  by: 'ops',
  reason: 'it looks odd',
  atMs: T0 + 1_000,
  ...more,
});
const withOrders = (...orders: readonly OperatorCommand[]): w.Scene => ({
  ...w.HEALTHY_THREE,
  more: { orders },
});
const decide = (command: OperatorCommand, state = w.quorate()) => w.stepAt(state, T0 + 1_000, withOrders(command));

describe("an operator's command", () => {
  it('to evict runs immediately, without a final check, and is reported when done', () => {
    const decision = decide(order());
    expect(decision.plan).toMatchObject({ lastLook: false, acts: [{ kind: 'deregister' }, { kind: 'kill' }] });
    expect(decision.state.orders).toMatchObject([{ id: 'order-1', status: 'accepted' }]);
    const gone = (s: number, departed: readonly string[]) => ({
      fromMs: T0 + s * 1_000,
      scene: {
        ...withOrders(order()),
        sights: { 1: w.works(1, 2), 2: w.works(1, 2) },
        inventory: { desired: 3, departed },
      },
    });
    const steps = w.play([gone(3, []), gone(5, ['i-3'])], T0 + 8_000, { state: settle(decision) });
    expect(steps.at(-1)?.state).toMatchObject({ evictions: [], orders: [{ status: 'done' }] });
    expect(steps.flatMap(({ plan }) => actionKindsOf(plan))).toEqual([]);
  });

  it("bypasses the fleet's rate limit, because the operator is responsible", () => {
    const kills = [1, 2, 3].map((n) => ({ atMs: T0 - n * 60_000, seat: 9, instanceId: `i-x${n}` }));
    const state = { ...w.quorate(), kills };
    expect(actionKindsOf(decide(order(), state).plan)).toContain('kill');
    expect(actionKindsOf(decide(order({ kind: 'replace' }), state).plan)).toEqual(['enterStandby']);
  });

  it('to replace a healthy member begins with a standby', () => {
    const { plan, state } = decide(order({ kind: 'replace' }));
    expect(actionKindsOf(plan)).toEqual(['enterStandby']);
    expect(state.retirement).toMatchObject({ because: 'asked for by ops: it looks odd' });
  });

  it('is refused when it was not decided for more than a minute: the caller has given up by then', () => {
    const { plan, state } = decide(order({ atMs: T0 - 60_000 }));
    expect(actionKindsOf(plan)).toEqual([]);
    expect(state.orders).toMatchObject([{ status: 'refused', detail: expect.stringContaining('too old to run') }]);
  });

  it('is decided once for each request id', () => {
    const twice = withOrders(order(), order());
    const { plan, state } = w.stepAt(settle(w.stepAt(w.quorate(), T0 + 1_000, twice)), T0 + 2_000, twice);
    expect(actionKindsOf(plan)).toEqual([]);
    expect(state.orders).toHaveLength(1);
  });

  it.each<[string, RegExp, (state: State) => { scene: w.Scene; state?: State; policy?: Policy }]>([
    [
      'for an instance of another group',
      /^opt-in tag \(I11\): it is not in the group/,
      () => ({ scene: withOrders(order({ instanceId: 'i-9' })) }),
    ],
    [
      'that would leave no majority',
      /^quorum protection \(I3\): .* 1 of 3 healthy/,
      () => ({
        scene: {
          ...withOrders(order()),
          sights: { ...w.withVictim(w.hung).sights, 2: w.hung, 3: w.works(1, 2, 3) },
        },
      }),
    ],
    [
      'while the fleet is in shadow mode',
      /^operator control \(I5\): the fleet is in shadow mode/,
      () => ({ scene: withOrders(order()), policy: { ...POLICY, mode: 'shadow' } }),
    ],
    [
      'while paused',
      /^operator control \(I5\): paused by ops: stop/,
      () => {
        const scene = withOrders(order());
        const pause = { by: 'ops', reason: 'stop', atMs: T0, untilMs: null };
        return { scene: { ...scene, more: { ...scene.more, pause } } };
      },
    ],
    [
      'while another one is on its way out',
      /^one action at a time \(I1\): i-3 is being removed/,
      () => ({
        scene: withOrders(order({ id: 'order-2', instanceId: 'i-2' })),
        state: settle(decide(order())),
      }),
    ],
    [
      'where Quorate is to kill nothing',
      /^rate limit \(I9\): the limit for the fleet is reached \(0 in 60 min\)$/,
      () => ({ scene: withOrders(order()), policy: { ...POLICY, fleetKillsMax: 0 } }),
    ],
  ])('%s is refused, with the safety rule', (_, detail, given) => {
    const { scene, state = w.quorate(), policy = POLICY } = given(w.quorate());
    const decision = w.stepAt(state, T0 + 2_000, scene, policy);
    expect(decision.state.orders.at(-1)).toMatchObject({
      status: 'refused',
      detail: expect.stringMatching(detail),
    });
    expect(decision.plan.kind).not.toBe('act');
  });

  it('waits briefly when no prober has results, and is refused if that persists', () => {
    const rounds = [{ observer: 'probe-a', failed: 'timed out' }];
    const scene = { ...w.HEALTHY_THREE, more: { orders: [order()], rounds } };
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 22_000, { state: w.quorate() });
    expect(steps[9]?.state.orders).toEqual([]);
    expect(steps.at(-1)?.state.orders).toMatchObject([{ status: 'refused' }]);
  });
});
