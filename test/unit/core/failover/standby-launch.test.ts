/** How a failover launches the standby group (11-13), and waits for its members to form a cluster. */
import { describe, expect, it } from 'vitest';
import { blocksOf } from '../../../../src/core/model/actions.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import { type ForwardPhase, reasonToUndo, toForwardPhase } from '../../../../src/core/model/stored/failover.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const POLICY = { ...w.POLICY, standby: true };
const HEALTHY = w.quorate();
const NEW = [11, 12, 13].map((n) => w.instance(n, { launchedAtMs: T0 }));

type Sights = w.Scene['sights'];

/** @param instances `null`: the standby group cannot be read */
const sceneOf = (instances: readonly Instance[] | null, sights: Sights = {}, desired = 3): w.Scene => {
  const inventory =
    instances === null
      ? ({ ok: false, error: 'throttled' } as const)
      : ({ ok: true, value: w.inventoryOf(instances, { min: 0, max: 6, desired }) } as const);
  const other = { inventory, rounds: [w.round('probe-a', sights), w.round('probe-b', sights)] };
  const routing = { ok: true, value: { side: 'blue', preview: null } } as const;
  return { ...w.HEALTHY_THREE, more: { move: { other, routing, previews: [], courier: { ok: true, value: null } } } };
};
const stateIn = (phase: ForwardPhase, phaseSinceMs = T0) => {
  const changed = [{ what: 'size', side: 'green', min: 0, desired: 0 }] as const;
  return { ...HEALTHY, failover: toForwardPhase(failoverTo({ begunBy: 'order', phaseSinceMs, changed }), phase) };
};
/** Runs a tick every 5 s. The second scene begins after 20 s. */
const playFor = (forMs: number, state: ReturnType<typeof stateIn>, first: w.Scene, second = first) => {
  const scenes = [first, second].map((scene, at) => ({ fromMs: T0 + 1_000 + at * 20_000, scene }));
  return w.play(scenes, T0 + 1_000 + forMs, { state, policy: POLICY, everyMs: 5_000 });
};
const destructiveOrScaling = ({ plan }: w.Decision): string[] =>
  (plan.kind === 'act' ? plan.acts : []).flatMap((act) => {
    if (act.kind === 'dismiss') return [`terminate ${act.node.instanceId}`];
    return act.kind === 'scale' ? [`scale to ${act.desired}`] : [];
  });

describe('the launch', () => {
  const earlier = (change: Partial<Instance> = {}) => w.instance(10, change);
  const leaving = earlier({ lifecycle: 'Terminating' });

  it.each<[string, string, Instance[], number]>([
    ['all instances run', 'form', NEW, 0],
    ['the standby was already running', 'form', [11, 12, 13].map((n) => w.instance(n)), 0],
    ['an instance of an earlier failover is terminating', 'launch', [...NEW, leaving], 0],
    ['that instance is terminated', 'form', [...NEW, { ...leaving, ec2State: 'terminated' }], 0],
    ['that instance was detached', 'form', [...NEW, earlier({ lifecycle: 'Detached' })], 0],
    ['a failed launch of this failover is terminating', 'form', [...NEW, { ...leaving, launchedAtMs: T0 }], 0],
    ['all instances run just at the deadline', 'form', NEW, POLICY.launchDeadlineMs],
    ['the earlier instance is still terminating at the deadline', 'undo', [...NEW, leaving], POLICY.launchDeadlineMs],
  ])('when %s, leads to the phase %s', (_, phase, instances, waitedMs) => {
    const [decision] = playFor(0, stateIn('launch', T0 - waitedMs), sceneOf(instances));
    expect(decision?.state.failover?.phase).toBe(phase);
  });

  it.each<[string, string[], Instance[]]>([
    ['is empty', ['scale to 3'], []],
    ['is terminating an instance of an earlier failover', [], [leaving]],
    ['has kept such an instance', ['terminate i-10'], [earlier()]],
    ['has kept an instance without the fleet tag', ['scale to 3'], [earlier({ tagged: false })]],
    ['already shows an instance of this failover', ['scale to 3'], [earlier({ launchedAtMs: T0 })]],
  ])('when a standby of size zero %s, plans %j', (_, acts, instances) => {
    expect(playFor(0, stateIn('launch'), sceneOf(instances, {}, 0)).flatMap(destructiveOrScaling)).toEqual(acts);
  });

  it('does not count paused time toward its deadline, from the first paused tick on', () => {
    const scene = sceneOf([]);
    const paused = { ...scene, more: { ...scene.more, pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } } };
    const steps = playFor(10_000, stateIn('launch', T0 - 60_000), paused);
    expect(steps.map(({ state }) => T0 - state.failover!.phaseSinceMs)).toEqual([60_000, 55_000, 50_000]);
  });
});

const TWO: Sights = { 11: w.works(11, 12), 12: w.works(11, 12) };
const ISLAND: Sights = { ...TWO, 13: w.works(13) };
const NO_VIEW = { ...w.works(), view: w.CLOSED };

describe('while the new cluster forms', () => {
  const APART: Sights = { 11: w.works(11), 12: w.works(12), 13: w.works(13) };
  const graceEndsInMs = (ms: number) => stateIn('form', T0 + ms - POLICY.startupGraceMs);

  it.each<[string, string, Sights]>([
    ['a quorum has joined', 'verify', { ...TWO, 13: w.killed }],
    ['only one member has started', 'undo', { 11: w.works(11), 12: w.killed, 13: w.killed }],
  ])('and %s at the deadline, the next phase is %s', (_, phase, sights) => {
    const steps = playFor(10_000, graceEndsInMs(10_000), sceneOf(NEW, sights));
    expect(steps.map(({ state }) => state.failover?.phase)).toEqual(['form', 'form', phase]);
  });

  it.each<[string, unknown, Sights]>([
    ['a quorum has joined', null, ISLAND],
    ['each is alone', expect.stringContaining('discovery'), APART],
    ['a member list cannot be read', expect.stringContaining('i-13'), { ...APART, 13: NO_VIEW }],
  ])('and its members have responded for 30 s, the reason to roll back when %s', (_, reason, sights) => {
    const { state } = playFor(30_000, stateIn('form'), sceneOf(NEW, sights)).at(-1)!;
    expect(reasonToUndo(state.failover!)).toEqual(reason);
  });

  it.each<[string, boolean, Sights]>([
    ['all members respond', true, ISLAND],
    ['the application of one member fails', false, { ...TWO, 13: { ...w.works(13), application: w.CLOSED } }],
    [
      'only the application of one member responds',
      false,
      { ...TWO, 13: { ...w.hung, application: w.works().application } },
    ],
  ])('and %s, the health checks of the load balancer are started: %s', (_, isStarted, sights) => {
    const kinds = playFor(0, stateIn('form'), sceneOf(NEW, sights)).flatMap(({ plan }) => w.actionKindsOf(plan));
    expect(kinds.includes('preview')).toBe(isStarted);
  });
});

describe('a new member that has not joined the others is replaced', () => {
  const island = sceneOf(NEW, ISLAND);
  const third = (change: Partial<Instance>) => sceneOf(NEW.with(2, { ...NEW[2]!, ...change }), ISLAND);

  it.for<[string, boolean, number, w.Scene, w.Scene]>([
    ['it has responded for 30 s', true, 30_000, island, island],
    ['it has responded for 25 s', false, 25_000, island, island],
    [
      'it has just stopped responding',
      false,
      20_000,
      island,
      sceneOf(NEW, { ...TWO, 13: { ...w.works(13), health: w.NO_ANSWER } }),
    ],
    [
      'its member list cannot be read',
      false,
      30_000,
      sceneOf(NEW, { ...TWO, 13: NO_VIEW }),
      sceneOf(NEW, { ...TWO, 13: NO_VIEW }),
    ],
    ['it is already terminating', false, 30_000, island, third({ lifecycle: 'Terminating' })],
    ['it lacks the fleet tag', false, 30_000, island, third({ tagged: false })],
    ['the group cannot be read', false, 30_000, island, sceneOf(null)],
  ])('when %s: %s', ([, isReplaced, forMs, first, second]) => {
    const steps = playFor(forMs, stateIn('verify'), first, second);
    expect(steps.flatMap(destructiveOrScaling)).toEqual(isReplaced ? ['terminate i-13'] : []);
    expect(blocksOf(steps.at(-1)!.plan).filter(({ instanceId }) => instanceId === 'i-13')).toEqual([]);
  });
});
