/** Which problem a fleet's stored state amounts to, and whether that notifies or pages. */
import { describe, expect, it } from 'vitest';
import { type Problem, situationOf } from '../../../../src/core/alerting/problem.ts';
import { problemsOf } from '../../../../src/core/alerting/problems.ts';
import { type State, withNode } from '../../../../src/core/model/state.ts';
import type { Eviction } from '../../../../src/core/model/stored/eviction.ts';
import { toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import type { GroupState, MemberState } from '../../../../src/core/model/stored/group.ts';
import type {
  Impact,
  Incident,
  NotificationState,
  StoredBlock,
  Summary,
} from '../../../../src/core/model/stored/history.ts';
import { failoverTo } from '../../../support/core/failover.ts';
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
const problemOf = (topic: string, ...facts: Facts[]): Problem | undefined =>
  problemsOf(situationOf(facts.reduce(withFacts, HEALTHY), null)).find((each) => each.topic === topic);
const levelOf = (topic: string, ...facts: Facts[]): string => problemOf(topic, ...facts)?.level ?? 'none';
type Row = [string, string, Facts];

it.each<[string, string, number, { obstacle?: string }]>([
  ['is about to be replaced', 'none', 0, {}],
  ['has not been replaced for a minute', 'page', 60_000, {}],
  ['may only have been restarted on request', 'notice', 0, { obstacle: 'unconfirmed' }],
  ['has had unconfirmed exits for ten minutes', 'page', 600_000, { obstacle: 'unconfirmed' }],
])('a member in a crash loop that %s: %s', (_, level, forMs, more) => {
  const crashLoops = [{ instanceId: 'i-3', sinceMs: T0 - forMs, ...more }];
  expect(levelOf('crashes', { summary: { crashLoops } })).toBe(level);
});

it('failing reads of instance status page only after a departure has been reported', () => {
  const unread = { group: { unreadSinceMs: { impairments: T0 - 200_000 } } };
  expect(levelOf('unread', unread, { told: { topics: ['departure'] } })).toBe('page');
  expect(levelOf('unread', unread)).toBe('none');
});

it.each<[string, string, Facts]>([
  ['nothing waits for them', 'none', {}],
  [
    'a suspension waits for them',
    'page',
    { still: { side: 'blue', processes: ['HealthCheck'], badAtMs: T0, untilMs: T0 } },
  ],
  ['a handover waits for them', 'page', { handover: { sinceMs: T0, leavers: ['i-3'], members: 3 } }],
])('failing reads of AWS, if %s: %s', (_, level, facts) => {
  expect(
    levelOf('unread', { group: { unreadSinceMs: { impairments: T0 - 200_000, targets: T0 - 200_000 } } }, facts),
  ).toBe(level);
});

const IDLE: Facts = { incident: INCIDENT, third: { noTraffic: { sinceMs: T0 - 600_000, cause: 'unhealthy' } } };
const ASKED = { ...THIRD, askedAtMs: T0, commandId: null };
const OUT = { ...ASKED, failingSinceMs: T0, untilMs: T0, isOut: true, service: null };

it.each<Row>([
  ['nothing explains it', 'page', {}],
  ['Quorate has deregistered it', 'none', { aside: [OUT] }],
  ['the whole group gets none', 'none', { summary: { impacts: [impact('unrouted')] } }],
])('a member has had no traffic for ten minutes, and %s: %s', (_, level, facts) => {
  expect(levelOf('idle', IDLE, facts)).toBe(level);
});

it('a member that runs out of memory notifies, unless an action has a message of its own', () => {
  const summary = { fills: [{ instanceId: 'i-2', of: 'heap', atMs: T0 + 600_000 }] };
  expect(levelOf('memory', { summary })).toBe('notice');
  expect(levelOf('memory', { summary, evictions: [EVICTION] })).toBe('none');
});

it.each<Row>([
  ['lacks a member', 'page', {}],
  ['cannot be observed', 'none', { group: { cluster: 'Blind' } }],
  ['has a member without traffic', 'none', IDLE],
  ['has a member without traffic, and too few members', 'page', { ...IDLE, summary: { isShort: true } }],
  ['has just changed its condition', 'none', { group: { clusterSinceMs: T0 } }],
  ['has changed its condition since the page', 'page', { group: { clusterSinceMs: T0 }, told: { topics: ['short'] } }],
])('a cluster that is incomplete for ten minutes and %s: %s', (_, level, facts) => {
  const sinceMs = T0 - 600_000;
  const degraded: Facts = { group: { cluster: 'Degraded', clusterSinceMs: sinceMs }, told: { sinceMs } };
  expect(levelOf('short', degraded, { summary: { isIncomplete: true } }, facts)).toBe(level);
  expect(levelOf('short', degraded, facts)).toBe('none');
});

it.each([
  ['backups', 'none'],
  ['launch', 'quiet'],
])('a %s problem that is not due yet is listed as: %s', (kind, level) => {
  expect(levelOf(kind, { summary: { impacts: [impact(kind, T0 + 9_000)] } })).toBe(level);
});

it.each<[string, string, boolean, { sinceMs?: number }]>([
  ['backups', 'members that left', false, { sinceMs: T0 }],
  ['backups', 'a split-brain', true, {}],
  ['launch', 'members that left', true, { sinceMs: T0 }],
])('a page about %s, after sessions were lost to %s, is news: %s', (kind, _, isNews, more) => {
  const incident = { ...INCIDENT, loss: { extent: 'some', detail: '', atMs: T0, ...more } };
  expect(problemOf(kind, { incident, summary: { impacts: [impact(kind)] } })?.keys.includes(kind)).toBe(isNews);
});

describe('an action that has been blocked for 10 s', () => {
  const blockedBy = (rail: string, more: Partial<StoredBlock> = {}): Facts => ({
    summary: { holds: [{ rail, instanceId: 'i-3', reason: '', untilMs: null, ...more }] },
    told: { heldSinceMs: T0 - 10_000 },
  });
  const report = { askedAtMs: T0, service: 'inactive', startedAtMs: null, isUnsure: true } as const;

  it.each<Row>([
    ['hurts nobody', 'quiet', {}],
    ['hurts its peers', 'page', { third: { condition: 'Zombie' } }],
    ['fails requests', 'page', { summary: { impacts: [impact('member')] } }],
    ['may hold the last copy', 'page', blockedBy('I13')],
    ['is within its restart grace', 'none', blockedBy('I15')],
    ['can be evicted in a minute', 'none', blockedBy('I5', { untilMs: T0 + 60_000 })],
    ['can be evicted in an hour', 'quiet', blockedBy('I5', { untilMs: T0 + 3_600_000 })],
    ['is awaited for a minute', 'quiet', blockedBy('I5', { untilMs: T0 + 60_000, code: 'awaited' })],
    ['is watched in shadow mode', 'none', { summary: { mode: 'shadow' } }],
    ['cannot be observed', 'none', { group: { cluster: 'Blind' } }],
    ['may have crashed unnoticed', 'page', { asked: [{ ...ASKED, isExhausted: false, report }] }],
    ['is reported as a failed launch', 'none', { summary: { impacts: [impact('launch')] } }],
  ])('on a member that %s: %s', (_, level, facts) => {
    expect(levelOf('held', blockedBy('I5'), facts)).toBe(level);
  });

  it('by a back-off is news only until there has been a page', () => {
    expect(problemOf('held', blockedBy('I16'))?.keys).toHaveLength(1);
    expect(problemOf('held', blockedBy('I16'), { told: { pagedAtMs: T0 } })?.keys).toEqual([]);
  });
});

it('an application that fails on some members has no page of its own once it is left to Auto Scaling', () => {
  const group = { usersFail: null, symptomsSinceMs: T0 - 600_000 };
  const still = { side: 'blue', processes: [], badAtMs: T0, curingAtMs: T0 - 300_000, untilMs: T0 } as const;
  expect(levelOf('short', { group })).toBe('page');
  expect(
    levelOf('left', { group, still: { side: 'blue', processes: ['HealthCheck'], badAtMs: T0, untilMs: T0 } }),
  ).toBe('none');
  expect(['short', 'left'].map((topic) => levelOf(topic, { group, still }))).toEqual(['none', 'page']);
});

it('a session copy with a known problem pages only once the traffic has been switched', () => {
  const failover = failoverTo({ copyProblem: 'entries differ' });
  expect(levelOf('sessions', { failover })).toBe('none');
  expect(levelOf('sessions', { failover: toForwardPhase(failover, 'drain'), active: 'green' })).toBe('page');
});

it.each([
  ['a progress message', 'Stuck', 'notice'],
  ['no message, as a failed launch', 'Dead', 'none'],
] as const)('evicting a member that never was healthy sends %s, if it is %s', (_, condition, level) => {
  expect(levelOf('eviction', { evictions: [{ ...EVICTION, condition }], third: { hasWorked: false } })).toBe(level);
});

it.each([
  ['Ghost', ['i-3'], 'none'],
  ['Ghost', [], 'notice'],
  ['Dead', [], 'notice'],
  ['Stuck', ['i-3'], 'notice'],
] as const)('evicting a member that is %s, while Auto Scaling drains %j, sends: %s', (condition, draining, level) => {
  expect(levelOf('eviction', { evictions: [{ ...EVICTION, condition }], summary: { draining } })).toBe(level);
});

describe('announced departures', () => {
  const departures = { leavers: ['i-2', 'i-3'], members: 3, percent: 33 };
  const handover = { sinceMs: T0, leavers: departures.leavers, members: 3 };
  const outrun = { ...departures, percent: 0, isOutrun: true } as const;
  const scaling = { group: 'app', region: 'eu-west-1' };
  const backupCount = { count: 0, atMs: T0 };
  const lone = { departures: { leavers: ['i-3'], members: 1, percent: 100 } };
  const TOGETHER = 'members-are-leaving-together';

  it.each<[string, string | undefined, Facts]>([
    ['without a handover', TOGETHER, {}],
    ['during a handover', undefined, { handover }],
    [
      'during a handover that fails',
      'members-leave-without-a-backup',
      { handover: { ...handover, problem: 'noBackups' } },
    ],
    ['from maps without backups', 'members-leave-without-a-backup', { backupCount }],
    ['of the only member', TOGETHER, { backupCount, summary: lone }],
    ['that outrun new members', 'terminations-outrun-new-members', { summary: { departures: outrun, scaling } }],
    ['that outrun new members of an unnamed group', TOGETHER, { summary: { departures: outrun } }],
  ])('%s: %s', (_, section, facts) => {
    expect(problemOf('departure', { summary: { departures } }, facts)?.section).toBe(section);
  });
});

it.each([
  ['is only possible', 'none', {}],
  ['may have happened between two ticks', 'notice', { isUnseen: true }],
  ['is likely', 'loss', { isLikely: true }],
] as const)('a session loss of unknown extent that %s: %s', (_, level, more) => {
  const loss = { extent: 'unknown', detail: '', isPending: true, atMs: T0, ...more } as const;
  expect(levelOf('sessions', { incident: { ...INCIDENT, loss } })).toBe(level);
});

it.each([
  [[], true],
  [['sessions'], false],
])('a total loss before a failover has switched, after messages about %j, is news: %s', (topics, isNews) => {
  const incident: Incident = { ...INCIDENT, loss: { extent: 'all', detail: '', isPending: true, atMs: T0 } };
  expect(
    problemOf('sessions', { incident, failover: failoverTo(), told: { topics } })?.keys.includes('all sessions'),
  ).toBe(isNews);
});
