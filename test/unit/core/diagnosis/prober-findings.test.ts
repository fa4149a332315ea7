/** How the findings of several probers, and the member lists in them, are combined. */
import { describe, expect, it } from 'vitest';
import { reportsOf } from '../../../../src/core/diagnosis/backup-answers.ts';
import { answersRechecks, rechecksAfter } from '../../../../src/core/diagnosis/late-responses.ts';
import { answersInTime, isReplyDue } from '../../../../src/core/diagnosis/latency.ts';
import { majorityPartitionOf, withEc2Addresses } from '../../../../src/core/diagnosis/membership.ts';
import { knownOf, processIn } from '../../../../src/core/diagnosis/process.ts';
import {
  remarkOf,
  roundList,
  selfRemedy,
  unreadableListReason,
  verdictOf,
  withSharedLists,
} from '../../../../src/core/diagnosis/round.ts';
import { peerVerdict } from '../../../../src/core/facts/peer-links.ts';
import type { Failure, ProbeResult, Round, ViewMember } from '../../../../src/core/model/observed/probes.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;
const QUORATE = w.quorate();
const OBSERVATION = judged(QUORATE, w.observationAt(T0, w.HEALTHY_THREE));

/** What a finding has beyond that of a healthy member without a member list. */
type Finding = Partial<ProbeResult>;
const HEALTHY: ProbeResult = {
  judgement: { says: 'works' },
  answered: { health: true, view: true },
  members: null,
  application: w.works().application,
  memory: null,
  told: [],
};
const roundOf = (findings: Readonly<Record<number, Finding>>, observer = 'probe-a'): Round => ({
  observer,
  sighted: true,
  crossings: [],
  findings: Object.fromEntries(Object.entries(findings).map(([n, each]) => [`i-${n}`, { ...HEALTHY, ...each }])),
});
/** Each prober's finding for member 1. */
const roundsOf = (findings: readonly Finding[]) => findings.map((each, at) => roundOf({ 1: each }, `probe-${at}`));
const fails = (evidence: Failure['evidence'], more: Partial<Failure> = {}): Finding => ({
  judgement: { says: 'fails', evidence, cause: '', ...more },
});
const takes = (ms: number): Finding => ({ latency: { fastestMs: ms, slowestMs: ms } });
const entry = (n: number, uuid = `uuid-${n}`): ViewMember => ({ address: w.addressOf(n), uuid });
const UNREADABLE: Finding = { judgement: { says: 'unreadable', cause: '', remedy: '' } };

it.each<[string, string, readonly Finding[], boolean?]>([
  ['one prober sees a stall, and the other a prompt reply', 'fails', [fails('stuck'), takes(2)]],
  ['one prober sees a stall, and the other a late reply', 'works', [fails('stuck'), takes(900)]],
  ['one partition is stalled, and another replies late', 'fails', [{ ...fails('stuck'), ...takes(900) }]],
  ['a slow reply is still expected', 'works', [fails('stuck')], true],
  ['a slow reply is overdue', 'fails', [fails('stuck', { isPartial: true, isOverdue: true })], true],
  ['no prober can read its responses', 'unreadable', [UNREADABLE, UNREADABLE]],
  ['one prober can read its responses', 'works', [UNREADABLE, {}]],
])('the verdict on a member when %s: %s', (_, verdict, findings, isDue) => {
  expect(verdictOf('i-1', roundsOf(findings), undefined, isDue).verdict).toBe(verdict);
});

it('a warning about a member is shown only if every prober reports it', () => {
  expect(remarkOf('i-1', roundsOf([{ remark: 'on port 5702' }, { remark: 'on port 5702' }]))).toContain('5702');
  expect(remarkOf('i-1', roundsOf([{ remark: 'on port 5702' }, {}]))).toBe('');
  expect(remarkOf('i-1', [])).toBe('');
});

it('a link works if any prober gets an answer over it, whichever reports first', () => {
  const verdictFrom = (...answers: ('ok' | 'silent')[]) => {
    const rounds = answers.map((answer) => ({ ...roundOf({}), crossings: [w.crossing(1, 2, answer)] }));
    return peerVerdict('i-2', rounds, ['i-1']);
  };

  expect(verdictFrom('silent', 'silent')).toBe('unreached');
  expect([verdictFrom('ok', 'silent'), verdictFrom('silent', 'ok')]).toEqual(['reached', 'reached']);
});

describe('slow responses', () => {
  it.each<[string, boolean, Finding]>([
    ['a stall', true, fails('stuck')],
    ['a health response without a member list', true, { ...fails('silence'), cluster: { chosen: null } }],
    ['no response', false, fails('silence')],
    ['a health response and an OutOfMemoryError', false, { ...fails('fault'), cluster: { chosen: null } }],
  ])('a recheck that finds %s shows that the member is only slow: %s', (_, isSlow, finding) => {
    const rechecks = rechecksAfter(POLICY, undefined, 'i-1', { ...OBSERVATION, rechecks: roundsOf([finding]) });

    expect(rechecks !== undefined && answersRechecks({ rechecks })).toBe(isSlow);
  });

  it('a member has caught up only once it has served a read promptly', () => {
    expect([takes(2), takes(900), {}].map((each) => answersInTime('i-1', roundsOf([each])))).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('a missing reply is waited for only if the previous one missed the probe deadline too', () => {
    const isDueAfter = (tookMs: number) =>
      isReplyDue(POLICY, { late: { sinceMs: T0, seenAtMs: T0, tookMs } }, T0 + 1_000);

    expect([isDueAfter(900), isDueAfter(300)]).toEqual([true, false]);
  });
});

describe('member lists', () => {
  it.each<[string, ViewMember]>([
    ['an address', entry(2, '')],
    ['a UUID', entry(1)],
    ['a second member at an address', { ...entry(1, ''), hasNeighbour: true }],
  ])('that differ only in %s are kept apart', (_, other) => {
    const rounds = withSharedLists([roundOf({ 1: { members: [entry(1, '')] }, 2: { members: [other] } })]);

    expect(roundList('i-2', rounds)).toEqual([other]);
  });

  it('that two probers read from one member agree if they have the same addresses', () => {
    const listWith = (other: ViewMember) => roundList('i-1', roundsOf([{ members: [entry(2)] }, { members: [other] }]));

    expect(listWith(entry(2, 'restarted'))).toEqual([entry(2)]);
    expect(listWith(entry(3))).toBeNull();
  });

  it('are unreadable only if a prober reports that, and no other can read them', () => {
    expect(unreadableListReason('i-1', roundsOf([{}, {}]))).toBeNull();
    expect(unreadableListReason('i-1', roundsOf([{ noList: 'garbage' }, {}]))).toBe('garbage');
    expect(unreadableListReason('i-1', roundsOf([{ noList: 'garbage' }, { members: [entry(1)] }]))).toBeNull();
  });

  it('that the probers read during a membership change do not remove the member from the cluster', () => {
    const { sights } = w.HEALTHY_THREE;
    const rounds = [w.round('probe-a', sights), w.round('probe-b', { ...sights, 3: w.works(1, 2, 3, 4) })];

    expect(w.stepAt(QUORATE, T0 + 1_000, { sights, more: { rounds } }).cluster.core).toContain('i-3');
  });

  it.each([
    ['a UUID of its own', 'public-address', 'uuid-2'],
    ['the UUID of another member', 'same uuid as i-2', 'uuid-1'],
  ])('that omit a member with %s lead to the advice "%s"', (_, advice, self) => {
    const rounds = [roundOf({ 1: { self: 'uuid-1' }, 2: { self } })];

    expect(selfRemedy(w.instance(1), [w.addressOf(9)], rounds)).toContain(advice);
  });

  it.each<[string, number, readonly [listed: string, known: string], Finding]>([
    ['the member reports that UUID as its own', 2, ['uuid-2', ''], { self: 'uuid-2' }],
    ['the member hangs, but its UUID is known', 2, ['uuid-2', 'uuid-2'], fails('silence')],
    ['neither the entry nor the member has a UUID', 9, ['', ''], fails('silence')],
  ])('with an entry at a foreign address, when %s, list member %i', (_, n, [listedUuid, knownUuid], second) => {
    const first = { members: [entry(1), entry(9, listedUuid)], ...(listedUuid === '' && { self: 'uuid-1' }) };
    const rounds = withEc2Addresses([roundOf({ 1: first, 2: second })], {
      'i-1': entry(1),
      'i-2': entry(2, knownUuid),
    });

    expect(roundList('i-1', rounds)?.[1]?.address).toBe(w.addressOf(n));
  });

  it('give the probers the host name under which a member was last listed', () => {
    const rounds = [roundOf({ 1: { self: 'uuid-1', listedAs: 'cache-1.internal' } })];
    const { state } = w.stepAt(QUORATE, T0 + 1_000, { ...w.HEALTHY_THREE, more: { rounds } });

    expect(knownOf(activeGroupState(state), T0 + 1_000)['i-1']?.listedAs).toBe('cache-1.internal');
  });
});

/** `a:ab` is member a, which lists a and b. Member x is outside the group, and a was the oldest member. */
it.each([
  ['all members list each other', 'a:ab b:ab', 'ab'],
  ['a member does not list itself', 'a:ab b:ab c:ab', 'ab'],
  ['the only member does not list itself', 'a:b', ''],
  ['two instances have one address', 'a:ab b:ab b:ab', 'ab'],
  ['a side is as large only because of a member outside the group', 'a:ax b:bc c:bc', 'bc'],
  ['two members without UUIDs do not list each other', 'a:abc b:ab c:ac', 'ab'],
  ['they are reported in another order', 'c:ac b:ab a:abc', 'ab'],
])('the majority partition when %s (%s) is "%s"', (_, views, core) => {
  const listings = views
    .split(' ')
    .map((each) => ({ address: each.charAt(0), lists: each.slice(2).split(''), uuid: '' }));
  const found = majorityPartitionOf(listings, 'a', (address) => address === 'x');

  expect(found.toSorted().join('')).toBe(core);
});

describe('the process of a member that reports no member list', () => {
  const known = { ...activeGroupState(QUORATE).nodes['i-1']!, instanceId: 'i-1' };
  const processAfter = (change: Partial<typeof known>, peerUuids: readonly string[], gapMs = 1_000) => {
    const rounds = [roundOf({ 1: {} }), ...peerUuids.map((uuid) => roundOf({ 2: { members: [entry(1, uuid)] } }))];
    return processIn({ ...known, ...change }, { rounds, nowMs: T0 }, { gapMs, isBlindGap: false });
  };

  it.each([
    [['new', 'new'], 'new'],
    [['new', 'uuid-1'], 'uuid-1'],
    [['', ''], 'uuid-1'],
  ])('that its peers list as %j is "%s"', (peerUuids, uuid) => {
    expect(processAfter({}, peerUuids).uuid).toBe(uuid);
  });

  it.each([
    ['it is still listed', true, T0, 1_000],
    ['it was dropped', false, null, 1_000],
    ['it serves requests after a gap of 9 s', false, T0, 9_000],
  ])('and has no UUID is taken to be the same if %s: %s', (_, isSame, listedSinceMs, gapMs) => {
    expect(processAfter({ uuid: '', listedSinceMs }, [''], gapMs).answered.health).toBe(isSame);
  });
});

it.each([
  ['the side of the oldest member', 'a:a b:b', 'b', 'b'],
  ['the side with the lowest UUID, if the oldest member is gone', 'b:b a:a', 'z', 'a'],
  ['the members with the most links', 'a:ab b:abcd c:bcd d:bcd', 'z', 'bcd'],
  ['the member that is omitted, not the one that omits it', 'a:ab b:abc c:abc', 'z', 'bc'],
])('between equal claims, the cluster is %s', (_, views, oldest, core) => {
  const listings = views
    .split(' ')
    .map((each) => ({ address: each.charAt(0), lists: each.slice(2).split(''), uuid: each.charAt(0) }));

  expect(majorityPartitionOf(listings, oldest).toSorted().join('')).toBe(core);
});

it('a member has not caught up while another check fails', () => {
  expect(answersInTime('i-1', roundsOf([{ ...takes(2), ...fails('fault') }]))).toBe(false);
});

it('a backup state that the member did not tell is no report', () => {
  const copies = { areMade: false, ageMs: 0 };

  expect(reportsOf('i-1', roundsOf([{ copies }, { copies: { ...copies, isUntold: true } }]))).toEqual([copies]);
});
