/** Tests the audit's recommendations for the `restart` setting and the policy profile. */
import { expect, it } from 'vitest';
import { DEFAULT_POLICY, FAST, type Policy } from '../../../../src/core/policy.ts';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import { CONTROLLER, GOOD_FACTS, goodFactsWith } from '../../../support/audit/fleet.ts';

const DAY_MS = 86_400_000;
const RESTART = { restart: true } as const;

const auditWith = (policy: Partial<Policy>, quietDays: number, longestMs: number) =>
  auditOf({
    ...GOOD_FACTS,
    fleet: { ...GOOD_FACTS.fleet, policy: { ...DEFAULT_POLICY, mode: 'act', ...policy } },
    controller: goodFactsWith.known({
      ...CONTROLLER,
      silences: { quietMs: quietDays * DAY_MS, longestMs },
    }),
  });

it.each([
  ['without the restart', {}, [1, 0], ['no restart']],
  ['after 13 quiet days', RESTART, [13, 0], []],
  ['after 14 quiet days', RESTART, [14, 2_000], ['profile fast']],
  ['with an older silence that fast would not tolerate', RESTART, [20, 6_000], []],
  ['with fast', FAST, [20, 0], []],
] as const)('recommends %s, and stays fine', (_, policy, [quietDays, longestMs], names) => {
  const { recommendations, verdict } = auditWith(policy, quietDays, longestMs);

  expect([recommendations.map(({ name }) => name), verdict]).toEqual([names, 'fine']);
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
