/** What is remembered about a member between ticks: its boot, its recent failures, its links and its neighbours. */
import { describe, expect, it } from 'vitest';
import { bootsAfter } from '../../../../src/core/diagnosis/grace.ts';
import { neighbourAfter, unlessInstanceIsShared } from '../../../../src/core/diagnosis/neighbour.ts';
import { peerChecksOfRound } from '../../../../src/core/diagnosis/peer-checks.ts';
import { withoutLinksOf } from '../../../../src/core/diagnosis/peers.ts';
import { judgementFor } from '../../../../src/core/diagnosis/process.ts';
import { activeGroupState, withNode } from '../../../../src/core/model/state.ts';
import { hasRecentFailures, type MemberState } from '../../../../src/core/model/stored/group.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { evicting } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0, POLICY } = w;
const { last, situation } = decide({ nodes: {}, untilS: 0 });
const THIRD = activeGroupState(last.state).nodes['i-3']!;
const QUORATE = w.quorate();

describe('boot times', () => {
  it.each<[string, readonly number[], Partial<MemberState>, number]>([
    ['it was seen booting', [60_000], {}, 60_000],
    ['it was first seen an hour after its launch', [], {}, 3_600_000],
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
