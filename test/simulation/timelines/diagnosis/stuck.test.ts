/** Tests members whose partition threads are stuck although they answer all other probes. */
import { describe, expect, it } from 'vitest';
import { finalCheckQuestions, questionsFor } from '../../../../src/core/diagnosis/extra-probes.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { Canary, ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const { T0, POLICY } = w;
const works = w.works(1, 2, 3);
const silentFor = (forMs: number): Canary => ({ answer: 'silent', partition: 17, forMs });
const stuck: ProbeResponses = { ...works, canary: silentFor(500) };
const OK: Canary = { answer: 'ok', partition: 17, tookMs: 3 };
const conditionOf = (steps: ReturnType<typeof w.play>) =>
  steps.at(-1)?.nodes.find(({ instanceId }) => instanceId === 'i-3');
const from = (scenes: readonly [number, w.Scene][], untilS: number) =>
  w.play(
    scenes.map(([s, scene]) => ({ fromMs: T0 + s * 1_000, scene })),
    T0 + untilS * 1_000,
    { state: w.quorate() },
  );

describe('a member that is stuck', () => {
  it('is diagnosed after the tolerance for wrong responses, and is evicted', () => {
    const act = w.firstActionStep(w.withVictim(stuck));
    expect(act?.nowMs).toBe(T0 + 1_000 + POLICY.faultToleranceMs);
    expect(act?.plan).toMatchObject({ acts: [{ kind: 'deregister' }, { kind: 'kill' }] });
    expect(act?.nodes[2]).toMatchObject({
      condition: 'Stuck',
      because: 'responds, but partition 17 is stalled, and it is still a cluster member',
    });
  });

  it('is not a completely silent member: a long pause keeps its own tolerance', () => {
    const pause = from(
      [
        [1, w.withVictim(stuck)],
        [2, w.withVictim(w.hung)],
        [8, w.HEALTHY_THREE],
      ],
      30,
    );
    expect(pause.every(({ plan }) => plan.kind === 'watch')).toBe(true);
  });

  it("gets its whole tolerance when no prober reached it before: that may have been the probers' network", () => {
    const steps = from(
      [
        [1, w.withVictim(w.vanished)],
        [9, w.withVictim(stuck)],
      ],
      20,
    );
    const act = steps.find(({ plan }) => plan.kind === 'act');
    expect(act?.nowMs).toBe(T0 + 9_000 + POLICY.faultToleranceMs);
  });

  it('is not a member that answers one of two probers', () => {
    const rounds = [
      w.round('probe-a', { 1: works, 2: works, 3: stuck }),
      w.round('probe-b', { 1: works, 2: works, 3: { ...works, canary: OK } }),
    ];
    const steps = from([[1, { ...w.HEALTHY_THREE, more: { rounds } }]], 30);
    expect(steps.every(({ plan }) => plan.kind !== 'act')).toBe(true);
    expect(conditionOf(steps)?.condition).toBe('Unreachable');
  });

  it('is healthy again when its canary is answered late', () => {
    const steps = from(
      [
        [1, w.withVictim(stuck)],
        [4, w.withVictim({ ...works, canary: OK })],
      ],
      20,
    );
    expect(steps.every(({ plan }) => plan.kind === 'watch')).toBe(true);
    expect(conditionOf(steps)).toMatchObject({ condition: 'Healthy', suspicion: null });
  });

  it.each(['off', 'notConnected', 'noPartition', 'resting'] as const)(
    'is not a member without a canary result (%s)',
    (why) => {
      const steps = from([[1, w.withVictim({ ...works, canary: { answer: 'none', why } })]], 30);
      expect(conditionOf(steps)?.condition).toBe('Healthy');
    },
  );

  it('is a Zombie, not stuck, when it is out of memory', () => {
    const canary: Canary = { answer: 'outOfMemory', partition: 17, detail: 'Metaspace' };
    const act = w.firstActionStep(w.withVictim({ ...works, canary }));
    expect(act?.nowMs).toBe(T0 + 1_000 + POLICY.faultToleranceMs);
    expect(act?.nodes[2]).toMatchObject({ condition: 'Zombie' });
  });

  it('is asked for the same partition again, and once more before an action', () => {
    const { state } = from([[1, w.withVictim(stuck)]], 3).at(-1)!;
    const inventory = w.observationAt(T0 + 3_000, w.HEALTHY_THREE).inventory;
    expect(questionsFor(activeGroupState(state), inventory, T0 + 4_000)).toMatchObject({
      confirm: { 'i-3': 17 },
      isLast: false,
      turn: T0 / 1_000 + 4,
    });
    const target = { instanceId: 'i-3', address: '10.0.0.3' };
    expect(finalCheckQuestions(activeGroupState(state), inventory, [target], T0 + 4_000)).toMatchObject({
      confirm: { 'i-3': 17 },
      isLast: true,
    });
  });
});
