/** Whether an operator's command is accepted, refused or left to wait, and what an accepted one begins. */
import { describe, expect, it } from 'vitest';
import { acceptedCommandsOf } from '../../../src/core/alerting/accepted-commands.ts';
import { decideOperatorCommand } from '../../../src/core/commands.ts';
import { withFacts } from '../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../src/core/model/actions.ts';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import { tickOf } from '../../../src/core/plan.ts';
import { all, type Change, evicting, node, observed, state, thirdInstance } from '../../support/core/changes.ts';
import { failoverTo } from '../../support/core/failover.ts';
import * as w from '../../support/core/observations.ts';
import { decide } from '../../support/core/timeline.ts';

const { T0 } = w;
const NOW_MS = T0 + 2_000;
const HEALTHY = decide({ nodes: {}, untilS: 2 }).situation;
const DOWN = decide({ nodes: { 3: { 1: 'down' } }, untilS: 10 }).situation;
const ISLAND = node(3, { condition: 'Island' })(decide({ nodes: { 3: { 1: 'island' } }, untilS: 2 }).situation);
const UNSYNCED = decide({ nodes: {}, backups: () => false, untilS: 2 }).situation;

type Command = Partial<OperatorCommand>;
const stateAfter = (command: Command, situation: Assessment) => {
  const order: OperatorCommand = {
    id: 'r-1',
    kind: 'evict',
    instanceId: 'i-3',
    by: 'ana',
    reason: '',
    atMs: NOW_MS,
    ...command,
  };
  return decideOperatorCommand(tickOf(withFacts(observed({ orders: [order] })(situation))))?.state;
};
/** `accepted`, `done`, `waits`, or the first safety rule that refuses the command. */
const resultOf = (command: Command, situation: Assessment): string | undefined => {
  const record = stateAfter(command, situation)?.orders[0];
  return record?.status === 'refused' ? /I\d+/.exec(record.detail)?.[0] : (record?.status ?? 'waits');
};

const RESTART = { kind: 'restart', instanceId: 'i-3' } as const;
const FAILOVER = { kind: 'failover', instanceId: null } as const;

describe('a blocked command', () => {
  const blind = observed({ inventory: { ok: false, error: 'throttled' } });
  const pausedFor = (ms: number): Change =>
    observed({ pause: { by: 'bo', reason: '', atMs: T0, untilMs: NOW_MS + ms } });

  it.each<[string, string, Command, Change]>([
    ['evict, with nothing in its way', 'accepted', {}, all()],
    ['evict, while evidence is missing', 'waits', {}, blind],
    ['evict, after 20 s without evidence', 'I2', { atMs: NOW_MS - 20_000 }, blind],
    ['evict, in a pause that is about to end', 'waits', {}, pausedFor(5_000)],
    ['evict, in a long pause', 'I5', {}, pausedFor(60_000)],
    [
      'evict, in a pause without an end',
      'I5',
      {},
      observed({ pause: { by: 'bo', reason: '', atMs: T0, untilMs: null } }),
    ],
    ['failover, while evidence is missing', 'waits', FAILOVER, blind],
    ['failover, after 20 s without evidence', 'I2', { ...FAILOVER, atMs: NOW_MS - 20_000 }, blind],
    ['retire, without a retained group', 'I1', { kind: 'retire', instanceId: null }, all()],
  ])('%s: %s', (_, expected, command, change) => {
    expect(resultOf(command, change(HEALTHY))).toBe(expected);
  });
});

it.each<[string, Command]>([
  ['evict', { instanceId: 'i-9' }],
  ['replace', { kind: 'replace', instanceId: 'i-9' }],
  ['restart', { ...RESTART, instanceId: 'i-9' }],
])('%s is refused for an instance that is not in the group', (_, command) => {
  expect(resultOf(command, HEALTHY)).toBe('I11');
});

it.each<[string, string, Assessment]>([
  ['is healthy', 'accepted', HEALTHY],
  ['is down, and within its restart grace', 'accepted', DOWN],
  ['is an island', 'I5', ISLAND],
  ['has no SSM agent', 'I5', thirdInstance({ agentOnline: false })(HEALTHY)],
])('the restart of a member that %s: %s', (_, expected, situation) => {
  expect(resultOf(RESTART, situation)).toBe(expected);
});

it('replace is graceful for a member that serves, and evicts one that is down', () => {
  expect(stateAfter({ kind: 'replace' }, HEALTHY)).toMatchObject({ retirement: { instanceId: 'i-3' }, evictions: [] });
  expect(stateAfter({ kind: 'replace' }, DOWN)).toMatchObject({ retirement: null, evictions: [{ instanceId: 'i-3' }] });
});

describe('while a removal is in progress, evict', () => {
  const detached = thirdInstance({ lifecycle: 'Detached' });
  const record = { fence: 1, instanceId: 'i-3', address: w.addressOf(3), because: '', orderId: null, startedAtMs: T0 };
  const retiring = (phase: 'safe' | 'stop'): Change =>
    state({
      retirement: { ...record, desired: 3, veterans: [], phase, phaseSinceMs: T0, isAsked: false, commandId: null },
    });

  it.each<[string, string, Assessment]>([
    ['its victim', 'I1', evicting(3)(HEALTHY)],
    ['its victim, which is protected as the last copy', 'accepted', evicting(3)(UNSYNCED)],
    ['another member that is in its restart grace', 'I1', evicting(2)(DOWN)],
    ['its victim, which was detached meanwhile', 'accepted', all(evicting(3), detached)(HEALTHY)],
    ['another instance that is detached', 'I1', all(evicting(2), detached)(HEALTHY)],
    ['a member whose replacement waits for backups', 'I1', retiring('safe')(UNSYNCED)],
    ['a member whose stop is blocked as the last copy', 'accepted', retiring('stop')(UNSYNCED)],
  ])('of %s: %s', (_, expected, situation) => {
    expect(resultOf({}, situation)).toBe(expected);
  });
});

it('after a deployment has taken the traffic elsewhere, only abort is still carried out', () => {
  const following = { group: 'web-1', traffic: { ok: true, value: 'web-2' } } as const;
  const value = w.inventoryOf(
    [1, 2, 3].map((n) => w.instance(n)),
    { following },
  );
  const left = observed({ inventory: { ok: true, value } })(HEALTHY);

  expect(resultOf({}, left)).toBe('I1');
  expect(resultOf({ kind: 'abort', instanceId: null }, state({ failover: failoverTo() })(left))).toBe('done');
});

it('a failover keeps the permission to go on with empty session maps', () => {
  const lost = decide({ nodes: { 2: { 1: 'down' }, 3: { 1: 'down' } }, untilS: 2 }).situation;

  expect(stateAfter({ ...FAILOVER, allowsEmptyMaps: true }, lost)?.failover?.allowsEmptyMaps).toBe(true);
  expect(stateAfter(FAILOVER, lost)?.failover).not.toHaveProperty('allowsEmptyMaps');
});

it('replace is recommended for a member that is slow, but not for its healthy peers', () => {
  const slow = node(3, { slow: { sinceMs: T0, tookMs: 900 } });

  expect(acceptedCommandsOf(tickOf(slow(HEALTHY)), true).accepted?.replace).toEqual(['i-3']);
});

it('evict kills even a member that serves, and so needs no spare instance', () => {
  const value = w.inventoryOf(
    [1, 2, 3].map((n) => w.instance(n)),
    { otherActors: [{ kind: 'instanceRefresh', detail: '' }] },
  );
  expect(stateAfter({}, observed({ inventory: { ok: true, value } })(HEALTHY))).toMatchObject({
    retirement: null,
    evictions: [{ instanceId: 'i-3' }],
  });
});

it('the result of a restart names its member', () => {
  expect(stateAfter(RESTART, HEALTHY)?.orders).toMatchObject([{ kind: 'restart', instanceId: 'i-3' }]);
});
