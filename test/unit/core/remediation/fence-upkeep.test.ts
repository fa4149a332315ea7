/** When an existing fence is sent again, renewed, lifted or forgotten, and how the hosts' answers are recorded. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { ActionOutcome } from '../../../../src/core/model/actions.ts';
import type { Eviction, EvictionStep, Fence, FencedHost } from '../../../../src/core/model/stored/eviction.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import {
  isPartialMasterFence,
  maintainFences,
  withOutcome,
} from '../../../../src/core/remediation/operations/fence.ts';
import { all, type Change, core, evicting, memory, node, observed, state } from '../../../support/core/changes.ts';
import { addressOf, idOf, instance, inventoryOf, result, T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const HUNG = decide({ nodes: { 3: { 1: 'hung' } }, untilS: 12, policy: { fleetKillsMax: 0 } }).situation;
const NOW_MS = T0 + 12_000;

/** By default, SSM has not responded to the command. */
const host = (n: number, more: Partial<FencedHost> = {}): FencedHost => ({
  instanceId: idOf(n),
  wanted: 'fence',
  status: 'asked',
  askedAtMs: T0,
  commandId: null,
  detail: '',
  ...more,
});
const done = (n: number): FencedHost => host(n, { status: 'done', commandId: 'c-1' });
const failed = (n: number): FencedHost => host(n, { status: 'failed', commandId: 'c-1' });
const FENCE: Fence = {
  fence: 1,
  instanceId: 'i-3',
  address: addressOf(3),
  isMaster: false,
  untilMs: T0 + 600_000,
  hosts: [host(1)],
};
const fence = (change: Partial<Fence>): Change => state({ fences: [{ ...FENCE, ...change }] });
const fenceStep = (outcome: EvictionStep['outcome']): Pick<Eviction, 'rungs'> => ({
  rungs: [{ rung: 'fence', outcome, startedAtMs: T0, deadlineMs: T0 + 6_000, detail: '', commandId: null }],
});
const alsoEvicting =
  (change: Partial<Eviction>): Change =>
  (each) =>
    state({
      evictions: [
        ...evicting(9, { fence: 2, isFinishing: true, ...change })(each).state.evictions,
        ...each.state.evictions,
      ],
    })(each);
const inventory = (ns: number[], outside: string[] = []): Change =>
  observed({
    inventory: {
      ok: true,
      value: inventoryOf(
        ns.map((n) => instance(n)),
        { outside },
      ),
    },
  });

const stepFailed = evicting(3, fenceStep('failed'));
const recovered = all(node(3, { suspicion: null, condition: 'Healthy' }), core(1, 2, 3));
const paused = observed({ pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } });
const masterDropped = memory(1, { lastView: [addressOf(1), addressOf(2)] });
const applied = fence({ hosts: [done(1), done(2)] });

const upkeep = (change: Change) =>
  maintainFences(tickOf(withFacts(all(evicting(3, fenceStep('pending')), fence({}), change)(HUNG))));
const commandsAfter = (change: Change): string[] =>
  upkeep(change).acts.map((act) => `${act.kind} ${'hosts' in act ? act.hosts.join(' ') : ''}`);

it.each<[string, string[], Change]>([
  ['SSM has not responded', ['fence i-1'], all()],
  ['the fleet is paused', [], paused],
  ['the inventory omits the peer', [], inventory([2, 3])],
  ['the inventory cannot be read', [], observed({ inventory: { ok: false, error: 'throttled' } })],
  ['it was sent a moment ago', [], fence({ hosts: [host(1, { askedAtMs: NOW_MS - 500 })] })],
  ['the victim still fails after the step failed', ['fence i-1'], stepFailed],
  ['the master has fenced an ordinary member', ['fence i-2'], fence({ hosts: [done(1)] })],
  ['a member has joined after the old master was fenced', [], fence({ isMaster: true, hosts: [done(1)] })],
  ['the peer has refused', [], fence({ hosts: [failed(1)] })],
  [
    'one peer has fenced the master, and one has refused',
    ['fence i-2'],
    fence({ isMaster: true, hosts: [done(1), failed(2)] }),
  ],
  ['the victim has recovered after the step failed', ['lift i-1'], all(stepFailed, recovered)],
  ['the victim responds outside the cluster after the step failed', [], all(stepFailed, node(3, { suspicion: null }))],
  [
    'the victim responds, and only another fence has failed',
    ['fence i-1'],
    all(node(3, { suspicion: null }), alsoEvicting(fenceStep('failed'))),
  ],
  ['a lift has begun, although the eviction continues', ['lift i-1'], fence({ hosts: [host(1, { wanted: 'lift' })] })],
  [
    'SSM has rejected a lift',
    ['lift i-1'],
    all(state({ evictions: [] }), fence({ hosts: [host(1, { wanted: 'lift', status: 'failed' })] })),
  ],
])('the commands for an unconfirmed fence when %s: %j', (_, commands, change) => {
  expect(commandsAfter(change)).toEqual(commands);
});

it.each<[string, boolean, Change]>([
  ['its eviction continues', false, all()],
  ['only another eviction continues', true, evicting(9, { fence: 2, ...fenceStep('pending') })],
  ['its eviction has begun anew', true, evicting(3)],
  ['its eviction has begun anew, and skipped the fence', true, evicting(3, fenceStep('skipped'))],
  ['the dropped victim still runs', false, evicting(3, { ...fenceStep('done'), evictedAtMs: T0 })],
  ['the victim is gone, but still listed', false, inventory([1, 2])],
  [
    'the dropped victim is gone',
    true,
    all(evicting(3, { ...fenceStep('done'), evictedAtMs: T0 }), inventory([1, 2]), masterDropped),
  ],
  [
    'the dropped victim runs outside the group',
    false,
    all(evicting(3, { ...fenceStep('done'), evictedAtMs: T0 }), inventory([1, 2], ['i-3'])),
  ],
  ['its step has failed, and the victim still fails', false, stepFailed],
  ['its step has failed, and the victim has recovered', true, all(stepFailed, recovered)],
  [
    'that victim is the master',
    false,
    all(stepFailed, recovered, fence({ isMaster: true, hosts: [done(1), done(2)] })),
  ],
  [
    'no peer has confirmed the fence of that master',
    true,
    all(stepFailed, recovered, fence({ isMaster: true, hosts: [host(1), host(2)] })),
  ],
])('a fence is lifted when %s: %s', (_, isLifted, change) => {
  expect(commandsAfter(all(applied, change))).toEqual(isLifted ? ['lift i-1', 'lift i-2'] : []);
});

describe('a fence whose eviction is unconfirmed', () => {
  const dropped = all(evicting(3, { ...fenceStep('unknown'), confirmedAtMs: null }), masterDropped);
  const responds = node(3, { suspicion: { evidence: 'fault', sinceMs: T0, ripeAtMs: T0, cause: '' } });
  const old = evicting(3, { ...fenceStep('unknown'), confirmedAtMs: null, failingSinceMs: NOW_MS - 60_000 });

  it.each<[string, string, Change]>([
    ['the master has dropped the silent victim', 'fence i-1', all()],
    ['the victim is not silent, and may have left by itself', 'lift i-1', responds],
    ['the master has refused the fence', 'lift i-1', fence({ hosts: [failed(1)] })],
    ['the heartbeat timeout explains the drop', 'lift i-1', old],
  ])('when %s: %s', (_, command, change) => {
    expect(commandsAfter(all(dropped, change))).toEqual([command]);
  });

  it('does not keep the fence of an eviction that has ended', () => {
    const fences = [FENCE, { ...FENCE, fence: 7, instanceId: 'i-9', address: addressOf(9), hosts: [done(2)] }];
    expect(commandsAfter(all(dropped, state({ fences })))).toEqual(['fence i-1', 'lift i-2']);
  });
});

it.each<[string, boolean, Change]>([
  ['its victim still fails', true, all()],
  ['the fleet is paused', true, paused],
  ['its victim runs outside the group', false, inventory([1, 2], ['i-3'])],
  ['the fenced master has recovered after the step failed', true, all(stepFailed, recovered)],
])('a fence that expires soon is renewed when %s: %s', (_, isRenewed, change) => {
  const expiring = fence({ isMaster: true, hosts: [done(1), done(2)], untilMs: NOW_MS + 60_000 });
  expect(upkeep(all(expiring, change)).fences[0]?.untilMs).toBe(NOW_MS + (isRenewed ? 600_000 : 60_000));
});

it.each([
  [9_000, 1],
  [10_000, 0],
])('%i ms after a fence has expired in a pause, %i records of it remain', (agoMs, count) => {
  expect(upkeep(all(paused, fence({ untilMs: NOW_MS - agoMs }))).fences).toHaveLength(count);
});

it.each<[string, boolean, Partial<Fence>]>([
  ['one of two peers has confirmed', true, {}],
  ['the victim is an ordinary member', false, { isMaster: false }],
  ['both peers have confirmed', false, { hosts: [done(1), done(2)] }],
  ['no peer has confirmed', false, { hosts: [host(1), host(2)] }],
  ['no peer has confirmed a renewal', true, { hosts: [host(1), host(2)], wasApplied: true }],
])('a master counts as half fenced when %s: %s', (_, isPartial, change) => {
  expect(isPartialMasterFence({ ...FENCE, isMaster: true, hosts: [done(1), host(2)], ...change })).toBe(isPartial);
});

it.each<[string, FencedHost['status'], string, string | null]>([
  ['its command has succeeded', 'done', 'c-1', null],
  ['another command has succeeded', 'asked', 'c-2', null],
  ['its command has failed', 'failed', 'c-1', 'no iptables'],
  ['its command has failed for this fence', 'failed', 'c-1', '(no iptables; failed fences: 1 2)'],
  ['its command has failed only for other fences', 'done', 'c-1', '(no iptables; failed fences: 2 11)'],
])('when %s, a host is recorded as %s', (_, status, commandId, detail) => {
  const commands = [
    result(1, commandId, detail === null ? { status: 'succeeded', detail: '' } : { status: 'failed', detail }),
  ];
  const { fences } = upkeep(all(fence({ hosts: [host(1, { commandId: 'c-1' })] }), observed({ commands })));
  expect(fences[0]?.hosts[0]?.status).toBe(status);
});

it.each<[string, FencedHost['status'], FencedHost]>([
  ['is waiting for it', 'failed', host(1)],
  ['was not addressed', 'asked', host(2)],
  ['is to lift the fence by now', 'asked', host(1, { wanted: 'lift' })],
  ['has already confirmed the fence', 'done', done(1)],
])('after a rejected fence command, a host that %s is recorded as %s', (_, status, before) => {
  const call = {
    instanceId: 'i-3',
    fence: 1,
    hosts: ['i-1'],
    startedAtMs: T0,
    finishedAtMs: T0,
    detail: '',
    commandId: null,
  };
  const outcome: ActionOutcome = { ...call, kind: 'fence', outcome: 'failed' };
  expect(withOutcome({ ...FENCE, hosts: [before] }, outcome).hosts[0]?.status).toBe(status);
});

it.each<[FencedHost['status'], number]>([
  ['asked', 1],
  ['done', 0],
])('when the lift on its last host is %s, %i records of a fence remain', (status, count) => {
  expect(upkeep(fence({ hosts: [host(1, { wanted: 'lift', status })] })).fences).toHaveLength(count);
});

it('the result of a shared command counts only for the host that has reported it', () => {
  const shared = fence({ isMaster: true, hosts: [1, 2].map((n) => host(n, { commandId: 'c-1' })) });
  const answered = observed({ commands: [result(1, 'c-1', { status: 'succeeded', detail: '' })] });
  expect(upkeep(all(shared, answered)).fences[0]?.hosts.map(({ status }) => status)).toEqual(['done', 'asked']);
});
