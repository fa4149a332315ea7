/** Whether failures belong to an earlier outage, on the outage clock and in the load balancer's late error counts. */
import { describe, expect, it } from 'vitest';
import { errorLevelOf } from '../../../../src/core/alerting/balancer-counts.ts';
import { isFlapping, outageAfter } from '../../../../src/core/alerting/outage.ts';
import { MEMBER_PORT } from '../../../../src/core/alerting/signs.ts';
import type { Impact, Outage, Sign, Summary } from '../../../../src/core/model/stored/history.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const SINCE_MS = T0 - 90_000;
const sign = (kind: string, id: string): Sign => ({ kind, instanceIds: [id], count: 1, of: 3, sinceMs: T0 });
const after = (known: Partial<Outage>, now: Sign): Outage | undefined =>
  outageAfter(
    { sinceMs: SINCE_MS, seenAtMs: T0 - 1_000, affected: [], ...known },
    { nowMs: T0, lastTickMs: T0 - 1_000, intervalMs: 1_000, signs: [now], isRipe: false },
  );
const FAULTY = sign('faulty', 'i-3');
const UNREADABLE = { ...FAULTY, onlyBy: MEMBER_PORT };

it.each<[string, boolean, Sign, Partial<Outage>]>([
  ['a first confirmed failure', true, FAULTY, {}],
  ['a further unreadable answer', false, UNREADABLE, {}],
  ['a confirmed failure soon after another', false, FAULTY, { failing: { atMs: T0 - 30_000, share: 1, peak: 1 } }],
])('while members are only unreadable, %s begins a new outage: %s', (_, isNew, now, known) => {
  expect(after({ signs: [UNREADABLE], ...known }, now)?.sinceMs).toBe(isNew ? T0 : SINCE_MS);
});

it.each<[string, boolean, string, Partial<Outage>]>([
  ['at another target, as in a rolling restart,', false, 'i-2', {}],
  ['at the same target', true, 'i-1', {}],
  ['at another target, after they have flapped,', true, 'i-2', { isRecurring: true, isRolling: false }],
])('failures that return %s are flapping: %s', (_, expected, id, known) => {
  const outage = after({ seenAtMs: T0 - 20_000, signs: [sign('down', 'i-1')], ...known }, sign('down', id));
  expect(isFlapping(outage)).toBe(expected);
});

it.each([
  ['down', 20_000, false],
  ['stalled', 20_000, true],
  ['stalled', 2_000, false],
])('another member that is %s after a break of %i ms is flapping: %s', (kind, breakMs, expected) => {
  expect(isFlapping(after({ seenAtMs: T0 - breakMs, signs: [sign('down', 'i-1')] }, sign(kind, 'i-2')))).toBe(expected);
});

it('failures in two ticks in a row are one outage, however rare the ticks are', () => {
  const sample = { nowMs: T0, lastTickMs: T0 - 80_000, intervalMs: 80_000, signs: [FAULTY], isRipe: false };
  expect(outageAfter({ sinceMs: SINCE_MS, seenAtMs: sample.lastTickMs, affected: [] }, sample)?.sinceMs).toBe(SINCE_MS);
});

it.each<[string, number | undefined, Sign]>([
  ['stalls', 0.34, sign('stalled', 'i-3')],
  ['answers wrongly', 0.56, FAULTY],
  ['is only unreadable', undefined, UNREADABLE],
])('the share of requests that fail if one of three members %s is %s', (_, share, now) => {
  expect(after({}, now)?.failing?.share).toBe(share);
});

it.each<[string, number | undefined, Outage['affected'][number]]>([
  ['30 s of recent failures', T0, { fromMs: T0 - 30_000, ms: 30_000 }],
  ['failures of over three minutes ago', undefined, { fromMs: T0 - 200_000, ms: 30_000 }],
  ['30 s of recent doubt', T0, { fromMs: T0 - 30_000, ms: 0, mostMs: 30_000 }],
  ['5 s of recent doubt', undefined, { fromMs: T0 - 30_000, ms: 0, mostMs: 5_000 }],
])('a long outage with %s pages at: %s', (_, atMs, slice) => {
  expect(after({ affected: [slice] }, { ...FAULTY, onlyBy: 'probe-a' })?.pageAtMs).toBe(atMs);
});

it('members that are only unreadable get no page beside the one about quorum', () => {
  expect(after({ affected: [{ fromMs: T0 - 30_000, ms: 0, mostMs: 30_000 }] }, UNREADABLE)?.pageAtMs).toBeUndefined();
});

describe('the error counts of the load balancer', () => {
  const healthy = w.quorate();
  const summaryAfter = (counts: NonNullable<w.Scene['more']>['counts'], known: Partial<Summary> = {}) => {
    const state = { ...healthy, summary: { ...healthy.summary!, ...known } };
    return w.stepAt(state, T0 + 1_000, { ...w.HEALTHY_THREE, more: { counts: counts ?? null } }).state.summary;
  };
  const impact = (kind: string, notifyAtMs: number): { impacts: Impact[] } => ({
    impacts: [{ kind, instanceIds: [], sinceMs: SINCE_MS, seenAtMs: T0, notifyAtMs, pageAtMs: null }],
  });

  it.each<[string, number | undefined, Partial<Summary>]>([
    ['a reported lack of routing', T0, impact('unrouted', T0)],
    ['a lack of routing that was not reported', undefined, impact('unrouted', T0 + 5_000)],
    ['a reported slow member', undefined, impact('slow', T0)],
    ['an outage of five minutes ago', T0 - 300_000, { reportedOutageAtMs: T0 - 300_000 }],
    ['an outage of ten minutes ago', undefined, { reportedOutageAtMs: T0 - 600_000 }],
  ])('are explained only by a recent reported outage: %s', (_, atMs, known) => {
    expect(summaryAfter(null, known)?.reportedOutageAtMs).toBe(atMs);
  });

  it('keep the time of their last read between reads', () => {
    expect(summaryAfter(null, { countsRead: { atMs: T0 } })?.countsRead).toEqual({ atMs: T0 });
  });

  it('keep the reason why they could not be read', () => {
    expect(summaryAfter({ ok: false, error: 'AccessDenied' })?.countsRead?.error).toBe('AccessDenied');
  });

  it.each([
    [[0, 60, 60], 'many'],
    [[100, 0, 100], 'many'],
    [[0, 0, 100], 'some'],
    [[0, 200], 'some'],
  ])('of %j in 1,000 requests a minute mean that %s requests fail', (minutes, level) => {
    const counts = minutes.map((errors, n) => ({ fromMs: T0 + 60_000 * n, requests: 1_000, errors, responseMs: 20 }));
    expect(errorLevelOf({ counts })).toBe(level);
  });
});
