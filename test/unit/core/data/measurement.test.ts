/** When the departure of a member counts as measured, and what the measurement says of its data. */
import { describe, expect, it } from 'vitest';
import { lostPartitionsOf } from '../../../../src/core/data/lost-partitions.ts';
import { copiedLeaversOf, isMeasured } from '../../../../src/core/data/measurement.ts';
import type { Promotions } from '../../../../src/core/model/observed/probes.ts';
import type { State } from '../../../../src/core/model/state.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const FIVE = [1, 2, 3, 4, 5];
const FOUR = [1, 2, 3, 4];
/** Nothing is evicted, so that the leavers stay known. */
const POLICY = { ...w.EVICTIONS_ONLY, fleetKillsMax: 0 };
const atS = (s: number): number => T0 + s * 1_000;

interface Promotion {
  readonly s: number;
  readonly lostBackups: number;
  readonly partitions: readonly number[];
}
const promoted = (lostBackups: number, s = 1): Promotion => ({ s, lostBackups, partitions: [3, 4] });

/** What a prober that has listened since second `fromS` reports in second `s`. */
const heard = (s: number, promotions: readonly Promotion[] = [], fromS = -600): Promotions => ({
  listenedMs: (s - fromS) * 1_000,
  completeAgoMs: 0,
  partitionCount: 271,
  batches: promotions.filter((each) => each.s <= s).map((each) => ({ ...each, ageMs: (s - each.s) * 1_000 })),
});
const member = (listed: readonly number[], promotions?: Promotions): ProbeResponses => ({
  ...w.works(...listed),
  ...(promotions && { promotions }),
});

interface Case {
  /** What member 1 has taken over. Default: partitions whose first backup it had. */
  readonly promotions?: readonly Promotion[];
  /** The members that the cluster lists. Default: member 5 crashes in second 1. */
  readonly listed?: (s: number) => readonly number[];
  /** The members that differ from a survivor that is heard, or from a crashed leaver. */
  readonly others?: (s: number) => Readonly<Record<number, ProbeResponses>>;
  /** The backups of the session maps, and the counted copies of the map with the fewest. `null`: unconfirmed. */
  readonly backups?: number | null;
  readonly copies?: number | null;
}

const SYNCED = { sights: Object.fromEntries(FIVE.map((n) => [n, w.inSync(...FIVE)])) };
const HEALTHY = w.play([{ fromMs: atS(-20), scene: SYNCED }], T0).at(-1)!.state;

const stateAt = (untilS: number, given: Case): State => {
  const { promotions = [promoted(0)], listed = () => FOUR, others = () => ({}), backups = 1, copies = 2 } = given;
  const scenes = Array.from({ length: untilS }, (_, at) => at + 1).map((s) => {
    const sightOf = (n: number): ProbeResponses =>
      listed(s).includes(n) ? member(listed(s), heard(s, n === 1 ? promotions : [])) : w.killed;
    const sights = { ...Object.fromEntries(FIVE.map((n) => [n, sightOf(n)])), ...others(s) };
    return { fromMs: atS(s), scene: { sights, inventory: { desired: 5 } } };
  });
  const state = {
    ...(copies === null ? HEALTHY : w.withCopies(HEALTHY, copies)),
    ...(backups !== null && { backupCount: { count: backups, atMs: T0 } }),
  };
  return w.play(scenes, atS(untilS), { policy: POLICY, state }).at(-1)!.state;
};

const resultAt = (untilS: number, given: Case) => {
  const state = stateAt(untilS, given);
  const measurement = state.summary!.measurement!;
  const { lost, doubtful } = lostPartitionsOf(measurement);
  const status = isMeasured(measurement) ? 'measured' : measurement.open === undefined ? 'not measured' : 'open';
  return { status, lost, doubtful, copied: copiedLeaversOf(state) };
};

it('nothing is recorded while no member leaves', () => {
  expect(stateAt(5, { listed: () => FIVE, promotions: [] }).summary?.measurement).toBeUndefined();
});

describe('a departure', () => {
  const second = (sight: (s: number) => ProbeResponses): Case => ({ others: (s) => ({ 2: sight(s) }) });
  const late = second((s) => member(FOUR, heard(s, [], 1)));
  const silentUntil = (endS: number) => second((s) => (s < endS ? w.hung : member(FOUR, heard(s))));
  const sixFrom = (s: number, fromS: number): readonly number[] => (s < fromS ? FOUR : [...FOUR, 6]);
  const newcomer: Case = {
    listed: (s) => sixFrom(s, 3),
    others: (s) => ({
      // Member 2 is heard only after the newcomer has joined.
      2: member(sixFrom(s, 3), { ...heard(s), completeAgoMs: s < 8 ? 60_000 : 0 }),
      ...(s >= 3 && { 6: member(sixFrom(s, 3), heard(s, [], 3)) }),
    }),
  };

  it.each<[string, number, string, Case]>([
    ['the survivors may not have promoted yet', 1, 'open', {}],
    ['every survivor was heard', 4, 'measured', {}],
    ['a listener began just before it', 4, 'measured', second((s) => member(FOUR, heard(s, [], 0)))],
    ['a listener began too late', 10, 'open', late],
    ['a listener began too late', 20, 'not measured', late],
    ['a survivor has no listener', 20, 'not measured', second(() => member(FOUR))],
    ['a survivor is silent', 40, 'open', silentUntil(99)],
    ['a silent survivor is heard again', 40, 'measured', silentUntil(30)],
    ['partitions still lack an owner', 20, 'open', second((s) => member(FOUR, { ...heard(s), completeAgoMs: 60_000 }))],
    ['only a newcomer was not heard from before it', 10, 'measured', newcomer],
    ['the cluster has a member outside the group', 20, 'not measured', { listed: () => [...FOUR, 9] }],
  ])('when %s, is after %i s: %s', (_, s, status, given) => {
    expect(resultAt(s, given)).toMatchObject({ status, copied: status === 'measured' ? ['i-5'] : [] });
  });

  it('keeps the partitions that were heard of, although it is not measured', () => {
    expect(resultAt(20, { ...late, promotions: [promoted(1)] })).toMatchObject({ status: 'not measured', lost: 2 });
  });
});

describe('a measured departure', () => {
  const apart: Case = { others: (s) => ({ 5: s < 3 ? w.hung : member([5], heard(s, [promoted(3, 3)])) }) };

  it.each<[string, [number, number], boolean, Case]>([
    ['the first backup has taken over', [0, 0], true, {}],
    ['the only backup was gone too', [2, 0], false, { promotions: [promoted(1)] }],
    ['the second of two backups has taken over', [0, 0], true, { promotions: [promoted(1)], backups: 2, copies: 3 }],
    ['it has, but another map has one backup', [0, 0], false, { promotions: [promoted(1)], backups: 2 }],
    ['another map has no backups', [0, 0], false, { copies: 1 }],
    ['the sessions have no backups', [2, 0], false, { backups: 0, copies: 1 }],
    ['the copies were never counted', [0, 0], false, { copies: null }],
    ['the backup count is unconfirmed', [0, 0], false, { backups: null, copies: null }],
    ['it is, and one backup was gone', [2, 2], false, { promotions: [promoted(1)], backups: null, copies: null }],
    ['it is, and two backups were gone', [2, 0], false, { promotions: [promoted(2)], backups: null, copies: null }],
    ['no promotion was heard', [0, 0], false, { promotions: [] }],
    ['a loss is older than the departure', [0, 0], true, { promotions: [promoted(1, -15), promoted(0)] }],
    ['the leaver runs apart, and reports what it lacks', [0, 0], true, apart],
  ])(
    'when %s, has %j lost and doubtful partitions, and leaves a copy of all: %s',
    (_, [lost, doubtful], isCopied, given) => {
      expect(resultAt(5, given)).toEqual({ status: 'measured', lost, doubtful, copied: isCopied ? ['i-5'] : [] });
    },
  );
});

describe('after a departure that left a copy of everything', () => {
  const THREE = [1, 2, 3];
  const followedBy = (lostBackups: number): Case => ({
    listed: (s) => (s < 20 ? FOUR : THREE),
    promotions: [promoted(0), promoted(lostBackups, 20)],
  });
  const unheard: Case = { ...followedBy(0), others: (s) => (s < 20 ? {} : { 2: member(THREE) }) };

  it.each<[string, string[], number, Case]>([
    ['nothing else has happened', ['i-5'], 19, followedBy(1)],
    ['the next is still open', [], 20, followedBy(0)],
    ['the next leaves a copy too', ['i-5', 'i-4'], 25, followedBy(0)],
    ['the next loses sessions', [], 25, followedBy(1)],
    ['the next is not measured', [], 40, unheard],
    ['the leaver is back', [], 25, { listed: (s) => (s < 20 ? FOUR : FIVE) }],
  ])('when %s, the members %j count as copied', (_, copied, s, given) => {
    expect(resultAt(s, given).copied).toEqual(copied);
  });
});
