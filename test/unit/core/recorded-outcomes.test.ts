/** What the state records after a plan was prevented or confirmed, and after a host's conditional kill. */
import { expect, it } from 'vitest';
import { INITIAL_STATE, type State, withCommandResult } from '../../../src/core/model/state.ts';
import type { Eviction, FencedHost } from '../../../src/core/model/stored/eviction.ts';
import { confirmedKillsOf, withWitnessedKills } from '../../../src/core/model/witnessed-kills.ts';
import { recordOutcome } from '../../../src/core/record-outcome.ts';
import { addressOf, idOf, POLICY, result, T0 } from '../../support/core/observations.ts';

const NOW_MS = T0 + 9_000;
const victim = (n: number) => ({ fence: n, instanceId: idOf(n), address: addressOf(n) });
const eviction = (n: number, change: Partial<Eviction> = {}, plannedAtMs = T0): Eviction => ({
  ...victim(n),
  condition: 'Ghost',
  failingSinceMs: T0,
  startedAtMs: T0,
  confirmedAtMs: null,
  evictedAtMs: null,
  begunBy: 'tolerance',
  orderId: null,
  rungs: [
    { rung: 'kill', startedAtMs: plannedAtMs, deadlineMs: NOW_MS, outcome: 'pending', detail: '', commandId: null },
  ],
  ...change,
});

it.each<[string, number, Partial<FencedHost>]>([
  ['was never sent', 0, {}],
  ['was sent to a host', 1, { commandId: 'c-1' }],
  ['is yet to be lifted', 1, { wanted: 'lift' }],
])('when a plan is prevented and a fence %s, %i remain on record', (_, expected, change) => {
  const host: FencedHost = {
    instanceId: 'i-1',
    wanted: 'fence',
    status: 'asked',
    askedAtMs: T0,
    commandId: null,
    detail: '',
    ...change,
  };
  const state = { ...INITIAL_STATE, fences: [{ ...victim(3), isMaster: false, untilMs: NOW_MS, hosts: [host] }] };
  const prevented = { kind: 'prevented', rail: 'lease', reason: '', untouched: false } as const;

  expect(recordOutcome(POLICY, state, prevented, NOW_MS).fences).toHaveLength(expected);
});

it.each<[string, boolean, Eviction, Partial<Eviction>]>([
  ['both were planned together', true, eviction(3), {}],
  ['the first was confirmed before', false, eviction(3, { confirmedAtMs: T0 }), {}],
  ['the second was confirmed before', false, eviction(3), { confirmedAtMs: T0 }],
  ['the first was resumed alone', false, eviction(3, {}, NOW_MS), {}],
])('when %s, the final check of one joint eviction confirms the second: %s', (_, expected, first, second) => {
  const state = { ...INITIAL_STATE, evictions: [eviction(2, { isFinishing: true, ...second }), first] };

  const { evictions } = recordOutcome(POLICY, state, { kind: 'acted', confirmed: true, outcomes: [] }, NOW_MS);

  expect(evictions[0]?.confirmedAtMs === NOW_MS).toBe(expected);
});

const ASKED: State = {
  ...INITIAL_STATE,
  witnessedKill: { ...victim(3), failingSinceMs: T0, notAfterMs: NOW_MS, commandId: 'c-1' },
};

it.each<[string, number, State, State]>([
  ['closes its record', 1, ASKED, INITIAL_STATE],
  ['leaves its record open', 0, ASKED, ASKED],
  ['was already evicting the member', 0, { ...ASKED, evictions: [eviction(3)] }, INITIAL_STATE],
])('when a host confirms a conditional kill and the tick %s, %i are reported', (_, expected, before, after) => {
  const killed = result(3, 'c-1', { status: 'succeeded', detail: 'killed' });

  expect(confirmedKillsOf(before, after, [killed])).toHaveLength(expected);
});

it('a conditional kill that its host refused is not reported', () => {
  expect(confirmedKillsOf(ASKED, INITIAL_STATE, [result(3, 'c-1', { status: 'failed', detail: '' })])).toEqual([]);
});

it('the open kills of members that hang together stay on record', () => {
  const majorityKills = [ASKED.witnessedKill!];
  expect(withWitnessedKills({ ...INITIAL_STATE, majorityKills }, (each) => [each]).majorityKills).toEqual(
    majorityKills,
  );
});

it.each([
  ['r-1', 'accepted', 'done'],
  ['r-2', 'accepted', 'accepted'],
  ['r-1', 'refused', 'refused'],
] as const)('when the operation of r-1 ends, the command %s that was %s is %s', (id, status, expected) => {
  const order = { id, status, kind: 'evict', instanceId: 'i-3', by: 'ana', detail: '', atMs: T0 } as const;
  expect(withCommandResult([order], 'r-1', { status: 'done', detail: '', atMs: NOW_MS })[0]?.status).toBe(expected);
});
