/** What the phases of a failover to the standby group wait for, and for how long. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { planStandbyFailover } from '../../../../src/core/failover/phases.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import { type Failover, type ForwardPhase, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { node } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const POLICY = { ...w.POLICY, standby: true, sessions: true };

const failoverIn = (phase: ForwardPhase, change: Partial<Failover>): Failover =>
  toForwardPhase(failoverTo(change), phase);

const phaseAfter = (situation: Assessment, failover: Failover): string | undefined =>
  planStandbyFailover(tickOf(withFacts({ ...situation, state: { ...situation.state, failover } })), failover).state
    .failover?.phase;

/** The old group is healthy, and the three new members list `listed`. */
const withStandby = (listed: readonly number[], side: 'blue' | 'green' = 'blue'): w.Scene => {
  const sights = { 11: w.works(...listed), 12: w.works(...listed), 13: w.works(...listed) };
  const other = {
    inventory: { ok: true, value: w.inventoryOf([11, 12, 13].map((n) => w.instance(n))) },
    rounds: [w.round('probe-a', sights), w.round('probe-b', sights)],
  } as const;
  const routing = { ok: true, value: { side, preview: null } } as const;
  return { ...w.HEALTHY_THREE, more: { move: { other, routing, previews: [], courier: { ok: true, value: null } } } };
};

it('sessions are not copied while the new members list a member that is not one of them', () => {
  const phaseWith = (...listed: number[]) => {
    const state = { ...w.quorate(), failover: failoverIn('form', { begunBy: 'order', isPlanned: true }) };
    const steps = w.play([{ fromMs: T0 + 1_000, scene: withStandby(listed) }], T0 + 5_000, { state, policy: POLICY });
    return steps.at(-1)?.state.failover?.phase;
  };

  expect(phaseWith(11, 12, 13, 99)).toBe('form');
  expect(phaseWith(11, 12, 13)).toBe('copy');
});

describe('before replication catches up, a failover', () => {
  const isolating = failoverIn('isolate', { begunBy: 'order', phaseSinceMs: T0 + 3_000 });
  const situationWith = (look: 'down' | 'hung'): Assessment =>
    decide({ nodes: { 3: { 1: look } }, policy: POLICY, untilS: 3 }).situation;

  it('waits out the tolerance of an unresponsive member that is still listed, in order to kill it', () => {
    expect(phaseAfter(node(3, { condition: 'Zombie' })(situationWith('hung')), isolating)).toBe('isolate');
  });

  it('does not wait out the tolerance of a member that has crashed', () => {
    expect(phaseAfter(situationWith('down'), isolating)).toBe('level');
  });
});

it('the traffic switch ends the commands about old instances that are in progress, and keeps the result of the others', () => {
  const command = { kind: 'replace', by: 'ana', detail: '', atMs: T0 } as const;
  const orders = [
    { ...command, id: 'finished', instanceId: 'i-1', status: 'done' },
    { ...command, id: 'running', instanceId: 'i-2', status: 'accepted' },
  ] as const;
  const state = { ...w.quorate(), orders, failover: failoverIn('switch', { begunBy: 'order' }) };

  const switched = w.stepAt(state, T0 + 1_000, withStandby([11, 12, 13], 'green'), POLICY).state;

  expect(switched.active).toBe('green');
  expect(switched.orders).toMatchObject([
    orders[0],
    { id: 'running', status: 'refused', detail: 'a failover took over' },
  ]);
});
