/** Doctor repeats the controller's verdict. The states are those that the real decisions leave. */
import { expect, it } from 'vitest';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import { INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import type { Doctor } from '../../../src/doctor/context.ts';
import { checkOutage, reasonToSkipDaily } from '../../../src/doctor/fleet/outage.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import * as w from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';

const { T0, HEALTHY_THREE } = w;

/** @param stateAt the stored state, by the time since doctor began */
const examine = async (stateAt: (ms: number) => State | null, startMs: number): Promise<string> => {
  let nowMs = startMs;
  const sleep = async (ms: number): Promise<void> => {
    nowMs += ms;
  };
  const load = async () => ({ state: stateAt(nowMs - startMs), pause: null, lease: null, orders: [] });
  const own = { stage: 'prod', region: 'eu-central-1', account: '1' };
  const doctor = { fleet: FLEET, own, deps: { store: { load }, clock: { nowMs: () => nowMs, sleep } } };
  const checks = await checkOutage(doctor as unknown as Doctor, new AbortController().signal);
  return checks.map(({ status, detail }) => `${status} ${detail}`).join();
};

const HEALTHY = w.quorate();
const withTargets = (change: Partial<Instance>): w.Scene => ({
  ...HEALTHY_THREE,
  instances: [1, 2, 3].map((n) => w.instance(n, change)),
});
const failingApplication = { ...w.inSync(1, 2, 3), application: w.CLOSED };

it.each<[string, w.Scene, RegExp]>([
  ['nothing wrong', HEALTHY_THREE, /^ok /],
  ['a detached target group', withTargets({ target: 'unknown' }), /^failed no member is registered.*All requests fail/],
  ['no listener', withTargets({ target: 'unused' }), /^failed no listener forwards/],
  ['health checks that time out', withTargets({ target: 'unhealthy', isTargetSilent: true }), /^failed .*timed out/],
  [
    'an application that fails on healthy members',
    { sights: { 1: failingApplication, 2: failingApplication, 3: failingApplication } },
    /^failed .*application check/,
  ],
  ['a hung member', w.withVictim(w.hung), /^failed .*i-3/],
  ['a split-brain', { sights: { 1: w.works(1), 2: w.works(2), 3: w.works(3) } }, /^failed /],
  [
    'a controller that cannot read the group',
    { ...HEALTHY_THREE, more: { inventory: { ok: false, error: 'denied' } } },
    /^not-checked .*cannot see/,
  ],
])('judges a fleet with %s', async (_, scene, expected) => {
  const policy = { ...w.POLICY, mode: 'shadow' } as const;
  const { state, nowMs } = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 30_000, { state: HEALTHY, policy }).at(-1)!;

  expect(await examine(() => state, nowMs)).toMatch(expected);

  const store = new MemoryStore();
  store.put(FLEET.name, { state });
  const skipsDailyAt = async (atMs: number) =>
    (await reasonToSkipDaily(store, FLEET.name, { nowMs: () => atMs })) !== null;
  expect(await skipsDailyAt(nowMs)).toBe(expected.source.startsWith('^failed'));
  // The daily run must report a controller that has stopped, whatever it saw last.
  expect(await skipsDailyAt(nowMs + 600_000)).toBe(false);
});

const BOOTING: w.Scene = {
  sights: { ...HEALTHY_THREE.sights, 4: w.killed },
  instances: [...[1, 2, 3].map((n) => w.instance(n)), w.instance(4, { launchedAtMs: T0, target: 'unhealthy' })],
};

it.each<[string, State, w.Scene]>([
  ['the first deploy', INITIAL_STATE, HEALTHY_THREE],
  ['the launch of another instance', HEALTHY, BOOTING],
])('passes at every tick after %s', async (_, before, scene) => {
  for (const { state, nowMs } of w.play([{ fromMs: T0 + 1_000, scene }], T0 + 30_000, { state: before }))
    expect(await examine(() => state, nowMs)).toMatch(/^ok /);
});

it('waits for the first tick, and does not pass without one', async () => {
  expect(await examine((ms) => (ms < 10_000 ? null : HEALTHY), T0)).toMatch(/^ok /);
  expect(await examine(() => null, T0)).toMatch(/^not-checked the controller has not probed/);
  expect(await examine(() => HEALTHY, T0 + 600_000)).toMatch(/^failed the controller has not probed/);
});
