/** The cases in which a member may be evicted although no quorum of healthy members remains (I2, I3). */
import { describe, expect, it } from 'vitest';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { Backups, GroupState } from '../../../../src/core/model/stored/group.ts';
import { withFacts } from '../../../../src/core/safety/facts/compute.ts';
import { blocksFor, blocksRemoval } from '../../../../src/core/safety/permit.ts';
import { all, type Change, core, host, memory, observed, thirdInstance } from '../../../support/core/changes.ts';
import { addressOf, idOf, instance, inventoryOf, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, STALLED, type Timeline } from '../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const LATE = { sinceMs: T0, seenAtMs: NOW_MS, tookMs: 900, crawlingSinceMs: null };
const withGroup =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change) });
const withBackups =
  (change: Partial<Backups>): Change =>
  (each) =>
    withGroup({ backups: { ...activeGroupState(each.state).backups!, ...change } })(each);
const withCluster =
  (change: Partial<Assessment['cluster']>): Change =>
  (each) => ({ ...each, cluster: { ...each.cluster, ...change } });
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};
/** The safety rules that block the eviction of member `n`. */
const evictionBlocks = (situation: Assessment, n = 3): string[] =>
  blocksFor(withFacts(situation), { kind: 'kill', purpose: 'eviction', instanceId: idOf(n) }).map(({ rail }) => rail);

const healthy = assess({});
const hung = assess({ 3: { 1: 'hung' } });

describe('the member that keeps a split cluster from merging is evicted', () => {
  const split = withCluster({ condition: 'Split', core: ['i-1'] })(hung);
  const streak = activeGroupState(hung.state).nodes['i-3']!.streaks['probe-a']!;

  it.each<[string, string[], Change]>([
    ['all others are healthy and list it', [], all()],
    ['the health of a peer is unknown', ['I2', 'I3'], memory(2, { worksSinceMs: null })],
    [
      'one prober cannot reach a peer',
      ['I2', 'I3'],
      memory(2, { streaks: { 'probe-a': { ...streak, reached: false } } }),
    ],
  ])('when %s, unless blocked by %j', (_, rules, change) => {
    expect(blocksRemoval(withFacts(change(split)), 'i-3').map(({ rail }) => rail)).toEqual(rules);
  });
});

describe('quorum protection permits the removal of', () => {
  const stalled = assess({ 1: { 1: STALLED }, 2: { 1: STALLED }, 3: { 1: 'down' } });
  const lost = { condition: 'Down', because: '', core: [] } as const;
  const dead = memory(3, { condition: 'Dead' })({ ...stalled, cluster: lost });
  const seats = activeGroupState(healthy.state).seats.slice(0, 2);
  const island = all(memory(3, { condition: 'Island' }), withGroup({ seats }), core(1, 2))(healthy);

  it.each<[string, boolean, Assessment]>([
    ['a dead member while the others are only stalled', true, withCluster({ isStalled: true })(dead)],
    ['a dead member while the others have failed', false, dead],
    ['a new island while the others are a quorum of the desired capacity', true, island],
    ['a new island while the others are too few for that', false, withInstances({}, { desired: 5 })(island)],
  ])('%s: %s', (_, isPermitted, situation) => {
    expect(evictionBlocks(situation).includes('I3')).toBe(!isPermitted);
  });
});

describe('a fleet of three that has lost a member is treated as a fleet of two', () => {
  const two = assess({ 2: { 1: 'down' }, 3: { 30: 'hung' } }, { untilS: 42 });
  const { seats, nodes } = activeGroupState(two.state);
  const sinceMs = nodes['i-1']!.uuidSinceMs;
  const synced = (...ns: number[]): Change =>
    withBackups({ members: ns.map((n) => ({ address: addressOf(n), sinceMs })) });

  it.each<[string, boolean, Change]>([
    ['the backups of the two were in sync', true, synced(1, 3)],
    ['backups were last in sync with the lost member', false, synced(1, 2)],
    [
      'the survivor has restarted since',
      false,
      withBackups({
        members: [
          { address: addressOf(1), sinceMs: sinceMs - 1 },
          { address: addressOf(3), sinceMs },
        ],
      }),
    ],
    ['four members are expected', false, withGroup({ seats: [...seats, { seat: 9, instanceId: null }] })],
    ['the survivor has only just recovered', false, memory(1, { worksSinceMs: two.observation.nowMs })],
  ])('when %s: %s', (_, isPermitted, change) => {
    const blocks = blocksRemoval(withFacts(change(two)), 'i-3').filter(({ rail }) => rail === 'I3');
    expect(blocks.map(({ reason }) => reason.includes('would break quorum'))).toEqual(isPermitted ? [] : [true]);
  });

  it('and its member that hangs outside the cluster is killed without a grace period', () => {
    const dropped = assess({ 2: { 1: 'down' }, 3: { 30: 'hung', 40: 'dropped' } }, { untilS: 42 });
    expect(evictionBlocks(dropped)).toEqual([]);
  });
});

describe('a fleet of two may lose', () => {
  const two = assess({}, { size: 2 });
  const dropped = withCluster({ condition: 'Forming' })(assess({ 2: { 1: 'hung', 10: 'dropped' } }, { size: 2 }));
  const slow = memory(2, { late: { ...LATE, crawlingSinceMs: T0 - 600_000 } })(two);

  it.each<[string, boolean, Assessment]>([
    ['a hung member that its peer has dropped, while a new one starts', true, dropped],
    ['a dropped member that may be restarting', false, host({}, { mayRestart: true })(dropped)],
    ['a member that both probers find very slow', true, slow],
    [
      'a very slow member that only one prober sees',
      false,
      observed({ rounds: two.observation.rounds.slice(1) })(slow),
    ],
  ])('%s: %s', (_, isPermitted, situation) => {
    expect(evictionBlocks(situation, 2).includes('I3')).toBe(!isPermitted);
  });

  it.each<[string, string[], Change]>([
    ['is healthy', [], all()],
    ['has only just recovered', ['I3'], memory(1, { worksSinceMs: NOW_MS })],
  ])('a member that has a spare if its peer %s, unless blocked by %j', (_, rules, change) => {
    expect(blocksRemoval(withFacts(change(two)), 'i-2', { hasSpare: true }).map(({ rail }) => rail)).toEqual(rules);
  });
});

it.each<[string, boolean, Change]>([
  ['no prober reaches it', true, all()],
  ['it was not probed', false, observed({ rounds: [] })],
])('a listed member on a stopped instance has vanished when %s: %s', (_, expected, change) => {
  const off = all(
    memory(3, { listedSinceMs: T0 }),
    thirdInstance({ ec2State: 'stopped' }),
    change,
  )(assess({ 3: { 1: 'off' } }));
  expect(withFacts(off).facts.members.get('i-3')?.hasVanished).toBe(expected);
});
