/** When a silent or absent member is rechecked or waited for, and when a removal waits for backups (I2, I4, I13, I15). */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import type { HostReport } from '../../../../src/core/model/stored/host-record.ts';
import { blocksFor } from '../../../../src/core/safety/permit.ts';
import { symptomOf } from '../../../../src/core/safety/remedy.ts';
import { isAwaitedLastCopy, withRechecksDue } from '../../../../src/core/safety/silent-member.ts';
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
import { addressOf, result, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, PARTLY_STALLED, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const NOW_MS = T0 + 12_000;
/** The assessment after 12 s. Kills are disabled, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes']): Assessment =>
  decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 } }).situation;
const hung = assess({ 3: { 1: 'hung' } });
const stalled = assess({ 3: { 1: STALLED } });
const dropped = assess({ 3: { 1: 'hung', 10: 'dropped' } });
const down = assess({ 3: { 1: 'down' } });

const group =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change) });
const neverSynced: Change = (each) =>
  group({ backups: { ...activeGroupState(each.state).backups!, members: [] } })(each);
const peerRestarted = memory(2, { uuidSinceMs: T0 });
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0, cause: '' } as const;
const isBlockedBy = (rule: string, situation: Assessment): boolean =>
  blocksFor(withFacts(situation), { kind: 'kill', purpose: 'eviction', instanceId: 'i-3' }).some(
    ({ rail }) => rail === rule,
  );

const killing = (outcome: 'done' | 'failed'): Change =>
  evicting(3, { rungs: [{ rung: 'kill', outcome, startedAtMs: T0, deadlineMs: T0, detail: '', commandId: null }] });

it.each<[string, boolean, Change]>([
  ['nothing else is known', true, all()],
  ['it answers wrongly', false, node(3, { suspicion: { ...SUSPICION, evidence: 'fault' } })],
  ['its instance is stopped', false, thirdInstance({ ec2State: 'stopped' })],
  ['it has been killed', false, killing('done')],
  ['its kill has failed', true, killing('failed')],
  ['its eviction has not killed it yet', true, evicting(3, { confirmedAtMs: null })],
  ['another member has been killed', true, evicting(2)],
])('a silent member that may hold the last copy is rechecked when %s: %s', (_, isDue, change) => {
  const situation = withFacts(all(peerRestarted, change)(hung));
  expect(withRechecksDue(situation, situation.state).rechecksDue).toEqual(isDue ? ['i-3'] : undefined);
});

it('a member of the old group that was never rechecked is not rechecked while that group drains', () => {
  const planned = state({ active: 'green', failover: { ...failoverTo(), phase: 'drain' } })(hung);
  expect(withRechecksDue(hung, planned.state).rechecksDue).toBeUndefined();
});

it.each<[string, boolean, Change]>([
  ['its data has a backup', false, all()],
  ['backups were never in sync', true, neverSynced],
  ['a peer has restarted', true, peerRestarted],
])('the eviction of a dropped member waits for a recheck when %s: %s', (_, waits, change) => {
  expect(isBlockedBy('I2', all(observed({ rechecks: [] }), change)(dropped))).toBe(waits);
});

it.each<[string, boolean, Change]>([
  ['a peer has restarted', true, peerRestarted],
  ['a peer has restarted, but it answers late', false, all(peerRestarted, node(3, { isResponsive: true }))],
  ['a peer has restarted, and it is no longer listed', true, all(peerRestarted, memory(3, { listedSinceMs: null }))],
  ['backups were never in sync', false, all(neverSynced, group({ resync: null }))],
  ['backups were never in sync, and a member has just left', true, neverSynced],
  ['backups were never in sync, and a peer is failing', true, all(neverSynced, node(2, { suspicion: SUSPICION }))],
])('a silent member is waited for when %s: %s', (_, isAwaited, change) => {
  const situation = withFacts(all(group({ resync: { sinceMs: T0, safeRounds: 0 } }), change)(hung));
  expect(isAwaitedLastCopy(situation, situation.nodes[2]!.facts)).toBe(isAwaited);
});

it.each<[string, boolean, Assessment]>([
  ['stalled', false, stalled],
  ['failing, and cut off from its peers', false, node(3, { suspicion: { ...SUSPICION, evidence: 'fault' } })(hung)],
  ['failing, but reached by its peers', true, node(3, { suspicion: { ...SUSPICION, evidence: 'fault' } })(stalled)],
])('the eviction of a member that is %s waits for backups to re-replicate: %s', (_, waits, situation) => {
  expect(isBlockedBy('I4', group({ resync: { sinceMs: NOW_MS, safeRounds: 0 } })(situation))).toBe(waits);
});

const reported = (change: Partial<HostReport>): Change =>
  host({ report: { askedAtMs: NOW_MS, service: 'stopped', startedAtMs: null, ...change } });
const KILL = {
  rung: 'kill',
  startedAtMs: T0,
  deadlineMs: NOW_MS + 1,
  outcome: 'pending',
  detail: '',
  commandId: 'kill',
} as const;
const restarting = (phase: 'stop' | 'start'): Change => {
  const record = { fence: 1, instanceId: 'i-3', address: addressOf(3), orderId: null, commandId: null };
  return state({ restarts: [{ ...record, cause: 'commanded', startedAtMs: T0, phase, phaseSinceMs: T0 }] });
};

it.each<[string, boolean, Change]>([
  ['nothing else is known', true, all()],
  ['its service has failed', false, reported({ service: 'failed' })],
  ['Quorate has stopped its service', false, reported({ isOwnStop: true })],
  ['it is still listed', false, memory(3, { listedSinceMs: T0 })],
  [
    'it is listed only because the master is failing',
    true,
    all(memory(3, { listedSinceMs: T0 }), host({}, { masterFailedAtMs: NOW_MS })),
  ],
  ['a restart is stopping it', true, restarting('stop')],
  ['it ran out of memory during that stop', false, all(restarting('stop'), host({ isExhausted: true }))],
  ['a restart is starting it after it ran out of memory', true, all(restarting('start'), host({ isExhausted: true }))],
  [
    'it has rebooted since its kill',
    true,
    all(evicting(3, { rungs: [{ ...KILL, outcome: 'done', deadlineMs: T0 }] }), host({}, { changedAtMs: NOW_MS })),
  ],
  [
    'its host has just confirmed the kill',
    false,
    all(
      evicting(3, { rungs: [KILL] }),
      observed({ commands: [result(3, 'kill', { status: 'succeeded', detail: '' })] }),
    ),
  ],
])('a member without a process has its restart grace when %s: %s', (_, hasGrace, change) => {
  expect(isBlockedBy('I15', change(down))).toBe(hasGrace);
});

it.each([
  ['Island', 'isolation'],
  ['Zombie', 'isolation'],
  ['Healthy', null],
] as const)('a suspected member that responds and is diagnosed as %s has the symptom %s', (condition, symptom) => {
  expect(symptomOf({ ...hung.nodes[2]!, isResponsive: true, condition })).toBe(symptom);
});

it('a member whose peer has stalled since they dropped it is evicted without a wait', () => {
  expect(isBlockedBy('I13', assess({ 2: { 10: PARTLY_STALLED }, 3: { 1: 'hung', 10: 'dropped' } }))).toBe(false);
});

it('a stalled member is protected from a failover for the most specific reason', () => {
  const remedy = { fence: 1, instanceId: 'i-2', symptom: 'stall', seenAtMs: NOW_MS };
  const rulesOf = (situation: Assessment) =>
    blocksFor(withFacts(situation), { kind: 'kill', purpose: 'failover', instanceId: 'i-3' }).map(({ rail }) => rail);
  expect([rulesOf(stalled), rulesOf(state({ remedy })(stalled))]).toEqual([['I13'], ['I14']]);
});
