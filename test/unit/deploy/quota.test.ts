/**
 * Tests the concurrency quota check that runs before a deployment. Lambda requires 100 unreserved concurrent
 * executions, and without this check a violation appears only after several minutes and a rollback.
 */
import { createRequire } from 'node:module';
import { expect, it } from 'vitest';

const { quotaProblem } = createRequire(import.meta.url)('../../../infra/stack/preflight.cjs') as {
  readonly quotaProblem: (
    needed: number,
    held: number | null,
    limit: { ConcurrentExecutions: number; UnreservedConcurrentExecutions: number },
  ) => string | null;
};
const account = (ConcurrentExecutions: number, UnreservedConcurrentExecutions: number) => ({
  ConcurrentExecutions,
  UnreservedConcurrentExecutions,
});

it.each<[string, Parameters<typeof quotaProblem>, RegExp]>([
  ['enough for the first deployment', [25, 0, account(125, 125)], /^null$/],
  ['an account with 10', [25, 0, account(10, 10)], /the account has 10: ask for more/],
  ['others reserve some', [25, 0, account(200, 110)], /has 200, of which other functions reserve 90: ask/],
  ['what it reserves itself, deployed again', [25, 25, account(125, 100)], /^null$/],
  ['unknown who reserves it', [25, null, account(200, 110)], /^null$/],
])('%s', (_, given, problem) => {
  expect(String(quotaProblem(...given))).toMatch(problem);
});
