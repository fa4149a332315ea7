import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { PlanReport, planOf } from '../../../src/views/plan.ts';
import {
  HEALTHY_THREE,
  hung,
  POLICY,
  play,
  quorate,
  T0,
  withActiveGroup,
  withVictim,
  works,
} from '../../support/core/observations.ts';
import { evaluateScene } from '../../support/evaluation.ts';

/** The state after member 3 has hung for `ms`. */
const hungFor = (ms: number) =>
  play([{ fromMs: T0 + 1_000, scene: withVictim(hung) }], T0 + ms, { state: quorate() }).at(-1)!.state;

const SHADOW = { ...POLICY, mode: 'shadow' } as const;

describe('the plan', () => {
  it('of a healthy fleet is to watch', () => {
    const report = planOf(evaluateScene(HEALTHY_THREE));

    expect(report).toMatchObject({
      verdict: 'fine',
      cluster: {
        condition: 'Quorate',
        meaning: 'all expected members are healthy',
      },
      next: { acts: [], reason: 'no step is due', holds: [] },
      unheld: null,
      troubles: [],
      nextCheckAtMs: T0 + 1_000 + POLICY.tickEveryMs,
      caveats: [],
    });
    expect(report.sentence).toMatch(/^Healthy: .* watching\.$/);
  });

  it('shows how much tolerance is left before any action', () => {
    const report = planOf(evaluateScene(withVictim(hung), { state: hungFor(4_000), nowMs: T0 + 5_000 }));

    expect(report.next.acts).toEqual([]);
    expect(report.troubles).toEqual([
      expect.objectContaining({
        instanceId: 'i-3',
        condition: 'Healthy',
        leftMs: 6_000,
        holds: [],
      }),
    ]);
  });

  it("shows the next tick's actions in order, and the final check", () => {
    const report = planOf(evaluateScene(withVictim(hung), { state: hungFor(10_000), nowMs: T0 + 11_000 }));

    expect(report).toMatchObject({
      verdict: 'unhealthy',
      next: {
        acts: [
          { kind: 'deregister', instanceId: 'i-3', address: '10.0.0.3' },
          { kind: 'kill', instanceId: 'i-3', address: '10.0.0.3' },
        ],
        lastLook: true,
        holds: [],
      },
      troubles: [{ instanceId: 'i-3', condition: 'Zombie', leftMs: 0 }],
    });
    expect(report.sentence).toContain('about to deregister and kill');
  });

  it('in shadow mode shows the block, and the actions that it would otherwise take', () => {
    const evaluation = evaluateScene(withVictim(hung), {
      state: hungFor(10_000),
      nowMs: T0 + 11_000,
      policy: SHADOW,
    });

    const { next, unheld, troubles } = planOf(evaluation);

    expect(next).toMatchObject({
      acts: [],
      holds: [{ rail: 'I5', reason: 'the fleet is in shadow mode' }],
    });
    expect(unheld?.acts.map(({ kind }) => kind)).toEqual(['deregister', 'kill']);
    expect(troubles[0]?.holds.map(({ rail }) => rail)).toEqual(['I5']);
  });

  it('while paused also shows both', () => {
    const pause = { by: 'ops', reason: 'deploy', atMs: T0, untilMs: null };
    const scene = { ...withVictim(hung), more: { pause } };
    const evaluation = evaluateScene(scene, { state: hungFor(10_000), nowMs: T0 + 11_000 });

    const { next, unheld } = planOf(evaluation);

    expect(next.holds).toMatchObject([{ rail: 'I5', reason: 'paused by ops: deploy' }]);
    expect(unheld?.acts).toHaveLength(2);
  });

  it('shows every blocking safety rule, not only the first', () => {
    const state = hungFor(10_000);
    const kills = [7, 8, 9].map((n) => ({ atMs: T0, seat: null, instanceId: `i-${n}` }));
    const evaluation = evaluateScene(
      { ...withVictim(hung), inventory: { groupTagged: false } },
      { state: { ...state, kills }, nowMs: T0 + 11_000 },
    );

    const { next, troubles } = planOf(evaluation);

    expect(next.holds.map(({ rail }) => rail)).toEqual(['I9', 'I11']);
    expect(next.holds[0]).toMatchObject({ untilMs: T0 + POLICY.fleetBudgetWindowMs });
    expect(troubles[0]?.holds).toEqual(next.holds);
  });

  it('reports that tolerances restart when the last tick is old, and that no function is watching', () => {
    const evaluation = evaluateScene(withVictim(hung), {
      state: hungFor(10_000),
      nowMs: T0 + 600_000,
      lease: null,
    });

    const { next, caveats } = planOf(evaluation);

    expect(next.acts).toEqual([]);
    expect(caveats).toEqual([
      'the last tick was 590 s ago: tolerances start again',
      'the controller is not running now: due actions wait for the next scheduled run',
    ]);
  });

  it('reports a prober without results, and a late round', () => {
    const scene = {
      ...withVictim(hung),
      more: { rounds: [{ observer: 'probe-a', failed: 'throttled' }], startedAtMs: T0 },
    };

    const { caveats, verdict } = planOf(evaluateScene(scene, { nowMs: T0 + 5_000 }));

    expect(verdict).toBe('unknown');
    expect(caveats).toEqual([
      'probe-a saw nothing',
      'probing took 5 s: the controller would not act on results that old',
    ]);
  });

  it('reports when no canary has been connected for a long time, and what to set', () => {
    const canary = { answer: 'none', why: 'notConnected' } as const;
    const sights = { 1: works(1, 2, 3), 2: works(1, 2, 3), 3: works(1, 2, 3) };
    const scene = {
      sights: Object.fromEntries(Object.entries(sights).map(([n, sight]) => [n, { ...sight, canary }])),
    };
    const mute = (ms: number) => ({
      state: withActiveGroup(quorate(), { muteSinceMs: T0 - ms }),
      nowMs: T0 + 1_000,
    });

    const [connecting, lasting, heard] = [
      planOf(evaluateScene(scene, mute(28_000))),
      planOf(evaluateScene(scene, mute(29_000))),
      planOf(evaluateScene(HEALTHY_THREE, mute(29_000))),
    ];

    expect([connecting.caveats, heard.caveats]).toEqual([[], []]);
    expect(lasting.caveats).toEqual([
      'stuck members cannot be detected: for 30 s the canary could not connect to any member; set member.cluster in the fleets file to the cluster name that the members have, or member.canary to off',
    ]);
    expect(lasting.verdict).toBe('fine');
  });

  it('survives serialization', () => {
    const report = planOf(evaluateScene(withVictim(hung), { state: hungFor(10_000), nowMs: T0 + 11_000 }));

    expect(v.parse(PlanReport, JSON.parse(JSON.stringify(report)))).toEqual(report);
  });
});
