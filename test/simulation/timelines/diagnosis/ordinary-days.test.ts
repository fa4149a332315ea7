/**
 * Tests routine events that coincide: Auto Scaling activity, operator actions and an isolated zone. None of them may
 * cause the eviction of a healthy member.
 */
import { describe, expect, it } from 'vitest';
import type { PeerCheck } from '../../../../src/core/model/observed/probes.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import type { Round } from '../../../support/members/evaluated.ts';
import { afterAction, command, FAULTS } from '../../stories/faults.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';

const { T0, POLICY } = w;
const ACTING = { ...POLICY, failover: 'act', standby: true } as const;

const all = (lists: readonly number[], more: Readonly<Record<number, ProbeResponses>> = {}) => ({
  ...Object.fromEntries(lists.map((n) => [n, w.works(...lists)])),
  ...more,
});
const fiveFor = (seconds: number): State =>
  w.play([{ fromMs: T0 - seconds * 1_000, scene: { sights: all([1, 2, 3, 4, 5]) } }], T0).at(-1)!.state;

const actionKindsOf = (steps: ReturnType<typeof w.play>): readonly string[] =>
  steps.flatMap(({ plan }) => w.actionKindsOf(plan));

describe('newcomers that work together after Auto Scaling has replaced all members', () => {
  it('are a cluster that forms, not a lost quorum', () => {
    const scene: w.Scene = {
      sights: all([4, 5, 6]),
      instances: [4, 5, 6].map((n) => w.instance(n, { launchedAtMs: T0 - 60_000 })),
    };
    const steps = w.play([{ fromMs: T0 + 20_000, scene }], T0 + 50_000, {
      state: w.quorate(),
      policy: ACTING,
    });
    const conditions = new Set(steps.slice(6).map(({ cluster }) => cluster.condition));
    expect([...conditions]).toEqual(['Forming', 'Quorate']);
    expect(steps.every(({ state }) => state.failover === null)).toBe(true);
  });
});

describe('a member that hangs just after another one has stopped gracefully', () => {
  it('is evicted: three members fill three slots', async () => {
    const played = await play(3, { resyncMs: 2_000 }, [
      command('replace')(0, 3),
      afterAction('replace', FAULTS.hang(2, 10)),
    ]);
    expect(actionsOf(played, 'stop', 'kill')).toEqual(['stop i-3', 'kill i-2']);
    expect(secondOf(played, 'kill')! - secondOf(played, 'replace')!).toBeLessThan(35);
    expect(activeGroupState(played.state!).seats.map(({ instanceId }) => instanceId)).not.toContain('i-3');
  });
});

/** A scene in which the two probers get different responses. */
const scene = (first: Readonly<Record<number, ProbeResponses>>, second: typeof first): w.Scene => ({
  sights: first,
  more: { rounds: [w.round('probe-a', first), w.round('probe-b', second)] },
});

describe('a member whose zone is cut off', () => {
  it('does not count towards quorum: a member elsewhere that pauses is not killed', () => {
    const lists = [1, 2, 3];
    const cut = scene(all(lists, { 3: w.vanished }), all(lists));
    const paused = scene(all(lists, { 2: w.hung, 3: w.vanished }), all(lists, { 2: w.hung }));
    const steps = w.play(
      [
        { fromMs: T0 + 1_000, scene: cut },
        { fromMs: T0 + 20_000, scene: paused },
      ],
      T0 + 34_000,
      { state: w.quorate() },
    );
    expect(actionKindsOf(steps)).toEqual([]);
  });
});

describe('a member that no prober reaches', () => {
  const withPeers = (answers: readonly (readonly [via: number, PeerCheck['answer']])[]): w.Scene => {
    const sights = all([1, 2, 3, 4, 5], { 5: w.vanished });
    const crossings = answers.map(([n, answer]) => ({ via: `i-${n}`, to: 'i-5', answer }));
    const rounds = ['probe-a', 'probe-b'].map((name): Round => ({ ...w.round(name, sights), crossings }));
    return { sights, more: { rounds } };
  };
  const played = (peers: Parameters<typeof withPeers>[0]) =>
    actionKindsOf(
      w.play([{ fromMs: T0 + 1_000, scene: withPeers(peers) }], T0 + 30_000, {
        state: fiveFor(30),
      }),
    );

  it('is left alone on the report of one peer: the link between the two may be cut', () => {
    expect(played([[1, 'silent']])).toEqual([]);
  });

  it('is evicted when two peers do not reach it either', () => {
    expect(
      played([
        [1, 'silent'],
        [2, 'silent'],
      ]).slice(0, 2),
    ).toEqual(['deregister', 'kill']);
  });
});

describe('a member that our probers do not reach, although its peers do', () => {
  it('is not killed when one peer fails and the link to the other is cut', () => {
    const lists = [1, 2, 3, 4, 5];
    const sceneAt = (s: number): w.Scene => {
      // The second member hangs in the middle of a round: it has answered the probes, but its peer check gets no reply.
      const isSick = s >= 30;
      const sights = all(lists, { 5: w.vanished, ...(s > 30 && { 2: w.hung }) });
      const second: PeerCheck['answer'] = isSick ? 'silent' : 'ok';
      const crossings: readonly PeerCheck[] = [
        { via: 'i-1', to: 'i-5', answer: 'silent' },
        ...(s <= 31 ? [{ via: 'i-2', to: 'i-5', answer: second }] : []),
        ...(s > 31 ? [{ via: 'i-3', to: 'i-5', answer: 'ok' as const }] : []),
      ];
      const rounds = ['probe-a', 'probe-b'].map((name): Round => ({ ...w.round(name, sights), crossings }));
      return { sights, more: { rounds } };
    };
    const scenes = [1, 30, 31, 32].map((s) => ({ fromMs: T0 + s * 1_000, scene: sceneAt(s) }));
    expect(actionKindsOf(w.play(scenes, T0 + 38_000, { state: fiveFor(30) }))).toEqual([]);
  });
});

describe('a split that one unhealthy member keeps from merging', () => {
  const split = (more: Readonly<Record<number, ProbeResponses>> = {}): w.Scene => ({
    sights: { 1: w.works(1, 3), 2: w.works(2, 3), 3: w.hung, ...more },
    instances: [1, 2, 3].map((n) => w.instance(n)),
  });
  const victims = (shown: w.Scene): readonly (string | null)[] => {
    const steps = w.play([{ fromMs: T0 + 1_000, scene: shown }], T0 + 40_000, {
      state: w.quorate(),
    });
    const acts = steps.flatMap(({ plan }) => (plan.kind === 'act' ? plan.acts : []));
    // Host queries are ignored, because they change nothing.
    return acts.filter(({ kind }) => kind !== 'ask').map(w.instanceOf);
  };

  it.each<[string, w.Scene]>([
    ['each part lists itself and that one', split()],
    // From Hazelcast 3.9 on, the next master first waits for a reply from the unhealthy member, so it still lists the
    // old master.
    ['the younger part has not given up the master yet', split({ 2: w.works(1, 2, 3) })],
  ])('ends with the eviction of that member, which all others wait for, when %s', (_, shown) => {
    expect(new Set(victims(shown))).toEqual(new Set(['i-3']));
  });

  it.each<[string, w.Scene]>([
    ['not all others list it', split({ 2: w.works(2) })],
    ['another one is sick, too', split({ 2: w.zombie })],
  ])('is left alone when %s', (_, shown) => {
    expect(victims(shown)).toEqual([]);
  });
});

describe('a member that is the only one whose application fails requests', () => {
  const failing = (...numbers: readonly number[]): w.Scene => ({
    sights: all(
      [1, 2, 3],
      Object.fromEntries(numbers.map((n) => [n, { ...w.works(1, 2, 3), application: w.CLOSED }] as const)),
    ),
  });
  const played = (shown: w.Scene, untilS: number) =>
    w.play([{ fromMs: T0 + 1_000, scene: shown }], T0 + untilS * 1_000, { state: w.quorate() });

  it('is deregistered after 30 s', () => {
    expect(actionKindsOf(played(failing(3), 29))).toEqual([]);
    expect(played(failing(3), 30).at(-1)?.plan).toMatchObject({
      acts: [{ kind: 'deregister', target: { instanceId: 'i-3' } }],
      reason: 'its application check fails',
    });
  });

  it('stays when others fail, too: a new instance would not help', () => {
    expect(actionKindsOf(played(failing(2, 3), 400))).toEqual([]);
  });
});

describe.each(['Standby', 'Detached'])('a member that hangs after an operator has put it in %s', (lifecycle) => {
  const standing: w.Scene = {
    ...w.withVictim(w.hung),
    instances: [1, 2, 3].map((n) => w.instance(n, n === 3 ? { lifecycle } : {})),
    inventory: { desired: 2 },
  };

  it('is reported, with what an operator can do', () => {
    const last = w.play([{ fromMs: T0 + 1_000, scene: standing }], T0 + 30_000, { state: w.quorate() }).at(-1);
    const third = last?.nodes.find(({ instanceId }) => instanceId === 'i-3');
    expect(third?.because).toMatch(/does not answer, and the cluster waits for it$/);
    const holds = [{ rail: 'I5', instanceId: 'i-3', override: { name: 'evict' } }];
    expect(last?.plan).toMatchObject({ kind: 'hold', holds });
  });

  it("is evicted on an operator's command", () => {
    const order = {
      id: 'order-1',
      kind: 'evict',
      instanceId: 'i-3',
      by: 'ops',
      reason: 'the others wait for it',
      atMs: T0 + 20_000,
    } as const;
    const scenes = [
      { fromMs: T0 + 1_000, scene: standing },
      { fromMs: order.atMs, scene: { ...standing, more: { orders: [order] } } },
    ];
    expect(actionKindsOf(w.play(scenes, order.atMs, { state: w.quorate() }))).toEqual(['deregister', 'kill']);
  });
});
