/** The condition of the cluster, and what happens to members whose instance is missing from the inventory. */
import { describe, expect, it } from 'vitest';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { isRepairable, lostSinceMs, onlyZoneSeen } from '../../../../src/core/diagnosis/quorum-loss.ts';
import type { Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState, type State, withNode } from '../../../../src/core/model/state.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { all, type Change, memory, observed } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, STALLED } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

const { T0 } = w;
const policy = { ...w.EVICTIONS_ONLY, mode: 'shadow' } as const;
const QUORATE = w.quorate();
const PAIR = decide({ size: 2, nodes: {}, untilS: 0 }).last.state;

const stepAfter = (scene: w.Scene, state = QUORATE) =>
  w.play([{ fromMs: T0 + 1_000, scene }], T0 + 13_000, { state, policy, everyMs: 6_000 }).at(-1)!;
const stalled = (...lists: number[]): ProbeResponses => ({ ...w.works(...lists), canary: STALLED });

it.each<[string, boolean, w.Scene['sights'], State?]>([
  ['two stalled members of three list each other', true, { 1: stalled(1, 2), 2: stalled(1, 2), 3: w.killed }],
  ['only one of them lists the other', false, { 1: stalled(1, 2), 2: stalled(2), 3: w.killed }],
  ['one of them is not an expected member', false, { 1: stalled(1, 4), 2: w.killed, 3: w.killed, 4: stalled(1, 4) }],
  ['both members of a fleet of two are stalled', true, { 1: stalled(1, 2), 2: stalled(1, 2) }, PAIR],
  ['one member of a fleet of two is stalled', false, { 1: w.works(1, 2), 2: stalled(1, 2) }, PAIR],
])('a cluster without quorum is only stalled if %s: %s', (_, isStalled, sights, state) => {
  expect(stepAfter({ sights }, state).cluster.isStalled ?? false).toBe(isStalled);
});

it('a cluster that is down is reported as silent only if no member responds', () => {
  const reasonWith = (third: ProbeResponses) =>
    stepAfter({ sights: { 1: w.killed, 2: w.killed, 3: third } }).cluster.because;

  expect(reasonWith(w.killed)).toContain('no member responds');
  expect(reasonWith({ ...w.zombie, application: w.works().application })).toContain('0 of 3');
});

it('a loss of quorum is uncertain again after a gap in observation, until the tolerance has passed anew', () => {
  const scene = { sights: { 1: w.works(1), 2: w.killed, 3: w.killed } };
  const { state } = stepAfter(scene);

  expect(w.stepAt(state, T0 + 14_000, scene, policy).cluster.condition).toBe('QuorumLost');
  expect(w.stepAt(state, T0 + 60_000, scene, policy).cluster.condition).toBe('Unknown');
});

it('quorum is not lost when one inventory omits two of three instances', () => {
  const scene = { sights: { 1: w.works(1, 2, 3) }, inventory: { desired: 3 } };

  expect(w.stepAt(QUORATE, T0 + 1_000, scene).cluster.condition).toBe('Unknown');
});

it.each([
  ['still lists', true, w.withVictim(w.works(1, 2, 3))],
  ['has dropped', false, w.withVictim(w.killed, [1, 2])],
])('operators are warned of a detached instance that the cluster %s: %s', (_, isWarned, scene) => {
  const instances = [w.instance(1), w.instance(2), w.instance(3, { lifecycle: 'Detached' })];

  expect(stepAfter({ ...scene, instances }).cluster.because.includes('i-3 is a member outside')).toBe(isWarned);
});

it.each([
  ['runs', [], 'running'],
  ['is being stopped by EC2', ['i-2', 'i-3'], 'stopping'],
])(
  'restarted members that list only each other, while the hung survivor %s, give the cluster %j',
  (_, core, ec2State) => {
    const restart = { fence: 1, cause: 'crashed', orderId: null, startedAtMs: T0, phaseSinceMs: T0, commandId: null };
    const restarts = [2, 3].map((n) => ({ ...restart, instanceId: w.idOf(n), address: w.addressOf(n), phase: 'join' }));
    const sights = { 1: w.hung, 2: w.works(2, 3), 3: w.works(2, 3) };
    const scene = { sights, instances: [w.instance(1, { ec2State }), w.instance(2), w.instance(3)] };
    const state = { ...stepAfter(scene).state, restarts };

    expect(diagnose(policy, state, judged(state, w.observationAt(T0 + 14_000, scene))).cluster.core).toEqual(core);
  },
);

describe('an instance that is missing from the inventory', () => {
  const LISTS_IT = w.works(1, 2, 3);
  const OUTSIDE = { outside: ['i-3'] };
  const missing = (inventory: Partial<Inventory> = {}, peer = LISTS_IT): w.Scene => ({
    sights: { 1: peer, 2: peer },
    inventory: { desired: 3, ...inventory },
  });
  const MISSING = w.stepAt(QUORATE, T0 + 1_000, missing(), policy).state;
  const reused = {
    ...missing(),
    instances: [w.instance(1), w.instance(2), w.instance(4, { address: w.addressOf(3) })],
  };

  it.each<[string, boolean, number, w.Scene]>([
    ['it is still missing after 6 s', true, 6, missing()],
    ['only 2 s have passed', false, 2, missing()],
    ['it is back', false, 6, w.HEALTHY_THREE],
    ['Auto Scaling lists it, but EC2 does not describe it', false, 6, missing({ unread: ['i-3'] })],
    ['it runs outside the group', false, 6, missing(OUTSIDE)],
    ['another instance has its address', false, 6, reused],
  ])('is a ghost if %s: %s', (_, isGhost, afterS, scene) => {
    const { nodes } = w.stepAt(MISSING, T0 + 1_000 + 1_000 * afterS, scene, policy);

    expect(nodes.some(({ condition }) => condition === 'Ghost')).toBe(isGhost);
  });

  it.each<[string, boolean, number, w.Scene]>([
    ['the inventory may only be stale', true, 2, missing()],
    ['EC2 reports it as terminated', false, 2, missing({ departed: ['i-3'] })],
    ['it has run outside the group for 6 s', false, 6, missing(OUTSIDE)],
  ])('remains an expected member if %s: %s', (_, isExpected, afterS, scene) => {
    const { seats } = activeGroupState(w.stepAt(MISSING, T0 + 1_000 + 1_000 * afterS, scene, policy).state);

    expect(seats.some(({ instanceId }) => instanceId === 'i-3')).toBe(isExpected);
  });

  it.each<[string, boolean, w.Scene, boolean?]>([
    ['it runs outside the group, and the cluster lists it', true, missing(OUTSIDE)],
    ['it runs outside the group, and the cluster has dropped it', false, missing(OUTSIDE, w.works(1, 2))],
    ['it runs outside the group, and no member is healthy', true, missing(OUTSIDE, w.killed)],
    ['no member is healthy, and it never was either', false, missing(OUTSIDE, w.killed), false],
    ['no member is healthy, and it no longer runs', false, missing({}, w.killed)],
  ])('is remembered if %s: %s', (_, isRemembered, scene, hasWorked = true) => {
    const { state } = stepAfter(scene, withNode(QUORATE, 'i-3', { hasWorked }));

    expect('i-3' in activeGroupState(state).nodes).toBe(isRemembered);
  });
});

describe('after a loss of quorum', () => {
  const lost = decide({ nodes: { 2: { 1: 'down' }, 3: { 1: 'down' } }, untilS: 12 }).situation;
  const pairDown = decide({ size: 2, nodes: { 1: { 1: 'down' }, 2: { 1: 'down' } }, untilS: 12 }).situation;
  const hourLater = observed({ nowMs: T0 + 3_600_000 });
  const sights = { 1: w.works(1), 2: w.vanished, 3: w.vanished };
  const { rounds } = judged(lost.state, w.observationAt(T0 + 12_000, { sights }));

  it.each<[string, boolean, Change]>([
    ['the remaining member serves', true, all()],
    ['the remaining member has only just recovered', false, memory(1, { worksSinceMs: T0 + 11_000 })],
    ['replacements are overdue', false, hourLater],
    ['a single prober sees only the zone of that member', false, observed({ rounds: rounds.slice(0, 1) })],
  ])('evictions alone can repair the cluster if %s: %s', (_, canRepair, change) => {
    expect(isRepairable(change(lost))).toBe(canRepair);
  });

  it('the loss is certain in a fleet of two once both members are down', () => {
    expect(lostSinceMs(pairDown)).toBe(T0 + 6_000);
  });

  it('a zone stays suspected of isolation while a prober that has failed to reach it has no result', () => {
    const unreached = w.round('probe-b', { ...sights, 1: w.vanished });
    const scene = { sights, more: { rounds: [w.round('probe-a', sights), unreached] } };
    const more = { rounds: [w.round('probe-a', sights), w.round('probe-b', { 2: w.vanished, 3: w.vanished })] };
    const zoneAfter = ({ state }: w.Decision) =>
      onlyZoneSeen(state, judged(state, w.observationAt(T0 + 14_000, { sights, more })));

    expect(zoneAfter(stepAfter(scene))).toBe(w.instance(1).zone);
    expect(zoneAfter(stepAfter({ sights }))).toBeNull();
  });
});
