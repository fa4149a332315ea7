/** When requests fail although all members are healthy, Quorate reports it and takes no action. */
import { describe, expect, it } from 'vitest';
import { requestsFailingSince } from '../../../../src/core/diagnosis/request-failures.ts';
import { INITIAL_STATE } from '../../../../src/core/model/state.ts';
import {
  activeGroupAfter,
  HEALTHY_THREE,
  hung,
  instance,
  killed,
  POLICY,
  play,
  quorate,
  type Scene,
  T0,
  viewOf,
  withVictim,
  works,
  zombie,
} from '../../../support/core/observations.ts';

const unserved = { ...works(1, 2, 3), application: zombie.application };
const ALL: Scene = { sights: { 1: unserved, 2: unserved, 3: unserved } };
const ONE: Scene = { sights: { ...HEALTHY_THREE.sights, 3: unserved } };

/** @returns the seconds from the fault until Quorate reports failing requests; `null` if it reports none by `untilS` */
const reportedAfterS = (scene: Scene, state = quorate(), untilS = 300): number | null => {
  const steps = play([{ fromMs: T0 + 1_000, scene }], T0 + untilS * 1_000, {
    state,
    policy: { ...POLICY, leavesDegraded: true },
  });
  expect(steps.filter(({ plan }) => plan.kind === 'act')).toEqual([]);
  const first = steps.find((each) => requestsFailingSince(activeGroupAfter(each)!) !== null);
  return first === undefined ? null : (first.nowMs - T0 - 1_000) / 1_000;
};

describe('failing requests with healthy members are reported', () => {
  it('after half a minute when the application fails on every member', () => {
    expect(reportedAfterS(ALL)).toBe(30);
  });

  it('after half a minute also while a newcomer cannot start, which nobody waits for', () => {
    const newcomer = instance(4, { launchedAtMs: T0, target: 'unhealthy' });
    const sights = {
      1: { ...unserved, view: viewOf(1, 2) },
      2: { ...unserved, view: viewOf(1, 2) },
    };
    const scene: Scene = {
      sights: { ...sights, 4: killed },
      instances: [instance(1), instance(2), newcomer],
    };
    expect(reportedAfterS(scene, quorate(), 60)).toBe(30);
  });

  it('after half a minute also while the instance of a member that was killed drains', () => {
    const unlisted = { ...unserved, view: viewOf(1, 2) };
    const going = instance(3, { lifecycle: 'Terminating', target: 'draining' });
    const scene: Scene = {
      sights: { 1: unlisted, 2: unlisted, 3: killed },
      instances: [instance(1), instance(2), going],
    };
    expect(reportedAfterS(scene, quorate(), 60)).toBeLessThanOrEqual(32);
  });

  it('after three minutes when requests still go to the failing member', () => {
    expect(reportedAfterS(ONE)).toBe(180);
  });

  it('not while the load balancer sends them elsewhere', () => {
    const instances = [instance(1), instance(2), instance(3, { target: 'unhealthy' })];
    expect(reportedAfterS({ ...ONE, instances })).toBeNull();
  });

  it('after three minutes when the load balancer finds no member healthy', () => {
    const instances = [1, 2, 3].map((n) => instance(n, { target: 'unhealthy' }));
    expect(reportedAfterS({ ...HEALTHY_THREE, instances })).toBe(180);
  });

  it('not when requests never succeeded: the check may be wrong', () => {
    expect(reportedAfterS(ALL, INITIAL_STATE)).toBeNull();
  });

  it('not while the others wait for an unhealthy member', () => {
    const scene = withVictim(hung);
    const sights = { 1: unserved, 2: unserved, 3: scene.sights[3]! };
    const steps = play([{ fromMs: T0 + 1_000, scene: { sights } }], T0 + 100_000, {
      state: quorate(),
    });
    expect(steps.every((each) => requestsFailingSince(activeGroupAfter(each)!) === null)).toBe(true);
  });

  it('no longer when requests succeed again', () => {
    const scenes = [
      { fromMs: T0 + 1_000, scene: ALL },
      { fromMs: T0 + 60_000, scene: HEALTHY_THREE },
    ];
    const steps = play(scenes, T0 + 61_000, { state: quorate() });
    expect(requestsFailingSince(activeGroupAfter(steps.at(-3))!)).toBe(T0 + 1_000);
    expect(requestsFailingSince(activeGroupAfter(steps.at(-1))!)).toBeNull();
  });
});
