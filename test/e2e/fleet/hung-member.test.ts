/**
 * Tests an eviction on real Hazelcast. test/integration/eviction/eviction.test.ts shows that a member is not evicted
 * for a short pause.
 */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { missing, runScenario } from './played.ts';

/**
 * Nothing bounds SSM's delay, so the peers may fence the member before its quarantine is confirmed. The kill may then
 * be repeated, and the fence is lifted before the start.
 */
const AFTER_SLOW_KILL = ['fence', 'kill', 'lift'];

/** `npm test` needs no firewall tool. A host without one refuses the quarantine, and the kill follows at once. */
const CAN_QUARANTINE = 'PATH=$PATH:/usr/sbin:/sbin; . infra/host/can-quarantine.sh; has_firewall_tool && can_reset';
const canQuarantine = (): boolean => spawnSync('bash', ['-c', CAN_QUARANTINE]).status === 0;

it.skipIf(missing !== '')(
  'hung-member: drained, quarantined, killed and restarted on its host, and no other member is touched',
  async () => {
    const result = await runScenario('hung-member');
    expect(result).toMatchObject({
      scenario: 'hung-member',
      evictedAtMs: expect.any(Number),
      mitigatedAtMs: expect.any(Number),
      recoveredAtMs: expect.any(Number),
      restartedAtMs: expect.any(Number),
      replacedAtMs: null,
      realMembers: 3,
      // The lab knows which member it made hang, and counts an action on any other member as wrong.
      wronglyEvicted: 0,
      wronglyKilled: 0,
      railsBroken: [],
    });
    expect(result.sessions).toMatchObject({ lost: 0, unreachable: 0, resurrected: 0 });
    expect(result.sessions.kept).toBe(result.sessions.before);
    expect(result.sessions.before).toBeGreaterThan(0);
    expect(new Set(result.acts.map(({ target }) => target)).size).toBe(1);

    const fencedAtMs = result.acts.find(({ kind }) => kind === 'fence')?.tMs ?? Infinity;
    const killedAtMs = result.acts.find(({ kind }) => kind === 'kill')?.tMs ?? 0;
    // The kill waits for new backups, so the quarantine alone must have ended the outage.
    expect(result.evictedAtMs).toBeLessThan(fencedAtMs === Infinity && canQuarantine() ? killedAtMs : Infinity);
    const acts = result.acts
      .filter(({ kind, tMs }) => tMs < fencedAtMs || !AFTER_SLOW_KILL.includes(kind))
      .map(({ kind, outcome }) => `${kind}: ${outcome}`);
    const kill = fencedAtMs < killedAtMs ? [] : ['kill: done'];
    expect(acts).toEqual(['deregister: done', 'quarantine: done', ...kill, 'start: done', 'register: done']);
    expect(killedAtMs).toBeGreaterThan(0);
  },
  600_000,
);
