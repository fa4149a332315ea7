/** How the account of the data records members that leave and join, and which loss follows from it. */
import { describe, expect, it } from 'vitest';
import { dataAccountOf, isGone, withDataAccount } from '../../../../src/core/data/account.ts';
import { probableLossOf } from '../../../../src/core/data/loss.ts';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { ClusterCondition, GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Holder, Summary } from '../../../../src/core/model/stored/history.ts';
import {
  all,
  type Change,
  core,
  evicting,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation } = decide({ nodes: {}, untilS: 0 });

const group =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: w.withActiveGroup(each.state, change) });
const summary =
  (change: Partial<Summary>): Change =>
  (each) =>
    state({ summary: { ...each.state.summary!, ...change } })(each);
const cluster =
  (condition: ClusterCondition): Change =>
  (each) => ({ ...each, cluster: { ...each.cluster, condition } });
const holdersOf = (each: Partial<Holder>[]): Holder[] =>
  each.map((more, n) => ({ instanceId: w.idOf(n + 1), uuid: `uuid-${n + 1}-0`, ...more }));
const holders = (...each: Partial<Holder>[]): Change => summary({ holders: holdersOf(each) });
/** The holders after a tick in which `now` is new, and `earlier` was already true. */
const holdersAfter = (now: Change, earlier: Change = all(), base = situation): readonly Holder[] =>
  dataAccountOf(withDataAccount(withFacts(all(earlier, now)(base)), earlier(base).state).state).holders;

const rareTicks = group({ lastTickMs: T0 - 60_000 });
const resyncing = group({ resync: { sinceMs: T0, safeRounds: 0 } });
const stops = thirdInstance({ ec2State: 'stopped' });
const newUuid = memory(3, { uuid: 'new' });
const ASKED = { instanceId: 'i-3', address: w.addressOf(3), askedAtMs: T0, commandId: null, isExhausted: false };
const UNTIMED = { faultSinceMs: null, stuckSinceMs: null, quietSinceMs: null, badUntilMs: null };
const SILENCE = { ...UNTIMED, sinceMs: T0 - 5_000, reached: true, failedMs: 5_000, owedMs: 0 };
const GONE = { goneAtMs: T0 - 30_000, of: 3 };

describe('a member with a new uuid has lost its data', () => {
  const straying = (n: number): Change => memory(n, { strayingSinceMs: T0 - 5_000 });

  it.each<[string, boolean, Change]>([
    ['in a cluster that was whole', true, all()],
    ['unless it was apart, and has merged', false, all(rareTicks, straying(3))],
    ['unless another member was apart', false, straying(2)],
    ['even then if ticks are rare', true, all(rareTicks, straying(2))],
    ['unless there was a split-brain', false, group({ cluster: 'Split' })],
    ['unless it was apart earlier', false, holders({}, {}, { wasApart: true })],
    ['even after that if ticks are rare', true, all(rareTicks, holders({}, {}, { wasApart: true }))],
    ['unless its uuid was unknown', false, memory(3, { uuid: '' })],
  ])('%s', (_, expected, earlier) => {
    expect(holdersAfter(newUuid, earlier).some(isGone)).toBe(expected);
  });
});

it('a member whose uuid cannot be read remains the same holder', () => {
  const known = holders({}, {}, {}, GONE);
  const third = holdersAfter(all(memory(3, { uuid: '' }), resyncing), known).filter(
    (each) => each.instanceId === 'i-3',
  );
  expect(third).toEqual([{ instanceId: 'i-3', uuid: 'uuid-3-0' }]);
});

describe('the departure of a member', () => {
  const failing = (n: number): Change => memory(n, { failingSinceMs: T0 - 5_000 });
  const outOfSync = summary({ isOutOfSync: true });
  const recent = holders({}, { goneAtMs: T0 - 5_000 }, {});
  const crash = state({ exits: [{ instanceId: 'i-3', atMs: T0, isConfirmed: true }] });

  it.each<[string, string, Change, Change]>([
    ['that stops', 'orderly', stops, all()],
    ['that crashes', 'isAbrupt', all(stops, crash), all()],
    ['whose instance is stopped', 'orderly', thirdInstance({ ec2State: 'stopped' }), all()],
    [
      'that crashed a minute before it stops',
      'orderly',
      stops,
      state({ exits: [{ instanceId: 'i-3', atMs: T0 - 60_000, isConfirmed: true }] }),
    ],
    [
      'whose service has failed',
      'isAbrupt',
      stops,
      state({ asked: [{ ...ASKED, report: { askedAtMs: T0, service: 'failed', startedAtMs: null } }] }),
    ],
    ['that is being evicted', 'isAbrupt', stops, evicting(3)],
    ['that was silent for 5 s', 'isAbrupt', stops, memory(3, { streaks: { 'probe-a': SILENCE } })],
    ['that the cluster drops', 'orderly', memory(3, { listedSinceMs: null }), all()],
    [
      'that is only unlisted without quorum',
      'none',
      all(memory(3, { listedSinceMs: null }), cluster('QuorumLost')),
      all(),
    ],
    ['during a failover', 'isAbrupt', stops, state({ failover: failoverTo() })],
    ['that is found restarted', 'orderly', newUuid, all()],
    ['that is found restarted without quorum', 'isAbrupt', all(newUuid, cluster('QuorumLost')), all()],
    ['while backups are out of sync', 'isAbrupt', stops, outOfSync],
    ['while another member fails', 'isAbrupt', stops, failing(2)],
    ['after it has failed its own checks', 'orderly', stops, failing(3)],
    ['long after a failing member has left', 'orderly', stops, all(failing(2), holders({}, GONE, {}))],
    ['right after another', 'isAbrupt', stops, recent],
    ['right after another, as rare ticks see it,', 'isUnseen', newUuid, all(rareTicks, recent)],
    ['between rare ticks, while backups are out of sync,', 'isAbrupt', newUuid, all(rareTicks, outOfSync)],
    ['that a rare tick sees failing', 'orderly', all(stops, failing(3)), rareTicks],
  ])('%s is recorded as: %s', (_, expected, now, earlier) => {
    const third = holdersAfter(now, earlier).find((each) => each.instanceId === 'i-3');
    expect(
      (['isAbrupt', 'isUnseen'] as const).filter((mark) => third?.[mark]).join(' ') ||
        (third?.goneAtMs === undefined ? 'none' : 'orderly'),
    ).toBe(expected);
  });

  it.each<[string, boolean, Change]>([
    ['backups are in sync', false, all()],
    ['backups are being made', true, resyncing],
    ['the cluster still lists the ended process', true, failing(3)],
    ['a holder is missing from a cluster without quorum', true, all(cluster('QuorumLost'), core(1, 3))],
    [
      'the group is scaled to zero',
      false,
      all(resyncing, observed({ inventory: { ok: true, value: w.inventoryOf([]) } })),
    ],
  ])('still counts if %s: %s', (_, expected, now) => {
    expect(holdersAfter(now, holders({}, {}, GONE)).some(isGone)).toBe(expected);
  });

  it('is made up for by a report of backups in sync, unless a holder is missing or a lone survivor gives it', () => {
    const reported = group({ resync: { sinceMs: T0, safeRounds: 1 } });
    expect(holdersAfter(all(reported, core(1, 2)), holders({}, {}, GONE))[2]?.isBackedUp).toBe(true);
    expect(holdersAfter(all(reported, core(1, 2)), holders({}, {}, GONE, {}))[2]?.isBackedUp).toBeUndefined();
    expect(holdersAfter(all(reported, core(1)), holders({}, GONE, GONE))[2]?.isBackedUp).toBeUndefined();
  });
});

it('a new process is a holder only if an earlier one is left to pass it the data', () => {
  const newcomersAfter = (...ns: number[]) =>
    holdersAfter(all(...ns.map((n) => memory(n, { uuid: 'new' })))).filter(
      (each) => !isGone(each) && each.uuid === 'new',
    );
  expect(newcomersAfter(2, 3)).toHaveLength(2);
  expect(newcomersAfter(1, 2, 3)).toHaveLength(0);
});

it.each<[string, Change, Change]>([
  ['all holders have left, and no cluster has formed', all(core(), cluster('Down')), holders(GONE, GONE, GONE)],
  ['a lone survivor has no quorum', all(core(1), cluster('QuorumLost')), holders({}, GONE, GONE)],
])('departures still count while %s', (_, now, earlier) => {
  expect(holdersAfter(now, earlier).some(isGone)).toBe(true);
});

it('the members of a split-brain are remembered as apart', () => {
  expect(holdersAfter(all(cluster('Split'), core(1)))[2]?.wasApart).toBe(true);
  expect(holdersAfter(all(cluster('QuorumLost'), core(1)))[2]?.wasApart).toBeUndefined();
});

it.each<[string, number, Partial<Holder>]>([
  ['an old', 2, {}],
  ['a new', 3, { emptySinceMs: T0 - 5_000 }],
])('beside a new and an old member, %s one that leaves was one of %i holders', (_, of, third) => {
  expect(holdersAfter(stops, holders({}, { emptySinceMs: T0 - 5_000 }, third))[2]?.of).toBe(of);
});

describe('a member outside the group that is no longer listed', () => {
  const outsider = { instanceId: w.addressOf(9), uuid: '' };
  const listing = decide({ nodes: {}, outsiders: () => [9], untilS: 0 }).situation;
  const unlisted = all((each) => state({ sides: situation.state.sides })(each), resyncing);

  it.each<[string, number, Change, Change]>([
    ['has left', 1, all(), all()],
    ['has not left once it is listed again', 0, all(state({ sides: listing.state.sides }), resyncing), all()],
    ['may still run if no member is healthy', 0, all(core(), cluster('Down')), all()],
    ['is recorded only once', 1, all(), holders({}, {}, {}, { ...outsider, ...GONE })],
  ])('%s', (_, times, now, earlier) => {
    expect(holdersAfter(all(unlisted, now), earlier, listing).filter(isGone)).toHaveLength(times);
  });
});

describe('with one backup, the share of the data that is lost', () => {
  const left = (atS: number, more: Partial<Holder> = {}): Partial<Holder> => ({
    goneAtMs: T0 + 1_000 * atS,
    of: 3,
    ...more,
  });
  const crashedNewcomer = (fromS: number, toS: number) =>
    left(toS, { emptySinceMs: T0 + 1_000 * fromS, isAbrupt: true });

  it.each<[string, number, Partial<Holder>[]]>([
    ['two of three members leave together', 33, [{}, left(0), left(0)]],
    ['they leave between rare ticks', 0, [{}, left(0, { isUnseen: true }), left(0, { isUnseen: true })]],
    ['they leave in turn', 0, [{}, left(0), left(30)]],
    ['all leave in turn', 100, [left(0), left(30), left(60)]],
    ['all leave in turn, and a new member remains', 0, [left(0), left(30), left(60), { emptySinceMs: T0 }]],
    [
      'two new members crash that were in the cluster together',
      33,
      [{}, crashedNewcomer(0, 10), crashedNewcomer(5, 30)],
    ],
    ['two new members crash that never met', 0, [{}, crashedNewcomer(0, 10), crashedNewcomer(20, 30)]],
  ])('if %s is %i percent', (_, percent, each) => {
    expect(
      probableLossOf({ holders: holdersOf(each), backups: { count: 1, isAssumed: false }, group: { nodes: {} } })
        ?.percent ?? 0,
    ).toBe(percent);
  });
});

it.each<[string, boolean, number, Partial<Holder>]>([
  ['joined after two of three had left', false, 2, { emptySinceMs: T0 }],
  ['joined before that', true, 2, { emptySinceMs: T0 - 60_000 }],
  ['is all that is left', true, 3, { emptySinceMs: T0 }],
])('the loss is only an upper bound if a new member %s: %s', (_, expected, count, newcomer) => {
  const each = [newcomer, ...Array.from({ length: count }, () => GONE)];
  expect(
    probableLossOf({ holders: holdersOf(each), backups: { count: 1, isAssumed: false }, group: { nodes: {} } })
      ?.isUpperBound,
  ).toBe(expected);
});

it('a member that lost its instance between rare ticks, and is still listed, has left abruptly', () => {
  const ghost = all(thirdInstance({ ec2State: 'terminated' }), node(3, { condition: 'Ghost' }));

  expect(holdersAfter(ghost, rareTicks)[2]).toMatchObject({ isAbrupt: true });
  expect(holdersAfter(ghost, rareTicks)[2]).not.toHaveProperty('isUnseen');
});
