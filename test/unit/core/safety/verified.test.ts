/**
 * Tests each clause of `verifyNewGroup` (I10). Traffic is switched only to a group that responds, forms one healthy
 * cluster, and has the sessions.
 */
import { describe, expect, it } from 'vitest';
import { diagnoseOtherSide } from '../../../../src/core/diagnosis/diagnose.ts';
import { verifyNewGroup } from '../../../../src/core/failover/verify.ts';
import type { Preview, ReplicationReport, Routing } from '../../../../src/core/model/observed/failover.ts';
import type { TargetState } from '../../../../src/core/model/observed/inventory.ts';
import type { Probe } from '../../../../src/core/model/observed/probes.ts';
import { withGroupState } from '../../../../src/core/model/state.ts';
import type { Failover } from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, PARTLY_STALLED, type Timeline } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

interface Change {
  readonly targets?: readonly TargetState[];
  readonly core?: readonly number[];
  readonly previews?: readonly Preview['answer'][];
  readonly routing?: Routing | null;
  readonly report?: Partial<ReplicationReport>;
  readonly failover?: Partial<Failover>;
  readonly policy?: Partial<Policy>;
  /**
   * The application responses that the second prober gets from the new group. `first` sets those of the first prober,
   * which are successful by default.
   */
  readonly second?: readonly Probe<null>[];
  readonly first?: readonly Probe<null>[];
  readonly old?: Timeline['nodes'];
}

const OK = w.works().application;
const NEW = [4, 5, 6];
const LEVEL: ReplicationReport = {
  job: 1,
  beat: 9,
  phase: 'level',
  passes: 1,
  lagMs: 0,
  moved: 9,
  expired: 0,
  unreachable: 0,
  conflicts: 0,
  detail: '',
};

const verified = (change: Change): boolean => {
  const {
    targets = ['healthy', 'healthy', 'healthy'],
    core = NEW,
    previews = ['ok', 'ok'],
    routing = { side: 'blue', preview: 'green' },
  } = change;
  const { situation } = decide({
    nodes: change.old ?? {},
    policy: { mode: 'shadow', ...change.policy },
    untilS: 35,
  });
  const { nowMs } = situation.observation;
  const roundOf = (name: string, answers: readonly Probe<null>[] = []) =>
    w.round(name, Object.fromEntries(NEW.map((n, at) => [n, { ...w.works(...NEW), application: answers[at] ?? OK }])));
  const instances = NEW.map((n, at) => w.instance(n, { target: targets[at] ?? 'initial' }));
  const move = {
    other: {
      inventory: { ok: true, value: w.inventoryOf(instances) },
      rounds: [roundOf('probe-a', change.first), roundOf('probe-b', change.second)],
    },
    routing: routing === null ? ({ ok: false, error: 'throttled' } as const) : ({ ok: true, value: routing } as const),
    previews: previews.map((answer) => ({ observer: 'probe', answer, detail: '' })),
    courier: { ok: true, value: { ...LEVEL, ...change.report } },
  } as const;
  const state = withGroupState(situation.state, 'green', { core: core.map(w.idOf) });
  const observation = judged(state, { ...situation.observation, move });
  const failover = failoverTo({
    begunBy: 'order',
    changed: [{ what: 'courier', job: 1 }],
    courier: { beat: 9, heardAtMs: nowMs },
    ...change.failover,
  });
  const { facts } = diagnoseOtherSide(situation.policy, state, observation)!;
  return verifyNewGroup(tickOf({ ...situation, state, observation }), failover, facts).problem === null;
};

const BEHIND = { report: { lagMs: 5_000 } };
const RESCUE = { ...BEHIND, failover: { begunBy: 'loss' } } as const;
const allAre = (is: Timeline['nodes'][number]): Timeline['nodes'] => ({ 1: is, 2: is, 3: is });

describe('through the load balancer', () => {
  it.each<[string, boolean, Change]>([
    ['all is well', true, {}],
    ['two of three targets are healthy', true, { targets: ['healthy', 'healthy'] }],
    ['one of three targets is healthy', false, { targets: ['healthy'] }],
    ['a healthy target is outside the cluster', false, { core: [4, 5] }],
    ['one prober gets no answer', true, { previews: ['ok', 'silent'] }],
    ['one prober gets a bad answer', false, { previews: ['ok', 'wrong'] }],
    ['no prober gets an answer', false, { previews: ['silent', 'silent'] }],
    ['no rule leads the request to the new group', false, { routing: { side: 'blue', preview: null } }],
    ['the routing cannot be read', false, { routing: null }],
    ['the sessions are behind', false, BEHIND],
    ['the sessions are behind in a rescue', true, RESCUE],
    ['no sessions are copied', true, { ...BEHIND, failover: { changed: [] } }],
    ['no old member can be read', true, { ...BEHIND, old: allAre({ 1: 'hung' }) }],
    ['some partitions of the old members can be read', false, { ...BEHIND, old: allAre({ 1: PARTLY_STALLED }) }],
  ])('when %s: %s', (_, expected, change) => {
    expect(verified(change)).toBe(expected);
  });
});

describe('directly at the members', () => {
  const { CLOSED, NO_ANSWER } = w;
  it.each<[string, boolean, Change]>([
    ['they answer, whatever the load balancer says', true, { targets: [], previews: [] }],
    ['one prober gets no answers', true, { second: [NO_ANSWER, NO_ANSWER] }],
    ['one prober gets bad answers from two', false, { second: [CLOSED, CLOSED] }],
    ['two answer no prober', false, { first: [NO_ANSWER, NO_ANSWER], second: [NO_ANSWER, NO_ANSWER] }],
  ])('when %s: %s', (_, expected, change) => {
    expect(verified({ ...change, policy: { verifyBy: 'nodes' } })).toBe(expected);
  });
});
