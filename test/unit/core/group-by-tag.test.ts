/**
 * Tests the controller before, during and after a deployment, for a fleet that selects its Auto Scaling group by tag.
 */
import { describe, expect, it } from 'vitest';
import { refusalFor } from '../../../src/controller/preconditions.ts';
import { rowOf, textOfState } from '../../../src/controller/state-row.ts';
import { situationOf } from '../../../src/core/alerting/problem.ts';
import { remind } from '../../../src/core/alerting/reminders.ts';
import { followedIn } from '../../../src/core/group-by-tag.ts';
import { blocksOf } from '../../../src/core/model/actions.ts';
import type { Fallible } from '../../../src/core/model/observed/fallible.ts';
import { activeGroupState, INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import {
  actionKindsOf,
  addressOf,
  HEALTHY_THREE,
  hung,
  idOf,
  inSync,
  instance,
  killed,
  observationAt,
  POLICY,
  play,
  quorate,
  type Scene,
  T0,
  withVictim,
} from '../../support/core/observations.ts';

const OLD: Fallible<string> = { ok: true, value: 'old' };
const NEW: Fallible<string> = { ok: true, value: 'new' };
const BOTH: Fallible<string> = { ok: false, error: 'new and old receive traffic' };

const following = (scene: Scene, traffic: Fallible<string>, group = 'old'): Scene => ({
  ...scene,
  inventory: { following: { group, traffic } },
});
const NEW_GROUP = following({ sights: { 4: inSync(4, 5, 6), 5: inSync(4, 5, 6), 6: inSync(4, 5, 6) } }, NEW, 'new');
const IN_OLD: State = { ...quorate(), following: { group: 'old', doubt: null } };
const AUTOMATIC = { ...POLICY, failover: 'act' } as const;

const run = (scene: Scene, state = IN_OLD, seconds = 90) => {
  const fromMs = activeGroupState(state).lastTickMs + 1_000;
  return play([{ fromMs, scene }], fromMs + seconds * 1_000, { state, policy: AUTOMATIC });
};
const actsIn = (steps: ReturnType<typeof run>): readonly string[] => steps.flatMap(({ plan }) => actionKindsOf(plan));

const firstKill = () => run(following(withVictim(hung), OLD)).find(({ plan }) => actionKindsOf(plan).includes('kill'))!;
/** The eviction of a hung member, confirmed by its final check. */
const evicting = (): State => {
  const { state, nowMs } = firstKill();
  return {
    ...state,
    evictions: state.evictions.map((each) => ({ ...each, confirmedAtMs: nowMs })),
  };
};

const TROUBLES: readonly (readonly [string, Scene])[] = [
  ['a hung member', withVictim(hung)],
  [
    'lost quorum',
    {
      sights: { 1: killed, 2: killed, 3: killed },
      instances: [1, 2, 3].map((n) => instance(n, { target: 'unhealthy' })),
    },
  ],
];

describe('a fleet that follows its tag', () => {
  it('gives up a rebuild once the traffic has left its group', () => {
    const lost = TROUBLES[1]![1];
    const { state } = run(following(lost, OLD)).find((each) => each.state.failover !== null)!;
    const steps = run(following(lost, NEW), state, 400);

    expect(actsIn(steps)).not.toContain('replace');
    expect(steps[0]?.state.failover).toMatchObject({
      undoneFor: 'a deployment replaced the group',
    });
  });

  it.each(TROUBLES)('acts on %s only if its group clearly receives traffic', (_, scene) => {
    expect(actsIn(run(following(scene, OLD)))).not.toEqual([]);
    expect(actsIn(run(following(scene, BOTH)))).toEqual([]);
    expect(actsIn(run(following(scene, NEW)))).toEqual([]);
  });

  it('reports why it takes no action, and still reports the impact', () => {
    const { plan, state } = run(following(withVictim(hung), BOTH)).at(-1)!;

    expect(blocksOf(plan)).toContainEqual(
      expect.objectContaining({ rail: 'I2', reason: 'new and old receive traffic' }),
    );
    expect(state.summary?.impacts?.map(({ kind }) => kind)).toContain('member');
  });

  it('reminds of a deployment that stays ambiguous for 15 minutes', () => {
    const { state } = run(following(HEALTHY_THREE, BOTH), IN_OLD, 0)[0]!;
    const at = (minutes: number, reminders = {}) =>
      remind({ ...situationOf({ ...state, reminders }, null), nowMs: T0 + minutes * 60_000 });
    const { reminders } = at(0);

    expect(at(14, reminders).due).toBeUndefined();
    expect(at(15, reminders).due?.topic).toBe('deployment');
  });

  it('stays with its group during an eviction, and continues that', () => {
    const state = evicting();

    expect(followedIn(IN_OLD)?.mayLeave).toBe(true);
    expect(followedIn(state)?.mayLeave).toBe(false);
    expect(actsIn(run(following(withVictim(hung), NEW), state, 0))).toContain('kill');
  });

  it.each([
    ['stop', false],
    ['start', false],
    ['join', true],
  ])('leaves during a restart in phase %s: %s', (phase, mayLeave) => {
    const member = { instanceId: idOf(3), address: addressOf(3), fence: 1, cause: 'killed', orderId: null };
    const restart = { ...member, startedAtMs: T0, phase, phaseSinceMs: T0, commandId: null };

    expect(followedIn({ ...IN_OLD, restarts: [restart] })?.mayLeave).toBe(mayLeave);
  });

  it('resumes the health checks that it suspended before it leaves', () => {
    const processes = ['HealthCheck', 'ReplaceUnhealthy'];
    const still = { side: 'blue', processes, badAtMs: T0, untilMs: T0 + 600_000 } as const;
    const state = { ...IN_OLD, still };
    const steps = run(following(HEALTHY_THREE, NEW), state, 0);

    expect(followedIn(state)?.mayLeave).toBe(false);
    expect(actsIn(steps)).toEqual(['unsuspend']);
    expect(followedIn(steps[0]!.state)?.mayLeave).toBe(true);
  });

  it('does not register a member of the previous release again', () => {
    const member = { instanceId: idOf(3), address: addressOf(3) };
    const times = { failingSinceMs: T0, askedAtMs: T0, untilMs: T0 + 300_000 };
    const host = { commandId: null, service: null };
    const state = { ...IN_OLD, aside: [{ ...member, ...times, ...host, isOut: true }] };
    const instances = [instance(1), instance(2), instance(3, { target: 'unknown' })];
    const scene = { ...HEALTHY_THREE, instances };

    expect(actsIn(run(following(scene, OLD), state))).toContain('register');
    expect(actsIn(run(following(scene, NEW), state))).toEqual([]);
  });

  it('refuses a command in a group that no longer receives traffic', () => {
    const order = {
      id: 'r-1',
      kind: 'failover',
      instanceId: null,
      by: 'ann',
      reason: 'x',
    } as const;
    const scene = { ...HEALTHY_THREE, more: { orders: [{ ...order, atMs: T0 }] } };

    expect(run(following(scene, NEW), IN_OLD, 0)[0]?.state).toMatchObject({
      failover: null,
      orders: [{ status: 'refused', detail: expect.stringContaining('another group') }],
    });
  });

  it('does not page for the listener that has left the old group', () => {
    const instances = [1, 2, 3].map((n) => instance(n, { target: 'unused' }));
    const impacts = (traffic: Fallible<string>) =>
      run(following({ ...HEALTHY_THREE, instances }, traffic)).at(-1)?.state.summary?.impacts;

    expect(impacts(OLD)).toMatchObject([{ kind: 'unrouted' }]);
    expect(impacts(NEW)).toBeUndefined();
  });

  it('does not take the members of the old group for lost, and keeps its rate limits', () => {
    const state = { ...IN_OLD, kills: [{ seat: 0, atMs: T0, instanceId: idOf(3) }] };
    const steps = run(NEW_GROUP, state);
    const last = steps.at(-1)!;

    expect(actsIn(steps)).toEqual([]);
    expect(steps.flatMap((each) => each.state.incident ?? [])).toEqual([]);
    expect(last.cluster.condition).toBe('Quorate');
    expect(Object.keys(activeGroupState(last.state).nodes)).toEqual([4, 5, 6].map(idOf));
    expect(last.state.kills).toHaveLength(1);
  });

  it('ends the eviction in a group that was deleted', () => {
    const steps = run(NEW_GROUP, evicting());

    expect(actsIn(steps)).toEqual([]);
    expect(steps[0]?.state.evictions).toEqual([]);
  });

  it.each([
    [OLD, null],
    [BOTH, 'I2'],
    [NEW, 'I2'],
  ])('checks the traffic again just before it acts: %j', (traffic, rail) => {
    const { plan, state, nowMs } = firstKill();
    const { inventory } = observationAt(nowMs, following(withVictim(hung), traffic));
    const routing = { ok: false, error: 'not read' } as const;
    const fresh = { sides: { blue: inventory, green: routing }, routing };

    expect(plan.kind === 'act' && (refusalFor(fresh, state, plan)?.rail ?? null)).toBe(rail);
  });

  it('stores its group, and forgets it once the fleets file names one', () => {
    const empty = { leaseHolder: null, leaseUntilMs: null, watcherId: null, watcherSinceMs: null };
    const state = textOfState({ ...INITIAL_STATE, following: { group: 'old', doubt: null } });
    const row = rowOf('api', { ...empty, version: 1, state, pause: null, orders: null });

    expect(row.state?.following?.group).toBe('old');
    expect(run(HEALTHY_THREE, IN_OLD, 0)[0]?.state).not.toHaveProperty('following');
  });
});
