/**
 * Tests how a host's report about a failing member is used. Only an out-of-memory report shortens the tolerance,
 * because such a JVM does not recover.
 */
import { describe, expect, it } from 'vitest';
import type { CommandStatus } from '../../../../src/core/model/observed/commands.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import { withQueryCommandIds } from '../../../../src/core/remediation/host-queries.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;
/** The time until a host query is answered: SSM needs 3 s to dispatch and report, and the script measures for 1 s. */
const ANSWER_S = 4;

/**
 * Member 3 fails from the first second on. With `silentS`, only its application fails until then.
 * @returns when its host was queried, and when the member was killed
 */
const play = (
  said: CommandStatus,
  { sight = w.hung, policy = POLICY, silentS = 0, healsAtS = 99, answerS = ANSWER_S } = {},
) => {
  let state = w.quorate();
  const askedS: number[] = [];
  for (let s = 1; s <= 20; s += 1) {
    const answered = askedS.filter((at) => s - at >= answerS).at(-1);
    const commands = answered === undefined ? [] : [w.result(3, `command-${answered}`, said)];
    const seen = s >= healsAtS ? w.works(1, 2, 3) : s < silentS ? unserved(s) : sight;
    const scene = { ...w.withVictim(seen), more: { commands } };
    const decision = step(policy, state, w.observationAt(T0 + s * 1_000, scene));
    if (w.actionKindsOf(decision.plan).includes('kill')) return { askedS, killedS: s };
    const names = decision.questions.map(({ target }) => [target.instanceId, `command-${s}`]);
    if (names.length > 0) askedS.push(s);
    state = withQueryCommandIds(decision.state, Object.fromEntries(names));
  }
  return { askedS, killedS: null };
};

/** The member serves requests at first. */
const unserved = (s: number): ProbeResponses => ({
  ...w.works(1, 2, 3),
  ...(s > 1 && { application: w.zombie.application }),
});

const EXHAUSTED = { status: 'succeeded', detail: 'exhausted' } as const;
const RUNNING = { status: 'succeeded', detail: 'running' } as const;

describe('a member that does not answer', () => {
  it('is evicted as soon as its host reports that its JVM is out of memory', () => {
    expect(play(EXHAUSTED)).toEqual({ askedS: [1], killedS: 5 });
  });

  it('has its host queried earlier, when its application fails, and is evicted once it is silent', () => {
    expect(play(EXHAUSTED, { silentS: 5 })).toEqual({ askedS: [2], killedS: 6 });
    expect(play(EXHAUSTED, { silentS: 99 })).toEqual({ askedS: [2], killedS: null });
    expect(play(RUNNING, { silentS: 9 })).toEqual({ askedS: [2, 9, 13, 17], killedS: 19 });
  });

  it.each([
    ['that it runs', RUNNING],
    ['nothing yet', { status: 'pending' }],
    ['nothing that can be read', { status: 'failed', detail: 'exhausted' }],
    ['what an older document says', { status: 'succeeded', detail: '' }],
  ] as const)('gets its whole tolerance when its host reports %s', (_, said) => {
    expect(play(said).killedS).toBe(1 + POLICY.silenceToleranceMs / 1_000);
  });

  it('is queried again, because its memory may fill', () => {
    expect(play(RUNNING).askedS).toEqual([1, 5, 9]);
  });

  it('is left alone when it works again', () => {
    expect(play(EXHAUSTED, { healsAtS: 5 })).toEqual({ askedS: [1], killedS: null });
  });

  it('has its whole tolerance when its process is gone: the next one may be about to start', () => {
    const sight = { ...w.killed, view: w.hung.view };
    const told = { answerS: 1 };
    expect(play(EXHAUSTED, told).killedS).toBe(2);
    const { killedS } = play(RUNNING, { ...told, sight });
    expect(play(EXHAUSTED, { ...told, sight }).killedS).toBe(killedS);
  });

  it('is not queried in a fleet that has not opted in', () => {
    const scene = { ...w.withVictim(w.hung), inventory: { groupTagged: false } };
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 9_000, { state: w.quorate() });
    expect(steps.flatMap(({ questions }) => questions)).toEqual([]);
  });

  it('is not queried in shadow mode', () => {
    expect(play(EXHAUSTED, { policy: { ...POLICY, mode: 'shadow' } })).toEqual({
      askedS: [],
      killedS: null,
    });
  });
});

describe('a healthy member without memory metrics', () => {
  const MINUTE_S = 60;
  /** Probes every 5 s, while the host reports `words`. @returns when the host was queried, and the last state */
  const watch = (
    words: (s: number) => string,
    minutes: number,
    { policy = POLICY, sights = w.HEALTHY_THREE.sights } = {},
  ) => {
    let state = w.quorate();
    const askedS: number[] = [];
    for (let s = 5; s <= minutes * MINUTE_S; s += 5) {
      const commands = [1, 2, 3].map((n) =>
        w.result(n, `command-${n}-${s - 5}`, { status: 'succeeded', detail: words(s) }),
      );
      const decision = step(policy, state, w.observationAt(T0 + s * 1_000, { sights, more: { commands } }));
      if (decision.plan.kind === 'act') return { askedS, state: decision.state, plan: decision.plan };
      const names = decision.questions.map(({ target }) => {
        const n = target.instanceId.slice(2);
        return [target.instanceId, `command-${n}-${s}`];
      });
      if (decision.questions.some(({ target }) => target.instanceId === 'i-3')) askedS.push(s);
      state = withQueryCommandIds(decision.state, Object.fromEntries(names));
    }
    return { askedS, state, plan: null };
  };

  it('has its host queried every five minutes', () => {
    const { askedS, state } = watch(() => 'running classes=5000', 16);
    expect(askedS).toEqual([280, 580, 880]);
    expect(activeGroupState(state).nodes['i-3']?.filling?.classes.map(({ full }) => full)).toEqual([
      5_000, 5_000, 5_000,
    ]);
    expect(state.asked).toBeUndefined();
  });

  it('is replaced gracefully before it runs out of memory', () => {
    const { plan } = watch((s) => `running classes=${3_000 + Math.round(s / 2)}`, 166);
    expect(plan?.reason).toMatch(/gracefully \(runs out of Metaspace in /);
  });

  it('is never killed on that report alone', () => {
    expect(watch(() => 'exhausted', 30).plan).toBeNull();
  });

  it('is not queried in shadow mode, or when metrics report its heap', () => {
    const policy = { ...POLICY, mode: 'shadow' } as const;
    expect(watch(() => 'running', 16, { policy }).askedS).toEqual([]);
    const pool = { usedBytes: 5, maxBytes: null };
    const askedWith = (heapAfterGc: { usedBytes: number; maxBytes: number } | null) => {
      const value = { metaspace: pool, heapAfterGc };
      const told = { ...w.works(1, 2, 3), memory: { answer: 'ok', value, tookMs: 1 } } as const;
      return watch(() => 'running', 16, { sights: { 1: told, 2: told, 3: told } }).askedS;
    };
    expect(askedWith({ usedBytes: 5, maxBytes: 10 })).toEqual([]);
    expect(askedWith(null)).toHaveLength(3);
  });
});
