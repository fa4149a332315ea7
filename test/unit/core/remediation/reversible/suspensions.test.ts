/** When suspended Auto Scaling processes are renewed, resumed and forgotten. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../../src/core/derived/assess.ts';
import {
  type Action,
  type Assessment,
  actionPlan,
  idlePlan,
  type PlanContext,
} from '../../../../../src/core/model/actions.ts';
import type { Routing } from '../../../../../src/core/model/observed/failover.ts';
import type { Instance, Inventory } from '../../../../../src/core/model/observed/inventory.ts';
import type { Failover } from '../../../../../src/core/model/stored/failover.ts';
import type { Policy } from '../../../../../src/core/policy.ts';
import { HEALTH_CHECK_PROCESSES } from '../../../../../src/core/remediation/reversible/protection.ts';
import { suspensionsOf } from '../../../../../src/core/remediation/reversible/suspension-records.ts';
import { FAILOVER_PROCESSES, planSuspensions } from '../../../../../src/core/remediation/reversible/suspensions.ts';
import { blocksAnyAction } from '../../../../../src/core/safety/rules.ts';
import { all, type Change, observed, state } from '../../../../support/core/changes.ts';
import { failoverTo } from '../../../../support/core/failover.ts';
import { instance, inventoryOf, T0 } from '../../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const withPolicy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};
const unreadable = observed({ inventory: { ok: false, error: 'throttled' } });
const paused = observed({ pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } });
const tickOf = (changed: Assessment): PlanContext => {
  const situation = withFacts(changed);
  return { ...situation, nextCheckAtMs: NOW_MS, holds: blocksAnyAction(situation) };
};

const healthy = assess({});
const FRESH_MS = NOW_MS + 590_000;
const DUE_MS = NOW_MS + 300_000;
const inAws = (suspended: readonly string[], third: Partial<Instance> = {}, more: Partial<Inventory> = {}): Change =>
  withInstances({ 3: third }, { suspended, isCheckedByBalancer: true, ...more });
const twoFailing = (suspended: readonly string[]): Change =>
  withInstances({ 2: { target: 'unhealthy' }, 3: { target: 'unhealthy' } }, { suspended, isCheckedByBalancer: true });
const UNREAD = { ok: false, error: 'throttled' } as const;
const green = (inventory: Assessment['observation']['inventory'], routing?: Routing): Change =>
  observed({
    move: {
      other: { inventory, rounds: [] },
      routing: routing ? { ok: true, value: routing } : UNREAD,
      previews: [],
      courier: UNREAD,
    },
  });
const greenWith = (suspended: readonly string[]): Change =>
  green({ ok: true, value: inventoryOf([], { suspended, readAtMs: NOW_MS }) });

const failover = (untilMs: number, side: 'blue' | 'green' = 'blue'): Failover =>
  failoverTo({ changed: [{ what: 'processes', side, processes: FAILOVER_PROCESSES, untilMs }] });
const rollback = (of: Failover, isSwitchAsked = false): Change =>
  state({ failover: { ...of, phase: 'undo', undoneFor: '', abortedFor: null, isSwitchAsked } });
/** A health check suspension whose cause has gone. */
const over = (untilMs: number): Change =>
  state({ still: { side: 'blue', processes: HEALTH_CHECK_PROCESSES, badAtMs: T0, untilMs } });

const planned = (change: Change) => {
  const tick = tickOf(change(healthy));
  return planSuspensions(tick, idlePlan(tick, tick.state));
};
const callsOf = (acts: readonly Action[]): string[] =>
  acts.map((act) => `${act.kind} ${'side' in act ? act.side : ''}`);

describe('during a failover', () => {
  const running = (untilMs: number): Change => all(state({ failover: failover(untilMs) }), inAws(FAILOVER_PROCESSES));
  const lapsed = all(running(FRESH_MS), inAws(HEALTH_CHECK_PROCESSES));

  it.each<[string, boolean, Change]>([
    ['is recent', false, running(FRESH_MS)],
    ['is due', true, running(DUE_MS)],
    ['is due while Quorate is paused', true, all(running(DUE_MS), paused)],
    ['is due in shadow mode', false, all(running(DUE_MS), withPolicy({ mode: 'shadow' }))],
    [
      "is due in a group without the fleet's tag",
      false,
      all(running(DUE_MS), inAws(FAILOVER_PROCESSES, {}, { groupTagged: false })),
    ],
    ['was partly ended by somebody', true, lapsed],
    ['was partly ended by somebody while Quorate is paused', false, all(lapsed, paused)],
  ])('a suspension that %s is renewed: %s', (_, isRenewed, change) => {
    expect(callsOf(planned(change).acts)).toEqual(isRenewed ? ['suspend blue'] : []);
  });

  it.each<[string, number, Change]>([
    ['acts', 1, all()],
    ['is paused', 0, paused],
  ])('while Quorate %s, it records %i new suspensions', (_, count, change) => {
    expect(suspensionsOf(planned(all(state({ failover: failoverTo() }), change)).state)).toHaveLength(count);
  });

  it.each([
    ['green', ['suspend blue', 'suspend green']],
    ['blue', ['suspend blue']],
  ] as const)('a tick that scales the %s group calls %j', (side, calls) => {
    const tick = tickOf(all(state({ failover: failoverTo() }), greenWith([]))(healthy));
    const scaling = actionPlan(tick, tick.state, [{ kind: 'scale', side, min: 3, desired: 3 }], '');
    expect(callsOf(planSuspensions(tick, scaling).acts)).toEqual(calls);
  });

  it('processes that members need suspended too are recorded once', () => {
    const { state: after } = planned(all(running(FRESH_MS), twoFailing(FAILOVER_PROCESSES)));
    expect(suspensionsOf(after)).toMatchObject([{ owner: 'failover', processes: FAILOVER_PROCESSES }]);
  });

  it('failures to schedule the end of a suspension are remembered', () => {
    const changed = [
      { what: 'processes', side: 'blue', processes: FAILOVER_PROCESSES, untilMs: FRESH_MS, scheduleMisses: 2 },
    ] as const;
    const { state: after } = planned(all(running(FRESH_MS), state({ failover: failoverTo({ changed }) })));
    expect(suspensionsOf(after)).toMatchObject([{ scheduleMisses: 2 }]);
  });
});

describe('the rollback of a failover resumes the processes', () => {
  const routed = (routing: Omit<Routing, 'preview'>): Change => green(UNREAD, { preview: null, ...routing });

  it.each<[string, boolean, boolean, Change]>([
    ['no traffic switch was requested', true, false, all()],
    ['the traffic is still on the new group', false, true, routed({ side: 'green' })],
    ['only part of the traffic is back', false, true, routed({ side: 'blue', isHalf: true })],
    ['all traffic is back', true, true, routed({ side: 'blue' })],
  ])('when %s: %s', (_, isResumed, isSwitchAsked, change) => {
    const { acts } = planned(all(rollback(failover(FRESH_MS), isSwitchAsked), inAws(FAILOVER_PROCESSES), change));
    expect(callsOf(acts)).toEqual(isResumed ? ['unsuspend blue'] : []);
  });

  it('of the new group while members of the old one still need protection', () => {
    const { acts } = planned(all(rollback(failover(FRESH_MS, 'green')), greenWith(FAILOVER_PROCESSES), twoFailing([])));
    expect(callsOf(acts)).toEqual(['unsuspend green']);
  });
});

describe('a suspension that waits for a target to become healthy is renewed', () => {
  it.each<[string, boolean, Change]>([
    ['it is due', true, over(DUE_MS)],
    ['resuming was already requested', false, over(0)],
    ['Quorate is paused', false, all(over(DUE_MS), paused)],
    ['Quorate is paused during the rollback of a failover', true, all(rollback(failover(DUE_MS)), paused)],
  ])('when %s: %s', (_, isRenewed, change) => {
    const { acts } = planned(all(inAws(FAILOVER_PROCESSES, { target: 'unhealthy' }), change));
    expect(callsOf(acts)).toEqual(isRenewed ? ['suspend blue'] : []);
  });
});

it.each<[string, boolean, Change]>([
  ['AWS shows the processes as resumed', false, all(over(0), inAws([]))],
  ['AWS still shows them as suspended', true, all(over(0), inAws(HEALTH_CHECK_PROCESSES))],
  ['the group cannot be read', true, all(over(0), unreadable)],
  ['its schedule still has to be deleted', true, all(over(FRESH_MS), inAws([]))],
  ['it is for the rollback of a failover to remove it', true, all(rollback(failover(0)), inAws([]))],
])('the record of an ended suspension is kept when %s: %s', (_, isKept, change) => {
  expect(suspensionsOf(planned(change).state)).toHaveLength(isKept ? 1 : 0);
});

it.each<[string, boolean, number, Change]>([
  ['its schedule is pending', true, FRESH_MS, all()],
  ['it has no schedule', true, 0, all()],
  ['its schedule has already run', false, NOW_MS, all()],
  ['it cannot be read', true, FRESH_MS, green(UNREAD)],
  ['it has been deleted', false, FRESH_MS, green({ ...UNREAD, isGone: true })],
  ['Quorate is paused', false, FRESH_MS, paused],
])('a group that is no longer retained is resumed when %s: %s', (_, isResumed, untilMs, change) => {
  const retained = { side: 'green', sinceMs: T0, processes: FAILOVER_PROCESSES, untilMs } as const;
  const tick = tickOf(all(state({ retained }), greenWith(FAILOVER_PROCESSES), change)(healthy));
  expect(callsOf(planSuspensions(tick, idlePlan(tick, healthy.state)).acts)).toEqual(
    isResumed ? ['unsuspend green'] : [],
  );
});

it.each([
  [FRESH_MS, { isScheduled: true }],
  [0, {}],
])('a suspension until %i is resumed by one call, with %j', (untilMs, schedule) => {
  const { acts } = planned(all(over(untilMs), inAws(HEALTH_CHECK_PROCESSES)));
  expect(acts).toEqual([{ kind: 'unsuspend', side: 'blue', processes: HEALTH_CHECK_PROCESSES, ...schedule }]);
});

it('health checks are suspended in the second round with two unhealthy targets', () => {
  const first = planned(twoFailing([]));

  expect(first.acts).toEqual([]);
  expect(suspensionsOf(first.state)).toEqual([]);
  expect(callsOf(planned(all(twoFailing([]), state(first.state))).acts)).toEqual(['suspend blue']);
});

it('the renewal for a retained group is recorded', () => {
  const retained = { side: 'green', sinceMs: T0, processes: FAILOVER_PROCESSES, untilMs: DUE_MS } as const;
  const { acts, state: after } = planned(all(state({ retained }), greenWith(FAILOVER_PROCESSES)));

  expect(callsOf(acts)).toEqual(['suspend green']);
  expect(after.retained?.untilMs).toBeGreaterThan(DUE_MS);
});

it('a retained group has its processes resumed once `retire` has scaled it in', () => {
  const retiring = { orderId: 'a', sinceMs: T0 };
  const retained = { side: 'green', sinceMs: T0, processes: FAILOVER_PROCESSES, untilMs: FRESH_MS, retiring } as const;

  expect(callsOf(planned(all(state({ retained }), greenWith(FAILOVER_PROCESSES))).acts)).toEqual(['unsuspend green']);
});

it('processes that an ended failover could not resume stay suspended while a target is unhealthy', () => {
  const tick = tickOf(all(rollback(failover(FRESH_MS)), inAws(FAILOVER_PROCESSES, { target: 'unhealthy' }))(healthy));
  const { acts, state: after } = planSuspensions(tick, idlePlan(tick, healthy.state));

  expect(acts).toEqual([]);
  expect(after.still?.processes).toEqual(FAILOVER_PROCESSES);
});
