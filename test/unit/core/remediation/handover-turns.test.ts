/** When a handover begins, when it stops the next member, and how it follows that stop. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { ActionOutcome, Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import type { ProbeResult } from '../../../../src/core/model/observed/probes.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { Handover } from '../../../../src/core/model/stored/departures.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { planHandover, withHandoverOutcome } from '../../../../src/core/remediation/operations/handover.ts';
import { all, type Change, evicting, memory, observed, state } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const NOW_MS = w.T0 + 2_000;
const notice = (inS: number): Partial<Instance> => ({
  impairments: [{ kind: 'spotNotice', code: 'marked-for-termination', atMs: NOW_MS + 1_000 * inS }],
});
/** Five instances. Unless `changes` says otherwise, AWS reclaims the last two in 100 s. */
const group = (changes: Record<number, Partial<Instance>> = {}, desired = 5): Change => {
  const instances = [1, 2, 3, 4, 5].map((n) => w.instance(n, changes[n] ?? (n > 3 ? notice(100) : {})));
  return observed({ inventory: { ok: true, value: w.inventoryOf(instances, { desired, readAtMs: NOW_MS }) } });
};
const RECLAIMED = group()(decide({ size: 5, nodes: {}, untilS: 2 }).situation);
const planOf = (situation: Assessment) => planHandover(tickOf(withFacts(situation)));

const FOURTH = { instanceId: 'i-4', address: w.addressOf(4) };
const BEGUN: Handover = { sinceMs: NOW_MS - 30_000, leavers: ['i-4', 'i-5'], members: 5 };
const PAUSED = observed({ pause: { by: 'ana', reason: 'work', atMs: w.T0, untilMs: null } });

describe('when AWS reclaims two members', () => {
  const answering =
    (copies?: ProbeResult['copies']): Change =>
    (each) => {
      const answer = (before: ProbeResult): ProbeResult => {
        const { copies: _, ...finding } = before;
        return { ...finding, ...(copies && { copies }) };
      };
      const rounds = each.observation.rounds.map((round) =>
        'findings' in round
          ? {
              ...round,
              findings: Object.fromEntries(Object.entries(round.findings).map(([id, one]) => [id, answer(one)])),
            }
          : round,
      );
      return observed({ rounds })(each);
    };
  const terminating = { lifecycle: 'Terminating' };
  const hooked = group({ 3: { lifecycle: 'Terminating:Wait' }, 4: terminating, 5: terminating });
  const begun = state({ handover: BEGUN });

  it.each<[string, string | undefined, string[], Change]>([
    ['the members report on their backups', undefined, ['i-4'], all()],
    ['they have not reported yet', undefined, [], answering()],
    ['they report late', undefined, ['i-4'], begun],
    ['they never report', 'unreadable', [], all(begun, answering())],
    ['they cannot tell', 'unreadable', [], all(begun, answering({ areMade: true, ageMs: 0, isUntold: true }))],
    ['there is no time for the second', 'late', ['i-4'], group({ 4: notice(5), 5: notice(5) })],
    ['only the first is overdue', undefined, ['i-4'], group({ 4: notice(-1) })],
    ['another member is being evicted', undefined, [], evicting(1)],
    ['a notice can no longer be read', undefined, [], all(begun, group({ 5: { areImpairmentsUnread: true } }))],
  ])('and %s, the handover has the problem %s and deregisters %j', (_, problem, deregistered, change) => {
    const { handover, aside } = planOf(change(RECLAIMED))!.state;

    expect(handover!.problem).toBe(problem);
    expect(aside.map(({ instanceId }) => instanceId)).toEqual(deregistered);
  });

  it.each<[string, Change]>([
    ['the group is scaled to zero', group({}, 0)],
    ['a lifecycle hook is in charge of them', hooked],
  ])('and %s, there is no handover', (_, change) => {
    expect(planOf(change(RECLAIMED))).toBeNull();
  });
});

describe('a deregistered member', () => {
  const outFor = (ms: number): Change =>
    state({ handover: { ...BEGUN, turn: { ...FOURTH, outSinceMs: NOW_MS - ms } } });
  const syncing =
    (change: Partial<GroupState>): Change =>
    (each) =>
      state(w.withActiveGroup(each.state, change))(each);
  const backups = { ...activeGroupState(RECLAIMED.state).backups!, askingSinceMs: NOW_MS };

  it.each<[string, string[], Change]>([
    ['has drained, with backups in sync', ['stop'], all()],
    ['may still have open requests', [], outFor(1_000)],
    ['waits for the backups after the previous stop', [], syncing({ resync: { sinceMs: NOW_MS, safeRounds: 0 } })],
    ['waits for backups that were reported out of sync', [], syncing({ backups })],
  ])('that %s gets %j', (_, expected, change) => {
    expect(w.actionKindsOf(planOf(all(outFor(20_000), change)(RECLAIMED))?.plan)).toEqual(expected);
  });
});

const stopping = (commandId: string | null, agoMs = 1_000, member = FOURTH): Handover => ({
  ...BEGUN,
  turn: { ...member, stop: { fence: 1, atMs: NOW_MS - agoMs, commandId } },
});

describe('after the stop was planned', () => {
  const stopped = group()(decide({ size: 5, nodes: { 4: { 1: 'down' } }, untilS: 2 }).situation);
  const ended: Change = all(() => stopped, memory(4, { listedSinceMs: null }), state({ handover: stopping('stop') }));
  const sent = (...stop: Parameters<typeof stopping>): Change => state({ handover: stopping(...stop) });
  const record = { ...FOURTH, fence: 1, because: '', orderId: null, startedAtMs: w.T0, desired: 5, veterans: [] };
  const retiring = state({
    retirement: { ...record, phase: 'spare', phaseSinceMs: w.T0, isAsked: true, commandId: null },
  });
  const failed = observed({ commands: [w.result(4, 'stop', { status: 'failed', detail: '' })] });

  it.each<[string, string, Change]>([
    ['the member still runs', 'waits', all()],
    ['the member is unlisted, but still responds', 'waits', memory(4, { listedSinceMs: null })],
    ['the member still runs, and is being replaced gracefully', 'waits', retiring],
    ['SSM has not accepted the stop', 'stop', sent(null)],
    ['SSM has not accepted the stop, and Quorate is paused', 'waits', all(sent(null), PAUSED)],
    ['SSM never accepted the stop', 'stopFailed', sent(null, 15_000)],
    ['the stop has failed', 'stopFailed', failed],
    ['the member is down, but still listed', 'waits', all(ended, memory(4, { listedSinceMs: w.T0 }))],
    ['the member has ended', 'replace', ended],
    ['it has ended, and is being replaced gracefully', 'evicts', all(ended, retiring)],
    [
      'it has ended, and its instance is terminating',
      'moves on',
      all(ended, group({ 4: { lifecycle: 'Terminating' } })),
    ],
    ['it has ended, and Quorate is paused', 'moves on', all(ended, PAUSED)],
    ['it ended long ago', 'moves on', all(ended, sent('stop', w.POLICY.stopDeadlineMs))],
    ['its instance is gone', 'moves on', sent('stop', 1_000, { instanceId: 'i-9', address: w.addressOf(9) })],
  ])('and %s: %s', (_, expected, change) => {
    const { plan, state: next } = planOf(all(sent('stop'), change)(RECLAIMED))!;
    const { problem, turn } = next.handover!;
    const outcome = next.evictions.length > 0 ? 'evicts' : (w.actionKindsOf(plan)[0] ?? problem);

    expect(outcome ?? (turn ? 'waits' : 'moves on')).toBe(expected);
  });
});

it.each<[string, string | null | undefined, Handover, Partial<ActionOutcome>]>([
  ['its own stop', 'c-1', stopping(null), {}],
  ['the stop of another member', null, stopping(null), { instanceId: 'i-1' }],
  ['a kill of the same member', null, stopping(null), { kind: 'kill' }],
  ['a stop that it has not planned', undefined, { ...BEGUN, turn: FOURTH }, {}],
])('after %s, a handover follows the command %s', (_, expected, handover, change) => {
  const call = { instanceId: 'i-4', fence: 1, hosts: [], startedAtMs: NOW_MS, finishedAtMs: NOW_MS, detail: '' };
  const outcome: ActionOutcome = { ...call, kind: 'stop', outcome: 'done', commandId: 'c-1', ...change };

  expect(withHandoverOutcome({ ...RECLAIMED.state, handover }, outcome).handover?.turn?.stop?.commandId).toBe(expected);
});
