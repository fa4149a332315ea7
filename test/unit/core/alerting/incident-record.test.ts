/** What opens an incident, and what it records about members and lost sessions. */
import { describe, expect, it } from 'vitest';
import type { Estimate } from '../../../../src/core/alerting/data-loss.ts';
import { incidentAfter, isRehearsal } from '../../../../src/core/alerting/incident.ts';
import type { ClusterCondition, GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Affected, Incident, Summary } from '../../../../src/core/model/stored/history.ts';
import type { DeregisteredMember } from '../../../../src/core/model/stored/reversible-changes.ts';
import { all, type Change, evicting, memory, node, state } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation } = decide({ nodes: {}, untilS: 0 });
const OPEN = { sinceMs: T0 - 60_000, endedMs: null, quietSinceMs: null, feltMs: 0, members: [] };
const INCIDENT: Incident = { ...OPEN, mode: 'act', cluster: 'Degraded', because: '' };
const THIRD = { instanceId: 'i-3', address: w.addressOf(3) };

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
const open = (change: Partial<Incident> = {}): Change => state({ incident: { ...INCIDENT, ...change } });
const sick = (n: number): Affected => ({
  instanceId: w.idOf(n),
  condition: 'Zombie',
  because: '',
  sinceMs: T0 - 60_000,
  fate: 'sick',
  fateAtMs: T0,
});

/** The incident after a tick in which nothing is worth a message. The previous tick, a second earlier, saw the same. */
const incidentWith = (change: Change, loss: Estimate | null = null, base = situation): Incident | null => {
  const tick = change(base);
  const before = w.withActiveGroup({ ...tick.state, active: 'blue' }, { lastTickMs: tick.observation.nowMs - 1_000 });
  const data = { holders: [], loss, isUnchecked: false, isBackupAssumed: false };
  return incidentAfter({ ...tick, before, learnt: tick.state }, tick.state.summary!, data, 'unsettled');
};

it.each<[string, boolean, Change]>([
  ['a healthy cluster', false, all()],
  ['a crash loop', true, summary({ crashLoops: [{ instanceId: 'i-3', sinceMs: T0 }] })],
  [
    'a crash loop that cannot be observed',
    false,
    all(summary({ crashLoops: [{ instanceId: 'i-3', sinceMs: T0 }] }), cluster('Blind')),
  ],
  ['a cluster that is down', true, cluster('Down')],
  ['a group that has not formed a cluster', false, all(cluster('Down'), group({ seats: [] }))],
])('before any message, %s opens an incident: %s', (_, expected, change) => {
  expect(incidentWith(change) !== null).toBe(expected);
});

it.each([
  ['unrouted', 1_000],
  ['slow', 0],
])('a second of the impact %s affects users for %i ms', (kind, feltMs) => {
  const impacts = [{ kind, instanceIds: [], sinceMs: T0, notifyAtMs: T0, pageAtMs: null }];
  expect(incidentWith(all(open(), summary({ impacts })))?.feltMs).toBe(feltMs);
});

it('of more than eight affected members, the others are only named', () => {
  const members = [11, 12, 13, 14, 15, 16, 17, 18].map(sick);
  expect(incidentWith(open({ members }))?.otherMembers).toBeUndefined();
  expect(incidentWith(all(open({ members }), evicting(3)))?.otherMembers).toEqual(['i-3']);
});

describe('a new estimate of the session loss', () => {
  const half = { extent: 'some', percent: 50, detail: 'old', atMs: T0 - 9_000 };
  const pending = open({ loss: { ...half, isPending: true } });
  const some = (percent: number): Estimate => ({ extent: 'some', percent, detail: 'new' });

  it.each<[string, string, Change, Estimate]>([
    ['is larger', 'new', pending, some(67)],
    ['is smaller', 'old', pending, some(33)],
    ['is smaller, but follows the closing message', 'new', open({ loss: half }), some(33)],
    ['is smaller, but comes from a traffic switch', 'new', all(pending, state({ active: 'green' })), some(33)],
    ['is of unknown extent', 'old', pending, { extent: 'unknown', detail: 'new' }],
  ])('that %s leaves the %s one on record', (_, detail, change, loss) => {
    expect(incidentWith(change, loss)?.loss?.detail).toBe(detail);
  });
});

describe('the session loss by separated members', () => {
  const times = { failingSinceMs: T0, untilMs: T0, askedAtMs: T0 };
  const out = (more: Partial<DeregisteredMember> = {}): Change =>
    state({
      aside: [{ ...THIRD, ...times, isOut: true, service: null, ...more }],
    });
  const alone = node(3, { isAlone: true });
  const island = evicting(3, { condition: 'Island' });
  const evicted = all(island, open({ hasServedApart: true }));

  it.each<[string, string | undefined, Change]>([
    ['a split-brain has ended', 'some', open({ cluster: 'Split', hasServedApart: true })],
    ['only one of its sides got requests', 'unknown', open({ cluster: 'Split' })],
    ['a split-brain goes on', 'unknown', all(open({ cluster: 'Split' }), cluster('Split'))],
    ['an island has merged', 'unknown', open({ members: [{ ...sick(3), condition: 'Island' }] })],
    ['a registered member runs alone', 'unknown', all(alone, out({ isOut: false }))],
    [
      'the eviction of an island is not confirmed yet',
      'unknown',
      all(evicting(3, { condition: 'Island', confirmedAtMs: null }), node(3, { condition: 'Island' })),
    ],
    ['a member runs alone', 'unknown', alone],
    ['it runs alone while deregistered', undefined, all(alone, out())],
    ['it runs alone while another is deregistered', 'unknown', all(alone, out({ instanceId: 'i-2' }))],
    ['an island is evicted', 'some', evicted],
    ['that island was deregistered only after it got requests', 'some', all(evicted, out())],
    ['that island never got a request', undefined, island],
    [
      'that island is a deregistered process that never joined',
      undefined,
      all(evicted, out(), memory(3, { uuid: 'new' })),
    ],
  ])('if %s is: %s', (_, extent, change) => {
    expect(incidentWith(all(open(), change))?.loss?.extent).toBe(extent);
  });
});

describe('an affected member', () => {
  const times = { startedAtMs: T0 - 30_000, phaseSinceMs: T0 };
  const restarted = state({
    restarts: [{ ...THIRD, ...times, fence: 1, cause: 'killed', orderId: null, commandId: null, phase: 'rejoined' }],
  });
  const commandedKill = {
    number: 1,
    atMs: sick(3).sinceMs,
    action: 'kill',
    target: 'i-3',
    fence: 1,
    because: '',
    request: { id: 'o', by: 'ana', reason: 'it hangs' },
    result: 'done',
  };

  it.each<[string, Partial<Affected>, Change]>([
    ['is healthy again', { fate: 'recovered' }, all()],
    ['was taken by Auto Scaling', { fate: 'taken' }, open({ members: [{ ...sick(3), fate: 'taken' }] })],
    [
      'has had a failed restart',
      { restart: 'failed' },
      all(restarted, open({ members: [{ ...sick(3), restart: 'failed' }] })),
    ],
    [
      'was restarted on request',
      { askedBy: 'ana', restart: 'rejoined' },
      all(restarted, open({ members: [{ ...sick(3), askedBy: 'ana' }] })),
    ],
    ['is still starting', { fate: 'sick' }, node(3, { condition: 'Starting' })],
    ['has rejoined after a restart', { restart: 'rejoined' }, restarted],
    ['is evicted after its restart', { restart: 'failed' }, all(restarted, evicting(3))],
    [
      'is evicted by a command',
      { askedBy: 'ana: it hangs' },
      all(state({ actionLog: { entries: [commandedKill], count: 1, notified: 0, closed: 0 } }), evicting(3)),
    ],
    [
      'fails again after a restart that succeeded',
      { restart: 'rejoined' },
      all(restarted, evicting(3), open({ members: [{ ...sick(3), restart: 'rejoined' }] })),
    ],
  ])('that %s is recorded with %j', (_, expected, change) => {
    expect(incidentWith(all(open({ members: [sick(3)] }), change))?.members).toMatchObject([expected]);
  });

  const hung = decide({ nodes: { 3: { 1: 'hung' } }, policy: { mode: 'shadow' }, untilS: 14 }).situation;

  it('is the only one to get the time at which act mode would have evicted it', () => {
    const { members = [] } = incidentWith(open({ members: [sick(2)] }), null, hung) ?? {};
    expect(members.map(({ dueAtMs }) => dueAtMs)).toEqual([undefined, T0 + 14_000]);
  });

  it('gets that time even if it was recorded earlier', () => {
    expect(incidentWith(open({ members: [sick(3)] }), null, hung)?.members[0]?.dueAtMs).toBe(T0 + 14_000);
  });

  it('gets its own time at which act mode would have evicted it, after another member has got one', () => {
    const { members = [] } = incidentWith(open({ members: [{ ...sick(2), dueAtMs: T0 }] }), null, hung) ?? {};
    expect(members.map(({ dueAtMs }) => dueAtMs)).toEqual([T0, T0 + 14_000]);
  });
});

it.each<[string, boolean, Partial<Incident>]>([
  ['nothing else', true, {}],
  ['no affected member left', false, { members: [] }],
  ['a loss of quorum', false, { cluster: 'QuorumLost' }],
  ['a failover', false, { failover: { path: 'move', to: 'green', because: '', end: 'done' } }],
  ['lost sessions', false, { loss: { extent: 'some', detail: '', atMs: T0 } }],
])('an incident with a rehearsed failure and %s is only a rehearsal: %s', (_, expected, change) => {
  expect(isRehearsal({ ...INCIDENT, members: [{ ...sick(3), isRehearsal: true }], ...change })).toBe(expected);
});

it('a new incident dates from the failure of a member that is already being evicted', () => {
  const suspicion = { evidence: 'stuck', sinceMs: T0 - 9_000, ripeAtMs: T0, cause: '' } as const;
  expect(incidentWith(all(node(3, { suspicion }), evicting(3)))?.sinceMs).toBe(T0 - 9_000);
});

it.each([
  [{}, 'too slow'],
  [{ isStandbyFit: true }, undefined],
] as const)('a rollback with %j is recorded as the failure: %s', (more, failure) => {
  const failover = {
    ...failoverTo(),
    phase: 'undo',
    undoneFor: 'too slow',
    abortedFor: null,
    isSwitchAsked: false,
    ...more,
  } as const;
  expect(incidentWith(all(open(), state({ failover })))?.failoverFailure).toBe(failure);
});
