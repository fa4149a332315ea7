/** What the departures that AWS has announced put at risk. */
import { describe, expect, it } from 'vitest';
import { departuresOf } from '../../../../src/core/data/departures.ts';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import type { Departures, Holder, Summary } from '../../../../src/core/model/stored/history.ts';
import { all, type Change, observed, state } from '../../../support/core/changes.ts';
import { failoverTo } from '../../../support/core/failover.ts';
import * as w from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const { T0 } = w;
const { situation } = decide({ nodes: {}, untilS: 0 });

const spot = (inMs = 10_000): Partial<Instance> => ({
  impairments: [{ kind: 'spotNotice', code: 'terminate', atMs: T0 + inMs }],
});
const [SPOT, DRAINING, HOOKED] = [spot(), { lifecycle: 'Terminating' }, { lifecycle: 'Terminating:Wait' }];
const instancesOf = (each: Partial<Instance>[]): Instance[] => each.map((more, n) => w.instance(n + 1, more));
const fleet = (each: Partial<Instance>[], desired = 3): Change =>
  observed({ inventory: { ok: true, value: w.inventoryOf(instancesOf(each), { desired }) } });
const summary = (change: Partial<Summary>): Change => state({ summary: { ...situation.state.summary!, ...change } });
const departuresAfter = (...changes: Change[]): Departures | null => departuresOf(all(...changes)(situation));
const TWO_SPOT = fleet([{}, SPOT, SPOT]);
const AT_RISK = { leavers: ['i-2', 'i-3'], members: 3, percent: 33 };

it('a tick stores the risk of two Spot interruptions', () => {
  const scene = { ...w.HEALTHY_THREE, instances: instancesOf([{}, SPOT, SPOT]) };
  expect(w.stepAt(w.quorate(), T0 + 1_000, scene).state.summary?.departures).toEqual(AT_RISK);
});

it.each<[string, Departures | null, Change]>([
  ['one Spot interruption', null, fleet([{}, {}, SPOT])],
  ['two Spot interruptions', AT_RISK, TWO_SPOT],
  ['two of them beside a lifecycle hook', AT_RISK, fleet([HOOKED, SPOT, SPOT])],
  ['two of them during a failover', null, all(TWO_SPOT, state({ failover: failoverTo() }))],
  ['two terminations with replacements', { ...AT_RISK, isOutrun: true }, fleet([{}, DRAINING, DRAINING])],
  [
    'two of them with two backups',
    { ...AT_RISK, percent: 0, isOutrun: true },
    all(fleet([{}, DRAINING, DRAINING]), state({ backupCount: { count: 2, atMs: T0 } })),
  ],
  ['a scale-in by two', AT_RISK, fleet([{}, DRAINING, DRAINING], 1)],
  ['a scale-in to zero', null, fleet([DRAINING, DRAINING, DRAINING], 0)],
  ['terminations that will reach a lifecycle hook', null, fleet([HOOKED, DRAINING, DRAINING])],
])('the risk of %s', (_, expected, change) => {
  expect(departuresAfter(change)).toEqual(expected);
});

it('the leavers are listed by their deadline, and then by their id', () => {
  const reversed: Change = (each) => ({ ...each, nodes: each.nodes.toReversed() });
  expect(departuresAfter(reversed, fleet([SPOT, SPOT, spot(5_000)]))?.leavers).toEqual(['i-3', 'i-1', 'i-2']);
});

describe('a known risk whose notices are no longer seen', () => {
  const unread = { areImpairmentsUnread: true } as const;

  it.each<[string, boolean, Partial<Instance>[]]>([
    ["a leaver's notice cannot be read", true, [{}, {}, unread]],
    ['the notices are withdrawn', false, [{}, {}, {}]],
    ['the unread leaver has stopped', false, [{}, {}, { ...unread, ec2State: 'stopped' }]],
    ['only a member that stays is unread', false, [unread, {}, {}]],
    ['the unread leaver is known to be terminating', false, [{}, {}, { ...unread, ...DRAINING }]],
  ])('is kept if %s: %s', (_, isKept, instances) => {
    expect(departuresAfter(summary({ departures: AT_RISK }), fleet(instances))).toEqual(isKept ? AT_RISK : null);
  });
});

it.each<[string, number, Partial<Holder>]>([
  ['has waited for its data for longer than is left', 100, { emptySinceMs: T0 - 20_000 }],
  ['has only just joined', 33, { emptySinceMs: T0 - 5_000 }],
  ['replaces a process that waited for that long', 33, { emptySinceMs: T0 - 20_000, goneAtMs: T0 - 1_000 }],
])('if the member that stays %s, %i percent of the data is at risk', (_, percent, more) => {
  const holders = [{ instanceId: 'i-1', uuid: 'u', ...more }];
  expect(departuresAfter(TWO_SPOT, summary({ isOutOfSync: true, holders }))?.percent).toBe(percent);
});

it.each<{ isListed?: boolean; isResponsive?: boolean }>([{ isListed: false }, { isResponsive: false }])(
  'a member with %j has no data to hand over',
  (facts) => {
    const change: Change = (each) => ({
      ...each,
      nodes: each.nodes.map((one, n) => (n === 0 ? { ...one, facts: { ...one.facts, ...facts } } : one)),
    });
    expect(departuresAfter(fleet([SPOT, SPOT, SPOT]), change)?.leavers).toEqual(['i-2', 'i-3']);
  },
);
