/** Commands that operators issue manually. */
import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { play } from '../../support/core/graceful-replacement.ts';
import * as w from '../../support/core/observations.ts';
import { step } from '../../support/members/evaluated.ts';

const { T0, POLICY } = w;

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

describe("an operator's command", () => {
  it('to evict runs immediately, without a final check, and is reported when done', () => {
    const { words, state } = play(() => withOrders(order()), [1, 2]);
    expect(words).toEqual(['1 deregister', '1 kill']);
    expect(state.orders).toMatchObject([{ id: 'order-1', status: 'accepted' }]);
    const gone = (s: number): w.Scene => ({
      ...withOrders(order()),
      sights: { 1: w.works(1, 2), 2: w.works(1, 2) },
      instances: [1, 2].map((n) => w.instance(n)),
      inventory: { desired: 3, departed: s > 4 ? ['i-3'] : [] },
    });
    const over = play(gone, [3, 8], { state });
    expect(over.state).toMatchObject({ evictions: [], orders: [{ status: 'done' }] });
    expect(over.words).toEqual([]);
  });

  it("bypasses the fleet's rate limit, because the operator is responsible", () => {
    const kills = [1, 2, 3].map((n) => ({ atMs: T0 - n * 60_000, seat: 9, instanceId: `i-x${n}` }));
    const state = { ...w.quorate(), kills };
    expect(play(() => withOrders(order()), [1, 2], { state }).words).toContain('1 kill');
    const asked = order({ kind: 'replace' });
    expect(play(() => withOrders(asked), [1, 1], { state }).words).toEqual(['1 enterStandby']);
  });

  it('to replace a healthy member begins with a standby', () => {
    const { words, state } = play(() => withOrders(order({ kind: 'replace' })), [1, 1]);
    expect(words).toEqual(['1 enterStandby']);
    expect(state.retirement).toMatchObject({ because: 'asked for by ops: it looks odd' });
  });

  it('is refused when it was not decided for more than a minute: the caller has given up by then', () => {
    const old = order({ atMs: T0 - 60_000 });
    const { words, state } = play(() => withOrders(old), [1, 4]);
    expect(words).toEqual([]);
    expect(state.orders).toMatchObject([{ status: 'refused', detail: expect.stringContaining('too old to run') }]);
  });

  it('is decided once for each request id', () => {
    const { words, state } = play(() => withOrders(order(), order()), [1, 4]);
    expect(words).toEqual(['1 deregister', '1 kill']);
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
        state: play(() => withOrders(order()), [1, 1]).state,
      }),
    ],
    [
      'where Quorate is to kill nothing',
      /^rate limit \(I9\): 0 kills in the last 60 min: the limit for the fleet is reached$/,
      () => ({ scene: withOrders(order()), policy: { ...POLICY, fleetKillsMax: 0 } }),
    ],
  ])('%s is refused, with the safety rule', (_, detail, given) => {
    const { scene, state = w.quorate(), policy = POLICY } = given(w.quorate());
    const decision = step(policy, state, w.observationAt(T0 + 2_000, scene));
    expect(decision.state.orders.at(-1)).toMatchObject({
      status: 'refused',
      detail: expect.stringMatching(detail),
    });
    expect(decision.plan.kind).not.toBe('act');
  });

  it('waits briefly when no prober has results, and is refused if that persists', () => {
    const blind = (s: number): w.Scene => {
      const scene = withOrders(order());
      const rounds = [{ observer: 'probe-a', failed: 'timed out' }];
      return s < 99 ? { ...scene, more: { ...scene.more, rounds } } : scene;
    };
    expect(play(blind, [1, 10]).state.orders).toEqual([]);
    expect(play(blind, [1, 22]).state.orders).toMatchObject([{ status: 'refused' }]);
  });
});
