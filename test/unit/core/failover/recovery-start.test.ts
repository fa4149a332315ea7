/** What an automatic failover or rebuild waits for after a loss of quorum. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { chooseRecoveryPath, planQuorumLoss, withServing } from '../../../../src/core/failover/begin.ts';
import { planRebuild } from '../../../../src/core/failover/rebuild.ts';
import { type Assessment, blocksOf } from '../../../../src/core/model/actions.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import { type ForwardPhase, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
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
import { decide, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const { T0 } = w;
const NOW_MS = T0 + 30_000;
const [HUNG, DOWN] = [{ 1: 'hung' }, { 1: 'down' }] as const;
const assessmentOf = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment =>
  decide({ nodes, untilS: 30, policy: { fleetKillsMax: 0 }, ...more }).situation;
const FAILING: Partial<Timeline> = { instance: (s) => (s >= 1 ? { target: 'unhealthy' } : {}) };
const ALL_HUNG = assessmentOf({ 1: HUNG, 2: HUNG, 3: HUNG }, FAILING);

const policy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const group =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: w.withActiveGroup(each.state, change) });

/** The path that begins with `failover: act`, or else the rules that block it. */
const outcomeOf = (situation: Assessment, change: Change): string => {
  const automatic = policy({ failover: 'act', confirmMs: w.POLICY.confirmMs, lastCopyWaitMs: 0 });
  const planned = planQuorumLoss(tickOf(withFacts(all(automatic, change)(situation))))!;
  return (
    planned.state.failover?.path ??
    blocksOf(planned.plan)
      .map(({ rail }) => rail)
      .join()
  );
};

describe('an empty member slot confirms a loss of quorum that only the probers see', () => {
  const lost = assessmentOf({ 1: HUNG, 2: HUNG, 3: HUNG, 4: { 25: 'down' } });
  const seats = (...ids: (string | null)[]) =>
    group({ seats: ids.map((instanceId, at) => ({ seat: at + 1, instanceId })) });
  const running = (members: number[], change: Partial<Instance> = {}): Change => {
    const instances = [...members.map((n) => w.instance(n)), w.instance(4, { target: 'initial', ...change })];
    return observed({ inventory: { ok: true, value: w.inventoryOf(instances) } });
  };
  const killed = (...ns: number[]) =>
    state({ kills: ns.map((seat) => ({ atMs: T0, seat, instanceId: w.idOf(seat) })) });

  it.each<[string, string, Change]>([
    ['a new instance is still starting', 'rebuild', all()],
    ['the load balancer finds the new instance healthy', 'I2', running([1, 2], { target: 'healthy' })],
    ['the probers cannot evaluate the new instance', 'I2', node(4, { condition: 'Unknown' })],
    ['the new instance is terminated', 'rebuild', running([1, 2], { target: 'unread', ec2State: 'terminated' })],
    ['Quorate emptied the slot', 'I2', killed(3)],
    [
      'every slot is empty, even after kills by Quorate',
      'rebuild',
      all(killed(1, 2, 3), seats(null, null, null), running([])),
    ],
  ])('when %s: %s', (_, outcome, change) => {
    expect(outcomeOf(lost, all(seats('i-1', 'i-2', null), running([1, 2]), change))).toBe(outcome);
  });
});

describe('a stalled cluster whose targets stay healthy', () => {
  const stalled = assessmentOf({ 1: { 1: STALLED }, 2: { 1: STALLED }, 3: { 1: STALLED } });
  const other = { inventory: { ok: true, value: w.inventoryOf([], { max: 3 }) }, rounds: [] } as const;
  const routing = { ok: true, value: { side: 'blue', preview: null } } as const;
  const standby = observed({ move: { other, routing, previews: [], courier: { ok: true, value: null } } });

  it.each<[string, string, Partial<Policy>]>([
    ['fails over when the stall has lasted long enough', 'move', {}],
    ['is only reported as stalled with `failover: tell`', 'I13', { failover: 'tell' }],
    ['is never rebuilt, even without a standby', 'I13', { standby: false }],
  ])('%s', (_, outcome, change) => {
    expect(outcomeOf(stalled, all(standby, policy({ standby: true, stallFailoverMs: 20_000, ...change })))).toBe(
      outcome,
    );
  });
});

describe('after every member has failed', () => {
  const sureFor = (ms: number, more = {}) =>
    group({ loss: { sinceMs: NOW_MS - ms - 10_000, sureSinceMs: NOW_MS - ms, ...more } });

  it.each<[string, string, Change]>([
    ['the loss is confirmed', 'rebuild', sureFor(10_000)],
    ['the loss is not yet confirmed', 'I2', sureFor(1_000)],
    ['it is not, but every JVM is out of memory', 'rebuild', all(sureFor(1_000), host({ isExhausted: true }))],
    [
      'it is not, but every service has failed',
      'rebuild',
      all(sureFor(1_000), host({ report: { askedAtMs: NOW_MS, service: 'failed', startedAtMs: null } })),
    ],
    ['the standby cannot be read', 'I2', all(sureFor(10_000), policy({ standby: true }))],
    ['the first failed read of the standby comes late', 'I2', all(sureFor(40_000), policy({ standby: true }))],
    [
      'the standby has been unreadable for 30 s',
      'rebuild',
      all(sureFor(40_000, { standbyUnreadSinceMs: NOW_MS - 30_000 }), policy({ standby: true })),
    ],
  ])('and %s: %s', (_, outcome, change) => {
    expect(outcomeOf(ALL_HUNG, change)).toBe(outcome);
  });
});

describe('a rebuild waits for crashed members', () => {
  const crashed = assessmentOf({ 1: HUNG, 2: DOWN, 3: DOWN }, FAILING);
  const listed = (listedSinceMs: number | null) => all(memory(2, { listedSinceMs }), memory(3, { listedSinceMs }));
  const starting = { report: { askedAtMs: NOW_MS, service: 'starting', startedAtMs: null } };
  const masterFails = { masterFailedAtMs: NOW_MS };
  const askedAt = (askedAtMs: number): Change =>
    host({ report: { askedAtMs, service: 'running', startedAtMs: T0 - 999_000 } }, { changedAtMs: NOW_MS - 1_000 });

  it.each<[string, string, Change]>([
    ['they are starting', 'I15', host(starting)],
    ['they are starting, and still listed', 'I15', all(host(starting), listed(T0))],
    ['they are starting, and the master hangs', 'I15', host(starting, masterFails)],
    [
      'the hung master still lists them, so they cannot rejoin',
      'rebuild',
      all(host(starting, masterFails), listed(T0)),
    ],
    ['the reports of their hosts are outdated', 'I15', askedAt(NOW_MS - 2_000)],
    ['their hosts report no new process', 'rebuild', askedAt(NOW_MS)],
    ['their hosts were unreachable, as in a reboot', 'I15', all(askedAt(NOW_MS), host({}, { wasUnreachable: true }))],
    ['their hosts have not answered for 20 s', 'rebuild', all(askedAt(T0), host({}, { changedAtMs: NOW_MS - 20_000 }))],
  ])('when %s: %s', (_, outcome, change) => {
    expect(outcomeOf(crashed, all(listed(null), change))).toBe(outcome);
  });
});

describe('a rebuild in progress', () => {
  const planIn = (phase: ForwardPhase, situation: Assessment) => {
    const failover = toForwardPhase(failoverTo({ path: 'rebuild', to: 'blue' }), phase);
    return planRebuild(tickOf(withFacts(state({ failover })(situation))), failover);
  };

  it('waits for crashed members in their restart grace', () => {
    const crashed = all(
      memory(2, { listedSinceMs: null }),
      memory(3, { listedSinceMs: null }),
    )(assessmentOf({ 2: DOWN, 3: DOWN }));
    expect(blocksOf(planIn('replace', crashed).plan).map(({ rail }) => rail)).toEqual(['I15', 'I15']);
  });

  it('waits for the recheck of silent members', () => {
    const { plan, state: next } = planIn('replace', assessmentOf({ 2: HUNG, 3: HUNG }, { awaitsRechecks: true }));
    expect([next.failover?.phase, ...blocksOf(plan).map(({ rail }) => rail)]).toEqual(['replace', 'I2', 'I2']);
  });

  it.each([
    ['form', 'undo'],
    ['settle', undefined],
  ] as const)('is cancelled by a deployment only while it is unfinished (%s)', (phase, next) => {
    const following = { group: 'web-1', traffic: { ok: true, value: 'web-2' } } as const;
    const value = w.inventoryOf(
      [1, 2, 3].map((n) => w.instance(n)),
      { following },
    );
    expect(planIn(phase, observed({ inventory: { ok: true, value } })(ALL_HUNG)).state.failover?.phase).toBe(next);
  });
});

describe('when two members hang', () => {
  const hung = assessmentOf({ 2: HUNG, 3: HUNG });
  const unhealthy = thirdInstance({ target: 'unhealthy' });
  const awaited = all(unhealthy, policy({ lastCopyWaitMs: 60_000 }));

  it.each<[string, string, Change]>([
    ['the load balancer finds one unhealthy', 'rebuild', unhealthy],
    ['the load balancer finds both healthy', 'I2', all()],
    [
      'only a target that Quorate deregistered is draining',
      'I2',
      all(thirdInstance({ target: 'draining' }), evicting(3)),
    ],
    ['they may still return with the last copy', 'I13', awaited],
    ['they may, but the rebuild needs approval anyway', 'I5', all(awaited, policy({ failover: 'tell' }))],
  ])('and %s: %s', (_, outcome, change) => {
    expect(outcomeOf(hung, change)).toBe(outcome);
  });

  it.each([
    ['loss', true],
    ['order', false],
  ] as const)('a standby that has just failed is avoided (begun by %s): %s', (kind, isAvoided) => {
    const situation = all(policy({ standby: true }), state({ standbyAfterMs: NOW_MS + 1 }))(hung);
    expect(chooseRecoveryPath(situation, kind).against.some(({ rail }) => rail === 'I9')).toBe(isAvoided);
  });
});

it('a healthy fleet of two records no loss of quorum', () => {
  expect(withServing(tickOf(assessmentOf({}, { size: 2, untilS: 0 }))).sides.blue.loss).toBeNull();
});
