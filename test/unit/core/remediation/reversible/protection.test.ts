/** When Auto Scaling's health checks are suspended, because they would replace a member that must stay. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../../src/core/derived/assess.ts';
import type { Assessment, PlanContext } from '../../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../../src/core/model/state.ts';
import type { GracefulReplacement } from '../../../../../src/core/model/stored/eviction.ts';
import type { Backups, GroupState } from '../../../../../src/core/model/stored/group.ts';
import type { Restart } from '../../../../../src/core/model/stored/restart.ts';
import type { DeregisteredMember } from '../../../../../src/core/model/stored/reversible-changes.ts';
import type { Policy } from '../../../../../src/core/policy.ts';
import {
  HEALTH_CHECK_PROCESSES,
  keptSuspended,
  protectionOf,
} from '../../../../../src/core/remediation/reversible/protection.ts';
import { blocksAnyAction } from '../../../../../src/core/safety/rules.ts';
import {
  all,
  type Change,
  counted,
  evicting,
  memory,
  node,
  observed,
  state,
} from '../../../../support/core/changes.ts';
import { failoverTo } from '../../../../support/core/failover.ts';
import { addressOf, instance, inventoryOf, T0, withActiveGroup } from '../../../../support/core/observations.ts';
import { decide, STALLED, type Timeline } from '../../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const THIRD = { instanceId: 'i-3', address: addressOf(3) };
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;
const LATE = { sinceMs: T0, seenAtMs: NOW_MS, tookMs: 900 };
const RESTART: Restart = {
  ...THIRD,
  fence: 1,
  cause: 'crashed',
  orderId: null,
  startedAtMs: T0,
  phase: 'start',
  phaseSinceMs: T0,
  commandId: null,
};
const REPLACEMENT: GracefulReplacement = {
  ...THIRD,
  fence: 1,
  because: '',
  orderId: null,
  startedAtMs: T0,
  desired: 3,
  veterans: [],
  phase: 'stop',
  phaseSinceMs: T0,
  isAsked: false,
  commandId: null,
};
const RECORD: DeregisteredMember = {
  ...THIRD,
  failingSinceMs: T0,
  untilMs: T0,
  isOut: false,
  service: null,
};
const withPolicy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const withGroup =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change) });
const withBackups =
  (change: Partial<Backups>): Change =>
  (each) =>
    withGroup({ backups: { ...activeGroupState(each.state).backups!, ...change } })(each);
const withCluster =
  (change: Partial<Assessment['cluster']>): Change =>
  (each) => ({ ...each, cluster: { ...each.cluster, ...change } });
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};
const paused = observed({ pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } });
const tickOf = (changed: Assessment): PlanContext => {
  const situation = withFacts(changed);
  return { ...situation, nextCheckAtMs: NOW_MS, holds: blocksAnyAction(situation) };
};

const group = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change =>
  withInstances(changes, { isCheckedByBalancer: true, ...more });
/** A suspension that ends in this tick unless there is a reason to keep it. */
const STILL = { side: 'blue', processes: HEALTH_CHECK_PROCESSES, badAtMs: T0, untilMs: T0 + 600_000 } as const;
const suspended = all(group({}), state({ still: STILL }));
const healthy = suspended(assess({}));
const hung = suspended(assess({ 3: { 1: 'hung' } }));
const stalled = suspended(assess({ 3: { 1: STALLED } }));
const twoHung = suspended(assess({ 2: { 1: 'hung' }, 3: { 1: 'hung' } }));

const UNHEALTHY = { target: 'unhealthy' } as const;
const leaving = group({ 3: { lifecycle: 'Terminating' } });
const neverHealthy = memory(3, { hasWorked: false });
const unsynced = withBackups({ members: [] });
const out = (change: Partial<DeregisteredMember> = {}): Change =>
  state({ aside: [{ ...RECORD, isOut: true, deregistrations: 1, ...change }] });
const isSuspended = (situation: Assessment): boolean => protectionOf(tickOf(situation)).processes.length > 0;

describe('health checks stay suspended for two hung members', () => {
  const noProgress = state({ still: { ...STILL, curingAtMs: NOW_MS - 300_000 } });
  const failingOver = (...processes: string[]): Change =>
    state({ failover: failoverTo({ changed: [{ what: 'processes', side: 'blue', processes }] }) });
  const trafficLeft = group({}, { following: { group: 'old', traffic: { ok: true, value: 'new' } } });

  it.each<[string, boolean, Change]>([
    ['both have been healthy', true, all()],
    ['one is terminating', false, leaving],
    ['one was never healthy', false, neverHealthy],
    ['the health check type has changed to EC2 meanwhile', true, withInstances({})],
    ['Quorate is paused', false, paused],
    ['Quorate is paused and has deregistered one', true, all(paused, out())],
    ['nothing was evicted for 5 min', false, noProgress],
    ['one is still deregistered after 5 min', true, all(noProgress, out())],
    [
      'both respond again after 5 min, but their targets are unhealthy',
      true,
      all(() => healthy, noProgress, group({ 2: UNHEALTHY, 3: UNHEALTHY })),
    ],
    ['an eviction begins after 5 min', true, all(noProgress, evicting(3))],
    ['one is within its tolerance after 5 min', true, all(noProgress, node(3, { suspicion: SUSPICION }))],
    ['a failover has suspended the checks instead', false, failingOver(...HEALTH_CHECK_PROCESSES)],
    ['a failover has suspended only rebalancing', true, failingOver('AZRebalance')],
    ['the traffic has moved to another group', false, trafficLeft],
    ['a failover is moving the traffic', true, all(trafficLeft, failingOver())],
  ])('when %s: %s', (_, expected, change) => {
    expect(isSuspended(change(counted(3)(twoHung)))).toBe(expected);
  });

  it.each<[string, Change]>([
    ['one is terminating', leaving],
    ['one was never healthy', neverHealthy],
    ['Quorate is paused', paused],
    ['nothing was evicted for 5 min', noProgress],
    ['a failover has suspended the checks too', failingOver(...HEALTH_CHECK_PROCESSES)],
  ])('that may hold a last copy, even when %s', (_, change) => {
    expect(isSuspended(change(twoHung))).toBe(true);
  });
});

describe('health checks stay suspended for one hung member', () => {
  const tolerated = (evidence: 'fault' | 'silence', ripeAtMs = NOW_MS + 1): Change =>
    node(3, { suspicion: { ...SUSPICION, evidence, ripeAtMs } });

  it.each<[string, boolean, Change]>([
    ['nothing else is wrong', false, all()],
    ['it may hold the last copy', true, memory(2, { uuidSinceMs: T0 })],
    ['Quorate has deregistered it', true, out()],
    ['it is deregistered and terminating', false, all(out(), leaving)],
    ['it is deregistered and was never healthy', false, all(out(), neverHealthy)],
    ['it is deregistered for a graceful replacement', false, all(out(), state({ retirement: REPLACEMENT }))],
    ['it is deregistered and its service has failed', false, out({ service: 'failed' })],
    ['its failed service is being restarted', true, all(out({ service: 'failed' }), state({ restarts: [RESTART] }))],
    ['it was deregistered early, and its tolerance is over', false, out({ isEarly: true })],
    [
      'it was deregistered early, and quorum is lost',
      true,
      all(out({ isEarly: true }), withCluster({ condition: 'QuorumLost' })),
    ],
    [
      'it was deregistered early, and is only unreachable',
      true,
      all(out({ isEarly: true }), node(3, { condition: 'Unreachable' })),
    ],
    ['its eviction will end in a restart', true, evicting(3, { isRestart: true })],
    ['that eviction began a minute ago', false, evicting(3, { isRestart: true, startedAtMs: NOW_MS - 60_000 })],
    ['its eviction will end in a replacement', false, evicting(3)],
    ['it may be restarting after a fault', true, tolerated('fault')],
    ['the tolerance for that fault is over', false, tolerated('fault', NOW_MS)],
    ['it has a fault and was never healthy', false, all(tolerated('fault'), neverHealthy)],
    ['it has a fault and is terminating', false, all(tolerated('fault'), leaving)],
    ['its silence is still tolerated', false, tolerated('silence')],
    [
      'its silence is still tolerated, and it would be restarted',
      true,
      all(tolerated('silence'), withPolicy({ restart: true })),
    ],
  ])('when %s: %s', (_, expected, change) => {
    expect(isSuspended(change(hung))).toBe(expected);
  });
});

describe('health checks stay suspended for one responsive member', () => {
  const failing = group({ 3: UNHEALTHY });
  const served = all(failing, memory(3, { unservedSinceMs: T0 }));
  const instances = [instance(1), instance(2), instance(3, UNHEALTHY), instance(4, { lifecycle: 'Terminating' })];
  const rejoined = { ...RESTART, phase: 'rejoined' };

  it.each<[string, boolean, Assessment]>([
    ['it is stalled', false, stalled],
    ['it is stalled and its target is unhealthy', true, failing(stalled)],
    ['it is stalled and may hold the last copy', true, unsynced(stalled)],
    ['it has been stalled from the start and may hold the last copy', true, all(unsynced, neverHealthy)(stalled)],
    ['its target is unhealthy', false, served(healthy)],
    ['its target is unhealthy and it may hold the last copy', true, all(failing, unsynced)(healthy)],
    ['its target is unhealthy and it responds late', true, all(failing, memory(3, { late: LATE }))(healthy)],
    ['its target is unhealthy while another instance terminates', true, all(served, group({}, { instances }))(healthy)],
    [
      'its target is unhealthy while another member starts',
      true,
      all(served, node(2, { condition: 'Starting' }))(healthy),
    ],
    ['it has restarted', false, state({ restarts: [rejoined] })(healthy)],
    [
      'it has restarted and its target is not yet healthy',
      true,
      state({ restarts: [{ ...rejoined, servingDueAtMs: NOW_MS + 1 }] })(healthy),
    ],
  ])('when %s: %s', (_, expected, situation) => {
    expect(isSuspended(situation)).toBe(expected);
  });
});

it.each<[string, readonly string[] | undefined, Change]>([
  ['nothing else is wrong', [], all()],
  ['Auto Scaling ignores the load balancer', undefined, withInstances({})],
  ['one is about to be deregistered early', HEALTH_CHECK_PROCESSES, out({ isEarly: true, isOut: false })],
  ['one is already deregistered', [], out({ isEarly: true })],
  ['one is about to be deregistered after its tolerance', [], out({ isOut: false })],
])('in the first round with two hung members, when %s, the new suspension covers %j', (_, expected, change) => {
  const { still, processes } = protectionOf(tickOf(all(state({ still: null }), change)(twoHung)));
  expect(still === null ? undefined : processes).toEqual(expected);
});

it('no suspension begins while Quorate is paused', () => {
  expect(protectionOf(tickOf(all(paused, out(), state({ still: null }))(hung))).still).toBeNull();
});

it('a suspension is no longer reported once remediation is left to Auto Scaling', () => {
  expect(keptSuspended({ still: { ...STILL, curingAtMs: T0 - 299_999 } })).toEqual(HEALTH_CHECK_PROCESSES);
  expect(keptSuspended({ still: { ...STILL, curingAtMs: T0 - 300_000 } })).toEqual([]);
});
