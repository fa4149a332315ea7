/** The audit leads a fleet to the recommended set-up, and warns of a tolerance that is too short. */
import { expect, it } from 'vitest';
import { DEFAULT_POLICY, FAST, type Policy } from '../../../../src/core/policy.ts';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import type { AuditFacts } from '../../../../src/doctor/audit/facts.ts';
import { CONTROLLER, GOOD_FACTS, goodFactsWith } from '../../../support/audit/fleet.ts';

const DAY_MS = 86_400_000;
const RESTART = { restart: true } as const;
const MAJORITY = { ...RESTART, restartMajority: true } as const;
const withMaps = (lines: string) => goodFactsWith.hosts(/map=sessions.*/, lines);
const TWO_BACKUPS = 'map=default 2 0 PutIfAbsentMergePolicy';
const EC2 = goodFactsWith.group({ checkTypes: ['EC2'] });
const PREPARED = {
  ...EC2,
  ...withMaps(TWO_BACKUPS),
  ...goodFactsWith.targets({ check: { intervalS: 5, timeoutS: 2, failures: 2, successes: 2 } }),
};

const auditWith = (policy: Partial<Policy>, quietDays: number, longestMs: number, facts: Partial<AuditFacts> = {}) =>
  auditOf({
    ...GOOD_FACTS,
    ...PREPARED,
    ...facts,
    fleet: { ...GOOD_FACTS.fleet, policy: { ...DEFAULT_POLICY, mode: 'act', ...policy } },
    controller: goodFactsWith.known({ ...CONTROLLER, silences: { quietMs: quietDays * DAY_MS, longestMs } }),
  });

it.each<readonly [string, Partial<Policy>, readonly [number, number], Partial<AuditFacts>, readonly string[]]>([
  ['at the start', {}, [1, 0], GOOD_FACTS, ['no restart', 'second backup', 'health check type']],
  ['with type EC2', RESTART, [1, 0], { ...GOOD_FACTS, ...EC2 }, ['second backup', 'quick check']],
  ['after 13 quiet days', RESTART, [13, 0], {}, []],
  ['after 14 quiet days', MAJORITY, [14, 2_000], {}, ['profile fast']],
  ['with an older silence that fast would not tolerate', MAJORITY, [20, 6_000], {}, []],
  ['with two backups of the sessions alone', RESTART, [20, 0], withMaps('map=sessions 2 0 X'), ['second backup']],
  ['with an asynchronous second backup', RESTART, [20, 0], withMaps('map=default 1 1 X'), ['second backup']],
  ['with a lite member', FAST, [20, 0], withMaps(`lite=yes\n${TWO_BACKUPS}`), []],
  ['with prefer: data', { ...FAST, prefer: 'data' }, [20, 0], {}, []],
  [
    'with a tuned heartbeat',
    { ...FAST, ...MAJORITY },
    [20, 0],
    goodFactsWith.hosts(/seconds=60(.*)map=[^\n]*/s, `seconds=10$1${TWO_BACKUPS}`),
    ['short heartbeat timeout'],
  ],
  ['at the end', { ...FAST, ...MAJORITY }, [20, 0], {}, []],
])('recommends the next steps %s, and stays fine', (...[, policy, [quietDays, longestMs], facts, names]) => {
  const { recommendations, verdict } = auditWith(policy, quietDays, longestMs, facts);

  expect([recommendations.map(({ name }) => name), verdict]).toEqual([names, 'fine']);
  for (const { price } of recommendations) expect(Object.keys(price!)).toEqual(['memory', 'money', 'risk']);
});

it('recommends nothing that needs two backups while the hosts are not read', () => {
  const { setUp, recommendations } = auditWith(RESTART, 20, 0, { hosts: { ok: false, error: 'denied' } });

  expect(recommendations).toEqual([]);
  expect(setUp).toContainEqual({ goal: 'two backups of every map', status: 'unknown' });
  expect(setUp).toContainEqual({ goal: 'profile: fast', status: 'later', needs: 'two backups of every map' });
});

it('leaves health check type ELB to a fleet in shadow mode', () => {
  const { setUp } = auditWith({ mode: 'shadow' }, 1, 0, GOOD_FACTS);

  expect(setUp).toContainEqual({ goal: 'health check type EC2', status: 'later', needs: 'a deployment in act mode' });
});

it.each([
  [FAST, 6_000, 'profile: balanced'],
  [RESTART, 12_000, 'profile: careful'],
  [RESTART, 40_000, 'policy.silenceTolerance to 80s'],
])('warns of a tolerance below a recorded silence (%#)', (policy, longestMs, remedy) => {
  expect(auditWith(policy, 0, longestMs)).toMatchObject({
    verdict: 'unhealthy',
    findings: [{ name: 'short tolerance', remedy: expect.stringContaining(remedy) }],
  });
});
