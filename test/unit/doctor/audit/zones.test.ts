/** With partition groups by zone, the audit computes with the backups that the zones allow. */
import { describe, expect, it } from 'vitest';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import type { AuditFacts } from '../../../../src/doctor/audit/facts.ts';
import { TWO_FAIL } from '../../../../src/doctor/audit/outlook.ts';
import { effectiveBackups } from '../../../../src/doctor/audit/zones.ts';
import { CONTROLLER, GOOD_FACTS, GROUP, goodFactsWith, hostsWith } from '../../../support/audit/fleet.ts';
import { fleetScreen, groupScreen, lookWith, pageWith, prose } from '../../../support/audit/outputs.ts';

const { known } = goodFactsWith;
const GOAL = 'two backups of every map';
const REMEDY = 'ive the group subnets in three zones, and run a member in each';

interface SetUp {
  /** A letter for each member's zone. */
  readonly zones: string;
  readonly count?: number;
  readonly group?: Partial<typeof GROUP>;
  readonly host?: readonly [string, string];
}

/** A fleet that has been quiet for long enough for every step of the set-up. */
const factsOf = ({ zones, count = 2, group, host = ['', ''] }: SetUp): AuditFacts => ({
  ...GOOD_FACTS,
  ...goodFactsWith.group({
    ...group,
    instances: GROUP.instances.map((each, index) => ({ ...each, zone: `eu-central-1${zones[index]}` })),
  }),
  hosts: known(hostsWith((text) => text.replace('sessions 1', `default ${count}`).replace(...host))),
  controller: known({ ...CONTROLLER, silences: { quietMs: 20 * 86_400_000, longestMs: 0 } }),
});
const audit = (setUp: SetUp) => auditOf(factsOf(setUp));
const adviceOf = (setUp: SetUp) => audit(setUp).recommendations.find(({ name }) => name === 'second backup');
const twoFail = <T extends { readonly when: string }>(losses: readonly T[] = []) =>
  losses.find(({ when }) => when === TWO_FAIL);
const BY_MEMBER = ['ZONE_AWARE', 'no'] as const;

it.each([
  [0, 1, true, 0],
  [2, 1, true, 1],
  [2, 2, true, 1],
  [2, 3, true, 2],
  [3, 3, true, 2],
  [1, 3, true, 1],
  [2, 2, false, 2],
])('a backup count of %i in %i zones, by zone: %s, gives %i', (backups, zones, isZoneAware, expected) => {
  expect(effectiveBackups({ backups, zones, isZoneAware })).toBe(expected);
});

describe('two backups by zone', () => {
  it.each([
    ['aab', 'two zones give only one backup, although backup-count is 2'],
    ['aaa', 'one zone gives only one backup, although backup-count is 2'],
  ])('in the zones %s are named in every output, with the remedy', (zones, text) => {
    const facts = factsOf({ zones });
    for (const output of [fleetScreen(facts, true), groupScreen(facts, true), pageWith(facts)]) {
      expect(prose(output)).toContain(text);
      expect(prose(output)).toContain(REMEDY);
    }
  });

  it('in two zones are advice, which costs memory but no restart', () => {
    const advice = adviceOf({ zones: 'aab' });

    expect([audit({ zones: 'aab' }).verdict, lookWith(factsOf({ zones: 'aab' })).verdict]).toEqual(['fine', 'fine']);
    expect(advice).toMatchObject({ price: { memory: expect.stringMatching(/^50 %/) }, requires: ['three members'] });
    expect(advice).not.toHaveProperty('snippet');
  });

  it('in two zones lose as much as one backup does, until there is a third zone', () => {
    const [two, one] = [audit({ zones: 'aab' }), audit({ zones: 'aab', count: 1 })];

    expect(twoFail(two.outlook.losses)).toMatchObject({ today: 1 / 3, free: 0 });
    expect(twoFail(two.acting?.losses)).toMatchObject({ today: 1 / 3, changed: 0 });
    expect(two.outlook.losses.map(({ today }) => today)).toEqual(one.outlook.losses.map(({ today }) => today));
  });

  it.each<[string, Partial<typeof GROUP>, string]>([
    ['a scale-in', { max: 5 }, 'shutdown policy'],
    ['a refresh', { healthyPercentages: { min: 33, max: 100 } }, 'large refresh batches'],
  ])('in two zones do not protect from %s that ends two members', (_, group, name) => {
    const namesIn = (zones: string) =>
      audit({ zones, group, host: ['GRACEFUL', 'TERMINATE'] }).findings.map((each) => each.name);

    expect(namesIn('aab')).toContain(name);
    expect(namesIn('abc')).not.toContain(name);
  });

  it.each<[SetUp, string, string]>([
    [{ zones: 'aab' }, 'next', 'later'],
    [{ zones: 'abc' }, 'done', 'next'],
    [{ zones: 'aab', host: BY_MEMBER }, 'done', 'next'],
    [{ zones: 'aab', host: ['ZONE_AWARE', '?'] }, 'unknown', 'later'],
    [{ zones: 'aab', host: ['configuration=member', 'configuration=file'] }, 'next', 'later'],
  ])('decide the steps that rely on them: %j', (setUp, backups, relying) => {
    const statuses = new Map(audit(setUp).setUp.map(({ goal, status }) => [goal, status]));

    expect([GOAL, 'profile: fast'].map((goal) => statuses.get(goal))).toEqual([backups, relying]);
  });
});

it('recommends a third zone before a higher backup count, which alone would change nothing', () => {
  expect(adviceOf({ zones: 'aab', count: 1 })?.remedy).toContain(`${REMEDY}. Then set backup-count to 2`);
  expect(adviceOf({ zones: 'abc', count: 1 })?.remedy).toMatch(/^set backup-count to 2/);
});

it('gives no figure for two zones if the partition groups were not read', () => {
  expect(twoFail(audit({ zones: 'aab', host: ['ZONE_AWARE', '?'] }).outlook.losses)?.today).toBe('unknown');
});

it('keeps the second backup when it recommends partition groups by zone', () => {
  const { findings, acting } = audit({ zones: 'aab', host: BY_MEMBER, group: { max: 6 } });

  expect(findings).toMatchObject([
    { name: 'copies in one zone', remedy: expect.stringContaining('A second backup then needs three zones') },
  ]);
  expect(twoFail(acting?.losses)).toMatchObject({ today: 0, changed: 0 });
});
