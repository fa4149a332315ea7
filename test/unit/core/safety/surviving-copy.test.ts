/** Members that hang together are restarted only if a reliable survivor holds a copy of all data (I13). */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Instance, Inventory } from '../../../../src/core/model/observed/inventory.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { Backups, GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Policy } from '../../../../src/core/policy.ts';
import { blocksFor } from '../../../../src/core/safety/permit.ts';
import { all, type Change, memory, node, observed } from '../../../support/core/changes.ts';
import { instance, inventoryOf, T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide, type Timeline } from '../../../support/core/timeline.ts';

/** The assessment after 12 s. Kills are disabled until then, so that the faulty members are still present. */
const assess = (nodes: Timeline['nodes'], more: Partial<Timeline> = {}): Assessment => {
  const { situation } = decide({ nodes, untilS: 12, policy: { fleetKillsMax: 0 }, ...more });
  return { ...situation, policy: { ...situation.policy, fleetKillsMax: 3 } };
};
const NOW_MS = T0 + 12_000;
const SUSPICION = { evidence: 'silence', sinceMs: T0, ripeAtMs: T0 + 99_000, cause: '' } as const;
const LATE = { sinceMs: T0, seenAtMs: NOW_MS, tookMs: 900 };
const SPOT = { impairments: [{ kind: 'spotNotice', code: 'terminate', atMs: null }] } as const;
const withPolicy =
  (change: Partial<Policy>): Change =>
  (each) => ({ ...each, policy: { ...each.policy, ...change } });
const withGroup =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: withActiveGroup(each.state, change) });
const withBackups =
  (change: Partial<Backups>): Change =>
  (each) =>
    withGroup({ backups: { ...activeGroupState(each.state).backups!, ...change } })(each);
const withInstances = (changes: Record<number, Partial<Instance>>, more: Partial<Inventory> = {}): Change => {
  const instances = [1, 2, 3].map((n) => instance(n, changes[n]));
  return observed({ inventory: { ok: true, value: inventoryOf(instances, { readAtMs: NOW_MS, ...more }) } });
};

const hung = assess({ 2: { 1: 'hung' }, 3: { 1: 'hung' } });
const { backups, nodes } = activeGroupState(hung.state);
const uncounted = backups!.members;
const members = uncounted.map((each) => ({ ...each, group: each.address }));
const rechecked = (answers: string): Change => memory(3, { rechecks: { seenAtMs: NOW_MS, answers } });
const configReadAt = (readAtMs: number): Change =>
  memory(1, { backupConfig: { askedAtMs: readAtMs, readAtMs, answer: 'backups=2 groups=no' } });
const counted = all(withBackups({ members, copies: 3 }), configReadAt(T0));
const allowed = withPolicy({ restartMajority: true });
const base = all(counted, allowed, rechecked('000'))(hung);
const blocksOfKill = (situation: Assessment) =>
  blocksFor(withFacts(situation), { kind: 'kill', purpose: 'majority', instanceId: 'i-3' });

const SHORTAGE = { shortage: { of: 'heap', inMs: 60_000 } } as const;
const heap = (full: number): Change => memory(1, { filling: { classes: [], heap: [{ atS: T0 / 1_000, full }] } });
const g1Old = (full: number): Change =>
  memory(1, { filling: { classes: [], heap: [], g1Old: [{ atS: T0 / 1_000, full }] } });
const { streaks } = nodes['i-3']!;
const unreached = { 'probe-a': { ...streaks['probe-a']!, reached: false } };
const owed = { 'probe-a': { failedMs: 500, faultMs: null, sinceMs: T0, owedMs: 500, atMs: T0 } };

it.each<[string, Change]>([
  ['every member holds a copy', all()],
  ['only a hung member is short of memory', node(3, SHORTAGE)],
  ['the heap of the survivor is 80 % full', heap(8_000)],
  ["G1's old generation of the survivor is 90 % full", g1Old(9_000)],
])('two of three members are killed together when %s', (_, change) => {
  expect(blocksOfKill(change(base))).toEqual([]);
});

it.each<[string, string, Change]>([
  ['the fleet has not opted in', 'does not allow', all(() => hung, counted, rechecked('000'))],
  ['the fleet prefers data', 'does not allow', withPolicy({ prefer: 'data' })],
  ['the victim was not counted', 'unconfirmed', withBackups({ members: members.slice(0, 2) })],
  [
    'the survivor joined after the count',
    'unconfirmed',
    withBackups({ members: [uncounted[0]!, ...members.slice(1)] }),
  ],
  [
    'the instance of the survivor cannot be read',
    'cannot be evaluated',
    withInstances({}, { instances: [instance(2), instance(3)] }),
  ],
  ['the backup count of the survivor is a day old', 'outdated', configReadAt(T0 - 86_400_000)],
  ['the survivor is running out of memory', 'short of memory', node(1, SHORTAGE)],
  ['the heap of the survivor is over 80 % full', 'short of memory', heap(8_001)],
  ["G1's old generation of the survivor is over 90 % full", 'short of memory', g1Old(9_001)],
  ['the survivor is terminating', 'impaired or leaving', withInstances({ 1: { lifecycle: 'Terminating' } })],
  ['the survivor has a Spot notice', 'impaired or leaving', withInstances({ 1: SPOT })],
  [
    'the survivor is being replaced',
    'impaired or leaving',
    withInstances({ 1: { lifecycle: 'Standby', isRetiring: true } }),
  ],
  ['the survivor cannot reach a peer', 'steadily', memory(1, { condition: 'Severed' })],
  ['the survivor has only just recovered', 'steadily', memory(1, { worksSinceMs: NOW_MS })],
  ['one prober cannot reach the survivor', 'steadily', memory(1, { streaks: unreached })],
  ['the survivor responds late', 'steadily', memory(1, { late: LATE })],
  ['the survivor has recently missed a probe', 'steadily', memory(1, { owed })],
  ['one prober never connected to the victim', 'cut off', memory(3, { streaks: { ...streaks, ...unreached } })],
  ['the victim has not been rechecked', 'only be slow', all(() => hung, counted, allowed)],
  ['the victim has answered a recheck', 'only be slow', rechecked('010')],
  ['the victim has been responding late', 'only be slow', memory(3, { late: LATE })],
])('they are spared when %s', (_, reason, change) => {
  expect(blocksOfKill(change(base))).toMatchObject([{ rail: 'I13', reason: expect.stringContaining(reason) }]);
});

it('two of four members are spared while one survivor is suspected, although the other holds a copy', () => {
  const four = assess({ 2: { 1: 'hung' }, 3: { 1: 'hung' } }, { size: 4 });
  const synced = activeGroupState(four.state).backups!.members.map((each) => ({ ...each, group: each.address }));
  const suspected = all(
    counted,
    withBackups({ members: synced, copies: 4 }),
    allowed,
    node(1, { suspicion: SUSPICION }),
  );
  expect(blocksOfKill(suspected(four))).toMatchObject([
    { reason: expect.stringContaining('i-1 has not been steadily') },
  ]);
});
