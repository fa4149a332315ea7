/**
 * Tests evictions in a fleet of two members. Such a fleet has no quorum to preserve, and without an eviction users
 * would keep reaching the hung member.
 */
import { describe, expect, it } from 'vitest';
import { blocksOf } from '../../../../src/core/model/actions.ts';
import type { PeerCheck } from '../../../../src/core/model/observed/probes.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { processFault } from '../../stories/faults.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import { reporting } from '../../stories/reporting.ts';
import { at } from '../../world/faults.ts';

const { T0 } = w;
const BOTH = [1, 2];
const AT_WORK = { answer: 'ok', partition: 1, tookMs: 2 } as const;

interface Pair {
  readonly first?: ProbeResponses;
  readonly second: ProbeResponses;
  readonly peer?: PeerCheck['answer'];
  readonly isSeenTwice?: boolean;
  /** The member's host reports that its JVM is out of memory. */
  readonly isExhausted?: true;
}

const sceneOf = ({ first, second, peer = 'silent', isSeenTwice = true }: Pair): w.Scene => {
  const sights = { 1: first ?? { ...w.works(...BOTH), canary: AT_WORK }, 2: second };
  const crossings = [{ via: 'i-1', to: 'i-2', answer: peer }];
  const healthy = { 1: sights[1], 2: { ...w.works(...BOTH), canary: AT_WORK } };
  return {
    sights,
    instances: BOTH.map((n) => w.instance(n)),
    more: {
      rounds: [
        { ...w.round('probe-a', sights), crossings },
        { ...w.round('probe-b', isSeenTwice ? sights : healthy), crossings },
      ],
    },
  };
};

const well = { ...w.works(...BOTH), canary: AT_WORK };
const established = w.play([{ fromMs: T0 - 20_000, scene: sceneOf({ second: well, peer: 'ok' }) }], T0).at(-1)!.state;

const EXHAUSTED = {
  instanceId: 'i-2',
  address: w.addressOf(2),
  askedAtMs: T0,
  commandId: null,
  isExhausted: true,
};

/** The actions without host queries, which change nothing. */
const actionKindsOf = (pair: Pair): readonly string[] =>
  w
    .play([{ fromMs: T0 + 1_000, scene: sceneOf(pair) }], T0 + 60_000, {
      state: pair.isExhausted ? { ...established, asked: [EXHAUSTED] } : established,
    })
    .flatMap(({ plan }) => w.actionKindsOf(plan))
    .filter((kind) => kind !== 'ask');

describe('one of two members', () => {
  it('that hangs is killed when the other one works and does not reach it', () => {
    expect(actionKindsOf({ second: w.hung }).slice(0, 2)).toEqual(['deregister', 'kill']);
  });

  it("of Hazelcast 2.x or 3.x, which have no peer check, is killed on its host's report", () => {
    const pair: Pair = { second: w.hung, peer: 'none', isExhausted: true };
    expect(actionKindsOf(pair).slice(0, 2)).toEqual(['deregister', 'kill']);
  });

  it("without either confirmation is killed on an operator's command", () => {
    const order = {
      id: 'o',
      kind: 'evict',
      instanceId: 'i-2',
      by: 'ana',
      reason: 'hangs',
    } as const;
    const { more, ...scene } = sceneOf({ second: w.hung, peer: 'none' });
    const orders = [{ ...order, atMs: T0 + 30_000 }];
    const scenes = [
      { fromMs: T0 + 1_000, scene: { ...scene, more: { ...more } } },
      { fromMs: T0 + 30_000, scene: { ...scene, more: { ...more, orders } } },
    ];
    const steps = w.play(scenes, T0 + 30_000, { state: established });
    expect(steps.flatMap(({ plan }) => w.actionKindsOf(plan))).toEqual(['deregister', 'kill']);
  });

  it('that AWS will retire is replaced gracefully, and stopped only once the spare works', async () => {
    const impairments = [{ kind: 'scheduledEvent', code: 'retire', atMs: T0 + 9e8 }] as const;
    const retiring = reporting({ instance: ({ instanceId }, s) => instanceId === 'i-2' && s > 0 && { impairments } });
    const played = await play(2, { nodes: 2, bootMs: 40_000, ...retiring }, []);
    expect(actionsOf(played)).toEqual(['enterStandby i-2', 'stop i-2', 'replace i-2']);
    expect(secondOf(played, 'stop')).toBeGreaterThan(50);
  });

  it.each<[string, Pair]>([
    ['while the other one does not prove its own work', { first: w.works(...BOTH), second: w.hung }],
    ['while its peer reaches it', { second: w.hung, peer: 'ok' }],
    ['while its peer cannot tell', { second: w.hung, peer: 'none' }],
    ['while one observer finds it well', { second: w.hung, isSeenTwice: false }],
    ['that works alone, like the other one', { first: w.works(1), second: w.works(2) }],
    ['while both hang', { first: w.hung, second: w.hung }],
  ])('is left alone %s', (_, pair) => {
    expect(actionKindsOf(pair)).toEqual([]);
  });

  it('is not killed while only one prober can see it, but is once the other confirms the failure', () => {
    const seenTwice = sceneOf({ second: w.hung });
    const blind = { ...w.round('probe-b', {}), sighted: false };
    const seenOnce = { ...seenTwice, more: { rounds: [seenTwice.more!.rounds![0]!, blind] } };

    const before = w.play([{ fromMs: T0 + 1_000, scene: seenOnce }], T0 + 60_000, { state: established });
    const { plan, state } = before.at(-1)!;
    const after = w.play([{ fromMs: T0 + 61_000, scene: seenTwice }], T0 + 80_000, { state });

    expect(before.flatMap((step) => w.actionKindsOf(step.plan))).not.toContain('kill');
    expect(blocksOf(plan).map(({ reason }) => reason)).toContain(
      'with only two members, it does not fail for both probers',
    );
    expect(after.flatMap((step) => w.actionKindsOf(step.plan))).toContain('kill');
  });

  it('is registered again when it recovers and the kill had no effect', async () => {
    const played = await play(1, { nodes: 2 }, [
      { at: at(-20), what: 'agentDown', nodes: [1], lastsMs: Infinity },
      processFault({ kind: 'pause', lastsMs: 15_000 })(2),
    ]);
    expect(actionsOf(played, 'kill', 'register', 'replace')).toEqual(['kill i-2', 'register i-2']);
  });

  it('is never fenced by its peer: hosts refuse that in so small a cluster', () => {
    expect(actionKindsOf({ second: w.hung })).not.toContain('fence');
  });

  it("whose instance is gone is left to its peer's heartbeat timeout, and that is reported", () => {
    const gone: w.Scene = {
      ...sceneOf({ second: w.vanished }),
      instances: [w.instance(1)],
      inventory: { desired: 2, departed: ['i-2'] },
    };
    const steps = w.play([{ fromMs: T0 + 1_000, scene: gone }], T0 + 60_000, {
      state: established,
    });
    expect(steps.flatMap(({ plan }) => w.actionKindsOf(plan))).toEqual([]);
    expect(steps.at(-1)?.state.fence).toBe(established.fence);
    expect(steps.at(-1)?.plan).toMatchObject({
      holds: expect.arrayContaining([
        expect.objectContaining({ reason: expect.stringContaining('so small a cluster') }),
      ]),
    });
  });
});
