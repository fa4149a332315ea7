/** What an eviction records when it begins, when AWS answers its calls, and in the record of the victim's host. */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { ActionOutcome } from '../../../../src/core/model/actions.ts';
import { hostOf } from '../../../../src/core/model/state.ts';
import { type EvictionStep, evictionStepOf } from '../../../../src/core/model/stored/eviction.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { planHostQueries } from '../../../../src/core/remediation/host-queries.ts';
import { beginEviction } from '../../../../src/core/remediation/operations/eviction.ts';
import { withActionOutcome } from '../../../../src/core/remediation/operations/eviction-steps.ts';
import { all, type Change, evicting, node, state, thirdInstance } from '../../../support/core/changes.ts';
import { addressOf, T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const HUNG = decide({ nodes: { 3: { 1: 'hung' } }, untilS: 12, policy: { fleetKillsMax: 0 } }).situation;
const stalled = node(3, {
  isResponsive: true,
  condition: 'Stuck',
  suspicion: { evidence: 'stuck', sinceMs: T0, ripeAtMs: T0, cause: '' },
});

const begin = (change: Change) => {
  const tick = tickOf(withFacts(change(HUNG)));
  return { tick, planned: beginEviction(tick, tick.nodes[2]!, { begunBy: 'tolerance', orderId: null }) };
};

it.each<[string, string | undefined, true | undefined, Change]>([
  ['hangs', undefined, undefined, all()],
  ['is stalled', 'stall', undefined, stalled],
  ['was deregistered by somebody else', undefined, true, thirdInstance({ target: 'draining' })],
])(
  'the eviction of a member that %s records the symptom %s, and an earlier deregistration: %s',
  (_, symptom, wasOut, change) => {
    const [eviction] = begin(change).planned.state.evictions;
    expect([eviction?.symptom, eviction?.wasOut]).toEqual([symptom, wasOut]);
  },
);

it.each<[string, true | undefined, Change]>([
  ['an outage', true, all()],
  [
    'no outage',
    undefined,
    all(
      stalled,
      state({
        asked: [{ instanceId: 'i-3', address: addressOf(3), askedAtMs: T0, commandId: 'c-1', isExhausted: false }],
      }),
    ),
  ],
])('the record of a host with %s attributes an outage to the kill: %s', (_, wasKilled, change) => {
  const { tick, planned } = begin(change);
  expect(hostOf(planHostQueries(tick, planned).state, 'i-3')?.outage?.wasKilled).toBe(wasKilled);
});

it.each<[EvictionStep['outcome'], ActionOutcome['outcome'], EvictionStep['outcome'], number | undefined]>([
  ['unknown', 'done', 'pending', T0 + 300],
  ['unknown', 'deferred', 'unknown', undefined],
  ['unknown', 'failed', 'failed', undefined],
  ['pending', 'failed', 'failed', undefined],
  ['done', 'failed', 'done', undefined],
])(
  'a kill that is %s, and whose SSM call is %s, becomes %s, and counts as sent only if accepted',
  (before, outcome, after, sentAtMs) => {
    const blank = { startedAtMs: T0, detail: '', commandId: null };
    const { evictions } = evicting(3, { rungs: [{ ...blank, rung: 'kill', outcome: before, deadlineMs: T0 + 6_000 }] })(
      HUNG,
    ).state;
    const call = { ...blank, instanceId: 'i-3', fence: 1, hosts: [], finishedAtMs: T0 + 300 };
    const kill = evictionStepOf(withActionOutcome(evictions[0]!, { ...call, kind: 'kill', outcome }), 'kill');
    expect([kill?.outcome, kill?.sentAtMs]).toEqual([after, sentAtMs]);
  },
);
