/** The session loss that a tick reports after departures and after a traffic switch. */

import { describe, expect, it } from 'vitest';
import { type DataOutcome, dataOutcomeOf, type Estimate } from '../../../../src/core/alerting/data-loss.ts';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { ReplicationReport } from '../../../../src/core/model/observed/failover.ts';
import type { UnservedData } from '../../../../src/core/model/observed/probes.ts';
import { withGroupState } from '../../../../src/core/model/state.ts';
import { type Failover, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import type { ClusterCondition, GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Holder, Summary } from '../../../../src/core/model/stored/history.ts';
import { all, type Change, core, memory, observed, state } from '../../../support/core/changes.ts';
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
const pendingLoss = (extent: string): Change => {
  const open = { sinceMs: T0, endedMs: null, quietSinceMs: null, feltMs: 0, members: [] };
  const loss = { extent, detail: '', isPending: true, atMs: T0 } as const;
  return state({ incident: { ...open, mode: 'act', cluster: 'Down', because: '', loss } });
};
/** The outcome of a tick in which `now` is new, and `earlier` was already true. */
const outcomeOf = (now: Change, earlier: Change = all()): DataOutcome => {
  const tick = withFacts(all(earlier, now)(situation));
  return dataOutcomeOf({ ...tick, before: earlier(situation).state, learnt: { ...tick.state, active: 'blue' } });
};
const shown = (loss: Estimate | null): string =>
  loss === null ? 'none' : [loss.isLikely && 'likely', loss.extent, loss.percent].filter(Boolean).join(' ');
type Row = [string, string, Change];

const ABRUPT = { goneAtMs: T0, of: 3, isAbrupt: true } as const;
const UNSEEN = { goneAtMs: T0, of: 3, isUnseen: true } as const;
const holders = (...each: Partial<Holder>[]): Change =>
  summary({ holders: each.map((more, n) => ({ instanceId: w.idOf(n + 1), uuid: 'u', ...more })) });

describe('the loss by departures', () => {
  const allCrash = holders(ABRUPT, ABRUPT, ABRUPT);
  const restoring = { changed: [{ what: 'courier', job: 1, isRestoring: true }] } as const;
  const switched = (old: ClusterCondition, change: Partial<Failover> = {}): Change =>
    all(
      allCrash,
      state({ failover: toForwardPhase(failoverTo({ from: 'green', to: 'blue', ...change }), 'drain') }),
      (each) => ({ ...each, state: withGroupState(each.state, 'green', { cluster: old }) }),
    );

  it.each<Row>([
    ['all members crash', 'all 100', allCrash],
    [
      'they crash after a new member has joined',
      'some 100',
      holders(ABRUPT, ABRUPT, ABRUPT, { emptySinceMs: T0 - 5_000 }),
    ],
    [
      'they crash while a snapshot is being restored',
      'some',
      all(allCrash, state({ failover: failoverTo(restoring) })),
    ],
    ['they crash during a failover without a snapshot', 'all 100', all(allCrash, state({ failover: failoverTo() }))],
    ['they crash after it was restored into them', 'all 100', switched('Down', restoring)],
    ['they crash while the old group is intact', 'some', switched('Quorate')],
    ['two members were replaced between ticks', 'none', holders({}, UNSEEN, UNSEEN)],
  ])('if %s: %s', (_, expected, change) => {
    expect(shown(outcomeOf(change).loss)).toBe(expected);
  });

  it('dates from the first of them', () => {
    expect(outcomeOf(holders({}, ABRUPT, { ...ABRUPT, goneAtMs: T0 - 2_000 })).loss).toMatchObject({
      percent: 33,
      sinceMs: T0 - 2_000,
    });
  });

  it.each([
    [60_000, 'likely unknown'],
    [180_000, 'unknown'],
  ])('of all members between two ticks %i ms apart: %s', (gapMs, expected) => {
    expect(shown(outcomeOf(holders(UNSEEN, UNSEEN, UNSEEN), group({ lastTickMs: T0 - gapMs })).loss)).toBe(expected);
  });
});

const rareTicks: Change = (each) => ({ ...each, policy: { ...each.policy, tickEveryMs: 60_000 } });

it.each<[string, boolean, Change]>([
  ['members have just joined between rare ticks', true, rareTicks],
  [
    'they joined an hour ago',
    false,
    all(rareTicks, ...[1, 2, 3].map((n) => memory(n, { listedSinceMs: T0 - 3_600_000 }))),
  ],
  ['a member has no uuid, but quorum holds', false, holders({}, {}, { uuid: '' })],
  ['quorum is lost, and a restart would be seen', false, cluster('QuorumLost')],
  ['quorum is lost, and a restart would not be seen', true, all(cluster('QuorumLost'), holders({}, {}, { uuid: '' }))],
])('nothing shows that the data was kept if %s: %s', (_, expected, change) => {
  expect(outcomeOf(change).isUnchecked).toBe(expected);
});

describe('the loss by partitions without an owner', () => {
  const seenBefore = summary({ unserved: { cause: 'noOwner', names: [] } });

  it.each<[string, string, UnservedData['share'], Change]>([
    ['two ticks in a row find no owner', 'all 100', 1, seenBefore],
    ['only one tick does', 'none', 1, all()],
    ['the second tick finds some owners', 'none', 0.3, seenBefore],
    ['a total loss is on record', 'none', 1, all(seenBefore, pendingLoss('all'))],
  ])('if %s: %s', (_, expected, share, earlier) => {
    const unserved = { cause: 'noOwner', share, names: [] } as const;
    const rounds = situation.observation.rounds.map((round) => ({ ...round, unserved }));
    expect(shown(outcomeOf(observed({ rounds }), earlier).loss)).toBe(expected);
  });
});

describe('the loss at a traffic switch', () => {
  const copying = (change: Partial<Failover> = {}): Change =>
    state({ failover: toForwardPhase(failoverTo({ changed: [{ what: 'courier', job: 1 }], ...change }), 'switch') });
  const reported = (change: Partial<ReplicationReport> = {}): Change => {
    const counts = { passes: 1, moved: 500, expired: 0, unreachable: 0, conflicts: 0 };
    const value: ReplicationReport = { ...counts, job: 1, beat: 9, phase: 'level', lagMs: 0, detail: '', ...change };
    const routing = { ok: true, value: { side: 'green', preview: null } } as const;
    return observed({ move: { other: null, routing, previews: [], courier: { ok: true, value } } });
  };

  it.each<Row>([
    ['the copy is complete', 'none', reported()],
    ['the copy of a failback is complete', 'none', all(reported(), copying({ wasCopied: true }))],
    ['every session had expired', 'none', reported({ moved: 0, expired: 5 })],
    ['no pass has finished', 'all 100', reported({ passes: 0, moved: 0 })],
    [
      'a snapshot was restored without sessions',
      'all 100',
      all(reported({ moved: 0 }), copying({ changed: [{ what: 'courier', job: 1, isRestoring: true }] })),
    ],
    ['nothing could be copied', 'all 100', reported({ moved: 0, unreachable: 5 })],
    ['two old members had failed', 'some 33', all(reported(), core(1))],
    ['they had, and the copy is incomplete', 'some', all(reported({ unreachable: 5 }), core(1))],
    ['the copy is incomplete', 'some', reported({ unreachable: 5 })],
    ['the copy is incomplete, and no old member is left', 'some', all(reported({ unreachable: 5 }), core())],
    ['replication has not reported', 'unknown', all()],
    ['it has not reported after members were lost', 'likely unknown', pendingLoss('some')],
    [
      'the copy has a problem with a page of its own',
      'unknown',
      all(pendingLoss('some'), copying({ copyProblem: 'entries differ' })),
    ],
  ])('if %s: %s', (_, expected, earlier) => {
    expect(shown(outcomeOf(state({ active: 'green' }), all(copying(), earlier)).loss)).toBe(expected);
  });
});
