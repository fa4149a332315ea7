/** Which observations count as signs that requests fail. Each case changes the assessment of a healthy cluster. */
import { describe, expect, it } from 'vitest';
import { signsOf } from '../../../../src/core/alerting/signs.ts';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Instance, Inventory, TargetState } from '../../../../src/core/model/observed/inventory.ts';
import { type ProbeResult, passedSelfTest } from '../../../../src/core/model/observed/probes.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Sign, Summary } from '../../../../src/core/model/stored/history.ts';
import { all, type Change, memory, node, observed, state, thirdInstance } from '../../../support/core/changes.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation } = decide({ nodes: {}, untilS: 0 });

const group =
  (change: Partial<GroupState>): Change =>
  (each) => ({ ...each, state: w.withActiveGroup(each.state, change) });
const summary =
  (change: Partial<Summary>): Change =>
  (each) =>
    state({ summary: { ...each.state.summary!, ...change } })(each);
/** Changes what the probers find on member `n`; `null`: it is not probed. */
const answers =
  (n: number, change: Partial<ProbeResult> | null, observers = ['probe-a', 'probe-b']): Change =>
  (each) => {
    const rounds = each.observation.rounds.filter(passedSelfTest).map((round) => {
      const { [w.idOf(n)]: own, ...others } = round.findings;
      const findings = change === null ? others : { ...others, [w.idOf(n)]: { ...own!, ...change } };
      return observers.includes(round.observer) ? { ...round, findings } : round;
    });
    return observed({ rounds })(each);
  };
const inventory = (instances: Instance[], more: Partial<Inventory> = {}): Change =>
  observed({ inventory: { ok: true, value: w.inventoryOf(instances, { desired: 3, ...more }) } });
const targets = (target: TargetState, third: Partial<Instance> = {}): Change =>
  inventory([1, 2, 3].map((n) => w.instance(n, { target, ...(n === 3 && third) })));
const everyone = (change: (n: number) => Change): Change => all(...[1, 2, 3].map(change));
const earlier = (kind: string, ...ns: number[]): Change =>
  summary({ signs: [{ kind, instanceIds: ns.map(w.idOf), count: ns.length, of: 3, sinceMs: T0 }] });
const slow = (n: number, tookMs = 1_500, seenAtMs = T0): Change =>
  memory(n, { late: { sinceMs: seenAtMs, seenAtMs, tookMs } });
/** The application check has never passed on any member. */
const neverPassed: Change = (each) => {
  const { usersFail: _, nodes, ...rest } = activeGroupState(each.state);
  const members = Object.entries(nodes).map(([id, { unservedSinceMs: __, ...member }]) => [id, member] as const);
  return state({ sides: { ...each.state.sides, blue: { ...rest, nodes: Object.fromEntries(members) } } })(each);
};

const FAULT = { says: 'fails', evidence: 'fault', cause: '' } as const;
const FAULTY = { judgement: FAULT };
const SILENT = { judgement: { ...FAULT, evidence: 'silence' } } as const;
const STALLED = { judgement: { ...FAULT, evidence: 'stuck' } } as const;
const REFUSED = { judgement: { ...FAULT, isRefused: true } } as const;
const ERROR = { application: { answer: 'wrong', cause: 'status', detail: '503', tookMs: 1 } } as const;
const suspicion = { evidence: 'stuck', sinceMs: T0, ripeAtMs: T0 + 9_000, cause: '' } as const;

const signsAfter = (...changes: Change[]): readonly Sign[] => {
  const changed = withFacts(all(...changes)(situation));
  const read = changed.observation.inventory;
  return read.ok ? signsOf(changed, read.value, false) : [];
};
const shown = (...changes: Change[]): string =>
  signsAfter(...changes)
    .map(({ kind, instanceIds, onlyBy }) => [kind, ...instanceIds, ...(onlyBy ? ['unconfirmed'] : [])].join(' '))
    .join(', ') || 'none';
type Row = [string, string, Change];

describe('a group without targets', () => {
  const isNew = all(
    neverPassed,
    group({ seats: [] }),
    everyone((n) => memory(n, { hasWorked: false })),
  );

  it.each<Row>([
    ['has served', 'noTarget', all()],
    ['is scaled to zero', 'none', inventory([], { desired: 0 })],
    ['has members that AWS omits', 'noTarget unconfirmed', inventory([], { outside: ['i-1'] })],
    ['has never served', 'none', isNew],
    ['has lost every member', 'noTarget', group({ nodes: {} })],
    ['has had one healthy member', 'noTarget', all(isNew, memory(1, { hasWorked: true }))],
    ['has once passed an application check', 'noTarget', all(isNew, memory(1, { unservedSinceMs: T0 }))],
    ['was first seen with a stalled member', 'noTarget', all(isNew, node(1, { suspicion }))],
  ])('that %s: %s', (_, expected, change) => {
    expect(shown(inventory([]), change)).toBe(expected);
  });
});

describe('a new sign is brief', () => {
  const rareTicks = all(earlier('down', 2), summary({ atMs: T0 - 60_000 }));
  const failing = all(answers(3, ERROR), memory(3, { unservedSinceMs: T0 }));

  it.each<[string, true | undefined, Change]>([
    ['if ticks are frequent', true, answers(3, STALLED)],
    ['unless it follows another between rare ticks', undefined, all(answers(3, STALLED), rareTicks)],
    ['even then, if it is a stall among slow members', true, all(answers(3, STALLED), rareTicks, slow(1))],
    ['between rare ticks too, if it follows no other', true, all(answers(3, STALLED), summary({ atMs: T0 - 60_000 }))],
    ['but not if an application closes the connection', undefined, all(failing, answers(3, { application: w.CLOSED }))],
    ['but not if it is a silence among them', undefined, all(answers(3, SILENT), rareTicks, slow(1))],
    ['if it is an error status of an application that has served', true, failing],
    ['but not of one that never has', undefined, all(failing, neverPassed, targets('unhealthy'))],
  ])('%s', (_, isBrief, change) => {
    expect(signsAfter(change).map((each) => each.isBrief)).toEqual([isBrief]);
  });
});

describe('the sign at the owners of data', () => {
  const retiring = all(answers(3, FAULTY), node(3, { condition: 'Retiring' }));
  const unreadable = answers(3, { judgement: { says: 'unreadable', cause: '', remedy: '' } });
  const partlyStalled = answers(3, { judgement: { ...STALLED.judgement, isPartial: true } });
  const unhealthy = thirdInstance({ target: 'unhealthy' });
  const exhausted = state({
    asked: [{ instanceId: 'i-3', address: w.addressOf(3), askedAtMs: T0, commandId: null, isExhausted: true }],
  });
  const silentToOne = answers(3, SILENT, ['probe-a']);
  const peers =
    (answer: 'ok' | 'silent'): Change =>
    (each) => {
      const crossings = [1, 2].map((via) => w.crossing(via, 3, answer));
      return observed({ rounds: each.observation.rounds.map((round) => ({ ...round, crossings })) })(each);
    };
  const cut = (seenAtMs: number): Change => group({ cuts: [{ via: 'i-2', to: 'i-1', sinceMs: T0 - 9_000, seenAtMs }] });

  it.each<Row>([
    [
      'all answer wrongly, but the application serves',
      'faulty i-1 i-2 i-3 unconfirmed',
      all(
        group({ isUnreadable: true }),
        everyone((n) => answers(n, FAULTY)),
      ),
    ],
    [
      'all answer wrongly, and the application fails',
      'faulty i-1 i-2 i-3',
      everyone((n) => answers(n, { ...FAULTY, ...ERROR })),
    ],
    ['a dead member is not probed', 'silent i-3', all(answers(3, null), node(3, { condition: 'Dead' }))],
    ['another member is not probed', 'none', all(answers(3, null), node(3, { condition: 'Unknown' }))],
    ['a member fails its health check as it stops gracefully', 'none', retiring],
    ['a stopping member is suspected', 'faulty i-3', all(retiring, node(3, { suspicion }))],
    ['a stopping member is slow', 'faulty i-3', all(retiring, slow(3))],
    ['one is unreadable after all answered wrongly', 'faulty i-3', all(unreadable, earlier('faulty', 1, 2, 3))],
    ['all are healthy after they answered wrongly', 'none', earlier('faulty', 1, 2, 3)],
    ['one is unreadable after all were silent', 'none', all(unreadable, earlier('silent', 1, 2, 3))],
    ['one is unreadable after it alone answered wrongly', 'none', all(unreadable, earlier('faulty', 3))],
    ['a stalled partition replies too late', 'partlyStalled i-3', all(earlier('partlyStalled', 3), slow(3, 3_000))],
    ['a stalled partition replies in time', 'none', all(earlier('partlyStalled', 3), slow(3))],
    ['one reply is too late without a stall', 'none', slow(3, 3_000)],
    ['a slow member looks stalled', 'none', all(answers(3, STALLED), slow(3))],
    ['a slow member is partly stalled', 'partlyStalled i-3', all(partlyStalled, slow(3))],
    ['an unhealthy target is silent to one prober', 'cut i-3', all(unhealthy, answers(3, SILENT, ['probe-a']))],
    ['an unhealthy target answers one prober wrongly', 'faulty i-3', all(unhealthy, answers(3, FAULTY, ['probe-a']))],
    [
      'one prober misses a member, and another stalls',
      'stalled i-3, silent i-1 unconfirmed',
      all(answers(1, SILENT, ['probe-a']), answers(3, STALLED)),
    ],
    [
      'one stalls, and two are silent',
      'silent i-2 i-3, stalled i-1',
      everyone((n) => answers(n, n > 1 ? SILENT : STALLED)),
    ],
    ['a lost instance is still listed', 'silent i-3', all(answers(3, null), node(3, { condition: 'Ghost' }))],
    ['a new member has joined', 'none', memory(3, { hasWorked: false })],
    ['a listed address is reused', 'terminated i-3', all(memory(3, { hasWorked: false }), answers(3, REFUSED))],
    ['an island is still listed', 'cut i-3', node(3, { condition: 'Island' })],
    ['a late reply follows the stall of another', 'none', all(earlier('partlyStalled', 2), slow(3, 3_000))],
    ['the late reply is an old one', 'none', all(earlier('partlyStalled', 3), slow(3, 3_000, T0 - 1_000))],
    ['peers reach a silent member', 'none', all(answers(3, SILENT), peers('ok'))],
    ['peers reach one that is out of memory', 'silent i-3', all(answers(3, SILENT), peers('ok'), exhausted)],
    ['peers and one prober miss a member', 'cut i-3', all(silentToOne, peers('silent'))],
    [
      'the only prober misses an unhealthy target',
      'silent i-3',
      all(unhealthy, silentToOne, answers(3, null, ['probe-b'])),
    ],
    ['a link from a crashed member is broken', 'down i-2', all(cut(T0), answers(2, REFUSED))],
    [
      'a link from an unlisted member is broken',
      'none',
      all(
        cut(T0),
        everyone((n) => memory(n, { lastView: n === 2 ? null : [1, 3].map(w.addressOf) })),
      ),
    ],
    ['a link is broken', 'cut i-1 i-2', cut(T0)],
    ['a process of 3 s misses a peer check', 'none', all(cut(T0), memory(1, { uuidSinceMs: T0 - 3_000 }))],
    ['a process of 10 s misses a peer check', 'cut i-1 i-2', all(cut(T0), memory(1, { uuidSinceMs: T0 - 10_000 }))],
    ['a link was last seen broken 5 s ago', 'none', cut(T0 - 5_000)],
  ])('if %s: %s', (_, expected, change) => {
    expect(shown(change)).toBe(expected);
  });
});

it.each<[string, number, Partial<Sign>, string[]?]>([
  ['its stall', 9_000, {}],
  ['the stall of another', 0, { instanceIds: ['i-2'] }],
  ['its closed port', 0, { kind: 'down' }],
  ['its silence to one prober', 0, { kind: 'silent', onlyBy: 'probe-a' }],
  ['that, and is still unconfirmed,', 9_000, { kind: 'silent', onlyBy: 'probe-a' }, ['probe-a']],
])('the silence of a member that follows %s has lasted %i ms', (_, forMs, more, observers) => {
  const signs = [{ kind: 'stalled', instanceIds: ['i-3'], count: 1, of: 3, sinceMs: T0 - 9_000, ...more }];
  expect(signsAfter(summary({ signs }), answers(3, SILENT, observers))[0]?.sinceMs).toBe(T0 - forMs);
});
