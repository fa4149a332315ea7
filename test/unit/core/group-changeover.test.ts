/** What delays the changeover to the group that receives traffic, and what the state keeps of the previous group. */
import { expect, it } from 'vitest';
import { followedIn, withFollowedGroup } from '../../../src/core/group-by-tag.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { Eviction } from '../../../src/core/model/stored/eviction.ts';
import * as w from '../../support/core/observations.ts';

const { T0 } = w;
const QUORATE = w.quorate();
const FOLLOWING: State = { ...QUORATE, following: { group: 'web-1', doubt: null } };
const THIRD = { fence: 1, instanceId: 'i-3', address: w.addressOf(3), orderId: null, startedAtMs: T0 };
const REPLACED = {
  rung: 'replace',
  startedAtMs: T0,
  deadlineMs: T0,
  outcome: 'done',
  detail: '',
  commandId: null,
} as const;

const evicting = (change: Partial<Eviction> = {}): Partial<State> => {
  const times = { failingSinceMs: T0, confirmedAtMs: T0, evictedAtMs: null };
  return { evictions: [{ ...THIRD, ...times, condition: 'Zombie', begunBy: 'tolerance', rungs: [], ...change }] };
};
const restarting = (phase: string, more: { servingDueAtMs?: number } = {}): Partial<State> => ({
  restarts: [{ ...THIRD, cause: 'killed', phase, phaseSinceMs: T0, commandId: null, ...more }],
});

it.each<[string, boolean, Partial<State>]>([
  ['nothing is in progress', true, {}],
  ['a fence is in place', false, { fences: [{ ...THIRD, isMaster: false, untilMs: T0, hosts: [] }] }],
  [
    'health checks are suspended',
    false,
    { still: { side: 'blue', processes: ['HealthCheck'], badAtMs: T0, untilMs: T0 } },
  ],
  ['an eviction is not confirmed', true, evicting({ confirmedAtMs: null })],
  ['an evicted instance is only draining', true, evicting({ evictedAtMs: T0, rungs: [REPLACED] })],
  ['an evicted instance is not replaced yet', false, evicting({ evictedAtMs: T0 })],
  ['a draining victim is still a member', false, evicting({ rungs: [REPLACED] })],
  ['a killed member is not started yet', false, restarting('start')],
  ['a started member is joining', true, restarting('join')],
  ['a restarted member waits for traffic', true, restarting('rejoined', { servingDueAtMs: T0 })],
])('when %s, Quorate may change over: %s', (_, expected, change) => {
  expect(followedIn({ ...FOLLOWING, ...change })?.mayLeave).toBe(expected);
});

const withTrafficAt = (group: string, state: State): State => {
  const following = { group: 'web-1', traffic: { ok: true, value: group } } as const;
  return withFollowedGroup(state, { ok: true, value: w.inventoryOf([], { following }) });
};
const retiring = (instanceId: string): Partial<State> => {
  const progress = { phase: 'stop', phaseSinceMs: T0, isAsked: true, commandId: null } as const;
  return { retirement: { ...THIRD, ...progress, instanceId, because: '', desired: 3, veterans: [] } };
};
const UNCONFIRMED = evicting({ confirmedAtMs: null });

it.each<[string, number, Partial<State>]>([
  ['is confirmed', 1, evicting()],
  ['is not confirmed', 0, UNCONFIRMED],
  ['ends a graceful replacement', 1, { ...UNCONFIRMED, ...retiring('i-3') }],
  ['runs beside the replacement of another member', 0, { ...UNCONFIRMED, ...retiring('i-2') }],
])('when the traffic leaves and an eviction %s, %i remain', (_, expected, change) => {
  expect(withTrafficAt('web-2', { ...FOLLOWING, ...change }).evictions).toHaveLength(expected);
});

it('a fleet that begins to select its group by tag keeps what it knows about its members', () => {
  expect(withTrafficAt('web-1', QUORATE)).toEqual(FOLLOWING);
});
