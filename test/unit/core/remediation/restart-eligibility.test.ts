/** Which failed members are started again on their host. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { EvictionStep } from '../../../../src/core/model/stored/eviction.ts';
import type { HostReport } from '../../../../src/core/model/stored/host-record.ts';
import type { Restart } from '../../../../src/core/model/stored/restart.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import {
  endsInRestart,
  mayFormOwnCluster,
  withCrashRestarts,
} from '../../../../src/core/remediation/operations/restart-begin.ts';
import {
  all,
  type Change,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, type Look, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const { T0 } = w;
const NOW_MS = T0 + 3_000;
const THIRD = { instanceId: 'i-3', address: w.addressOf(3) };

/** Member 3 is down. */
const beside = (nodes: Timeline['nodes']): Assessment =>
  decide({ nodes: { 3: { 1: 'down' }, ...nodes }, untilS: 3 }).situation;
const DOWN = beside({});
const PEER_HUNG = beside({ 2: { 1: 'hung' } });
const PEER_STALLED = beside({ 2: { 1: STALLED } });

const policy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const RESTARTS = policy({ restart: true });
const restarted = (change: Partial<Restart>): Change => {
  const earlier = { ...THIRD, fence: 1, orderId: null, commandId: null, startedAtMs: T0 - 600_000, phaseSinceMs: T0 };
  return state({ restarts: [{ ...earlier, cause: 'rebooted', phase: 'rejoined', ...change }] });
};
const record = { ...THIRD, fence: 1, because: '', orderId: null, startedAtMs: T0, desired: 3, veterans: [] };
const retirement = { ...record, phase: 'spare', phaseSinceMs: T0, isAsked: true, commandId: null } as const;

describe('an eviction ends in a restart', () => {
  const took = (rung: EvictionStep['rung'], outcome: EvictionStep['outcome']): Change =>
    evicting(3, { rungs: [{ rung, outcome, startedAtMs: T0, deadlineMs: NOW_MS, detail: '', commandId: null }] });
  const isRestarted = (change: Change, base = DOWN): boolean => {
    const situation = withFacts(all(evicting(3), change)(base));
    return endsInRestart(situation, situation.state.evictions[0]!);
  };

  it.each<[string, boolean, Change]>([
    ['the kill has worked', true, took('kill', 'done')],
    ['the kill has failed', false, took('kill', 'failed')],
    ['the replacement was requested', false, took('replace', 'pending')],
    ['an operator commanded the eviction', false, evicting(3, { begunBy: 'order' })],
    ['an operator commanded a restart', true, evicting(3, { begunBy: 'order', isRestart: true })],
    ['the host is unreachable', false, node(3, { hostSilent: true })],
    ['the member was an island', false, evicting(3, { condition: 'Island' })],
    ['the member never joined', false, memory(3, { coreUuid: null, listedSinceMs: null, hasWorked: false })],
    ['the member is being replaced gracefully', false, state({ retirement })],
    ['a failover has begun', false, state({ failover: failoverTo() })],
    ['the member was started after a reboot', true, restarted({})],
    ['that start failed', false, restarted({ phase: 'failed' })],
    ['the member was restarted after a crash', false, restarted({ cause: 'crashed' })],
    ['the instance is terminating', false, thirdInstance({ lifecycle: 'Terminating' })],
    [
      'the instance is impaired',
      false,
      thirdInstance({ impairments: [{ kind: 'instanceStatus', code: 'impaired', atMs: null }] }),
    ],
    ['the SSM agent is offline', false, thirdInstance({ agentOnline: false })],
    ['the inventory cannot be read', false, observed({ inventory: { ok: false, error: 'throttled' } })],
  ])('when restarts are enabled and %s: %s', (_, expected, change) => {
    expect(isRestarted(all(RESTARTS, change))).toBe(expected);
  });

  it('when restarts are disabled, only if the stall has moved to another member', () => {
    const killed = state({ remedy: { fence: 1, instanceId: 'i-3', symptom: 'stall', seenAtMs: T0 } });

    expect(isRestarted(killed)).toBe(false);
    expect(isRestarted(killed, PEER_STALLED)).toBe(true);
  });
});

describe('a member that is down is started', () => {
  const reports = (change: Partial<HostReport> = {}): Change =>
    host({ report: { askedAtMs: NOW_MS, service: 'inactive', startedAtMs: null, isUnstarted: true, ...change } });
  const isStarted = (change: Change, base = DOWN): boolean => {
    const tick = tickOf(withFacts(all(reports(), change)(base)));
    return (withCrashRestarts(tick).restarts ?? []).some(
      ({ instanceId, phase }) => instanceId === 'i-3' && phase === 'start',
    );
  };
  const group = (third: Partial<Instance>, more: Partial<Inventory>): Change =>
    observed({
      inventory: { ok: true, value: w.inventoryOf([w.instance(1), w.instance(2), w.instance(3, third)], more) },
    });
  const standingBy = thirdInstance({ lifecycle: 'Standby', isRetiring: true });
  const marked = thirdInstance({ isMarkedUnhealthy: true });
  const still = { side: 'blue', processes: ['ReplaceUnhealthy'], badAtMs: T0, untilMs: T0 + 600_000 } as const;
  const seats = activeGroupState(DOWN.state).seats.filter(({ instanceId }) => instanceId !== 'i-3');

  it.each<[string, boolean, Change]>([
    ['nothing has started it since', true, all()],
    ["the host's report is older than that", false, reports({ askedAtMs: T0 })],
    ['a start in this outage has failed', false, restarted({ phase: 'failed', startedAtMs: NOW_MS - 1_000 })],
    ['a start in an earlier outage has failed', true, restarted({ phase: 'failed' })],
    ['an earlier restart is still in progress', false, restarted({ phase: 'join' })],
    ['a deployment is running', false, group({}, { otherActors: [{ kind: 'deployment', detail: 'd-1' }] })],
    ['a failover has begun', false, state({ failover: failoverTo() })],
    ['Auto Scaling has marked the instance unhealthy', false, marked],
    ['the instance is marked, but replacements are suspended', true, all(marked, state({ still }))],
    ['it is not an expected member', false, (each) => state(w.withActiveGroup(each.state, { seats }))(each)],
    ['the cluster still lists it', false, memory(3, { listedSinceMs: T0 })],
    ['it is being replaced gracefully', false, all(state({ retirement }), standingBy)],
    ['it is being evicted', false, evicting(3)],
    ['the SSM agent is offline', false, thirdInstance({ agentOnline: false })],
    ["the instance lacks the fleet's tag", false, thirdInstance({ tagged: false })],
    ['a peer hangs', false, () => reports()(PEER_HUNG)],
  ])('when its host has rebooted and %s: %s', (_, expected, change) => {
    expect(isStarted(change)).toBe(expected);
  });

  it.each<[string, boolean, Change]>([
    ['restarts are enabled', true, RESTARTS],
    ['restarts are disabled', false, all()],
    ['it was restarted within the hour', false, all(RESTARTS, restarted({ cause: 'crashed' }))],
  ])('when its service has failed and %s: %s', (_, expected, change) => {
    expect(isStarted(all(reports({ service: 'failed' }), change))).toBe(expected);
  });

  const allDown = beside({ 1: { 1: 'down' }, 2: { 1: 'down' } });

  it('when all members are down, unless a failover can restore a snapshot', () => {
    const snapshots = policy({ standby: true, vault: { everyMs: 60_000, maxAgeMs: 600_000 } });
    const taken = state({
      vault: { askedAtMs: T0, word: { takenAtMs: T0, entries: 9, bytes: 900, tookMs: 50, error: null } },
    });

    expect(isStarted(snapshots, allDown)).toBe(true);
    expect(isStarted(all(snapshots, taken), allDown)).toBe(false);
  });
});

describe('a started process could form a second cluster', () => {
  const seenByOne = (s: number, observer: string): Look => (s > 0 && observer === 'probe-b' ? 'off' : 'healthy');
  const halfSeen = beside({ 1: seenByOne, 2: seenByOne });
  const dropped = beside({ 3: { 1: 'dropped' } });
  const longHung = decide({
    nodes: { 2: { 1: 'hung' }, 3: { 1: 'down' } },
    untilS: 12,
    policy: { fleetKillsMax: 0 },
  }).situation;
  const stuck = { evidence: 'stuck', sinceMs: T0, ripeAtMs: T0 + 60_000, cause: '' } as const;

  it.each<[string, boolean, Assessment, Change]>([
    ['the peers are healthy', false, DOWN, all()],
    ['one prober reaches none of them', true, halfSeen, all()],
    ['a peer hangs', true, PEER_HUNG, all()],
    ['the process that hangs never joined', false, PEER_HUNG, memory(2, { uuid: 'new' })],
    ['the peer that hangs is being restarted', false, PEER_HUNG, restarted({ instanceId: 'i-2', phase: 'start' })],
    ['a quorum has dropped the peer that hangs', false, dropped, all()],
    ['a peer hangs, and is dropped without quorum', true, PEER_HUNG, memory(2, { listedSinceMs: null })],
    ['a peer is stalled, but responds', false, PEER_STALLED, all()],
    ['a stalled peer has stopped responding', true, longHung, node(2, { suspicion: stuck })],
    [
      'one peer is very slow, and the other is being restarted',
      true,
      DOWN,
      all(node(2, { suspicion: stuck }), restarted({ instanceId: 'i-1', phase: 'join' })),
    ],
  ])('when %s: %s', (_, expected, situation, change) => {
    expect(mayFormOwnCluster(withFacts(change(situation)))).toBe(expected);
  });
});
