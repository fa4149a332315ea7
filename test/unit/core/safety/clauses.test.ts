/**
 * Tests the clauses of the safety rules that no other file covers. Each case changes one fact in the
 * assessment of a timeline.
 */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import { quorumThatDropped } from '../../../../src/core/derived/dropped-member.ts';
import { isAllGone } from '../../../../src/core/failover/verify.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { MemberFacts } from '../../../../src/core/model/derived-facts.ts';
import type { Diagnosis } from '../../../../src/core/model/diagnosis.ts';
import type { CommandStatus } from '../../../../src/core/model/observed/commands.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { EvictionStep } from '../../../../src/core/model/stored/eviction.ts';
import type { FailureDebt, Streak } from '../../../../src/core/model/stored/group.ts';
import type { HostReport } from '../../../../src/core/model/stored/host-record.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { lastCopyHolders } from '../../../../src/core/remediation/triggers/last-copy-holders.ts';
import { blocksDestruction } from '../../../../src/core/safety/gate.ts';
import { lastCopyRisk } from '../../../../src/core/safety/last-copy.ts';
import { blocksFor } from '../../../../src/core/safety/permit.ts';
import { symptomOf, withRemedy } from '../../../../src/core/safety/remedy.ts';
import { blocksDuringRestart } from '../../../../src/core/safety/restart-grace.ts';
import { blocksUntilRechecked } from '../../../../src/core/safety/silent-member.ts';
import { blocksStoppingMember } from '../../../../src/core/safety/stale-member.ts';
import {
  all,
  type Change,
  core,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { addressOf, result, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, PARTLY_STALLED, STALLED, type Timeline } from '../../../support/core/timeline.ts';

/**
 * Returns the assessment after 12 seconds. Kills are disabled, so that the faulty member is still present.
 */
const assessmentAfter = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment =>
  decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more }).situation;
const NOW_MS = T0 + 12_000;
const third = ({ nodes }: Assessment): Diagnosis => nodes[2]!;

/** Recomputes the facts of a modified assessment, then evaluates a safety rule for one member. */
const ask = <T>(
  rule: (situation: Assessment, member: MemberFacts) => T,
  changed: Assessment,
  { instanceId }: Diagnosis,
): T => {
  const situation = withFacts(changed);
  return rule(situation, situation.facts.members.get(instanceId)!);
};

const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;

it('the permit does not block an action on an instance that is no longer known', () => {
  expect(blocksDestruction(assessmentAfter({}), 'i-9')).toEqual([]);
});

describe('a stalled member may hold the last copy', () => {
  const stalled = assessmentAfter({ 3: { 1: STALLED } });
  const forgotten: Change = (each) => {
    const { 'i-2': _, ...nodes } = activeGroupState(each.state).nodes;
    return { ...each, state: withActiveGroup(each.state, { nodes }) };
  };

  it.each<[string, boolean, Change]>([
    ['nothing else is wrong', false, all()],
    ['a peer is outside the healthy set', true, core(1)],
    ['a peer in the healthy set is suspected', true, node(2, { suspicion: SUSPICION })],
    ['a peer failed a probe a moment ago', true, memory(2, { worksSinceMs: NOW_MS - 1_000 })],
    ['only the member itself failed a probe', false, all(core(1, 2, 3), memory(3, { worksSinceMs: null }))],
    ['a healthy peer is being evicted', true, evicting(2)],
    ['a peer is still listed, but its instance is forgotten', true, all(forgotten, core(1))],
  ])('when %s: %s', (_, isAtRisk, change) => {
    const situation = change(stalled);
    expect(ask(lastCopyRisk, situation, third(situation)) !== null).toBe(isAtRisk);
  });

  it('but not in a fleet of two, while its peer lists it', () => {
    const two = assessmentAfter({ 2: { 1: STALLED } }, { size: 2 });
    const apart = memory(2, { listedSinceMs: null })(two);
    expect(ask(lastCopyRisk, two, two.nodes[1]!)).toBeNull();
    expect(ask(lastCopyRisk, apart, apart.nodes[1]!)).toContain('ran apart');
  });

  it('when a healthy member no longer lists a member outside the group', () => {
    const listed = assessmentAfter({ 3: { 1: STALLED } }, { outsiders: () => [8] });
    const dropped = memory(1, { lastView: [1, 2, 3].map(addressOf) })(listed);
    expect(ask(lastCopyRisk, listed, third(listed))).toBeNull();
    expect(ask(lastCopyRisk, dropped, third(dropped))).toContain('10.0.0.8');
  });

  it('when no healthy member is left to list the members outside the group', () => {
    const { situation } = decide({
      size: 1,
      nodes: { 1: { 1: STALLED } },
      outsiders: () => [8, 9],
      untilS: 12,
    });
    expect(ask(lastCopyRisk, situation, situation.nodes[0]!)).toContain('10.0.0.8');
  });
});

describe('a process that started under observation holds none of the data', () => {
  const island = all(memory(3, { coreUuid: 'earlier', uuidSinceMs: T0 }))(
    assessmentAfter({ 3: { 1: 'island' } }, { backups: () => false }),
  );

  it.each<[string, boolean, Change]>([
    ['it never joined', true, all()],
    ['no healthy member could list it', false, core()],
    ['it is listed', false, memory(3, { listedSinceMs: T0 })],
    ['it was in the cluster', false, (each) => memory(3, { uuid: 'earlier' })(each)],
    ['only its name is new to Quorate, and its instance is old', false, memory(3, { coreUuid: null })],
  ])('when %s: %s', (_, isEmpty, change) => {
    const situation = change(island);
    expect(ask(lastCopyRisk, situation, third(situation)) === null).toBe(isEmpty);
  });
});

describe('the remedy check', () => {
  const stalled = assessmentAfter({ 3: { 1: STALLED } });
  const healthy = assessmentAfter({});
  const dead = assessmentAfter({ 3: { 1: 'down' } });
  const OLD = { fence: 1, instanceId: 'i-9', symptom: 'stall', seenAtMs: NOW_MS - 300_000 };

  it('knows no symptom of a silent member, and isolation of one that its peers do not reach', () => {
    const hung = third(assessmentAfter({ 3: { 1: 'hung' } }));
    expect([symptomOf(hung), symptomOf({ ...hung, isResponsive: true })]).toEqual([null, 'isolation']);
  });

  it.each<[string, string | undefined, Assessment]>([
    ['a confirmed kill', 'i-3', evicting(3, { symptom: 'stall' })(stalled)],
    ['an eviction that has not killed yet', undefined, evicting(3, { symptom: 'stall', confirmedAtMs: null })(stalled)],
    ['a kill that only its victim shows', 'i-3', evicting(3, { symptom: 'stall', confirmedAtMs: null })(dead)],
    ['the kill of a silent member', undefined, evicting(3)(dead)],
    [
      'a kill before the one on record',
      'i-9',
      all(evicting(3, { symptom: 'stall' }), state({ remedy: { ...OLD, fence: 2, seenAtMs: NOW_MS } }))(dead),
    ],
    ['5 min without the symptom', undefined, state({ remedy: OLD })(healthy)],
    [
      '5 min, while a member has it within its tolerance',
      'i-9',
      state({ remedy: OLD })(assessmentAfter({ 3: { 1: PARTLY_STALLED } })),
    ],
    ['5 min, while no member is seen healthy', 'i-9', all(state({ remedy: OLD }), core())(healthy)],
    [
      '5 min, while the eviction goes on',
      'i-9',
      all(state({ remedy: OLD }), evicting(9, { symptom: 'stall' }))(healthy),
    ],
  ])('after %s, remembers %s', (_, instanceId, situation) => {
    expect(withRemedy(situation).state.remedy?.instanceId).toBe(instanceId);
  });
});

describe('a member without a process has its grace', () => {
  const down = assessmentAfter({ 3: { 1: 'down' } });
  const listed = memory(3, { listedSinceMs: T0 });
  const listedAgain = (agoMs: number): Change => memory(3, { listedSinceMs: NOW_MS - agoMs });
  const failedAt = (sinceMs: number): Change => host({}, { sinceMs });

  it.each<[string, boolean, Change]>([
    ['a peer has just listed it again', true, listedAgain(1_000)],
    ['a peer has listed it again for a tolerance', false, listedAgain(5_000)],
    ['it joined just before it failed', false, all(listedAgain(2_000), failedAt(NOW_MS - 1_000))],
  ])('when %s: %s', (_, hasGrace, change) => {
    const situation = change(down);
    expect(ask(blocksDuringRestart, situation, third(situation)).length > 0).toBe(hasGrace);
  });

  const NEW = { report: { askedAtMs: NOW_MS, service: 'starting', startedAtMs: null } };
  const killed = (
    outcome: EvictionStep['outcome'],
    leftMs: number,
    status: CommandStatus = { status: 'pending' },
  ): Change =>
    all(
      evicting(3, {
        rungs: [
          {
            rung: 'kill',
            startedAtMs: T0,
            deadlineMs: NOW_MS + leftMs,
            outcome,
            detail: '',
            commandId: 'kill',
          },
        ],
      }),
      observed({ commands: [result(3, 'kill', status)] }),
    );
  const retiring = (phase: 'safe' | 'undo'): Change =>
    state({
      retirement: {
        fence: 1,
        instanceId: 'i-3',
        address: addressOf(3),
        because: '',
        orderId: null,
        startedAtMs: T0,
        desired: 3,
        veterans: [],
        phase,
        phaseSinceMs: T0,
        isAsked: false,
        commandId: null,
      },
    });

  it.each<[string, boolean, Change]>([
    ['nothing else is known', true, all()],
    ['its JVM is out of memory', false, host({ isExhausted: true })],
    ['its peers wait for it', false, listed],
    ['its peers wait for it, and another process is starting', true, all(listed, host(NEW))],
    ['its peers wait for the new process, which hangs', false, all(listed, host(NEW, { port: 'open' }))],
    ['its instance is leaving the group', false, thirdInstance({ lifecycle: 'Terminating' })],
    ['it is being replaced gracefully', false, retiring('safe')],
    ['its replacement is being rolled back', true, retiring('undo')],
    [
      'it is fenced',
      false,
      state({
        fences: [
          {
            fence: 1,
            instanceId: 'i-3',
            address: addressOf(3),
            isMaster: false,
            untilMs: 0,
            hosts: [],
          },
        ],
      }),
    ],
    ['its host has killed it', false, killed('done', 1)],
    ['its host may still refuse the kill', true, killed('pending', 1)],
    ['its host did not answer the kill in time', false, killed('pending', 0)],
    ['the kill has failed', true, killed('failed', 0)],
    ['its host has just refused the kill', true, killed('pending', 0, { status: 'failed', detail: '' })],
  ])('when %s: %s', (_, hasGrace, change) => {
    const situation = change(down);
    expect(ask(blocksDuringRestart, situation, third(situation)).length > 0).toBe(hasGrace);
  });
});

describe('a dropped member whose service is stopping is spared', () => {
  const report = { askedAtMs: NOW_MS, service: 'running', startedAtMs: T0 - 999_000, isStopping: true } as const;
  const stopping = host({ report })(assessmentAfter({ 3: { 1: 'hung', 10: 'dropped' } }));

  it.each<[string, boolean, Change]>([
    ['it hangs', true, all()],
    ['it responds, which is a matter for the gate', false, node(3, { isResponsive: true })],
    ['it may be restarting, which is a matter for the gate', false, host({}, { mayRestart: true })],
    ['it is out of memory', false, host({ isExhausted: true })],
    ['its instance is stopped', false, thirdInstance({ ec2State: 'stopped' })],
  ])('when %s: %s', (_, isSpared, change) => {
    const situation = change(stopping);
    expect(ask(blocksStoppingMember, situation, third(situation)).length > 0).toBe(isSpared);
  });

  it('but not one that was dropped alone from a cluster that cannot report on backups', () => {
    const alone = assessmentAfter({ 3: { 1: 'hung', 10: 'dropped' } }, { backups: () => null });
    expect(ask(blocksStoppingMember, alone, third(alone))).toEqual([]);
    expect(blocksDestruction(alone, 'i-3')).toEqual([]);
  });
});

describe('a failover quarantines at once a dropped member that no longer accepts connections', () => {
  const report = { askedAtMs: NOW_MS, service: 'running', startedAtMs: T0 - 999_000 };
  const reported = (change: Partial<HostReport>): Change => host({ report: { ...report, ...change } });
  const unreachable = all(
    host({ report }, { port: 'unreachable', mayRestart: true, changedAtMs: NOW_MS }),
    memory(1, { worksSinceMs: NOW_MS }),
    state({ failover: failoverTo() }),
  )(assessmentAfter({ 3: { 1: 'hung', 10: 'dropped' } }));
  const [streak] = Object.values(activeGroupState(unreachable.state).nodes['i-3']!.streaks);
  const streaks = { 'probe-a': { ...streak!, reached: false } };

  it.each<[string, boolean, Change]>([
    ['its host reports the same process, and a survivor misses probes', true, all()],
    ['the survivors are stable', false, memory(1, { worksSinceMs: 0 })],
    ['a gap between ticks has restarted all timers', false, memory(3, { failingSinceMs: NOW_MS })],
    ['one prober cannot reach a survivor', false, memory(1, { worksSinceMs: 0, streaks })],
    ['no prober has connected to it since it failed', false, memory(3, { streaks })],
    ['the report is older, as in a reboot', false, reported({ askedAtMs: NOW_MS - 1 })],
    ['the process is new', false, reported({ startedAtMs: NOW_MS })],
    ['the age of the process is unknown', false, reported({ startedAtMs: null })],
    ['the service is stopping', false, reported({ isStopping: true })],
    ['its port is closed', false, host({}, { port: 'closed' })],
  ])('when %s: %s', (_, isDue, change) => {
    const due = lastCopyHolders(tickOf(withFacts(change(unreachable))));
    expect(due.map(({ instanceId }) => instanceId)).toEqual(isDue ? ['i-3'] : []);
  });

  it.each(['kill', 'replace'] as const)('but may not %s it', (kind) => {
    const act = { kind, purpose: 'failover', instanceId: 'i-3' } as const;
    expect(blocksFor(withFacts(unreachable), act)).toMatchObject([{ rail: 'I15' }, { rail: 'I13' }]);
  });
});

describe('the recheck of a member that a quorum has dropped', () => {
  it.each<[string, Timeline['nodes'], number]>([
    ['is skipped if all others respond', { 2: { 10: PARTLY_STALLED } }, 0],
    ['is awaited if another member is lost', { 2: { 1: 'hung', 10: 'dropped' } }, 1],
  ])('%s', (_, others, blocks) => {
    const nodes = { ...others, 3: { 1: 'hung', 10: 'dropped' } } as const;
    const situation = assessmentAfter(nodes, { size: 5, awaitsRechecks: true });
    expect(situation.facts.members.get('i-3')?.droppedBy).not.toEqual([]);
    expect(ask(blocksUntilRechecked, situation, third(situation))).toHaveLength(blocks);
  });
});

describe('a peer that has stalled since the drop counts towards the quorum that dropped', () => {
  const stalled = assessmentAfter({ 2: { 10: PARTLY_STALLED }, 3: { 1: 'hung', 10: 'dropped' } });
  const { streaks } = activeGroupState(stalled.state).nodes['i-2']!;
  const streak = (change: Partial<Streak>): Change =>
    memory(2, { streaks: { ...streaks, 'probe-a': { ...streaks['probe-a']!, ...change } } });
  const listing = (...ns: number[]): Change => memory(2, { view: ns.map(addressOf), lastView: ns.map(addressOf) });
  const debt = (change: Partial<FailureDebt>): Change => {
    const recent = { failedMs: 500, faultMs: null, sinceMs: NOW_MS, owedMs: 500, atMs: NOW_MS };
    return memory(2, { owed: { 'probe-a': { ...recent, ...change } } });
  };

  it.each<[string, boolean, Change]>([
    ['nothing else is wrong', true, all()],
    ['it missed one probe', true, debt({})],
    ['it has missed probes for as long as the victim', false, debt({ failedMs: 9_000 })],
    ['one prober has seen it fail for longer', false, streak({ sinceMs: T0 })],
    ['it answers wrongly', false, streak({ faultSinceMs: NOW_MS })],
    ['it answered wrongly a moment ago', false, debt({ faultMs: 0 })],
    ['its list is new', false, memory(2, { view: [1, 2, 3].map(addressOf) })],
    ['it still lists the victim', false, listing(1, 2, 3)],
    ['it does not list its peer', false, listing(2)],
    ['the victim responds', false, node(3, { isResponsive: true })],
    ['its tolerance is over', false, node(2, { suspicion: { ...SUSPICION, ripeAtMs: NOW_MS } })],
  ])('when %s: %s', (_, counts, change) => {
    expect(quorumThatDropped(change(stalled), 'i-3')).toEqual(counts ? ['i-1', 'i-2'] : []);
  });

  it('as does one that has long failed for only one prober', () => {
    const muted = (_: number, observer: string) => (observer === 'probe-b' ? 'hung' : 'healthy');
    const situation = assessmentAfter({
      2: (s, observer) => (s < 0 ? 'healthy' : muted(s, observer)),
      3: { 1: 'hung', 10: 'dropped' },
    });
    expect(quorumThatDropped(situation, 'i-3')).toEqual(['i-1', 'i-2']);
  });

  it('but a fleet of two has no such quorum, even with a member that is no longer in it', () => {
    const { seats } = activeGroupState(stalled.state);
    const two = { ...stalled, state: withActiveGroup(stalled.state, { seats: seats.slice(0, 2) }) };
    expect(quorumThatDropped(two, 'i-3')).toEqual([]);
  });
});

describe('no old member can be read', () => {
  const HUNG = { 1: 'hung' } as const;
  const down = assessmentAfter({ 1: HUNG, 2: HUNG, 3: HUNG });
  const unsure: Change = (each) => ({
    ...each,
    state: withActiveGroup(each.state, { loss: { sinceMs: T0, sureSinceMs: null } }),
  });

  it.each<[string, boolean, Assessment]>([
    ['all hang', true, down],
    [
      'one was partly stalled before it hung',
      true,
      assessmentAfter({ 1: { [-3]: PARTLY_STALLED, 1: 'hung' }, 2: HUNG, 3: HUNG }),
    ],
    ['one is healthy', false, assessmentAfter({ 2: HUNG, 3: HUNG })],
    ['that is not certain', false, unsure(down)],
  ])('when %s: %s', (_, expected, situation) => {
    expect(isAllGone(situation)).toBe(expected);
  });
});
