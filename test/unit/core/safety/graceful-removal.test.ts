/** The rules for stopping a healthy member, and which operation a destructive action belongs to. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import type { State } from '../../../../src/core/model/state.ts';
import type { GracefulReplacement } from '../../../../src/core/model/stored/eviction.ts';
import type { Restart } from '../../../../src/core/model/stored/restart.ts';
import { destructionOf } from '../../../../src/core/safety/destruction.ts';
import { blocksLastTarget } from '../../../../src/core/safety/last-target.ts';
import { withKill } from '../../../../src/core/safety/limits.ts';
import { blocksEvictionUnderWay, blocksFor, blocksRemoval } from '../../../../src/core/safety/permit.ts';
import {
  all,
  type Change,
  core,
  evicting,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { addressOf, instance, inventoryOf, T0 } from '../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const THIRD = { instanceId: 'i-3', address: addressOf(3) };
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;
const SPOT = { impairments: [{ kind: 'spotNotice', code: 'terminate', atMs: null }] } as const;
const RESTART: Restart = {
  ...THIRD,
  fence: 1,
  cause: 'crashed',
  orderId: null,
  startedAtMs: T0,
  phase: 'start',
  phaseSinceMs: T0,
  commandId: null,
};
const REPLACEMENT: GracefulReplacement = {
  ...THIRD,
  fence: 1,
  because: '',
  orderId: null,
  startedAtMs: T0,
  desired: 3,
  veterans: [],
  phase: 'stop',
  phaseSinceMs: T0,
  isAsked: false,
  commandId: null,
};
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};
const unreadable = observed({ inventory: { ok: false, error: 'throttled' } });

const healthy = assess({});

it.each<[string, string[], Change]>([
  ['the others are healthy', [], all()],
  ['a member is being evicted', ['I1'], evicting(9)],
  ['a member is being restarted', ['I1'], state({ restarts: [{ ...RESTART, instanceId: 'i-2' }] })],
  ['a replacement is stopping its member', ['I1'], state({ retirement: { ...REPLACEMENT, instanceId: 'i-2' } })],
  ['all members have a notice', ['I3'], withInstances({ 1: SPOT, 2: SPOT, 3: SPOT })],
  [
    'the members that stay are suspected',
    ['I3', 'I13'],
    all(node(1, { suspicion: SUSPICION }), node(2, { suspicion: SUSPICION })),
  ],
])('when %s, stopping a member with a Spot notice is blocked by %j', (_, rules, change) => {
  const situation = withFacts(all(withInstances({ 3: SPOT }), change)(healthy));
  expect(
    blocksFor(situation, { kind: 'stop', purpose: 'handover', instanceId: 'i-3' }).map(({ rail }) => rail),
  ).toEqual(rules);
});

describe('a member may not leave the load balancer', () => {
  const OUT = { target: 'unregistered' } as const;

  it.each<[string, boolean, Change]>([
    ['a healthy peer gets traffic', false, withInstances({ 1: OUT })],
    ['no peer gets traffic', true, withInstances({ 1: OUT, 2: OUT })],
    ['only a failing peer gets traffic', true, all(withInstances({ 1: OUT }), core(1, 3))],
    ['it gets no traffic either', false, withInstances({ 1: OUT, 2: OUT, 3: OUT })],
  ])('when %s: %s', (_, isBlocked, change) => {
    expect(blocksLastTarget(withFacts(change(healthy)), 'i-3').map(({ rail }) => rail)).toEqual(
      isBlocked ? ['I3'] : [],
    );
  });
});

const STOP = { kind: 'stop', target: THIRD, fence: 1, notAfterMs: NOW_MS, stopMs: 1_000 } as const;
const KILL = { kind: 'kill', target: THIRD, fence: 1, notAfterMs: NOW_MS, startedBeforeMs: T0 } as const;
const WITNESSED = { ...THIRD, fence: 1, failingSinceMs: T0, notAfterMs: NOW_MS, commandId: null };

it.each<[string, string, Partial<State>]>([
  ['a conditional kill', 'eviction', { witnessedKill: WITNESSED }],
  ['a restart of several hung members', 'majority', { majorityKills: [WITNESSED] }],
  ['a restart', 'restart', { restarts: [RESTART] }],
  ['a handover', 'handover', { handover: { sinceMs: T0, leavers: ['i-3'], members: 3, turn: THIRD } }],
])('an eviction under way takes precedence over %s', (_, purpose, change) => {
  const alone = state(change)(healthy);
  const evicted = evicting(3)(alone);
  expect(destructionOf(alone, alone.state, KILL)).toMatchObject({ purpose });
  expect(destructionOf(evicted, evicted.state, KILL)).toMatchObject({ purpose: 'nextStep' });
});

it.each([
  ['order-1', true],
  [null, false],
])('the stop of a replacement with request id %s overrides the gate: %s', (orderId, isCommanded) => {
  const planned = { ...healthy.state, retirement: { ...REPLACEMENT, orderId } };
  expect(destructionOf(healthy, planned, STOP)).toMatchObject({ purpose: 'replacement', isCommanded });
});

it.each<[string, string | null, Change]>([
  ['that EC2 has terminated needs no', 'takeover', thirdInstance({ ec2State: 'terminated' })],
  ['that cannot be read needs a', null, unreadable],
])('replacing an instance %s stored operation', (_, purpose, change) => {
  const replace = { kind: 'replace', target: THIRD, shrink: false } as const;
  expect(destructionOf(change(healthy), healthy.state, replace)).toMatchObject({ purpose });
});

it('the command to replace one member does not override the gate for another', () => {
  const planned = { ...healthy.state, retirement: { ...REPLACEMENT, instanceId: 'i-2', orderId: 'order-1' } };
  expect(destructionOf(healthy, planned, STOP)).toMatchObject({ isCommanded: false });
});

it.each([
  ['isolate', 'failover'],
  ['drain', 'nextStep'],
] as const)('a kill in the phase %s of a failover follows the rules of: %s', (phase, purpose) => {
  const situation = all(evicting(3), state({ failover: { ...failoverTo(), phase } }))(healthy);
  expect(destructionOf(situation, situation.state, KILL)).toMatchObject({ purpose });
});

it.each([
  ['InService', ['I3']],
  ['Terminating', []],
])('the eviction of a recovered member that is %s, beside a failed peer, is blocked by %j', (lifecycle, rules) => {
  const situation = withFacts(all(core(1, 3), thirdInstance({ lifecycle }))(healthy));
  expect(blocksEvictionUnderWay(situation, 'i-3').map(({ rail }) => rail)).toEqual(rules);
});

it('a kill limit of 0 blocks even a commanded removal', () => {
  const situation = { ...healthy, policy: { ...healthy.policy, fleetKillsMax: 0 } };
  expect(blocksRemoval(situation, 'i-3', { isOrdered: true })).toMatchObject([{ rail: 'I9' }]);
});

it.each([
  ['an earlier eviction', 2, T0 - 1_000],
  ['this eviction', 1, T0],
])('a member with a recorded kill from %s has %i kills counted for the rate limit', (_, count, atMs) => {
  const kill = {
    rung: 'kill',
    startedAtMs: T0,
    deadlineMs: NOW_MS,
    outcome: 'done',
    detail: '',
    commandId: null,
  } as const;
  const before = all(
    evicting(3, { rungs: [kill] }),
    state({ kills: [{ atMs, seat: 3, instanceId: 'i-3' }] }),
  )(healthy).state;
  expect(withKill(healthy.policy, before, before.evictions[0]!, NOW_MS).kills).toHaveLength(count);
});
