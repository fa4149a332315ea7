/** When a fleet's problems send a page, a reminder or the closing message. */
import { describe, expect, it } from 'vitest';
import { tellPeople } from '../../../../src/core/alerting/notifications.ts';
import { situationOf } from '../../../../src/core/alerting/problem.ts';
import { problemsOf } from '../../../../src/core/alerting/problems.ts';
import { healthOf } from '../../../../src/core/alerting/recovery.ts';
import { activeGroupState, type State, withNode } from '../../../../src/core/model/state.ts';
import type { Eviction } from '../../../../src/core/model/stored/eviction.ts';
import type { GroupState, MemberState } from '../../../../src/core/model/stored/group.ts';
import type { Impact, Incident, NotificationState, Summary } from '../../../../src/core/model/stored/history.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const HEALTHY = w.quorate();
const UNTOLD = { sinceMs: T0, heldSinceMs: null, atMs: null, topics: [], victims: [], wellSinceMs: null };
const OPEN = { sinceMs: T0 - 900_000, endedMs: null, quietSinceMs: null, feltMs: 0, members: [] };
const INCIDENT: Incident = { ...OPEN, mode: 'act', cluster: 'Degraded', because: '' };

interface Facts extends Partial<Omit<State, 'summary' | 'told'>> {
  readonly summary?: Partial<Summary>;
  readonly told?: Partial<NotificationState>;
  readonly group?: Partial<GroupState>;
  readonly third?: Partial<MemberState>;
}
const withFacts = (state: State, { summary, told, group = {}, third = {}, ...rest }: Facts): State => ({
  ...withNode(w.withActiveGroup(state, group), 'i-3', third),
  ...rest,
  summary: { ...state.summary!, ...summary },
  told: { ...UNTOLD, ...state.told, ...told },
});
const impact = (kind: string, dueAtMs = T0): Impact => ({
  kind,
  instanceIds: ['i-3'],
  sinceMs: T0 - 30_000,
  notifyAtMs: dueAtMs,
  pageAtMs: dueAtMs,
});
const THIRD = { instanceId: 'i-3', address: w.addressOf(3) };
const TIMES = { failingSinceMs: T0, startedAtMs: T0, confirmedAtMs: T0, evictedAtMs: null };
const EVICTION: Eviction = {
  ...THIRD,
  ...TIMES,
  fence: 1,
  condition: 'Stuck',
  begunBy: 'tolerance',
  orderId: null,
  rungs: [],
};
const momentOf = (...facts: Facts[]): string =>
  tellPeople(facts.reduce(withFacts, HEALTHY), null).message?.moment ?? 'none';
const healthIn = (state: State): string => healthOf(situationOf(state, null), problemsOf(situationOf(state, null)));
type Row = [string, string, Facts];

const DOWN = { leftDown: ['i-3'] };
const outage = { sinceMs: T0 - 30_000, seenAtMs: T0 - 1_000, affected: [] };

it.each<Row>([
  ['a member that stays down', 'person', { summary: DOWN }],
  [
    'a member that stays down while quorum is in doubt',
    'begun',
    { summary: { ...DOWN, impacts: [impact('quorum', T0 + 9_000)] } },
  ],
  ['a failed launch during an outage', 'begun', { summary: { outage, impacts: [impact('launch')] } }],
  ['a group without traffic during an outage', 'person', { summary: { outage, impacts: [impact('unrouted')] } }],
  [
    'a further stage of lost quorum',
    'begun',
    { summary: { impacts: [impact('quorum')] }, group: { cluster: 'QuorumLost' }, told: { topics: ['no quorum'] } },
  ],
])('after a page, the message about %s is: %s', (_, moment, facts) => {
  const episodes = [{ sinceMs: INCIDENT.sinceMs, feltBeforeMs: 0, level: 'page' }];
  expect(momentOf({ incident: { ...INCIDENT, episodes } }, facts)).toBe(moment);
});

it.each<[string, Facts]>([
  ['no incident', {}],
  ['an incident without episodes', { incident: INCIDENT }],
])('a problem pages if an earlier version has stored %s', (_, facts) => {
  expect(momentOf({ summary: DOWN }, facts)).toBe('person');
});

it.each<Row>([
  ['is healthy', 'over', {}],
  ['still has the problem', 'reminder', { summary: { impacts: [impact('backups')] } }],
  [
    'still has a reported routing fault, long after an outage',
    'reminder',
    { summary: { impacts: [impact('unrouted')] }, told: { topics: ['unrouted page', 'unrouted'] } },
  ],
  [
    'still has a failed read',
    'none',
    { group: { unreadSinceMs: { targets: T0 - 200_000 } }, told: { topics: ['unread'] } },
  ],
  ['has had failing requests a second ago', 'none', { summary: { outage } }],
  ['has no problem, but has not recovered', 'none', { summary: { isIncomplete: true } }],
  [
    'still has a blocked action',
    'none',
    { summary: { holds: [{ rail: 'I15', instanceId: 'i-3', reason: '', untilMs: null }] } },
  ],
])('15 minutes after a page, the message about a fleet that %s is: %s', (_, moment, facts) => {
  expect(momentOf({ told: { atMs: T0 - 900_000, topics: ['backups page', 'backups'] } }, facts)).toBe(moment);
});

describe('a fleet', () => {
  const holders = [{ instanceId: 'i-3', uuid: 'u', goneAtMs: T0, measured: 'awaited' }];
  const group = { usersFail: { sinceMs: T0 - 60_000, ripeAtMs: T0 } };
  const told = { topics: ['launch'] };

  it.each<Row>([
    ['with healthy members', 'recovered', {}],
    ['whose application fails', 'troubled', { group }],
    [
      'whose failing application was part of a past outage',
      'unsettled',
      { group, summary: { outage, impacts: [impact('requests')] } },
    ],
    [
      'with a brief sign of failing requests',
      'unsettled',
      { summary: { signs: [{ kind: 'silent', instanceIds: ['i-3'], count: 1, of: 3, sinceMs: T0 }] } },
    ],
    [
      'whose targets cannot be read after a message',
      'unsettled',
      { group: { unreadSinceMs: { targets: T0 - 1_000 } }, told: { atMs: T0 } },
    ],
    ['whose loss is being measured', 'unsettled', { summary: { holders } }],
    ['with an eviction before its final check', 'unsettled', { evictions: [{ ...EVICTION, confirmedAtMs: null }] }],
    ['whose evicted instance only drains', 'recovered', { evictions: [{ ...EVICTION, evictedAtMs: T0 }] }],
    ['that is scaling out', 'recovered', { summary: { isShort: true } }],
    ['that is scaling out after a failed launch', 'unsettled', { summary: { isShort: true }, told }],
    ['that has all its members after a failed launch', 'recovered', { told }],
  ])('%s is %s', (_, health, facts) => {
    expect(healthIn(withFacts(HEALTHY, facts))).toBe(health);
  });

  it('recovers despite a failing application check only if that check has never passed', () => {
    const { usersFail: _, ...blue } = { ...activeGroupState(HEALTHY), symptomsSinceMs: T0 };
    const neverPassed = { ...HEALTHY, sides: { ...HEALTHY.sides, blue } };
    expect(healthIn(neverPassed)).toBe('recovered');
    expect(healthIn(w.withActiveGroup(neverPassed, { usersFail: null }))).toBe('unsettled');
  });
});

it.each([
  ['without an end', 'act', null, { isListed: true, isSent: true }],
  ['without an end', 'shadow', null, { isListed: true, isSent: false }],
  ['that will expire', 'act', T0 + 1, { isListed: true, isSent: false }],
  ['that has expired', 'act', T0, { isListed: false, isSent: false }],
])(
  'only a pause that can be forgotten gets a reminder: one %s in %s mode',
  (_, mode, untilMs, { isListed, isSent }) => {
    const state = withFacts(HEALTHY, { summary: { mode }, reminders: { paused: T0 } });
    const pause = { by: 'ana', reason: 'work', atMs: T0 - 1_800_000, untilMs };
    expect(problemsOf(situationOf(state, pause)).length > 0).toBe(isListed);
    expect(tellPeople(state, pause).message?.topic).toBe(isSent ? 'paused' : undefined);
  },
);

const retained = { side: 'green', sinceMs: T0, processes: [], untilMs: T0 } as const;
const silences = (...agesMs: number[]): Facts => {
  const recent = agesMs.map((ageMs) => ({ instanceId: 'i-3', endedAtMs: T0 - ageMs, lastedMs: 2_000 }));
  return { silences: { watchedSinceMs: 0, longest: [], recent } };
};

it.each<[string, readonly string[], Facts]>([
  ['a retained old group', ['retained'], { retained }],
  ['an old group that is being retired', [], { retained: { ...retained, retiring: { orderId: 'o', sinceMs: T0 } } }],
  ['an old group that may be serving', [], { retained, summary: { impacts: [impact('unrouted')] } }],
  ['three brief silences in a minute', ['silences'], silences(10_000, 5_000, 0)],
  ['three brief silences at once', [], silences(2_000, 1_000, 0)],
  ['a suspension', ['suspended'], { still: { side: 'blue', processes: ['HealthCheck'], badAtMs: T0, untilMs: T0 } }],
  ['a suspension of no process', [], { still: { side: 'blue', processes: [], badAtMs: T0, untilMs: T0 } }],
  ['two brief silences in a minute', [], silences(10_000, 0)],
])('the advice about %s is %j', (_, topics, facts) => {
  const advice = problemsOf(situationOf(withFacts(HEALTHY, facts), null)).filter(({ level }) => level === 'advice');
  expect(advice.map(({ topic }) => topic)).toEqual(topics);
});

it('of the reminders whose cause has ended, only the one about silences keeps its next time', () => {
  const state = withFacts(HEALTHY, { reminders: { paused: T0 + 60_000, silences: T0 + 60_000 } });
  expect(tellPeople(state, null).state.reminders).toEqual({ silences: T0 + 60_000 });
});

it('the first problem that needs an operator pages during an outage too', () => {
  expect(momentOf({ incident: INCIDENT, summary: { outage, impacts: [impact('launch')] } })).toBe('person');
});
