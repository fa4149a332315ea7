/**
 * Tests an eviction on real Hazelcast. test/integration/eviction/eviction.test.ts shows that a member is not evicted
 * for a short pause.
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
/**
 * The outcome in which the instance is replaced rather than restarted. The test accepts it only if the kill was
 * measured as slow.
 */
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
      // The lab knows which member it made hang, and counts an action on any other member as wrong.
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
    // Write to stdout directly, because Vitest hides the console output of a test that passes.
    if (isReplaced) process.stdout.write(`The kill took ${result.slowKillMs} ms, so the instance was replaced.\n`);
    expect({ ...result, acts }).toMatchObject(isReplaced ? REPLACED : RESTARTED);
  },
  600_000,
);
