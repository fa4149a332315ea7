/** Which condition a member gets, when one fact about it or about its peers changes. */
import { describe, expect, it } from 'vitest';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import { INITIAL_STATE, type State, withNode } from '../../../../src/core/model/state.ts';
import type { MemberState } from '../../../../src/core/model/stored/group.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { STALLED } from '../../../support/core/timeline.ts';

const { T0 } = w;
const policy = { ...w.EVICTIONS_ONLY, mode: 'shadow' } as const;
const QUORATE = w.quorate();
const SERVES = w.works().application;
const HTTP_500 = { ...w.CLOSED, cause: 'status' } as const;
const OUT_OF_MEMORY: Partial<State> = {
  asked: [{ instanceId: 'i-3', address: w.addressOf(3), askedAtMs: T0 + 2_000, commandId: null, isExhausted: true }],
};

/** Observes the scene for 12 s, which is longer than the tolerances. */
const stateAfter = (scene: w.Scene, state = QUORATE): State =>
  w.play([{ fromMs: T0 + 2_000, scene }], T0 + 12_000, { state, policy, everyMs: 5_000 }).at(-1)!.state;
const diagnosisIn = (state: State, scene: w.Scene, n = 3) =>
  w.stepAt(state, T0 + 13_000, scene, policy).nodes.find(({ instanceId }) => instanceId === w.idOf(n));
const diagnosisAfter = (scene: w.Scene, n = 3, state = QUORATE) => diagnosisIn(stateAfter(scene, state), scene, n);
const withInstances = (scene: w.Scene, changes: Readonly<Record<number, Partial<Instance>>>): w.Scene => ({
  ...scene,
  instances: Object.keys(scene.sights).map((n) => w.instance(Number(n), changes[Number(n)])),
});
const dropped = (victim: ProbeResponses): w.Scene => w.withVictim(victim, [1, 2]);

it.each<[string, string, string, Partial<State>]>([
  ['answers its rechecks', 'Stuck', '111', {}],
  ['misses its rechecks too', 'Zombie', '000', {}],
  ['answers its rechecks, but is out of memory', 'Zombie', '111', OUT_OF_MEMORY],
])('a silent member that %s is %s', (_, condition, answers, more) => {
  const isLate = condition === 'Stuck';
  const scene = w.withVictim(w.hung);
  const state = withNode({ ...stateAfter(scene), ...more }, 'i-3', { rechecks: { seenAtMs: T0 + 12_000, answers } });
  const found = diagnosisIn(state, scene);

  expect([found?.condition, found?.isLate ?? false, found?.isResponsive ?? false]).toEqual([condition, isLate, isLate]);
});

it.each<[string, boolean, ProbeResponses, ProbeResponses]>([
  ['all members give bad responses', true, w.zombie, w.zombie],
  ['it alone gives bad responses', false, w.zombie, w.works(1, 2, 3)],
  ['all members time out', false, w.hung, w.hung],
])('a member that still serves requests is assumed to hold its data if %s: %s', (_, holdsData, own, peer) => {
  const found = diagnosisAfter({ sights: { 1: peer, 2: peer, 3: { ...own, application: SERVES } } });

  expect(found?.isResponsive ?? false).toBe(holdsData);
});

describe('a new instance', () => {
  const withNew = (sight: ProbeResponses, peer = w.works(1, 2, 3), change: Partial<Instance> = {}): w.Scene =>
    withInstances({ sights: { 1: peer, 2: peer, 3: peer, 4: sight } }, { 4: { launchedAtMs: T0, ...change } });
  const ADMITTED = w.works(1, 2, 3, 4);
  const GARBAGE = { ...w.CLOSED, cause: 'garbage' } as const;

  it.each<[string, string, ProbeResponses, ProbeResponses?]>([
    ['hangs before it has joined', 'Starting', w.hung],
    ['hangs after it has joined', 'Zombie', w.hung, ADMITTED],
    ['has joined, but refuses the probed port', 'Unknown', w.killed, ADMITTED],
  ])('that %s is %s', (_, condition, sight, peer) => {
    expect(diagnosisAfter(withNew(sight, peer), 4)?.condition).toBe(condition);
  });

  it('that is stalled from the start, with no healthy member beside it, is stuck and may hold data', () => {
    const scene = withInstances({ sights: { 4: { ...w.works(4), canary: STALLED } } }, { 4: { launchedAtMs: T0 } });

    expect(diagnosisAfter(scene, 4, INITIAL_STATE)).toMatchObject({ condition: 'Stuck', isResponsive: true });
  });

  const alone = withNew(w.works(4));
  const rounds = [w.round('probe-a', alone.sights), w.round('probe-b', { ...alone.sights, 4: ADMITTED })];
  const unsettled = { ...alone, more: { rounds } };

  it.each<[string, boolean, w.Scene]>([
    ['it lists only itself', true, alone],
    ['the probers read different lists from it', false, unsettled],
    ['it lists the cluster', false, withNew(ADMITTED)],
    ['the cluster lists it', false, withNew(w.works(4), ADMITTED)],
    ['no other member is healthy', false, withNew(w.works(4), w.killed)],
  ])('has formed a cluster of its own if %s: %s', (_, isAlone, scene) => {
    const found = diagnosisIn(withNode(stateAfter(unsettled), 'i-4', { uuid: 'uuid-4' }), scene, 4);

    expect([found?.condition, found?.isAlone ?? false]).toEqual(['Starting', isAlone]);
  });

  const failingPeer = { ...w.works(1, 2, 3), application: HTTP_500 };

  it.each<[string, string, ProbeResponses['application'], { target?: Instance['target']; peer?: ProbeResponses }]>([
    ['its application fails, while the others serve', 'Dead', HTTP_500, {}],
    ['its application serves', 'Unknown', SERVES, {}],
    ['the load balancer finds it healthy', 'Unknown', HTTP_500, { target: 'healthy' }],
    ['the application returns errors on all members', 'Unknown', HTTP_500, { peer: failingPeer }],
    ['all applications fail, but its own refuses connections', 'Dead', w.REFUSED, { peer: failingPeer }],
  ])('with unreadable responses after its startup grace, when %s, is %s', (_, condition, application, more) => {
    const { target = 'unhealthy', peer } = more;
    const sight = { ...w.zombie, health: GARBAGE, view: GARBAGE, application };
    const found = diagnosisAfter(withNew(sight, peer, { target, launchedAtMs: T0 - 3_600_000 }), 4);

    expect(found?.condition).toBe(condition);
    expect(found?.because).toContain(condition === 'Dead' ? 'never came up' : 'HEALTH_CHECK');
  });
});

describe('a member that Auto Scaling is terminating', () => {
  const draining = (scene: w.Scene) => withInstances(scene, { 3: { lifecycle: 'Terminating' } });

  it.each<[string, string, w.Scene, Partial<State>?]>([
    ['hangs after its peers have dropped it', 'Dead', dropped(w.hung)],
    ['closes connections after its peers have dropped it', 'Unknown', dropped(w.zombie)],
    ['runs on, split from the cluster', 'Island', dropped(w.works(3))],
    ['closes connections while it is listed', 'Unknown', w.withVictim(w.zombie)],
    ['is listed and out of memory', 'Zombie', w.withVictim(w.zombie), OUT_OF_MEMORY],
  ])('and that %s is %s', (_, condition, scene, more) => {
    expect(diagnosisIn({ ...stateAfter(draining(scene)), ...more }, draining(scene))?.condition).toBe(condition);
  });

  it.each<[string, Partial<MemberState>]>([
    ['has never been in the cluster', { coreUuid: 'uuid-of-predecessor' }],
    ['has started since the failure began', { uuidSinceMs: T0 + 7_000 }],
  ])('is left to Auto Scaling if the process that hangs %s', (_, change) => {
    const scene = draining(dropped(w.hung));

    expect(diagnosisIn(withNode(stateAfter(scene), 'i-3', change), scene)?.because).toContain('is leaving the group');
  });
});

it.each([
  ['still lists it', true, [1, 2, 3]],
  ['has dropped it', false, [1, 2]],
])('a hung member that an operator put in Standby needs manual action if the cluster %s: %s', (_, isNeeded, lists) => {
  const scene = withInstances(w.withVictim(w.hung, lists), { 3: { lifecycle: 'Standby' } });

  expect(diagnosisAfter(scene)?.isLeftToPeople ?? false).toBe(isNeeded);
});

describe('the failure of a member that no prober reaches', () => {
  const off = w.withVictim(w.vanished);
  const oneProber = { ...off, more: { rounds: [w.round('probe-a', off.sights)] } };
  const UNHEALTHY = { target: 'unhealthy' } as const;
  const deregistered = (target: Instance['target'], desired: number): w.Scene => ({
    ...withInstances(dropped(w.vanished), { 1: { target }, 2: { target }, 3: { target: 'unregistered' } }),
    inventory: { desired },
  });

  it.each<[string, string, w.Scene]>([
    ['no other source reports it', 'Unreachable', off],
    ['Auto Scaling has marked it unhealthy', 'Zombie', withInstances(off, { 3: { isMarkedUnhealthy: true } })],
    ['one prober and the load balancer report it', 'Zombie', withInstances(oneProber, { 3: UNHEALTHY })],
    ['they do, but a peer fails too', 'Unreachable', withInstances(oneProber, { 2: UNHEALTHY, 3: UNHEALTHY })],
    ['a quorum has dropped it', 'Dead', deregistered('initial', 3)],
    ['a minority that gets the traffic has dropped it', 'Dead', deregistered('healthy', 5)],
    ['a minority without traffic has dropped it', 'Unreachable', deregistered('initial', 5)],
  ])('needs a second source: when %s, it is %s', (_, condition, scene) => {
    expect(diagnosisAfter(scene)?.condition).toBe(condition);
  });

  it.each([
    ['a healthy peer', 'Unreachable', 'i-1'],
    ['a member outside the cluster', 'Zombie', 'i-4'],
  ])('is confirmed by its peers, but when %s has only just lost it, it is %s', (_, condition, via) => {
    const crossings = [1, 2].map((peer) => w.crossing(peer, 3, 'silent'));
    const rounds = ['probe-a', 'probe-b'].map((name) => ({ ...w.round(name, off.sights), crossings }));
    const scene = { ...off, more: { rounds } };
    const state = stateAfter(scene);
    const older = w.activeGroupAfter({ state })!.cuts.filter((cut) => cut.via !== via);
    const cuts = [...older, { via, to: 'i-3', sinceMs: T0 + 12_000, seenAtMs: T0 + 12_000 }];

    expect(diagnosisIn(w.withActiveGroup(state, { cuts }), scene)?.condition).toBe(condition);
  });
});

describe('a member that passes its probes', () => {
  const SETTLED = stateAfter(w.HEALTHY_THREE);
  const impairments = [{ kind: 'systemStatus', code: 'impaired', atMs: null }] as const;
  const failingApplication = (...lists: number[]) => ({ ...w.works(...lists), application: HTTP_500 });
  const classes = [70, 50, 30, 30, 30].map((percent, at) => ({ atS: T0 / 1_000 - 300 * at, full: 100 * percent }));

  it('is replaced for a memory leak, unless AWS already reports it as impaired', () => {
    const state = withNode(SETTLED, 'i-3', { filling: { classes, heap: [] } });
    const impaired = withInstances(w.HEALTHY_THREE, { 3: { impairments } });

    expect(diagnosisIn(state, w.HEALTHY_THREE)).toMatchObject({ condition: 'Impaired', shortage: { of: 'Metaspace' } });
    expect(diagnosisIn(state, impaired)?.impairment).toContain('system status');
  });

  it('is degraded for a failing application, unless AWS already reports it as impaired', () => {
    const state = withNode(SETTLED, 'i-3', {
      failingTime: {
        application: { spentMs: 15_000, sinceMs: T0, atMs: SETTLED.sides.blue.lastTickMs, exhaustedAtMs: T0 },
      },
    });
    const scene = w.withVictim(failingApplication(1, 2, 3));

    expect(diagnosisIn(state, scene)?.because).toContain('application');
    expect(diagnosisIn(state, withInstances(scene, { 3: { impairments } }))?.impairment).toContain('system status');
  });

  it.each<[string, boolean, ProbeResponses]>([
    ['lists only itself', true, w.works(3)],
    ['lists itself under another address', false, w.works(9)],
    ['still lists the cluster', false, w.works(1, 2, 3)],
    ['still lists the cluster, and its application fails', true, failingApplication(1, 2, 3)],
  ])('and was dropped is suspected of a split if it %s: %s', (_, isSuspected, sight) => {
    expect(diagnosisAfter(dropped(sight))?.suspicion !== null).toBe(isSuspected);
  });

  it('is not suspected of a split until its member list is confirmed', () => {
    const state = withNode(SETTLED, 'i-3', { view: null, lastView: null });

    expect(diagnosisIn(state, dropped(w.works(3)))).toMatchObject({
      suspicion: null,
      because: expect.stringContaining('no member list is confirmed'),
    });
  });
});
