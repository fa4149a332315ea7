/**
 * A member that recovers, permanently or intermittently: what is counted, what is started, and what continues (ADR
 * 0011).
 */

import { describe, expect, it } from 'vitest';
import { DETECTION_DELAY_MS } from '../../../../src/core/diagnosis/host-reports.ts';
import type { PeerCheck } from '../../../../src/core/model/observed/probes.ts';
import type { State } from '../../../../src/core/model/state.ts';
import type { StepResult } from '../../../../src/core/step.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import type { Round } from '../../../support/members/evaluated.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY, withVictim } = w;
const ALL = [1, 2, 3, 4, 5];
const atS = (s: number): number => T0 + s * 1_000;
const OK = w.works(1, 2, 3);

/** Plays the scene from `fromS` to `toS`, one tick a second, until an action is planned. */
const until = (
  state: State,
  [fromS, toS]: readonly [number, number],
  shown: (s: number) => w.Scene,
  policy = POLICY,
): (StepResult & { readonly s: number }) | null => {
  let current = state;
  for (let s = fromS; s <= toS; s += 1) {
    const decision = step(policy, current, w.observationAt(atS(s), shown(s)));
    if (decision.plan.kind === 'act') return { ...decision, s };
    current = decision.state;
  }
  return null;
};

/** The responses of member 3 with a different process UUID. */
const renamed = (uuid: string, more: Partial<ProbeResponses> = {}): ProbeResponses => {
  const members = [1, 2, 3].map((n) => ({
    address: w.addressOf(n),
    uuid: n === 3 ? uuid : `uuid-${n}`,
  }));
  return { ...OK, view: { answer: 'ok', value: { members }, tookMs: 3 }, ...more };
};

describe('a member that responds every other second', () => {
  const fickle = (s: number): w.Scene => withVictim(s % 2 === 0 ? w.hung : OK);

  it('is registered again when it was about to be evicted, and delays the remedy of another only by the last-copy wait', () => {
    const scene = (sights: Readonly<Record<number, ProbeResponses>>): w.Scene => ({
      sights: Object.fromEntries(ALL.map((n) => [n, sights[n] ?? w.works(...ALL)])),
    });
    const calm = w.play([{ fromMs: atS(-20), scene: scene({}) }], T0).at(-1)!.state;
    const begun = until(calm, [1, 20], () => scene({ 3: w.hung }))!;
    expect(w.actionKindsOf(begun.plan)).toEqual(['deregister', 'kill']);
    const shown = (s: number): w.Scene =>
      scene({ 3: s % 2 === 0 ? w.hung : w.works(...ALL), ...(s > 60 ? { 5: w.zombie } : {}) });
    const back = until(begun.state, [40, 60], shown)!;
    expect(w.actionKindsOf(back.plan)).toEqual(['register']);
    const remedies = [0, 60_000].map((lastCopyWaitMs) => {
      const other = until({ ...back.state, aside: [] }, [back.s + 1, 180], shown, { ...POLICY, lastCopyWaitMs });
      return [w.actionKindsOf(other!.plan), other!.state.quarantines?.map(({ instanceId }) => instanceId), other!.s];
    });
    // Member 5 fails from second 61, and wrong responses have a tolerance of 5 s. Member 3 has recovered in second 121.
    expect(remedies).toEqual([
      [['quarantine', 'deregister'], ['i-5'], 66],
      [['quarantine', 'deregister'], ['i-5'], 122],
    ]);
  });

  it('is replaced gracefully when an operator requests it in a second in which it responds', () => {
    const order = {
      id: 'o',
      kind: 'replace',
      instanceId: 'i-3',
      by: 'ana',
      reason: 'its heap',
      atMs: atS(2),
    } as const;
    const before = step(POLICY, w.quorate(), w.observationAt(atS(1), withVictim(w.hung)));
    const scene = { ...w.HEALTHY_THREE, more: { orders: [order] } };
    const { plan, state } = step(POLICY, before.state, w.observationAt(atS(2), scene));
    expect(w.actionKindsOf(plan)).toEqual(['enterStandby']);
    // No replacement instance arrives, so the member is eventually returned to service.
    const standing = (s: number): w.Scene => ({
      ...fickle(s),
      instances: [w.instance(1), w.instance(2), w.instance(3, { lifecycle: 'Standby' })],
    });
    const undone = until(state, [3, 1_300], standing);
    expect(undone?.state.retirement?.phase).toBe('undo');
  });

  it('is evicted all the same when no peer reaches it', () => {
    const crossings = [1, 2].map((via): PeerCheck => ({ via: w.idOf(via), to: 'i-3', answer: 'silent' }));
    const shown = (s: number): w.Scene => {
      const scene = fickle(s);
      const rounds = ['probe-a', 'probe-b'].map((name): Round => ({ ...w.round(name, scene.sights), crossings }));
      return { ...scene, more: { rounds } };
    };
    expect(until(w.quorate(), [1, 60], shown)).not.toBeNull();
  });
});

describe('the failure time', () => {
  it('counts only what was observed: a bad round every nine seconds causes no eviction', () => {
    const looks = [
      [1, w.hung],
      [6, OK],
      [10, w.hung],
      [15, OK],
      [19, w.hung],
    ] as const;
    let state = w.quorate();
    for (const [s, sight] of looks) {
      const decision = step(POLICY, state, w.observationAt(atS(s), withVictim(sight)));
      expect(decision.plan.kind).toBe('watch');
      state = decision.state;
    }
  });

  it('does not count one bad round of all members as a loss of quorum', () => {
    const all = { sights: { 1: w.zombie, 2: w.zombie, 3: w.zombie } };
    const bad = step(POLICY, w.quorate(), w.observationAt(atS(1), all));
    const good = step(POLICY, bad.state, w.observationAt(atS(6), w.HEALTHY_THREE));
    expect(good.cluster.condition).toBe('Quorate');
  });

  it('is reduced by good answers: after a pause minutes ago, a member that answers four rounds of five is not evicted', () => {
    const pause = { by: 'ana', reason: 'x', untilMs: atS(600), atMs: T0 };
    const shown = (s: number): w.Scene => ({
      ...withVictim(s <= 12 || s % 5 === 0 ? w.hung : OK),
      more: { pause },
    });
    expect(until(w.quorate(), [1, 660], shown)).toBeNull();
  });

  it('keeps members that answer three rounds of four in the cluster', () => {
    const ok = w.works(...ALL);
    const scene = (bad: readonly number[]): w.Scene => ({
      sights: Object.fromEntries(ALL.map((n) => [n, bad.includes(n) ? w.hung : ok])),
    });
    const policy = { ...POLICY, mode: 'shadow' } as const;
    let state = w.play([{ fromMs: atS(-20), scene: scene([]) }], T0, { policy }).at(-1)!.state;
    const sizes: number[] = [];
    for (let s = 1; s < 120; s += 1) {
      const bad = s <= 15 ? ALL : [1, 2 + (s % 4)];
      const decision = step(policy, state, w.observationAt(atS(s), scene(bad)));
      state = decision.state;
      sizes.push(decision.cluster.core.length);
    }
    expect(Math.min(...sizes.slice(30))).toBe(3);
  });

  it('is not based on the canary alone: long work and one hiccup evict no member', () => {
    const stuck: ProbeResponses = { ...OK, canary: { answer: 'silent', partition: 7, forMs: 600 } };
    const shown = (s: number): w.Scene => withVictim(s === 1 ? w.hung : s % 5 === 0 ? OK : stuck);
    expect(until(w.quorate(), [1, 60], shown)).toBeNull();
  });

  it('does not include the previous process', () => {
    const health: ProbeResponses['health'] = {
      answer: 'ok',
      value: { nodeState: 'STARTING', clusterState: 'ACTIVE', clusterSize: 3 },
      tookMs: 2,
    };
    const shown = (s: number): w.Scene => {
      if (s < 4) return withVictim(w.zombie);
      if (s === 4) return withVictim(renamed('new', { health }));
      return withVictim(s < 7 ? renamed('new') : w.hung);
    };
    expect(until(w.quorate(), [1, 40], shown)?.s).toBe(17);
  });

  it.each([
    ['refuses', w.killed, 11],
    ['has another name', null, 11],
  ] as const)('does not include the previous process: it %s in the round that resumes', (_how, sight, actS) => {
    const health: ProbeResponses['health'] = {
      answer: 'ok',
      value: { nodeState: 'STARTING', clusterState: 'ACTIVE', clusterSize: 3 },
      tookMs: 2,
    };
    const next = sight ?? renamed('new', { health });
    const shown = (s: number): w.Scene =>
      withVictim(s < 5 ? w.zombie : s === 5 ? OK : s === 6 || sight !== null ? next : w.hung);
    expect(until(w.quorate(), [1, 40], shown)?.s).toBe(actS);
  });

  it('starts when the member failed, not when a prober lost its network path', () => {
    const shown = (s: number): w.Scene => ({
      ...withVictim(OK),
      more: {
        rounds: [
          w.round('probe-a', withVictim(s < 300 ? OK : w.zombie).sights),
          w.round('probe-b', withVictim(w.vanished).sights),
        ],
      },
      instances: [w.instance(1), w.instance(2), w.instance(3, { target: 'unhealthy' })],
    });
    const act = until(w.quorate(), [1, 400], shown);
    const kill = act?.plan.kind === 'act' ? act.plan.acts.find(({ kind }) => kind === 'kill') : null;
    expect(kill).toMatchObject({ startedBeforeMs: atS(300) - DETECTION_DELAY_MS });
  });

  it('does not include the time before the member was gone, where members report no names', () => {
    const nameless = (third: ProbeResponses): w.Scene => {
      const members = [1, 2, 3].map((n) => ({ address: w.addressOf(n), uuid: '' }));
      const bare: ProbeResponses = { ...OK, view: { answer: 'ok', value: { members }, tookMs: 3 } };
      return { sights: { 1: bare, 2: bare, 3: third === OK ? bare : third } };
    };
    const calm = w.play([{ fromMs: atS(-20), scene: nameless(OK) }], T0).at(-1)!.state;
    const shown = (s: number): w.Scene => nameless(s < 5 ? w.killed : s < 8 ? OK : w.hung);
    expect(until(calm, [1, 40], shown)?.s).toBe(18);
  });
});

describe('two probers', () => {
  const seenBy = (a: ProbeResponses, b: ProbeResponses): w.Scene => ({
    ...withVictim(OK),
    more: {
      rounds: [w.round('probe-a', withVictim(a).sights), w.round('probe-b', withVictim(b).sights)],
    },
  });
  const SHADOW = { ...POLICY, mode: 'shadow' } as const;

  it('must both report failure for a whole tolerance, also when one has reset after good rounds', () => {
    const shown = (s: number): w.Scene => (s < 12 ? withVictim(w.hung) : s < 14 ? w.HEALTHY_THREE : seenBy(w.hung, OK));
    let state = w.quorate();
    const conditions: (string | undefined)[] = [];
    for (let s = 1; s <= 25; s += 1) {
      const decision = step(SHADOW, state, w.observationAt(atS(s), shown(s)));
      state = decision.state;
      conditions.push(decision.nodes[2]?.condition);
    }
    // A prober's failure timer resets 5 s after the last failure that this prober saw.
    expect(conditions.slice(12, 17)).toEqual(['Healthy', 'Zombie', 'Zombie', 'Zombie', 'Unreachable']);
    expect(conditions.at(-1)).toBe('Unreachable');
  });

  it('count separately: neither inherits the failures that the other saw', () => {
    const shown = (s: number): w.Scene => {
      const a = s === 10 ? OK : w.hung;
      return seenBy(a, s === 8 || s === 9 || s >= 15 ? w.hung : OK);
    };
    expect(until(w.quorate(), [1, 40], shown)?.s).toBe(25);
  });

  it('are not trusted when one of them has since lost its network path', () => {
    const shown = (s: number): w.Scene => seenBy(s === 6 ? OK : w.hung, s < 6 ? w.hung : s < 11 ? OK : w.vanished);
    expect(until(w.quorate(), [1, 60], shown)).toBeNull();
  });

  it('do not blame a member that they fail to reach by turns', () => {
    const byTurns = (s: number): w.Scene =>
      s % 3 === 0 ? seenBy(w.hung, OK) : s % 3 === 1 ? seenBy(OK, w.hung) : w.HEALTHY_THREE;
    expect(until(w.quorate(), [1, 300], byTurns)).toBeNull();
  });
});

describe('ticks', () => {
  it('do not follow each other without a pause when the decisive round finds the member healthy', () => {
    let state = w.quorate();
    let nowMs = atS(1);
    let ticks = 0;
    while (nowMs < atS(16)) {
      const isSick = nowMs < atS(10.4);
      const tookMs = isSick ? 500 : 5;
      const decision = step(POLICY, state, {
        ...w.observationAt(nowMs + tookMs, isSick ? withVictim(w.hung) : w.HEALTHY_THREE),
        dueAtMs: nowMs,
        startedAtMs: nowMs,
      });
      state = decision.state;
      ticks += 1;
      nowMs = Math.max(decision.plan.nextCheckAtMs, nowMs + tookMs);
    }
    expect(ticks).toBeLessThan(30);
  });
});

describe('the process that a host may kill', () => {
  const latestStartIn = (shown: (s: number) => w.Scene): number | undefined => {
    const { plan } = until(w.quorate(), [1, 60], shown)!;
    return (plan.kind === 'act' ? plan.acts : []).find((act) => act.kind === 'kill')?.startedBeforeMs;
  };

  it('is not one that systemd started after a crash between two probes', () => {
    // The new process already accepts connections at the next probe, so the member looks hung and dropped.
    const lastGoodProbeMs = atS(0);
    expect(latestStartIn(() => withVictim(w.hung, [1, 2]))).toBeLessThan(lastGoodProbeMs);
  });

  it('is a young one that the probers have seen working', () => {
    const young = renamed('new');
    const shown = (s: number): w.Scene => ({ sights: { 1: young, 2: young, 3: s < 3 ? young : w.hung } });
    expect(latestStartIn(shown)).toBe(atS(1));
  });
});
