/** Eviction step 3: peers fence a victim whose own host does not respond. */

import { describe, expect, it } from 'vitest';
import type { ActionOutcome, Plan } from '../../../../src/core/model/actions.ts';
import { finishingOf, inFlightOf } from '../../../../src/core/model/evictions.ts';
import type { CommandResult, CommandStatus } from '../../../../src/core/model/observed/commands.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import type { State } from '../../../../src/core/model/state.ts';
import type { FencedHost } from '../../../../src/core/model/stored/eviction.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import { commandBatchesOf } from '../../../../src/core/remediation/fence.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;

/** The hosts' results for commands of one kind, by instance id. A host without an entry is silent. */
type Answers = Readonly<Record<string, CommandStatus>>;
const DONE: CommandStatus = { status: 'succeeded', detail: 'refuses it' };
const REFUSED: CommandStatus = { status: 'failed', detail: 'refused: late by 3 s' };
const ALL: Answers = { 'i-1': DONE, 'i-2': DONE, 'i-3': DONE };

interface PlannedAction {
  readonly s: number;
  readonly what: string;
}

interface Played {
  readonly told: readonly PlannedAction[];
  readonly state: State;
  readonly plans: readonly Plan[];
}

/** Plays one tick a second. AWS accepts every command, and hosts answer 3 s later. */
const play = (
  scene: (s: number) => w.Scene,
  [fromS, toS]: readonly [number, number],
  { answers = ALL, state = w.quorate() }: { answers?: Answers; state?: State } = {},
): Played => {
  const told: PlannedAction[] = [];
  const plans: Plan[] = [];
  const orders: { readonly atS: number; readonly commandId: string; readonly kind: string }[] = [];
  let current = state;
  for (let s = fromS; s <= toS; s += 1) {
    const results = orders
      .filter(({ atS, kind }) => s >= atS + 3 && kind !== 'kill')
      .flatMap(({ commandId }) =>
        Object.entries(answers).map(([instanceId, status]): CommandResult => ({ commandId, instanceId, ...status })),
      );
    const observation = w.observationAt(T0 + s * 1_000, scene(s));
    const { plan, state: next } = step(POLICY, current, { ...observation, commands: results });
    plans.push(plan);
    current = next;
    if (plan.kind !== 'act') continue;
    const outcomes = plan.acts.map((act, index): ActionOutcome => {
      const commandId = `${s}-${index}`;
      const hosts = 'hosts' in act ? act.hosts : [];
      orders.push({ atS: s, commandId, kind: act.kind });
      told.push({ s, what: [act.kind, ...hosts].join(' ') });
      return {
        kind: act.kind,
        instanceId: w.instanceOf(act),
        startedAtMs: observation.nowMs,
        finishedAtMs: observation.nowMs,
        outcome: 'done',
        detail: '',
        commandId,
        fence: 'fence' in act ? act.fence : null,
        hosts,
      };
    });
    const outcome = { kind: 'acted', confirmed: plan.lastLook, outcomes } as const;
    current = recordOutcome(POLICY, current, outcome, T0 + s * 1_000);
  }
  return { told, plans, state: current };
};

const wordsOf = ({ told }: Played): readonly string[] => told.map(({ s, what }) => `${s} ${what}`);

/** Member `victim` is unreachable from 1 s on. The others list it until `outAtS`. */
const vanishing =
  (victim: number, outAtS: number, sight: ProbeResponses = w.vanished) =>
  (s: number): w.Scene => {
    const others = [1, 2, 3].filter((n) => n !== victim);
    const lists = s >= outAtS ? others : [1, 2, 3];
    return {
      sights: Object.fromEntries([1, 2, 3].map((n) => [n, n === victim ? sight : w.works(...lists)])),
      instances: [1, 2, 3].map((n) => w.instance(n, n === victim ? { target: 'unhealthy', agentOnline: false } : {})),
    };
  };

describe('the fence by peers', () => {
  it('begins beside the kill when nothing can be run on the host: the master alone, the others after it', () => {
    expect(wordsOf(play(vanishing(3, 13), [1, 15]))).toEqual([
      '11 deregister',
      '11 kill',
      '11 fence i-1',
      '14 replace',
      '14 fence i-2',
    ]);
    expect(wordsOf(play(vanishing(3, 99), [1, 15])).slice(2)).toEqual(['11 fence i-1', '14 fence i-2']);
  });

  it('includes the partition of a split that waits for the victim before it drops the master', () => {
    const split = (s: number): w.Scene => {
      const scene = vanishing(3, 99)(s);
      return { ...scene, sights: { ...scene.sights, 1: w.works(1, 3) } };
    };
    expect(wordsOf(play(split, [1, 15])).slice(2)).toEqual(['11 fence i-1', '14 fence i-2']);
  });

  it('asks all others at once when the victim is the master', () => {
    expect(wordsOf(play(vanishing(1, 14), [1, 15])).slice(2)).toEqual(['11 fence i-2', '11 fence i-3', '15 replace']);
  });

  it('is completed, not undone, once a peer has dropped the master', () => {
    const half = play(vanishing(1, 99), [1, 22], { answers: { ...ALL, 'i-3': REFUSED } });
    expect(wordsOf(half).slice(2)).toEqual([
      '11 fence i-2',
      '11 fence i-3',
      '16 fence i-3',
      // The eviction continues while the fence is being retried.
      '18 replace',
      '21 fence i-3',
    ]);
    const { detail } = inFlightOf(half.state)?.rungs.find(({ rung }) => rung === 'fence') ?? {};
    expect(detail).toMatch(/^not all of its peers answered in time.*; existing fences stay/);
    const whole = play(vanishing(1, 27), [23, 30], { state: half.state });
    expect(finishingOf(whole.state)[0]?.evictedAtMs).toBe(T0 + 28_000);
  });

  it('is undone everywhere while no peer has dropped the master', () => {
    const allRefused = { 'i-2': REFUSED, 'i-3': REFUSED };
    expect(wordsOf(play(vanishing(1, 99), [1, 17], { answers: allRefused })).slice(2)).toEqual([
      '11 fence i-2',
      '11 fence i-3',
      '15 lift i-2',
      '15 lift i-3',
      '17 replace',
    ]);
  });

  it('is undone when hosts are silent, or it does not help', () => {
    const silent = play(vanishing(1, 99), [1, 18], { answers: {} });
    expect(wordsOf(silent)).toContain('18 lift i-2');
    const vain = play(vanishing(3, 99), [1, 18]);
    expect(wordsOf(vain)).toEqual(expect.arrayContaining(['18 lift i-1', '18 lift i-2']));
  });

  it('is not begun when it could only be half applied', () => {
    const scene = (s: number): w.Scene => ({
      ...vanishing(1, 99)(s),
      instances: [1, 2, 3].map((n) => w.instance(n, n === 2 ? {} : { target: 'unhealthy', agentOnline: false })),
    });
    const { told, state } = play(scene, [1, 13]);
    expect(told.map(({ what }) => what)).toEqual(['deregister', 'kill']);
    expect(inFlightOf(state)?.rungs.at(-1)).toMatchObject({
      rung: 'fence',
      outcome: 'skipped',
      detail: expect.stringContaining('i-3'),
    });
  });

  it('is not begun for a master that another member would go on following', () => {
    const five = [1, 2, 3, 4, 5];
    const healthy: w.Scene = {
      sights: Object.fromEntries(five.map((n) => [n, w.works(...five)])),
    };
    const state = w.play([{ fromMs: T0 - 20_000, scene: healthy }], T0).at(-1)!.state;
    const scene = (s: number): w.Scene => ({
      sights: { ...healthy.sights, 1: w.vanished, ...(s > 4 ? { 5: w.hung } : {}) },
      instances: five.map((n) => w.instance(n, n === 1 ? { agentOnline: false, target: 'unhealthy' } : {})),
    });
    const played = play(scene, [1, 12], { state });
    expect(played.told.map(({ what }) => what)).toEqual(['deregister', 'kill']);
    expect(inFlightOf(played.state)?.rungs.at(-1)?.detail).toContain('10.0.0.5 would go on following it');
  });

  it('stays while the victim may be alive, is renewed, and is lifted when its instance is gone', () => {
    const { state } = play(vanishing(3, 13), [1, 20]);
    const alive = play(vanishing(3, 13), [21, 340], { state });
    expect(alive.told.filter(({ what }) => what.startsWith('fence'))).toEqual([{ s: 311, what: 'fence i-1 i-2' }]);
    const gone = (s: number): w.Scene => {
      const { sights } = vanishing(3, 13)(s);
      const instances = [1, 2].map((n) => w.instance(n));
      return {
        sights,
        instances: [...instances, w.instance(3, { ec2State: 'terminated', address: '' })],
      };
    };
    const lifted = play(gone, [341, 350], { state: alive.state });
    expect(lifted.told.map(({ what }) => what)).toEqual(['lift i-1', 'lift i-2']);
    expect(lifted.state).toMatchObject({ fences: [], evictions: [] });
  });

  it('is lifted although the fleet is paused, and nothing else is done then', () => {
    const { state } = play(vanishing(3, 13), [1, 20]);
    const pause = { by: 'ops', reason: 'stop', atMs: T0, untilMs: null };
    const scene = (s: number): w.Scene => ({
      ...vanishing(3, 13)(s),
      instances: [1, 2].map((n) => w.instance(n)),
      inventory: { desired: 3, departed: ['i-3'] },
      more: { pause },
    });
    const played = play(scene, [21, 30], { state });
    expect(played.told.map(({ what }) => what)).toEqual(['lift i-1', 'lift i-2']);
  });

  it('is lifted also on a host that one reading of the inventory leaves out', () => {
    const { state } = play(vanishing(3, 13), [1, 20]);
    const gone = (s: number): w.Scene => ({
      ...vanishing(3, 13)(s),
      instances: (s === 21 ? [1] : [1, 2]).map((n) => w.instance(n)),
      inventory: { desired: 3, departed: ['i-3'] },
    });
    const { told } = play(gone, [21, 30], { state });
    expect(told.map(({ s, what }) => `${s} ${what}`)).toEqual(['21 lift i-1', '22 lift i-2']);
  });

  it('is forgotten once it has expired on the hosts', () => {
    const { state } = play(vanishing(3, 13), [1, 20]);
    const gone = (s: number): w.Scene => ({
      ...vanishing(3, 13)(s),
      instances: [1, 2].map((n) => w.instance(n)),
      inventory: { desired: 3, departed: ['i-3'] },
    });
    const played = play(gone, [21, 640], { state, answers: {} });
    expect(played.state.fences).toEqual([]);
    expect(played.plans.at(-1)?.kind).toBe('watch');
  });
});

it('is sent to no more hosts at once than SSM accepts', () => {
  const hosts = Array.from(
    { length: 120 },
    (_, n): FencedHost => ({
      instanceId: `i-${n}`,
      wanted: 'fence',
      status: 'asked',
      askedAtMs: T0,
      commandId: null,
      detail: '',
    }),
  );
  const fence = { fence: 1, instanceId: 'i-x', address: '10.0.0.9', untilMs: T0, hosts };
  const sizes = (isMaster: boolean) => commandBatchesOf({ ...fence, isMaster }).map(({ length }) => length);
  expect(sizes(true)).toEqual([50, 50, 20]);
  expect(sizes(false)).toEqual([1, 50, 50, 19]);
  const ofMaster = (count: number, areAgentsOnline: boolean) =>
    commandBatchesOf({ ...fence, hosts: hosts.slice(0, count), isMaster: true }, areAgentsOnline);
  expect(ofMaster(4, true).map(({ length }) => length)).toEqual([1, 1, 1, 1]);
  expect(ofMaster(4, false)).toHaveLength(1);
  expect(ofMaster(20, true)).toHaveLength(1);
});

it('covers every address that EC2 gives the victim, as long as no other instance has it', () => {
  const addressed = (s: number): w.Scene => {
    const { sights, instances = [] } = vanishing(3, 13)(s);
    const [first, second, third] = instances as [Instance, Instance, Instance];
    // A public address moves to another instance while the fence is in place.
    const heir = s < 12 ? second : { ...second, otherAddresses: ['54.0.0.4'] };
    const victim = { ...third, otherAddresses: ['54.0.0.3', '54.0.0.4'] };
    return { sights, instances: [first, heir, victim] };
  };
  const fences = play(addressed, [1, 15]).plans.flatMap((plan) =>
    plan.kind === 'act' ? plan.acts.filter((act) => act.kind === 'fence') : [],
  );
  expect(fences.map(({ otherAddresses }) => otherAddresses)).toEqual([['54.0.0.3', '54.0.0.4'], ['54.0.0.3']]);
});

describe('a victim that an operator detaches at 12 s', () => {
  const detached = (scene: w.Scene, s: number): w.Scene => ({
    ...scene,
    instances: (scene.instances ?? []).map((each) =>
      each.instanceId === 'i-3' && s >= 12 ? { ...each, lifecycle: 'Detached' } : each,
    ),
  });
  const refusing = { answers: { 'i-1': REFUSED, 'i-2': REFUSED } };
  const kinds = (played: Played) => played.told.map(({ what }) => what.split(' ')[0]);

  it('stays fenced when it wakes up as its peers drop it', () => {
    const waking = (s: number) => vanishing(3, 13, s >= 13 ? w.works(1, 2, 3) : w.vanished)(s);
    const played = play((s) => detached(waking(s), s), [1, 40]);
    expect(kinds(played)).toEqual(['deregister', 'kill', 'fence', 'fence']);
  });

  it('is left alone when it recovers after a fence that failed', () => {
    const waking = (s: number) => vanishing(3, 99, s >= 30 ? w.works(1, 2, 3) : w.vanished)(s);
    const played = play((s) => detached(waking(s), s), [1, 60], refusing);
    expect(kinds(played)).not.toContain('replace');
    expect(played.state.evictions).toEqual([]);
  });

  it('is terminated only when an operator requests it', () => {
    const order = {
      id: 'o',
      kind: 'evict',
      instanceId: 'i-3',
      atMs: T0 + 40_000,
      by: 'a',
      reason: 'b',
    } as const;
    const scene = (s: number): w.Scene => ({
      ...vanishing(3, 99)(s),
      more: { orders: s >= 40 ? [order] : [] },
    });
    const { told } = play((s) => detached(scene(s), s), [1, 45], refusing);
    expect(told.filter(({ what }) => what === 'replace')).toEqual([{ s: 41, what: 'replace' }]);
  });
});
