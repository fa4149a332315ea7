/** A failover with sessions on real Hazelcast. */
import { expect, it } from 'vitest';
import { missing, runScenario } from './played.ts';

it.runIf(process.env['CI'] === 'true')('has every tool that the scenarios need', () => {
  expect(missing).toBe('');
});

it.skipIf(missing !== '')(
  'quorum-loss: a new cluster receives the sessions that have a live copy, and then all traffic',
  async () => {
    const { acts, sessions, forcedLogouts, realMembers } = await runScenario('quorum-loss');
    expect(realMembers).toBe(6);
    expect(sessions).toMatchObject({ lost: 0, unreachable: 0, resurrected: 0 });
    expect(sessions.moved).toBeGreaterThan(0);
    // Two of three members are gone, so some sessions have no copy left. Only the users of those sessions are logged
    // out.
    expect(forcedLogouts).toBe(sessions.before - sessions.moved - sessions.expired);
    expect(acts.filter(({ outcome }) => outcome === 'done').map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['scale', 'carry', 'switch']),
    );
  },
  600_000,
);
