import { describe, expect, it } from 'vitest';
import type { Briefing } from '../../user-judge/briefing.ts';
import { judgeUserView } from '../../user-judge/judge.ts';
import type { GroundTruth, UserView } from '../../user-judge/view.ts';
import { briefing, FAILING, LOST, problem, sign } from './briefings.ts';

const period = (fromS: number, toS = Infinity) => ({ fromMs: fromS * 1_000, toMs: toS * 1_000 });
const faulty = (instanceId: string, fromS: number, toS?: number) => ({ instanceId, ...period(fromS, toS) });
const action = (atS: number, kind: string, instanceId: string | null) => ({ atMs: atS * 1_000, kind, instanceId });
const lost = (atS: number, share: number) => ({ truth: { lostShares: [{ atMs: atS * 1_000, share }] } });
/** Ten minutes of requests, of which a few fail between the two times. */
const failing = (fromS: number, toS: number) => ({
  requests: Array.from({ length: 600 }, (_, s) => ({ atMs: s * 1_000, total: 100, failed: +(s >= fromS && s < toS) })),
});

/** What the judge holds against a status that is read at 400 s. */
const denials = (fields: Partial<Briefing>, view: Partial<UserView> = {}): readonly string[] => {
  const statuses = [{ atMs: 400_000, text: '', briefing: briefing(fields) }, ...(view.statuses ?? [])];
  return judgeUserView({ originMs: 0, ...failing(0, 0), lossesAtMs: [], messages: [], ...view, statuses })
    .filter(({ rule }) => rule === 'false-alarm')
    .map(({ detail }) => detail.replace(/.*, but /, ''));
};

describe('a claim that requests fail', () => {
  it('may be 10 s stale, and two ticks more in a fleet that ticks rarely', () => {
    expect(denials(FAILING, failing(380, 391))).toEqual([]);
    expect(denials(FAILING, failing(380, 390))).toEqual(['every request is served']);
    expect(denials(FAILING, { ...failing(260, 271), rareTickMs: 60_000 })).toEqual([]);
    expect(denials(FAILING, { truth: { slowdowns: [period(300)] } })).toEqual(['they are only slow']);
  });

  it('needs failures at the stated time if it is about the past', () => {
    const past = { users: { state: 'failed', agoMs: 20_000 } } as const;
    expect(denials(past, failing(360, 380))).toEqual([]);
    expect(denials(past, failing(100, 110))).toEqual(['every request is served']);
  });

  it('is judged also if only one prober makes it', () => {
    const doubt = { users: { state: 'unconfirmed' } } as const;
    expect(denials(doubt, { truth: { proberFaults: [period(390)] } })).toEqual([]);
    expect(denials(doubt, { truth: { proberFaults: [] } })).toEqual(['neither has a fault']);
  });
});

describe('a stated loss', () => {
  const ALL = { data: { state: 'allLost' } } as const;

  it('needs a loss or a split before it, or with an upper bound, a member that has left', () => {
    const some = { data: { state: 'lost' } } as const;
    expect(denials(some, { lossesAtMs: [390_000] })).toEqual([]);
    expect(denials(some, { truth: { splits: [period(300, 350)] } })).toEqual([]);
    expect(denials(some, { lossesAtMs: [420_000] })).toEqual(['none is']);
    expect(denials(LOST, { truth: { unhealthy: [] } })).toEqual(['no member has left']);
  });

  it.each([
    [LOST, 0.5, []],
    [LOST, 0.9, ['90 % are']],
    [ALL, 1, []],
    [ALL, 0.33, ['only 33 % are']],
  ])('%j with a true share of %d is denied by %j', (fields, share, expected) => {
    expect(denials(fields, lost(300, share))).toEqual(expected);
  });
});

describe('a forecast of loss', () => {
  const forecast = (forecastPercent: number) => ({ activity: { kind: 'acting', text: '', forecastPercent } }) as const;

  it('is false if every member is healthy and no loss follows', () => {
    expect(denials(forecast(33), { truth: { unhealthy: [] } })).toEqual(['every member is healthy']);
    expect(denials(forecast(33), { truth: { unhealthy: [] }, lossesAtMs: [500_000] })).toEqual([]);
  });

  it('may exceed the loss that the same text states, but not fall short of it', () => {
    expect(denials({ ...LOST, ...forecast(10) })).toEqual(['also that 33 % were']);
    expect(denials({ ...LOST, ...forecast(100) })).toEqual([]);
  });
});

describe('a member that is called unhealthy', () => {
  const view = { ...failing(390, 410), truth: { unhealthy: [faulty('i-1', 300), faulty('i-2', 300, 389)] } };
  const silent = (ids: string[], more?: object) =>
    ({ users: { state: 'failing', signs: [sign('silent', ids, more)] } }) as const;

  it.each([
    [silent(['i-1']), []],
    [silent(['i-2']), ['it has no fault']],
    [silent(['i-1'], { count: 2 }), ['the true number is 1']],
    [problem('unhealthy-member', 'member', { unhealthy: ['i-2'] }), ['it has no fault']],
  ])('in %j is denied by %j', (fields, expected) => {
    expect(denials(fields, view)).toEqual(expected);
  });

  it('is not unhealthy for having been stopped by Quorate', () => {
    const truth = { ...view.truth, actions: [action(390, 'stop', 'i-3')] };
    expect(denials(silent(['i-3']), { ...view, truth })).toEqual(['Quorate has stopped it itself']);
  });
});

describe('a countdown to an eviction', () => {
  const COUNTDOWN = { activity: { kind: 'waiting', text: '', evicts: { instanceId: 'i-3', inMs: 2_000 } } } as const;
  const idle: GroundTruth = { unhealthy: [faulty('i-3', 397, 415)], actions: [action(402, 'deregister', 'i-3')] };
  const blocked = { atMs: 404_000, text: '', briefing: briefing({ activity: { kind: 'blocked', text: '' } }) };

  it('is false if the member stays down and is not evicted in time', () => {
    const late = { ...idle, actions: [action(413, 'kill', 'i-3')] };
    expect(denials(COUNTDOWN, { ...failing(397, 415), truth: idle })).toEqual([
      'it neither recovers nor is evicted by then',
    ]);
    expect(denials(COUNTDOWN, { ...failing(397, 415), truth: late })).toHaveLength(1);
  });

  it.each<[string, Partial<UserView>]>([
    ['the member is evicted', { truth: { ...idle, actions: [action(403, 'kill', 'i-3')] } }],
    ['the member recovers', { truth: { ...idle, unhealthy: [faulty('i-3', 397, 402)] } }],
    ['a safety rule blocks it', { truth: idle, statuses: [blocked] }],
    ['the run ends first', { truth: idle, requests: failing(0, 0).requests.slice(0, 405) }],
    ['its peers drop it', { truth: idle, ...failing(397, 401) }],
    ['the truth is absent', {}],
  ])('holds if %s', (_, view) => {
    expect(denials(COUNTDOWN, { ...failing(397, 415), ...view })).toEqual([]);
  });
});

it('one false statement hides no other kind in the same incident', () => {
  expect(denials({ ...FAILING, data: { state: 'allLost' } })).toHaveLength(2);
});
