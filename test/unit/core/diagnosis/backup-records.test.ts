/** When backups count as in sync, and which maps are reported as short of backups. */
import { describe, expect, it } from 'vitest';
import { areBackupsInSync, backupsOf, isBackupWaitOver } from '../../../../src/core/diagnosis/backups.ts';
import { isCountDue } from '../../../../src/core/diagnosis/counted-copies.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const QUORATE = w.quorate();
const RESYNCING = w.withActiveGroup(QUORATE, { resync: { sinceMs: T0, safeRounds: 0 } });

it('backups are in sync again only once the members have confirmed the re-replication', () => {
  const steps = w.play([{ fromMs: T0 + 1_000, scene: w.HEALTHY_THREE }], T0 + 15_000, { state: RESYNCING });

  expect(areBackupsInSync(activeGroupState(RESYNCING))).toBe(false);
  expect(areBackupsInSync(activeGroupState(steps.at(-1)!.state))).toBe(true);
});

it.each([
  ['mitigation', 29, false],
  ['mitigation', 30, true],
  ['data', 30, false],
] as const)('with `prefer: %s`, the wait for new backups is over after %i s: %s', (prefer, afterS, isOver) => {
  expect(isBackupWaitOver({ ...w.POLICY, prefer }, activeGroupState(RESYNCING), T0, T0 + 1_000 * afterS)).toBe(isOver);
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
