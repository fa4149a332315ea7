/** Which member is replaced gracefully next, and what moves a replacement from one phase to another. */

import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { ActionOutcome, Assessment } from '../../../../src/core/model/actions.ts';
import type { Shortage } from '../../../../src/core/model/diagnosis.ts';
import type { CommandStatus } from '../../../../src/core/model/observed/commands.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import type { GracefulReplacement } from '../../../../src/core/model/stored/eviction.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import {
  beginReplacement,
  continueReplacement,
  withReplacementOutcome,
} from '../../../../src/core/remediation/operations/replacement.ts';
import { impairedMember } from '../../../../src/core/remediation/triggers/impaired-member.ts';
import { all, type Change, core, evicting, memory, node, observed, state } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, type Look } from '../../../support/core/timeline.ts';

const NOW_MS = w.T0 + 2_000;
const KEPT = { kept: { reason: 'heap dump', untilMs: null } };
const planOf = (situation: Assessment) => continueReplacement(tickOf(withFacts(situation)))!;
const begunIn = (situation: Assessment) => {
  const tick = tickOf(withFacts(situation));
  const intent = impairedMember(tick);
  return (intent ? beginReplacement(tick, intent) : tick).state.retirement;
};

describe('the next member to be replaced', () => {
  const healthy = decide({ nodes: {}, untilS: 2 }).situation;
  const retired = (n: number, inHours: number, more: Partial<Instance> = {}): Instance => {
    const event = { kind: 'scheduledEvent', code: 'instance-retirement', atMs: NOW_MS + inHours * 3_600_000 } as const;
    return w.instance(n, { impairments: [event], ...more });
  };
  const twoRetired = (second: Partial<Instance> = {}): Change =>
    all(
      observed({
        inventory: { ok: true, value: w.inventoryOf([w.instance(1), retired(2, 5, second), retired(3, 9)]) },
      }),
      node(2, { condition: 'Impaired' }),
      node(3, { condition: 'Impaired' }),
    );
  const filling = (change: Partial<Shortage>, full = 5_000): Change =>
    all(
      node(3, { condition: 'Impaired', shortage: { of: 'heap', inMs: 600_000, ...change } }),
      memory(3, { filling: { classes: [], heap: [{ atS: NOW_MS / 1_000, full }] } }),
    );
  const suspicion = { evidence: 'silence', sinceMs: NOW_MS, ripeAtMs: NOW_MS + 5_000, cause: '' } as const;
  const neighbour = { sinceMs: w.T0, untilMs: NOW_MS };

  it.each<[string, string | undefined, Change]>([
    ['two instances are to be retired', 'i-2', twoRetired()],
    ['the earlier one is protected', 'i-3', twoRetired(KEPT)],
    ['the earlier one runs a second member', 'i-3', all(twoRetired(), memory(2, { neighbour }))],
    ['the last replacement got no spare', undefined, all(twoRetired(), state({ retireAfterMs: NOW_MS + 1 }))],
    ['one heap runs out in minutes', 'i-3', filling({})],
    ['that member is failing its probes', undefined, all(filling({}), node(3, { suspicion }))],
    ['one heap runs out in hours', undefined, filling({ inMs: 18_000_000 })],
    ['most heaps are filling, but have room', undefined, filling({ isShared: true })],
    ['most heaps are filling, and one is nearly full', 'i-3', filling({ isShared: true }, 9_900)],
  ])('when %s is %s', (_, expected, change) => {
    expect(begunIn(change(healthy))?.instanceId).toBe(expected);
  });
});

const STANDBY = { lifecycle: 'Standby', isRetiring: true, target: 'unused' } as const;
const DRAINING = { ...STANDBY, lifecycle: 'EnteringStandby', target: 'draining' } as const;
const REPLACEMENT: GracefulReplacement = {
  fence: 1,
  instanceId: 'i-3',
  address: w.addressOf(3),
  because: '',
  orderId: null,
  startedAtMs: w.T0,
  desired: 5,
  veterans: [1, 2, 3, 4, 5].map(w.idOf),
  phase: 'spare',
  phaseSinceMs: NOW_MS - 1_000,
  isAsked: false,
  commandId: null,
};

/** Member 3 of five is in Standby, and its spare, member 6, has joined. */
const withThird = (look: Look): Assessment =>
  decide({
    size: 5,
    nodes: { 3: { 1: look }, 6: { '-20': 'healthy' } },
    instance: (_, n) => (n === 3 ? STANDBY : {}),
    untilS: 2,
  }).situation;
const JOINED = withThird('healthy');
const DOWN = withThird('down');
const HUNG = withThird('hung');

/** `null` stands for an instance that the inventory does not list. */
const group = (third: Partial<Instance> | null, spare: Partial<Instance> | null = {}, desired = 5): Change => {
  const instances = [{}, {}, third, {}, {}, spare].flatMap((each, at) => (each ? [w.instance(at + 1, each)] : []));
  return observed({ inventory: { ok: true, value: w.inventoryOf(instances, { desired, readAtMs: NOW_MS }) } });
};

/** The phase after one tick, followed by that tick's actions. */
const after = (record: Partial<GracefulReplacement>, change: Change): string => {
  const planned = planOf(all(change, state({ retirement: { ...REPLACEMENT, ...record } }))(JOINED));
  return [planned.state.retirement?.phase ?? 'ended', ...w.actionKindsOf(planned.plan)].join(' ');
};
type Row = [string, string, Partial<GracefulReplacement>, Change];

it.each<Row>([
  ['the spare has joined', 'safe', {}, all()],
  ['the spare is outside the majority partition', 'spare', {}, core(1, 2, 3, 4, 5)],
  ['the spare gets no traffic yet', 'spare', {}, group(STANDBY, { target: 'initial' })],
  ['the others have no quorum without the member', 'spare', {}, core(3, 4, 5, 6)],
  ['the instance is still in service', 'spare enterStandby', {}, group({})],
  ['the accepted request for Standby does not show yet', 'spare', { isAsked: true }, group({})],
  ['the member has crashed', 'safe', {}, () => DOWN],
  ['an operator has protected the instance', 'undo', { isAsked: true }, group({ ...STANDBY, ...KEPT })],
  [
    'its eviction is terminating the instance',
    'spare',
    {},
    all(group({ ...STANDBY, ec2State: 'shutting-down' }), evicting(3, { isFinishing: true })),
  ],
  ['the member hangs', 'spare', {}, () => HUNG],
  ['one inventory omits the instance', 'spare', {}, group(null)],
  [
    'the instance is gone, but still a member',
    'undo',
    {},
    all(group(null), memory(3, { condition: 'Ghost', missingSinceMs: 0 })),
  ],
  ['the instance is gone and forgotten', 'undo', { instanceId: 'i-9' }, all()],
])('waiting for a spare, when %s: %s', (_, expected, record, change) => {
  expect(after(record, change)).toBe(expected);
});

it.each<Row>([
  ['it has drained', 'stop', {}, all()],
  ['its member has crashed', 'drain', {}, () => DOWN],
  ['it is still draining', 'drain', {}, group(DRAINING)],
  ['it is still draining at the deadline', 'stop', { phaseSinceMs: NOW_MS - w.POLICY.drainMs }, group(DRAINING)],
  ['an operator has put it back in service', 'undo', {}, group({})],
  ['an operator has protected it', 'undo', {}, group({ ...STANDBY, ...KEPT })],
])('draining an instance, when %s: %s', (_, expected, record, change) => {
  expect(after({ phase: 'drain', ...record }, change)).toBe(expected);
});

it.each<Row>([
  ['nothing has changed', 'stop stop', {}, all()],
  ['the member hangs', 'stop stop', {}, () => HUNG],
  ['an operator has protected the instance', 'undo', {}, group({ ...STANDBY, ...KEPT })],
])('about to stop the member, when %s: %s', (_, expected, record, change) => {
  expect(after({ phase: 'stop', ...record }, change)).toBe(expected);
});

describe('after the graceful stop was sent', () => {
  const stopping = { ...REPLACEMENT, phase: 'stop', isAsked: true, commandId: 'stop' } as const;
  const reported = (status: CommandStatus): Change => observed({ commands: [w.result(3, 'stop', status)] });
  const overdue = state({ retirement: { ...stopping, phaseSinceMs: NOW_MS - w.POLICY.stopDeadlineMs - 15_000 } });

  it.each<[string, string, Change]>([
    ['is pending', 'waits', reported({ status: 'pending' })],
    ['has ended the member, but has no result yet', 'evicts', node(3, { condition: 'Dead' })],
    ['has succeeded', 'evicts', reported({ status: 'succeeded', detail: '' })],
    ['has failed', 'evicts', reported({ status: 'failed', detail: '' })],
    ['is overdue', 'evicts', overdue],
  ])('a replacement whose stop %s %s', (_, expected, change) => {
    const { evictions } = planOf(all(state({ retirement: stopping }), change)(JOINED)).state;
    expect(evictions.map(({ begunBy }) => begunBy)).toEqual(expected === 'evicts' ? ['retirement'] : []);
  });

  it('protecting the instance no longer rolls the replacement back', () => {
    expect(after(stopping, group({ ...STANDBY, ...KEPT }))).toBe('stop');
  });
});

it.each<Row>([
  ['the instance is in Standby', 'undo exitStandby', {}, group(STANDBY, { target: 'initial' })],
  ['the instance is still draining', 'undo', {}, group(DRAINING, { target: 'initial' })],
  ['the spare has joined after all', 'safe', {}, all()],
  ['the spare has joined, but Standby may be ending', 'undo exitStandby', { isAsked: true }, all()],
  ['the instance is back, beside a spare', 'undo replace', { isAsked: true }, group({}, {}, 6)],
  ['the instance is back, and no spare was launched', 'undo resize', { isAsked: true }, group({}, null, 6)],
  ['the group has a surplus of older instances', 'undo resize', { isAsked: true, desired: 4 }, group({}, null)],
  ['the spare is needed for the size', 'undo resize', { isAsked: true }, group({ lifecycle: 'Terminating' }, {}, 6)],
  ['the group has its size again', 'ended', { isAsked: true }, group({}, null)],
  ['somebody else has raised the capacity', 'ended', {}, group({}, {}, 6)],
  ['the instance is gone and forgotten', 'ended', { instanceId: 'i-9' }, all()],
])('rolling back, when %s: %s', (_, expected, record, change) => {
  expect(after({ phase: 'undo', ...record }, change)).toBe(expected);
});

it.each<[ActionOutcome['kind'], ActionOutcome['outcome'], boolean]>([
  ['exitStandby', 'unknown', true],
  ['exitStandby', 'failed', false],
  ['exitStandby', 'deferred', false],
  ['resize', 'failed', true],
])('after %s with the outcome %s, a rollback has to restore the capacity: %s', (kind, outcome, expected) => {
  const call = { instanceId: 'i-3', fence: null, hosts: [], startedAtMs: NOW_MS, finishedAtMs: NOW_MS, detail: '' };
  const rollback = { ...REPLACEMENT, phase: 'undo', isAsked: true } as const;

  expect(withReplacementOutcome(rollback, { ...call, kind, outcome, commandId: null }).isAsked).toBe(expected);
});
