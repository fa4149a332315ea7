/** When the load balancer is said to send the active group no traffic, or to reach none of its targets. */
import { describe, expect, it } from 'vitest';
import { unroutedOf } from '../../../../src/core/alerting/unrouted.ts';
import type { Instance, TargetState } from '../../../../src/core/model/observed/inventory.ts';
import type { Impact, Summary } from '../../../../src/core/model/stored/history.ts';
import { all, type Change, core, evicting, state } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation, last } = decide({ nodes: {}, untilS: 0 });
const NO_LISTENER: Impact = { kind: 'unrouted', instanceIds: [], sinceMs: T0, notifyAtMs: T0, pageAtMs: T0 };
const NO_TARGETS = { ...NO_LISTENER, cause: 'deregistered' };
const instancesWith = (target: TargetState, third: Partial<Instance> = {}): Instance[] => [
  w.instance(1, { target }),
  w.instance(2, { target }),
  w.instance(3, { target, ...third }),
];

interface Case {
  readonly known?: Impact;
  readonly third?: Partial<Instance>;
  readonly desired?: number;
  readonly change?: Change;
}
const [move, rebuild] = [state({ failover: failoverTo() }), state({ failover: failoverTo({ path: 'rebuild' }) })];

it.each<[TargetState, string, string, Case]>([
  ['unused', 'all of them', 'no listener', {}],
  ['unused', 'except for one of unknown health', 'no listener', { third: { target: 'unknown' } }],
  ['unused', 'except for a deregistered one', 'no listener', { third: { target: 'unregistered' } }],
  ['unregistered', 'except for a stopped one', 'deregistered', { third: { target: 'unused', ec2State: 'stopped' } }],
  ['unused', 'during a failover to the standby group', 'none', { known: NO_LISTENER, change: move }],
  ['unused', 'since before a rebuild', 'no listener', { known: NO_LISTENER, change: rebuild }],
  ['unused', 'since a rebuild began', 'none', { change: rebuild }],
  ['unread', 'after they had traffic', 'none', {}],
  ['unread', 'after they were deregistered', 'deregistered', { known: NO_TARGETS }],
  ['unknown', 'after they had no traffic', 'none', { known: NO_LISTENER }],
  ['initial', 'after they were deregistered', 'deregistered', { known: NO_TARGETS }],
  ['initial', 'except for a healthy one', 'none', { known: NO_TARGETS, third: { target: 'healthy' } }],
  ['initial', 'except for an unhealthy one', 'none', { known: NO_TARGETS, third: { target: 'unhealthy' } }],
  ['unregistered', 'beside a healthy member', 'deregistered', { change: core(3) }],
  ['unregistered', 'but one is in another target group', 'none', { third: { isPartlyRouted: true } }],
  [
    'unregistered',
    'while the only healthy member is pending',
    'none',
    { change: core(3), third: { lifecycle: 'Pending' } },
  ],
  ['unregistered', 'while the only healthy member is evicted', 'none', { change: all(core(3), evicting(3)) }],
  ['unregistered', 'and the members have failed since', 'deregistered', { known: NO_TARGETS, change: core() }],
  ['unregistered', 'only since the members failed', 'none', { known: NO_LISTENER, change: core() }],
  ['unregistered', 'in a group that is scaled to zero', 'none', { known: NO_TARGETS, change: core(), desired: 0 }],
])(
  'the routing fault of targets that are %s, %s: %s',
  (target, _, fault, { known, third, desired = 3, change = all() }) => {
    const [impact] = unroutedOf(change(situation), w.inventoryOf(instancesWith(target, third), { desired }), known);
    expect(impact === undefined ? 'none' : (impact.cause ?? 'no listener')).toBe(fault);
  },
);

const summaryAfter = (known: Partial<Summary>, scene: Partial<w.Scene>, policy = w.POLICY): Summary | undefined => {
  const before = { ...last.state, summary: { ...last.state.summary!, ...known } };
  return w.stepAt(before, T0 + 1_000, { ...w.HEALTHY_THREE, ...scene }, policy).state.summary;
};

describe('the listener rules are read', () => {
  const unused = { instances: instancesWith('unused') };

  it.each<[string, number | undefined, Impact[], Partial<w.Scene>]>([
    ['at once when the targets become unused', T0 + 1_000, [], unused],
    ['at the usual time while they stay unused', T0 + 60_000, [NO_LISTENER], unused],
    ['only while the inventory can be read', undefined, [], { more: { inventory: { ok: false, error: 'throttled' } } }],
  ])('%s', (_, atMs, impacts, scene) => {
    const policy = { ...w.POLICY, standby: true };
    expect(summaryAfter({ impacts, routingDueAtMs: T0 + 60_000 }, scene, policy)?.routingDueAtMs).toBe(atMs);
  });
});

it.each<[string, true | undefined, Partial<w.Scene>]>([
  ['while new targets await their first health check', true, { instances: instancesWith('initial') }],
  ['until one passes its health check', undefined, {}],
  ['until the group is scaled to zero', undefined, { instances: instancesWith('draining'), inventory: { desired: 0 } }],
])('unreachable targets stay reported %s', (_, expected, scene) => {
  expect(summaryAfter({ areTargetsUnreached: true }, scene)?.areTargetsUnreached).toBe(expected);
});

const silentTargets = instancesWith('unhealthy').map((each): Instance => ({ ...each, isTargetSilent: true }));
const faultAt = (atMs: number): Partial<Summary> => ({ probedFault: { side: 'blue', atMs } });
const applicationHangs = { ...w.HEALTHY_THREE.sights, 3: { ...w.inSync(1, 2, 3), application: w.NO_ANSWER } };

it.each<[string, true | undefined, Partial<Summary>, Partial<w.Scene>]>([
  ['time out while the probes pass', true, {}, {}],
  ['have not begun', undefined, {}, { instances: instancesWith('initial') }],
  ['time out just after a probed fault', undefined, faultAt(T0), {}],
  ['time out three minutes after it', true, faultAt(T0 - 180_000), {}],
  ['time out while an application hangs', undefined, {}, { sights: applicationHangs }],
  ['time out while a link is broken', undefined, {}, w.ways([1, 2])],
])('targets whose health checks %s are unreachable: %s', (_, expected, known, scene) => {
  expect(summaryAfter(known, { instances: silentTargets, ...scene })?.areTargetsUnreached).toBe(expected);
});
