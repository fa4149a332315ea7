/** Each old form is converted at load, and each plain form is accepted before any version writes it. */
import { describe, expect, it } from 'vitest';
import { incidentIn } from '../../../src/controller/incident-text.ts';
import { migrateDoctorNote, migrateStoredState } from '../../../src/controller/migrate.ts';
import { rowOf, textOfCommands, textOfState } from '../../../src/controller/state-row.ts';
import { activeGroupState, hostOf, type State } from '../../../src/core/model/state.ts';
import { OTHER_COLUMNS } from '../../support/fakes/memory-store.ts';
import { stateWith } from '../../support/region/states.ts';

const STATE = stateWith(9);
const ROW = JSON.parse(textOfState(STATE));
const [ASIDE] = ROW.aside;
const MEMBER = ROW.nodes['i-0a'];
const INCIDENT = {
  sinceMs: 5,
  endedMs: null,
  quietSinceMs: null,
  mode: 'act',
  cluster: 'Down',
  because: '',
  feltMs: 0,
  members: [],
};

const read = (fields: object): State =>
  rowOf('api', { ...OTHER_COLUMNS, state: JSON.stringify({ ...ROW, ...fields }) }).state!;
const memberWith = (fields: object) =>
  activeGroupState(read({ nodes: { 'i-0a': { ...MEMBER, ...fields } } })).nodes['i-0a'];

describe('the commands', () => {
  const about = { id: 'r-1', by: 'ops', reason: 'why', atMs: 1 };
  const queued = (command: object) =>
    rowOf('api', { ...OTHER_COLUMNS, state: null, orders: JSON.stringify([command]) }).orders;

  it.each([
    [
      { kind: 'restart', instanceId: 'i-3' },
      { kind: 'replace', instanceId: 'restart-member', member: 'i-3' },
    ],
    [
      { kind: 'retire', instanceId: null },
      { kind: 'replace', instanceId: 'retained-group' },
    ],
    [
      { kind: 'replace', instanceId: 'i-3' },
      { kind: 'replace', instanceId: 'i-3' },
    ],
  ])('%j and %j are read alike, and the second is written', (plain, stored) => {
    for (const form of [plain, stored]) {
      const orders = queued({ ...about, ...form });
      const state = read({ orders: [{ ...about, ...form, status: 'done', detail: '' }] });

      expect(orders).toEqual([{ ...about, ...plain }]);
      expect(state.orders).toEqual([{ ...about, ...plain, status: 'done', detail: '' }]);
      expect(JSON.parse(textOfCommands(orders))).toEqual([{ ...about, ...stored }]);
      expect(JSON.parse(textOfState(state)).orders).toMatchObject([stored]);
    }
  });
});

it.each([{ by: 'job (CI)' }, { by: 'job', isCi: true }])('a pause with %j gets both marks of CI', (mark) => {
  const pause = { reason: 'why', atMs: 1, untilMs: null, ...mark };
  const marked = { by: 'job (CI)', isCi: true };
  const row = rowOf('api', { ...OTHER_COLUMNS, state: null, pause: JSON.stringify({ ...pause, others: [pause] }) });
  expect(row.pause).toMatchObject({ ...marked, others: [marked] });
});

describe('a deregistered member', () => {
  it('is read with and without the copies of its host record', () => {
    const { askedAtMs: _, commandId: __, ...plain } = ASIDE;
    for (const aside of [plain, { ...ASIDE, isStartedAgain: true }])
      expect(read({ aside: [aside] }).aside).toEqual([plain]);
  });

  it('is no eviction, although rows up to 0.8 also stored it as one', () => {
    const rungs = [{ rung: 'deregister', startedAtMs: 1, deadlineMs: 1, outcome: 'done', detail: '', commandId: null }];
    const inFlight = { ...ROW.inFlight, instanceId: ASIDE.instanceId, confirmedAtMs: null, rungs };

    expect(read({ inFlight, finishing: [] }).evictions).toEqual([]);
    expect(read({ inFlight, finishing: [], aside: [] }).evictions).toHaveLength(1);
    expect(JSON.parse(textOfState({ ...STATE, evictions: [] })).inFlight).toBeNull();
  });

  it.each([
    ['inactive', 10, 'inactive'],
    ['inactive', null, undefined],
    [null, 10, undefined],
  ])("with the service %s, failing since %s, gets the host's report %s", (service, failingSinceMs, reported) => {
    const nodes = { [ASIDE.instanceId]: { ...MEMBER, failingSinceMs } };
    expect(hostOf(read({ nodes, asked: [], aside: [{ ...ASIDE, service }] }), ASIDE.instanceId)?.report?.service).toBe(
      reported,
    );
  });
});

describe('a member', () => {
  it.each([true, false])('without its answered probes takes them from hasWorked: %s', (hasWorked) => {
    expect(memberWith({ hasWorked, answered: undefined })?.answered).toEqual({ health: hasWorked, view: hasWorked });
  });

  it('has its late replies with and without crawlingSinceMs', () => {
    const late = { sinceMs: 1, seenAtMs: 2, tookMs: 900 };
    for (const stored of [late, { ...late, crawlingSinceMs: null }])
      expect(memberWith({ late: stored })?.late).toEqual(late);
  });
});

it('a graceful stop is recognized by its text', () => {
  const step = {
    rung: 'kill',
    startedAtMs: 1,
    deadlineMs: 1,
    outcome: 'done',
    detail: 'stopped gracefully',
    commandId: null,
  };
  const eviction = { ...ROW.inFlight, rungs: [step, { ...step, detail: 'killed' }] };
  const { evictions } = read({ inFlight: eviction, finishing: [eviction] });
  expect(evictions.flatMap(({ rungs }) => rungs.map(({ isGraceful }) => isGraceful))).toEqual([
    true,
    undefined,
    true,
    undefined,
  ]);
});

it.each([
  [
    { code: 'snapshot', detail: 'reworded' },
    { code: 'snapshot', detail: 'reworded' },
  ],
  [{ detail: 'those created since the snapshot, from which a failover can restore the others' }, { code: 'snapshot' }],
  [{ detail: 'a member that ran alone has served users without their sessions' }, { code: 'loneMember' }],
  [{ detail: 'about 33 %, held by i-2' }, { percent: 33, detail: 'held by i-2' }],
  [
    { detail: 'up to 33 %; held by i-2', percent: 50 },
    { percent: 50, detail: 'held by i-2' },
  ],
  [{ detail: 'constructor' }, {}],
])('the loss %j gets %j, in the row and in the history', (stored, expected) => {
  const loss = { extent: 'some', atMs: 0, ...stored };
  const incident = { ...INCIDENT, loss };
  for (const each of [read({ incident }).incident, ...incidentIn(JSON.stringify(incident))])
    expect(each?.loss).toEqual({ ...loss, ...expected });
});

it.each([
  ['no episodes', undefined, 'page'],
  ['a notice', [{ sinceMs: 5, feltBeforeMs: 0, level: 'notice' }], 'page'],
  ['a loss', [{ sinceMs: 5, feltBeforeMs: 0, level: 'loss' }], 'loss'],
  ['an episode that began later', [{ sinceMs: 8, feltBeforeMs: 0, level: 'notice' }], 'notice'],
])('after a page, an incident with %s has its level', (_, episodes, level) => {
  const told = { sinceMs: 5, heldSinceMs: null, atMs: 7, pagedAtMs: 7, topics: [], victims: [], wellSinceMs: null };
  expect(read({ told, incident: { ...INCIDENT, episodes } }).incident?.episodes).toMatchObject([{ level }]);
});

it('a block loses the command in its reason, and gets the figure of its forecast', () => {
  const cause = 'a failover needs your approval (expected loss: up to 33 % of the sessions)';
  const block = { reason: `${cause}: quorate failover`, override: { name: 'failover', cause } };
  expect(migrateStoredState({ summary: { holds: [block] } })).toEqual({
    summary: { holds: [{ ...block, reason: cause, expectedPercent: 33 }] },
  });
});

it.each([
  [{ isShadow: true, isNotApplicable: true }, 'shadow'],
  [{ isNotApplicable: true }, 'warning'],
  [{}, 'could-not-check'],
  [{ kind: 'not-configured', isNotApplicable: true }, 'not-configured'],
])("doctor's stored check %j has the kind %s", (check, kind) => {
  const noteWith = (more: object) => ({
    report: { capabilities: [{ checks: [{ status: 'not-checked', ...check, ...more }] }] },
  });
  expect(migrateDoctorNote(noteWith({}))).toEqual(noteWith({ kind }));
});

it.each([null, 7, [], { aside: 'x', nodes: [null], summary: { holds: {} }, failover: [] }])(
  '%j is left to the schema',
  (value) => {
    expect(migrateStoredState(value)).toEqual(value);
  },
);
