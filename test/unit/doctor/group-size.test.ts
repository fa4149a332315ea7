import { expect, it } from 'vitest';
import { DEFAULT_MEMORY } from '../../../src/config/deploy-field.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { memoryFor } from '../../../src/deploy/memory.ts';
import { proposedRateLimit } from '../../../src/doctor/audit/rate-limit.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { sizeProblems } from '../../../src/doctor/fleet/group-size.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';

it.each([
  [3, 6, DEFAULT_MEMORY, []],
  [3, 60, DEFAULT_MEMORY, ['not-checked maximum-memory']],
  [60, 60, DEFAULT_MEMORY, ['failed function-memory']],
  [200, 200, memoryFor(200), []],
  [200, 300, memoryFor(200), ['not-checked maximum-size']],
  [250, 300, memoryFor(200), ['failed group-size', 'failed function-memory']],
])('a group of %i instances, and at most %i, with %j', (desired, max, memory, expected) => {
  const context = { fleet: FLEET, group: { desired, max }, members: [], own: { memory } } as unknown as CheckContext;

  expect(sizeProblems(context).map(({ status, id }) => `${status} ${id}`)).toEqual(expected);
});

it.each([
  [39, {}, null],
  [50, {}, 5],
  [50, { fleetKillsMax: 5 }, null],
  [200, { fleetKillsMax: 5 }, 20],
  [50, { fleetKillsMax: 0 }, null],
  [50, { fleetBudgetWindowMs: 600_000 }, null],
])('the rate limit proposed for %i members with %j is %s', (members, policy, expected) => {
  expect(proposedRateLimit(members, { ...DEFAULT_POLICY, ...policy })).toBe(expected);
});
