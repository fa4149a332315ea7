/** When the new group (green, 11-13) passes verification, and where the traffic goes once the switch was requested. */
import { describe, expect, it } from 'vitest';
import { fatalRefusal, withRoutingOutcome } from '../../../../src/core/failover/balancer-check.ts';
import type { Action } from '../../../../src/core/model/actions.ts';
import type { Preview, Routing } from '../../../../src/core/model/observed/failover.ts';
import type { TargetState } from '../../../../src/core/model/observed/inventory.ts';
import type { State } from '../../../../src/core/model/state.ts';
import { type Failover, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
type Sights = w.Scene['sights'];

const HEALTHY = w.quorate();
const MEMBER = w.works(11, 12, 13);
const JOINED: Sights = { 11: MEMBER, 12: MEMBER, 13: MEMBER };
const GREEN = w.play([{ fromMs: T0 - 3_000, scene: { sights: JOINED } }], T0).at(-1)!.state.sides.blue;
const VERIFYING = failoverTo({ begunBy: 'order', changed: [{ what: 'size', side: 'green', min: 0, desired: 0 }] });
const SWITCHING = toForwardPhase(VERIFYING, 'switch');
const UNDOING: Failover = { ...VERIFYING, phase: 'undo', undoneFor: 'too late', abortedFor: null, isSwitchAsked: true };
const OK: Preview = { observer: 'probe-a', answer: 'ok', detail: '' };

interface Case {
  readonly failover?: Failover;
  readonly state?: Partial<State>;
  readonly policy?: Partial<Policy>;
  readonly routing?: Partial<Routing>;
  readonly previews?: readonly Preview[];
  readonly target?: TargetState;
  /** The desired capacity of the new group; `null`: the group cannot be read. */
  readonly desired?: number | null;
  readonly sights?: Sights;
  /** What the second prober sees, if that differs. */
  readonly otherSights?: Sights;
}

const stepWith = (given: Case): w.Decision => {
  const { failover = VERIFYING, previews = [OK], target = 'healthy', desired = 3, sights = JOINED } = given;
  const instances = [11, 12, 13].map((n) => w.instance(n, { target }));
  const inventory =
    desired === null
      ? ({ ok: false, error: 'throttled' } as const)
      : ({ ok: true, value: w.inventoryOf(instances, { min: 0, desired }) } as const);
  const other = { inventory, rounds: [w.round('probe-a', sights), w.round('probe-b', given.otherSights ?? sights)] };
  const routing = { ok: true, value: { side: 'blue', preview: 'green', ...given.routing } } as const;
  const move = { other, routing, previews, courier: { ok: true, value: null } } as const;
  const state = { ...HEALTHY, sides: { ...HEALTHY.sides, green: GREEN }, failover, ...given.state };
  const policy = { ...w.POLICY, standby: true, ...given.policy };
  return w.stepAt(state, T0 + 1_000, { ...w.HEALTHY_THREE, more: { move } }, policy);
};

describe('the new group passes verification', () => {
  const answered = (status: number) => [{ ...OK, answer: 'wrong', detail: `HTTP ${status}`, status }] as const;
  const unsurePath = { obstacle: { cause: 'path', reason: 'the path may not exist' } } as const;
  const noRule = { routing: { preview: null, obstacle: { cause: 'rule', reason: 'no rule may be created' } } } as const;
  const unreached = { obstacle: { cause: 'request', reason: 'the request does not reach the rule' } } as const;
  const direct = { policy: { verifyBy: 'nodes' } } as const;
  const application = (answer: ProbeResponses['application']): Sights =>
    Object.fromEntries([11, 12, 13].map((n) => [n, { ...MEMBER, application: answer }]));
  const planned = { ...VERIFYING, isPlanned: true };

  it.each<[string, boolean, Case]>([
    ['it answers through the load balancer', true, {}],
    ['it answers 404', false, { previews: answered(404) }],
    ['it answers 404 to a path that may not exist', true, { routing: unsurePath, previews: answered(404) }],
    ['it answers 503 to such a path', false, { routing: unsurePath, previews: answered(503) }],
    ['it answers an unexpected 204 to such a path', false, { routing: unsurePath, previews: answered(204) }],
    ['a request that cannot reach it gets 503', true, { routing: unreached, previews: answered(503) }],
    ['that happens in a planned switchover', false, { routing: unreached, previews: answered(503), failover: planned }],
    ['a firewall refuses the request of a planned switchover', true, { previews: answered(403), failover: planned }],
    ['its targets await their first health check', false, { target: 'initial' }],
    ['they do so without a verification rule', true, { ...noRule, target: 'initial' }],
    ['they are unhealthy without a verification rule', false, { ...noRule, target: 'unhealthy' }],
    ['they are unused without a verification rule', true, { ...noRule, target: 'unused' }],
    [
      'an unchecked target answers, but is no cluster member',
      false,
      { ...direct, target: 'unused', sights: { ...JOINED, 13: { ...w.hung, application: MEMBER.application } } },
    ],
    ['only the load balancer reaches its application', true, { sights: application(w.NO_ANSWER) }],
    ['its nodes are verified directly', true, direct],
    ['they are, and the application is silent', false, { ...direct, sights: application(w.NO_ANSWER) }],
    ['they are, and one prober gets wrong answers', false, { ...direct, otherSights: application(w.CLOSED) }],
    ['a healthy target is no cluster member', false, { ...direct, sights: { ...JOINED, 13: w.hung } }],
    ['replication has not caught up', false, { failover: { ...VERIFYING, changed: [{ what: 'courier', job: 1 }] } }],
  ])('when %s: %s', (_, passes, given) => {
    expect(stepWith(given).state.failover?.phase).toBe(passes ? 'switch' : 'verify');
  });

  it.each([
    ['balancer', true],
    ['nodes', false],
  ] as const)('by %s, which needs a verification rule: %s', (verifyBy, needsRule) => {
    const { plan } = stepWith({ policy: { verifyBy }, routing: { preview: null }, sights: application(w.NO_ANSWER) });
    expect(w.actionKindsOf(plan).includes('preview')).toBe(needsRule);
  });
});

describe('once the switch was requested', () => {
  const moved = { routing: { side: 'green' } } as const;
  const half = { routing: { side: null, isHalf: true } } as const;
  const [switching, undoing] = [{ failover: SWITCHING }, { failover: UNDOING }];

  it.each<[string, string, string[], Case]>([
    ['traffic has moved', 'green', [], { ...switching, ...moved }],
    ['traffic has moved to a group that has shrunk', 'green', [], { ...switching, ...moved, desired: 2 }],
    ['the switch is half done', 'blue', ['green'], { ...switching, ...half }],
    ['a rollback finds that traffic has not moved', 'blue', [], undoing],
    ['a rollback finds the switch half done', 'blue', ['blue'], { ...undoing, ...half }],
    ['a rollback finds that traffic has moved', 'green', [], { ...undoing, ...moved }],
    ['it has moved to a group that is being scaled in', 'blue', ['blue'], { ...undoing, ...moved, desired: 0 }],
    [
      'it has moved to a group that was never seen',
      'blue',
      ['blue'],
      { ...undoing, ...moved, desired: null, state: { sides: HEALTHY.sides } },
    ],
  ])('and %s, the active group is %s and traffic is routed to %j', (_, active, sides, given) => {
    const { state, plan } = stepWith(given);
    const switches = (plan.kind === 'act' ? plan.acts : []).flatMap((act) => (act.kind === 'switch' ? [act.side] : []));
    expect([state.active, switches]).toEqual([active, sides]);
  });

  it('the instance of an unfinished graceful replacement is recorded for removal with the old group', () => {
    const node = { instanceId: 'i-3', address: w.addressOf(3) };
    const progress = { phase: 'spare', phaseSinceMs: T0, isAsked: true, commandId: null } as const;
    const begun = { fence: 1, because: '', orderId: null, startedAtMs: T0, desired: 3, veterans: [] };
    const { state } = stepWith({ ...switching, ...moved, state: { retirement: { ...node, ...begun, ...progress } } });
    expect(state.failover?.changed).toContainEqual({ what: 'standby', side: 'blue', node });
  });
});

it.for<[string, string[], boolean, Action['kind'], Failover]>([
  ['the switch', ['switch'], true, 'switch', SWITCHING],
  ['the switch back in a rollback', [], false, 'switch', UNDOING],
  ['another action during the switch', [], false, 'suspend', SWITCHING],
  ['another action of a planned switchover', [], false, 'suspend', { ...SWITCHING, isPlanned: true }],
  ['the verification rule of a failover', ['preview'], false, 'preview', VERIFYING],
  ['the verification rule of a planned switchover', ['preview'], true, 'preview', { ...VERIFYING, isPlanned: true }],
])('when AWS refuses %s, %j is not retried, and the failover ends: %s', ([, refused, ends, kind, failover]) => {
  const call = { startedAtMs: T0, finishedAtMs: T0, commandId: null, instanceId: null, fence: null, hosts: [] };
  const after = withRoutingOutcome(failover, { ...call, kind, outcome: 'failed', detail: 'AccessDenied' });
  expect([Object.keys(after.refused ?? {}), fatalRefusal(after) !== null]).toEqual([refused, ends]);
});

it('a verification rule that AWS has refused is not requested again', () => {
  const failover = { ...VERIFYING, refused: { preview: 'AccessDenied' } };
  const { plan } = stepWith({ failover, routing: { preview: null }, target: 'unhealthy' });
  expect(w.actionKindsOf(plan)).not.toContain('preview');
});
