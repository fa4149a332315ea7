/** What is remembered about a member between ticks: its boot, its recent failures, its links and its neighbours. */

import { describe, expect, it } from 'vitest';
import { bootsAfter } from '../../../../src/core/diagnosis/boots.ts';
import { islandSince } from '../../../../src/core/diagnosis/island.ts';
import { rechecksAfter } from '../../../../src/core/diagnosis/late-responses.ts';
import { isReplyDue, lateAfter, slownessOf } from '../../../../src/core/diagnosis/latency.ts';
import { neighbourAfter, unlessInstanceIsShared } from '../../../../src/core/diagnosis/neighbour.ts';
import { peerChecksOfRound } from '../../../../src/core/diagnosis/peer-checks.ts';
import { unreachedSince, withoutLinksOf } from '../../../../src/core/diagnosis/peers.ts';
import { judgementFor } from '../../../../src/core/diagnosis/process.ts';
import { graceStateOf } from '../../../../src/core/facts/grace.ts';
import { activeGroupState, withNode } from '../../../../src/core/model/state.ts';
import type { Eviction } from '../../../../src/core/model/stored/eviction.ts';
import { EMPTY_GROUP_STATE, hasRecentFailures, type MemberState } from '../../../../src/core/model/stored/group.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { evicting } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, takes } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;
const { last, situation } = decide({ nodes: {}, untilS: 0 });
const THIRD = activeGroupState(last.state).nodes['i-3']!;
const QUORATE = w.quorate();

describe('boot times', () => {
  it.each<[string, readonly number[], Partial<MemberState>, number]>([
    ['it was seen booting', [60_000], {}, 60_000],
    ['it was first seen an hour after its launch', [], {}, 3_600_000],
    ['it was healthy when first seen', [], { firstSeenMs: T0 }, 60_000],
    ['it is not healthy yet', [], { worksSinceMs: null }, 60_000],
  ])('of a member that has just joined, when %s, are %j', (_, boots, change, ageMs) => {
    const node = { ...THIRD, firstSeenMs: T0 - 30_000, worksSinceMs: T0, listedSinceMs: T0, ...change };
    const instances = [w.instance(3, { launchedAtMs: T0 - ageMs })];

    expect(bootsAfter(POLICY, { boots: [], nodes: {}, evictions: [] }, { 'i-3': node }, instances)).toEqual(boots);
  });

  it.each([
    ['Terminating', 0],
    ['InService', 5],
  ])('that shortened the grace are discarded once a booting instance is replaced: %s', (lifecycle, kept) => {
    const nodes = { 'i-3': { ...THIRD, hasWorked: false, listedSinceMs: null } };
    const { evictions } = evicting(3)(situation).state;
    const state = { boots: Array.from({ length: 5 }, () => 40_000), nodes, evictions };

    expect(bootsAfter(POLICY, state, nodes, [w.instance(3, { lifecycle })])).toHaveLength(kept);
  });
});

describe('after a pause of 4 s', () => {
  const scenes = [
    { fromMs: T0 + 1_000, scene: w.withVictim(w.hung) },
    { fromMs: T0 + 5_000, scene: w.HEALTHY_THREE },
  ];
  const { state } = w.play(scenes, T0 + 5_000, { state: QUORATE }).at(-1)!;
  const SAME = w.works(1, 2, 3);
  const members = [1, 2, 3].map((n) => ({ address: w.addressOf(n), uuid: n === 3 ? 'restarted' : `uuid-${n}` }));
  const RESTARTED: ProbeResponses = { ...SAME, view: { answer: 'ok', value: { members }, tookMs: 3 } };
  const memberAfter = (own: ProbeResponses, peer: ProbeResponses) =>
    activeGroupState(w.stepAt(state, T0 + 6_000, { sights: { 1: peer, 2: peer, 3: own } }).state).nodes['i-3']!;

  it.each([
    ['the same process hangs again', true, w.hung, SAME],
    ['a new process hangs', false, w.hung, RESTARTED],
    ['its host is unreachable', false, w.vanished, SAME],
    ['its port is closed', false, w.killed, SAME],
  ])('the pause counts towards the tolerance if %s: %s', (_, counts, own, peer) => {
    expect(memberAfter(own, peer).failingSinceMs! < T0 + 6_000).toBe(counts);
  });

  it('the pause is held against the same process, but not against its successor', () => {
    expect([SAME, RESTARTED].map((each) => hasRecentFailures(memberAfter(each, each)))).toEqual([true, false]);
  });
});

describe('the record of silences', () => {
  it('begins with the first tick after an upgrade from a version without it', () => {
    const { silences: _, ...older } = QUORATE;

    expect(w.stepAt(older, T0 + 1_000, w.HEALTHY_THREE).state.silences?.watchedSinceMs).toBe(T0 + 1_000);
  });

  it('keeps the five longest and the latest when it is full', () => {
    const longest = [9, 8, 7, 6, 5, 4].map((s) => ({ instanceId: 'i-1', endedAtMs: T0, lastedMs: 1_000 * s }));
    const paused = w.stepAt(
      { ...QUORATE, silences: { watchedSinceMs: T0, longest, recent: [] } },
      T0 + 1_000,
      w.withVictim(w.hung),
    );
    const { silences } = w.stepAt(paused.state, T0 + 2_000, w.HEALTHY_THREE).state;

    expect(silences?.longest.map(({ lastedMs }) => lastedMs / 1_000)).toEqual([9, 8, 7, 6, 5, 1]);
  });
});

it('a process is judged as new when it has lost a probe that it had answered, not when it has gained one', () => {
  const before = { hasWorked: true, answered: { health: true, view: false } };

  expect(judgementFor(before, { health: false, view: false })).toBe('ifNew');
  expect(judgementFor(before, { health: true, view: true })).toBeUndefined();
});

it.each<[string, boolean, { stalledUntilMs?: number }, readonly string[]]>([
  ['nothing else is known', false, {}, []],
  ['TCP may still be recovering from a network partition', true, { stalledUntilMs: T0 + 5_000 }, []],
  ['the member answers in time again', true, {}, ['i-3']],
])('a broken link to a slow member is timed anew, instead of forgotten, if %s: %s', (_, isKept, more, prompt) => {
  const cut = { via: 'i-1', to: 'i-3', sinceMs: T0 - 9_000, seenAtMs: T0, ...more };

  expect(withoutLinksOf(['i-3'], [cut], T0, prompt)).toEqual(isKept ? [{ ...cut, sinceMs: T0 }] : []);
});

it('peers are asked about an unreachable member only while its instance is in the inventory', () => {
  const { state } = w.stepAt(QUORATE, T0 + 1_000, w.withVictim(w.vanished));
  const checksWith = (missingSinceMs: number | null) => {
    const group = activeGroupState(withNode(state, 'i-3', { missingSinceMs }));
    const checks = peerChecksOfRound(group, [w.instance(1), w.instance(2)], { turn: 0, isThorough: false });
    return checks.filter(({ to }) => to.instanceId === 'i-3').length;
  };

  expect([checksWith(null), checksWith(T0)]).toEqual([2, 0]);
});

describe('an instance that ran two members', () => {
  const MAJORITY = {
    core: ['i-1', 'i-2'],
    listed: new Set([w.addressOf(3)]),
    shared: new Set<string>(),
    hasStrangers: false,
  };

  it.each<[string, boolean, number, Partial<typeof MAJORITY>]>([
    ['its address is still listed', true, 30_000, {}],
    ['the two overlapped only as in a restart', false, 5_000, {}],
    ['its address is no longer listed', false, 30_000, { listed: new Set() }],
    ['the other member may be listed under a foreign address', true, 30_000, { listed: new Set(), hasStrangers: true }],
    ['the remaining member is the one that is probed', false, 30_000, { core: ['i-1', 'i-2', 'i-3'] }],
  ])('stays protected if %s: %s', (_, isProtected, forMs, change) => {
    const before = { neighbour: { sinceMs: T0 - forMs, untilMs: T0 } };
    const { neighbour } = neighbourAfter(before, w.instance(3), { ...MAJORITY, ...change }, T0 + 1_000);

    expect(neighbour !== null).toBe(isProtected);
  });

  it.each([
    ['Zombie', 'Unknown'],
    ['Healthy', 'Healthy'],
  ] as const)('is left to operators only when it fails: %s becomes %s', (condition, shown) => {
    const neighbour = { sinceMs: T0, untilMs: T0 };

    expect(unlessInstanceIsShared({ condition, because: '' }, { neighbour }).condition).toBe(shown);
  });
});

it.each<[string, number, number, Partial<Eviction>]>([
  ['the learned grace was shorter than the configured one', 0, 40_000, {}],
  ['the learned grace was longer', 5, 200_000, {}],
  ['an operator asked for the eviction', 5, 40_000, { begunBy: 'order' }],
])('when a booting instance is replaced and %s, %i boot times remain', (_, kept, bootMs, change) => {
  const nodes = { 'i-3': { ...THIRD, hasWorked: false, listedSinceMs: null } };
  const { evictions } = evicting(3, change)(situation).state;
  const state = { boots: Array.from({ length: 5 }, () => bootMs), nodes, evictions };

  expect(bootsAfter(POLICY, state, nodes, [w.instance(3, { lifecycle: 'Terminating' })])).toHaveLength(kept);
});

it.each([
  ['began a minute ago', false, 60_000],
  ['has outlasted its startup grace', true, 300_000],
])('a new process that lists only itself and %s is split from the cluster: %s', (_, isSplit, ageMs) => {
  const memory = { ...THIRD, uuid: 'restarted', uuidSinceMs: T0 - ageMs, view: [w.addressOf(3)], lastView: null };
  const majority = { core: ['i-1'], addresses: [w.addressOf(1)], failingOutside: [] };

  const group = { ...EMPTY_GROUP_STATE, nodes: { 'i-3': memory } };
  const facts = {
    grace: graceStateOf(POLICY, group, 'i-3', judged(w.quorate(), w.observationAt(T0, w.HEALTHY_THREE))),
  };

  expect(islandSince({ instance: w.instance(3), memory, facts, isWorking: true }, majority, T0) !== null).toBe(isSplit);
});

describe('slow responses', () => {
  const LATE = { sinceMs: T0 - 30_000, seenAtMs: T0, tookMs: 900 };
  const observedAt = (nowMs: number) => ({ ...situation.observation, nowMs });
  const lateWith = (tookMs: number, fastestMs: number, nowMs = T0) => {
    const sights = { 3: { ...w.works(1, 2, 3), canary: takes(tookMs, fastestMs) } };
    return lateAfter(POLICY, { instanceId: 'i-3', late: LATE }, judged(QUORATE, w.observationAt(nowMs, { sights })));
  };

  it.each([
    [2_500, 2_500, true],
    [900, 900, undefined],
    [2_500, 2, undefined],
  ])('of %i ms, and %i ms at best, are too slow for requests: %s', (tookMs, fastestMs, isTooSlow) => {
    expect(lateWith(tookMs, fastestMs)?.isTooSlow).toBe(isTooSlow);
  });

  it('are timed anew after 10 s without any', () => {
    expect([10_000, 11_000].map((ms) => lateWith(900, 2, T0 + ms)?.sinceMs)).toEqual([LATE.sinceMs, T0 + 11_000]);
  });

  it('are reported once they have lasted 30 s', () => {
    expect(slownessOf({ ...THIRD, late: LATE }).slow).toBeDefined();
    expect(slownessOf({ ...THIRD, late: { ...LATE, sinceMs: T0 - 29_000 } }).slow).toBeUndefined();
  });

  it('are waited for only a little longer than the last one took', () => {
    expect([1_000, 20_000].map((ms) => isReplyDue(POLICY, { late: LATE }, T0 + ms))).toEqual([true, false]);
  });

  it('to rechecks are forgotten after 30 s', () => {
    const before = { seenAtMs: T0, answers: '111' };

    expect([30_000, 31_000].map((ms) => rechecksAfter(POLICY, before, 'i-3', observedAt(T0 + ms)))).toEqual([
      before,
      undefined,
    ]);
  });
});

it.each([
  ['is in the cluster', 'i-1', T0],
  ['is outside it', 'i-4', null],
])('a member that no peer reaches is suspected for that only if it %s', (_, first, sinceMs) => {
  const cuts = ['i-2', 'i-3', 'i-4'].map((via) => ({ via, to: 'i-1', sinceMs: T0, seenAtMs: T0 }));

  expect(unreachedSince('i-1', { core: [first, 'i-2', 'i-3'], cuts }, T0)).toBe(sinceMs);
});
