/** Properties of `step` and `recordOutcome` alone, which hold for every decision and any observation. */

import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../src/core/model/actions.ts';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import { unfinishedRestarts } from '../../../src/core/model/restarts.ts';
import { activeGroupState, INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import { recordOutcome } from '../../../src/core/record-outcome.ts';
import type { StepResult } from '../../../src/core/step.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';
import { settle } from '../../support/core/settle.ts';
import type { Observation, Round } from '../../support/members/evaluated.ts';
import { step } from '../../support/members/evaluated.ts';

const { EVICTIONS_ONLY: POLICY, T0 } = w;
const NUMBERS = [1, 2, 3, 4, 5];
const NUM_RUNS = 40;

/** Mostly generates the usual value, so that stories make progress. */
const mostly = <T>(usual: T, rare: fc.Arbitrary<T>, weight = 12): fc.Arbitrary<T> =>
  fc.oneof({ weight, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary: rare });

const works = w.works(...NUMBERS);
const views = fc.subarray(NUMBERS, { minLength: 1 }).map((lists) => w.works(...lists));
const sight = fc.oneof(fc.constantFrom<ProbeResponses>(w.hung, w.zombie, w.killed, w.vanished, works), views);
const instance = (n: number): fc.Arbitrary<Instance> =>
  fc
    .record({
      target: mostly<Instance['target']>('healthy', fc.constantFrom('unhealthy', 'draining')),
      lifecycle: mostly('InService', fc.constantFrom('Terminating:Wait', 'Pending')),
      ec2State: mostly('running', fc.constantFrom('shutting-down', 'terminated', 'stopped')),
      tagged: mostly(true, fc.constant(false)),
    })
    .map((more) => w.instance(n, more));

/**
 * Generates one tick's random input: each prober's responses, the inventory, and whether the controller is late or
 * paused.
 */
const moment = fc.record({
  afterMs: fc.constantFrom(1_000, 1_000, 2_500, 5_000, 12_000),
  a: fc.record(Object.fromEntries(NUMBERS.map((n) => [n, mostly<ProbeResponses>(works, sight)]))),
  b: fc.record(Object.fromEntries(NUMBERS.map((n) => [n, mostly<ProbeResponses>(works, sight)]))),
  instances: fc.tuple(...NUMBERS.map(instance)),
  leftOut: mostly<readonly number[]>([], fc.subarray(NUMBERS)),
  blind: mostly<'a' | 'b' | 'both' | null>(null, fc.constantFrom('a', 'b', 'both')),
  readable: mostly(true, fc.constant(false)),
  lateMs: mostly(0, fc.constant(3_000)),
  paused: mostly(false, fc.constant(true)),
});
type Moment = typeof moment extends fc.Arbitrary<infer M> ? M : never;

/**
 * Generates a member that shows one symptom for most of a story. Random symptoms alone would never outlast a fault
 * tolerance.
 */
const illness = fc.record({
  node: fc.constantFrom(...NUMBERS),
  sight: fc.constantFrom<ProbeResponses>(w.hung, w.zombie, w.killed, w.vanished),
  from: fc.nat(10),
  to: fc.integer({ min: 15, max: 45 }),
});
type Illness = typeof illness extends fc.Arbitrary<infer I> ? I : never;

const outcome = fc.oneof(
  { weight: 4, arbitrary: fc.constant('done' as const) },
  {
    weight: 2,
    arbitrary: fc.constantFrom('failed' as const, 'deferred' as const, 'unknown' as const),
  },
  {
    weight: 2,
    arbitrary: fc.constantFrom('works' as const, 'prevented' as const, 'died' as const),
  },
);

const story = fc.record({
  moments: fc.array(moment, { minLength: 30, maxLength: 45 }),
  illnesses: fc.array(illness, { minLength: 1, maxLength: 3 }),
  outcomes: fc.array(outcome, { minLength: 8, maxLength: 8 }),
});
type Story = typeof story extends fc.Arbitrary<infer S> ? S : never;

const observationOf = (
  nowMs: number,
  index: number,
  { moment: m, illnesses }: { moment: Moment; illnesses: readonly Illness[] },
): Observation => {
  const ill = Object.fromEntries(
    illnesses.filter(({ from, to }) => from <= index && index < to).map(({ node, sight: has }) => [node, has]),
  );
  const round = (name: 'a' | 'b'): Round =>
    m.blind === 'both' || m.blind === name
      ? { observer: name, failed: 'timed out' }
      : w.round(name, { ...m[name], ...ill });
  const present = m.instances.filter((_, at) => !m.leftOut.includes(at + 1));
  return w.observationAt(nowMs, {
    sights: {},
    instances: present,
    inventory: { desired: 5 },
    more: {
      dueAtMs: nowMs - m.lateMs,
      rounds: [round('a'), round('b')],
      pause: m.paused ? { by: 'ops', reason: 'test', atMs: nowMs, untilMs: null } : null,
      ...(m.readable ? {} : { inventory: { ok: false, error: 'Throttling' } }),
    },
  });
};

/** The state after the plan's actions, if it has any, have had the generated outcome. */
const stateAfter = (decision: w.Decision, was: Story['outcomes'][number], untouched: boolean): State => {
  const { plan, state, nowMs } = decision;
  if (was === 'died' || plan.kind !== 'act') return state;
  if (was === 'works' && plan.lastLook) {
    return recordOutcome(POLICY, state, { kind: 'stoodDown', reason: 'works', untouched }, nowMs);
  }
  if (was === 'works' || was === 'prevented') {
    return recordOutcome(POLICY, state, { kind: 'prevented', rail: 'I2', reason: 'unclear', untouched }, nowMs);
  }
  const result = { outcome: was, detail: was, commandId: null };
  return settle(decision, Object.fromEntries(plan.acts.map(({ kind }) => [kind, result])));
};

interface Moved {
  readonly before: State;
  readonly observation: Observation;
  readonly decision: StepResult;
}

const HEALTHY: w.Scene = {
  sights: Object.fromEntries(NUMBERS.map((n) => [n, works])),
  inventory: { desired: 5 },
};

/** Plays a story after 20 s of a healthy fleet, and returns every step. */
const stepsOfStory = ({ moments, illnesses, outcomes }: Story): readonly Moved[] => {
  const quiet = w.play([{ fromMs: T0 - 20_000, scene: HEALTHY }], T0);
  let state = quiet.at(-1)?.state ?? INITIAL_STATE;
  let nowMs = T0;
  let acts = 0;
  return moments.map((each, index) => {
    nowMs += each.afterMs;
    const before = state;
    const observation = observationOf(nowMs, index, { moment: each, illnesses });
    const decision = step(POLICY, before, observation);
    state = stateAfter(
      { ...decision, nowMs },
      outcomes[acts % outcomes.length] ?? 'done',
      isNew(before, decision.state),
    );
    if (decision.plan.kind === 'act') acts += 1;
    return { before, observation, decision };
  });
};

const isNew = (before: State, after: State): boolean =>
  inFlightOf(before) === null || inFlightOf(before)?.fence !== inFlightOf(after)?.fence;

const HARMLESS: readonly string[] = ['register', 'lift', 'ask'];

const isDisruptive = (plan: Plan): boolean =>
  plan.kind === 'act' && plan.acts.some(({ kind }) => !HARMLESS.includes(kind));

/** Whether the plan does nothing, or only lifts fences. */
const restores = (plan: Plan): boolean => plan.kind !== 'act' || plan.acts.every(({ kind }) => kind === 'lift');

/** Every property is checked on the same stories, which are played once. */
const PLAYED = fc.sample(story, NUM_RUNS).map(stepsOfStory);

const everyStep = (check: (moved: Moved) => void): void => {
  try {
    for (const steps of PLAYED) steps.forEach(check);
  } catch (error) {
    // Rerun the property under fast-check, which shrinks the failure to a minimal story. If that run generates other
    // stories and passes, the original error is thrown.
    fc.assert(
      fc.property(story, (each) => stepsOfStory(each).forEach(check)),
      { numRuns: NUM_RUNS },
    );
    throw error;
  }
};

describe('every decision', () => {
  it('is exercised here with evictions, blocks and rollbacks, or the other properties mean nothing', () => {
    const kinds = new Set<string>();
    everyStep(({ decision: { plan } }) => {
      if (plan.kind === 'act') for (const { kind } of plan.acts) kinds.add(kind);
      else if (plan.kind === 'hold') for (const { rail } of plan.holds) kinds.add(rail);
    });
    expect([...kinds].sort()).toEqual(
      expect.arrayContaining(['I2', 'I3', 'I5', 'deregister', 'fence', 'kill', 'lift', 'register', 'replace']),
    );
  });

  it('is the same for the same input, also after a round trip through JSON (I7)', () => {
    everyStep(({ before, observation, decision }) => {
      const copy = JSON.parse(JSON.stringify({ before, observation })) as Moved;
      expectSame(step(POLICY, copy.before, copy.observation), decision);
      expectSame(JSON.parse(JSON.stringify(decision.state)), decision.state);
    });
  });

  it('acts on nothing when blind, late, paused, in shadow or without an inventory (I2, I5)', () => {
    everyStep(({ before, observation }) => {
      const { nowMs, rounds } = observation;
      const pause = { by: 'ops', reason: 'test', atMs: nowMs, untilMs: null };
      const worse: readonly Partial<Observation>[] = [
        { rounds: rounds.map(({ observer }) => ({ observer, failed: 'timed out' })) },
        { dueAtMs: nowMs - 2_001 },
        { pause },
        { inventory: { ok: false, error: 'Throttling' } },
      ];
      for (const change of worse) {
        expect(restores(step(POLICY, before, { ...observation, ...change }).plan)).toBe(true);
      }
      const shadow = { ...POLICY, mode: 'shadow' } as const;
      expect(restores(step(shadow, before, observation).plan)).toBe(true);
    });
  });

  it('is no more disruptive when less is known', () => {
    everyStep(({ before, observation, decision }) => {
      if (isDisruptive(decision.plan)) return;
      for (const n of NUMBERS) {
        const rounds = observation.rounds.map((round) => without(round, w.idOf(n)));
        expect(isDisruptive(step(POLICY, before, { ...observation, rounds }).plan)).toBe(false);
      }
    });
  });

  it('acts on recorded victims, and begins one eviction at a time, under an increasing fencing token (I1, I6)', () => {
    everyStep(({ before, decision: { plan, state } }) => {
      expect(state.fence - before.fence).toBeGreaterThanOrEqual(0);
      expect(state.fence - before.fence).toBeLessThanOrEqual(1);
      if (plan.kind !== 'act' || !isDisruptive(plan)) return;
      const acts = plan.acts.filter(({ kind }) => kind !== 'lift' && kind !== 'ask');
      const drained = state.aside.map(({ instanceId }) => instanceId);
      const targets = acts
        .filter((act) => act.kind !== 'deregister' || !drained.includes(act.target.instanceId))
        .map(w.instanceOf);
      const victims = [...state.evictions, ...unfinishedRestarts(state)];
      expect(victims.map(({ instanceId }) => instanceId)).toEqual(expect.arrayContaining(targets));
      const begun = victims.filter(({ fence }) => fence > before.fence);
      expect(begun.length).toBeLessThanOrEqual(1);
    });
  });

  it('begins only on instances of the fleet, and preserves quorum (I3, I11)', () => {
    everyStep(({ before, observation, decision: { plan, state, cluster } }) => {
      if (plan.kind !== 'act' || !isDisruptive(plan)) return;
      if (state.fence === before.fence || !observation.inventory.ok) return;
      // The same plan may lift an earlier fence and query a host.
      const acts = plan.acts.filter(({ kind }) => kind !== 'lift' && kind !== 'ask');
      const [id] = acts.map(w.instanceOf);
      const { departed, instances } = observation.inventory.value;
      const target = instances.find((each) => each.instanceId === id);
      const isGone = target === undefined || target.ec2State === 'terminated' || departed.includes(target.instanceId);
      // A ghost (a listed member whose instance is gone) cannot be terminated, so the only permitted action is to fence
      // its address.
      const mayAct = isGone
        ? acts.every(({ kind }) => kind === 'fence')
        : target?.tagged && !target.lifecycle.startsWith('Term');
      expect(mayAct).toBe(true);
      const left = activeGroupState(state).seats.filter(
        ({ instanceId }) => instanceId !== null && instanceId !== id && cluster.core.includes(instanceId),
      );
      expect(left.length * 2).toBeGreaterThan(activeGroupState(state).seats.length);
    });
  });
});

/** Like `toEqual`, which is too slow for thousands of steps and is called only to describe a difference. */
const expectSame = (one: unknown, other: unknown): void => {
  if (!isDeepStrictEqual(one, other)) expect(one).toEqual(other);
};

const without = (round: Round, instanceId: string): Round =>
  'sights' in round
    ? {
        ...round,
        sights: Object.fromEntries(Object.entries(round.sights).filter(([id]) => id !== instanceId)),
      }
    : round;
