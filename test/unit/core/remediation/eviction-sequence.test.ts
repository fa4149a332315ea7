/** Which step of an eviction comes next, given the steps so far and what is observed about the victim. */
import { describe, expect, it } from 'vitest';
import {
  type Eviction,
  type EvictionStep,
  evictionStepOf,
  type Fence,
  type FencedHost,
} from '../../../../src/core/model/stored/eviction.ts';
import { type EvictionContext, nextEvictionStep } from '../../../../src/core/remediation/operations/eviction-steps.ts';
import { addressOf, idOf, instance, POLICY, T0 } from '../../../support/core/observations.ts';

type Case = Partial<EvictionContext> &
  Partial<Pick<Eviction, 'begunBy'>> & { readonly atS?: number; readonly steps?: readonly EvictionStep[] };

const VICTIM = { fence: 1, instanceId: 'i-3', address: addressOf(3) };
const PEERS = { hosts: ['i-1', 'i-2'], isMaster: false, master: 'i-1', unreachable: [], unknownMembers: [] };
const OF_MASTER = { ...PEERS, isMaster: true, master: null };

/** Every step begins at second 0, and has its deadline at second 6. */
const step = (
  rung: EvictionStep['rung'],
  outcome: EvictionStep['outcome'],
  more: Partial<EvictionStep> = {},
): EvictionStep => ({ rung, outcome, startedAtMs: T0, deadlineMs: T0 + 6_000, detail: '', commandId: null, ...more });
const KILL = step('kill', 'pending');
const FAILED_KILL = step('kill', 'failed');

const host = (n: number, status: FencedHost['status'], more: Partial<FencedHost> = {}): FencedHost => ({
  instanceId: idOf(n),
  wanted: 'fence',
  status,
  askedAtMs: T0,
  commandId: 'c-1',
  detail: '',
  ...more,
});
const fenceOn = (...hosts: FencedHost[]): Fence => ({
  ...VICTIM,
  isMaster: hosts.length > 1,
  untilMs: T0 + 600_000,
  hosts,
});

const evictionOf = ({ steps = [KILL], begunBy = 'tolerance' }: Case): Eviction => ({
  ...VICTIM,
  condition: 'Zombie',
  failingSinceMs: T0 - 10_000,
  startedAtMs: T0,
  confirmedAtMs: T0,
  evictedAtMs: null,
  begunBy,
  orderId: null,
  rungs: steps,
});
/** By default, the victim is still listed, and its kill was accepted a second ago. */
const next = (given: Case) => {
  const nowMs = T0 + 1_000 * (given.atS ?? 1);
  return nextEvictionStep(evictionOf(given), {
    policy: POLICY,
    beginsWithQuarantine: false,
    awaitsBackups: false,
    listed: true,
    listedLast: true,
    mayHaveQuorum: false,
    isHealthy: false,
    instance: instance(3),
    isGone: false,
    command: null,
    kill: 'pending',
    startedBeforeMs: T0,
    hostSilent: false,
    losesPackets: false,
    endsInRestart: false,
    peers: PEERS,
    fence: null,
    seats: 3,
    nowMs,
    ...given,
  });
};
const actionsOf = (given: Case): string[] => next(given).acts.map(({ kind }) => kind);
const fenceStepAfter = (given: Case) => evictionStepOf(next(given).eviction, 'fence');

describe('while the victim is listed', () => {
  const retried = step('kill', 'unknown', { deadlineMs: T0 + 11_000 });
  const skipped = [FAILED_KILL, step('fence', 'skipped')];
  const unanswered = [FAILED_KILL, step('fence', 'unknown')];

  it.each<[string, string[], Case]>([
    ['the kill is on its way', [], {}],
    ['the kill has had no effect for 5 s', ['fence'], { atS: 5 }],
    ['its host becomes unreachable', ['fence'], { hostSilent: true }],
    ['the kill failed', ['fence'], { steps: [FAILED_KILL] }],
    ['the kill failed in a cluster too small to fence', ['replace'], { steps: [FAILED_KILL], seats: 2 }],
    ['SSM does not know the result of the kill', [], { command: { status: 'unknown', detail: 'throttled' } }],
    ['SSM has not accepted the kill for 5 s', ['kill'], { atS: 5, steps: [retried] }],
    ['SSM has not accepted the kill by its first deadline', [], { atS: 7, steps: [retried] }],
    ['its instance was missing, so that no kill was sent', ['fence'], { steps: [] }],
    ['no kill was sent, and the fence has failed', ['replace'], { steps: [step('fence', 'failed')] }],
    ['a planned fence was never sent', ['fence'], { steps: unanswered }],
    ['the fence was sent without a response', [], { steps: unanswered, fence: fenceOn(host(1, 'asked')) }],
    ['the fence of an ordinary member was skipped', ['replace'], { steps: skipped }],
    [
      'the fence of a member that is to be restarted was skipped, and is possible now',
      ['fence'],
      { atS: 6, steps: [KILL, step('fence', 'skipped')], endsInRestart: true },
    ],
    ['the fence of a master was skipped, and is possible now', ['fence'], { steps: skipped, peers: OF_MASTER }],
    [
      'the fence of a master is on its way',
      [],
      {
        steps: [FAILED_KILL, step('fence', 'pending')],
        peers: OF_MASTER,
        fence: fenceOn(host(1, 'asked'), host(2, 'asked')),
      },
    ],
    ['the latest round no longer shows it', [], { atS: 5, listedLast: false }],
    ['the latest round no longer shows it at the deadline of the kill', ['replace'], { atS: 6, listedLast: false }],
    ['its kill was confirmed', ['fence'], { atS: 5, steps: [step('kill', 'done')] }],
    ['its instance is gone', ['fence', 'fence'], { isGone: true }],
    ['its instance is gone, but no quorum confirms the member lists', [], { isGone: true, listed: null }],
  ])('and %s, the actions are %j', (_, actions, given) => {
    expect(actionsOf(given)).toEqual(actions);
  });

  it.each([
    ['access denied', 'access denied'],
    ['', 'no answer in time'],
  ])('the reason for a fence names what became of the kill (%j)', (detail, reason) => {
    expect(next({ atS: 5, steps: [{ ...KILL, detail }] }).reason).toContain(reason);
  });

  it('a fence that stays impossible keeps the time at which it was skipped', () => {
    const peers = { ...OF_MASTER, unreachable: ['i-2'] };
    expect(fenceStepAfter({ steps: skipped, peers })).toMatchObject({ outcome: 'skipped', startedAtMs: T0 });
  });

  it('a skipped fence is not reported as failed once the instance is gone', () => {
    expect(fenceStepAfter({ steps: skipped, isGone: true })?.outcome).toBe('skipped');
  });

  it('a fence that a peer has applied is recorded as done', () => {
    const steps = [KILL, step('fence', 'pending')];
    expect(fenceStepAfter({ atS: 5, steps, fence: fenceOn(host(1, 'done')) })?.outcome).toBe('done');
  });
});

it.each<[string, string[], Case]>([
  ['the result of the kill is pending', [], {}],
  ['the kill failed', ['replace'], { steps: [FAILED_KILL] }],
  ['an operator commanded the eviction', ['replace'], { begunBy: 'order' }],
  ['the instance was missing, so that it was only fenced', ['replace'], { steps: [step('fence', 'done')] }],
  ['the host has confirmed the kill', ['replace'], { steps: [step('kill', 'done')] }],
  ['it is fenced', ['replace'], { steps: [KILL, step('fence', 'done')], fence: fenceOn(host(1, 'done')) }],
])('once the victim has left the cluster and %s, the actions are %j', (_, actions, given) => {
  expect(actionsOf({ listed: false, listedLast: false, ...given })).toEqual(actions);
});

it.each<[string, boolean, Case]>([
  ['the member is being fenced and is to be restarted', true, {}],
  ['its instance is to be replaced', false, { endsInRestart: false }],
  ['the host has not answered', false, { command: null }],
  ['the host refused for another reason', false, { command: { status: 'failed', detail: '', exitCode: 1 } }],
  ['the member is not being fenced', false, { fence: null, steps: [KILL] }],
  ['the fence has failed', false, { fence: fenceOn(host(1, 'failed')) }],
  ['the first kill was sent 15 s ago', false, { atS: 15 }],
])('a kill that reached its host too late is repeated when %s: %s', (_, isRepeated, given) => {
  const command = { status: 'failed', detail: 'expired', exitCode: 11 } as const;
  const late = { atS: 8, endsInRestart: true, command, steps: [KILL, step('fence', 'pending')] };
  expect(actionsOf({ ...late, fence: fenceOn(host(1, 'asked')), ...given }).includes('kill')).toBe(isRepeated);
});

describe('a fence step', () => {
  const steps = [FAILED_KILL, step('fence', 'pending')];
  const holding = { atS: 7, fence: fenceOn(host(1, 'done')) };
  const halfApplied = fenceOn(host(1, 'done'), host(2, 'failed'));

  it.each<[string, EvictionStep['outcome'], FencedHost['wanted'] | undefined, Case]>([
    ['the master has not answered yet', 'pending', 'fence', { fence: fenceOn(host(1, 'asked')) }],
    ['the master has not answered in 13 s', 'failed', 'fence', { atS: 13, fence: fenceOn(host(1, 'asked')) }],
    [
      'SSM has not accepted it by the deadline',
      'failed',
      'fence',
      { atS: 7, fence: fenceOn(host(1, 'asked', { commandId: null })) },
    ],
    ['the master has refused', 'failed', 'lift', { fence: fenceOn(host(1, 'failed')) }],
    ['SSM has rejected the command', 'failed', undefined, { fence: fenceOn(host(1, 'failed', { commandId: null })) }],
    ['the victim is listed after the deadline', 'failed', 'fence', holding],
    ['the victim has recovered', 'failed', 'lift', { ...holding, isHealthy: true }],
    ['a half-fenced master has recovered', 'failed', 'fence', { atS: 7, fence: halfApplied, isHealthy: true }],
    ['one round has shown the victim gone', 'pending', 'fence', { ...holding, listedLast: false }],
    ['no round has confirmed that in 13 s', 'failed', 'fence', { ...holding, listedLast: false, atS: 13 }],
    ['the fence no longer exists', 'failed', undefined, { atS: 7, listedLast: false }],
  ])('when %s is %s, and the first peer is to: %s', (_, outcome, wanted, given) => {
    const { eviction, fence } = next({ steps, ...given });
    expect([evictionStepOf(eviction, 'fence')?.outcome, fence?.hosts[0]?.wanted]).toEqual([outcome, wanted]);
  });

  it('reports a fence that is being lifted as undone', () => {
    expect(fenceStepAfter({ steps, fence: fenceOn(host(1, 'asked', { wanted: 'lift' })) })?.detail).toContain('undone');
  });

  it.each<[string, string[], Case]>([
    ['the instance is to be replaced', ['replace'], {}],
    ['the member is to be restarted', [], { endsInRestart: true }],
    [
      'SSM rejected the command for another peer',
      ['replace'],
      { fence: fenceOn(host(1, 'asked'), host(2, 'failed', { commandId: null })) },
    ],
  ])('whose answer is late, when %s, is followed by %j', (_, actions, given) => {
    const late = { atS: 7, steps: [KILL, step('fence', 'pending')], fence: fenceOn(host(1, 'asked')), ...given };
    expect([actionsOf(late), fenceStepAfter(late)?.outcome]).toEqual([actions, 'pending']);
  });

  it('that has failed keeps its reason while the command is sent again', () => {
    const failed = [FAILED_KILL, step('fence', 'failed', { detail: 'throttled' })];
    expect(fenceStepAfter({ atS: 7, steps: failed, fence: fenceOn(host(1, 'asked')) })?.detail).toBe('throttled');
  });
});

describe('the termination', () => {
  const terminating = instance(3, { lifecycle: 'Terminating' });
  const draining = instance(3, { lifecycle: 'EnteringStandby' });

  it.each<[string, string[], Case]>([
    ['Auto Scaling has accepted it', [], { steps: [step('replace', 'pending')] }],
    ['Auto Scaling has not completed it in time', ['terminate'], { steps: [step('replace', 'pending')], atS: 6 }],
    ['Auto Scaling has refused it', ['terminate'], { steps: [step('replace', 'failed')] }],
    ['its response was lost', ['replace'], { steps: [step('replace', 'unknown')] }],
    ['its response was lost, but it has begun', [], { steps: [step('replace', 'unknown')], instance: terminating }],
    [
      'its response was lost while the instance drains',
      [],
      { steps: [step('replace', 'unknown')], instance: draining },
    ],
    [
      'the response of EC2 was lost while the instance drains',
      ['terminate'],
      { steps: [step('terminate', 'unknown')], instance: draining },
    ],
    ['EC2 has accepted it', [], { steps: [step('terminate', 'pending')] }],
    ['EC2 has not completed it in time', ['terminate'], { steps: [step('terminate', 'pending')], atS: 6 }],
    ['EC2 has refused it', ['terminate'], { steps: [step('terminate', 'failed')] }],
  ])('when %s is followed by %j', (_, actions, given) => {
    expect(actionsOf(given)).toEqual(actions);
  });

  it.each<[string, boolean, Case]>([
    ['the eviction is automatic', true, {}],
    ['an operator commanded the eviction', false, { begunBy: 'order' }],
    ['the victim is fenced', false, { fence: fenceOn(host(1, 'done')) }],
    ['Auto Scaling is terminating the instance', false, { instance: terminating }],
    ['EC2 is shutting the instance down', false, { instance: instance(3, { ec2State: 'shutting-down' }) }],
  ])('after an interruption needs another final check when %s: %s', (_, lastLook, given) => {
    expect(next({ atS: 60, listed: false, ...given })).toMatchObject({ acts: [{ kind: 'replace' }], lastLook });
  });
});

describe.each([
  ['only one round shows that the victim has left', { listed: true }],
  ['a peer misses the probe that would confirm that the victim has left', { listed: null, mayHaveQuorum: true }],
])('when %s', (_evidence, lists) => {
  const unconfirmed = { ...lists, listedLast: false, endsInRestart: true };
  const command = { status: 'succeeded', detail: 'killed pid 20' } as const;
  const fenceFailed = [KILL, step('fence', 'failed')];

  it.each<[string, string[], Case]>([
    ['the kill is past its deadline', [], { atS: 6 }],
    ['the host has confirmed the kill at its deadline', [], { atS: 6, command }],
    ['that lasts for 10 s more', ['replace'], { atS: 16, command }],
    ['its fence has failed', [], { atS: 6, command, steps: fenceFailed, fence: fenceOn(host(1, 'failed')) }],
    ['no restart is planned', ['replace'], { atS: 6, command, endsInRestart: false }],
    ['SSM has not accepted the kill', ['kill'], { steps: [step('kill', 'unknown')] }],
  ])('and %s, the next actions are %j', (_, actions, given) => {
    expect(actionsOf({ ...unconfirmed, ...given })).toEqual(actions);
  });

  it('a replacement does not deny that the host confirmed the kill', () => {
    expect(next({ ...unconfirmed, atS: 16, command }).reason).toBe(
      'it may still be a cluster member, and its peers have not confirmed that it left (killed pid 20)',
    );
  });
});

it('does not wait for a confirmation that a cluster without quorum cannot give', () => {
  expect(actionsOf({ atS: 6, listed: null, listedLast: false, endsInRestart: true })).toEqual(['replace']);
});
