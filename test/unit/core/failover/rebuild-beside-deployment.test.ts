/** A rebuild in a group that somebody else is changing. */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { planRebuild } from '../../../../src/core/failover/rebuild.ts';
import { blocksOf } from '../../../../src/core/model/actions.ts';
import type { Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { all, counted, observed, state } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { situation } = decide({ nodes: { 2: { 1: 'hung' }, 3: { 1: 'hung' } }, untilS: 20 });
const otherActors = [{ kind: 'instanceRefresh', detail: 'instance refresh r-1' }] as const;
const inventory = {
  ok: true,
  value: w.inventoryOf(
    [1, 2, 3].map((n) => w.instance(n)),
    { otherActors },
  ),
} as const;

const planAfter = (waitedMs: number, copies = 3) => {
  const phaseSinceMs = situation.observation.nowMs - waitedMs;
  const failover = toForwardPhase(failoverTo({ path: 'rebuild', to: 'blue', phaseSinceMs }), 'replace');
  return planRebuild(
    tickOf(withFacts(all(counted(copies), observed({ inventory }), state({ failover }))(situation))),
    failover,
  ).plan;
};

it('a rebuild waits for an instance refresh until the launch deadline, and then replaces the failed members', () => {
  const waiting = planAfter(w.POLICY.launchDeadlineMs - 1_000);

  expect(w.actionKindsOf(waiting)).toEqual([]);
  expect(blocksOf(waiting)).toMatchObject([{ rail: 'I5', reason: expect.stringContaining('r-1') }]);
  expect(w.actionKindsOf(planAfter(w.POLICY.launchDeadlineMs))).toEqual(['kill', 'replace', 'kill', 'replace']);
});

it('a rebuild replaces no failed member that may hold a last copy', () => {
  expect(w.actionKindsOf(planAfter(w.POLICY.launchDeadlineMs, 2))).toEqual([]);
});

const SUSPENDED = ['HealthCheck', 'ReplaceUnhealthy', 'AZRebalance'];
const THIRD_LEAVES = [w.instance(1), w.instance(2), w.instance(3, { lifecycle: 'Terminating' })];

it.each<[string, string[], Partial<Inventory>]>([
  ['Auto Scaling is suspended', ['i-2', 'i-3'], {}],
  ['Auto Scaling is not suspended yet', [], { suspended: [] }],
  ['one failed member is already terminating', ['i-2'], { instances: THIRD_LEAVES }],
])('when %s, a commanded rebuild at once replaces %j', (_, replaced, change) => {
  const begun = { path: 'rebuild', to: 'blue', phaseSinceMs: situation.observation.nowMs, isForced: true } as const;
  const failover = toForwardPhase(failoverTo(begun), 'replace');
  const value = { ...inventory.value, otherActors: [], suspended: SUSPENDED, ...change };
  const { plan } = planRebuild(
    tickOf(all(observed({ inventory: { ok: true, value } }), state({ failover }))(situation)),
    failover,
  );
  expect((plan.kind === 'act' ? plan.acts : []).filter(({ kind }) => kind === 'replace').map(w.instanceOf)).toEqual(
    replaced,
  );
});
