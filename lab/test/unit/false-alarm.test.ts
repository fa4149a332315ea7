import { describe, expect, it } from 'vitest';
import { judgeUserView } from '../../user-judge/judge.ts';
import type { GroundTruth, UserView } from '../../user-judge/view.ts';

const period = (fromS: number, toS = Infinity) => ({ fromMs: fromS * 1_000, toMs: toS * 1_000 });
const faulty = (instanceId: string, fromS: number, toS?: number) => ({ instanceId, ...period(fromS, toS) });
const action = (atS: number, kind: string, instanceId: string | null) => ({ atMs: atS * 1_000, kind, instanceId });
const lost = (atS: number, share: number) => ({ truth: { lostShares: [{ atMs: atS * 1_000, share }] } });
const status = (atS: number, text: string) => ({ atMs: atS * 1_000, text });
const notice = (atS: number, text: string) => ({ ...status(atS, text), kind: 'notice', subject: 'api' }) as const;
/** Ten minutes of requests, of which a few fail between the two times. */
const failing = (fromS: number, toS: number) => ({
  requests: Array.from({ length: 600 }, (_, s) => ({ atMs: s * 1_000, total: 100, failed: +(s >= fromS && s < toS) })),
});

const falseAlarms = (view: Partial<UserView>): readonly string[] =>
  judgeUserView({ originMs: 0, ...failing(0, 0), lossesAtMs: [], messages: [], statuses: [], ...view })
    .filter(({ rule }) => rule === 'false-alarm')
    .map(({ detail }) => detail);

/** What the judge holds against a notice that is sent at 400 s. */
const denials = (text: string, view: Partial<UserView> = {}): readonly string[] =>
  falseAlarms({ ...view, messages: [...(view.messages ?? []), notice(400, text)] }).map((detail) =>
    detail.replace(/.*", but /, ''),
  );

describe('a statement that requests fail', () => {
  const TEXT = 'Users: about 35 % of requests fail or hang.';

  it('may be 10 s stale, and two ticks more in a fleet that ticks rarely', () => {
    expect(denials(TEXT, failing(380, 391))).toEqual([]);
    expect(denials(TEXT, failing(380, 390))).toEqual(['every request is served']);
    expect(denials(TEXT, { ...failing(260, 271), rareTickMs: 60_000 })).toEqual([]);
  });

  it('is denied with what may have misled Quorate', () => {
    expect(denials(TEXT, { truth: { slowdowns: [period(300)] } })).toEqual(['requests are only slow']);
    expect(denials(TEXT, { truth: { unhealthy: [faulty('i-1', 300)] } })).toEqual([
      'the other members serve every request',
    ]);
    expect(denials(TEXT, { truth: { actions: [action(390, 'stop', 'i-1')] } })).toEqual([
      'the other members serve every request',
    ]);
  });

  it('needs failures within minutes if it is about the past', () => {
    const text = 'Users: up to 35 % of requests failed on and off, last 20 s ago.';
    expect(denials(text, failing(100, 110))).toEqual([]);
    expect(denials(text, failing(10, 20))).toEqual(['every request is served']);
  });

  it.each(['requests may fail or hang', 'fail over if requests fail', 'no requests fail'])('is not in "%s"', (text) => {
    expect(denials(text)).toEqual([]);
  });

  it('is not hedged by another clause', () => {
    expect(denials('Users: requests fail; sessions may be lost')).toHaveLength(1);
  });

  it('is found in a wrapped status', () => {
    expect(falseAlarms({ statuses: [status(400, 'now   requests are\n      failing\nyou   wait')] })).toEqual([
      'status says "now requests are failing", but every request is served',
    ]);
  });
});

describe('a stated loss', () => {
  const SOME = 'some sessions were probably lost: about 33 % with one backup';
  const ALL = 'all sessions were lost';

  it('needs a loss or a split before it', () => {
    expect(denials(SOME, { lossesAtMs: [390_000] })).toEqual([]);
    expect(denials(SOME, { truth: { splits: [period(300, 350)] } })).toEqual([]);
    expect(denials(SOME, { lossesAtMs: [420_000] })).toEqual(['no session is lost']);
    expect(denials(SOME, { truth: { actions: [action(399, 'switch', null)] } })).toEqual([
      'the switch has lost no session',
    ]);
  });

  it("may be an earlier incident's", () => {
    expect(denials(SOME, { lossesAtMs: [100_000], messages: [{ ...notice(200, ''), kind: 'closing' }] })).toEqual([]);
  });

  it.each([
    [SOME, 0.5, []],
    [SOME, 0.9, ['as many as 90 % are lost']],
    [SOME, 0.1, ['only 10 % are lost']],
    [ALL, 1, []],
    [ALL, 0.33, ['only 33 % are lost']],
  ])('"%s" with a true share of %d is denied by %j', (text, share, expected) => {
    expect(denials(text, lost(300, share))).toEqual(expected);
  });

  it('may exceed the known share after a split, unless it is everything', () => {
    const truth = { ...lost(300, 0.1).truth, splits: [period(300, 350)] };
    expect(denials(SOME, { truth })).toEqual([]);
    expect(denials(ALL, { truth })).toEqual(['only 10 % are lost']);
  });
});

describe('a forecast of loss', () => {
  const TEXT = 'expected loss: about 33 % of the sessions';

  it('is false if every request is served and no loss follows', () => {
    expect(denials(TEXT)).toEqual(['every session is served and kept']);
    expect(denials(TEXT, { lossesAtMs: [500_000] })).toEqual([]);
    expect(denials(TEXT, failing(390, 410))).toEqual([]);
    expect(denials(`${TEXT}, unless the members shut down gracefully`)).toEqual([]);
  });

  it('may exceed the loss that the same text states, but not fall short of it', () => {
    const view = { lossesAtMs: [300_000] };
    expect(denials(`all sessions were lost; ${TEXT}`, view)).toEqual(['also that 100 % were lost']);
    expect(denials('sessions were lost: about 33 %; expected loss: no sessions', view)).toHaveLength(1);
    expect(denials('sessions were lost: about 33 %; expected loss: every session', view)).toEqual([]);
  });
});

describe('a member that is called unhealthy', () => {
  const unhealthy = [faulty('i-1', 300), faulty('i-2', 300, 389)];

  it.each([
    ['evicting unhealthy member i-1', []],
    ['evicting unhealthy member i-2', ['i-2 has no fault']],
    ['i-2 is unhealthy', ['i-2 has no fault']],
    ['i-2   10.0.0.2   Zombie   3s', ['i-2 has no fault']],
    ['evicting 2 unhealthy members', ['the true number is 1']],
    ['evicting i-2', []],
  ])('in "%s" is denied by %j', (text, expected) => {
    expect(denials(text, { truth: { unhealthy } })).toEqual(expected);
  });

  it('is not unhealthy for having been stopped by Quorate', () => {
    const truth = { unhealthy, actions: [action(390, 'stop', 'i-3')] };
    expect(denials('i-3 is unhealthy', { truth })).toEqual(['Quorate has stopped i-3 itself']);
  });

  it('is not checked while members are slow, or without the truth', () => {
    expect(denials('i-3 is unhealthy', { truth: { unhealthy, slowdowns: [period(300)] } })).toEqual([]);
    expect(denials('i-3 is unhealthy')).toEqual([]);
  });
});

describe('a countdown to an eviction', () => {
  const TEXT = 'Quorate: evicts i-3 in 2 s unless it recovers or a safety rule blocks that.';
  const idle: GroundTruth = { unhealthy: [faulty('i-3', 397, 415)], actions: [action(402, 'deregister', 'i-3')] };

  it('is false if the member stays down and is not evicted in time', () => {
    const late = { ...idle, actions: [action(413, 'kill', 'i-3')] };
    expect(denials(TEXT, { truth: idle })).toEqual(['i-3 neither recovers nor is evicted by then']);
    expect(denials(TEXT, { truth: late })).toHaveLength(1);
  });

  it.each<[string, Partial<UserView>]>([
    ['the member is evicted', { truth: { ...idle, actions: [action(403, 'kill', 'i-3')] } }],
    ['the member recovers', { truth: { ...idle, unhealthy: [faulty('i-3', 397, 402)] } }],
    ['a safety rule blocks it', { truth: idle, statuses: [status(404, 'now   blocked: last copy')] }],
    ['the run ends first', { truth: idle, requests: failing(0, 0).requests.slice(0, 405) }],
    ['the truth is absent', {}],
  ])('holds if %s', (_, view) => {
    expect(denials(TEXT, view)).toEqual([]);
  });
});

it('one false statement hides no other kind in the same incident', () => {
  expect(denials('Users: requests fail.\nData: all sessions were lost.')).toHaveLength(2);
});
