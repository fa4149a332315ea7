/** How long a failover waits for session replication or a snapshot restore, and which old members it kills for them. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { isReplicationAbandoned } from '../../../../src/core/failover/copy-problems.ts';
import { planStandbyFailover } from '../../../../src/core/failover/phases.ts';
import { escalateOnQuorumLoss, isAllGone, reasonToCancel } from '../../../../src/core/failover/verify.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { ReplicationReport } from '../../../../src/core/model/observed/failover.ts';
import { withGroupState } from '../../../../src/core/model/state.ts';
import {
  type Failover,
  type ForwardPhase,
  reasonToUndo,
  toForwardPhase,
} from '../../../../src/core/model/stored/failover.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { all, type Change, core, host, memory, observed } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide, PARTLY_STALLED, STALLED, type Timeline } from '../../../support/core/timeline.ts';
import { judged } from '../../../support/members/evaluated.ts';

const NOW_MS = w.T0 + 15_000;
const POLICY = { ...w.EVICTIONS_ONLY, standby: true, sessions: true, fleetKillsMax: 0 };
const { levelDeadlineMs: LEVEL_MS, copyDeadlineMs: COPY_MS } = POLICY;
const assessmentOf = (nodes: Timeline['nodes']): Assessment => decide({ nodes, untilS: 15, policy: POLICY }).situation;
const [DOWN, HUNG] = [{ 1: 'down' }, { 1: 'hung' }] as const;
const SERVING = assessmentOf({ 2: DOWN, 3: DOWN });
const BLOCKED = assessmentOf({ 2: HUNG, 3: HUNG });
const ONE_HUNG = assessmentOf({ 3: HUNG });
const ALL_HUNG = assessmentOf({ 1: HUNG, 2: HUNG, 3: HUNG });

const MEMBER = w.works(11, 12, 13);
const NEW: w.Scene = { sights: { 11: MEMBER, 12: MEMBER, 13: MEMBER } };
const GREEN = w.play([{ fromMs: NOW_MS - 3_000, scene: NEW }], NOW_MS - 1_000).at(-1)!.state;
const STANDBY = judged(GREEN, w.observationAt(NOW_MS, NEW));

const JOB = { what: 'courier', job: 1 } as const;
const COUNTS = { passes: 0, moved: 500, expired: 0, unreachable: 0, conflicts: 0 };
const COPYING: ReplicationReport = { ...COUNTS, job: 1, beat: 9, phase: 'copying', lagMs: null, detail: '' };
const CAUGHT_UP = { phase: 'level', passes: 2, lagMs: 0 } as const;
const ORDERED = { begunBy: 'order' } as const;

const advanced = (agoMs: number) => ({
  courier: { beat: 9, heardAtMs: NOW_MS, advance: { done: 500, atMs: NOW_MS - agoMs, setbacks: 0 } },
});
const silent = (forMs: number, retries = 2, heardAtMs = NOW_MS) => ({
  courier: { beat: 9, heardAtMs, silence: { sinceMs: NOW_MS - forMs, retries } },
});

interface Case {
  readonly old?: Assessment;
  readonly change?: Change;
  readonly policy?: Partial<Policy>;
  readonly report?: Partial<ReplicationReport>;
  readonly failover?: Partial<Failover>;
  readonly waitedMs?: number;
  /** The new group passes verification. Otherwise a failover that reaches the phase `verify` stays there. */
  readonly answers?: true;
}

/** By default, one old member is left and serves, and the first copy has just advanced. */
const setUp = (phase: ForwardPhase, { old = SERVING, change = all(), waitedMs = 0, ...given }: Case) => {
  const begun = { phaseSinceMs: NOW_MS - waitedMs, changed: [JOB], ...advanced(0), ...given.failover };
  const failover = toForwardPhase(failoverTo(begun), phase);
  const routing = { ok: true, value: { side: 'blue', preview: 'green' } } as const;
  const previews = given.answers ? [{ observer: 'probe-a', answer: 'ok', detail: '' } as const] : [];
  const courier = { ok: true, value: { ...COPYING, ...given.report } } as const;
  const state = { ...withGroupState(old.state, 'green', GREEN.sides.blue), failover };
  const situation = { ...old, state, policy: { ...POLICY, ...given.policy } };
  const seen = observed({ move: { other: STANDBY, routing, previews, courier } });
  return [tickOf(withFacts(all(seen, change)(situation))), failover] as const;
};
const planIn = (phase: ForwardPhase, given: Case) => planStandbyFailover(...setUp(phase, given));

describe('after a loss of quorum', () => {
  const unread = { ...CAUGHT_UP, unreachable: 7 };
  const stalled = { waitedMs: COPY_MS, failover: advanced(COPY_MS) };
  const notAsked = { changed: [], courier: null };
  const noNewMember: Change = (each) => ({
    ...observed({ move: { ...each.observation.move!, other: null } })(each),
    state: withGroupState(each.state, 'green', { core: [] }),
  });

  it.each<[ForwardPhase, string, string, Case]>([
    ['copy', 'the copy advances', 'copy', {}],
    ['copy', 'no old member is left', 'verify', { old: ALL_HUNG }],
    ['copy', 'the worker stays silent', 'verify', { failover: silent(LEVEL_MS) }],
    ['copy', 'the copy advances at the deadline', 'verify', { waitedMs: COPY_MS }],
    ['copy', 'it has stalled', 'verify', stalled],
    ['level', 'replication is behind', 'level', {}],
    ['level', 'no old member is left', 'verify', { old: ALL_HUNG }],
    ['level', 'the worker stays silent', 'verify', { failover: silent(LEVEL_MS) }],
    ['level', 'replication is behind at the deadline', 'verify', { waitedMs: LEVEL_MS }],
    ['level', 'replication has caught up', 'verify', { report: CAUGHT_UP }],
    ['level', 'partitions are unread while the old group serves', 'level', { report: unread }],
    ['level', 'they are unread at the deadline', 'verify', { report: unread, waitedMs: LEVEL_MS }],
    ['level', 'they are unread while requests wait', 'verify', { report: unread, old: BLOCKED }],
    ['level', 'they are unread in a commanded failover', 'verify', { report: unread, failover: ORDERED }],
    ['restore', 'the restore advances', 'restore', { waitedMs: LEVEL_MS }],
    ['restore', 'it has ended', 'verify', { report: { phase: 'ended' } }],
    ['restore', 'it has caught up', 'verify', { report: CAUGHT_UP }],
    ['restore', 'it has just failed', 'restore', { report: { phase: 'failed' } }],
    ['restore', 'it has paused for 15 s', 'restore', { waitedMs: 15_000, failover: advanced(15_000) }],
    [
      'restore',
      'it has failed for 15 s',
      'verify',
      { waitedMs: 15_000, failover: advanced(15_000), report: { phase: 'failed' } },
    ],
    ['restore', 'it has stalled', 'verify', { waitedMs: LEVEL_MS, failover: advanced(LEVEL_MS) }],
    ['restore', 'it advances at the copy deadline', 'verify', { waitedMs: COPY_MS }],
    ['restore', 'the worker stays silent', 'verify', { failover: silent(30_000) }],
    ['verify', 'an old member has become readable', 'copy', { failover: notAsked, report: { job: 0 } }],
    [
      'verify',
      'it has, in a fleet without session maps',
      'verify',
      { failover: notAsked, report: { job: 0 }, policy: { sessions: false } },
    ],
    [
      'verify',
      'it has, but no new member is healthy',
      'verify',
      { failover: notAsked, report: { job: 0 }, change: noNewMember },
    ],
    [
      'verify',
      'the worker needs a successor',
      'verify',
      { failover: { courier: { beat: 9, heardAtMs: NOW_MS - 20_000 } } },
    ],
    ['verify', 'replication is behind, but no old member is left', 'switch', { answers: true, old: ALL_HUNG }],
    ['verify', 'replication is behind while requests wait', 'switch', { answers: true, old: BLOCKED }],
    [
      'verify',
      'nothing is copied yet while requests wait',
      'undo',
      { answers: true, old: BLOCKED, report: { moved: 0 } },
    ],
    ['verify', 'the first copy is incomplete while the old group serves', 'undo', { answers: true }],
    ['verify', 'replication is behind after a full pass', 'switch', { answers: true, report: { passes: 1 } }],
    ['verify', 'replication has caught up', 'switch', { answers: true, report: CAUGHT_UP }],
  ])('in the phase %s, when %s, the next phase is %s', (phase, _, next, given) => {
    const restoring = {
      old: ALL_HUNG,
      ...given,
      failover: { changed: [{ ...JOB, isRestoring: true }], ...given.failover },
    } as const;
    expect(planIn(phase, phase === 'restore' ? restoring : given).state.failover?.phase).toBe(next);
  });
});

it.each([
  ['', /in time$/],
  ['connection refused', /in time \(connection refused\)$/],
])('a commanded failover that does not catch up is rolled back with the detail "%s"', (detail, reason) => {
  const { state } = planIn('level', {
    waitedMs: LEVEL_MS,
    failover: { ...ORDERED, ...advanced(LEVEL_MS) },
    report: { detail },
  });
  expect(reasonToUndo(state.failover!)).toMatch(reason);
});

describe('a silent replication worker is given up', () => {
  const blocked = { old: BLOCKED, failover: silent(30_000) };
  const failing: Change = (each) => {
    const sights = { 1: { ...w.works(1), application: w.NO_ANSWER }, 2: w.killed, 3: w.killed };
    return observed({ rounds: judged(each.state, w.observationAt(NOW_MS, { sights })).rounds })(each);
  };

  it.each<[string, boolean, Case]>([
    ['requests wait, and it has been silent for 30 s', true, blocked],
    ['an operator commanded the failover', false, { ...blocked, failover: { ...silent(30_000), ...ORDERED } }],
    ['it was never requested again', false, { ...blocked, failover: silent(30_000, 0, NOW_MS - 30_000) }],
    ['its second request is 10 s old', true, { ...blocked, failover: silent(30_000, 1, NOW_MS - 10_000) }],
    ['AWS refused its second request', false, { ...blocked, failover: silent(30_000, 1, 0) }],
    ['its second request is 1 s old', false, { ...blocked, failover: silent(30_000, 1, NOW_MS - 1_000) }],
    ['the old group still serves', false, { failover: silent(30_000) }],
    ['the application fails on the remaining member', true, { failover: silent(30_000), change: failing }],
  ])('when %s: %s', (_, isGivenUp, given) => {
    expect(isReplicationAbandoned(...setUp('copy', given))).toBe(isGivenUp);
  });

  it('during verification, even if the old group still serves', () => {
    expect(isReplicationAbandoned(...setUp('verify', { failover: silent(30_000) }))).toBe(true);
  });
});

describe('before replication catches up, a failover kills', () => {
  const dropped = assessmentOf({ 3: { 1: 'hung', 10: 'dropped' } });
  const report = { askedAtMs: NOW_MS, service: 'running', startedAtMs: w.T0 - 999_000 };
  const running = host({ report }, { port: 'unreachable', mayRestart: true, changedAtMs: NOW_MS });
  // A gap between ticks restarts the tolerance of members that already hung before it.
  const hung = { nodes: { 2: { [-9]: 'hung' }, 3: { [-9]: 'hung' } }, policy: POLICY } as const;
  const { state: beforeGap } = decide({ ...hung, untilS: 3 }).last;
  const tolerated = decide({ ...hung, from: { s: 14, state: beforeGap }, untilS: 15 }).situation;

  it.each<[string, number, string, Case]>([
    ['no member that may hold a last copy, but waits for its drop', 0, 'isolate', { old: BLOCKED }],
    ['a member whose data is elsewhere', 1, 'isolate', { old: ONE_HUNG, failover: ORDERED }],
    [
      'none again right after their kill, but waits for it',
      0,
      'isolate',
      { old: BLOCKED, failover: { isForced: true, isolatedAtMs: NOW_MS } },
    ],
    [
      'the members that the survivor waits for in a forced failover',
      2,
      'isolate',
      { old: BLOCKED, failover: { isForced: true } },
    ],
    [
      'a stalled member too in a forced failover',
      1,
      'isolate',
      { old: assessmentOf({ 3: { 1: STALLED } }), failover: { isForced: true } },
    ],
    ['none of them if no healthy member is left', 0, 'level', { old: BLOCKED, change: core() }],
    ['none within their tolerance, but waits for it', 0, 'isolate', { old: tolerated }],
    ['none and does not wait if no healthy member is left', 0, 'level', { old: tolerated, change: core() }],
    [
      'no dropped member that may hold a last copy, even while a survivor misses probes',
      0,
      'level',
      { old: dropped, change: all(running, memory(1, { worksSinceMs: NOW_MS })) },
    ],
    ['no dropped member while the survivors are stable', 0, 'level', { old: dropped, change: running }],
  ])('%s', (_, kills, phase, given) => {
    const { plan, state } = planIn('isolate', given);
    expect([w.actionKindsOf(plan).filter((kind) => kind === 'kill').length, state.failover?.phase]).toEqual([
      kills,
      phase,
    ]);
  });
});

describe('a planned switchover', () => {
  const failover = { ...ORDERED, isPlanned: true };

  it.each<[ForwardPhase, string, string, number]>([
    ['level', 'confirmed', 'isolate', 0],
    ['verify', 'confirmed', 'isolate', 0],
    ['copy', 'confirmed', 'copy', 0],

    ['level', 'not yet confirmed', 'level', 10_000],
  ])('in the phase %s, with a loss of quorum that is %s, continues in %s', (phase, _, next, confirmMs) => {
    const escalated = escalateOnQuorumLoss(...setUp(phase, { old: BLOCKED, failover, policy: { confirmMs } }));
    expect(escalated).toMatchObject({ phase: next, isPlanned: confirmMs > 0 });
  });

  it('gives way to an eviction only while the cluster has quorum', () => {
    expect(reasonToCancel(...setUp('copy', { old: assessmentOf({ 3: HUNG }), failover }))).toContain('i-3');
    expect(reasonToCancel(...setUp('copy', { old: BLOCKED, failover }))).toBeNull();
  });
});

it('the old group is not given up while some partitions of its last member answer', () => {
  expect(isAllGone(assessmentOf({ 1: { [-19]: PARTLY_STALLED }, 2: HUNG, 3: HUNG }))).toBe(false);
  expect(isAllGone(ALL_HUNG)).toBe(true);
});

it.each<[string, boolean, Case]>([
  ['after a loss of quorum', false, {}],
  ['if an operator forces it', true, { failover: { isForced: true } }],
  ['nor in a cluster with quorum', false, { failover: { ...ORDERED, isForced: true } }],
])('hung members are killed while the standby is still launching %s: %s', (_, areKilled, given) => {
  const other = { inventory: { ok: true, value: w.inventoryOf([]) }, rounds: [] } as const;
  const change: Change = (each) => observed({ move: { ...each.observation.move!, other } })(each);
  expect(w.actionKindsOf(planIn('launch', { old: BLOCKED, change, ...given }).plan).includes('kill')).toBe(areKilled);
});

it.each<[ForwardPhase, string, Case]>([
  ['drain', 'quorum is lost', { old: BLOCKED }],
  ['copy', 'the cluster has quorum', { old: assessmentOf({}) }],
])('a switchover in the phase %s stays planned when %s', (phase, _, given) => {
  const planned = { ...given, failover: { ...ORDERED, isPlanned: true }, policy: { confirmMs: 0 } };
  expect(escalateOnQuorumLoss(...setUp(phase, planned)).isPlanned).toBe(true);
});
