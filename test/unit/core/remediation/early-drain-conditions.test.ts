/** When a failing member is deregistered before its eviction, and when it may be registered again. */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { isStableAgain, mayDrainEarly } from '../../../../src/core/remediation/early-drain.ts';
import { withKillOf } from '../../../../src/core/safety/limits.ts';
import { all, type Change, memory, node, observed, state, thirdInstance } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { crossing, instance, inventoryOf, T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const HUNG = decide({ nodes: { 3: { 1: 'hung' } }, untilS: 5 }).situation;
const isDrained = (situation: Assessment): boolean => {
  const tick = tickOf(withFacts({ ...situation, policy: { ...situation.policy, deregisterAfterMs: 2_000 } }));
  return mayDrainEarly(tick, tick.nodes[2]!);
};

const inventory = (more: Partial<Inventory>, firstZone = 'b'): Change =>
  observed({
    inventory: { ok: true, value: inventoryOf([instance(1, { zone: firstZone }), instance(2), instance(3)], more) },
  });
const peerChecks = (...crossings: ReturnType<typeof crossing>[]): Change =>
  observed({ rounds: HUNG.observation.rounds.map((round) => ({ ...round, crossings })) });
const { streaks } = activeGroupState(HUNG.state).nodes['i-3']!;
const paused = observed({ pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } });
const afterKill: Change = (each) => ({
  ...each,
  state: withKillOf(each.policy, each.state, { instanceId: 'i-9', failingSinceMs: T0 }, T0),
});
const unreached = memory(3, {
  streaks: Object.fromEntries(Object.entries(streaks).map(([name, each]) => [name, { ...each, reached: false }])),
});
const noOtherTarget = observed({
  inventory: { ok: true, value: inventoryOf([1, 2, 3].map((n) => instance(n, { target: 'unhealthy' }))) },
});
const DEBT = { failedMs: 2_000, faultMs: null, sinceMs: T0, owedMs: 1_000, atMs: T0 };

it.each<[string, boolean, Change]>([
  ['it alone fails', true, all()],
  ['the inventory cannot be read', false, observed({ inventory: { ok: false, error: 'throttled' } })],
  ['a failover is in progress', false, state({ failover: failoverTo() })],
  ['registering it again may take minutes', false, inventory({ mayRegisterSlowly: true })],
  ['it is protected by a tag', false, thirdInstance({ kept: { reason: 'heap dump', untilMs: null } })],
  [
    'one prober gets answers again',
    false,
    memory(3, { streaks: { ...streaks, 'probe-b': { ...streaks['probe-b']!, quietSinceMs: T0 + 5_000 } } }),
  ],
  ['its peers have not been asked', true, peerChecks()],
  ['a peer reaches it', false, peerChecks(crossing(1, 3, 'ok'))],
  ['it is the only target in its zone, without cross-zone load balancing', false, inventory({ isZonal: true })],
  ['its zone has another target, without cross-zone load balancing', true, inventory({ isZonal: true }, 'a')],
  [
    'another member is suspected',
    false,
    node(2, { suspicion: { evidence: 'stuck', sinceMs: T0, ripeAtMs: T0 + 30_000, cause: '' } }),
  ],
  ['another member is slow', false, memory(2, { late: { sinceMs: T0, seenAtMs: T0, tookMs: 900 } })],
  ['another member has failed recently', false, memory(2, { owed: { 'probe-a': DEBT } })],
  ['another member has only just recovered', false, memory(2, { worksSinceMs: T0 + 4_000 })],
  ['no other target is healthy', false, noOtherTarget],
  ['the fleet is paused', false, paused],
  ['its instance is stopping', false, thirdInstance({ ec2State: 'stopping' })],
  ['it is only stalled', false, node(3, { suspicion: { ...HUNG.nodes[2]!.suspicion!, evidence: 'stuck' } })],
  ['it has never been healthy', false, memory(3, { hasWorked: false })],
  ['no prober connects to it, and its peers have not been asked', false, all(unreached, peerChecks())],
  ['only the probers see the failure, just after a kill', true, all(afterKill, peerChecks())],
])('a silent member is deregistered within its tolerance when %s: %s', (_, isEarly, change) => {
  expect(isDrained(change(HUNG))).toBe(isEarly);
});

it.each([
  ['is still starting', true, 'down'],
  ['has only just joined', false, 'healthy'],
] as const)('while a spare %s, a silent member is deregistered within its tolerance: %s', (_, isEarly, look) => {
  expect(isDrained(decide({ nodes: { 3: { 1: 'hung' }, 4: { 3: look } }, untilS: 5 }).situation)).toBe(isEarly);
});

it('of two silent members, one that may hold the last copy is deregistered only after its tolerance', () => {
  const { situation } = decide({ size: 5, nodes: { 2: { 1: 'hung' }, 3: { 1: 'hung' } }, untilS: 11 });
  const tolerated = node(3, { suspicion: { ...situation.nodes[2]!.suspicion!, ripeAtMs: T0 + 12_000 } });
  expect([isDrained(tolerated(situation)), isDrained(situation)]).toEqual([false, true]);
});

it.each([
  ['Healthy', false],
  ['Unreachable', true],
] as const)('a drained member that is %s is registered again without a wait: %s', (condition, isStable) => {
  const tick = tickOf(all(node(3, { condition, suspicion: null }), memory(3, { worksSinceMs: T0 + 5_000 }))(HUNG));
  expect(isStableAgain(tick, tick.nodes[2]!, T0 + 1_000)).toBe(isStable);
});

it.each<[string, boolean, Change]>([
  ['for 9 s', false, all()],
  ['for 10 s', true, memory(3, { worksSinceMs: T0 - 5_000 })],
  ['for 9 s, with a new process', true, memory(3, { refusedAtMs: T0 - 6_000 })],
])('a drained member that has been healthy %s is registered again: %s', (_, isStable, change) => {
  const healthy = all(node(3, { condition: 'Healthy', suspicion: null }), memory(3, { worksSinceMs: T0 - 4_000 }));
  const tick = tickOf(all(healthy, change)(HUNG));
  expect(isStableAgain(tick, tick.nodes[2]!, T0 - 8_000)).toBe(isStable);
});
