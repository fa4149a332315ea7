/** What becomes of the old group after the traffic switch. Traffic has moved from green (11-13) to blue (1-3). */
import { describe, expect, it } from 'vitest';
import { holdingsOf } from '../../../../src/core/failover/holdings.ts';
import { blocksOf } from '../../../../src/core/model/actions.ts';
import type { ReplicationReport, Routing } from '../../../../src/core/model/observed/failover.ts';
import type { Fallible } from '../../../../src/core/model/observed/fallible.ts';
import type { Instance, Inventory, TargetState } from '../../../../src/core/model/observed/inventory.ts';
import { type Failover, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import { all, type Change, memory, node } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, STALLED } from '../../../support/core/timeline.ts';

const { T0, POLICY } = w;
const NOW_MS = T0 + 1_000;
const OLD = [11, 12, 13];
const UNREADABLE = { ok: false, error: 'throttled' } as const;

/** A group of three that was healthy, and in which the members in `hung` have hung for the last 30 s. */
const groupOf = (members: readonly number[], hung: readonly number[] = []) => {
  const sightsWith = (failed: readonly number[]) =>
    Object.fromEntries(members.map((n) => [n, failed.includes(n) ? w.hung : w.inSync(...members)]));
  const scenes = [
    { fromMs: T0 - 55_000, scene: { sights: sightsWith([]) } },
    { fromMs: T0 - 30_000, scene: { sights: sightsWith(hung) } },
  ];
  const { state } = w.play(scenes, T0, { policy: w.EVICTIONS_ONLY, everyMs: 5_000 }).at(-1)!;
  return { state, sights: sightsWith(hung) };
};
const [NEW_HEALTHY, NEW_LOST] = [groupOf([1, 2, 3]), groupOf([1, 2, 3], [2, 3])];
const [OLD_HEALTHY, OLD_LOST, OLD_DOWN] = [groupOf(OLD), groupOf(OLD, [12, 13]), groupOf(OLD, OLD)];

const sized = (desired: number, change: Partial<Instance> = {}, members = OLD): Fallible<Inventory> => {
  const instances = members.map((n) => w.instance(n, change));
  return { ok: true, value: w.inventoryOf(instances, { readAtMs: NOW_MS, min: 0, desired }) };
};
const routed = (change: Partial<Routing>): Fallible<Routing> => ({
  ok: true,
  value: { side: 'blue', preview: null, ...change },
});
const RULE_LEFT = { changed: [{ what: 'preview', side: 'blue' }], routing: routed({ preview: 'blue' }) } as const;

interface Case {
  readonly afterMs?: number;
  readonly active?: typeof NEW_HEALTHY;
  readonly target?: TargetState;
  readonly old?: typeof OLD_HEALTHY;
  readonly inventory?: Fallible<Inventory>;
  readonly routing?: Fallible<Routing>;
  readonly changed?: Failover['changed'];
  readonly report?: ReplicationReport;
}

const stepIn = (phase: 'drain' | 'retire' | 'settle', given: Case) => {
  const { afterMs = POLICY.drainMs, active = NEW_HEALTHY, target = 'healthy', old = OLD_HEALTHY } = given;
  const { inventory = sized(3), routing = routed({}), changed = [] } = given;
  const begun = failoverTo({ from: 'green', to: 'blue', isForced: true, phaseSinceMs: NOW_MS - afterMs, changed });
  const sides = { ...active.state.sides, green: old.state.sides.blue };
  const other = { inventory, rounds: [w.round('probe-a', old.sights), w.round('probe-b', old.sights)] };
  const move = { other, routing, previews: [], courier: { ok: true, value: given.report ?? null } } as const;
  const scene = { sights: active.sights, instances: [1, 2, 3].map((n) => w.instance(n, { target })), more: { move } };
  const state = { ...active.state, sides, failover: toForwardPhase(begun, phase) };
  return w.stepAt(state, NOW_MS, scene, { ...POLICY, standby: true });
};

const fateOf = ({ state, plan }: w.Decision): string => {
  if (state.retained !== undefined) return 'retained';
  if (blocksOf(plan).some(({ rail }) => rail === 'I10')) return 'kept for an operator';
  if (state.failover === null) return 'finished';
  const { phase } = state.failover;
  if (phase === 'drain') return 'draining';
  return phase === 'retire' ? 'being retired' : phase;
};

describe('at the end of the drain', () => {
  const lostAgain = { active: NEW_LOST, target: 'unhealthy' } as const;

  it.each<[string, string, Case]>([
    ['the new group is healthy', 'being retired', {}],
    ['the new group is healthy, long after the deadline', 'being retired', { afterMs: 10 * POLICY.verifyDeadlineMs }],
    ['the new targets await their first health check', 'draining', { target: 'initial' }],
    ['the new targets are unhealthy', 'kept for an operator', { target: 'unhealthy' }],
    ['they are, but the drain time is not over', 'draining', { target: 'unhealthy', afterMs: 1_000 }],
    [
      'they are still unchecked at the deadline',
      'kept for an operator',
      { target: 'initial', afterMs: Math.max(POLICY.drainMs, POLICY.verifyDeadlineMs) },
    ],
    ['only the old group has quorum', 'kept for an operator', { active: NEW_LOST }],
    ['only the old group has quorum, but the drain time is not over', 'draining', { active: NEW_LOST, afterMs: 1_000 }],
    ['the new group has failed too, and an old member responds', 'retained', { ...lostAgain, old: OLD_LOST }],
    ['the new group has failed too, and no old member responds', 'being retired', { ...lostAgain, old: OLD_DOWN }],
    ['the old group cannot be read', 'retained', { inventory: UNREADABLE }],
    ['the old group was deleted', 'being retired', { ...RULE_LEFT, inventory: { ...UNREADABLE, isGone: true } }],
  ])('when %s, the old group is %s', (_, fate, given) => {
    expect(fateOf(stepIn('drain', given))).toBe(fate);
  });

  it.each([
    ['green', 'i-11', 'i-11'],
    ['blue', 'i-4', undefined],
  ] as const)('a retained group takes over only its own instance in Standby (%s)', (side, instanceId, taken) => {
    const changed = [{ what: 'standby', side, node: { instanceId, address: '10.0.0.11' } }] as const;
    const { retained } = stepIn('drain', { inventory: UNREADABLE, changed }).state;
    expect([retained?.side, retained?.standingBy?.instanceId]).toEqual(['green', taken]);
  });
});

describe('the removal of the old group', () => {
  const late = { afterMs: POLICY.goDeadlineMs };
  const leaving = sized(0, { lifecycle: 'Terminating:Wait' });
  const routedBack = { routing: routed({ side: 'green' }) };

  it.each<[string, string, string[], Case]>([
    ['it runs', 'being retired', ['scale'], {}],
    ['it has no instances, but would launch some', 'being retired', ['scale'], { inventory: sized(3, {}, []) }],
    ['it is empty', 'finished', [], { inventory: sized(0, {}, []) }],
    ['it cannot be read', 'being retired', [], { inventory: UNREADABLE }],
    ['a minute has passed without a scale-in', 'being retired', ['scale'], { afterMs: 60_000 }],
    [
      'the scale-in has only just been requested',
      'being retired',
      [],
      { afterMs: 5_000, inventory: sized(0, {}, [11]) },
    ],
    [
      'an instance outlasts the scale-in',
      'being retired',
      ['dismiss'],
      { afterMs: 60_000, inventory: sized(0, {}, [11]) },
    ],
    ['its instances are terminating', 'being retired', [], { afterMs: 60_000, inventory: leaving }],
    ['they still are at the deadline', 'finished', [], { ...late, inventory: leaving }],
    [
      'they still are, and the routing is unknown',
      'finished',
      [],
      { ...late, inventory: leaving, routing: UNREADABLE },
    ],
    ['it has the traffic again', 'kept for an operator', [], routedBack],
    ['it still has the traffic at the deadline', 'retained', [], { ...late, ...routedBack }],
    ['the verification rule remains at the deadline', 'being retired', ['scale'], { ...late, ...RULE_LEFT }],
  ])('when %s: %s, with the actions %j', (_, fate, kinds, given) => {
    const decision = stepIn('retire', given);
    expect(fateOf(decision)).toBe(fate);
    expect(w.actionKindsOf(decision.plan).filter((kind) => kind === 'scale' || kind === 'dismiss')).toEqual(kinds);
  });
});

describe("after an operator's failover, an old group without a verified copy may be retired", () => {
  const { situation: healthy } = decide({ nodes: {}, untilS: 2 });
  const { situation: stalled } = decide({ nodes: { 3: { 1: STALLED } }, untilS: 2 });
  const restarted = all(...[1, 2, 3].map((n) => memory(n, { uuidSinceMs: NOW_MS, refusedAtMs: NOW_MS })));
  const mayRetire = (change: Change, sessions: boolean, failover: Partial<Failover> = {}): boolean => {
    const { facts, nodes, cluster, state } = change(healthy);
    const old = { facts, nodes, cluster, memory: state.sides.blue };
    const commanded = failoverTo({ isForced: true, ...failover });
    return holdingsOf({ ...healthy, policy: { ...POLICY, sessions } }, commanded, old).length === 0;
  };

  it.each<[string, boolean, Change]>([
    ['its members are healthy', true, all()],
    ['a member is stalled', false, () => stalled],
    ['a member answers late', false, node(3, { isLate: true })],
  ])('in a fleet without session maps, when %s: %s', (_, expected, change) => {
    expect(mayRetire(change, false)).toBe(expected);
  });

  const silent: Change = (each) => ({
    ...each,
    nodes: each.nodes.map((one) => {
      const { isResponsive: _, ...others } = one;
      return others;
    }),
  });

  it.each<[string, boolean, Change, Partial<Failover>]>([
    ['its members respond', false, all(), {}],
    ['all of them have restarted empty', true, restarted, {}],
    ['none of them responds', true, silent, {}],
    ['they have restarted, and served users before a failback', false, restarted, { wasCopied: true }],
  ])('in a fleet with session maps, when %s: %s', (_, expected, change, failover) => {
    expect(mayRetire(change, true, failover)).toBe(expected);
  });
});

it.each<[string, string, boolean, Partial<ReplicationReport>]>([
  ['has caught up', 'draining', true, {}],
  ['is behind', 'draining', false, { lagMs: POLICY.lagMaxMs }],
  ['has ended', 'being retired', false, { phase: 'ended', maps: [] }],
])(
  'when replication %s at the end of the drain, the old group is %s, and the worker is told to end: %s',
  (_, fate, isTold, change) => {
    const counts = { passes: 2, moved: 500, expired: 0, unreachable: 0, conflicts: 0 };
    const report: ReplicationReport = { ...counts, job: 1, beat: 9, phase: 'level', lagMs: 0, detail: '', ...change };
    const decision = stepIn('drain', { changed: [{ what: 'courier', job: 1 }], report });
    expect([fateOf(decision), w.actionKindsOf(decision.plan).includes('endCarry')]).toEqual([fate, isTold]);
  },
);

it.each(['retire', 'settle'] as const)('in the phase %s, a change in a deleted group is given up', (phase) => {
  const changed = [{ what: 'size', side: 'green', min: 0, desired: 0 }] as const;
  const old = { ...OLD_HEALTHY, state: w.withActiveGroup(OLD_HEALTHY.state, { lastTickMs: T0 - 60_000 }) };
  const { state } = stepIn(phase, { changed, old, afterMs: 60_000, inventory: { ...UNREADABLE, isGone: true } });
  expect(state.failover?.because).toContain('left as it is');
});
