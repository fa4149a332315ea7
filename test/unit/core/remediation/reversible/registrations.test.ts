/** When a member is deregistered from the load balancer, and when it is registered again. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../../src/core/derived/assess.ts';
import {
  type Action,
  type ActionOutcome,
  type Assessment,
  actionPlan,
  idlePlan,
  type PlanContext,
} from '../../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../../src/core/model/observed/inventory.ts';
import { passedSelfTest } from '../../../../../src/core/model/observed/probes.ts';
import type { Restart } from '../../../../../src/core/model/stored/restart.ts';
import type { DeregisteredMember } from '../../../../../src/core/model/stored/reversible-changes.ts';
import type { Policy } from '../../../../../src/core/policy.ts';
import {
  planRegistrations,
  withDeregisteredMembers,
  withRegistrationOutcomes,
} from '../../../../../src/core/remediation/reversible/registrations.ts';
import { blocksAnyAction } from '../../../../../src/core/safety/rules.ts';
import { all, type Change, core, evicting, memory, node, observed, state } from '../../../../support/core/changes.ts';
import { failoverTo } from '../../../../support/core/failover.ts';
import { addressOf, crossing, instance, inventoryOf, T0 } from '../../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const THIRD = { instanceId: 'i-3', address: addressOf(3) };
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;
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
const RECORD: DeregisteredMember = {
  ...THIRD,
  failingSinceMs: T0,
  untilMs: T0,
  isOut: false,
  service: null,
};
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
const hung = assess({ 3: { 1: 'hung' } });
const recorded = (change: Partial<DeregisteredMember> = {}): Change => state({ aside: [{ ...RECORD, ...change }] });
const OUT = { isOut: true, deregistrations: 1 };
const unconfirmedEviction = evicting(3, { confirmedAtMs: null });
const failingOver = state({ failover: failoverTo() });

/** @param others the actions that the tick has already planned */
const planned = (situation: Assessment, others: readonly Action[] = []) => {
  const tick = tickOf(situation);
  return planRegistrations(
    tick,
    others.length > 0 ? actionPlan(tick, tick.state, others, '') : idlePlan(tick, tick.state),
  );
};
const kindsOf = (situation: Assessment, others?: readonly Action[]): string[] =>
  planned(situation, others).acts.map(({ kind }) => kind);

describe('a hung member is deregistered', () => {
  const early = all(recorded({ isEarly: true }), withPolicy({ deregisterAfterMs: 1_000 }));
  const killed = recorded({ isKilled: true });

  it.each<[string, boolean, Change]>([
    ['early deregistration is due', true, early],
    ['early deregistration is no longer configured', false, recorded({ isEarly: true })],
    ['Auto Scaling would replace it for that', false, all(early, withInstances({}, { isCheckedByBalancer: true }))],
    [
      'the health checks are suspended for that',
      true,
      all(early, withInstances({}, { isCheckedByBalancer: true, suspended: ['HealthCheck'] })),
    ],
    ['its eviction has taken over', false, all(early, unconfirmedEviction)],
    ['a failover has killed it', true, all(killed, failingOver)],
    ['a failover has killed it during its eviction', true, all(killed, failingOver, unconfirmedEviction)],
    ['the failover that killed it is over', false, killed],
  ])('when %s: %s', (_, expected, change) => {
    expect(kindsOf(change(hung))).toEqual(expected ? ['deregister'] : []);
  });
});

describe('a deregistered member is registered again', () => {
  const unreachable = (ripeAtMs: number): Change =>
    node(3, { condition: 'Unreachable', suspicion: { ...SUSPICION, ripeAtMs } });
  const peersSay = (answer: 'ok' | 'silent'): Change =>
    observed({
      rounds: hung.observation.rounds
        .filter(passedSelfTest)
        .map((each) => ({ ...each, crossings: [crossing(1, 3, answer)] })),
    });
  const unprobed = observed({
    rounds: healthy.observation.rounds.filter(passedSelfTest).map((each) => {
      const { 'i-3': _, ...findings } = each.findings;
      return { ...each, findings };
    }),
  });
  const unlisted = memory(3, { listedSinceMs: null });
  const crashedTwice = state({
    exits: [T0 - 60_000, T0].map((atMs) => ({ instanceId: 'i-3', atMs, isConfirmed: true as const })),
  });
  const early = recorded({ ...OUT, isEarly: true });
  const justBack = memory(3, { worksSinceMs: NOW_MS - 1_000 });
  const noQuorum: Change = (each) => ({ ...each, cluster: { ...each.cluster, condition: 'QuorumLost' } });
  const peerLost = all(core(1, 3), memory(2, { listedSinceMs: null }));

  it.each<[string, boolean, Change]>([
    ['it has recovered', true, all()],
    ['its record has no count of the calls', true, recorded({ isOut: true })],
    ['the response to the call was lost', true, recorded({ deregistrations: 1 })],
    ['no call was made', false, recorded()],
    ['it is draining for a restart', false, state({ restarts: [{ ...RESTART, phase: 'drain' }] })],
    ['it has just recovered', true, justBack],
    ['it was deregistered early, and has been stable since', true, early],
    ['it was deregistered early, and has just recovered', false, all(early, justBack)],
    ['it has just recovered from that, but a peer is failing', true, all(early, justBack, core(1, 3))],
    ['it has long been listed, without quorum', true, noQuorum],
    ['it has just been listed, without quorum', false, all(noQuorum, memory(3, { listedSinceMs: NOW_MS }))],
    ['somebody else had deregistered it', false, recorded({ ...OUT, wasOut: true })],
    ['Quorate is paused', false, paused],
    ['it is still starting', false, node(3, { condition: 'Starting' })],
    ['it was not probed', false, unprobed],
    ['the cluster does not list it', false, unlisted],
    ['no healthy member could list it', true, all(unlisted, core())],
    ['only some probers find it healthy, for a whole tolerance', true, unreachable(NOW_MS)],
    ['that tolerance is not over', false, unreachable(NOW_MS + 1)],
    ['only its peers reach it', true, all(unreachable(NOW_MS), peersSay('ok'))],
    ['nobody reaches it', false, all(unreachable(NOW_MS), peersSay('silent'))],
    [
      'a failover has killed it and it is being evicted',
      false,
      all(recorded({ ...OUT, isKilled: true }), unconfirmedEviction),
    ],
    ['it has crashed twice', false, crashedTwice],
    ['it has crashed twice, but a listed peer is failing', true, all(crashedTwice, core(1, 3))],
    ['it has crashed twice, and one of two peers still serves', false, all(crashedTwice, peerLost)],
    [
      'it has crashed twice, but no peer serves',
      true,
      all(crashedTwice, peerLost, withInstances({ 1: { target: 'unhealthy' } })),
    ],
  ])('when %s: %s', (_, expected, change) => {
    expect(kindsOf(all(recorded(OUT), change)(healthy))).toEqual(expected ? ['register'] : []);
  });
});

it.each<[string, string, boolean, Assessment]>([
  ['register', 'a recovered member', true, recorded(OUT)(healthy)],
  ['deregister', 'a restarting member', true, all(recorded(), state({ restarts: [RESTART] }))(hung)],
  ['deregister', 'a member that the failover has killed', false, recorded({ isKilled: true })(hung)],
])('the call to %s %s waits while a failover has actions: %s', (kind, _, waits, situation) => {
  expect(kindsOf(failingOver(situation))).toEqual([kind]);
  expect(kindsOf(failingOver(situation), [{ kind: 'preview', side: 'green' }])).toEqual(waits ? [] : [kind]);
});

describe('the record of a deregistered member is kept', () => {
  const missing: Change = (each) =>
    withInstances({}, { instances: [instance(1), instance(2)] })({ ...each, nodes: each.nodes.slice(0, 2) });
  const old = recorded({ ...OUT, untilMs: T0 - 3_600_000 });

  it.each<[string, boolean, Change]>([
    ['it has been failing for an hour', true, old],
    ['its instance is terminating', false, all(old, withInstances({ 3: { lifecycle: 'Terminating' } }))],
    ['its instance has just gone missing', true, all(recorded(OUT), missing)],
    ['its instance has been missing for an hour', false, all(old, missing)],
    ['the group cannot be read after an hour', true, all(old, unreadable)],
  ])('when %s: %s', (_, isKept, change) => {
    expect(planned(change(hung)).state.aside).toHaveLength(isKept ? 1 : 0);
  });
});

describe('a failback registers a member of the old group', () => {
  const failingBack = (ec2State: string): Change => {
    const other = { inventory: { ok: true, value: inventoryOf([instance(3, { ec2State })]) }, rounds: [] } as const;
    const move = {
      other,
      routing: { ok: false, error: '' },
      previews: [],
      courier: { ok: true, value: null },
    } as const;
    return all(observed({ move }), state({ failover: failoverTo({ deregistered: [THIRD] }) }));
  };

  it.each<[string, boolean, Change]>([
    ['its instance is running', true, failingBack('running')],
    ['its instance is stopped', false, failingBack('stopped')],
    ['Quorate is paused', false, all(failingBack('running'), paused)],
  ])('when %s: %s', (_, expected, change) => {
    expect(kindsOf(change(healthy))).toEqual(expected ? ['register'] : []);
  });

  it.each<[string, boolean, Partial<DeregisteredMember>]>([
    ['Quorate', true, OUT],
    ['somebody else', false, { ...OUT, wasOut: true }],
    ['nobody', false, {}],
  ])('if %s had deregistered it: %s', (_, expected, record) => {
    const { deregistered } = withDeregisteredMembers(failoverTo(), recorded(record)(healthy).state);
    expect(deregistered).toEqual(expected ? [THIRD] : undefined);
  });
});

describe('the record after a call', () => {
  const outcome = {
    kind: 'deregister',
    outcome: 'done',
    instanceId: 'i-3',
    startedAtMs: T0,
    finishedAtMs: T0,
    detail: '',
    commandId: null,
    fence: null,
    hosts: [],
  } as const;
  const recordsAfter = (record: Partial<DeregisteredMember>, change: Partial<ActionOutcome>) =>
    withRegistrationOutcomes(recorded(record)(healthy).state, [{ ...outcome, ...change }]).aside;
  const FIRST = { deregistrations: 1 };
  const DONE = { isOut: true, outAtMs: NOW_MS };

  it.each<[string, Partial<DeregisteredMember>, Partial<ActionOutcome>, Partial<DeregisteredMember>]>([
    ['a deregistration succeeds', FIRST, {}, DONE],
    ['a deregistration is throttled', FIRST, { outcome: 'deferred' }, {}],
    ['the response to a deregistration is lost', FIRST, { outcome: 'unknown' }, {}],
    ['a deregistration is refused', FIRST, { outcome: 'failed' }, { ...DONE, isRefused: true }],
    ['a deregistration is refused after one has succeeded', OUT, { outcome: 'failed' }, {}],
    ['the first call finds the member deregistered', FIRST, { wasUnregistered: true }, { isOut: true, wasOut: true }],
    ['a retry finds the member deregistered', { deregistrations: 2 }, { wasUnregistered: true }, DONE],
    ['a registration is throttled', OUT, { kind: 'register', outcome: 'deferred' }, {}],
  ])('when %s', (_, record, result, change) => {
    expect(recordsAfter(record, result)).toEqual([{ ...RECORD, ...record, ...change }]);
  });

  it.each([
    ['done', []],
    ['deferred', [THIRD]],
  ] as const)('of a failback, when a registration is %s, lists %j', (result, left) => {
    const before = { ...healthy.state, failover: failoverTo({ deregistered: [THIRD] }) };
    const { failover } = withRegistrationOutcomes(before, [{ ...outcome, kind: 'register', outcome: result }]);
    expect(failover?.deregistered).toEqual(left);
  });

  it('is dropped when a registration succeeds', () => {
    expect(recordsAfter(OUT, { kind: 'register' })).toEqual([]);
  });
});
