/** Whose copies count when Quorate decides whether an eviction would lose data (I2, I4, I13). */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { Backups, GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { evictionLoss } from '../../../../src/core/safety/expected-loss.ts';
import { blocksFor, blocksRemoval } from '../../../../src/core/safety/permit.ts';
import { wasKilledInVain, withRemedy } from '../../../../src/core/safety/remedy.ts';
import { withRechecksDue } from '../../../../src/core/safety/silent-member.ts';
import {
  all,
  type Change,
  core,
  counted,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { addressOf, idOf, instance, inventoryOf, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, STALLED, type Timeline } from '../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;
const SPOT = { impairments: [{ kind: 'spotNotice', code: 'terminate', atMs: null }] } as const;
const withPolicy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const withGroup =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change) });
const withBackups =
  (change: Partial<Backups>): Change =>
  (each) =>
    withGroup({ backups: { ...activeGroupState(each.state).backups!, ...change } })(each);
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};
/** The safety rules that block the eviction of member `n`. */
const evictionBlocks = (situation: Assessment, n = 3): string[] =>
  blocksFor(withFacts(situation), { kind: 'kill', purpose: 'eviction', instanceId: idOf(n) }).map(({ rail }) => rail);

const healthy = assess({});
const stalled = assess({ 3: { 1: STALLED } });
const hung = assess({ 3: { 1: 'hung' } });
const dropped = assess({ 3: { 1: 'hung', 10: 'dropped' } });
const peerRestarted = memory(2, { uuidSinceMs: T0 });

describe('the expected loss of an eviction', () => {
  const dismissed = memory(2, { isDismissed: true });
  const GONE = { 1: 'hung', 10: 'dropped' } as const;
  const twoLost = assess({ 2: { 1: 'down' }, 3: { 1: STALLED } });
  const members = activeGroupState(twoLost.state).backups!.members.map((each) => ({ ...each, group: each.address }));
  const threeCopies = withBackups({ members, copies: 3 })(twoLost);

  it.each<[string, string, Assessment]>([
    ['a dropped member', 'nothing more', dropped],
    ['a member that was dropped with another', 'would be destroyed', assess({ 2: GONE, 3: GONE }, { untilS: 20 })],
    ['an unlisted member while none is healthy', 'only copy', core()(dropped)],
    ['an island', 'while it was an island', assess({ 3: { 1: 'island' } }, { untilS: 40 })],
    ['a stalled member', 'none for maps', stalled],
    ['a stalled member whose peer has restarted', 'i-2 has failed', peerRestarted(stalled)],
    [
      'a stalled member whose peer has a Spot notice',
      'i-2 is about to be terminated',
      withInstances({ 2: SPOT })(stalled),
    ],
    [
      'a stalled member that shares that notice',
      'i-2 is about to be terminated',
      withInstances({ 2: SPOT, 3: SPOT })(stalled),
    ],
    ['a healthy member that shares that notice', 'none for maps', withInstances({ 2: SPOT, 3: SPOT })(healthy)],
    ['a hung member whose peer has that notice', 'none for maps', withInstances({ 2: SPOT })(hung)],
    [
      'a healthy member whose peer has that notice',
      'i-2 is about to be terminated',
      withInstances({ 2: SPOT })(healthy),
    ],
    ['a second member, with two copies', 'only copy', counted(2)(twoLost)],
    [
      'a stalled member whose peer is dismissed and in Standby',
      'only copy',
      all(dismissed, withInstances({ 2: { lifecycle: 'Standby' } }))(stalled),
    ],
    ['a stalled member whose dismissed peer is back in service', 'none for maps', dismissed(stalled)],
    ['a second member, with three copies', 'none for maps', threeCopies],
    [
      'a second member, while the first still hangs',
      'only copy',
      counted(3)(assess({ 2: { 1: 'hung' }, 3: { 1: STALLED } })),
    ],
    ['a second member, while the first still runs apart', 'only copy', node(2, { isResponsive: true })(threeCopies)],
  ])('of %s: %s', (_, loss, situation) => {
    expect(evictionLoss(withFacts(situation), 'i-3')).toContain(loss);
  });
});

describe('the eviction of a member that hangs outside the cluster waits', () => {
  const stopping = host({ report: { askedAtMs: NOW_MS, service: 'running', startedAtMs: 0, isStopping: true } });
  const unsynced = withBackups({ members: [], covered: [] });
  const resyncing = assess({ 3: { 1: 'hung', 10: 'dropped' } }, { backups: (s) => s < 1 });
  const { seats } = activeGroupState(dropped.state);

  it.each<[string, boolean, Change]>([
    ['nothing else is wrong', false, all()],
    ['a peer with quorum has yet to drop it', false, memory(1, { lastView: [1, 2, 3].map(addressOf) })],
    ['new backups are not confirmed yet', false, () => resyncing],
    ['a peer that dropped it has restarted before that', true, () => peerRestarted(resyncing)],
    ['that peer has restarted after new backups were confirmed', false, peerRestarted],
    ['its service is stopping', true, stopping],
    ['its service is stopping, but its grace period is over', false, all(stopping, observed({ nowMs: T0 + 900_000 }))],
    ['backups were never in sync', false, unsynced],
    [
      'backups were never in sync, and another member is missing',
      true,
      all(unsynced, withGroup({ seats: [...seats, { seat: 9, instanceId: 'i-9' }] })),
    ],
  ])('when %s: %s', (_, waits, change) => {
    expect(evictionBlocks(change(dropped)).includes('I13')).toBe(waits);
  });
});

describe('a failover kills no unreachable dropped member beside an unstable survivor', () => {
  const report = { askedAtMs: NOW_MS, service: 'running', startedAtMs: T0 - 999_000 };
  const base = all(
    host({ report }, { port: 'unreachable', mayRestart: true, changedAtMs: NOW_MS }),
    memory(1, { worksSinceMs: NOW_MS }),
    withPolicy({ sessions: true }),
  )(dropped);

  it.each<[string, string[], Change]>([
    ['the fleet prefers mitigation', ['I15', 'I13'], all()],
    ['the fleet prefers data', ['I15', 'I13'], withPolicy({ prefer: 'data' })],
    ['the member responds', ['I13', 'I13'], node(3, { isResponsive: true })],
  ])('when %s, because of %j', (_, rules, change) => {
    const blocks = blocksFor(withFacts(change(base)), { kind: 'kill', purpose: 'failover', instanceId: 'i-3' });
    expect(blocks.map(({ rail }) => rail)).toEqual(rules);
  });
});

describe('an unresponsive member is waited for after the loss of another', () => {
  const lost = assess({ 2: { 1: 'down' }, 3: { 1: 'hung' } }, { size: 5 });
  const resyncSince = (sinceMs: number): Change =>
    all(
      withGroup({ resync: { sinceMs, safeRounds: 0 } }),
      withBackups({ askingSinceMs: sinceMs }),
      ...[1, 4, 5].map((n) => memory(n, { worksSinceMs: sinceMs })),
    );
  const longAgo = resyncSince(T0 - 40_000);
  const impaired = { impairments: [{ kind: 'systemStatus', code: 'impaired', atMs: null }] } as const;
  const instances = [1, 2, 3, 4, 5].map((n) => instance(n, n === 3 ? impaired : {}));

  it.each<[string, boolean, Change]>([
    ['both failed together', true, all()],
    [
      'its instance is stopped',
      false,
      withInstances({}, { instances: [1, 2, 3, 4, 5].map((n) => instance(n, n === 3 ? { ec2State: 'stopped' } : {})) }),
    ],
    ['its JVM is out of memory', false, host({ isExhausted: true })],
    ['it answers wrongly', true, node(3, { suspicion: { ...SUSPICION, evidence: 'fault' } })],
    ['three copies were counted', false, counted(3)],
    ['two copies were counted', true, counted(2)],
    ['three were, but the fleet prefers data', true, all(counted(3), withPolicy({ prefer: 'data' }))],
    ['its host has failed a system status check', false, withInstances({}, { instances })],
    ['backups have had time to re-replicate', false, longAgo],
    [
      'backups have had that time, but a third member is failing',
      true,
      all(longAgo, node(4, { suspicion: SUSPICION })),
    ],
  ])('when %s: %s', (_, waits, change) => {
    expect(evictionBlocks(change(lost)).includes('I13')).toBe(waits);
  });
});

describe('a hung member is waited for while a peer is healthy', () => {
  const alone = assess({ 3: { 1: 'hung' } }, { size: 5 });
  const debt = { failedMs: 5_000, faultMs: 5_000, sinceMs: NOW_MS, owedMs: 5_000, atMs: NOW_MS };
  const flapping = memory(2, { worksSinceMs: NOW_MS, owed: { 'probe-a': debt } });

  it.each<[string, boolean, Change]>([
    ['and has made up for a brief pause', false, memory(2, { worksSinceMs: NOW_MS - 3_000 })],
    ['only in this tick', true, flapping],
    ['only in this tick, and backups were never in sync', true, all(flapping, withBackups({ members: [] }))],
    ['only in this tick, and two copies were counted', true, all(flapping, counted(2))],
    ['only in this tick, and three copies were counted', false, all(flapping, counted(3))],
  ])('%s: %s', (_, waits, change) => {
    expect(evictionBlocks(change(alone)).includes('I13')).toBe(waits);
  });
});

it.each([
  ['still answers nothing', true, hung],
  ['now answers, but is stalled', false, stalled],
])('a possible last copy that %s is rechecked first: %s', (_, isRechecked, { observation: { rounds } }) => {
  expect(evictionBlocks(all(peerRestarted, observed({ rounds, rechecks: [] }))(hung)).includes('I2')).toBe(isRechecked);
});

it('while the old group drains, only its members that still fail are rechecked', () => {
  const rechecks = { seenAtMs: NOW_MS, answers: '0' };
  const failover = { ...failoverTo(), phase: 'drain' } as const;
  const planned = all(memory(2, { rechecks }), memory(3, { rechecks }), state({ active: 'green', failover }))(hung);
  expect(withRechecksDue(healthy, planned.state).rechecksDue).toEqual(['i-3']);
});

it('a removal is not blocked after 10 min of re-replication', () => {
  const situation = withGroup({ resync: { sinceMs: T0 - 600_000, safeRounds: 0 } })(healthy);
  expect(blocksRemoval(withFacts(situation), 'i-3')).toEqual([]);
});

describe('the remedy check', () => {
  const killedForStall = (instanceId: string): Change =>
    state({ remedy: { fence: 1, instanceId, symptom: 'stall', seenAtMs: NOW_MS } });

  it.each([
    ['another member stalls', true, killedForStall('i-2')(stalled), 'i-2'],
    ['the killed member itself stalls', false, killedForStall('i-3')(stalled), 'i-3'],
    ['no member stalls', false, killedForStall('i-2')(healthy), 'i-2'],
    ['the member was not the one killed for the stall', false, killedForStall('i-2')(stalled), 'i-1'],
  ])('when %s, finds that the kill was in vain: %s', (_, expected, situation, instanceId) => {
    expect(wasKilledInVain(situation, instanceId)).toBe(expected);
  });

  it.each([
    ['i-2', ['I14']],
    ['i-3', []],
  ])('after %s was killed for a stall, blocks the eviction of a stalled i-3 by %j', (instanceId, rules) => {
    expect(evictionBlocks(killedForStall(instanceId)(stalled))).toEqual(rules);
  });

  it('remembers one kill for each symptom', () => {
    const { state: after } = withRemedy(
      all(killedForStall('i-2'), evicting(3, { fence: 2, symptom: 'isolation' }))(hung),
    );
    expect([after.remedy?.instanceId, after.earlierRemedy?.instanceId]).toEqual(['i-3', 'i-2']);
  });
});
