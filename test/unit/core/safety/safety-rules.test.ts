import { describe, expect, it } from 'vitest';
import type { State } from '../../../../src/core/model/state.ts';
import { DEFAULT_POLICY, type Policy } from '../../../../src/core/policy.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY, firstActionStep, withVictim } = w;

describe('safety rules', () => {
  const ripe = T0 + 15_000;
  const holdsOf = (scene: w.Scene, policy = POLICY, state: State = w.quorate()) => {
    const last = w.play([{ fromMs: T0 + 1_000, scene }], ripe, { state, policy }).at(-1);
    return last?.plan.kind === 'hold' ? last.plan.holds.map(({ rail }) => rail) : [last?.plan.kind];
  };

  it.each(['FROZEN', 'PASSIVE', 'NO_MIGRATION'])(
    'I5: the cluster state %s, which an operator has set, blocks evictions and failovers',
    (clusterState) => {
      const value = { nodeState: 'ACTIVE', clusterState, clusterSize: 3 };
      const there = {
        ...w.works(1, 2, 3),
        health: { ...w.OK_HEALTH, value } as typeof w.OK_HEALTH,
      };
      const one = { sights: { 1: there, 2: there, 3: w.killed } };
      const two = { sights: { 1: there, 2: w.killed, 3: w.killed } };
      const acts: Policy = { ...POLICY, failover: 'act' };
      for (const scene of [one, two]) {
        const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 60_000, {
          state: w.quorate(),
          policy: acts,
        });
        expect(steps.filter(({ plan }) => plan.kind === 'act')).toEqual([]);
        expect(JSON.stringify(steps.at(-1)?.plan)).toMatch(`${clusterState}, so nothing is evicted`);
      }
    },
  );

  it('I2: an inventory error blocks actions', () => {
    const scene = {
      ...withVictim(w.hung),
      more: { inventory: { ok: false, error: 'Throttling' } as const },
    };
    const state = w
      .play([{ fromMs: T0 + 1_000, scene: withVictim(w.hung) }], T0 + 10_000, {
        state: w.quorate(),
      })
      .at(-1)!.state;
    const { plan, cluster } = step(POLICY, state, w.observationAt(T0 + 11_000, scene));
    expect(plan.kind).toBe('watch');
    expect(cluster).toMatchObject({ condition: 'Unknown', because: 'Throttling' });
  });

  it('I2: a round without results blames no member and restarts the timers', () => {
    const scene = {
      ...withVictim(w.hung),
      more: { rounds: [{ observer: 'probe-a', failed: 'timed out' }] },
    };
    const state = w
      .play([{ fromMs: T0 + 1_000, scene: withVictim(w.hung) }], T0 + 10_000, {
        state: w.quorate(),
      })
      .at(-1)!.state;
    const blind = step(POLICY, state, w.observationAt(T0 + 11_000, scene));
    expect(blind.cluster.condition).toBe('Blind');
    const next = step(POLICY, blind.state, w.observationAt(T0 + 12_000, withVictim(w.hung)));
    expect(next.plan.kind).toBe('watch');
  });

  it('I2: a late tick blocks actions', () => {
    const state = w
      .play([{ fromMs: T0 + 1_000, scene: withVictim(w.hung) }], T0 + 10_000, {
        state: w.quorate(),
      })
      .at(-1)!.state;
    const late = w.observationAt(T0 + 13_500, {
      ...withVictim(w.hung),
      more: { dueAtMs: T0 + 11_000 },
    });
    expect(step(POLICY, state, late).plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I2' }] });
  });

  it('I2: one prober alone is not enough, unless AWS confirms it', () => {
    const one = (target: 'healthy' | 'unhealthy'): w.Scene => {
      const scene = withVictim(w.hung);
      return {
        ...scene,
        instances: [w.instance(1), w.instance(2), w.instance(3, { target })],
        more: {
          rounds: [w.round('probe-a', scene.sights), { observer: 'probe-b', failed: 'timed out' }],
        },
      };
    };
    expect(firstActionStep(one('healthy'))).toBeUndefined();
    expect(firstActionStep(one('unhealthy'))).toBeDefined();
  });

  it('I3: two unhealthy members of three is no quorum', () => {
    const scene: w.Scene = { sights: { 1: w.works(1, 2, 3), 2: w.hung, 3: w.hung } };
    expect(holdsOf(scene)).toContain('I3');
  });

  it('I3: new members do not count towards quorum', () => {
    // The expected members are 1 to 3. Member 1 is healthy, 2 and 3 hang, and 4 and 5 have just joined.
    const lists = [1, 2, 3, 4, 5];
    const scene: w.Scene = {
      sights: {
        1: w.works(...lists),
        2: w.hung,
        3: w.hung,
        4: w.works(...lists),
        5: w.works(...lists),
      },
    };
    const state = w.quorate();
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 10_000, {
      state,
      policy: { ...POLICY, silenceToleranceMs: 6_000 },
    });
    expect(steps.some(({ plan }) => plan.kind === 'act')).toBe(false);
  });

  it('I3: a member that failed a moment ago does not count either', () => {
    const wavering: w.Scene = { sights: { 1: w.works(1, 2, 3), 2: w.zombie, 3: w.hung } };
    const steps = w.play(
      [
        { fromMs: T0 + 1_000, scene: withVictim(w.hung) },
        { fromMs: T0 + 9_000, scene: wavering },
        { fromMs: T0 + 10_000, scene: withVictim(w.hung) },
      ],
      T0 + 20_000,
      { state: w.quorate() },
    );
    expect(steps.find(({ nowMs }) => nowMs === T0 + 14_000)?.plan).toMatchObject({
      kind: 'hold',
      holds: [{ rail: 'I3' }],
    });
    expect(steps.find(({ plan }) => plan.kind === 'act')?.nowMs).toBe(T0 + 15_000);
  });

  it('I5: shadow mode decides and does nothing', () => {
    expect(holdsOf(withVictim(w.hung), DEFAULT_POLICY)).toEqual(['I5']);
  });

  it('I5: a pause blocks actions until it ends', () => {
    const pause = { by: 'ops', reason: 'release', atMs: T0, untilMs: T0 + 20_000 };
    const scene = { ...withVictim(w.hung), more: { pause } };
    expect(holdsOf(scene)).toEqual(['I5']);
    expect(firstActionStep(scene)?.nowMs).toBe(T0 + 20_000);
  });

  it('I9: the successor of a killed member is evicted too', () => {
    const state = { ...w.quorate(), kills: [{ atMs: T0 - 300_000, seat: 3, instanceId: 'i-old' }] };
    expect(holdsOf(withVictim(w.hung), POLICY, state)).toEqual(['act']);
  });

  it('I9: a limit of zero blocks indefinitely', () => {
    const policy = { ...POLICY, fleetKillsMax: 0 };
    const steps = w.play([{ fromMs: T0 + 1_000, scene: withVictim(w.hung) }], ripe, {
      state: w.quorate(),
      policy,
    });
    expect(steps.at(-1)?.plan).toMatchObject({ holds: [{ rail: 'I9', untilMs: null }] });
  });

  it("I9: the fleet's limit is three kills an hour", () => {
    const kills = [1, 2, 9].map((seat) => ({ atMs: T0 - 1_000_000, seat, instanceId: 'i-old' }));
    expect(holdsOf(withVictim(w.hung), POLICY, { ...w.quorate(), kills })).toEqual(['I9']);
  });

  it('I11: an instance without the tag is never touched', () => {
    const instances = [w.instance(1), w.instance(2), w.instance(3, { tagged: false })];
    expect(holdsOf({ ...withVictim(w.hung), instances })).toEqual(['I11']);
    expect(holdsOf({ ...withVictim(w.hung), inventory: { groupTagged: false } })).toEqual(['I11']);
  });

  it('I12: an address that two instances claim selects neither', () => {
    const instances = [w.instance(1), w.instance(2), w.instance(3), w.instance(4, { address: w.addressOf(3) })];
    const scene = { ...withVictim(w.hung), instances };
    expect(holdsOf(scene)).toContain('I12');
  });

  it('I1: a second unhealthy member waits for the first eviction', () => {
    const scene: w.Scene = {
      sights: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [n, n > 3 ? w.hung : w.works(1, 2, 3, 4, 5)])),
    };
    const healthy: w.Scene = {
      sights: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [n, w.inSync(1, 2, 3, 4, 5)])),
    };
    const state = w.play([{ fromMs: T0 - 20_000, scene: healthy }], T0).at(-1)!.state;
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 12_000, {
      state: w.withCopies(state, 3),
    });
    const targets = new Set(steps.flatMap(({ plan }) => (plan.kind === 'act' ? plan.acts.map(w.instanceOf) : [])));
    expect(targets.size).toBe(1);
  });

  it('I7: the same policy, state and observation give the same plan', () => {
    const state = w
      .play([{ fromMs: T0 + 1_000, scene: withVictim(w.hung) }], T0 + 10_000, {
        state: w.quorate(),
      })
      .at(-1)!.state;
    const observation = w.observationAt(T0 + 11_000, withVictim(w.hung));
    const copy = JSON.parse(JSON.stringify({ state, observation })) as {
      state: State;
      observation: typeof observation;
    };
    expect(step(POLICY, copy.state, copy.observation)).toEqual(step(POLICY, state, observation));
  });
});
