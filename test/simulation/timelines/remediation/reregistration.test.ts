/** A graceful replacement that fails is rolled back: the member returns to service, and the group to its size. */
import { describe, expect, it } from 'vitest';
import type { Impairment } from '../../../../src/core/model/observed/inventory.ts';
import { play } from '../../../support/core/graceful-replacement.ts';
import * as w from '../../../support/core/observations.ts';

const { T0, POLICY } = w;

/** The replacement instance has a deadline of 100 s, so a replacement that began at 1 s is abandoned at 101 s. */
const policy = { ...POLICY, spareDeadlineMs: 100_000 };
const given = (words: readonly string[]) => words.filter((word) => word !== '1 enterStandby');

const RETIREMENT: Impairment = { kind: 'scheduledEvent', code: 'instance-retirement', atMs: T0 };

interface Course {
  /**
   * At `backS`, AWS returns the third instance to service, which raises the desired capacity to 4. At `restoredS`, the
   * desired capacity is 3 again.
   */
  readonly backS?: number;
  readonly restoredS?: number;
  /** Set if a replacement instance was launched. It is healthy from `worksS`, and is being removed from `leavesS`. */
  readonly spare?: { readonly worksS?: number; readonly leavesS?: number };
  readonly drainedS?: number;
}

const failing =
  ({ backS = 999, restoredS = 999, spare, drainedS = 12 }: Course) =>
  (s: number): w.Scene => {
    const works = spare?.worksS !== undefined && s >= spare.worksS;
    const members = [1, 2, 3, ...(works ? [4] : [])];
    const sights = members.map((n) => [n, w.works(...members)] as const);
    const lame = spare === undefined || works ? [] : [[4, w.killed] as const];
    const standby = s < drainedS ? 'EnteringStandby' : 'Standby';
    const third = s < 2 || s >= backS ? 'InService' : standby;
    const fourth = s >= (spare?.leavesS ?? 999) ? 'Terminating' : 'InService';
    const instances = [
      w.instance(1),
      w.instance(2),
      w.instance(3, { lifecycle: third, impairments: [RETIREMENT] }),
      ...(spare === undefined || s < 2 ? [] : [w.instance(4, { lifecycle: fourth, launchedAtMs: T0 + 2_000 })]),
    ];
    const desired = s >= backS && s < restoredS ? 4 : 3;
    return { sights: Object.fromEntries([...sights, ...lame]), instances, inventory: { desired } };
  };

describe('a graceful replacement that fails', () => {
  it('returns the member to service, and terminates the failed spare by id', () => {
    const course = { backS: 104, restoredS: 106, spare: { leavesS: 106 } };
    const { words, state } = play(failing(course), [1, 107], { policy });
    expect(given(words)).toEqual([
      '102 exitStandby',
      '103 exitStandby',
      '104 replace i-4 shrink',
      '105 replace i-4 shrink',
    ]);
    expect(state).toMatchObject({ retirement: null, retireAfterMs: T0 + 706_000 });
  });

  it('sets the size back when there was no spare to take out', () => {
    const { words, state } = play(failing({ backS: 103, restoredS: 104 }), [1, 106], { policy });
    expect(given(words)).toEqual(['102 exitStandby', '103 resize 3']);
    expect(state.retirement).toBeNull();
  });

  it("answers the operator's command", () => {
    const order = { id: 'o-1', kind: 'replace', instanceId: 'i-3', by: 'ops', reason: 'old' };
    const scene = (s: number): w.Scene => ({
      ...failing({ backS: 103, restoredS: 104 })(s),
      more: { orders: [{ ...order, kind: 'replace', atMs: T0 }] },
    });
    const { state } = play(scene, [1, 106], { policy });
    expect(state.orders).toMatchObject([
      { status: 'refused', detail: expect.stringContaining('no spare took its place') },
    ]);
  });

  it('waits until Auto Scaling has drained the instance, because only then can it exit Standby', () => {
    const { words } = play(failing({ drainedS: 110 }), [1, 110], { policy });
    expect(given(words)).toEqual(['110 exitStandby']);
  });

  it("remembers the group's size from before the rollback, whatever an operator set meanwhile", () => {
    const scene = (s: number): w.Scene => ({
      ...failing({})(s),
      inventory: { desired: s < 50 ? 3 : 5 },
    });
    const { state } = play(scene, [1, 103], { policy });
    expect(state.retirement).toMatchObject({ phase: 'undo', desired: 5 });
  });

  it('continues when the spare works after all and the rollback is refused for lack of capacity', () => {
    const course = failing({ spare: { worksS: 95 } });
    const { words, state } = play(course, [1, 112], { policy, refused: ['exitStandby'] });
    expect(given(words).slice(0, 2)).toEqual(['102 exitStandby', '103 exitStandby']);
    expect(state.retirement?.phase).toBe('safe');
  });

  it('does not continue once the rollback may have been accepted, although the reply was lost', () => {
    const course = failing({ backS: 110, restoredS: 111, spare: { worksS: 95, leavesS: 111 } });
    const { words, state } = play(course, [1, 112], { policy, lost: ['exitStandby'] });
    expect(given(words).at(-1)).toBe('110 replace i-4 shrink');
    expect(state.retirement).toBeNull();
  });

  it('leaves the group as it is when an operator has returned the member to service', () => {
    const course = failing({ backS: 40, spare: { worksS: 5 } });
    const unsafe = { answer: 'ok', value: false, tookMs: 5 } as const;
    const scene = (s: number): w.Scene => {
      const { sights, ...rest } = course(s);
      const all = Object.entries(sights).map(([n, sight]) => [n, { ...sight, safe: unsafe }]);
      return { ...rest, sights: Object.fromEntries(all) };
    };
    expect(play(scene, [1, 39], { policy }).state.retirement?.phase).toBe('safe');
    const { words, state } = play(scene, [1, 42], { policy });
    expect(given(words)).toEqual([]);
    expect(state.retirement).toBeNull();
  });

  it('removes an instance that EC2 stopped from the group, which already has its replacement', () => {
    const scene = (s: number): w.Scene => {
      const { instances = [], ...rest } = failing({})(s);
      const third = { lifecycle: 'Standby', ec2State: 'stopped' };
      const stopped = instances.map((each) => (each.instanceId === 'i-3' ? { ...each, ...third } : each));
      return s < 20 ? { ...rest, instances } : { ...rest, instances: stopped };
    };
    const { words } = play(scene, [1, 21], { policy });
    expect(given(words)).toEqual(['21 replace i-3']);
  });

  it('is resumed by the next invocation: no planned action is lost or left half done', () => {
    const course = failing({ backS: 104, restoredS: 106, spare: { leavesS: 106 } });
    // Every action is committed and sent, and its response is lost.
    const { words, state } = play(course, [1, 107], {
      policy,
      lost: ['enterStandby', 'exitStandby', 'replace'],
    });
    expect(given(words)).toEqual([
      '102 exitStandby',
      '103 exitStandby',
      '104 replace i-4 shrink',
      '105 replace i-4 shrink',
    ]);
    expect(state.retirement).toBeNull();
  });
});
