/** How a member is diagnosed when its history, the probers and AWS give only part of the evidence. */
import { describe, expect, it } from 'vitest';
import { processIn } from '../../../../src/core/diagnosis/process.ts';
import { lastedWholeTolerance } from '../../../../src/core/diagnosis/timers.ts';
import type { Diagnosis } from '../../../../src/core/model/diagnosis.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState, type State, withNode } from '../../../../src/core/model/state.ts';
import type { MemberState } from '../../../../src/core/model/stored/group.ts';
import * as w from '../../../support/core/observations.ts';
import { STALLED } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;
const policy = { ...w.EVICTIONS_ONLY, mode: 'shadow' } as const;
const QUORATE = w.quorate();
const NOW_MS = T0 + 13_000;
const HUNG = w.withVictim(w.hung);
const OFF = w.withVictim(w.vanished);
const DROPPED = w.withVictim(w.vanished, [1, 2]);

const stateAfter = (scene: w.Scene): State =>
  w.play([{ fromMs: T0 + 2_000, scene }], T0 + 12_000, { state: QUORATE, policy, everyMs: 5_000 }).at(-1)!.state;
const thirdIn = (state: State, scene: w.Scene, nowMs = NOW_MS) => w.stepAt(state, nowMs, scene, policy).nodes[2];
const withThird = (scene: w.Scene, third: Partial<Instance>, peers: Partial<Instance> = {}): w.Scene => ({
  ...scene,
  instances: [w.instance(1, peers), w.instance(2, peers), w.instance(3, third)],
});
const seenAs = (one: w.Scene, other: w.Scene): w.Scene => ({
  ...one,
  more: { rounds: [w.round('probe-a', one.sights), w.round('probe-b', other.sights)] },
});
const AFTER_HANG = stateAfter(HUNG);
const AFTER_DROP = stateAfter(DROPPED);
const SETTLED = stateAfter(w.HEALTHY_THREE);

it.each<[string, boolean, w.Scene, State]>([
  ['hangs in Standby', true, withThird(HUNG, { lifecycle: 'Standby' }), AFTER_HANG],
  ['hangs after it was detached', true, withThird(HUNG, { lifecycle: 'Detached' }), AFTER_HANG],
  ['is healthy in Standby', false, withThird(w.HEALTHY_THREE, { lifecycle: 'Standby' }), SETTLED],
  [
    'has stopped while it is terminated',
    false,
    withThird(w.withVictim(w.killed), { lifecycle: 'Terminating' }),
    AFTER_HANG,
  ],
])('a listed member that %s is left to an operator, who may evict it: %s', (_, isLeft, scene, state) => {
  const found = thirdIn(state, scene);

  expect([found?.isLeftToPeople ?? false, found?.mayBeEvictedByCommand ?? false]).toEqual([isLeft, isLeft]);
});

it('a member in Standby is not left to an operator during its tolerance', () => {
  expect(thirdIn(SETTLED, withThird(HUNG, { lifecycle: 'Standby' }))?.isLeftToPeople).toBeUndefined();
});

const DRAINING = { lifecycle: 'Terminating' };
const YOUNG = { launchedAtMs: T0 };
const NEW = { hasWorked: false };
const LATE = { rechecks: { seenAtMs: T0 + 12_000, answers: '111' } };

it.each<[string, Diagnosis['condition'], w.Scene, Partial<MemberState>]>([
  ['hangs while it drains', 'Zombie', withThird(HUNG, DRAINING), {}],
  ['hangs while it drains, and never was healthy', 'Unknown', withThird(HUNG, DRAINING), NEW],
  ['hangs just after it has joined', 'Starting', HUNG, { ...NEW, listedSinceMs: T0 + 12_000 }],
  ['hangs, and was listed again just now', 'Zombie', HUNG, { listedSinceMs: T0 + 12_000 }],
  ['closes connections, but has answered its rechecks', 'Zombie', w.withVictim(w.zombie), LATE],
])('a member that %s is %s', (_, condition, scene, change) => {
  expect(thirdIn(withNode(AFTER_HANG, 'i-3', change), scene)?.condition).toBe(condition);
});

describe('a member that no peer lists', () => {
  const down = w.withVictim(w.killed, [1, 2]);
  const AFTER_EXIT = stateAfter(down);

  it.each<[string, Diagnosis['condition'], Partial<Instance>, Partial<MemberState>]>([
    ['is young and has never been healthy', 'Starting', YOUNG, NEW],
    ['is young and was healthy', 'Dead', YOUNG, {}],
    ['has not become healthy within its startup grace', 'Dead', {}, NEW],
  ])('and that %s is %s', (_, condition, instance, change) => {
    expect(thirdIn(withNode(AFTER_EXIT, 'i-3', change), withThird(down, instance))?.condition).toBe(condition);
  });

  it('is starting if it is new and stalled beside a healthy cluster', () => {
    const scene = withThird(w.withVictim({ ...w.works(3), canary: STALLED }, [1, 2]), YOUNG);

    expect(thirdIn(withNode(stateAfter(scene), 'i-3', NEW), scene)?.condition).toBe('Starting');
  });

  it.each([
    ['draining', 'Dead'],
    ['unregistered', 'Unreachable'],
  ] as const)(
    'and that no prober reaches, when a minority without traffic has dropped it and it is %s, is %s',
    (target, condition) => {
      const scene = { ...withThird(DROPPED, { target }, { target: 'initial' }), inventory: { desired: 5 } };

      expect(thirdIn(AFTER_DROP, scene)?.condition).toBe(condition);
    },
  );
});

describe('a listed member that no prober reaches', () => {
  const AFTER_LOSS = stateAfter(OFF);

  it.each<[string, Diagnosis['condition'], w.Scene]>([
    [
      'both probers and the load balancer report it, beside failing peers',
      'Zombie',
      withThird(OFF, { target: 'unhealthy' }, { target: 'unhealthy' }),
    ],
    ['it is only deregistered', 'Unreachable', withThird(OFF, { target: 'unregistered' })],
  ])('when %s is %s', (_, condition, scene) => {
    expect(thirdIn(AFTER_LOSS, scene)?.condition).toBe(condition);
  });
});

it('no command is expected to run on a host whose SSM agent is offline', () => {
  const isSilent = (agentOnline: boolean) => thirdIn(AFTER_HANG, withThird(HUNG, { agentOnline }))?.hostSilent;

  expect([isSilent(true), isSilent(false)]).toEqual([false, true]);
});

it('a member that hangs for one prober and answers the other is unreachable, and may hold data', () => {
  const scene = seenAs(HUNG, w.HEALTHY_THREE);

  expect(thirdIn(stateAfter(scene), scene)).toMatchObject({ condition: 'Unreachable', isResponsive: true });
});

it.each([
  [T0 + 9_000, false],
  [T0 + 10_000, true],
])('a prober whose first good answer comes at %i has seen the whole tolerance fail: %s', (quietSinceMs, isWhole) => {
  const streak = activeGroupState(AFTER_HANG).nodes['i-3']!.streaks['probe-a']!;

  expect(lastedWholeTolerance(policy, { ...streak, sinceMs: T0, quietSinceMs })).toBe(isWhole);
});

it('a hung member that no prober reaches any more stays confirmed', () => {
  expect(thirdIn(AFTER_HANG, OFF)?.condition).toBe('Zombie');
});

it('a silent member that is out of memory is not assumed to hold its data', () => {
  const asked = [{ instanceId: 'i-3', address: w.addressOf(3), askedAtMs: T0, commandId: null, isExhausted: true }];
  const scene = w.withVictim({ ...w.works(1, 2, 3), canary: STALLED });

  expect(thirdIn(SETTLED, scene)?.isResponsive).toBe(true);
  expect(thirdIn({ ...SETTLED, asked }, scene)?.isResponsive).toBeUndefined();
});

it.each([
  ['has just begun', false, 1_000],
  ['has spent the budget', true, 15_000],
])('a member whose application failure %s is impaired: %s', (_, isImpaired, spentMs) => {
  const scene = w.withVictim({ ...w.works(1, 2, 3), application: w.CLOSED });
  const failingTime = { application: { spentMs, sinceMs: T0, atMs: SETTLED.sides.blue.lastTickMs } };

  expect(thirdIn(withNode(SETTLED, 'i-3', { failingTime }), scene)?.condition === 'Impaired').toBe(isImpaired);
});

it('a member that has been healthy for long is not impaired', () => {
  expect(thirdIn(withNode(SETTLED, 'i-3', { worksSinceMs: T0 - 400_000 }), w.HEALTHY_THREE)?.condition).toBe('Healthy');
});

it.each([
  ['a UUID', true, false, 'uuid-3'],
  ['a UUID', false, true, 'uuid-3'],
  ['no UUID', true, true, ''],
])(
  'a silent process with %s, after a gap of 9 s (blind: %s), is taken to be the same: %s',
  (_, isBlindGap, isSame, uuid) => {
    const before = { ...activeGroupState(QUORATE).nodes['i-3']!, instanceId: 'i-3', uuid };
    const observation = judged(QUORATE, w.observationAt(T0, { sights: { 3: w.hung } }));

    expect(processIn(before, observation, { gapMs: 9_000, isBlindGap }).answered.health).toBe(isSame);
  },
);

it('a process whose UUID is learned for the first time is taken to be the same', () => {
  const before = { ...activeGroupState(QUORATE).nodes['i-3']!, instanceId: 'i-3', uuid: '' };

  expect(
    processIn(before, judged(QUORATE, w.observationAt(T0, HUNG)), { gapMs: 1_000, isBlindGap: false }).answered.health,
  ).toBe(true);
});

it('a new member that lists only itself is not reported as a cluster of its own in its first seconds', () => {
  const scene = { sights: { ...w.HEALTHY_THREE.sights, 4: w.works(4) } };
  const instances = [...[1, 2, 3].map((n) => w.instance(n)), w.instance(4, YOUNG)];
  const found = w.stepAt(QUORATE, T0 + 1_000, { ...scene, instances }).nodes[3];

  expect([found?.condition, found?.isAlone]).toEqual(['Starting', undefined]);
});

it('a changed member list of the same length replaces the previous one', () => {
  const group = w.activeGroupAfter(w.stepAt(SETTLED, NOW_MS, w.withVictim(w.works(1, 3, 9))));

  expect(group?.nodes['i-3']?.lastView).toEqual([1, 3, 9].map(w.addressOf));
});

it.each([
  ['it then hangs', true, w.hung],
  ['its port then closes', false, w.killed],
])('the time that a member has been stalled is remembered if %s: %s', (_, isRemembered, sight) => {
  const { state } = w.stepAt(SETTLED, NOW_MS, w.withVictim({ ...w.works(1, 2, 3), canary: STALLED }));
  const group = w.activeGroupAfter(w.stepAt(state, NOW_MS + 1_000, w.withVictim(sight)));

  expect(group?.nodes['i-3']?.streaks['probe-a']?.stall !== undefined).toBe(isRemembered);
});
