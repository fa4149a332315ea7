/** Members whose REST API is off, as by default. A Hazelcast client reads their state and member list. */
import { describe, expect, it } from 'vitest';
import type { Probe } from '../../../../src/core/model/observed/probes.ts';
import type { State } from '../../../../src/core/model/state.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import type { ClientResponses, ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const ACTS: Policy = { ...w.POLICY, failover: 'act' };
const OK = { answer: 'ok', value: null, tookMs: 2 } as const;

/** The member's port closes HTTP connections, and the application serves users. */
const CLOSES: ProbeResponses = { ...w.zombie, application: OK };
const withClientResponse = (client: ClientResponses): ProbeResponses => ({ ...CLOSES, client });
const failed = (probe: Exclude<Probe<never>, { answer: 'ok' }>): ProbeResponses =>
  withClientResponse({ health: probe, view: probe });
const well = (...lists: number[]): ProbeResponses =>
  withClientResponse({ health: w.OK_HEALTH, view: w.viewOf(...lists) });
const THREE: w.Scene = { sights: { 1: well(1, 2, 3), 2: well(1, 2, 3), 3: well(1, 2, 3) } };
const withVictim = (victim: ProbeResponses): w.Scene => ({ sights: { ...THREE.sights, 3: victim } });

const quorate = (): State => w.play([{ fromMs: T0 - 20_000, scene: THREE }], T0).at(-1)!.state;
const playOn = (scene: w.Scene, untilS = 400, state = quorate()) =>
  w.play([{ fromMs: T0 + 1_000, scene }], T0 + untilS * 1_000, { policy: ACTS, state });
const actsIn = (steps: ReturnType<typeof w.play>) => steps.flatMap(({ plan }) => w.actionKindsOf(plan));
const firstActS = (victim: ProbeResponses): number | null => {
  const act = playOn(withVictim(victim), 60).find(({ plan }) => plan.kind === 'act');
  return act === undefined ? null : (act.nowMs - T0) / 1_000;
};

describe('a cluster whose REST API is off', () => {
  it('is quorate, and its REST API is not mentioned', () => {
    const last = playOn(THREE).at(-1)!;
    expect(last.cluster.condition).toBe('Quorate');
    expect(last.nodes.map(({ because }) => because)).toEqual([
      'is a healthy cluster member',
      'is a healthy cluster member',
      'is a healthy cluster member',
    ]);
  });

  it('is quorate when members do not report the cluster state, which is reported with the remedy', () => {
    const value = { nodeState: 'ACTIVE', clusterState: 'UNKNOWN', clusterSize: 3 };
    const sight = withClientResponse({ health: { ...OK, value }, view: w.viewOf(1, 2, 3) });
    const last = playOn({ sights: { 1: sight, 2: sight, 3: sight } }, 30).at(-1)!;
    expect(last.cluster.condition).toBe('Quorate');
    expect(last.nodes[0]?.because).toMatch(/FROZEN goes unseen: .*trusted-interfaces/);
  });

  it.each([
    ['hangs', w.hung, 11],
    ['is killed', w.killed, 6],
    ['hangs up on its clients, too', failed(w.CLOSED), 6],
    ['accepts clients, and says nothing', failed(w.NO_ANSWER), 11],
    [
      'is out of memory',
      withClientResponse({
        health: {
          answer: 'ok',
          value: { nodeState: 'OUT_OF_MEMORY', clusterState: 'UNKNOWN', clusterSize: 3 },
          tookMs: 2,
        },
        view: w.viewOf(1, 2, 3),
      }),
      6,
    ],
  ])('has a member evicted that %s', (_name, victim, afterS) => {
    expect(firstActS(victim)).toBe(afterS);
  });

  it.each<[string, ProbeResponses]>([
    ['no client is asked', CLOSES],
    ['we could not connect', failed(w.NO_CONNECTION)],
    ['the list is too long', failed({ ...w.CLOSED, cause: 'tooLarge' })],
    ['clients are not let in any more', withClientResponse({ health: w.CLOSED, view: w.CLOSED, isUnwelcome: true })],
  ])('is left alone when all at once %s', (_name, sight) => {
    const steps = playOn({ sights: { 1: sight, 2: sight, 3: sight } });
    expect(actsIn(steps)).toEqual([]);
    expect(steps.at(-1)?.cluster.condition).toBe('Unknown');
  });

  it('is not acted on in a cluster state that an operator has set', () => {
    const frozen = {
      ...w.OK_HEALTH,
      value: { nodeState: 'ACTIVE', clusterState: 'FROZEN', clusterSize: 3 },
    } as const;
    const other = withClientResponse({ health: frozen, view: w.viewOf(1, 2, 3) });
    const steps = playOn({ sights: { 1: other, 2: other, 3: w.killed } }, 60);
    expect(actsIn(steps)).toEqual([]);
  });
});

describe('a process that answered by REST before', () => {
  it('is diagnosed by REST, whatever the client reads: it ran out of memory', () => {
    const act = playOn(w.withVictim(well(1, 2, 3)), 30, w.quorate()).find(({ plan }) => plan.kind === 'act');
    expect(act?.nowMs).toBe(T0 + 6_000);
  });
});

describe('a member that cannot be read at all', () => {
  it('is reported with its remedies', () => {
    const sight = failed({ ...w.CLOSED, detail: 'lets no client in: set member.cluster' });
    const scene = { sights: { 1: sight, 2: sight, 3: sight } };
    const last = w.play([{ fromMs: T0, scene }], T0 + 400_000).at(-1)!;
    expect(last.nodes[0]?.because).toBe(
      'closes connections without an answer, and lets no client in: set member.cluster; or set hazelcast.network.rest-api.enabled to true (docs/deploy.md)',
    );
  });
});
