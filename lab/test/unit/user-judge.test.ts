import { describe, expect, it } from 'vitest';
import type { Briefing } from '../../user-judge/briefing.ts';
import { judgeUserView } from '../../user-judge/judge.ts';
import type { SeenMessage, UserView } from '../../user-judge/view.ts';
import { briefing, FAILING, LOST, problem, STEP } from './briefings.ts';

/** Ten minutes at 100 requests a second, of which `percent` fail between the two times. */
const failing = (percent: number, fromS: number, toS: number) =>
  Array.from({ length: 600 }, (_, s) => ({
    atMs: s * 1_000,
    total: 100,
    failed: s >= fromS && s < toS ? percent : 0,
  }));
const message = (atS: number, kind: SeenMessage['kind'], fields: Partial<Briefing> = FAILING) => ({
  atMs: atS * 1_000,
  kind,
  subject: 'api',
  text: '',
  briefing: briefing({ ...STEP, ...fields }),
});
const status = (atS: number, fields: Partial<Briefing>) => ({
  atMs: atS * 1_000,
  text: '',
  briefing: briefing(fields),
});
/** The breaches of every rule but `false-alarm`, which has its own tests. */
const judged = (view: Partial<UserView>) =>
  judgeUserView({
    originMs: 0,
    requests: failing(0, 0, 0),
    lossesAtMs: [],
    messages: [],
    statuses: [],
    ...view,
  })
    .filter(({ rule }) => rule !== 'false-alarm')
    .map(({ rule, atS }) => `${rule} ${atS}`);

describe('a message', () => {
  const requests = failing(30, 200, 300);

  it('is due when over 5 % of the requests of 3 min have failed', () => {
    expect(judged({ requests, messages: [message(231, 'notice')] })).toEqual([]);
    expect(judged({ requests, messages: [message(232, 'notice')] })).toEqual(['no-message 231']);
  });

  it('is not due for one short pause, even at the start of a run', () => {
    expect(judged({ requests: failing(60, 0, 8) })).toEqual([]);
  });

  it('has two ticks more in a fleet that ticks rarely', () => {
    const rare = { requests, rareTickMs: 60_000 };
    expect(judged({ ...rare, messages: [message(351, 'notice')] })).toEqual([]);
    expect(judged({ ...rare, messages: [message(352, 'notice')] })).toEqual(['no-message 231']);
  });

  it('is due again after a closing message', () => {
    const messages = [message(205, 'notice'), message(220, 'closing')];
    expect(judged({ requests, messages })).toEqual(['no-message 251', 'closed-in-outage 220']);
  });

  it('that came late hides no later breach', () => {
    const messages = [message(235, 'notice'), message(240, 'closing')];
    expect(judged({ requests, messages })).toEqual(['no-message 231', 'no-message 271', 'closed-in-outage 240']);
  });

  it('is no reminder', () => {
    expect(judged({ requests, messages: [message(205, 'reminder')] })).toEqual(['no-message 231']);
  });
});

it('deadlines begin when the load balancer reports the failures that only it sees', () => {
  const requests = failing(100, 200, 500).map((each) => ({
    ...each,
    unreported: each.atMs < 400_000 ? each.failed : 0,
  }));
  expect(judged({ requests })).toEqual(['no-message 410', 'no-page 460']);
});

it('a page is due when over half have failed for 60 s', () => {
  const messages = [message(201, 'notice')];
  expect(judged({ requests: failing(100, 200, 300), messages })).toEqual(['no-page 260']);
  expect(judged({ requests: failing(100, 200, 250), messages })).toEqual([]);
  expect(judged({ requests: failing(50, 200, 300), messages })).toEqual([]);
  const withBreak = failing(100, 200, 300).map((each, s) => (s >= 238 && s < 250 ? { ...each, failed: 0 } : each));
  expect(judged({ requests: withBreak, messages })).toEqual(['no-page 260']);
});

describe('lost sessions', () => {
  const lossesAtMs = [100_000];

  it('need a page that mentions them', () => {
    expect(judged({ lossesAtMs, messages: [message(110, 'page', LOST)] })).toEqual([]);
    const messages = [message(90, 'page'), message(130, 'closing', LOST)];
    expect(judged({ lossesAtMs, messages })).toEqual(['loss-not-paged 100']);
  });

  it('are not paged by an earlier incident', () => {
    const messages = [message(10, 'page', LOST), message(50, 'closing')];
    expect(judged({ lossesAtMs, messages })).toEqual(['loss-not-paged 100']);
  });

  it('may not be denied', () => {
    const messages = [message(110, 'page', LOST), message(130, 'closing', { data: { state: 'kept' } })];
    expect(judged({ lossesAtMs, messages })).toEqual(['loss-denied 130']);
  });

  it('leave no message without a step, up to the closing one', () => {
    const idle = { step: null };
    const messages = [
      message(110, 'page', LOST),
      message(130, 'closing', idle),
      message(500, 'notice', idle),
      message(530, 'closing', idle),
    ];
    expect(judged({ lossesAtMs, messages })).toEqual(['loss-without-step 130']);
  });

  it('need a step in later advice only if that states them again', () => {
    const closed = [message(110, 'page', LOST), message(130, 'closing', LOST)];
    const routine = [...closed, message(200, 'reminder', LOST), message(560, 'reminder', { step: null })];
    const idle = [...closed, message(200, 'reminder', { ...LOST, step: null })];
    expect(judged({ lossesAtMs, messages: routine })).toEqual([]);
    expect(judged({ lossesAtMs, messages: idle })).toEqual(['loss-without-step 200']);
  });
});

describe('after 30 s of failures', () => {
  const outage = { requests: failing(30, 200, 300), messages: [message(205, 'notice')] };

  it.each([
    [status(225, {}), []],
    [status(240, STEP), ['outage-not-stated 240']],
    [status(240, { ...STEP, users: { state: 'unconfirmed' } }), ['outage-not-stated 240']],
    [status(240, FAILING), ['outage-not-stated 240']],
    [status(240, { activity: { kind: 'waiting', text: 'replacing i-1' } }), ['outage-not-stated 240']],
    [status(240, { ...FAILING, ...STEP }), []],
    [status(240, { activity: { kind: 'acting', text: 'evicting i-1' } }), []],
    [status(305, {}), []],
  ])('%j breaches %j', (printed, breaches) => {
    expect(judged({ ...outage, statuses: [printed] })).toEqual(breaches);
  });

  it('a message must report the failures too', () => {
    const messages = [...outage.messages, message(250, 'notice', {})];
    expect(judged({ ...outage, messages })).toEqual(['outage-not-stated 250']);
  });
});

describe('a second page in one outage', () => {
  const requests = failing(30, 200, 300);
  const withSecond = (second: SeenMessage) => judged({ requests, messages: [message(205, 'page'), second] });

  it('is a breach', () => {
    expect(withSecond(message(250, 'page'))).toEqual(['repeated-page 250']);
  });

  it('is no breach if the incident was closed, and another member failed after that', () => {
    const twice = requests.map((each) => (each.atMs >= 220_000 && each.atMs < 245_000 ? { ...each, failed: 0 } : each));
    const messages = [message(205, 'page'), message(235, 'closing'), message(250, 'page')];
    const withFailureAt = (s: number) =>
      judged({
        requests: twice,
        messages,
        truth: { unhealthy: [{ instanceId: 'i-2', fromMs: s * 1_000, toMs: Infinity }] },
      });

    expect(withFailureAt(245)).toEqual([]);
    expect(withFailureAt(200)).toEqual(['repeated-page 250']);
  });

  it('is no breach as a reminder, or for something worse', () => {
    expect(withSecond(message(250, 'reminder'))).toEqual([]);
    expect(withSecond(message(250, 'page', { ...FAILING, ...LOST }))).toEqual([]);
  });
});

it('a limit of the manual postpones the deadlines, and nothing else does', () => {
  const requests = failing(100, 200, 500);
  const unobservable = (limit: 'not-watching' | 'unread-backups') => [{ limit, fromMs: 0, toMs: 399_000 }];
  expect(judged({ requests, unobservable: unobservable('not-watching') })).toEqual(['no-message 410', 'no-page 460']);
  expect(judged({ requests, unobservable: unobservable('unread-backups') })).toEqual(['no-message 210', 'no-page 260']);
});

describe('a page', () => {
  const page = message(100, 'page', problem('quorum-lost', 'lost'));
  const statusWith = (fields: Partial<Briefing>) => [{ ...status(100, fields), isAfterMessage: true as const }];

  it('has a step, and `status` has the same problem and step', () => {
    expect(judged({ messages: [page], statuses: statusWith(page.briefing) })).toEqual([]);
    expect(judged({ messages: [page], statuses: statusWith({ ...page.briefing, step: null }) })).toEqual([
      'status-disagrees 100',
    ]);
    expect(judged({ messages: [message(100, 'page', { step: null })] })).toEqual(['status-disagrees 100']);
  });

  it('is needless if nobody has suffered and nothing was at risk', () => {
    expect(judged({ messages: [page], truth: { risks: [] } })).toEqual(['needless-page 100']);
    expect(judged({ messages: [page], truth: { risks: [{ fromMs: 80_000, toMs: 90_000 }] } })).toEqual([]);
    expect(judged({ messages: [page], truth: { risks: [] }, requests: failing(50, 100, 125) })).toEqual([]);
  });
});
