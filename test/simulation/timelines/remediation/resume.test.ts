/** How a later tick handles an interrupted eviction, seconds or days afterwards. */

import { describe, expect, it } from 'vitest';
import { DETECTION_DELAY_MS } from '../../../../src/core/diagnosis/host-reports.ts';
import type { PlanOutcome } from '../../../../src/core/model/actions.ts';
import { inFlightOf } from '../../../../src/core/model/evictions.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import { withQueryCommandIds } from '../../../../src/core/remediation/host-queries.ts';
import * as w from '../../../support/core/observations.ts';
import { settle } from '../../../support/core/settle.ts';

const { T0, POLICY, actionKindsOf: acts, firstActionStep, stepAt: next, withVictim } = w;

/** An eviction that was decided at T0 + 11 s. Whether any action was performed is unknown. */
const committed = (): State => firstActionStep(withVictim(w.hung))!.state;
/** The same eviction after its final check, its deregistration and its kill. */
const confirmed = (): State => settle(firstActionStep(withVictim(w.hung))!);
/** Ticks once a second until a tick acts or the time is over. */
const until = (state: State, [fromS, toS]: readonly [number, number], scene: w.Scene) =>
  w.play([{ fromMs: T0 + fromS * 1_000, scene }], T0 + toS * 1_000, { state }).find(({ plan }) => plan.kind === 'act');
const DAY_S = 86_400;
const without3 = (scene: w.Scene): w.Scene => ({
  ...scene,
  instances: [w.instance(1), w.instance(2)],
  inventory: { desired: 3 },
});

describe('an eviction that was committed and perhaps not begun', () => {
  it('needs the whole tolerance again after a gap without observation', () => {
    const act = until(committed(), [DAY_S, DAY_S + 60], withVictim(w.hung));
    expect(act?.nowMs).toBe(T0 + (DAY_S + 10) * 1_000);
    expect(act?.plan).toMatchObject({
      lastLook: true,
      acts: [{ kind: 'deregister' }, { fence: 1, startedBeforeMs: T0 + DAY_S * 1_000 - DETECTION_DELAY_MS }],
    });
  });

  it('checks every safety rule again', () => {
    const scene: w.Scene = { sights: { 1: w.works(1, 2, 3), 2: w.hung, 3: w.hung } };
    const { plan, state } = next(committed(), T0 + 13_000, scene);
    expect(plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I2' }, { rail: 'I3' }, { rail: 'I13' }] });
    expect(inFlightOf(state)).not.toBeNull();
  });

  it('is not undone while all probers are blind', () => {
    const rounds = [{ observer: 'probe-a', failed: 'timed out' }];
    const { plan, state } = next(committed(), T0 + 13_000, {
      ...withVictim(w.hung),
      more: { rounds },
    });
    expect(plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I2' }] });
    expect(inFlightOf(state)).not.toBeNull();
  });

  it('is undone when the witnesses no longer agree', () => {
    const rounds = [w.round('probe-a', w.HEALTHY_THREE.sights), w.round('probe-b', withVictim(w.hung).sights)];
    const lossy = { ...withVictim(w.hung), more: { rounds } };
    const steps = w.play([{ fromMs: T0 + 12_000, scene: lossy }], T0 + 30_000, {
      state: committed(),
    });
    // Plans that need a final check are skipped: for a few seconds Quorate continues the eviction, because the member
    // may only be responding intermittently.
    const undone = steps.find(({ plan }) => plan.kind === 'act' && !plan.lastLook);
    expect(undone?.nowMs).toBe(T0 + 17_000);
    expect(acts(undone!.plan)).toEqual(['register']);
  });

  it('ends without an action when others are removing its instance', () => {
    const leaving = {
      ...withVictim(w.hung),
      instances: [1, 2].map((n) => w.instance(n)).concat(w.instance(3, { lifecycle: 'Detaching' })),
    };
    const { plan, state } = next(committed(), T0 + 13_000, leaving);
    expect(plan.kind).toBe('watch');
    expect(inFlightOf(state)).toBeNull();
  });
});

describe('an eviction that was perhaps begun, of a member whose process is gone by now', () => {
  const gone = withVictim(w.killed, [1, 2]);
  const actsWhenHostSays = (detail: string): readonly string[] => {
    const asking = w.play([{ fromMs: T0 + 60_000, scene: gone }], T0 + 70_000, { state: committed() });
    const { state, nowMs } = asking.find(({ questions }) => questions.length > 0)!;
    const scene = { ...gone, more: { commands: [w.result(3, 'ask', { status: 'succeeded', detail })] } };
    return w
      .play([{ fromMs: nowMs + 1_000, scene }], T0 + 75_000, { state: withQueryCommandIds(state, { 'i-3': 'ask' }) })
      .flatMap(({ plan }) => acts(plan));
  };

  it.each(['starting', 'inactive', 'inactive unsure'])('only deregisters it while the host reports %s', (word) => {
    expect(new Set(actsWhenHostSays(word))).toEqual(new Set(['deregister']));
  });

  it.each(['inactive own', 'failed'])('continues when the host reports %s', (word) => {
    expect(actsWhenHostSays(word)).toContain('kill');
  });
});

describe('an eviction whose host finds another process', () => {
  const detail = 'refused: pid 7 started 4500 ms after the member misbehaved';
  const commands = [w.result(3, 'kill', { status: 'failed', detail, exitCode: 14 })];
  const told = (scene: w.Scene) => ({ ...scene, more: { commands } });
  const heard = () => next(confirmed(), T0 + 13_000, told(withVictim(w.hung))).state;

  it('registers the restarted, healthy member again', () => {
    const act = until(heard(), [14, 60], w.HEALTHY_THREE);
    expect(acts(act!.plan)).toEqual(['register']);
    expect(act?.nowMs).toBe(T0 + 14_000);
  });

  it('gives the new process its own tolerance', () => {
    const act = until(heard(), [14, 60], withVictim(w.hung));
    expect(act?.plan).toMatchObject({ lastLook: true, acts: [{ kind: 'deregister' }, {}] });
    expect(act?.plan).toMatchObject({ acts: [{}, { startedBeforeMs: T0 + 13_000 }] });
  });
});

describe('an eviction that was interrupted after the final check', () => {
  const later = T0 + 60_000;
  const unpaused = (scene: w.Scene) =>
    next(w.withActiveGroup(confirmed(), { lastTickMs: later - 1_000 }), later, scene);
  const stoodDown: PlanOutcome = { kind: 'stoodDown', reason: 'works', untouched: false };

  it('repeats the final check before it continues', () => {
    expect(unpaused(withVictim(w.hung)).plan).toMatchObject({
      kind: 'act',
      lastLook: true,
      acts: [{ kind: 'fence' }],
    });
  });

  it('registers the member again only if it has recovered', () => {
    const settled = recordOutcome(POLICY, unpaused(withVictim(w.hung)).state, stoodDown, later);
    expect(inFlightOf(settled)).toMatchObject({ confirmedAtMs: null, rungs: [] });
    expect(settled.fences).toEqual([]);
    expect(settled.kills).toHaveLength(1);
    const { plan } = next(settled, later + 1_000, w.HEALTHY_THREE);
    expect(acts(plan)).toEqual(['register']);
    const failing = until(settled, [61, 120], withVictim(w.hung));
    // A single good response does not count as a recovery, so the eviction continues at the next tick.
    expect(failing?.nowMs).toBe(later + 1_000);
    expect(failing?.plan).toMatchObject({ lastLook: true });
    expect(acts(failing!.plan)).toEqual(['deregister', 'kill']);
  });

  it('repeats the final check while its result is unclear', () => {
    const { state } = unpaused(withVictim(w.hung));
    const prevented: PlanOutcome = {
      kind: 'prevented',
      rail: 'I2',
      reason: 'unclear',
      untouched: false,
    };
    const { plan } = next(recordOutcome(POLICY, state, prevented, later), later + 1_000, withVictim(w.hung));
    expect(plan).toMatchObject({ lastLook: true, acts: [{ kind: 'fence' }] });
  });

  it('does not probe an instance that AWS is already terminating', () => {
    const { plan } = unpaused({
      ...withVictim(w.hung),
      instances: [1, 2].map((n) => w.instance(n)).concat(w.instance(3, { lifecycle: 'Terminating:Wait' })),
    });
    expect(plan).toMatchObject({ lastLook: false, acts: [{ kind: 'fence' }] });
  });

  it('skips the final check once peers were asked to fence the victim: the eviction must continue', () => {
    const fenced = settle(unpaused(withVictim(w.hung)));
    const back = next(w.withActiveGroup(fenced, { lastTickMs: later + 59_000 }), later + 60_000, {
      ...w.HEALTHY_THREE,
      sights: { 1: w.works(1, 2), 2: w.works(1, 2), 3: w.works(3) },
    });
    expect(back.plan).toMatchObject({ lastLook: false });
  });

  it('preserves quorum when the victim has recovered and another member is gone', () => {
    const scene: w.Scene = { sights: { 1: w.works(1, 2, 3), 2: w.hung, 3: w.works(1, 2, 3) } };
    const { plan } = next(confirmed(), T0 + 18_000, scene);
    expect(plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I13' }] });
  });
});

describe('an instance that the inventory leaves out', () => {
  it('keeps its slot and its healthy streak for one reading', () => {
    const missed = next(w.quorate(), T0 + 1_000, without3(w.HEALTHY_THREE));
    expect(missed.cluster.condition).toBe('Degraded');
    const back = next(missed.state, T0 + 4_000, w.HEALTHY_THREE);
    expect(back.cluster.condition).toBe('Quorate');
    expect(activeGroupState(back.state).seats).toEqual(activeGroupState(w.quorate()).seats);
    expect(activeGroupState(back.state).nodes['i-3']).toMatchObject({
      hasWorked: true,
      missingSinceMs: null,
    });
  });

  it('ends no eviction before readings 5 s apart agree', () => {
    const gone = without3(withVictim(w.killed, [1, 2]));
    const steps = w.play([{ fromMs: T0 + 13_000, scene: gone }], T0 + 20_000, {
      state: confirmed(),
    });
    const ended = steps.find(({ state }) => state.evictions.length === 0);
    expect(ended?.nowMs).toBe(T0 + 18_000);
    expect(w.activeGroupAfter(ended)?.seats.map(({ instanceId }) => instanceId)).toContain(null);
    expect(steps.every(({ plan }) => plan.kind === 'watch')).toBe(true);
  });
});

describe('an eviction step that AWS refuses', () => {
  const commands = [w.result(3, 'kill', { status: 'succeeded', detail: 'killed' })];
  const gone = { ...withVictim(w.killed, [1, 2]), more: { commands } };
  const refused = (): State => {
    const proven = until(confirmed(), [13, 16], gone)!;
    expect(acts(proven.plan)).toEqual(['replace']);
    const no = { outcome: 'failed', detail: 'protected' } as const;
    const forced = next(settle(proven, { replace: no }), proven.nowMs + 1_000, gone);
    expect(acts(forced.plan)).toEqual(['terminate']);
    return settle(forced, { terminate: no });
  };

  it('is planned again, so that the back-off paces and reports it', () => {
    expect(acts(until(refused(), [16, 18], gone)!.plan)).toEqual(['terminate']);
  });
});
