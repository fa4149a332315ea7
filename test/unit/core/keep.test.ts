/**
 * An instance protected by `keep` is never acted on, whatever its member does. The other members are remediated as
 * usual.
 */

import { describe, expect, it } from 'vitest';
import { finishingOf, inFlightOf } from '../../../src/core/model/evictions.ts';
import type { KeepProtection } from '../../../src/core/model/observed/inventory.ts';
import { describeProtectedInstances } from '../../../src/views/caveats.ts';
import * as w from '../../support/core/observations.ts';
import { settle } from '../../support/core/settle.ts';
import type { Observation } from '../../support/members/evaluated.ts';

const { T0 } = w;

const KEPT: KeepProtection = { reason: 'ana@desk: heap dump', untilMs: T0 + 3_600_000 };

/** Five members, of which those in `hung` hang and the one in `kept` is protected. */
const scene = (hung: readonly number[], kept: number | null, gone = false): w.Scene => {
  const all = [1, 2, 3, 4, 5];
  return {
    sights: Object.fromEntries(all.map((n) => [n, hung.includes(n) ? w.hung : w.works(...all)])),
    instances: all.map((n) =>
      w.instance(n, {
        ...(n === kept && { kept: KEPT }),
        ...(n === kept && gone && { ec2State: 'terminated' }),
        target: hung.includes(n) ? 'unhealthy' : 'healthy',
      }),
    ),
  };
};

const five = () => w.play([{ fromMs: T0 - 20_000, scene: scene([], null) }], T0).at(-1)!.state;

const outcomeAfter = (seconds: number, ...scenes: readonly (readonly [number, w.Scene])[]) =>
  w.play(
    scenes.map(([fromS, each]) => ({ fromMs: T0 + fromS * 1_000, scene: each })),
    T0 + seconds * 1_000,
    { state: five() },
  );

const victimsOf = (steps: ReturnType<typeof outcomeAfter>): readonly (string | null)[] => [
  ...new Set(steps.flatMap(({ plan }) => (plan.kind === 'act' ? plan.acts.map(w.instanceOf) : []))),
];

describe('a protected member', () => {
  it('is not evicted, and the block names the owner, reason and expiry', () => {
    const steps = outcomeAfter(30, [1, scene([5], 5)]);

    expect(victimsOf(steps)).toEqual([]);
    expect(steps.at(-1)?.plan).toMatchObject({
      kind: 'hold',
      holds: [
        {
          rail: 'I5',
          instanceId: 'i-5',
          reason: 'i-5 is kept (ana@desk: heap dump)',
          untilMs: KEPT.untilMs,
        },
      ],
    });
    expect(steps.at(-1)?.nodes.find(({ instanceId }) => instanceId === 'i-5')?.condition).toBe('Zombie');
  });

  it('is evicted when the protection expires', () => {
    const steps = outcomeAfter(30, [1, scene([5], 5)], [20, scene([5], null)]);

    expect(steps.find(({ plan }) => plan.kind === 'act')?.nowMs).toBe(T0 + 20_000);
  });

  it('does not block the eviction of another member', () => {
    expect(victimsOf(outcomeAfter(70, [1, scene([4, 5], 5)]))).toEqual(['i-4']);
  });

  it('is also reported while it is healthy', () => {
    const { state } = outcomeAfter(5, [1, scene([], 5)]).at(-1)!;

    expect(describeProtectedInstances(state.summary, T0 + 5_000)).toEqual([
      'operator control (I5): i-5 is kept (ana@desk: heap dump), 60 min more',
    ]);
  });
});

describe('an eviction in flight when its victim becomes protected', () => {
  /** Returns the state after SSM has accepted a kill of member 5 that had no effect. */
  const killing = () => settle(outcomeAfter(11, [1, scene([5], null)]).at(-1)!);
  const play = (seconds: number, each: w.Scene) =>
    w.play([{ fromMs: T0 + 12_000, scene: each }], T0 + seconds * 1_000, { state: killing() });

  it('stops where it is, and others are evicted meanwhile', () => {
    expect(victimsOf(play(60, scene([5], null)))).toContain('i-5');
    expect(victimsOf(play(60, scene([5], 5)))).toEqual([]);
    expect(victimsOf(play(80, scene([4, 5], 5)))).toEqual(['i-4']);
  });

  it('is completed when its instance terminates anyway', () => {
    const state = play(60, scene([5], 5, true)).at(-1)?.state;
    expect([inFlightOf(state!)?.instanceId, finishingOf(state!).length]).not.toEqual(['i-5', 1]);
  });
});

describe('an operator command', () => {
  it('to evict a protected member is refused with the reason', () => {
    const order = {
      id: 'r-1',
      kind: 'evict',
      instanceId: 'i-5',
      by: 'bob',
      reason: 'why',
      atMs: T0,
    } as const;
    const more: Partial<Observation> = { orders: [order] };
    const { state } = w.stepAt(five(), T0 + 1_000, { ...scene([], 5), more });

    expect(state.orders).toMatchObject([
      { status: 'refused', detail: 'operator control (I5): i-5 is kept (ana@desk: heap dump)' },
    ]);
  });
});

it('an instance that AWS will reclaim is replaced although another such instance is protected', () => {
  const impairments = [{ kind: 'scheduledEvent', code: 'instance-retirement', atMs: T0 + 86_400_000 }] as const;
  const base = scene([], 5);
  const instances = base.instances?.map((each) =>
    ['i-4', 'i-5'].includes(each.instanceId) ? { ...each, impairments } : each,
  );
  const steps = outcomeAfter(5, [1, { ...base, ...(instances && { instances }) }]);

  expect(victimsOf(steps)).toEqual(['i-4']);
});
