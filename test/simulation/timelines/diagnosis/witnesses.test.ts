import { describe, expect, it } from 'vitest';
import { questionsFor } from '../../../../src/core/diagnosis/extra-probes.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import type { StepResult } from '../../../../src/core/step.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import type { Round } from '../../../support/members/evaluated.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY, withVictim } = w;

/** Each prober's responses from member 3. `null` is a failed round. */
interface Shown {
  readonly a: ProbeResponses | null;
  readonly b: ProbeResponses | null;
  readonly targets?: Readonly<Record<number, 'healthy' | 'unhealthy'>>;
  /**
   * Responses of the other members, which are healthy by default. The fleet has five members, so that quorum protection
   * (I3) does not block an eviction.
   */
  readonly others?: Readonly<Record<number, ProbeResponses>>;
}

const ALL = [1, 2, 3, 4, 5];
const OK = w.works(...ALL);

const sceneOf = ({ a, b, targets = {}, others = {} }: Shown): w.Scene => {
  const sights = Object.fromEntries(ALL.map((n) => [n, others[n] ?? OK]));
  const seen = (observer: string, sight: ProbeResponses | null): Round =>
    sight === null ? { observer, failed: 'timed out' } : w.round(observer, { ...sights, 3: sight });
  return {
    sights,
    instances: ALL.map((n) => w.instance(n, { target: targets[n] ?? 'healthy' })),
    more: { rounds: [seen('probe-a', a), seen('probe-b', b)] },
  };
};

const five = (): State => w.play([{ fromMs: T0 - 20_000, scene: sceneOf({ a: OK, b: OK }) }], T0).at(-1)!.state;

/** Plays one tick a second from T0 + 1 s. Each entry of `story` applies until the next entry begins. */
const played = (story: Readonly<Record<number, Shown>>, untilS: number) =>
  w.play(
    Object.entries(story).map(([s, shown]) => ({
      fromMs: T0 + Number(s) * 1_000,
      scene: sceneOf(shown),
    })),
    T0 + untilS * 1_000,
    { state: five() },
  );

const firstActS = (steps: readonly (StepResult & { nowMs: number })[]): number | null => {
  const act = steps.find(({ plan }) => plan.kind === 'act');
  return act === undefined ? null : (act.nowMs - T0) / 1_000;
};

describe('a prober with packet loss', () => {
  it.each([
    ['silence', w.hung],
    ['wrong answers', w.zombie],
    ['no connection', w.vanished],
  ])('does not make a short pause evictable: %s', (_name, sight) => {
    const story = {
      1: { a: OK, b: sight },
      60: { a: w.hung, b: sight },
      69: { a: OK, b: sight },
    };
    expect(firstActS(played(story, 90))).toBeNull();
  });

  it('counts as a witness from its own first failure on', () => {
    const steps = played({ 1: { a: OK, b: w.hung }, 60: { a: w.hung, b: w.hung } }, 90);
    expect(firstActS(steps)).toBe(70);
    expect(steps.at(-1)?.nodes[2]?.suspicion?.ripeAtMs).toBe(T0 + 70_000);
  });

  it('does not add its wrong responses to the silence that another prober sees', () => {
    expect(firstActS(played({ 1: { a: w.hung, b: w.zombie } }, 30))).toBe(11);
  });

  it('no longer counts after one round that is good for every prober', () => {
    const story = {
      1: { a: OK, b: w.hung },
      30: { a: OK, b: OK },
      31: { a: w.hung, b: w.hung },
    };
    expect(firstActS(played(story, 60))).toBe(41);
  });

  it('is reset after as long as a fault is tolerated, and not after one good response', () => {
    const wavers = {
      1: { a: w.hung, b: w.hung },
      4: { a: OK, b: w.hung },
      6: { a: w.hung, b: w.hung },
    };
    expect(firstActS(played(wavers, 30))).toBe(11);
    const recovers = {
      ...wavers,
      4: { a: OK, b: w.hung },
      10: { a: w.hung, b: w.hung },
      6: { a: OK, b: w.hung },
    };
    expect(firstActS(played(recovers, 30))).toBe(20);
  });

  it('may miss a round without losing what it saw', () => {
    const story = {
      1: { a: w.hung, b: w.hung },
      6: { a: null, b: w.hung },
      7: { a: w.hung, b: w.hung },
    };
    expect(firstActS(played(story, 30))).toBe(11);
  });
});

it('asks two peers about a member that hangs beside another one that is gone', () => {
  const asked = (others: Shown['others'] = {}): readonly string[] => {
    const state = played({ 1: { a: w.hung, b: w.hung, others } }, 3).at(-1)!.state;
    const { inventory } = w.observationAt(T0 + 4_000, sceneOf({ a: w.hung, b: w.hung }));
    const { crossings } = questionsFor(activeGroupState(state), inventory, T0 + 4_000);
    return crossings.flatMap(({ via, to }) => (to.instanceId === 'i-3' ? via.instanceId : []));
  };
  expect(asked()).toEqual([]);
  expect(asked({ 2: w.killed })).toEqual(['i-1', 'i-4']);
});

describe('the load balancer as a witness', () => {
  const alone = { a: w.hung, b: null };
  const unreached = { a: w.vanished, b: w.vanished };

  it('is trusted beside one prober when only the victim is unhealthy', () => {
    expect(firstActS(played({ 1: { ...alone, targets: { 3: 'unhealthy' } } }, 30))).toBe(11);
  });

  it('is replaced by peer checks when one prober is blind and it finds all members unhealthy', () => {
    const targets = Object.fromEntries(ALL.map((n) => [n, 'unhealthy' as const]));
    const scene = sceneOf({ ...alone, targets });
    let state = five();
    const acts: number[] = [];
    for (let s = 1; s <= 15; s += 1) {
      const nowMs = T0 + s * 1_000;
      const observation = w.observationAt(nowMs, scene);
      const { crossings } = questionsFor(activeGroupState(state), observation.inventory, nowMs);
      const told = crossings.map(({ via, to }) => ({
        via: via.instanceId,
        to: to.instanceId,
        answer: to.instanceId === 'i-3' ? ('silent' as const) : ('ok' as const),
      }));
      const [seeing, blind] = scene.more!.rounds as readonly Round[];
      const rounds = [{ ...seeing!, crossings: told } as Round, blind!];
      const decision = step(POLICY, state, w.observationAt(nowMs, { ...scene, more: { rounds } }));
      state = decision.state;
      if (decision.plan.kind === 'act') acts.push(s);
    }
    expect(acts[0]).toBe(11);
  });

  it('is trusted also when Auto Scaling has deregistered the victim for that reason', () => {
    const scene = sceneOf(unreached);
    const leaving = {
      lifecycle: 'Terminating',
      target: 'draining',
      isMarkedUnhealthy: true,
    } as const;
    const instances = ALL.map((n) => w.instance(n, n === 3 ? leaving : {}));
    const steps = w.play([{ fromMs: T0 + 1_000, scene: { ...scene, instances } }], T0 + 30_000, {
      state: five(),
    });
    expect(firstActS(steps)).toBe(11);
  });

  it('is not trusted beside one prober when it also finds a working member unhealthy', () => {
    const targets = { 3: 'unhealthy', 4: 'unhealthy' } as const;
    expect(firstActS(played({ 1: { ...alone, targets } }, 30))).toBeNull();
  });

  it('is not trusted beside one prober while another member is unhealthy: one can fail the check of all', () => {
    const targets = { 3: 'unhealthy' } as const;
    const sick = { ...alone, targets, others: { 5: w.hung } };
    expect(firstActS(played({ 1: sick }, 30))).toBeNull();
  });

  it('is trusted beside two probers, because a lost host also fails the checks of others', () => {
    const targets = { 2: 'unhealthy', 3: 'unhealthy', 4: 'unhealthy' } as const;
    expect(firstActS(played({ 1: { ...unreached, targets } }, 30))).toBe(11);
    expect(firstActS(played({ 1: unreached }, 30))).toBeNull();
  });

  it('is ignored for a member that a prober sees working', () => {
    const lossy = { a: OK, b: w.hung, targets: { 3: 'unhealthy' } as const };
    const steps = played({ 1: lossy }, 60);
    expect(firstActS(steps)).toBeNull();
    expect(steps.at(-1)?.nodes[2]).toMatchObject({
      condition: 'Unreachable',
      because: expect.stringContaining('probe-a gets good answers'),
    });
  });
});

describe('unobserved time', () => {
  const hungFor = (seconds: number): State =>
    w
      .play([{ fromMs: T0 + 1_000, scene: withVictim(w.hung) }], T0 + seconds * 1_000, {
        state: w.quorate(),
      })
      .at(-1)!.state;

  it('does not stop the timers when only AWS did not answer', () => {
    const more = { inventory: { ok: false, error: 'Throttling' } as const };
    const missed = step(POLICY, hungFor(9), w.observationAt(T0 + 10_000, { ...withVictim(w.hung), more }));
    expect(missed.plan.kind).toBe('watch');
    const { plan } = step(POLICY, missed.state, w.observationAt(T0 + 11_000, withVictim(w.hung)));
    expect(plan.kind).toBe('act');
  });

  it('does not count: a gap of more than 8 s restarts the timers', () => {
    const planAfter = (gapMs: number) =>
      step(POLICY, hungFor(4), w.observationAt(T0 + 4_000 + gapMs, withVictim(w.hung))).plan.kind;
    expect(planAfter(8_000)).toBe('act');
    expect(planAfter(8_001)).toBe('watch');
  });

  it('includes what a clock dates in the future', () => {
    const { nodes } = step(POLICY, hungFor(9), w.observationAt(T0 - 60_000, withVictim(w.hung)));
    expect(nodes[2]?.suspicion?.sinceMs).toBe(T0 - 60_000);
  });
});
