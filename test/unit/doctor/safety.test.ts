/** Tests which blocking safety rules doctor reports, using state produced by the real decision code. */
import { describe, expect, it } from 'vitest';
import type { Fleet } from '../../../src/config/fleet.ts';
import type { Pool } from '../../../src/core/model/observed/probes.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { safetyChecks } from '../../../src/doctor/fleet/safety.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { hung, inSync, instance, POLICY, play, type Scene, T0, works } from '../../support/core/observations.ts';
import { evaluateScene } from '../../support/evaluation.ts';

const sceneOf = (size: number, sight: typeof works): Scene => {
  const all = Array.from({ length: size }, (_, index) => index + 1);
  return {
    sights: Object.fromEntries(all.map((n) => [n, sight(...all)])),
    inventory: { desired: size },
  };
};

const unsynced: typeof works = (...lists) => ({
  ...works(...lists),
  safe: { answer: 'ok', value: false, tookMs: 1 },
});

interface Setup {
  readonly policy?: Partial<Policy>;
  readonly canary?: null;
  readonly memory?: Fleet['memory'];
  /** Member 2 hangs for this long, until a second before the checks. */
  readonly pauseMs?: number;
}

/** Returns doctor's checks after the controller has monitored the fleet for `seconds`. */
const checksAfter = (seconds: number, scene: Scene, setup: Setup = {}): readonly string[] => {
  const policy = { ...POLICY, ...setup.policy };
  const nowMs = T0 + seconds * 1_000;
  const pause = [
    { fromMs: nowMs - 1_000 - (setup.pauseMs ?? 0), scene: { ...scene, sights: { ...scene.sights, 2: hung } } },
    { fromMs: nowMs - 1_000, scene },
  ];
  const state =
    play([{ fromMs: T0, scene }, ...(setup.pauseMs ? pause : [])], nowMs - 1_000, { policy }).at(-1)?.state ?? null;
  const member = { ...FLEET.member, canary: setup.canary === null ? null : 'canary' };
  const subject = {
    fleet: { ...FLEET, member, memory: setup.memory ?? null },
    own: { region: 'eu-central-1' } as never,
    members: Object.keys(scene.sights).map((n) => instance(Number(n))),
    group: { name: 'api' },
  };
  return safetyChecks(subject, evaluateScene(scene, { state, policy, nowMs })).map(
    ({ status, id, detail }) => `${status} ${id}: ${detail}`,
  );
};

it.each<[string, number, Scene, Setup, RegExp]>([
  ['three members', 30, sceneOf(3, inSync), {}, /^ok .* allow the eviction of each of 3/],
  ['shadow mode', 30, sceneOf(3, inSync), { policy: { mode: 'shadow' } }, /^ok .* allow/],
  ['a fleet that was never watched', 0, sceneOf(3, inSync), {}, /^ok .*for now/],
  ['two members', 30, sceneOf(2, inSync), {}, /^ok .* allow/],
  ['two members without a canary', 30, sceneOf(2, inSync), { canary: null }, /^failed safety:I3/],
  ['one member', 30, sceneOf(1, inSync), {}, /^failed safety:I3/],
  ['a limit of 0', 30, sceneOf(3, inSync), { policy: { fleetKillsMax: 0 } }, /^failed safety:I9/],
  ['members that cannot report on backups, at first', 30, sceneOf(3, works), {}, /^ok .*for now.*I13/],
  ['members that cannot report on backups, later', 610, sceneOf(3, works), {}, /^ok .* allow/],
  ['a member that has just paused', 610, sceneOf(3, inSync), { pauseMs: 5_000 }, /^ok /],
  ['backups that never get in sync', 610, sceneOf(3, unsynced), {}, /^failed safety:I13/],
])('judges %s', (...[, seconds, scene, setup, expected]) => {
  expect(checksAfter(seconds, scene, setup)).toEqual([expect.stringMatching(expected)]);
});

it('quotes no count of healthy members from the failure that it only supposes', () => {
  const checks = Array.from({ length: 25 }, (_, seconds) => checksAfter(seconds, sceneOf(3, inSync))).flat();

  expect(checks.filter((each) => /healthy|--reason/.test(each))).toEqual([]);
});

it.each([2, 3])('fails a correct fleet of %i at no time after its first deploy', (size) => {
  const checks = Array.from({ length: 25 }, (_, seconds) => checksAfter(seconds, sceneOf(size, inSync)));

  expect(checks.flat().filter((each) => !each.startsWith('ok '))).toEqual([]);
});

it('warns that a majority restart cannot check the heaps, and says how to change that', () => {
  const checks = checksAfter(30, sceneOf(3, inSync), { policy: { restart: true, restartMajority: true } });
  expect(checks.at(-1)).toMatch(/majority-heap: .*the heap guard is off.*`memory` in the fleets file supplies/);
});

describe('a majority restart with `memory` set', () => {
  const setup: Setup = {
    policy: { restart: true, restartMajority: true },
    memory: { port: 8081, path: '/actuator/prometheus', format: 'prometheus' },
  };
  const reporting = (heapAfterGc: Pool | null): Scene =>
    sceneOf(3, (...lists) => ({
      ...inSync(...lists),
      memory: { answer: 'ok', value: { metaspace: null, heapAfterGc }, tookMs: 1 },
    }));

  it('says what the heap guard waits for, and does not ask for the setting', () => {
    const warning = checksAfter(30, reporting(null), setup).at(-1);

    expect(warning).toMatch(/majority-heap: .*off for i-1.*once \/actuator\/prometheus reports the heap/);
    expect(warning).not.toContain('set `memory`');
  });

  it('does not warn once every heap has been read', () => {
    expect(checksAfter(30, reporting({ usedBytes: 10, maxBytes: 100 }), setup)).toEqual([
      expect.stringMatching(/^ok safety/),
    ]);
  });
});
