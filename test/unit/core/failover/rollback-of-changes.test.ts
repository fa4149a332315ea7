/** When a change of a failover counts as rolled back, when its rollback is abandoned, and what follows a rollback. */
import { describe, expect, it } from 'vitest';
import { planStandbyFailover } from '../../../../src/core/failover/phases.ts';
import { dropUnreachableUndo } from '../../../../src/core/failover/rollback.ts';
import { beginUndo, planUndo } from '../../../../src/core/failover/transitions.ts';
import type { FailoverObservation } from '../../../../src/core/model/observation.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import type { Failover, FailoverChange } from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { all, type Change, memory, observed, state } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation } = decide({ nodes: {}, untilS: 0 });
const UNREADABLE = { ok: false, error: 'throttled' } as const;
const SIZE = { what: 'size', side: 'green', min: 0, desired: 0 } as const;
const RULE = { what: 'preview', side: 'green' } as const;

const standby = (instances: readonly Instance[], change: Partial<Inventory> = {}) => ({
  other: {
    inventory: { ok: true, value: w.inventoryOf(instances, { min: 0, desired: 0, ...change }) },
    rounds: [],
  } as const,
});
const seeing = (change: Partial<FailoverObservation>): Change => {
  const routing = { ok: true, value: { side: 'blue', preview: null } } as const;
  return observed({ move: { ...standby([]), routing, previews: [], courier: { ok: true, value: null }, ...change } });
};
const green = (change: Partial<Inventory>): Change => seeing(standby([], change));
const holding = (n: number, change: Partial<Instance>): Change => seeing(standby([w.instance(n, change)]));

type Undoing = Extract<Failover, { phase: 'undo' }>;
const undoing = (change: Partial<Undoing>): Failover => ({
  ...failoverTo({ phaseSinceMs: T0 - 1_000 }),
  phase: 'undo',
  undoneFor: 'a deadline was missed',
  abortedFor: null,
  isSwitchAsked: false,
  ...change,
});
const planOf = (failover: Failover, change: Change) =>
  planStandbyFailover(tickOf(all(state({ failover }), change)(situation)), failover);

describe('a rollback ends only when AWS shows the earlier state', () => {
  const processes: FailoverChange = { what: 'processes', side: 'green', processes: ['HealthCheck'] };
  const warm = { ...SIZE, min: 1, desired: 2 };
  const stale = { ...warm, isStale: true } as const;
  const inStandby = { what: 'standby', side: 'green', node: { instanceId: 'i-11', address: '10.0.0.11' } } as const;
  const job = { what: 'courier', job: 1, isToldToEnd: true } as const;
  const reporting = (phase: 'copying' | 'failed'): Change => {
    const counts = { passes: 0, moved: 500, expired: 0, unreachable: 0, conflicts: 0 };
    return seeing({ courier: { ok: true, value: { ...counts, job: 1, beat: 9, phase, lagMs: null, detail: '' } } });
  };

  it.each<[string, boolean, FailoverChange, Change]>([
    ['the verification rule is gone', true, RULE, seeing({})],
    ['the load balancer cannot be read', false, RULE, seeing({ routing: UNREADABLE })],
    ['the processes run again', true, processes, seeing({})],
    ['a process is still suspended', false, processes, green({ suspended: ['HealthCheck'] })],
    ['the schedule that resumes them still exists', false, { ...processes, untilMs: T0 + 60_000 }, seeing({})],
    ['the group has its earlier size', true, warm, green({ min: 1, desired: 2 })],
    ['its minimum size differs', false, warm, green({ min: 2, desired: 2 })],
    ['that size was read before the rollback began', false, warm, green({ min: 1, desired: 2, readAtMs: T0 - 2_000 })],
    ['its desired capacity differs', false, warm, green({ min: 1, desired: 3 })],
    ['the instance is still in Standby', false, inStandby, holding(11, { lifecycle: 'Standby' })],
    ['the instance has left Standby', true, inStandby, holding(11, { lifecycle: 'Terminating' })],
    ['only another instance is in Standby', true, inStandby, holding(12, { lifecycle: 'Standby' })],
    ['replication was told to end, and no worker reports', true, job, seeing({})],
    ['replication was not told to end yet', false, { what: 'courier', job: 1 }, seeing({})],
    ['its worker is still copying', false, job, reporting('copying')],
    ['its worker has failed', true, job, reporting('failed')],
    ['the report of replication cannot be read', false, job, seeing({ courier: UNREADABLE })],
    ['the report of replication was not read', false, job, all()],
  ])('when %s: %s', (_, hasEnded, entry, change) => {
    expect(planOf(undoing({ changed: [entry] }), change).state.failover === null).toBe(hasEnded);
  });

  it.each<[string, number, Change]>([
    ['it is empty', 2, seeing({})],
    ['it would still launch instances', 0, green({ desired: 3 })],
    ['a member still runs', 0, holding(11, { lifecycle: 'Terminating' })],
    ['its last instance is terminated', 2, holding(11, { ec2State: 'terminated' })],
    ['its last instance was detached', 2, holding(11, { lifecycle: 'Detached' })],
  ])('when a standby holds stale sessions and %s, it is scaled to %i', (_, desired, change) => {
    expect(planOf(undoing({ changed: [stale] }), change).plan).toMatchObject({ acts: [{ kind: 'scale', desired }] });
  });
});

describe('after 15 minutes, the rollback of a size is abandoned', () => {
  const phaseSinceMs = T0 - 900_000;
  const routing = { ok: true, value: { side: 'green', preview: null } } as const;

  it.each<[string, boolean, number, Change]>([
    ['the group can still be scaled in', false, 0, green({ desired: 3 })],
    ['the group has the traffic', true, 0, seeing({ ...standby([], { desired: 3 }), routing })],
    ['the group has the traffic, but would grow', false, 4, seeing({ ...standby([], { desired: 3 }), routing })],
    ['the group cannot be read', true, 0, seeing({ other: { inventory: UNREADABLE, rounds: [] } })],
  ])('when %s: %s', (_, isAbandoned, desired, change) => {
    const { failover } = planOf(undoing({ phaseSinceMs, changed: [{ ...SIZE, desired }] }), change).state;
    expect(failover?.changed).toHaveLength(isAbandoned ? 0 : 1);
  });

  it('but no change is abandoned because the active group cannot be read', () => {
    const failover = undoing({ changed: [{ what: 'processes', side: 'blue', processes: ['HealthCheck'] }] });
    const tick = tickOf(observed({ inventory: UNREADABLE, nowMs: T0 + 900_000 })(situation));
    expect(dropUnreachableUndo(tick, failover).changed).toHaveLength(1);
  });
});

describe('standby members that joined the old cluster are removed one at a time', () => {
  const instances = [11, 12, 13].map((n) => w.instance(n));
  const routing = { ok: true, value: { side: 'blue', preview: 'green' } } as const;
  const joined = (desired: number): Change =>
    all(seeing({ ...standby(instances, { desired }), routing }), memory(1, { view: [1, 2, 3, 11].map(w.addressOf) }));
  const resyncing: Change = (each) => ({
    ...each,
    state: w.withActiveGroup(each.state, { resync: { sinceMs: T0, safeRounds: 0 } }),
  });
  const END_RULE = { kind: 'endPreview' };

  it.each<[string, object[], Change]>([
    ['the first goes at once', [{ kind: 'scale', desired: 2 }, END_RULE], joined(3)],
    [
      'all go at once if none has joined',
      [END_RULE, { kind: 'scale', desired: 0 }],
      seeing({ ...standby(instances, { desired: 3 }), routing }),
    ],
    ['none goes while backups are re-replicating', [END_RULE], all(joined(3), resyncing)],
    ['none goes before the last one has left', [END_RULE], joined(2)],
    [
      'a standby that cannot be read is left to the safety rules',
      [END_RULE, { kind: 'scale' }],
      seeing({ routing, other: { inventory: UNREADABLE, rounds: [] } }),
    ],
  ])('%s', (_, acts, change) => {
    expect(planOf(undoing({ changed: [SIZE, RULE] }), change).plan).toMatchObject({ acts });
  });
});

describe('after a rollback, the next automatic failover', () => {
  const BACKOFF_MS = w.POLICY.failoverBackoffMs;
  const recovered = { isStandbyFit: true } as const;
  const aborted = { ...recovered, abortedFor: 'aborted by ana' };
  const falseStart = (agoMs: number): Change => state({ falseStarts: { count: 1, atMs: T0 - agoMs } });

  it.for<[string, number, number | undefined, Partial<Undoing>, Change]>([
    ['the standby failed', 0, undefined, {}, all()],
    ['a rebuild failed', BACKOFF_MS, undefined, { path: 'rebuild', to: 'blue' }, all()],
    ['an operator aborted an automatic failover', BACKOFF_MS, undefined, aborted, all()],
    ['an operator aborted a commanded failover', 0, undefined, { ...aborted, begunBy: 'order' }, all()],
    ['a switchover gave way to an eviction', 0, undefined, { ...recovered, begunBy: 'order' }, all()],
    ['the cluster recovered', 0, 1, recovered, all()],
    ['the cluster recovered for the second time', 30_000, 2, recovered, falseStart(60_000)],
    ['the cluster recovered, long after the first time', 0, 1, recovered, falseStart(2 * BACKOFF_MS)],
  ])('when %s, is delayed by %i ms (false starts: %s)', ([, delayMs, falseStarts, failover, change]) => {
    const after = planUndo(tickOf(change(situation)), undoing(failover)).state;
    expect([Math.max(0, after.failoverAfterMs - T0), after.falseStarts?.count]).toEqual([delayMs, falseStarts]);
  });
});

it.each([
  [true, 2, true],
  [false, 2, false],
  [true, 0, false],
])(
  'after a copy (%s) into a standby of size %i, a rollback replaces its members: %s',
  (wasCopied, desired, isStale) => {
    const changed = [{ ...SIZE, desired }, ...(wasCopied ? [{ what: 'courier', job: 1 } as const] : [])];
    const { failover, retained } = beginUndo(tickOf(situation), failoverTo({ changed }), 'too late').state;
    expect([failover?.changed.some((entry) => 'isStale' in entry), retained]).toEqual([isStale, undefined]);
  },
);

it('a rollback first waits for the traffic to leave the standby', () => {
  const routing = { ok: true, value: { side: 'green', preview: null } } as const;
  const { failover } = planOf(undoing({ changed: [SIZE] }), seeing({ ...standby([], { desired: 3 }), routing })).state;
  expect(failover?.changed).toEqual([SIZE]);
});

it.each([
  ['caused', true, {}],
  ['did not cause', false, { isStandbyFit: true }],
] as const)('after a rollback that the standby %s, it is avoided: %s', (_, isAvoided, change) => {
  expect(planUndo(tickOf(situation), undoing(change)).state.standbyAfterMs > T0).toBe(isAvoided);
});
