/** What the next tick reads and asks beyond the basic probes. */
import { describe, expect, it } from 'vitest';
import { failoverReadsFor, finalCheckQuestions } from '../../../../src/core/diagnosis/extra-probes.ts';
import { peerChecksOfRound } from '../../../../src/core/diagnosis/peer-checks.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const QUORATE = w.quorate();
const GROUP = activeGroupState(QUORATE);

describe('the standby group', () => {
  const FAILOVER = { id: 'o', kind: 'failover', instanceId: null, by: 'ana', reason: '', atMs: T0 } as const;
  const { orders } = w.stepAt(QUORATE, T0 + 1_000, { ...w.HEALTHY_THREE, more: { orders: [FAILOVER] } }).state;
  const retained = { side: 'green', sinceMs: T0, processes: [], untilMs: T0 + 60_000 } as const;

  it.each<[string, boolean, Partial<State>, Parameters<typeof failoverReadsFor>[1]]>([
    ['nothing happens', false, {}, []],
    ['it is retained after a failover', true, { retained }, []],
    ['an operator has requested a failover', true, {}, [FAILOVER]],
    ['that request is decided', false, { orders }, [FAILOVER]],
    ['an operator has requested an eviction', false, {}, [{ ...FAILOVER, kind: 'evict', instanceId: 'i-3' }]],
  ])('is read if %s: %s', (_, isRead, change, commands) => {
    expect(failoverReadsFor({ ...QUORATE, ...change }, commands).move).toBe(isRead);
  });

  it('gets a test request only if traffic is to move to it', () => {
    const hasPreview = (path: 'move' | 'rebuild') =>
      failoverReadsFor({ ...QUORATE, failover: failoverTo({ path }) }, []).preview;

    expect([hasPreview('move'), hasPreview('rebuild')]).toEqual([true, false]);
  });
});

it.each([
  ['has an address', ['i-1', 'i-2'], [w.instance(1)]],
  ['has lost its address', ['i-2'], [w.instance(1, { address: '' })]],
  ['is missing', ['i-2'], []],
])('when the first peer %s, the final check asks %j', (_, asked, first) => {
  const value = w.inventoryOf([...first, w.instance(2), w.instance(3)]);

  expect(
    finalCheckQuestions(GROUP, { ok: true, value }, [w.instance(3)], T0).crossings.map(({ via }) => via.instanceId),
  ).toEqual(asked);
});

describe('peer checks', () => {
  const checksAmong = (ns: readonly number[], change: Partial<GroupState>) =>
    peerChecksOfRound(
      { ...GROUP, ...change },
      ns.map((n) => w.instance(n)),
      { turn: 0, isThorough: false },
    );
  const { nodes } = w.activeGroupAfter(w.stepAt(QUORATE, T0 + 1_000, w.withVictim(w.hung)))!;
  const third = nodes['i-3']!;
  const seenByOne = { ...nodes, 'i-3': { ...third, streaks: { 'probe-a': third.streaks['probe-a']! } } };
  const cutsTo = (to: number, ...vias: number[]) =>
    vias.map((via) => ({ via: w.idOf(via), to: w.idOf(to), sinceMs: T0, seenAtMs: T0 }));

  it('cover all links while requests fail', () => {
    expect([null, T0].map((symptomsSinceMs) => checksAmong([1, 2, 3], { symptomsSinceMs }).length)).toEqual([3, 6]);
  });

  it.each<[string, boolean, Partial<GroupState>]>([
    ['both probers see it hang', false, { nodes }],
    ['only one prober sees it hang', true, { nodes: seenByOne }],
    ['the fleet has only two members', true, { nodes, seats: GROUP.seats.slice(1) }],
  ])('ask about a failing member if %s: %s', (_, isAsked, change) => {
    expect(checksAmong([2], change).some(({ to }) => to.instanceId === 'i-3')).toBe(isAsked);
  });

  it('leave out a broken link from a member that has left the cluster', () => {
    expect(
      checksAmong([1, 2], { cuts: cutsTo(1, 3) })
        .map(({ via }) => via.instanceId)
        .toSorted(),
    ).toEqual(['i-1', 'i-2']);
  });

  it.each([
    ['has the most broken links, and more than two', true, cutsTo(1, 2, 3, 4)],
    ['has only two broken links', false, cutsTo(1, 2, 3)],
    ['has fewer broken links than another', false, [...cutsTo(1, 2, 3, 4), ...cutsTo(5, 6, 7, 8, 9)]],
  ])('ask all peers about a member that %s: %s', (_, isAll, cuts) => {
    const checks = checksAmong(
      Array.from({ length: 12 }, (_each, at) => at + 1),
      { cuts },
    );

    expect(checks.filter(({ to }) => to.instanceId === 'i-1').length === 11).toBe(isAll);
  });
});
