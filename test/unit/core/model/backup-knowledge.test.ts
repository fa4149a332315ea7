/** What Quorate concludes about backups from the hosts' answers and the entry counts. */
import { expect, it } from 'vitest';
import { backupConfigOf } from '../../../../src/core/model/backup-config.ts';
import { backupCountOf, withBackupReading } from '../../../../src/core/model/backup-count.ts';
import { copyRemains, mapsLackingCopies } from '../../../../src/core/model/copies.ts';
import { describeWrongMapNames, otherMapsInUse } from '../../../../src/core/model/map-sizes.ts';
import { isEmptyAfterCrashes, isRestarting } from '../../../../src/core/model/restarts.ts';
import { activeGroupState, type State, withNode } from '../../../../src/core/model/state.ts';
import type { Backups, CountedEntries } from '../../../../src/core/model/stored/group.ts';
import type { Restart } from '../../../../src/core/model/stored/restart.ts';
import { addressOf, idOf, quorate, T0, withActiveGroup } from '../../../support/core/observations.ts';

const HOUR_MS = 3_600_000;
const QUORATE = quorate();
const configured = (answer: string): State =>
  withNode(QUORATE, 'i-1', { backupConfig: { askedAtMs: T0, readAtMs: T0, answer } });
const withBackups = (state: State, change: Partial<Backups>): State =>
  withActiveGroup(state, { backups: { ...activeGroupState(state).backups!, ...change } });

it.each<[string, number, string | null]>([
  ['backups=1 groups=no', 0, null],
  ['backups=1 groups=no', 4, 'pending'],
  ['backups=1 groups=no async', 0, 'async'],
  ['backups=1 groups=no nostats', 0, 'nostats'],
  ['lite', 0, 'lite'],
  ['second', 0, 'second'],
  ['something else', 0, 'unread'],
])('the answer "%s", %i hours old, has the problem %s', (answer, hours, expected) => {
  const config = backupConfigOf(activeGroupState(configured(answer)).nodes['i-1']!, T0 + hours * HOUR_MS);

  expect(typeof config === 'string' ? config : config.problem).toBe(expected);
});

const shortBy = (missing: number, times: number): CountedEntries['short'] => [
  { name: 'm', owned: 10_000, missing, times },
];
/** The third count of maps with these backup counts. */
const counted = (backupCounts: number[], short: CountedEntries['short'] = []): CountedEntries => {
  const largest = backupCounts.map((backupCount, at) => ({ name: `m${at}`, owned: 10_000, backupCount }));
  return { atMs: T0, times: 3, copies: 2, short, largest };
};

it.each<[string, number, CountedEntries['short']]>([
  ['a few backups in one count', 0, shortBy(5, 1)],
  ['a few backups in every count', 1, shortBy(5, 3)],
  ['many backups in one count', 1, shortBy(500, 1)],
])('when a map lacks %s, %i maps are not relied on', (_, expected, short) => {
  expect(mapsLackingCopies({ counts: counted([1], short) })).toHaveLength(expected);
});

const LACKING = shortBy(500, 3);
const readByDoctor = (count: number, agoMs = 0): Partial<State> => ({ backupCount: { count, atMs: T0 - agoMs } });

it.each<[number, string, number | 'assumed', [CountedEntries, Partial<State>?]]>([
  [2, 'the counts agree', 2, [counted([2])]],
  [2, 'a map lacks copies', 'assumed', [counted([2], LACKING)]],
  [2, 'a map has fewer in effect', 'assumed', [counted([2, 1])]],
  [2, 'doctor has read 3 today', 3, [counted([2]), readByDoctor(3)]],
  [2, 'doctor has read 3 last week', 2, [counted([2]), readByDoctor(3, 168 * HOUR_MS)]],
  [0, 'no map has backups', 0, [counted([0])]],
  [0, 'another map has backups', 'assumed', [counted([0, 1])]],
  [0, 'doctor has read 0, and a map lacks copies', 0, [counted([0, 1], LACKING), readByDoctor(0)]],
])('when %i backups are configured and %s, the backup count is %s', (backups, _, expected, [counts, change]) => {
  const state = withBackups(configured(`backups=${backups} groups=no`), { counts });

  const { count, isAssumed } = backupCountOf({ ...state, ...change }, T0);

  expect(isAssumed ? 'assumed' : count).toBe(expected);
});

it.each<[number, number | null, boolean]>([
  [0, 500, true],
  [0, null, true],
  [0, 0, false],
  [20, 500, false],
])('with %i entries in the session map and %s in another, a wrong name is suspected: %s', (named, other, expected) => {
  const maps = [
    { name: 'sessions', size: named, isNamed: true },
    { name: 'other', size: other, isNamed: false },
  ];

  expect(describeWrongMapNames(maps) !== null).toBe(expected);
});

it('a session map is not among the maps that replication leaves behind', () => {
  const maps = [
    { name: 'sessions', size: 20, isNamed: true },
    { name: 'carts', size: 5, isNamed: false },
  ];

  expect(otherMapsInUse(maps)).toMatchObject([{ name: 'carts' }]);
});

const crash = (n: number, change: Partial<Restart> = {}): Restart => {
  const times = { startedAtMs: T0, phaseSinceMs: T0 };
  return {
    instanceId: idOf(n),
    address: addressOf(n),
    fence: 1,
    cause: 'crashed',
    orderId: null,
    phase: 'rejoined',
    commandId: null,
    ...times,
    ...change,
  };
};

it.each<[string, boolean, Partial<Restart>, Partial<Backups>]>([
  ['another crashed with it', true, {}, {}],
  ['another was rebooted with it', true, { cause: 'rebooted' }, {}],
  ['another was killed with it because both hung', true, { cause: 'hung', isOfMajority: true }, {}],
  ['backups were last in sync without it', false, {}, { members: [{ address: addressOf(1), sinceMs: 0 }] }],
  ['another crashed a minute before', false, { startedAtMs: T0 - 60_000 }, {}],
  ['backups are in sync again', false, {}, { askingSinceMs: null }],
  [
    'backups were in sync with its new process',
    false,
    {},
    { members: [{ address: addressOf(3), sinceMs: T0 + 9_000 }] },
  ],
])('when a member has crashed and %s, it counts as empty: %s', (_, expected, other, backups) => {
  const state = withBackups({ ...QUORATE, restarts: [crash(2, other), crash(3)] }, { askingSinceMs: T0, ...backups });

  expect(isEmptyAfterCrashes(state, 'i-3')).toBe(expected);
});

it.each([
  ['start', true],
  ['failed', false],
] as const)('a restart in the phase %s is under way: %s', (phase, expected) => {
  expect(isRestarting({ restarts: [crash(3, { phase })] }, 'i-3')).toBe(expected);
});

it.each([
  ['i-1', 2],
  ['i-9', undefined],
])('a backup count that was read from %s is stored as %s', (instanceId, count) => {
  expect(withBackupReading(QUORATE, { atMs: T0, count: 2, instanceIds: [instanceId] }).backupCount?.count).toBe(count);
});

it.each<[string, string, Pick<Backups, 'copies'>, { group?: string }]>([
  ['two copies were counted', 'yes', { copies: 2 }, { group: 'a' }],
  ['none were counted', 'unknown', {}, { group: 'a' }],
  ['the count does not cover it', 'unknown', { copies: 2 }, {}],
])('when a member is lost and %s, a copy remains: %s', (_, answer, backups, lost) => {
  expect(copyRemains(backups, [lost])).toBe(answer);
});
