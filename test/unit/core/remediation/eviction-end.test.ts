/** When an eviction counts its victim as out of the cluster, and when it ends. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { type Assessment, blocksOf } from '../../../../src/core/model/actions.ts';
import type { ClusterDiagnosis } from '../../../../src/core/model/diagnosis.ts';
import type { Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { EvictionStep, FencedHost, GracefulReplacement } from '../../../../src/core/model/stored/eviction.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import {
  beginEvictionAfterStop,
  followsGracefulStop,
  planEviction,
} from '../../../../src/core/remediation/operations/eviction.ts';
import {
  all,
  type Change,
  core,
  evicting,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import {
  actionKindsOf,
  addressOf,
  idOf,
  instance,
  inventoryOf,
  result,
  T0,
  withActiveGroup,
} from '../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../support/core/timeline.ts';

const assessmentOf = (nodes: Timeline['nodes'], untilS = 12): Assessment =>
  decide({ nodes, untilS, policy: { fleetKillsMax: 0 } }).situation;

const step = (
  rung: EvictionStep['rung'],
  outcome: EvictionStep['outcome'],
  more: Partial<EvictionStep> = {},
): EvictionStep => ({ rung, outcome, startedAtMs: T0, deadlineMs: T0 + 6_000, detail: '', commandId: null, ...more });
const policy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const lists = (n: number, ...ns: number[]): Change =>
  memory(n, { view: ns.map(addressOf), lastView: ns.map(addressOf) });
const peer = (n: number, status: FencedHost['status']): FencedHost => ({
  instanceId: idOf(n),
  wanted: 'fence',
  status,
  askedAtMs: T0,
  commandId: 'c-2',
  detail: '',
});
const fencedOn = (...hosts: FencedHost[]): Change =>
  state({
    fences: [
      { fence: 1, instanceId: 'i-3', address: addressOf(3), isMaster: hosts.length > 1, untilMs: T0 + 600_000, hosts },
    ],
  });
const planOf = (situation: Assessment) => planEviction(tickOf(withFacts(situation)), situation.state.evictions[0]!);
const isEnded = (situation: Assessment): boolean => planOf(situation).state.evictions.length === 0;

const HUNG = assessmentOf({ 3: { 1: 'hung' } });
const DOWN = assessmentOf({ 3: { 1: 'down' } });
const KILLED = step('kill', 'done');
const killed = evicting(3, { rungs: [KILLED] });
const listed = all(lists(1, 1, 2, 3), lists(2, 1, 2, 3));
const terminated = thirdInstance({ ec2State: 'terminated' });

describe('the killed victim counts as out of the cluster', () => {
  const { seats, backups } = activeGroupState(DOWN.state);
  const cluster =
    (condition: ClusterDiagnosis['condition'], ...ns: number[]): Change =>
    (each) => ({ ...each, cluster: { ...each.cluster, condition, core: ns.map(idOf) } });
  const group =
    (change: Partial<GroupState>): Change =>
    (each) => ({ ...each, state: withActiveGroup(each.state, change) });
  const members = (...ns: number[]) =>
    ns.map((n) => ({ address: addressOf(n), sinceMs: activeGroupState(DOWN.state).nodes[idOf(n)]!.uuidSinceMs }));
  const synced = (...ns: number[]): Change => group({ backups: { ...backups!, members: members(...ns) } });
  const alone = all(cluster('QuorumLost', 1), synced(1, 2, 3));
  const stall = { evidence: 'stuck', sinceMs: T0, ripeAtMs: T0, cause: '' } as const;
  const stalled = node(2, { suspicion: stall });
  const neverJoined = all(cluster('Forming'), memory(3, { coreUuid: null, hasWorked: false }));
  const noCluster = group({ seats: [] });

  it.each<[string, boolean, Change]>([
    ['a quorum does not list it', true, all()],
    ['only one of three members can be asked', false, alone],
    ['that member and a stalled one do not list it', true, all(alone, stalled)],
    ['only a stalled member can be asked', false, all(cluster('QuorumLost'), stalled)],
    ['no partition of a split cluster lists it', true, all(alone, cluster('Split', 1))],
    ['the only other member since the last backup sync does not list it', true, all(alone, synced(1, 3))],
    [
      'it is a spare, and the last of two expected members does not list it',
      true,
      all(alone, group({ seats: seats.slice(0, 2) })),
    ],
    [
      'no member of two can be asked',
      false,
      all(cluster('QuorumLost'), synced(1, 2, 3), group({ seats: seats.slice(0, 2) })),
    ],
    ['it is stalled, and only its own list names it', true, all(node(3, { suspicion: stall }), lists(3, 1, 2, 3))],
    ['it never joined, and there is no cluster', true, all(neverJoined, noCluster)],
    ['it never joined, and the expected members are down', false, neverJoined],
    ['it never joined, and a cluster is forming', false, all(neverJoined, noCluster, core(1))],
    ['it had joined, and there is no cluster', false, all(cluster('Forming'), noCluster)],
  ])('when %s: %s', (_, isOut, change) => {
    expect(planOf(all(killed, change)(DOWN)).state.evictions[0]?.evictedAtMs).toBe(isOut ? T0 + 12_000 : null);
  });
});

describe('the eviction of a member that has left the cluster ends', () => {
  const missing = (more: Partial<Inventory> = {}): Change =>
    observed({ inventory: { ok: true, value: inventoryOf([instance(1), instance(2)], more) } });
  const ghost = memory(3, { condition: 'Ghost', missingSinceMs: 0 });
  const outside = all(ghost, missing({ outside: ['i-3'] }));
  const { 'i-3': _third, ...others } = activeGroupState(DOWN.state).nodes;
  const forgotten: Change = (each) => ({
    ...each,
    nodes: each.nodes.slice(0, 2),
    state: withActiveGroup(each.state, { nodes: others }),
  });
  const inHook = thirdInstance({ lifecycle: 'Terminating:Wait' });

  it.each<[string, boolean, Change]>([
    ['its instance is terminated', true, terminated],
    ['its instance is still shutting down', false, all(ghost, thirdInstance({ ec2State: 'shutting-down' }))],
    ['one inventory omits its instance', false, missing()],
    ['AWS reports its instance as departed', true, missing({ departed: ['i-3'] })],
    ['its instance is no longer tracked', true, all(missing(), forgotten)],
    ['its instance has been missing for long', true, all(ghost, missing())],
    ['the inventory cannot be read', false, all(ghost, observed({ inventory: { ok: false, error: 'throttled' } }))],
    ['EC2 still runs its instance outside the group', false, outside],
    ['that has outlasted the wait for AWS', true, all(outside, policy({ ghostPatienceMs: 12_000 }))],
    ['a lifecycle hook holds a termination that others began', true, inHook],
    [
      'the hook holds a termination that Quorate began',
      false,
      all(inHook, evicting(3, { rungs: [KILLED, step('replace', 'pending')] })),
    ],
    [
      'the hook holds it, but the kill is unconfirmed',
      false,
      all(inHook, evicting(3, { rungs: [step('kill', 'pending')] })),
    ],
    ['the hook holds it, but it is listed again', false, all(inHook, listed)],
  ])('when %s: %s', (_, ends, change) => {
    expect(isEnded(all(killed, change)(DOWN))).toBe(ends);
  });

  it.each<[GracefulReplacement['phase'], string | undefined]>([
    ['stop', undefined],
    ['undo', 'undo'],
  ])('and leaves its graceful replacement in the phase %s as: %s', (phase, left) => {
    const member = { fence: 1, instanceId: 'i-3', address: addressOf(3), because: '', orderId: null, commandId: null };
    const retirement = { ...member, startedAtMs: T0, desired: 3, veterans: [], phase, phaseSinceMs: T0, isAsked: true };
    expect(planOf(all(killed, terminated, state({ retirement }))(DOWN)).state.retirement?.phase).toBe(left);
  });
});

it.each<[string, boolean, EvictionStep['outcome'], Change]>([
  ['its fence is on its way', false, 'pending', fencedOn(peer(1, 'asked'))],
  ['it cannot be fenced', true, 'skipped', all()],
  ['its fence has failed', true, 'failed', fencedOn(peer(1, 'failed'))],
  ['its fence has failed on only one peer of a master', false, 'failed', fencedOn(peer(1, 'done'), peer(2, 'failed'))],
  ['the wait for its peers is over', true, 'done', all(fencedOn(peer(1, 'done')), policy({ ghostPatienceMs: 12_000 }))],
])('the eviction of a terminated member that is still listed ends when %s: %s', (_, ends, outcome, change) => {
  expect(isEnded(all(evicting(3, { rungs: [step('fence', outcome)] }), terminated, change)(HUNG))).toBe(ends);
});

describe('after an operator has detached the victim', () => {
  const LATER = { deadlineMs: T0 + 15_000 };
  const pending = evicting(3, { rungs: [step('kill', 'pending', { deadlineMs: T0 + 18_000 })] });
  const recovered = all(pending, node(3, { suspicion: null }), core(1, 2, 3));
  const fencing = all(
    evicting(3, { rungs: [step('kill', 'failed'), step('fence', 'pending', LATER)] }),
    fencedOn(peer(1, 'asked')),
  );
  const dropped = all(lists(1, 1, 2), lists(2, 1, 2));
  const droppedOnce = all(...[1, 2].map((n) => memory(n, { lastView: [addressOf(1), addressOf(2)] })));
  const outcomeOf = (change: Change): string => {
    const { plan, state: next } = planOf(all(thirdInstance({ lifecycle: 'Detached' }), change)(HUNG));
    return next.evictions.length === 0 ? 'ends' : (blocksOf(plan)[0]?.code ?? actionKindsOf(plan)[0] ?? 'waits');
  };

  it.each<[string, string, Change]>([
    ['its kill is on the way', 'waits', pending],
    ['it has recovered', 'ends', recovered],
    ['it responds, but its peers have just dropped it', 'waits', all(recovered, droppedOnce)],
    ['it responds while it is being fenced', 'waits', all(recovered, fencing)],
    ['it was killed, and has left the cluster', 'ends', all(killed, dropped)],
    ['it has left the cluster, but the kill is unconfirmed', 'detached', all(pending, dropped)],
    [
      'it was killed, is still listed and cannot be fenced',
      'detached',
      evicting(3, { rungs: [KILLED, step('fence', 'skipped')] }),
    ],
    [
      'Auto Scaling has refused to terminate it',
      'detached',
      evicting(3, { rungs: [KILLED, step('replace', 'failed')] }),
    ],
    ['an operator commanded the eviction', 'replace', all(evicting(3, { begunBy: 'order', rungs: [KILLED] }), dropped)],
  ])('and %s, the result is: %s', (_, outcome, change) => {
    expect(outcomeOf(change)).toBe(outcome);
  });
});

describe('with restarts enabled, the eviction of a killed member', () => {
  const restarted = (change: Change) => planOf(all(policy({ restart: true }), killed, change)(DOWN)).state;
  const pending = evicting(3, { rungs: [step('kill', 'pending', { commandId: 'c-1' })] });
  const confirmed = observed({ commands: [result(3, 'c-1', { status: 'succeeded', detail: 'killed' })] });
  const fenced = fencedOn(peer(1, 'done'));

  it.each<[string, boolean, Change]>([
    ['its host has not confirmed the kill', false, pending],
    ['its host has just confirmed the kill', true, all(pending, confirmed)],
    ['it is fenced', true, fenced],
    ['it is fenced, and its peers disagree on their master', false, all(fenced, lists(2, 2, 1))],
    ['it is not fenced, and its peers disagree on their master', true, lists(2, 2, 1)],
  ])('becomes a restart when %s: %s', (_, isRestarted, change) => {
    expect(restarted(change).restarts ?? []).toHaveLength(isRestarted ? 1 : 0);
  });

  it('remembers that somebody else had deregistered the member', () => {
    expect(restarted(evicting(3, { rungs: [KILLED], wasOut: true })).aside).toMatchObject([{ wasOut: true }]);
  });
});

it('the removal of a stopped member counts as graceful unless it had to be fenced', () => {
  const stopped = beginEvictionAfterStop(tickOf(DOWN), DOWN.nodes[2]!, { begunBy: 'retirement', orderId: null }).state
    .evictions[0]!;
  expect(followsGracefulStop(stopped)).toBe(true);
  expect(followsGracefulStop({ ...stopped, rungs: [...stopped.rungs, step('fence', 'done')] })).toBe(false);
});
