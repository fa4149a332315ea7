/** What Quorate concludes about an outage from the host's answers and from the member's port. */
import { describe, expect, it } from 'vitest';
import { isNextCrashDue } from '../../../../src/core/diagnosis/exits.ts';
import { isStopUnclear } from '../../../../src/core/diagnosis/host-reports.ts';
import type { CommandStatus } from '../../../../src/core/model/observed/commands.ts';
import { activeGroupState, hostOf, type State } from '../../../../src/core/model/state.ts';
import type { HostOutage, HostRecord } from '../../../../src/core/model/stored/host-record.ts';
import { evicting } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const NOW_MS = T0 + 3_000;
const QUORATE = w.quorate();
const DOWN = w.withVictim(w.killed);
const HUNG = w.withVictim(w.hung);
const OFF = w.withVictim(w.vanished);
const HOST = { instanceId: 'i-3', address: w.addressOf(3), askedAtMs: T0, commandId: null, isExhausted: false };

const failed = (scene: w.Scene, state = QUORATE): State => w.stepAt(state, T0 + 1_000, scene).learnt;
const withHost = (state: State, change: Partial<HostRecord>, outage: Partial<HostOutage> = {}): State => {
  const host = hostOf(state, 'i-3')!;
  return { ...state, asked: [{ ...host, ...change, outage: { ...host.outage!, ...outage } }] };
};
/** The state after the host has answered a query. A string is the output of a successful query. */
const answered = (state: State, scene: w.Scene, answer: string | CommandStatus, askedAtMs = T0 + 2_000): State => {
  const commands = [w.result(3, 'ask', typeof answer === 'string' ? { status: 'succeeded', detail: answer } : answer)];
  return w.stepAt(withHost(state, { commandId: 'ask', askedAtMs }), NOW_MS, { ...scene, more: { commands } }).learnt;
};
const outageOf = (state: State) => hostOf(state, 'i-3')?.outage;
const outageAfter = (state: State, scene: w.Scene) => outageOf(w.stepAt(state, NOW_MS, scene).learnt);

it.each<[string, readonly string[], number?]>([
  ['inactive', []],
  ['inactive exited', ['crash']],
  ['inactive unsure', ['unconfirmed']],
  ['running age=1 restarts=1', ['crash']],
  ['running age=600 restarts=1', []],
  ['running age=1 restarts=1 stopping', ['unconfirmed']],
  ['inactive', ['unconfirmed'], T0],
  ['failed', ['crash'], T0],
])('after a port has closed, the answer "%s" leaves the exits %j', (answer, expected, askedAtMs) => {
  const { exits = [] } = answered(failed(DOWN), DOWN, answer, askedAtMs);

  expect(exits.map(({ isConfirmed }) => (isConfirmed ? 'crash' : 'unconfirmed'))).toEqual(expected);
});

it('after two crashes a minute apart, a third is expected for 90 s', () => {
  const exits = [T0 - 60_000, T0].map((atMs) => ({ instanceId: 'i-3', atMs, isConfirmed: true as const }));

  expect([89_000, 90_000].map((ms) => isNextCrashDue({ ...QUORATE, exits }, 'i-3', T0 + ms))).toEqual([true, false]);
});

it.each<[CommandStatus, string | null]>([
  [{ status: 'unknown', detail: 'throttled' }, 'ask'],
  [{ status: 'failed', detail: '' }, null],
])('a query stays open only while its result cannot be read: %j', (status, commandId) => {
  expect(hostOf(answered(failed(HUNG), HUNG, status), 'i-3')?.commandId).toBe(commandId);
});

it.each([
  ['running age=600', false],
  ['running age=0', true],
  ['failed', true],
])('a silent member whose host answers "%s" may be restarting: %s', (answer, mayRestart) => {
  expect(outageOf(answered(failed(HUNG), HUNG, answer))?.mayRestart).toBe(mayRestart);
});

it.each([
  ['failed', { graceFromMs: NOW_MS, wasKilled: false }],
  ['running', { graceFromMs: T0 + 1_000, wasKilled: true }],
])('a killed service that runs has been started again only if it was reported as down: "%s"', (service, outage) => {
  const before = withHost(failed(DOWN), { report: { askedAtMs: T0, service, startedAtMs: null } }, { wasKilled: true });

  expect(outageOf(answered(before, DOWN, 'running'))).toMatchObject(outage);
});

describe('a stop by an operator', () => {
  it.each([
    [['inactive'], true],
    [['inactive unstarted'], false],
    [['inactive', 'starting'], true],
    [['inactive', 'running'], false],
  ])('is remembered after the answers %j: %s', (answers, wasStopped) => {
    const state = answers.reduce((each, answer) => answered(each, DOWN, answer), failed(DOWN));

    expect(outageOf(state)?.wasStopped ?? false).toBe(wasStopped);
  });

  it.each([
    ['inactive', false, false],
    ['inactive unsure', false, true],
    ['inactive', true, true],
  ])('with the answer "%s" (kill sent: %s) is unclear: %s', (answer, wasKilled, isUnclear) => {
    const state = answered(withHost(failed(DOWN), {}, { wasKilled }), DOWN, answer);

    expect(isStopUnclear(hostOf(state, 'i-3'))).toBe(isUnclear);
  });

  it.each<[string, boolean, Partial<HostOutage>, w.Scene]>([
    ['its host goes down', true, {}, OFF],
    ['its host stays up', false, {}, DOWN],
    ['its host goes down, but its port was open', false, { port: 'open' }, OFF],
    ['its host goes down for the second time', false, { wasUnreachable: true }, OFF],
  ])('is assumed for a member that has been down for minutes when %s: %s', (_, wasStopped, outage, scene) => {
    const state = withHost(failed(DOWN), {}, { sinceMs: T0 - 200_000, ...outage });

    expect(outageAfter(state, scene)?.wasStopped ?? false).toBe(wasStopped);
  });
});

describe('an outage', () => {
  const healthy = decide({ nodes: {}, untilS: 0 }).situation;

  it.each<[string, boolean, Partial<State>]>([
    ['a kill was still under way', true, { asked: [{ ...HOST, killDeadlineMs: T0 }] }],
    ['the last kill expired a minute ago', false, { asked: [{ ...HOST, killDeadlineMs: T0 - 60_000 }] }],
    ['an eviction has begun, but taken no step', false, { evictions: evicting(3)(healthy).state.evictions }],
  ])('is attributed to Quorate if %s: %s', (_, wasKilled, change) => {
    expect(outageOf(failed(DOWN, { ...QUORATE, ...change }))?.wasKilled).toBe(wasKilled);
  });

  it.each([
    ['FROZEN', NOW_MS],
    ['ACTIVE', T0 + 1_000],
  ])('does not use up the startup grace while an operator has set the cluster state: %s', (clusterState, fromMs) => {
    const health = { answer: 'ok', value: { nodeState: 'ACTIVE', clusterState, clusterSize: 3 }, tookMs: 2 } as const;
    const peer = { ...w.works(1, 2, 3), health };

    expect(outageAfter(failed(DOWN), { sights: { 1: peer, 2: peer, 3: w.killed } })?.graceFromMs).toBe(fromMs);
  });

  it.each([
    ['held', true],
    ['over', false],
  ])('is tracked for a booting instance only while an instance refresh waits for it: %s', (status, isTracked) => {
    const refresh = { refreshId: 'refresh-1', group: 'blue', region: 'eu-west-1', side: 'blue' } as const;
    const refreshHold = { ...refresh, processes: ['InstanceRefresh'], untilMs: T0 + 600_000, status, failed: [] };
    const booting = { sights: { 4: w.killed }, instances: [w.instance(4, { launchedAtMs: T0 })] };

    expect(hostOf(failed(booting, { ...QUORATE, refreshHold }), 'i-4')?.outage !== undefined).toBe(isTracked);
  });

  it('gets a new startup grace from the first reboot only', () => {
    const rebooting = (more: Partial<HostOutage>) => withHost(failed(DOWN), {}, { port: 'unreachable', ...more });

    expect(outageAfter(rebooting({}), DOWN)?.graceFromMs).toBe(NOW_MS);
    expect(outageAfter(rebooting({ hasHostStarted: true }), DOWN)?.graceFromMs).toBe(T0 + 1_000);
  });

  it('treats a master that no prober has seen as failing', () => {
    const unseen = { sights: { 2: w.works(1, 2, 3), 3: w.hung }, instances: [1, 2, 3].map((n) => w.instance(n)) };

    expect(outageAfter(failed(HUNG), unseen)?.masterFailedAtMs).toBe(NOW_MS);
    expect(outageAfter(failed(HUNG), HUNG)?.masterFailedAtMs).toBeUndefined();
  });

  it.each([
    ['a healthy cluster has dropped the member', true, w.works(1, 2)],
    ['all members give them', false, w.zombie],
  ])('with bad responses looks like a restart if %s: %s', (_, mayRestart, peer) => {
    const scene = { sights: { 1: peer, 2: peer, 3: w.zombie } };

    expect(outageAfter(failed(scene), scene)?.mayRestart).toBe(mayRestart);
  });
});

it('the memory usage that a host reports is recorded for a member without metrics', () => {
  const commands = [w.result(3, 'ask', { status: 'succeeded', detail: 'running classes=4000' })];
  const state = failed(
    { ...w.HEALTHY_THREE, more: { commands } },
    { ...QUORATE, asked: [{ ...HOST, commandId: 'ask' }] },
  );

  expect(activeGroupState(state).nodes['i-3']?.filling?.classes).toMatchObject([{ full: 4_000 }]);
});
