/** The graceful replacement of working members, and the wait for backups after a loss. */

import { describe, expect, it } from 'vitest';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { GracefulReplacement } from '../../../../src/core/model/stored/eviction.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { settle } from '../../../support/core/settle.ts';
import { afterAction, command, FAULTS, failingAction, once } from '../../stories/faults.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import { reporting } from '../../stories/reporting.ts';
import { at, type Trouble } from '../../world/faults.ts';

const { T0, POLICY } = w;
const { hang } = FAULTS;

const impairments = [{ kind: 'scheduledEvent', code: 'instance-retirement', atMs: T0 + 3_600_000 }] as const;
const REPLACE = command('replace')(0, 3);
const GRACEFULLY = ['enterStandby i-3', 'stop i-3', 'replace i-3'];

const inStep = (phase: GracefulReplacement['phase'], ...troubles: readonly Trouble[]): Trouble =>
  once(({ state }) => state?.retirement?.phase === phase, ...troubles);

/** Three healthy members, of which AWS will retire the third. */
const retiring = (third: Partial<Instance> = {}): w.Scene => ({
  ...w.HEALTHY_THREE,
  instances: [w.instance(1), w.instance(2), w.instance(3, { impairments, ...third })],
});

describe('an instance that AWS will retire', () => {
  it('is replaced gracefully, keeps its slot until it is stopped, and leaves the cluster quorate', async () => {
    const scheduled = reporting({ instance: ({ instanceId }, s) => instanceId === 'i-3' && s > 0 && { impairments } });
    const played = await play(2, scheduled, []);
    expect(actionsOf(played)).toEqual(GRACEFULLY);
    // The desired capacity is not lowered, because an instance in Standby does not count towards it.
    expect(played.truth.groups.blue.desired).toBe(3);
    const stopping = played.reports.find(({ plan }) => w.actionKindsOf(plan).includes('stop'));
    expect(stopping).toMatchObject({
      seats: 4,
      cluster: { condition: 'Quorate' },
      nodes: [{}, {}, { condition: 'Retiring' }, {}],
    });
  });

  it('is called Impaired', () => {
    expect(w.stepAt(w.quorate(), T0 + 1_000, retiring()).nodes[2]).toMatchObject({
      condition: 'Impaired',
      because: expect.stringMatching(/AWS says instance-retirement is scheduled/),
    });
  });

  it('counts as leaving when others put it in standby', () => {
    const { nodes, plan } = w.stepAt(w.quorate(), T0 + 1_000, retiring({ lifecycle: 'EnteringStandby' }));
    expect(nodes[2]).toMatchObject({
      condition: 'Unknown',
      because: 'is leaving the group (EnteringStandby, running)',
    });
    expect(plan.kind).toBe('watch');
  });

  it('waits while others change the group', () => {
    const otherActors = [{ kind: 'instanceRefresh', detail: 'refresh 0815' }] as const;
    const { plan } = w.stepAt(w.quorate(), T0 + 1_000, { ...retiring(), inventory: { otherActors } });
    expect(plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I5' }] });
  });
});

describe('a member that is replaced gracefully', () => {
  it('keeps its slot beside those that Auto Scaling counts, as does a member that is lost meanwhile', async () => {
    const lost = inStep('safe', { at: at(), what: 'console', node: 1 });
    const { state } = await play(0.5, { backupCount: 2, resyncMs: 60_000 }, [REPLACE, lost]);
    expect(activeGroupState(state!).seats.map(({ instanceId }) => instanceId)).toEqual(['i-1', null, 'i-3', 'i-4']);
  });

  it('gets 15 s to finish its requests when Auto Scaling does not report it as drained', async () => {
    const draining = reporting({
      instance: ({ lifecycle }) => lifecycle === 'Standby' && { lifecycle: 'EnteringStandby' },
    });
    const [drained, undrained] = [await play(0.8, {}, [REPLACE]), await play(0.8, draining, [REPLACE])];
    expect(secondOf(undrained, 'stop')! - secondOf(drained, 'stop')!).toBeGreaterThan(POLICY.drainMs / 1_000 - 2);
  });

  it('is put in standby again until AWS accepts the request, and not afterwards', async () => {
    const answers = [failingAction('enterStandby', 'failed', 1), failingAction('enterStandby', 'useless', 1)];
    const played = await play(0.5, {}, [...answers, REPLACE]);
    expect(actionsOf(played)).toEqual(Array(2).fill('enterStandby i-3'));
  });

  it('keeps no other member from being evicted while its instance drains', async () => {
    const played = await play(1.7, { drainMs: 300_000 }, [REPLACE, hang(2, 80)]);
    expect(actionsOf(played, 'replace', 'quarantine').slice(0, 2)).toEqual(['replace i-3', 'quarantine i-2']);
    expect(secondOf(played, 'quarantine')).toBeLessThan(95);
  });

  it('is killed when it does not stop in time', async () => {
    const noAgent: Trouble = { at: at(), what: 'agentDown', nodes: [2], lastsMs: Infinity };
    const played = await play(1.1, { policy: { stopDeadlineMs: 20_000 } }, [REPLACE, noAgent]);
    expect(secondOf(played, 'kill')! - secondOf(played, 'stop')!).toBeGreaterThan(20);
  });

  it('is stopped only when new backups have been made, however long that takes', async () => {
    const played = await play(1.6, { resyncMs: 70_000 }, [REPLACE]);
    expect(secondOf(played, 'stop')).toBeGreaterThan(80);
  });

  it('waits for members that cannot report on backups, and is stopped after the deadline', async () => {
    const played = await play(1.2, { reportsBackups: false }, [REPLACE]);
    expect(actionsOf(played, 'stop')).toEqual(['stop i-3']);
    expect(secondOf(played, 'stop')).toBeGreaterThan(20 + POLICY.safetyDeadlineMs / 1_000);
  });

  it('is waited for when the inventory leaves it out for a moment', async () => {
    const played = await play(0.8, {}, [REPLACE, { at: at(8), what: 'leftOut', node: 2, lastsMs: 3_000 }]);
    expect(actionsOf(played)).toEqual(GRACEFULLY);
  });
});

describe('a member that fails while it is replaced gracefully', () => {
  it('is evicted, which ends the replacement, because the group already has the spare', async () => {
    const played = await play(2, {}, [REPLACE, hang(3, 8)]);
    expect(actionsOf(played)).toEqual([
      'enterStandby i-3',
      'deregister i-3',
      'quarantine i-3',
      'kill i-3',
      'replace i-3',
    ]);
    expect(played.state).toMatchObject({ retirement: null, evictions: [], retireAfterMs: 0 });
    expect(played.truth.groups.blue.desired).toBe(3);
  });

  it('is removed from the group when EC2 has ended it and Auto Scaling keeps it in Standby', async () => {
    const played = await play(1, {}, [
      REPLACE,
      hang(3, 8),
      afterAction('kill', { at: at(), what: 'ended', nodes: [2] }),
    ]);
    expect(actionsOf(played, 'replace', 'resize')).toEqual(['replace i-3']);
    expect(played.state?.evictions).toEqual([]);
  });

  describe('and recovers once its eviction is planned', () => {
    const standing = retiring({ lifecycle: 'Standby' });
    const planned = () => {
      const state = settle(w.stepAt(w.quorate(), T0 + 1_000, retiring()));
      const scene = { ...standing, sights: w.withVictim(w.hung).sights };
      return w.play([{ fromMs: T0 + 2_000, scene }], T0 + 12_000, { state }).at(-1)!;
    };
    const stoodDown = { kind: 'stoodDown', reason: 'works again', untouched: true } as const;

    it.each([
      ['the final check', ({ state, nowMs }: w.Decision) => recordOutcome(POLICY, state, stoodDown, nowMs)],
      ['a later probe', ({ state }: w.Decision) => state],
    ])('stays out of the load balancer, and is replaced gracefully, when %s finds it healthy', (_, stateAfter) => {
      const decision = planned();
      expect(w.actionKindsOf(decision.plan)).toContain('kill');
      const steps = w.play([{ fromMs: T0 + 13_000, scene: standing }], T0 + 17_000, { state: stateAfter(decision) });
      expect(steps.flatMap(({ plan }) => w.actionKindsOf(plan))).toEqual([]);
      expect(steps.at(-1)?.state).toMatchObject({ evictions: [], retirement: { instanceId: 'i-3' } });
    });
  });
});

describe('after a loss (I4)', () => {
  const SAFE: ProbeResponses['safe'] = { answer: 'ok', value: true, tookMs: 5 };
  const UNSAFE = { answer: 'ok', value: false, tookMs: 5 } as const;
  const five = [1, 2, 3, 4, 5];
  const all = (lists: readonly number[], safe: ProbeResponses['safe']): Record<number, ProbeResponses> =>
    Object.fromEntries(lists.map((n) => [n, { ...w.works(...lists), safe }]));
  const instances = five.map((n) => w.instance(n));
  const established = w.play([{ fromMs: T0 - 20_000, scene: { sights: all(five, null) } }], T0).at(-1)!.state;
  /** The fifth member crashes at 1 s, and the fourth is unhealthy from 2 s on. */
  const scene =
    (safeS: number, sick: ProbeResponses, safe: ProbeResponses['safe']) =>
    (s: number): w.Scene => ({
      sights: {
        ...all([1, 2, 3, 4], s >= safeS ? safe : UNSAFE),
        4: s >= 2 ? sick : { ...w.works(1, 2, 3, 4), safe: UNSAFE },
        5: w.killed,
      },
      instances: instances.map((each) =>
        each.instanceId === 'i-5' ? w.instance(5, { lifecycle: 'Terminating' }) : each,
      ),
      inventory: { desired: 5 },
    });
  /**
   * The second of the kill, given that backups are in sync from `safeS`. Unless the fourth may return with a last copy,
   * its host fails too.
   */
  const killedS = (safeS: number, { sick = w.zombie, safe = SAFE, mayReturn = false } = {}) => {
    const sceneAt = (s: number): w.Scene => {
      const shown = scene(safeS, sick, safe)(s);
      const failed = w.instance(4, { impairments: [{ kind: 'systemStatus', code: 'impaired', atMs: null }] });
      return s < 2 || mayReturn ? shown : { ...shown, instances: shown.instances!.with(3, failed) };
    };
    const scenes = [1, 2, safeS].map((s) => ({ fromMs: T0 + s * 1_000, scene: sceneAt(s) }));
    const steps = w.play(scenes, T0 + 40_000, { state: established });
    const killing = steps.find(({ plan }) => w.actionKindsOf(plan).includes('kill'));
    return killing && (killing.nowMs - T0) / 1_000;
  };

  it('checks backups until they are in sync, and the next kill waits for that', () => {
    expect(killedS(18)).toBe(19);
  });

  it('does not count what members measured before the loss', () => {
    expect(killedS(3)).toBe(7);
    expect(killedS(3, { safe: { answer: 'ok', value: true, tookMs: 15_000 } })).toBe(18);
  });

  it('goes on after the deadline', () => {
    expect(killedS(999)).toBe(32);
  });

  it('does not go on for a member that may return with a last copy (I13)', () => {
    expect(killedS(999, { mayReturn: true })).toBeUndefined();
    expect(killedS(18, { sick: w.hung, mayReturn: true })).toBeUndefined();
  });

  it('does not wait for a member that cannot hand over its data', () => {
    expect(killedS(18, { sick: w.hung })).toBe(12);
  });
});
