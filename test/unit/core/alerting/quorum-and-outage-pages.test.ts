/** When lost quorum and failing requests page, and what those pages add and refer to. */
import { describe, expect, it } from 'vitest';
import { type Problem, situationOf } from '../../../../src/core/alerting/problem.ts';
import { problemsOf } from '../../../../src/core/alerting/problems.ts';
import { type State, withNode } from '../../../../src/core/model/state.ts';
import type { Eviction } from '../../../../src/core/model/stored/eviction.ts';
import type { GroupState, MemberState } from '../../../../src/core/model/stored/group.ts';
import type { Impact, NotificationState, Summary } from '../../../../src/core/model/stored/history.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const HEALTHY = w.quorate();
const UNTOLD = { sinceMs: T0, heldSinceMs: null, atMs: null, topics: [], victims: [], wellSinceMs: null };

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

describe('lost quorum', () => {
  const lost: Facts = { group: { cluster: 'QuorumLost' } };
  const fresh = { impacts: [impact('quorum', T0 + 9_000)] };

  it.each<Row>([
    ['is not confirmed yet', 'quiet', { summary: fresh }],
    ['returns after its page', 'page', { summary: fresh, told: { topics: ['no quorum'] } }],
    ['has no impact', 'none', { summary: { impacts: [] } }],
    ['was stored by a version without impacts', 'page', {}],
  ])('that %s: %s', (_, level, facts) => {
    expect(levelOf('lost', lost, facts)).toBe(level);
  });

  it.each([
    ['dropped-members', 'i-3'],
    ['missing-members', null],
  ])('that is repairable refers to %s if the third slot holds %s', (section, third) => {
    const seats = ['i-1', 'i-2', third].map((instanceId, seat) => ({ seat, instanceId }));
    expect(problemOf('lost', lost, { group: { seats }, summary: { isRepairable: true } })?.section).toBe(section);
  });
});

describe('the page about lost quorum', () => {
  const lost: Facts = { group: { cluster: 'QuorumLost' }, summary: { isRepairable: true, failover: 'auto' } };
  const hold = { rail: 'I2', instanceId: null, reason: '', untilMs: null };

  it.each<[string, string[], Facts]>([
    ['nothing is blocked', [], {}],
    ['the fleet is blocked without an end', ['decision'], { summary: { holds: [hold] } }],
    ['the cluster is stalled', ['decision', 'stalled'], { summary: { isStalled: true } }],
  ])('if %s, adds %j', (_, keys, facts) => {
    expect(problemOf('lost', lost, facts)?.keys.filter((key) => ['decision', 'stalled'].includes(key))).toEqual(keys);
  });

  it.each<Row>([
    ['nothing is under way', 'dropped-members', {}],
    ['a member is being evicted', 'missing-members', { evictions: [EVICTION] }],
    [
      'a failover is offered',
      'quorum-lost',
      { summary: { holds: [{ ...hold, override: { name: 'failover', cause: '' } }] } },
    ],
    ['a failover is under way', 'quorum-lost', { failover: failoverTo() }],
  ])('if %s, refers to %s', (_, section, facts) => {
    expect(problemOf('lost', lost, facts)?.section).toBe(section);
  });
});

describe('failing requests', () => {
  const failing = { ...impact('requests'), seenAtMs: T0 };
  const doubt = impact('quorum', T0 + 9_000);

  it('page, unless quorum is in doubt', () => {
    expect(levelOf('users', { summary: { impacts: [failing] } })).toBe('page');
    expect(levelOf('users', { summary: { impacts: [failing, doubt] } })).toBe('notice');
  });

  it('are only a notice if the load balancer routes around them', () => {
    expect(problemOf('requests', { summary: { impacts: [{ ...failing, pageAtMs: null }] } })?.level).toBe('notice');
  });

  const early = { ...failing, pageAtMs: T0 + 9_000 };
  const suspects = [{ instanceId: 'i-3', cause: '', sinceMs: T0, ripeAtMs: T0 + 5_000 }];

  it.each<[string, boolean, Partial<Summary>]>([
    ['in act mode', true, {}],
    ['in shadow mode', false, { mode: 'shadow' }],
    ['while it is blocked', false, { holds: [{ rail: 'I9', instanceId: 'i-3', reason: '', untilMs: null }] }],
    ['while quorum is in doubt', false, { impacts: [early, doubt] }],
  ])('announce the eviction of the only suspect %s: %s', (_, expected, more) => {
    expect(problemOf('users', { summary: { impacts: [early], suspects, ...more } })?.keys.includes('eviction')).toBe(
      expected,
    );
  });
});
