import { describe, expect, it } from 'vitest';
import { DETECTION_DELAY_MS } from '../../../../src/core/diagnosis/host-reports.ts';
import type { ActionOutcome } from '../../../../src/core/model/actions.ts';
import { inFlightOf } from '../../../../src/core/model/evictions.ts';
import type { State } from '../../../../src/core/model/state.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import type { StepResult } from '../../../../src/core/step.ts';
import { describeTick } from '../../../../src/text/tick.ts';
import * as w from '../../../support/core/observations.ts';
import { settle } from '../../../support/core/settle.ts';
import { FAULTS } from '../../stories/faults.ts';
import { FIRST_STEPS } from '../../stories/first-steps.ts';
import { actionsOf, play } from '../../stories/play.ts';
import { at } from '../../world/faults.ts';

const { T0, POLICY, actionKindsOf: acts, firstActionStep, stepAt: next, withVictim } = w;

const describeProgress = ({ nodes, cluster, symptoms, plan, state }: StepResult): string =>
  describeTick({
    nowMs: T0,
    inventory: { ok: false, error: 'not read' },
    nodes,
    cluster,
    symptoms,
    plan,
    state,
    carried: null,
    outcome: null,
  });

describe('the eviction sequence', () => {
  const start = () => firstActionStep(withVictim(w.hung))!;
  const confirmed = (kill: Partial<ActionOutcome> = {}): State => settle(start(), { kill });

  it('begins with a final check, deregistration and kill under a new fencing token', () => {
    const { plan, state } = start();
    expect(plan).toMatchObject({ kind: 'act', lastLook: true });
    expect(acts(plan)).toEqual(['deregister', 'kill']);
    expect(inFlightOf(state)).toMatchObject({ fence: 1, instanceId: 'i-3', confirmedAtMs: null });
    expect(state.fence).toBe(1);
    expect(plan).toMatchObject({
      acts: [
        {},
        { fence: 1, startedBeforeMs: T0 + 1_000 - DETECTION_DELAY_MS, notAfterMs: T0 + 11_000 + POLICY.killDeadlineMs },
      ],
    });
  });

  const killed = {
    commands: [w.result(3, 'kill', { status: 'succeeded', detail: 'killed' })],
  };

  it("waits for the host's answer before it replaces, until the kill's deadline", () => {
    const scene = withVictim(w.killed, [1, 2]);
    const steps = w.play([{ fromMs: T0 + 13_000, scene }], T0 + 20_000, { state: confirmed() });
    const replaced = steps.find(({ plan }) => acts(plan).includes('replace'));
    expect(replaced?.nowMs).toBe(T0 + 11_000 + POLICY.killDeadlineMs);
  });

  it('replaces once every member of the majority has dropped the victim in two rounds', () => {
    const gone = { ...withVictim(w.killed, [1, 2]), more: killed };
    const first = next(confirmed(), T0 + 13_000, gone);
    expect(acts(first.plan)).toEqual([]);
    const second = next(first.state, T0 + 14_000, gone);
    expect(acts(second.plan)).toEqual(['replace']);
    expect(inFlightOf(second.state)?.evictedAtMs).toBe(T0 + 14_000);
  });

  it("accepts only a majority's lists as proof that the victim is out", () => {
    const alone: w.Scene = { sights: { 1: w.works(1, 2), 2: w.hung, 3: w.killed } };
    const steps = w.play([{ fromMs: T0 + 13_000, scene: alone }], T0 + 16_000, {
      state: confirmed(),
    });
    expect(inFlightOf(steps.at(-1)!.state)?.evictedAtMs).toBeNull();
  });

  it.each(FIRST_STEPS)(
    'waits for proof of the %s, asks its peers, and replaces without proof when they are silent too',
    async (first, fleet) => {
      const played = await play(0.6, fleet, [
        { at: at(-20), what: 'agentDown', nodes: [0, 1, 2], lastsMs: Infinity },
        FAULTS.hang(3),
      ]);
      const steps = [`${first} i-3`, 'fence i-3', 'replace i-3', 'lift i-3'];
      expect([...new Set(actionsOf(played, 'quarantine', 'kill', 'fence', 'replace', 'lift'))]).toEqual(steps);
      const replacing = played.reports.find(({ plan }) => acts(plan).includes('replace'));
      expect(replacing?.plan).toMatchObject({
        reason: expect.stringMatching(/not confirmed .* its peers could not fence it/),
      });
    },
  );

  it('continues at once when the host has no agent, and reports it', () => {
    const state = confirmed({ outcome: 'failed', detail: 'InvalidInstanceId', commandId: null });
    const { plan } = next(state, T0 + 13_000, withVictim(w.hung));
    expect(acts(plan)).toEqual(['fence']);
    expect(plan).toMatchObject({ reason: expect.stringContaining('InvalidInstanceId') });
  });

  it('goes on when the host refused the kill', () => {
    const scene = {
      ...withVictim(w.hung),
      more: {
        commands: [w.result(3, 'kill', { status: 'failed', detail: 'refused: late by 3 s' })],
      },
    };
    const { plan } = next(confirmed(), T0 + 14_000, scene);
    expect(acts(plan)).toEqual(['fence']);
    expect(plan).toMatchObject({ reason: expect.stringContaining('refused: late') });
  });

  it.each(['unknown', 'deferred'] as const)('retries under the same fencing token when the kill was %s', (outcome) => {
    const state = confirmed({ outcome, commandId: null });
    const { plan } = next(state, T0 + 13_000, withVictim(w.hung));
    expect(acts(plan)).toEqual(['kill']);
    expect(plan).toMatchObject({ lastLook: false, acts: [{ fence: 1 }] });
  });

  const replacing = (outcome: ActionOutcome['outcome'] = 'done'): State => {
    const gone = { ...withVictim(w.killed, [1, 2]), more: killed };
    const planned = next(next(confirmed(), T0 + 13_000, gone).state, T0 + 14_000, gone);
    return settle(planned, { replace: { outcome } });
  };
  const going = (more: Parameters<typeof w.instance>[1]): w.Scene => ({
    ...withVictim(w.killed, [1, 2]),
    instances: [w.instance(1), w.instance(2), w.instance(3, more)],
  });

  it('asks Auto Scaling again when the load balancer has drained the instance, not before', () => {
    const state = replacing('deferred');
    const [draining, drained] = ['EnteringStandby', 'Standby'].map((lifecycle) =>
      acts(next(state, T0 + 15_000, going({ lifecycle, isRetiring: true })).plan),
    );
    expect(draining).toEqual([]);
    expect(drained).toEqual(['replace']);
  });

  it('leaves the instance alone when an operator has detached it meanwhile', () => {
    const detached = { ...going({ lifecycle: 'Detached' }), more: killed };
    const first = next(confirmed(), T0 + 13_000, detached);
    const { plan, state } = next(first.state, T0 + 14_000, detached);
    expect([acts(first.plan), acts(plan), inFlightOf(state)]).toEqual([[], [], null]);
  });

  it('ends when the instance is terminated, not when its replacement joins', () => {
    const waiting = next(replacing(), T0 + 20_000, going({ lifecycle: 'Terminating:Wait' }));
    expect(waiting.state.evictions).toHaveLength(1);
    const ended = next(waiting.state, T0 + 22_000, going({ ec2State: 'terminated', lifecycle: 'Terminated' }));
    expect(ended.state.evictions).toEqual([]);
    expect(ended.state.kills).toHaveLength(1);
  });

  it('has the peers fence the victim when its instance is gone and they still list it', () => {
    const scene = (listed: readonly number[]): w.Scene => ({
      sights: { 1: w.works(...listed), 2: w.works(...listed), 4: w.works(...listed) },
      instances: [1, 2, 4]
        .map((n) => w.instance(n))
        .concat(w.instance(3, { ec2State: 'terminated', lifecycle: 'Terminated', address: '' })),
      inventory: { desired: 3 },
    });
    const ghost = next(confirmed(), T0 + 14_000, scene([1, 2, 3, 4]));
    const orders = [{ hosts: ['i-1'] }, { hosts: ['i-2'] }];
    expect(ghost.plan).toMatchObject({ acts: orders });
    const asked = settle(ghost);
    const waiting = next(asked, T0 + 15_000, scene([1, 2, 4]));
    expect(inFlightOf(waiting.state)).not.toBeNull();
    expect(describeProgress(waiting)).toContain('the eviction of i-3 is waiting for its peers to fence it');
    const dropped = next(waiting.state, T0 + 16_000, scene([1, 2, 4]));
    expect(inFlightOf(dropped.state)).toBeNull();
    // The fence must be lifted on every host, because EC2 gives the address to the next instance.
    expect(acts(next(dropped.state, T0 + 17_000, scene([1, 2, 4])).plan)).toEqual(['lift', 'lift']);
    // Another instance that has been given the address is not fenced.
    const reused = scene([1, 2, 3, 4]);
    const heir = w.instance(4, { address: w.addressOf(3) });
    const instances = reused.instances!.map((each) => (each.instanceId === 'i-4' ? heir : each));
    expect(inFlightOf(next(asked, T0 + 16_000, { ...reused, instances }).state)).toBeNull();
  });

  it('retries when the response to replace was lost and nothing happens', () => {
    expect(acts(next(replacing('unknown'), T0 + 15_000, going({})).plan)).toEqual(['replace']);
    expect(acts(next(replacing('unknown'), T0 + 15_000, going({ lifecycle: 'Terminating' })).plan)).toEqual([]);
  });

  it('terminates by force when replacing was refused or takes too long', () => {
    expect(acts(next(replacing('failed'), T0 + 15_000, going({})).plan)).toEqual(['terminate']);
    const overdue = w.withActiveGroup(replacing(), { lastTickMs: T0 + 620_000 });
    expect(acts(next(overdue, T0 + 621_000, going({ lifecycle: 'Terminating:Wait' })).plan)).toEqual(['terminate']);
  });

  it('is cancelled when the final check finds the victim healthy', () => {
    const { state } = start();
    const settled = recordOutcome(POLICY, state, { kind: 'stoodDown', reason: 'works', untouched: true }, T0 + 12_000);
    expect(inFlightOf(settled)).toBeNull();
    expect(settled.kills).toHaveLength(0);
  });

  it('repeats the final check after a crash between commit and action', () => {
    const { plan } = next(start().state, T0 + 13_000, withVictim(w.hung));
    expect(plan).toMatchObject({ kind: 'act', lastLook: true });
    expect(acts(plan)).toEqual(['deregister', 'kill']);
  });

  it('reports that it diagnoses again after a crash and a gap', () => {
    const decision = next(start().state, T0 + 30_000, withVictim(w.hung));
    expect(acts(decision.plan)).toEqual([]);
    expect(describeProgress(decision)).toContain('the eviction of i-3 was interrupted and is being re-evaluated');
  });

  it('registers a recovered member again after a crash between commit and action', () => {
    const undoing = next(start().state, T0 + 13_000, w.HEALTHY_THREE);
    expect(acts(undoing.plan)).toEqual(['register']);
    const answered = (outcome: ActionOutcome['outcome']) => settle(undoing, { register: { outcome } });
    expect(inFlightOf(answered('done'))).toBeNull();
    // The registration is repeated until AWS confirms it.
    expect(acts(next(answered('deferred'), T0 + 14_000, w.HEALTHY_THREE).plan)).toEqual(['register']);
    expect(acts(next(undoing.state, T0 + 14_000, w.HEALTHY_THREE).plan)).toEqual(['register']);
  });

  it('blocks an eviction in flight while paused', () => {
    const pause = { by: 'ops', reason: 'stop', atMs: T0, untilMs: null };
    const { plan, state } = next(confirmed(), T0 + 18_000, {
      ...withVictim(w.hung),
      more: { pause },
    });
    expect(plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I5' }] });
    expect(inFlightOf(state)).not.toBeNull();
  });
});
