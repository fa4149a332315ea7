/**
 * Tests the suspension of Auto Scaling's health checks. When one unhealthy member makes requests fail on all members, a
 * group with health check type ELB would otherwise replace the healthy members too.
 */
import { describe, expect, it } from 'vitest';
import { withReading } from '../../../../src/core/diagnosis/forecast/memory.ts';
import type { Action } from '../../../../src/core/model/actions.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import type { MemorySample } from '../../../../src/core/model/stored/group.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const atS = (s: number): number => T0 + s * 1_000;
const HASTY = ['HealthCheck', 'ReplaceUnhealthy'];
const OK = w.works(1, 2, 3);
const FAILING: ProbeResponses = { ...OK, application: w.NO_ANSWER };

interface Course {
  /** The members whose application fails, by second. */
  readonly failing: (s: number) => readonly number[];
  /** Whether member 3 hangs. */
  readonly isHung?: (s: number) => boolean;
  /** The group's health check type; ELB if absent. */
  readonly type?: 'EC2';
  /** The Auto Scaling processes that somebody other than Quorate has suspended. */
  readonly suspended?: readonly string[];
  readonly marked?: readonly number[];
  readonly unhealthy?: (s: number) => readonly number[];
  readonly untilS?: number;
  readonly before?: State;
  /** Whether AWS refuses to resume the processes, by second. */
  readonly refusesResume?: (s: number) => boolean;
  /** Whether the call to EventBridge Scheduler times out, by second. */
  readonly missesSchedule?: (s: number) => boolean;
}

/** Plays the scenario. Auto Scaling applies every request, and the inventory is never stale. */
const play = ({ failing, type, marked = [], unhealthy = () => [], untilS = 60, ...more }: Course) => {
  const { isHung = () => false } = more;
  const sightOf = (n: number, s: number): ProbeResponses =>
    n === 3 && isHung(s) ? w.hung : failing(s).includes(n) ? FAILING : OK;
  let suspended: readonly string[] = more.suspended ?? [];
  let marks = marked;
  let state = more.before ?? w.quorate();
  const acts: (readonly [s: number, act: Action])[] = [];
  for (let s = 1; s <= untilS; s += 1) {
    const scene: w.Scene = {
      sights: Object.fromEntries([1, 2, 3].map((n) => [n, sightOf(n, s)])),
      instances: [1, 2, 3].map((n) =>
        w.instance(n, {
          target: unhealthy(s).includes(n) ? 'unhealthy' : 'healthy',
          ...(marks.includes(n) && { isMarkedUnhealthy: true }),
        }),
      ),
      inventory: { ...(type !== 'EC2' && { isCheckedByBalancer: true }), suspended },
    };
    const [decision] = w.play([{ fromMs: atS(s), scene }], atS(s), { state });
    state = decision!.state;
    for (const act of decision!.plan.kind === 'act' ? decision!.plan.acts : []) {
      acts.push([s, act]);
      if (act.kind === 'suspend' && more.missesSchedule) state = suspendedAt(s, state, more.missesSchedule(s));
      if (act.kind === 'suspend') suspended = [...new Set([...suspended, ...act.processes])];
      if (act.kind === 'unsuspend' && more.refusesResume?.(s) !== true) {
        suspended = suspended.filter((each) => !act.processes.includes(each));
      }
      if (act.kind === 'markHealthy') marks = marks.filter((n) => w.idOf(n) !== act.node.instanceId);
    }
  }
  return { acts, state, words: acts.map(([s, { kind }]) => `${s} ${kind}`) };
};

const suspendedAt = (s: number, state: State, isMissed: boolean): State => {
  const outcome = {
    kind: 'suspend',
    outcome: 'done',
    detail: '',
    commandId: null,
    startedAtMs: atS(s),
    finishedAtMs: atS(s),
    instanceId: null,
    fence: null,
    hosts: [],
    ...(isMissed && ({ needsSchedule: true } as const)),
  } as const;
  return recordOutcome(w.POLICY, state, { kind: 'acted', confirmed: false, outcomes: [outcome] }, atS(s));
};

const from = (fromS: number, toS: number) => (s: number) => (s >= fromS && s < toS ? [1, 2, 3] : []);

describe("Auto Scaling's health checks", () => {
  it('are suspended from the second round in which requests fail on several members, until that ends', () => {
    const { acts, state } = play({ failing: from(5, 20) });
    expect(acts).toEqual([
      [6, { kind: 'suspend', side: 'blue', processes: HASTY, untilMs: atS(606) }],
      [29, { kind: 'unsuspend', side: 'blue', processes: HASTY, isScheduled: true }],
    ]);
    expect(state.still).toBeNull();
  });

  it('stay on record until AWS shows them resumed', () => {
    const { words, state } = play({ failing: from(5, 20), refusesResume: (s) => s < 30 });
    expect(words).toEqual(['6 suspend', '29 unsuspend', '30 unsuspend']);
    expect(state.still).toBeNull();
  });

  it('retry a schedule that timed out in the next tick, then every 5 s until it is made', () => {
    const { words } = play({ failing: from(5, 40), missesSchedule: (s) => s < 15, untilS: 35 });
    expect(words).toEqual(['6 suspend', '7 suspend', '12 suspend', '17 suspend']);
  });

  it('stay suspended over a good round, and the resume schedule is postponed', () => {
    const now = (s: number) => (s % 7 === 0 ? [] : [1, 2]);
    // Member 3 hangs for 6 s every minute, and each hang could lead to an eviction.
    const isHung = (s: number) => s % 60 < 6;
    const { words } = play({ failing: now, isHung, untilS: 700 });
    expect(words).toEqual(['2 suspend', '242 suspend', '482 suspend']);
  });

  it('stay suspended for as long as the application fails on several responsive members', () => {
    const { words } = play({ failing: () => [1, 2], untilS: 1_000 });
    expect(words).toEqual([2, 242, 482, 722, 962].map((s) => `${s} suspend`));
    expect(play({ failing: from(1, 400), untilS: 420 }).state.still).toBeNull();
  });

  it.each<[string, Course]>([
    ['after one bad round', { failing: from(5, 6) }],
    ['where one application alone fails', { failing: () => [2] }],
    ['with health check type EC2', { failing: from(5, 20), type: 'EC2' }],
    ['where others have suspended them', { failing: from(5, 20), suspended: HASTY }],
  ])('are left alone %s', (_, course) => {
    expect(play(course).words).toEqual([]);
  });

  it('are also suspended when only the load balancer finds several members unhealthy', () => {
    expect(play({ failing: () => [], unhealthy: () => [1, 2] }).words[0]).toBe('2 suspend');
  });

  it('wait for the load balancer to see that applications serve again', () => {
    const resumed = (healthyAtS: number) =>
      play({ failing: from(1, 200), unhealthy: from(60, healthyAtS), untilS: 600 }).words.filter((each) =>
        each.includes('unsuspend'),
      );
    expect(resumed(340)).toEqual(['349 unsuspend']);
    expect(resumed(999)).toEqual([]);
  });

  it('replace no member that works, but whose memory will be full in hours', () => {
    let classes: readonly MemorySample[] = [];
    for (let s = -14_400; s < 0; s += 60) {
      classes = withReading(classes, 5_000 + Math.round((s + 14_400) / 6), atS(s));
    }
    const { nodes } = activeGroupState(w.quorate());
    const filling = { ...nodes['i-2']!, filling: { classes, heap: [] } };
    const before = w.withActiveGroup(w.quorate(), { nodes: { ...nodes, 'i-2': filling } });
    const [decision] = w.play([{ fromMs: atS(1), scene: w.HEALTHY_THREE }], atS(1), {
      state: before,
    });
    expect(decision?.nodes[1]?.condition).toBe('Impaired');

    const { acts } = play({ failing: from(5, 20), marked: [2], before });
    expect(acts[1]).toMatchObject([29, { kind: 'markHealthy', node: { instanceId: 'i-2' } }]);
  });

  it('are not suspended when they would replace no working member', () => {
    const { acts } = play({ failing: from(5, 20), marked: [2] });
    expect(acts.slice(1)).toMatchObject([
      [29, { kind: 'markHealthy', node: { instanceId: 'i-2' } }],
      [30, { kind: 'unsuspend' }],
    ]);
  });

  it('are suspended again while AWS does not show the suspension', () => {
    const scene: w.Scene = {
      sights: { 1: FAILING, 2: FAILING, 3: OK },
      inventory: { isCheckedByBalancer: true },
    };
    const steps = w.play([{ fromMs: atS(1), scene }], atS(13), { state: w.quorate() });
    const asked = steps.filter(({ plan }) => w.actionKindsOf(plan).includes('suspend'));
    expect(asked.map(({ nowMs }) => nowMs)).toEqual([atS(2), atS(7), atS(12)]);
  });

  it('are resumed by name in a group that no longer receives traffic', () => {
    const held = play({ failing: from(5, 99), untilS: 10 }).state;
    const state = {
      ...held,
      active: 'green' as const,
      sides: { ...held.sides, green: held.sides.blue },
    };
    const [decision] = w.play([{ fromMs: atS(11), scene: w.HEALTHY_THREE }], atS(11), { state });
    expect(decision?.plan).toMatchObject({ acts: [{ kind: 'unsuspend', side: 'blue' }] });
  });
});
