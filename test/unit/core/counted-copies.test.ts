/** Which entry counts confirm the configured copies. */
import { expect, it } from 'vitest';
import { isCountDue, withCountedCopies } from '../../../src/core/diagnosis/counted-copies.ts';
import type { EntryCounts } from '../../../src/core/model/observed/probes.ts';
import { activeGroupState, type State, withNode } from '../../../src/core/model/state.ts';
import { auditOf } from '../../../src/doctor/audit/audit.ts';
import { readController } from '../../../src/doctor/audit/controller.ts';
import type { AuditSources } from '../../../src/doctor/audit/facts.ts';
import { copiesOf } from '../../../src/views/copies.ts';
import { GOOD_FACTS } from '../../support/audit/fleet.ts';
import { T0 } from '../../support/core/observations.ts';
import { decide } from '../../support/core/timeline.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';

const members = ['i-1', 'i-2', 'i-3'];
const { situation } = decide({ nodes: {}, untilS: 0 });
const backupConfig = { askedAtMs: T0, readAtMs: T0, answer: 'backups=2 groups=no' };
const CONFIGURED = members.reduce((state, id) => withNode(state, id, { backupConfig }), situation.state);

const count = (owned: number, missing: number, backupCount = 2): EntryCounts => ({
  members,
  ageMs: 5_000,
  maps: [{ name: 'carts', owned, backups: Math.min(2, backupCount) * owned - missing, backupCount }],
});

/** The state after one round a minute; `null`: a round without counts. */
const after = (...counts: readonly (EntryCounts | null)[]): State =>
  counts.reduce((state, entries, minute) => {
    const nowMs = T0 + 60_000 * minute;
    const rounds = situation.observation.rounds.map((round) => ({ ...round, ...(entries && { entries }) }));
    const observation = { ...situation.observation, rounds, nowMs, startedAtMs: nowMs };
    return withCountedCopies({ ...situation, state, observation }).state;
  }, CONFIGURED);

const FULL = count(3_000, 0);
const SHORT = [count(3_000, 400), count(3_010, 390), count(3_020, 380)];

it.each<readonly [string, readonly (EntryCounts | null)[], number | undefined]>([
  ['no count', [null], undefined],
  ['a full count', [FULL], 3],
  ['a surplus', [count(3_000, -3_000)], 3],
  ['more backups configured than members', [count(3_000, 0, 6)], 3],
  ['a lower count in effect', [count(3_000, 0, 1)], 2],
  ['a count without one member', [{ ...FULL, members: members.slice(1) }], undefined],
  ['a count from before the sync', [{ ...FULL, ageMs: 19_500 }], undefined],
  ['a count that is 6 minutes old', [FULL, null, null, null, null, null, null], undefined],
  ['a first count that is short', [count(3_000, 400)], undefined],
  ['a lasting shortfall', [FULL, ...SHORT], undefined],
  ['a new shortfall', [FULL, FULL, FULL, count(3_000, 101)], undefined],
  ['noise', [FULL, FULL, FULL, count(3_000, 100)], 3],
  ['a shortfall that has only shrunk', [...SHORT, count(3_000, 50)], undefined],
  ['a repaired shortfall', [...SHORT, FULL], 3],
  ['the noise of a small busy map', [count(30, 16), count(31, 6), count(29, 9)], 3],
  ['one missing backup in an idle map', [count(30, 1), count(30, 1), count(30, 1)], undefined],
])('copies after %s', (_, counts, copies) => {
  expect(activeGroupState(after(...counts)).backups?.copies).toBe(copies);
});

it('counts every 10 s until the result is certain, and then once a minute', () => {
  const countsInAMinute = (state: State): number =>
    Array.from({ length: 60 }, (_, s) => T0 + 1_000 * (180 + s)).filter((nowMs) =>
      isCountDue({ ...activeGroupState(state), lastTickMs: nowMs - 1_000 }, nowMs),
    ).length;
  expect([CONFIGURED, after(count(3_000, 400)), after(...SHORT), after(FULL)].map(countsInAMinute)).toEqual([
    6, 6, 1, 1,
  ]);
});

it('status and audit name the map that lacks copies', async () => {
  const [state, store] = [after(...SHORT), new MemoryStore()];
  const why = 'the map carts lacks 380 backups of its 3,020 entries';
  expect(copiesOf(state)).toMatchObject({ isConfirmed: false, why });

  const { fleet } = GOOD_FACTS;
  store.put(fleet.name, { state });
  const clients = { once: { lambda: { send: async () => await Promise.resolve({}) } } };
  const sources = { fleet, store, clients, stage: 'test', nowMs: T0 } as unknown as AuditSources;
  const value = await readController(sources, new AbortController().signal);
  const { findings } = auditOf({ ...GOOD_FACTS, controller: { ok: true, value } });
  expect(findings[0]).toMatchObject({ name: 'missing copies', read: why });
});
