/**
 * An eviction on real Hazelcast. test/integration/eviction/eviction.test.ts shows that a member that only pauses is
 * spared.
 */
import { expect, it } from 'vitest';
import { isReplacedAfterSlowKill } from '../../../lab/measure/verdict.ts';
import { missing, runScenario } from './played.ts';

const RESTARTED = {
  acts: ['deregister: done', 'kill: done', 'start: done', 'register: done'],
  replacedAtMs: null,
  restartedAtMs: expect.any(Number),
  realMembers: 3,
};
/** Accepted only after a kill that was measured as slow. */
const REPLACED = { acts: ['deregister: done', 'kill: done', 'replace: done'], realMembers: 4 };

it.skipIf(missing !== '')(
  'hung-member: drained, killed and restarted on its host, and no other member is touched',
  async () => {
    const result = await runScenario('hung-member');
    expect(result).toMatchObject({
      scenario: 'hung-member',
      evictedAtMs: expect.any(Number),
      mitigatedAtMs: expect.any(Number),
      recoveredAtMs: expect.any(Number),
      // The ground truth allows actions on the victim only.
      wronglyEvicted: 0,
      wronglyKilled: 0,
      railsBroken: [],
    });
    expect(result.sessions).toMatchObject({ lost: 0, unreachable: 0, resurrected: 0 });
    expect(result.sessions.kept).toBe(result.sessions.before);
    expect(result.sessions.before).toBeGreaterThan(0);
    expect(new Set(result.acts.map(({ target }) => target)).size).toBe(1);

    const isReplaced = isReplacedAfterSlowKill(result);
    const acts = result.acts
      .filter(({ kind }) => !(isReplaced && ['fence', 'lift', 'terminate'].includes(kind)))
      .map(({ kind, outcome }) => `${kind}: ${outcome}`);
    // Vitest shows no console output of a test that passes.
    if (isReplaced) process.stdout.write(`The kill took ${result.slowKillMs} ms, so the instance was replaced.\n`);
    expect({ ...result, acts }).toMatchObject(isReplaced ? REPLACED : RESTARTED);
  },
  600_000,
);
