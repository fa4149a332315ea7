import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { explainLines } from '../../../src/cli/inspect/explain-lines.ts';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { Eviction } from '../../../src/core/model/stored/eviction.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { ExplainReport, explain } from '../../../src/views/explain.ts';
import {
  HEALTHY_THREE,
  hung,
  instance,
  killed,
  observationAt,
  POLICY,
  play,
  quorate,
  type Scene,
  T0,
  vanished,
  withVictim,
  works,
  zombie,
} from '../../support/core/observations.ts';
import { evaluateScene } from '../../support/evaluation.ts';
import { PLAIN } from '../../support/golden.ts';

const hungFor = (ms: number, scene: Scene = withVictim(hung)): State =>
  play([{ fromMs: T0 + 1_000, scene }], T0 + ms, { state: quorate() }).at(-1)!.state;

/** The `explain` report of member 3. */
const third = (evaluation: ReturnType<typeof evaluateScene>) => {
  const report = explain(evaluation, 'i-3');
  const [node] = report?.nodes ?? [];
  if (report === null || node === undefined) throw new Error('no node 3');
  return node;
};

/** The text that `quorate explain i-3` prints. */
const textOf = (evaluation: ReturnType<typeof evaluateScene>): string =>
  `${explainLines(explain(evaluation, 'i-3')!, PLAIN, '--fleet api').join('\n')}\n`;

describe('explain', () => {
  it('shows the budget and the remedy of a member between two pauses', () => {
    const scenes = [1_000, 16_000].flatMap((ms) => [
      { fromMs: T0 + ms, scene: withVictim(hung) },
      { fromMs: T0 + ms + 6_000, scene: HEALTHY_THREE },
    ]);
    const { state } = play(scenes, T0 + 29_000, { state: quorate() }).at(-1)!;
    const evaluation = evaluateScene(HEALTHY_THREE, { state, nowMs: T0 + 30_000 });

    expect(explain(evaluation, null)?.verdict).toBe('unhealthy');
    expect(third(evaluation).next).toMatch(/will replace i-3 in about \d+ s/);
    expect(textOf(evaluation)).toMatch(/Degraded\n.*keeps pausing, and has spent \d+ % of its failure budget/s);
  });

  it('gives a healthy member one line, and its evidence with --verbose', () => {
    const report = explain(evaluateScene(HEALTHY_THREE), null)!;
    const [, ...members] = explainLines(report, PLAIN, '');

    expect(members).toEqual([1, 2, 3].map((n) => expect.stringMatching(`^i-${n}  10.0.0.${n}  \\S+  Healthy for `)));
    expect(explainLines(report, PLAIN, '', true).filter((line) => line.startsWith('seen by'))).toHaveLength(3);
  });

  it.each([
    [1_000, false],
    [7_000, true],
  ])('without a lease, %i ms after a tick, says that the controller is not running: %s', (ageMs, isSaid) => {
    const { caveats } = explain(evaluateScene(HEALTHY_THREE, { lease: null, nowMs: T0 + ageMs }), null)!;

    expect(caveats.some((each) => each.includes('not running'))).toBe(isSaid);
  });

  it('shows a healthy member: evidence, member lists, AWS status, and no next action', () => {
    const report = explain(evaluateScene(HEALTHY_THREE), null);

    expect(report).toMatchObject({
      verdict: 'fine',
      cluster: { condition: 'Quorate' },
      caveats: [],
    });
    expect(report?.nodes).toHaveLength(3);
    expect(report?.nodes[0]).toEqual({
      instanceId: 'i-1',
      address: '10.0.0.1',
      zone: instance(1).zone,
      condition: 'Healthy',
      isRemovalWanted: false,
      meaning: 'responds and is a cluster member',
      because: 'is a healthy cluster member',
      sinceMs: expect.any(Number),
      evidence: ['probe-a', 'probe-b'].map((observer) => ({
        observer,
        says: 'works',
        answers: [
          { probe: 'tcp', answer: 'connects in 1 ms' },
          { probe: 'health', answer: 'ACTIVE in 2 ms' },
          { probe: 'view', answer: 'lists 3 in 3 ms' },
          { probe: 'canary', answer: 'off' },
          { probe: 'application', answer: 'answers in 1 ms' },
          { probe: 'safe', answer: 'yes in 2 ms' },
        ],
      })),
      streaks: [],
      refusals: expect.any(Array),
      lists: ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
      listedBy: ['i-2', 'i-3'],
      aws: ['EC2 running', 'Auto Scaling InService', 'load balancer healthy', 'agent online'],
      holds: [],
      expectedLoss: 'none for maps with a synchronous backup, because backups are in sync',
      next: 'nothing, checked again in 2.5 s',
    });
  });

  it('shows each prober’s tolerance, and what happens when it ends', () => {
    const node = third(evaluateScene(withVictim(hung), { state: hungFor(4_000), nowMs: T0 + 5_000 }));

    expect(node.streaks).toEqual(
      ['probe-a', 'probe-b'].map((observer) => ({
        observer,
        evidence: 'silence',
        sinceMs: T0 + 1_000,
        leftMs: 6_000,
        reached: true,
        quietSinceMs: null,
      })),
    );
    expect(node.next).toBe(
      'in 6 s its tolerance is over; if it still fails then and a second source confirms it, it is evicted',
    );
  });

  it('shows the evidence against a member within its tolerance', async () => {
    const refuses = third(evaluateScene(withVictim(killed)));
    const instances = [instance(1), instance(2), instance(3, { launchedAtMs: T0 })];
    const boots = evaluateScene({ ...withVictim(killed, [1, 2]), instances }, { state: null });

    expect([refuses.condition, refuses.suspected]).toEqual([
      'Healthy',
      'suspected: refuses connections for 0 s of 5 s',
    ]);
    expect(third(boots).suspected).toBeUndefined();
    await expect(textOf(boots)).toMatchFileSnapshot('golden/explain/starting.txt');
  });

  it('bases a prober’s tolerance on that prober’s own evidence', () => {
    const rounds = observationAt(T0, withVictim(hung)).rounds;
    const other = observationAt(T0, withVictim(zombie)).rounds[1]!;
    const more = { rounds: [rounds[0]!, other] };
    const node = third(evaluateScene({ ...withVictim(hung), more }));

    expect(node.streaks.map(({ evidence, leftMs }) => [evidence, leftMs])).toEqual([
      ['silence', POLICY.silenceToleranceMs],
      ['fault', POLICY.faultToleranceMs],
    ]);
    expect(node.evidence.map(({ answers }) => answers[1]?.answer)).toEqual([
      'no answer in 1000 ms',
      'closed without an answer',
    ]);
  });

  it('shows a zombie that is about to be evicted', () => {
    const node = third(evaluateScene(withVictim(hung), { state: hungFor(10_000), nowMs: T0 + 11_000 }));

    expect(node).toMatchObject({
      condition: 'Zombie',
      meaning: 'fails health checks but is still a cluster member',
      listedBy: ['i-1', 'i-2'],
      holds: [],
      next: 'at the next tick: deregister and kill, unless the final check finds it healthy',
    });
  });

  it('shows which safety rules block the eviction, and for how long', async () => {
    const kills = [7, 8, 9].map((n) => ({ atMs: T0 - 3_570_000, seat: null, instanceId: `i-${n}` }));
    const state = { ...hungFor(10_000), kills };
    const evaluation = evaluateScene(withVictim(hung), { state, nowMs: T0 + 11_000 });

    expect(third(evaluation).holds).toMatchObject([{ rail: 'I9', untilMs: T0 + 30_000 }]);
    await expect(textOf(evaluation)).toMatchFileSnapshot('golden/explain/blocked.txt');
  });

  it('shows that another eviction is in flight (I1)', () => {
    const inFlight = {
      fence: 4,
      instanceId: 'i-2',
      address: '10.0.0.2',
      rungs: [],
    } as unknown as Eviction;
    const node = third(
      evaluateScene(withVictim(hung), {
        state: { ...hungFor(10_000), evictions: [inFlight] },
        nowMs: T0 + 11_000,
      }),
    );

    expect(node.holds[0]).toEqual({
      rail: 'I1',
      instanceId: 'i-3',
      reason: 'i-2 is being removed',
      untilMs: null,
    });
  });

  it('shows the latest step of an eviction in flight', async () => {
    const scene = withVictim(hung);
    const state = play([{ fromMs: T0 + 1_000, scene }], T0 + 11_000, { state: quorate() }).at(-1)!.state;
    const inFlight = { ...inFlightOf(state)!, confirmedAtMs: T0 + 11_000 };

    const evaluation = evaluateScene(scene, { state: { ...state, evictions: [inFlight] }, nowMs: T0 + 11_500 });

    await expect(textOf(evaluation)).toMatchFileSnapshot('golden/explain/evicting.txt');
  });

  it('shows what happens to the instance of an evicted member', () => {
    const scene = withVictim(killed, [1, 2]);
    const { state } = play([{ fromMs: T0 + 1_000, scene: withVictim(hung) }], T0 + 11_000, {
      state: quorate(),
    }).at(-1)!;
    const outMs = { confirmedAtMs: T0 + 11_000, evictedAtMs: T0 + 13_000 };
    const inFlight = { ...inFlightOf(state)!, ...outMs };

    const node = third(evaluateScene(scene, { state: { ...state, evictions: [inFlight] }, nowMs: T0 + 14_000 }));

    expect(node.meaning).toBe('is out of the cluster; its instance is replaced');
    expect(node.next).toBe('the eviction of i-3 has removed it from all member lists');
  });

  it('shows how long a member that no peer lists may take to restart', () => {
    const scene = withVictim(killed, [1, 2]);
    const known = hungFor(18_000, scene);
    const aside = known.aside.map((each) => ({ ...each, isOut: true }));
    const node = third(evaluateScene(scene, { state: { ...known, aside }, nowMs: T0 + 19_000 }));

    expect(node.next).toBe(
      'i-3 is out of the load balancer, 282 s left to rejoin (its host has not reported the state of the service)',
    );
  });

  it('does not say that a member is out of the load balancer if its deregistration was refused', () => {
    const scene = withVictim(killed, [1, 2]);
    const known = hungFor(18_000, scene);
    const aside = known.aside.map((each) => ({ ...each, isOut: true, isRefused: true }));
    const node = third(evaluateScene(scene, { state: { ...known, aside }, nowMs: T0 + 19_000 }));

    expect(node.next).toMatch(/^i-3 was not deregistered from the load balancer, 282 s left to rejoin/);
  });

  it('shows why a member is left alone when no prober reaches it', async () => {
    const state = hungFor(10_000, withVictim(vanished));
    const evaluation = evaluateScene(withVictim(vanished), { state, nowMs: T0 + 11_000 });
    const node = third(evaluation);

    await expect(textOf(evaluation)).toMatchFileSnapshot('golden/explain/unreachable.txt');
    expect(node.condition).toBe('Unreachable');
    expect(node.streaks.every(({ reached }) => !reached)).toBe(true);
    expect(node.evidence[0]).toMatchObject({ says: 'unreached' });
    expect(node.evidence[0]?.answers[0]).toEqual({
      probe: 'tcp',
      answer: 'no connection in 1000 ms',
    });
  });

  it('shows what a graceful replacement is waiting for', () => {
    const order = {
      id: 'r-1',
      kind: 'replace',
      instanceId: 'i-3',
      by: 'ops',
      reason: 'old',
      atMs: T0,
    } as const;
    const asked = evaluateScene({ ...HEALTHY_THREE, more: { orders: [order] } });
    const { state } = asked.decision;
    const instances = [instance(1), instance(2), instance(3, { lifecycle: 'Standby' })];
    const begun = evaluateScene({ ...HEALTHY_THREE, instances }, { state, nowMs: T0 + 2_000 });

    expect(third(asked).next).toBe('at the next tick: enterStandby');
    expect(third(begun).next).toBe(
      'replacing i-3 gracefully (asked for by ops: old): waiting for its replacement to join the cluster',
    );
  });

  it('shows a command that waits for the next tick', () => {
    const order = {
      id: 'r-1',
      kind: 'replace',
      instanceId: 'i-3',
      by: 'ops',
      reason: 'slow',
      atMs: T0,
    } as const;
    const evaluation = evaluateScene({ ...HEALTHY_THREE, more: { orders: [order] } });
    const undecided = {
      ...evaluation,
      decision: { ...evaluation.decision, plan: { kind: 'watch', nextCheckAtMs: T0 } as const },
    };

    expect(third(undecided).next).toBe('the command to replace it is decided at the next tick');
  });

  it('shows which other actors are changing the group', () => {
    const otherActors = [{ kind: 'instanceRefresh', detail: 'instance refresh 7' }] as const;
    const node = third(evaluateScene({ ...HEALTHY_THREE, inventory: { otherActors } }));

    expect(node.holds).toMatchObject([{ rail: 'I5', reason: expect.stringContaining('instance refresh 7') }]);
  });

  it('shows AWS impairments, and that the tag is missing', () => {
    const impairments = [{ kind: 'scheduledEvent', code: 'instance-retirement', atMs: T0 + 259_200_000 }] as const;
    const impairedInstance = instance(3, {
      tagged: false,
      agentOnline: false,
      target: 'unhealthy',
      impairments,
    });
    const node = third(evaluateScene({ ...HEALTHY_THREE, instances: [instance(1), instance(2), impairedInstance] }));

    expect(node.aws).toEqual([
      'EC2 running',
      'Auto Scaling InService',
      'load balancer unhealthy',
      'agent lost',
      'instance-retirement is scheduled for it, in 3 days',
      'no tag quorate:fleet',
    ]);
    expect(node.holds.map(({ rail }) => rail)).toContain('I11');
  });

  it('describes every kind of response', () => {
    const pool = { usedBytes: 45 * 1024 * 1024, maxBytes: 64 * 1024 * 1024 };
    const responses: ProbeResponses = {
      ...works(1, 2, 3),
      health: { answer: 'wrong', cause: 'status', detail: '503', tookMs: 4 },
      canary: { answer: 'silent', partition: 17, forMs: 1_200 },
      application: { answer: 'wrong', cause: 'refused', detail: '', tookMs: 1 },
      memory: { answer: 'ok', value: { metaspace: pool, heapAfterGc: null }, tookMs: 3 },
      safe: { answer: 'ok', value: false, tookMs: 9 },
    };
    const node = third(evaluateScene({ sights: { 1: works(1, 2, 3), 2: works(1, 2, 3), 3: responses } }));

    expect(node.evidence[0]?.answers).toEqual([
      { probe: 'tcp', answer: 'connects in 1 ms' },
      { probe: 'health', answer: 'wrong status: 503' },
      { probe: 'view', answer: 'lists 3 in 3 ms' },
      { probe: 'canary', answer: 'partition 17 silent for 1200 ms' },
      { probe: 'application', answer: 'refused' },
      { probe: 'memory', answer: 'metaspace 45 of 64 MiB in 3 ms' },
      { probe: 'safe', answer: 'no in 9 ms' },
    ]);
  });

  it('does not know a member of another fleet, and survives serialization', () => {
    const report = explain(evaluateScene(withVictim(hung)), null);

    expect(explain(evaluateScene(HEALTHY_THREE), 'i-9')).toBeNull();
    expect(v.parse(ExplainReport, JSON.parse(JSON.stringify(report)))).toEqual(report);
  });
});
