/** What is recorded about an incident for later review. */
import { describe, expect, it } from 'vitest';
import { INITIAL_STATE } from '../../../src/core/model/state.ts';
import type { Incident } from '../../../src/core/model/stored/history.ts';
import { DEFAULT_POLICY, type Policy } from '../../../src/core/policy.ts';
import * as w from '../../support/core/observations.ts';

const { T0, POLICY } = w;
const SHADOW: Policy = { ...DEFAULT_POLICY, mode: 'shadow' };

type Scenes = readonly (readonly [fromS: number, scene: w.Scene])[];

const play = (untilS: number, scenes: Scenes, policy = SHADOW) =>
  w.play(
    scenes.map(([fromS, scene]) => ({ fromMs: T0 + fromS * 1_000, scene })),
    T0 + untilS * 1_000,
    { state: w.quorate(), policy },
  );

const incidentIn = (untilS: number, scenes: Scenes, policy = SHADOW): Incident | undefined =>
  play(untilS, scenes, policy).at(-1)?.state.incident;

const HUNG = w.withVictim(w.hung);

describe('an incident', () => {
  it('does not begin before its first message is due', () => {
    expect(incidentIn(5, [[1, HUNG]])).toBeUndefined();
    expect(
      incidentIn(9, [
        [1, HUNG],
        [5, w.HEALTHY_THREE],
      ]),
    ).toBeUndefined();
  });

  it('records the start, the member, the cause, and the duration of user impact', () => {
    expect(incidentIn(20, [[1, HUNG]])).toMatchObject({
      sinceMs: T0 + 1_000,
      endedMs: null,
      quietSinceMs: null,
      mode: 'shadow',
      cluster: 'Degraded',
      feltMs: 19_000,
      members: [
        {
          instanceId: 'i-3',
          condition: 'Zombie',
          because: 'does not answer, but is still a cluster member',
          sinceMs: T0 + 1_000,
          fate: 'sick',
          dueAtMs: T0 + 11_000,
        },
      ],
    });
  });

  it('ends five minutes after recovery, with the time of recovery', () => {
    const steps = play(400, [
      [1, HUNG],
      [30, w.HEALTHY_THREE],
    ]);
    const incidents = steps.flatMap(({ state: { incident } }) => incident ?? []);
    const recoveredAtMs = incidents.find(({ quietSinceMs }) => quietSinceMs !== null)?.quietSinceMs ?? 0;

    expect(recoveredAtMs).toBeGreaterThanOrEqual(T0 + 30_000);
    expect(incidents.filter(({ endedMs }) => endedMs !== null)).toEqual([
      expect.objectContaining({ endedMs: recoveredAtMs, quietSinceMs: recoveredAtMs }),
    ]);
    expect(steps.at(-1)?.state.incident).toBeUndefined();
  });

  it('continues when a member fails again soon after', () => {
    const scenes: Scenes = [
      [1, HUNG],
      [30, w.HEALTHY_THREE],
      [200, HUNG],
    ];

    expect(incidentIn(220, scenes)).toMatchObject({
      sinceMs: T0 + 1_000,
      endedMs: null,
      members: [{ instanceId: 'i-3', fate: 'sick' }],
    });
  });
});

describe('a member', () => {
  it('that comes back by itself has recovered', () => {
    const { members = [] } =
      incidentIn(60, [
        [1, HUNG],
        [30, w.HEALTHY_THREE],
      ]) ?? {};
    expect(members).toMatchObject([{ fate: 'recovered', dueAtMs: T0 + 11_000 }]);
  });

  it('whose instance another actor terminates is recorded as taken', () => {
    const instances = [1, 2, 3].map((n) => w.instance(n, n === 3 ? { lifecycle: 'Terminating:Wait' } : {}));
    const { members = [] } =
      incidentIn(40, [
        [1, HUNG],
        [30, { ...HUNG, instances }],
      ]) ?? {};
    expect(members).toMatchObject([{ fate: 'taken', fateAtMs: T0 + 30_000 }]);
  });

  it('that only restarts would not have been evicted', () => {
    const restarting: w.Scene = {
      sights: { 1: w.works(1, 2), 2: w.works(1, 2), 3: w.killed },
    };
    const { members = [] } = incidentIn(60, [[1, restarting]]) ?? {};
    expect(members).toMatchObject([{ instanceId: 'i-3', condition: 'Dead' }]);
    expect(members[0]).not.toHaveProperty('dueAtMs');
  });

  it('that a safety rule would have protected would not have been evicted either', () => {
    const two: w.Scene = { sights: { 1: w.works(1, 2, 3), 2: w.hung, 3: w.hung } };
    const { members = [] } = incidentIn(20, [[1, two]]) ?? {};
    expect(members.map(({ dueAtMs }) => dueAtMs)).toEqual([undefined, undefined]);
  });

  it('is never due in act mode', () => {
    const { members = [] } = incidentIn(20, [[1, HUNG]], POLICY) ?? {};
    expect(members[0]).not.toHaveProperty('dueAtMs');
  });
});

it('loss of visibility is a separate incident, and ends no other', () => {
  const blind = { ...HUNG, more: { rounds: [{ observer: 'probe-a', failed: 'timed out' }] } };
  expect(incidentIn(60, [[1, blind]])).toMatchObject({ impacts: ['blind'], members: [] });
  expect(
    incidentIn(60, [
      [1, HUNG],
      [30, blind],
    ]),
  ).toMatchObject({ endedMs: null, quietSinceMs: null });
});

it('member lists that cannot be matched with instances are no loss of quorum in a new fleet', () => {
  const members = [1, 2, 3].map((n) => ({ address: `54.0.0.${n}`, uuid: '' }));
  const responses = { ...w.works(), view: { answer: 'ok', tookMs: 2, value: { members } } } as const;
  const scene = { sights: { 1: responses, 2: responses, 3: responses } };

  const steps = w.play([{ fromMs: T0, scene }], T0 + 60_000, { state: INITIAL_STATE });

  const impacts = steps.flatMap(({ state }) => state.summary?.impacts ?? []);
  expect(steps.length).toBeGreaterThan(30);
  expect(impacts.map(({ kind }) => kind)).not.toContain('quorum');
});
