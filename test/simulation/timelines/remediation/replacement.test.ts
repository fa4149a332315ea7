/** The graceful replacement of working members, and the wait for backups after a loss. */

import { describe, expect, it } from 'vitest';
import { inFlightOf } from '../../../../src/core/model/evictions.ts';
import type { Impairment } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { play } from '../../../support/core/graceful-replacement.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;

const RETIREMENT: Impairment = {
  kind: 'scheduledEvent',
  code: 'instance-retirement',
  atMs: T0 + 3_600_000,
};

const SAFE: ProbeResponses['safe'] = { answer: 'ok', value: true, tookMs: 5 };
const UNSAFE = { answer: 'ok', value: false, tookMs: 5 } as const;

interface Course {
  /** When AWS moves the third instance to Standby, and when it has drained. */
  readonly standbyS?: number;
  readonly drainedS?: number;
  readonly spareS?: number;
  readonly safeS?: number;
  readonly outS?: number;
}

/**
 * Builds the scenes in which the third instance is scheduled for retirement. Its replacement is healthy from `spareS`,
 * backups are in sync from `safeS`, and the third member is gone from `outS`.
 */
const retiring =
  ({ standbyS = 2, drainedS = 12, spareS = 5, safeS = 20, outS = 999 }: Course) =>
  (s: number): w.Scene => {
    const members = [1, 2, ...(s < outS ? [3] : []), ...(s >= spareS ? [4] : [])];
    const safe = s >= safeS ? SAFE : UNSAFE;
    const sights = members.map((n): [number, ProbeResponses] => [n, { ...w.works(...members), safe }]);
    const third = s < outS ? sights : [...sights, [3, w.killed] as const];
    const lifecycle = s < standbyS ? 'InService' : s < drainedS ? 'EnteringStandby' : 'Standby';
    return {
      sights: Object.fromEntries(third),
      instances: [1, 2, 3, ...(s >= standbyS ? [4] : [])].map((n) =>
        w.instance(n, {
          lifecycle: n === 3 ? lifecycle : 'InService',
          impairments: n === 3 ? [RETIREMENT] : [],
          launchedAtMs: n === 4 ? T0 + 2_000 : T0 - 3_600_000,
        }),
      ),
      inventory: { desired: 3 },
    };
  };

describe('an instance that AWS will retire', () => {
  it('is replaced gracefully: standby, spare, backups in sync, drained, stopped, replaced', () => {
    const { words, last } = play(retiring({ outS: 28 }), [1, 32]);
    expect(words).toEqual([
      '1 enterStandby',
      // The replacement counts as an expected member after 10 s in the cluster. The stop then waits for two
      // confirmations that backups are in sync, which they are from 20 s on.
      '23 stop',
      // Two probe rounds confirm that no member lists the stopped member. The desired capacity is not lowered, because
      // an instance in Standby does not count towards it.
      '29 replace i-3',
    ]);
    expect(last.state).toMatchObject({ evictions: [{ begunBy: 'retirement', isFinishing: true }] });
  });

  it('is called Impaired, then Retiring, and the cluster stays quorate', () => {
    const first = step(POLICY, w.quorate(), w.observationAt(T0 + 1_000, retiring({})(1)));
    expect(first.nodes[2]).toMatchObject({
      condition: 'Impaired',
      because: expect.stringMatching(/AWS says instance-retirement is scheduled/),
    });
    for (const untilS of [7, 14, 22]) {
      const { last } = play(retiring({}), [1, untilS]);
      expect(last.nodes[2]?.condition).toBe('Retiring');
      expect(last.cluster.condition).toBe('Quorate');
      expect(activeGroupState(last.state).seats).toContainEqual(expect.objectContaining({ instanceId: 'i-3' }));
    }
  });

  it('counts as leaving when others put it in standby', () => {
    const scene = retiring({ standbyS: 0 })(1);
    const { last, words } = play(() => scene, [1, 3]);
    expect(last.nodes[2]).toMatchObject({
      condition: 'Unknown',
      because: 'is leaving the group (EnteringStandby, running)',
    });
    expect(words).toEqual([]);
  });

  it('keeps its slot beside those that Auto Scaling counts, as does a member that is lost meanwhile', () => {
    const { state } = play(retiring({}), [1, 22]);
    const lost = (s: number): w.Scene => {
      const scene = retiring({})(s);
      const instances = scene.instances!.filter(({ instanceId }) => instanceId !== 'i-2');
      return { ...scene, instances, inventory: { desired: 3, departed: ['i-2'] } };
    };
    const held = activeGroupState(play(lost, [23, 30], { state }).state).seats.map(({ instanceId }) => instanceId);
    expect(held).toEqual(['i-1', null, 'i-3', 'i-4']);
  });

  it('gets 15 s to finish its requests when Auto Scaling does not report it as drained', () => {
    const { words } = play(retiring({ drainedS: 999 }), [1, 40]);
    expect(words).toEqual(['1 enterStandby', '37 stop']);
  });

  it('retries until AWS accepts the request, and not afterwards', () => {
    const policy = { ...POLICY, spareDeadlineMs: 100_000 };
    const never = retiring({ standbyS: 999, spareS: 999 });
    expect(play(never, [1, 5], { policy, refused: ['enterStandby'] }).words).toEqual(
      [1, 2, 3, 4, 5].map((s) => `${s} enterStandby`),
    );
    // Once AWS has accepted the request, no further action follows until the inventory shows the instance in Standby,
    // even if other members join.
    expect(play(never, [1, 60], { policy }).words).toEqual(['1 enterStandby']);
  });

  it('keeps no other member from being evicted while its instance drains, 300 s by default', () => {
    const drains = (s: number): w.Scene => {
      const scene = retiring({ drainedS: 320, outS: 40 })(s);
      return s < 80 ? scene : { ...scene, sights: { ...scene.sights, 2: w.hung } };
    };
    const { words } = play(drains, [1, 91]);
    expect(words.slice(2)).toEqual(['41 replace i-3', '90 deregister', '90 kill']);
  });

  it('is killed when it does not stop in time', () => {
    const patient = play(retiring({}), [1, 180], { isMute: true });
    expect(patient.words.slice(1, 4)).toEqual(['23 stop', '152 deregister', '152 kill']);
  });

  it('stays until backups are in sync, without a deadline when data is preferred', () => {
    const never = retiring({ safeS: 9_999 });
    expect(play(never, [1, 60], { isMute: true }).words.slice(1)).toEqual(['47 stop']);
    const policy = { ...POLICY, prefer: 'data' } as const;
    expect(play(never, [1, 120], { policy }).words.slice(1)).toEqual([]);
  });

  it('waits while others change the group', () => {
    const actor = { kind: 'instanceRefresh', detail: 'refresh 0815' } as const;
    const scene = { ...retiring({})(1), inventory: { desired: 3, otherActors: [actor] } };
    const refreshing = play(() => scene, [1, 5]);
    expect(refreshing.words).toEqual([]);
    expect(refreshing.last.plan).toMatchObject({ holds: [{ rail: 'I5' }] });
  });

  it('is waited for when one reading leaves it out', () => {
    const torn = (s: number): w.Scene => {
      const scene = retiring({})(s);
      const instances = scene.instances!.filter(({ instanceId }) => instanceId !== 'i-3');
      return s === 8 ? { ...scene, instances } : scene;
    };
    const { words } = play(torn, [1, 25]);
    expect(words).toEqual(['1 enterStandby', '23 stop']);
  });
});

describe('a retiring member that fails', () => {
  it('waits for the eviction of an unhealthy member, and is evicted itself when it fails', () => {
    const scene = (s: number): w.Scene => {
      const usual = retiring({})(s);
      return s < 18 ? usual : { ...usual, sights: { ...usual.sights, 3: w.hung } };
    };
    const { words, state } = play(scene, [1, 30]);
    expect(words.slice(0, 3)).toEqual(['1 enterStandby', '28 deregister', '28 kill']);
    expect(state).toMatchObject({ evictions: [{ begunBy: 'tolerance' }] });
  });

  /** The member fails at 18 s. From 40 s on EC2 has terminated it, and Auto Scaling may still list it. */
  const failsThenTerminates =
    (lifecycle: string | null) =>
    (s: number): w.Scene => {
      const usual = retiring({ outS: s < 38 ? 999 : 38 })(s);
      const sick = s < 18 ? usual : { ...usual, sights: { ...usual.sights, 3: w.hung } };
      if (s < 40) return sick;
      const gone = { ec2State: 'terminated', address: '' };
      const third = lifecycle === null ? [] : [w.instance(3, { ...gone, lifecycle })];
      const instances = [w.instance(1), w.instance(2), w.instance(4), ...third];
      return { ...sick, instances, inventory: { desired: 3, departed: ['i-3'] } };
    };

  it('ends with its eviction, because the group already has the replacement', () => {
    expect(play(failsThenTerminates(null), [1, 39]).state.retirement).not.toBeNull();
    const { state, words } = play(failsThenTerminates(null), [1, 45]);
    expect(state).toMatchObject({ retirement: null, evictions: [], retireAfterMs: 0 });
    expect(words.filter((word) => word.includes('resize') || word.includes('shrink'))).toEqual([]);
  });

  it('is removed from the group when EC2 has ended it and Auto Scaling keeps it in Standby', () => {
    const { state, told } = play(failsThenTerminates('Standby'), [1, 45]);
    expect(inFlightOf(state)).toBeNull();
    expect(told.filter(({ s }) => s >= 42)).toContainEqual({ s: 43, what: 'replace i-3' });
  });

  it('continues gracefully when it has recovered by the final check', () => {
    const moment = (s: number): w.Scene => {
      const usual = retiring({})(s);
      return s < 18 || s > 28 ? usual : { ...usual, sights: { ...usual.sights, 3: w.hung } };
    };
    const { state, words } = play(moment, [1, 33], { isWellAtLast: true });
    expect(inFlightOf(state)).toBeNull();
    const acts = words.map((word) => word.split(' ')[1]);
    expect(acts).toEqual(['enterStandby', 'stop']);
  });

  it('is not registered again when a probe finds it healthy midway', () => {
    const sick = (s: number): w.Scene => {
      const usual = retiring({})(s);
      return s < 18 || s > 28 ? usual : { ...usual, sights: { ...usual.sights, 3: w.hung } };
    };
    const before = play(sick, [1, 28]);
    const doubted = { ...inFlightOf(before.state)!, confirmedAtMs: null, rungs: [] };
    const state = { ...before.state, evictions: [doubted] };
    const { words, state: after } = play(sick, [29, 32], { state });
    expect(words.filter((word) => word.includes('register'))).toEqual([]);
    expect(after).toMatchObject({ evictions: [], retirement: { instanceId: 'i-3' } });
  });
});

describe('after a loss (I4)', () => {
  const DATA_FIRST = { ...POLICY, prefer: 'data' } as const;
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
  const killsFrom = (safeS: number, { policy = POLICY, sick = w.zombie, safe = SAFE } = {}) =>
    play(scene(safeS, sick, safe), [1, 80], { state: established, policy }).told.filter(({ what }) => what === 'kill');

  it('checks backups until they are in sync, and the next kill waits for that', () => {
    expect(killsFrom(18)).toMatchObject([{ s: 19 }]);
  });

  it('does not count what members measured before the loss', () => {
    expect(killsFrom(3)).toMatchObject([{ s: 7 }]);
    expect(killsFrom(3, { safe: { answer: 'ok', value: true, tookMs: 15_000 } })).toMatchObject([{ s: 18 }]);
  });

  it('goes on after the deadline when mitigation is preferred, and never when data is', () => {
    expect(killsFrom(999)).toMatchObject([{ s: 32 }]);
    expect(killsFrom(999, { policy: DATA_FIRST })).toEqual([]);
  });

  it('does not wait for a member that cannot hand over its data, unless data is preferred', () => {
    expect(killsFrom(18, { sick: w.hung })).toMatchObject([{ s: 12 }]);
    expect(killsFrom(18, { sick: w.hung, policy: DATA_FIRST })).toMatchObject([{ s: 19 }]);
  });
});
