/** What the stored summary of a tick says about the members, for messages and `status`. */

import { describe, expect, it } from 'vitest';
import { membersLeftDown } from '../../../../src/core/alerting/left-down.ts';
import { summaryOf } from '../../../../src/core/alerting/summary.ts';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { passedSelfTest } from '../../../../src/core/model/observed/probes.ts';
import type { ClusterCondition } from '../../../../src/core/model/stored/group.ts';
import type { Summary } from '../../../../src/core/model/stored/history.ts';
import { summaryRecordsOf } from '../../../../src/core/summary-records.ts';
import {
  all,
  type Change,
  evicting,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation, last } = decide({ nodes: {}, untilS: 0 });

const cluster =
  (condition: ClusterCondition): Change =>
  (each) => ({ ...each, cluster: { ...each.cluster, condition } });
const summaryAfter = (...changes: Change[]): Summary => {
  const changed = all(...changes)(situation);
  return { ...summaryOf(changed, last.plan, null), ...summaryRecordsOf(changed, situation.state, changed.state) };
};
const suspicion = { evidence: 'stuck', sinceMs: T0, ripeAtMs: T0 + 9_000, cause: '' } as const;

it('a slow member is described by its latency unless it fails, and the accepted commands are stored', () => {
  const slow = node(3, { slow: { sinceMs: T0, tookMs: 900 }, because: 'stalls' });
  expect(summaryAfter().accepted).toBeUndefined();
  expect(summaryAfter(slow).accepted).toBeDefined();
  expect(summaryAfter(slow).members).toEqual([{ instanceId: 'i-3', because: expect.stringContaining('900 ms') }]);
  expect(summaryAfter(slow, node(3, { suspicion })).members).toEqual([{ instanceId: 'i-3', because: 'stalls' }]);
});

it.each([true, false])('a memory shortage is stored with whether other members share it: %s', (isShared) => {
  const { fills = [] } = summaryAfter(node(3, { shortage: { of: 'heap', inMs: 60_000, isShared } }));
  expect(fills.map((each) => [each.atMs, each.isShared === true])).toEqual([[T0 + 60_000, isShared]]);
});

it('a member that has exited three times is in a crash loop', () => {
  const exits = [3, 2, 1].map((n) => ({ instanceId: 'i-3', atMs: T0 - 60_000 * n, isConfirmed: true as const }));
  expect(summaryAfter(state({ exits })).crashLoops).toMatchObject([{ instanceId: 'i-3' }]);
  expect(summaryAfter(state({ exits: exits.slice(1) })).crashLoops).toBeUndefined();
});

it.each<[string, true | undefined, Change]>([
  ['has all its members', undefined, all()],
  ['has a suspected member', true, node(3, { suspicion })],
  ['has a broken link', true, node(3, { condition: 'Severed' })],
  ['cannot be evaluated', true, cluster('Unknown')],
  ['has no expected members yet', true, (each) => ({ ...each, state: w.withActiveGroup(each.state, { seats: [] }) })],
])('a cluster that %s is incomplete: %s', (_, expected, change) => {
  expect(summaryAfter(change).isIncomplete).toBe(expected);
});

describe('a member within its tolerance', () => {
  const stalled = node(3, { suspicion, isResponsive: true });
  const island = node(3, { condition: 'Island', suspicion: { ...suspicion, evidence: 'fault' } });
  const killedFor = (symptom: string): Change =>
    state({ remedy: { fence: 1, instanceId: 'i-9', symptom, seenAtMs: T0 } });
  const failedAfterStall = (anyMs: number, failedMs = 2_000): Change => {
    const times = { sinceMs: T0, faultSinceMs: null, stuckSinceMs: null, quietSinceMs: null, badUntilMs: null };
    const stall = { anyMs, allMs: null, seenAtMs: null };
    return memory(3, { streaks: { 'probe-a': { ...times, stall, reached: true, failedMs, owedMs: 0 } } });
  };

  it.each<[string, string | undefined, Change]>([
    ['is stalled', undefined, all()],
    ['has the stall of a killed member', 'futile', killedFor('stall')],
    ['is isolated as a killed member was', undefined, all(island, killedFor('isolation'))],
    ['is also slow', 'symptoms', memory(3, { late: { sinceMs: T0, seenAtMs: T0, tookMs: 900 } })],
    ['has both stalled and failed for a while', 'symptoms', failedAfterStall(2_000)],
    ['has only stalled for a while', undefined, failedAfterStall(2_000, 0)],
    ['has failed, and only begins to stall', undefined, failedAfterStall(0)],
  ])('that %s may outlast it for the reason: %s', (_, reprieve, change) => {
    expect(summaryAfter(stalled, change).suspects.map((each) => each.reprieve)).toEqual([reprieve]);
  });

  it('is marked if its failure is a rehearsal', () => {
    expect(summaryAfter(stalled, thirdInstance({ isRehearsed: true })).suspects[0]?.isRehearsal).toBe(true);
    expect(summaryAfter(stalled).suspects[0]?.isRehearsal).toBeUndefined();
  });
});

describe('a member that is down beyond its grace', () => {
  const crashed = decide({ nodes: { 3: { 1: 'down' } }, policy: { fleetKillsMax: 0 }, untilS: 12 }).situation;
  const overdue =
    (isStopped: boolean): Change =>
    (each) => ({
      ...each,
      nodes: each.nodes.map((one) => ({
        ...one,
        facts: { ...one.facts, graceEndMs: T0, ...(isStopped && { absence: 'stopped' as const }) },
      })),
    });
  const stopped = overdue(true);
  const holdingBack = state({ still: { side: 'blue', processes: ['HealthCheck'], badAtMs: T0, untilMs: T0 + 60_000 } });
  const rounds = crashed.observation.rounds.filter(passedSelfTest).map((round) => {
    const findings = Object.entries(round.findings).map(
      ([id, each]) => [id, { ...each, cluster: { chosen: 'FROZEN' } }] as const,
    );
    return { ...round, findings: Object.fromEntries(findings) };
  });

  it('is in the summary, also while its eviction is blocked', () => {
    const changed = all(stopped, evicting(3))(crashed);
    expect(membersLeftDown(changed, [{ rail: 'I9', instanceId: 'i-3', reason: '', untilMs: null }])).toEqual(['i-3']);
    expect(summaryOf(stopped(crashed), last.plan, null).leftDown).toEqual(['i-3']);
  });

  it.each<[string, boolean, Change]>([
    ['its service is stopped', true, stopped],
    ['Auto Scaling may replace it', false, all()],
    ['Quorate holds Auto Scaling back', true, holdingBack],
    ['Quorate is paused', false, all(stopped, observed({ pause: { by: 'ana', reason: '', atMs: T0, untilMs: null } }))],
    ['its grace has only just ended', false, all(stopped, observed({ nowMs: T0 + 5_000 }))],
    ['it is being evicted', false, all(stopped, evicting(3))],
    ['an operator keeps it', false, all(stopped, thirdInstance({ kept: { reason: 'heap dump', untilMs: null } }))],
    ['an operator has frozen the cluster', false, all(stopped, observed({ rounds }))],
  ])('is reported as left down if %s: %s', (_, expected, change) => {
    const changed = all(overdue(false), state({ still: null }), change)(crashed);
    expect(membersLeftDown({ ...changed, facts: withFacts(changed).facts }, [])).toEqual(expected ? ['i-3'] : []);
  });
});

it('names the members that run alone, and those that an operator keeps', () => {
  const summary = summaryAfter(node(2, { isAlone: true }), thirdInstance({ kept: { reason: 'dump', untilMs: null } }));
  expect(summary).toMatchObject({ alone: ['i-2'], kept: [{ instanceId: 'i-3' }] });
});

it('names the eviction that shadow mode would begin, before any final check', () => {
  const unheld = { plan: last.plan, state: evicting(3, { confirmedAtMs: null })(situation).state };
  expect(summaryOf(situation, last.plan, unheld).would).toMatchObject({ topic: 'eviction', instanceIds: ['i-3'] });
});
