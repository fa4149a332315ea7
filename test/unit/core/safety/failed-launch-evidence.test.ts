/** When an instance counts as a failed launch, and what the rate limit (I9) records about a kill. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import type { State } from '../../../../src/core/model/state.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { withKill, withKillOf } from '../../../../src/core/safety/limits.ts';
import { blocksRemoval } from '../../../../src/core/safety/permit.ts';
import {
  all,
  type Change,
  core,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
} from '../../../support/core/changes.ts';
import { instance, inventoryOf, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;
const withPolicy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const withGroup =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change) });
const withCluster =
  (change: Partial<Assessment['cluster']>): Change =>
  (each) => ({ ...each, cluster: { ...each.cluster, ...change } });
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};

const healthy = assess({});
const NEVER_JOINED = { condition: 'Dead', hasWorked: false, coreUuid: null, listedSinceMs: null, uuid: '' } as const;
const down = assess({ 3: { 1: 'down' } });
const reports = (service: string): Change => host({ report: { askedAtMs: NOW_MS, service, startedAtMs: null } });

describe('a failed instance is replaced although no cluster has formed', () => {
  const targets = (third: Partial<Instance>, first: Instance['target'] = 'unhealthy'): Change =>
    withInstances({
      1: { target: first },
      2: { target: 'unhealthy' },
      3: { target: 'unhealthy', launchedAtMs: T0, ...third },
    });
  const empty = all(
    memory(3, NEVER_JOINED),
    withGroup({ seats: [] }),
    withCluster({ condition: 'Forming', core: [] }),
    targets({}),
  )(down);
  const old = targets({ launchedAtMs: T0 - 3_600_000 });

  it.each<[string, string[], Change]>([
    ['its target has been unhealthy since its launch', [], all()],
    ['its target is still being registered', ['I2', 'I3'], targets({ target: 'initial' })],
    ['it was launched before Quorate observed the group', ['I2', 'I3'], old],
    ['it was launched earlier, but its host reports a failed service', [], all(old, reports('failed'))],
    ['another target is healthy', ['I2', 'I3'], targets({}, 'healthy')],
    ['the group has expected members', ['I2', 'I3'], withGroup({ seats: [{ seat: 1, instanceId: 'i-1' }] })],
    ['it has been a cluster member', ['I2', 'I3'], memory(3, { coreUuid: 'earlier' })],
    ['it has been healthy', ['I2', 'I3'], memory(3, { hasWorked: true, uuid: 'earlier' })],
    ['a first member is healthy', ['I2'], core(1)],
  ])('when %s, unless blocked by %j', (_, rules, change) => {
    expect(blocksRemoval(withFacts(change(empty)), 'i-3').map(({ rail }) => rail)).toEqual(rules);
  });
});

describe('the history of kills', () => {
  const VICTIM = { instanceId: 'i-3', failingSinceMs: T0 };
  const failed = memory(3, NEVER_JOINED)(down);
  const ONE = { count: 1, lastAtMs: NOW_MS };
  const killedBefore = state({ kills: [{ atMs: T0, seat: null, instanceId: 'i-3', isFailedLaunch: true }] });

  it.each<[string, State['failedLaunches'], Change]>([
    ['an instance that was still starting is a slow failed launch', { ...ONE, slowStarts: 1 }, all()],
    ['an instance whose service has failed is not slow', ONE, reports('failed')],
    ['a second kill of one instance is not another slow start', ONE, killedBefore],
    ['a once healthy member without a UUID is no failed launch', undefined, memory(3, { hasWorked: true })],
    ['an instance that is no longer known is no failed launch', undefined, withGroup({ nodes: {} })],
  ])('%s', (_, expected, change) => {
    expect(withKillOf(failed.policy, change(failed).state, VICTIM, NOW_MS).failedLaunches).toEqual(expected);
  });

  it.each<[string, boolean, number, string]>([
    ['follows the kill of another member', true, T0, 'i-2'],
    ['is already recorded', false, T0, 'i-3'],
    ['is older than the history', false, T0 - 30 * 86_400_000, 'i-2'],
  ])('adds a kill that %s: %s', (_, isAdded, startedAtMs, instanceId) => {
    const kill = {
      rung: 'kill',
      startedAtMs,
      deadlineMs: startedAtMs,
      outcome: 'done',
      detail: '',
      commandId: null,
    } as const;
    const before = all(
      evicting(3, { startedAtMs, rungs: [kill] }),
      state({ kills: [{ atMs: T0, seat: 1, instanceId }] }),
    )(down).state;
    expect(withKill(down.policy, before, before.evictions[0]!, NOW_MS).kills).toHaveLength(isAdded ? 2 : 1);
  });
});

describe('the rate limit blocks a removal', () => {
  const killed = (atMs: number): Change =>
    all(withPolicy({ fleetKillsMax: 1 }), state({ kills: [{ atMs, seat: null, instanceId: 'i-9' }] }));
  const failing = node(3, { suspicion: SUSPICION });
  const launchFailed = state({ failedLaunches: { count: 1, lastAtMs: T0 } });

  it.each<[string, boolean, Change]>([
    ['the member began to fail just after the last kill', true, all(failing, killed(T0 - 1))],
    ['the member was already failing at the last kill', false, all(failing, killed(T0 + 1))],
    ['it never joined, and a launch has just failed', true, all(launchFailed, memory(3, NEVER_JOINED))],
    ['it has joined, and a launch has just failed', false, launchFailed],
  ])('when %s: %s', (_, isBlocked, change) => {
    expect(blocksRemoval(withFacts(change(healthy)), 'i-3').some(({ rail }) => rail === 'I9')).toBe(isBlocked);
  });
});
