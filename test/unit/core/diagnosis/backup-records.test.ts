/** When backups count as in sync, and which maps are reported as short of backups. */
import { describe, expect, it } from 'vitest';
import {
  areBackupsInSync,
  backupsAfter,
  backupsOf,
  isBackupWaitOver,
  isResyncAssumed,
} from '../../../../src/core/diagnosis/backups.ts';
import { isCountDue, withCountedCopies } from '../../../../src/core/diagnosis/counted-copies.ts';
import { activeGroupState, type State, withNode } from '../../../../src/core/model/state.ts';
import type { Backups, Resync } from '../../../../src/core/model/stored/group.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;
const QUORATE = w.quorate();
const HEALTHY = decide({ nodes: {}, untilS: 0 }).situation;
const RESYNCING = w.withActiveGroup(QUORATE, { resync: { sinceMs: T0, safeRounds: 0 } });

it('backups are in sync again only once the members have confirmed the re-replication', () => {
  const steps = w.play([{ fromMs: T0 + 1_000, scene: w.HEALTHY_THREE }], T0 + 15_000, { state: RESYNCING });

  expect(areBackupsInSync(activeGroupState(RESYNCING))).toBe(false);
  expect(areBackupsInSync(activeGroupState(steps.at(-1)!.state))).toBe(true);
});

it.each([
  [29, false],
  [30, true],
])('the wait for new backups is over after %i s: %s', (afterS, isOver) => {
  expect(isBackupWaitOver(w.POLICY, activeGroupState(RESYNCING), T0, T0 + 1_000 * afterS)).toBe(isOver);
});

it.each([
  ['was healthy', true, w.works(1, 2, 3, 4)],
  ['has never answered', false, w.hung],
])('the loss of a new member that %s starts a wait for re-replication: %s', (_, isAwaited, sight) => {
  const withFourth = (peer: typeof sight, own: typeof sight) => ({ sights: { 1: peer, 2: peer, 3: peer, 4: own } });
  const scenes = [
    { fromMs: T0 + 1_000, scene: withFourth(w.works(1, 2, 3, 4), sight) },
    { fromMs: T0 + 4_000, scene: withFourth(w.works(1, 2, 3), w.killed) },
  ];

  expect(w.activeGroupAfter(w.play(scenes, T0 + 5_000, { state: QUORATE }).at(-1))?.resync !== null).toBe(isAwaited);
});

describe('entry counts', () => {
  /** @param missing for each count, how many backups of its 3,000 entries each map lacks. Up to 100 are noise. */
  const groupAfter = (missing: readonly Readonly<Record<string, number>>[], members = ['i-1', 'i-2', 'i-3']) => {
    const counted = (state: State, count: (typeof missing)[number], at: number): State => {
      const maps = Object.entries(count).map(([name, n]) => ({
        name,
        owned: 3_000,
        backups: 3_000 - n,
        backupCount: 1,
      }));
      const rounds = [{ ...w.round('probe-a', w.HEALTHY_THREE.sights), entries: { members, ageMs: 0, maps } }];
      return w.stepAt(state, T0 + 1_000 * (at + 1), { ...w.HEALTHY_THREE, more: { rounds } }).state;
    };
    return activeGroupState(missing.reduce(counted, QUORATE));
  };
  const ofCarts = (...missing: number[]) => missing.map((carts) => ({ carts }));

  it('are ignored unless they come from the members of the cluster', () => {
    expect(backupsOf(groupAfter(ofCarts(0))).counts?.times).toBe(1);
    expect(backupsOf(groupAfter(ofCarts(0), ['i-1', 'i-2', 'i-9'])).counts).toBeUndefined();
  });

  it.each([
    ['a small shortfall of an idle map', [5, 5, 5], 3],
    ['a small shortfall that varies', [5, 6, 7], 1],
    ['a confirmed shortfall that has only shrunk', [500, 600, 700, 5], 3],
  ])('that show %s (%j) confirm it %i times', (_, missing, times) => {
    expect(backupsOf(groupAfter(ofCarts(...missing))).counts?.short).toMatchObject([{ times }]);
  });

  it('list the longest shortfall first, and then the largest', () => {
    const { counts } = backupsOf(groupAfter([{ old: 5 }, { small: 200, large: 900, old: 5 }]));

    expect(counts?.short.map(({ name }) => name)).toEqual(['old', 'large', 'small']);
  });

  it('are repeated after 10 s only until a shortfall is confirmed', () => {
    expect(isCountDue(groupAfter(ofCarts(500, 500)), T0 + 10_000)).toBe(true);
    expect(isCountDue(groupAfter(ofCarts(500, 500, 500)), T0 + 10_000)).toBe(false);
  });
});

it('backups are assumed to be in sync only once a re-replication has outlasted its deadline', () => {
  const policy = { ...w.POLICY, prefer: 'mitigation' } as const;

  expect([1_000, 30_000].map((ms) => isResyncAssumed(policy, activeGroupState(RESYNCING), T0 + ms))).toEqual([
    false,
    true,
  ]);
  expect(isBackupWaitOver(policy, activeGroupState(QUORATE), T0, T0)).toBe(true);
});

describe('the record of backups', () => {
  const GROUP = activeGroupState(QUORATE);
  const { members } = backupsOf(GROUP);
  const DROPPED = activeGroupState(withNode(QUORATE, 'i-3', { listedSinceMs: null })).nodes;
  const RESYNC = { sinceMs: T0, safeRounds: 0 };
  /** The record after five stable minutes with these members, when backups count as in sync. */
  const recordWith = (ns: readonly number[], backups: Partial<Backups>, resync: Resync | null = null) => {
    const nodes = ns.includes(3) ? GROUP.nodes : DROPPED;
    const before = { ...GROUP, nodes, resync, backups: { ...backupsOf(GROUP), askingSinceMs: T0, ...backups } };
    const now = { nodes, core: ns.map(w.idOf), listed: new Set(ns.map(w.addressOf)) };
    return backupsAfter(w.POLICY, before, now, judged(QUORATE, w.observationAt(T0 + 300_000, w.HEALTHY_THREE)));
  };

  it('shows the data of a lost member as covered only if its process was known', () => {
    const unknown = members.map((each) => (each.address === w.addressOf(3) ? { ...each, sinceMs: 0 } : each));

    expect(recordWith([1, 2], {}).backups?.covered).toEqual(['i-3']);
    expect(recordWith([1, 2], { members: unknown }).backups?.covered).toEqual([]);
  });

  it.each<[string, number | undefined, number[], Resync | null]>([
    ['a member was lost', 300_000, [1, 2], RESYNC],
    ['the member has returned', undefined, [1, 2, 3], RESYNC],
    ['no re-replication was observed', undefined, [1, 2], null],
  ])('gives the duration of the re-replication if %s: %s', (_, resyncMs, ns, resync) => {
    expect(recordWith(ns, {}, resync).backups?.resyncMs).toBe(resyncMs);
  });

  it('starts a wait for re-replication when a member is found missing whose departure was not seen', () => {
    expect(recordWith([1, 2], { askingSinceMs: null }).resync).not.toBeNull();
    expect(recordWith([1, 2, 3], { askingSinceMs: null }).resync).toBeNull();
  });

  it.each([
    [['i-3'], true],
    [[], false],
  ])('trusts a returning member only if its data was covered (%j): %s', (covered, isTrusted) => {
    const { backups } = recordWith([1, 2, 3], { members: members.slice(0, 2), covered });

    expect(backups?.members[2]?.sinceMs === members[2]?.sinceMs).toBe(isTrusted);
  });

  it.each([
    ['fails again between two members', true, 'i-1', T0 - 1_000],
    ['has failed only once', false, 'i-1', T0],
    ['starts outside the cluster', false, 'i-9', T0 - 1_000],
  ])('discards earlier entry counts if a link %s: %s', (_, isDiscarded, via, sinceMs) => {
    const state = w.withActiveGroup(QUORATE, { cuts: [{ via, to: 'i-2', sinceMs, seenAtMs: T0 }] });

    expect(backupsOf(w.activeGroupAfter(withCountedCopies({ ...HEALTHY, state }))!).countFromMs === T0).toBe(
      isDiscarded,
    );
  });
});

it('entries are not counted while a member fails', () => {
  const isDueWith = (failingSinceMs: number | null) =>
    isCountDue(activeGroupState(withNode(QUORATE, 'i-3', { failingSinceMs })), T0 + 10_000);

  expect([isDueWith(null), isDueWith(T0)]).toEqual([true, false]);
});

it('copies are not confirmed from entry counts alone, without the configured backups', () => {
  const counts = { atMs: T0, times: 1, copies: 2, short: [], largest: [] };
  const state = w.withActiveGroup(QUORATE, { backups: { ...backupsOf(activeGroupState(QUORATE)), counts } });
  const group = w.activeGroupAfter(
    withCountedCopies({ ...HEALTHY, state, policy: { ...w.POLICY, restartMajority: true } }),
  );

  expect(group?.backups?.copies).toBeUndefined();
});
