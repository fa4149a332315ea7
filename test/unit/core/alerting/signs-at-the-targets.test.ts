/** Which targets of the load balancer are said to fail requests. Each case changes the assessment of a healthy cluster. */
import { describe, expect, it } from 'vitest';
import { signsOf } from '../../../../src/core/alerting/signs.ts';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Instance, Inventory, TargetState } from '../../../../src/core/model/observed/inventory.ts';
import { type ProbeResult, passedSelfTest } from '../../../../src/core/model/observed/probes.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import type { Outage, Sign, Summary } from '../../../../src/core/model/stored/history.ts';
import {
  all,
  type Change,
  evicting,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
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
/** The application check has never passed on any member. */
const neverPassed: Change = (each) => {
  const { usersFail: _, nodes, ...rest } = activeGroupState(each.state);
  const members = Object.entries(nodes).map(([id, { unservedSinceMs: __, ...member }]) => [id, member] as const);
  return state({ sides: { ...each.state.sides, blue: { ...rest, nodes: Object.fromEntries(members) } } })(each);
};

const FAULT = { says: 'fails', evidence: 'fault', cause: '' } as const;
const FAULTY = { judgement: FAULT };
const SILENT = { judgement: { ...FAULT, evidence: 'silence' } } as const;
const REFUSED = { judgement: { ...FAULT, isRefused: true } } as const;
const ERROR = { application: { answer: 'wrong', cause: 'status', detail: '503', tookMs: 1 } } as const;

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

describe('the sign at the targets', () => {
  const view = (...ns: number[]) => ({ lastView: ns.map(w.addressOf) });
  const unlisted = all(memory(1, view(1, 2)), memory(2, view(1, 2)), group({ core: ['i-1', 'i-2'] }));
  const island = all(unlisted, memory(3, view(3)));
  const dropped = all(unlisted, memory(3, { listedSinceMs: null }));
  const explained = all(answers(3, SILENT), answers(1, ERROR));
  const wrongPath = all(neverPassed, answers(3, ERROR));
  const out = (n: number, outAtMs: number, isOut = true) => ({
    instanceId: w.idOf(n),
    address: w.addressOf(n),
    failingSinceMs: T0,
    untilMs: T0,
    service: null,
    isOut,
    outAtMs,
  });
  const aside = (...members: ReturnType<typeof out>[]): Change =>
    all(answers(3, REFUSED), earlier('down', 3), state({ aside: members }));

  it.each<Row>([
    ['an instance is stopped', 'down i-3', all(answers(3, null), thirdInstance({ ec2State: 'stopped' }))],
    ['a dropped member answers wrongly', 'down i-3', all(unlisted, memory(3, { lastView: null }), answers(3, FAULTY))],
    ['a member has left the cluster', 'apart i-3', island],
    ['every peer has dropped an island', 'apart i-3', all(island, node(3, { condition: 'Island' }))],
    ['a new member has yet to join', 'none', all(island, memory(3, { coreUuid: null }))],
    ['a dropped member still lists the others', 'apart i-3', dropped],
    [
      'it is unreadable',
      'none',
      all(dropped, answers(3, { judgement: { says: 'unreadable', cause: '', remedy: '' } })),
    ],
    ['a dropped member is silent', 'down i-3', all(unlisted, memory(3, { lastView: null }), answers(3, SILENT))],
    ['an eviction has yet to deregister a crashed member', 'down i-3', all(answers(3, REFUSED), evicting(3))],
    ['no cluster is left to be apart from', 'none', all(island, group({ core: [] }))],
    ['a new member runs alone', 'apart i-3', all(island, memory(3, { coreUuid: null }), node(3, { isAlone: true }))],
    ['a silent owner explains a failing application', 'silent i-3', explained],
    [
      'the application failed before the owner',
      'silent i-3, application i-1',
      all(explained, earlier('application', 1)),
    ],
    ['the application check has never passed', 'none', wrongPath],
    [
      'the application check has passed on other members',
      'application i-3',
      all(wrongPath, group({ usersFail: null })),
    ],
    ['the health check of the load balancer fails too', 'application i-3', all(wrongPath, targets('unhealthy'))],
    ['a crashed member has just been deregistered', 'down i-3', aside(out(3, T0))],
    ['only another member has just been deregistered', 'none', aside(out(3, T0 - 5_000), out(2, T0))],
    ['a crashed member has been registered again', 'down i-3', aside(out(3, T0, false))],
  ])('if %s: %s', (_, expected, change) => {
    expect(shown(change)).toBe(expected);
  });

  const crashed = (n: number, forMs: number): Change =>
    all(answers(n, REFUSED), memory(n, { failingSinceMs: T0 - forMs }));
  const afterOutage = (agoMs: number, more: Partial<Outage>, share = 1): Change => {
    const failing = { atMs: T0 - agoMs, share, peak: share };
    return all(
      crashed(3, 60_000),
      summary({ outage: { sinceMs: 0, seenAtMs: failing.atMs, affected: [], failing, ...more } }),
    );
  };

  it.each<Row>([
    ['one has just crashed', 'down i-3 unconfirmed', crashed(3, 0)],
    ['all have just crashed', 'down i-1 i-2 i-3', everyone((n) => crashed(n, 0))],
    [
      'one application has failed for a minute',
      'none',
      all(answers(3, ERROR), memory(3, { unservedSinceMs: T0 - 60_000 })),
    ],
    ['one is still down after a long outage of some', 'none', afterOutage(10_000, { pageAtMs: 1 }, 0.5)],
    ['one crashed a minute ago', 'none', crashed(3, 60_000)],
    ['one is still down after a long outage of all', 'down i-3 unconfirmed', afterOutage(10_000, { pageAtMs: 1 })],
    ['one is still down after a short outage of all', 'none', afterOutage(10_000, {})],
    ['one is still down three minutes after a long outage', 'none', afterOutage(180_000, { pageAtMs: 1 })],
  ])('of unknown health, if %s: %s', (_, expected, change) => {
    expect(shown(targets('unknown'), change)).toBe(expected);
  });

  it.each([
    [10_000, 10_000],
    [60_000, 0],
  ])('dates from the launch only of a new instance: one of %i ms has failed for %i ms', (ageMs, forMs) => {
    const failingOpen = targets('unhealthy', { target: 'initial', launchedAtMs: T0 - ageMs });
    expect(signsAfter(failingOpen, answers(3, REFUSED))).toMatchObject([{ kind: 'down', sinceMs: T0 - forMs }]);
  });
});

it.each<Row>([
  ['stays stated while target health cannot be read', 'application i-3 unconfirmed', earlier('application', 3)],
  ['is not assumed if the last reading showed that it gets no requests', 'none', all()],
])('an application that has failed for minutes %s', (_, expected, change) => {
  const failing = all(answers(3, ERROR), memory(3, { unservedSinceMs: T0 - 120_000 }));

  expect(shown(failing, targets('unread'), change)).toBe(expected);
});

it('wrong answers of all members stay confirmed if one prober gets no answer from their application', () => {
  const timeout = { application: { answer: 'silent', cause: 'answerTimeout', tookMs: 1_000 } } as const;
  const failing = everyone((n) => all(answers(n, FAULTY), answers(n, timeout, ['probe-b'])));

  expect(shown(failing)).toBe('faulty i-1 i-2 i-3');
});

it('members that answered wrongly and are now unreadable still fail, although one prober misses one of them', () => {
  const unreadable = everyone((n) => answers(n, { judgement: { says: 'unreadable', cause: '', remedy: '' } }));

  expect(shown(earlier('faulty', 1, 2, 3), unreadable, answers(3, SILENT, ['probe-b']))).toContain(
    'faulty i-1 i-2 i-3',
  );
});

it.each([
  [0, ['probe-b'], true],
  [2_000, ['probe-b'], undefined],
  [0, [], undefined],
])('an application timeout of %i ms, on a member that is silent for %j, is brief: %s', (forMs, probers, isBrief) => {
  const timeout = answers(3, { application: { answer: 'silent', cause: 'answerTimeout', tookMs: 600 } });
  const signs = [{ kind: 'application', instanceIds: ['i-3'], count: 1, of: 3, sinceMs: T0 - forMs }];
  const crossings = [w.crossing(1, 3, 'ok')];
  const reachedByPeer = observed({ rounds: situation.observation.rounds.map((each) => ({ ...each, crossings })) });
  const found = signsAfter(reachedByPeer, timeout, answers(3, SILENT, probers), summary({ signs }));
  expect(found.map((each) => [each.kind, each.isBrief])).toEqual([['application', isBrief]]);
});
