/**
 * Tests that the startup grace period is learned from observed boot times, and is discarded if it proves too short for
 * a boot.
 */
import { describe, expect, it } from 'vitest';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';

const { T0, POLICY } = w;
const LAUNCHED_MS = T0 + 1_000;
/**
 * Five boots of 20 s each. They give a learned grace period of one minute, while the fleets file configures five
 * minutes.
 */
const QUICK = Array.from({ length: 5 }, () => 20_000);

const LISTS = [1, 2, 3, 4];
const booting = (more: Parameters<typeof w.instance>[1] = {}): w.Scene => ({
  sights: { 1: w.works(1, 2, 3), 2: w.works(1, 2, 3), 3: w.works(1, 2, 3), 4: w.killed },
  instances: [
    ...[1, 2, 3].map((n) => w.instance(n)),
    w.instance(4, { launchedAtMs: LAUNCHED_MS, target: 'unhealthy', ...more }),
  ],
});
const joined: w.Scene = {
  ...booting({ target: 'healthy' }),
  sights: Object.fromEntries(LISTS.map((n) => [n, w.works(...LISTS)])),
};

type Scenes = Parameters<typeof w.play>[0];

const stateAfter = (scenes: Scenes, untilMs: number, boots: readonly number[] = []): State =>
  w.play(scenes, untilMs, { state: w.withActiveGroup(w.quorate(), { boots }) }).at(-1)!.state;

const conditionOf = (state: State): string | undefined => activeGroupState(state).nodes[w.idOf(4)]?.condition;

describe('boots', () => {
  it('are counted once each, if observed from the start', () => {
    const scenes = [
      { fromMs: LAUNCHED_MS, scene: booting() },
      { fromMs: T0 + 40_000, scene: joined },
    ];
    const { boots } = activeGroupState(stateAfter(scenes, T0 + 120_000));
    expect(boots).toHaveLength(1);
    expect(boots[0]).toBeGreaterThanOrEqual(39_000);
    expect(boots[0]).toBeLessThanOrEqual(42_000);
  });

  it('are not counted for members that predate Quorate, even one that was down just then', () => {
    expect(activeGroupState(w.quorate()).boots).toEqual([]);
    const scenes = [
      { fromMs: T0 - 20_000, scene: w.withVictim(w.killed, [1, 2]) },
      { fromMs: T0 - 10_000, scene: w.HEALTHY_THREE },
    ];
    expect(w.activeGroupAfter(w.play(scenes, T0).at(-1))?.boots).toEqual([]);
  });
});

describe('a grace that was learned', () => {
  it('gives a new member less time than the fleets file', () => {
    const atMs = LAUNCHED_MS + 100_000;
    expect(conditionOf(stateAfter([{ fromMs: LAUNCHED_MS, scene: booting() }], atMs))).toBe('Starting');
    const state = stateAfter([{ fromMs: LAUNCHED_MS, scene: booting() }], atMs, QUICK);
    expect(conditionOf(state)).toBe('Dead');
  });

  it('is discarded when it cut a boot short: the next member gets the configured grace', () => {
    const goneMs = LAUNCHED_MS + 100_000;
    const going = booting({ lifecycle: 'Terminating', ec2State: 'shutting-down' });
    const nextMs = goneMs + 60_000;
    const scenes = [
      { fromMs: LAUNCHED_MS, scene: booting() },
      { fromMs: goneMs, scene: going },
      { fromMs: nextMs, scene: booting({ launchedAtMs: nextMs }) },
    ];
    expect(activeGroupState(stateAfter(scenes, goneMs - 1_000, QUICK)).boots).toEqual(QUICK);
    expect(activeGroupState(stateAfter(scenes, goneMs + 5_000, QUICK)).boots).toEqual([]);
    const late = stateAfter(scenes, nextMs + POLICY.startupGraceMs - 10_000, QUICK);
    expect(conditionOf(late)).toBe('Starting');
  });

  it('outlives the eviction of a member that had worked', () => {
    const scenes = [
      { fromMs: LAUNCHED_MS, scene: w.withVictim(w.hung) },
      {
        fromMs: LAUNCHED_MS + 30_000,
        scene: {
          ...w.withVictim(w.killed),
          instances: [w.instance(1), w.instance(2), w.instance(3, { lifecycle: 'Terminating' })],
        },
      },
    ];
    expect(activeGroupState(stateAfter(scenes, LAUNCHED_MS + 40_000, QUICK)).boots).toEqual(QUICK);
  });
});

describe('a newcomer that has joined and does not answer yet', () => {
  const silent = (lists: readonly number[]): w.Scene => ({
    ...booting(),
    sights: { ...Object.fromEntries([1, 2, 3].map((n) => [n, w.works(...lists)])), 4: w.hung },
  });
  const steps = w.play(
    [
      { fromMs: LAUNCHED_MS, scene: silent([1, 2, 3]) },
      { fromMs: T0 + 60_000, scene: silent(LISTS) },
    ],
    T0 + 90_000,
    { state: w.quorate() },
  );

  it('gets the whole tolerance from then on, because its earlier silence affected no member', () => {
    const at = (ms: number) => steps.find(({ nowMs }) => nowMs === T0 + ms);
    const fourth = (ms: number) => at(ms)?.nodes.find(({ instanceId }) => instanceId === 'i-4');
    expect(fourth(69_000)?.condition).toBe('Starting');
    const first = steps.find(({ plan }) => plan.kind === 'act');
    expect((first?.nowMs ?? 0) - T0).toBe(60_000 + POLICY.silenceToleranceMs);
  });
});
