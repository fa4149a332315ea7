/** When a host is asked to kill its member if it stays silent, alone or with others, and what follows its answer. */

import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment, PlanAndState, PlanContext } from '../../../../src/core/model/actions.ts';
import type { Suspicion } from '../../../../src/core/model/diagnosis.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import type { WitnessedKill } from '../../../../src/core/model/stored/restart.ts';
import { planNext, tickOf } from '../../../../src/core/plan.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import {
  beginWitnessedKills,
  followMajorityKills,
  followWitnessedKills,
  withWitnessedOutcome,
} from '../../../../src/core/remediation/operations/witnessed-kill.ts';
import { hungMajority } from '../../../../src/core/remediation/triggers/hung-majority.ts';
import { silentMember, withWitnessedTolerance } from '../../../../src/core/remediation/triggers/silent-member.ts';
import {
  all,
  type Change,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import { addressOf, EVICTIONS_ONLY, idOf, result, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../support/core/timeline.ts';

/** The assessment of a timeline in which nothing was killed. Backups are not confirmed from second 10 on. */
const assessmentOf = (nodes: Timeline['nodes'], untilS = 12, size = 3): Assessment => ({
  ...decide({ nodes, untilS, size, backups: (s) => s < 10, policy: { fleetKillsMax: 0 } }).situation,
  policy: EVICTIONS_ONLY,
});
const policy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const group =
  (change: (known: GroupState) => Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change(activeGroupState(each.state))) });
const killsOf = (planned: PlanAndState | null): string[] =>
  planned?.plan.kind === 'act'
    ? planned.plan.acts.flatMap((act) =>
        act.kind === 'kill' || act.kind === 'quarantine' ? [act.target.instanceId] : [],
      )
    : [];
const planWitnessedKill = (tick: PlanContext) => {
  const intent = silentMember(tick);
  return followWitnessedKills(tick) ?? (intent && beginWitnessedKills(tick, intent));
};
const planMajorityRestart = (tick: PlanContext) => {
  const intent = hungMajority(tick);
  return followMajorityKills(tick) ?? (intent && beginWitnessedKills(tick, intent));
};
const tickAfter = (change: Change, base: Assessment) => tickOf(withFacts(change(base)));
const killOf = (n: number, change: Partial<WitnessedKill> = {}): WitnessedKill => ({
  instanceId: idOf(n),
  address: addressOf(n),
  fence: 1,
  failingSinceMs: T0 + 1_000,
  notAfterMs: T0 + 14_000,
  commandId: 'c-1',
  ...change,
});

const HANGS = { 1: 'hung' } as const;
const HUNG = assessmentOf({ 3: HANGS });
const NEARLY_DUE = assessmentOf({ 3: HANGS }, 9);
const TWO_HUNG = assessmentOf({ 2: HANGS, 3: HANGS });
const fast = policy({ witnessedToleranceMs: 3_000 });
const slowPeer = memory(2, { late: { sinceMs: T0, seenAtMs: T0, tookMs: 900 } });
const DEBT = { failedMs: 2_000, faultMs: null, sinceMs: T0, owedMs: 1_000, atMs: T0 };
const resyncing = group(() => ({ resync: { sinceMs: T0, safeRounds: 0 } }));
const suspected = (n: number, change: Partial<Suspicion>): Change =>
  node(n, { suspicion: { ...HUNG.nodes[2]!.suspicion!, ...change } });
const { streaks } = activeGroupState(NEARLY_DUE.state).nodes['i-3']!;
const probers = (reached: boolean, quietSinceMs: number | null = null): Change =>
  memory(3, {
    streaks: {
      'probe-a': { ...streaks['probe-a']!, reached },
      'probe-b': { ...streaks['probe-b']!, reached, quietSinceMs },
    },
  });

/** Every entry was counted on three members, and no silent member has answered a recheck. */
const threeCopies = all(
  policy({ restartMajority: true }),
  group(({ backups }) => ({
    backups: { ...backups!, copies: 3, members: backups!.members.map((each) => ({ ...each, group: each.address })) },
  })),
  ...[1, 2, 4, 5].map((n) =>
    memory(n, { backupConfig: { askedAtMs: T0, readAtMs: T0, answer: 'backups=2 groups=no' } }),
  ),
  ...[2, 3].map((n) => memory(n, { rechecks: { seenAtMs: T0 + 11_000, answers: '0' } })),
);

it.each<[string, number, Change]>([
  ['neither the probers nor two peers reach it', 3_000, all()],
  ['another member is slow', 10_000, slowPeer],
  ['one prober gets answers again', 10_000, probers(false, T0 + 9_000)],
  ['only one peer has failed to reach it', 10_000, group(({ cuts }) => ({ cuts: cuts.slice(0, 1) }))],
  ['another member has failed recently', 10_000, memory(2, { owed: { 'probe-a': DEBT } })],
  [
    'a newer member fails too',
    10_000,
    group(({ nodes }) => ({ nodes: { ...nodes, 'i-4': { ...nodes['i-3']!, address: addressOf(4) } } })),
  ],
  ['backups are not in sync', 10_000, resyncing],
  ['the probers can connect to it', 10_000, probers(true)],
])('in the profile fast, when %s, a failing member has a tolerance of %i ms', (_, toleranceMs, change) => {
  const situation = all(fast, probers(false), change)(NEARLY_DUE);
  expect(withWitnessedTolerance(situation.policy, situation.state, situation.observation).silenceToleranceMs).toBe(
    toleranceMs,
  );
});

it.each<[string, boolean, Change]>([
  ['it alone is silent', true, all()],
  ['its host has already declined one', false, host({ killDeadlineMs: T0 + 14_000 })],
  ['one prober gets answers again', false, probers(true, T0 + 9_000)],
  ['the victim of another eviction may still be listed', false, evicting(9)],
  ['the victim of another eviction has left', true, evicting(9, { evictedAtMs: T0 })],
  ['a failover is in progress', false, state({ failover: failoverTo() })],
  ['backups are not in sync', false, resyncing],
  ['another member is slow', false, slowPeer],
  ['the rate limit has been reached', false, policy({ fleetKillsMax: 0 })],
  ['the tolerance has ended after all', false, suspected(3, { ripeAtMs: T0 + 9_000 })],
])('just before its tolerance ends, a member gets a timed kill when %s: %s', (_, isSent, change) => {
  expect(killsOf(planWitnessedKill(tickAfter(all(fast, change), NEARLY_DUE)))).toEqual(isSent ? ['i-3'] : []);
});

it.each<[string, true | undefined, Change]>([
  ['at the first failed round', undefined, suspected(3, { sinceMs: T0 + 9_000, ripeAtMs: T0 + 19_000 })],
  ['just before the tolerance ends', true, all()],
])('a kill that is sent %s is timed, and applies to a busy process too: %s', (_, isTimed, change) => {
  const planned = planWitnessedKill(tickAfter(all(fast, change), NEARLY_DUE));
  const kills = planned?.plan.kind === 'act' ? planned.plan.acts.filter((act) => act.kind === 'kill') : [];
  expect([kills.map(({ evenIfBusy }) => evenIfBusy), planned?.state.witnessedKill?.isTimed]).toEqual([
    [isTimed],
    isTimed,
  ]);
});

it.each<[string, boolean, WitnessedKill]>([
  ['a timed kill is outstanding', false, killOf(3, { isTimed: true })],
  ['the outstanding kill spares a busy process', true, killOf(3)],
  ['SSM has not accepted the timed kill', true, killOf(3, { isTimed: true, commandId: null })],
  ['the timed kill is for another member', true, killOf(9, { isTimed: true })],
  ['the timed kill has expired', true, killOf(3, { isTimed: true, notAfterMs: T0 + 12_000 })],
])('after the tolerance, the usual eviction begins when %s: %s', (_, isBegun, witnessedKill) => {
  expect(planNext(tickAfter(state({ fence: 1, witnessedKill }), HUNG)).state.evictions).toHaveLength(isBegun ? 1 : 0);
});

describe('a conditional kill', () => {
  const sent = state({ witnessedKill: killOf(3) });
  const killed = observed({ commands: [result(3, 'c-1', { status: 'succeeded', detail: 'killed' })] });
  const recordsOf = ({ witnessedKill, evictions, restarts = [] }: State): string[] => [
    ...(witnessedKill === undefined ? [] : ['kill']),
    ...evictions.map(({ fence }) => `eviction ${fence}`),
    ...restarts.map(() => 'restart'),
  ];
  const unknown: Change = (each) => ({ ...each, nodes: each.nodes.slice(0, 2) });

  it.each<[string, string[], Assessment, Change]>([
    ['has no answer yet', ['kill'], HUNG, sent],
    ['has no answer 30 s after it expired', [], HUNG, state({ witnessedKill: killOf(3, { notAfterMs: T0 - 18_000 }) })],
    ['has no answer when an eviction begins', ['eviction 2'], HUNG, all(sent, evicting(3, { fence: 2 }))],
    ['was carried out', ['eviction 1'], HUNG, all(sent, killed)],
    [
      'was carried out with quorum, while the survivors hold all data',
      ['eviction 1'],
      HUNG,
      all(sent, killed, threeCopies),
    ],
    ['was carried out during an eviction', ['eviction 2'], HUNG, all(sent, killed, evicting(3, { fence: 2 }))],
    ['was carried out on an instance that has left the group', [], HUNG, all(sent, killed, unknown)],
    ['was carried out as one of several', ['restart'], HUNG, all(state({ majorityKills: [killOf(3)] }), killed)],
    ['was carried out without quorum', ['eviction 1'], TWO_HUNG, all(sent, killed)],
    [
      'was carried out without quorum, while the survivor holds all data',
      ['restart'],
      TWO_HUNG,
      all(sent, killed, threeCopies),
    ],
  ])('that %s leaves the records %j', (_, records, base, change) => {
    const tick = tickAfter(change, base);
    expect(recordsOf((followWitnessedKills(tick) ?? tick).state)).toEqual(records);
  });

  it.each([
    [1, 'i-3', 'c-2'],
    [2, 'i-3', 'c-1'],
    [1, 'i-2', 'c-1'],
  ])('takes the command id only from its own call (fence number %i on %s: %s)', (fence, instanceId, commandId) => {
    const call = { instanceId, fence, hosts: [], startedAtMs: T0, finishedAtMs: T0, detail: '', commandId: 'c-2' };
    const next = withWitnessedOutcome(sent(HUNG).state, { ...call, kind: 'kill', outcome: 'done' });
    expect(next.witnessedKill?.commandId).toBe(commandId);
  });
});

describe('to restart members that hang together', () => {
  const DROPPED = { 1: 'hung', 10: 'dropped' } as const;
  const BOTH = ['i-2', 'i-3'];
  const unaccepted = state({ majorityKills: [2, 3].map((n) => killOf(n, { isTimed: true, commandId: null })) });
  const accepted = (third: string | null): Change =>
    state({ majorityKills: [killOf(2, { isTimed: true }), killOf(3, { isTimed: true, commandId: third })] });
  const secondDeclined: Change = (each) =>
    state({
      asked: each.state.asked!.map((one) => (one.instanceId === 'i-2' ? { ...one, killDeadlineMs: T0 + 14_000 } : one)),
    })(each);
  const restart = {
    instanceId: 'i-2',
    address: addressOf(2),
    fence: 1,
    cause: 'killed',
    orderId: null,
    commandId: null,
  };
  const restarting = state({ restarts: [{ ...restart, startedAtMs: T0, phase: 'join', phaseSinceMs: T0 }] });

  it.each<[string, string[], Assessment, Change]>([
    ['two of three hang', BOTH, TWO_HUNG, all()],
    ['one host has declined its kill', [], TWO_HUNG, secondDeclined],
    ['SSM has not accepted the kills', BOTH, TWO_HUNG, unaccepted],
    ['SSM has not accepted them 5 s after the tolerance', [], assessmentOf({ 2: HANGS, 3: HANGS }, 16), unaccepted],
    ['one is already being restarted', ['i-3'], TWO_HUNG, restarting],
    ['SSM has accepted both kills', [], TWO_HUNG, accepted('c-2')],
    ['SSM has accepted only one kill', ['i-3'], TWO_HUNG, accepted(null)],
    ['the tolerance of one has not ended', [], TWO_HUNG, suspected(2, { ripeAtMs: T0 + 13_000 })],
    ['one host has no SSM agent', [], TWO_HUNG, thirdInstance({ agentOnline: false })],
    ['both answer with errors', [], TWO_HUNG, all(...[2, 3].map((n) => suspected(n, { evidence: 'fault' })))],
    ['one has crashed', ['i-3'], assessmentOf({ 2: { 1: 'down' }, 3: HANGS }), all()],
    ['one is being evicted', [], TWO_HUNG, evicting(2)],
    [
      'an instance that never joined hangs too',
      BOTH,
      assessmentOf({ 2: HANGS, 3: HANGS, 4: { [-3]: 'island', 1: 'dropped' } }),
      all(),
    ],
    ['only one hangs, outside the cluster', [], assessmentOf({ 3: DROPPED }), all()],
    ['two of five hang in the cluster', [], assessmentOf({ 2: HANGS, 3: HANGS }, 12, 5), all()],
    ['two of five hang outside the cluster', BOTH, assessmentOf({ 2: DROPPED, 3: DROPPED }, 12, 5), all()],
  ])('when %s, commands are sent to %j', (_, victims, base, change) => {
    expect(killsOf(planMajorityRestart(tickAfter(all(threeCopies, change), base)))).toEqual(victims);
  });
});
