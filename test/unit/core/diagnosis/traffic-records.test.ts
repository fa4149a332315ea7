/** What Quorate concludes from target health and from application checks, and what it does while they are unavailable. */
import { describe, expect, it } from 'vitest';
import { expectedIdleMembers } from '../../../../src/core/diagnosis/no-traffic.ts';
import { withOptionalReads } from '../../../../src/core/diagnosis/optional-reads.ts';
import {
  isFailureUserVisible,
  isPartlyServed,
  onlyMemberFailingRequests,
  requestFailuresAfter,
  requestsFailingSince,
} from '../../../../src/core/diagnosis/request-failures.ts';
import { factsOfGroup } from '../../../../src/core/facts/compute.ts';
import { certainlyFailsUsers, membersWhere } from '../../../../src/core/facts/serving.ts';
import type { Observation } from '../../../../src/core/model/observation.ts';
import { instanceIn } from '../../../../src/core/model/observation.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState, INITIAL_STATE, type State, withNode } from '../../../../src/core/model/state.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;
const QUORATE = w.quorate();

describe('optional reads', () => {
  /** The instance as it is diagnosed, when AWS has reported the same for `forS` seconds. */
  const instanceAfter = (state: State, change: Partial<Instance>, forS: number, inventory: Partial<Inventory> = {}) => {
    const scene = { sights: {}, instances: [w.instance(1, change)], inventory };
    const read = (before: State, nowMs: number) =>
      withOptionalReads(before, judged(before, w.observationAt(nowMs, scene)));
    return instanceIn(read(read(state, T0).state, T0 + 1_000 * forS).observation, 'i-1');
  };

  it.each<[string, string, State, { forS?: number } & Partial<Inventory>]>([
    ['the fleet has never had a target group', 'unknown', INITIAL_STATE, {}],
    ['the group has a target group', 'unregistered', INITIAL_STATE, { hasTargetGroup: true }],
    ['the target group was detached a minute ago', 'unregistered', QUORATE, { forS: 60 }],
    ['the target group was detached an hour ago', 'unknown', QUORATE, { forS: 3_600 }],
  ])('an instance without target health, when %s, is %s', (_, target, state, { forS = 1, ...inventory }) => {
    expect(instanceAfter(state, { target: 'unknown' }, forS, inventory)?.target).toBe(target);
  });

  it.each([
    [299, 'unread', true],
    [300, 'unknown', undefined],
  ])('that fail are waited for for five minutes: after %i s, target health is %s', (forS, target, isUnread) => {
    const instance = instanceAfter(QUORATE, { target: 'unread', areImpairmentsUnread: true }, forS);

    expect([instance?.target, instance?.areImpairmentsUnread]).toEqual([target, isUnread]);
  });
});

it.each([
  ['a launch hook holds it', true, 'Pending:Wait', null],
  ['a launch hook held it, but its instance is missing', false, 'Pending:Wait', T0],
  ['it was deregistered outside an incident', false, 'unregistered', null],
])('a healthy member without traffic is expected to get some if %s: %s', (_, isExpected, cause, missingSinceMs) => {
  const state = withNode(QUORATE, 'i-3', { noTraffic: { sinceMs: T0, cause }, missingSinceMs });

  expect(expectedIdleMembers(state)).toHaveLength(isExpected ? 1 : 0);
});

const factsOf = (state: State, observation: Observation) =>
  factsOfGroup({ policy: w.POLICY, observation, group: activeGroupState(state), hosts: state });

describe('failed application checks', () => {
  it.each([
    ['miss the probe deadline, and are being repeated', [], w.NO_ANSWER, {}],
    ['miss it, and pass their repeat', [], w.NO_ANSWER, { result: 'passed' }],
    ['pass their repeat too late', ['i-3'], w.NO_ANSWER, { result: 'late' }],
    ['fail their repeat', ['i-3'], w.NO_ANSWER, { result: 'failed' }],
    ['get an error after a repeat has passed', ['i-3'], w.CLOSED, { result: 'passed' }],
  ])('that %s show failing requests on %j', (_, failing, application, repeat) => {
    const state = withNode(QUORATE, 'i-3', { slowCheck: { atMs: T0, ...repeat } });
    const observation = judged(state, w.observationAt(T0, w.withVictim({ ...w.works(1, 2, 3), application })));

    expect(membersWhere(factsOf(state, observation), certainlyFailsUsers)).toEqual(failing);
  });

  it.each([
    ['were blocked from the start', false, w.NO_CONNECTION],
    ['have passed before', true, w.works().application],
  ])('on all members, which %s, are an outage: %s', (_, isOutage, first) => {
    const withChecks = (application: typeof first): w.Scene => {
      const sight = { ...w.works(1, 2, 3), application };
      return { sights: { 1: sight, 2: sight, 3: sight } };
    };
    const scenes = [
      { fromMs: T0, scene: withChecks(first) },
      { fromMs: T0 + 20_000, scene: withChecks(w.CLOSED) },
    ];

    expect(w.activeGroupAfter(w.play(scenes, T0 + 20_000, { everyMs: 5_000 }).at(-1))?.usersFail != null).toBe(
      isOutage,
    );
  });

  it('mean partial service only while the load balancer routes around them', () => {
    const lasting = { symptomsSinceMs: T0 - 600_000, lastTickMs: T0 };

    expect(isPartlyServed({ ...lasting, usersFail: null })).toBe(true);
    expect(isPartlyServed({ ...lasting, usersFail: { sinceMs: T0, ripeAtMs: T0 } })).toBe(false);
  });
});

it.each<[string, boolean, Partial<Instance>]>([
  ['is in service', true, {}],
  ['was put in Standby by Quorate', false, { lifecycle: 'Standby', isRetiring: true }],
])('a deregistered member that %s is noted as lacking traffic: %s', (_, isNoted, change) => {
  const instances = [w.instance(1), w.instance(2), w.instance(3, { target: 'unregistered', ...change })];
  const group = w.activeGroupAfter(w.stepAt(QUORATE, T0 + 1_000, { ...w.HEALTHY_THREE, instances }));

  expect(group?.nodes['i-3']?.noTraffic != null).toBe(isNoted);
});

it.each<[string, boolean, string[], Instance['target'][]]>([
  ['a failing member gets traffic', true, ['i-1'], ['healthy', 'healthy']],
  ['the load balancer routes around it', false, ['i-1'], ['unhealthy', 'healthy']],
  ['all targets are unhealthy', true, [], ['unhealthy', 'unhealthy']],
  ['target health is unknown, and no member fails', false, [], ['unknown', 'unknown']],
])('users see failures if %s: %s', (_, isVisible, failing, targets) => {
  const instances = targets.map((target, at) => w.instance(at + 1, { target }));

  expect(isFailureUserVisible(failing, w.inventoryOf(instances))).toBe(isVisible);
});

describe('failing requests', () => {
  const HEALTHY = w.stepAt(QUORATE, T0, w.HEALTHY_THREE);
  const observe = (
    failing: readonly number[],
    application: ProbeResponses['application'] = w.CLOSED,
    target: Instance['target'] = 'healthy',
  ) => {
    const sights = Object.fromEntries(
      [1, 2, 3].map((n) => [n, { ...w.works(1, 2, 3), ...(failing.includes(n) && { application }) }]),
    );
    return judged(QUORATE, w.observationAt(T0, { sights, instances: [1, 2, 3].map((n) => w.instance(n, { target })) }));
  };
  const SINCE_MS = T0 - 10_000;
  const failuresAfter = (
    observation: ReturnType<typeof observe>,
    symptomsSinceMs: number | null,
    nodes = HEALTHY.nodes,
  ) =>
    requestFailuresAfter(
      { ...activeGroupState(QUORATE), usersFail: { sinceMs: SINCE_MS, ripeAtMs: T0 }, symptomsSinceMs },
      observation,
      {
        facts: factsOf(QUORATE, observation),
        nodes,
        cluster: HEALTHY.cluster,
        listed: new Set([1, 2].map(w.addressOf)),
      },
    ).usersFail;

  it.each([
    [[1, 2, 3], 'Healthy', 30_000],
    [[1, 2], 'Healthy', 180_000],
    [[1, 2], 'Starting', 30_000],
  ] as const)('on members %j, with the third %s, are tolerated for %i ms', (failing, condition, toleranceMs) => {
    const nodes = HEALTHY.nodes.map((each, at) => (at === 2 ? { ...each, condition } : each));

    expect(failuresAfter(observe(failing), SINCE_MS, nodes)?.ripeAtMs).toBe(SINCE_MS + toleranceMs);
  });

  it.each([
    ['the applications have just recovered', T0, SINCE_MS],
    ['only the load balancer has ever reported them', SINCE_MS, null],
  ])('behind unhealthy targets are timed anew only after a recovery: %s', (_, sinceMs, symptomsSinceMs) => {
    expect(failuresAfter(observe([], w.CLOSED, 'unhealthy'), symptomsSinceMs)?.sinceMs).toBe(sinceMs);
  });

  it('end when the probers are only blocked from healthy targets', () => {
    expect(failuresAfter(observe([1, 2, 3], w.NO_CONNECTION), null)).toBeNull();
  });

  it('are reported only after their tolerance', () => {
    const usersFail = { sinceMs: SINCE_MS, ripeAtMs: T0 };

    expect([T0 - 1, T0].map((lastTickMs) => requestsFailingSince({ usersFail, lastTickMs }))).toEqual([null, SINCE_MS]);
  });

  it('are blamed on a member only if it alone fails', () => {
    const blamed = (...failing: number[]) =>
      onlyMemberFailingRequests(HEALTHY.cluster.core, factsOf(QUORATE, observe(failing)));

    expect([blamed(3), blamed(2, 3)]).toEqual(['i-3', null]);
  });

  it('include those of a member that takes longer than users wait', () => {
    const state = withNode(QUORATE, 'i-3', {
      late: { sinceMs: T0, seenAtMs: T0, tookMs: 2_500 },
    });

    expect(membersWhere(factsOf(state, observe([3], w.NO_ANSWER)), certainlyFailsUsers)).toEqual(['i-3']);
  });
});
