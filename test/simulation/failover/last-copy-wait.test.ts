/** No automatic failover or rebuild begins while a member that may hold a last copy can still return. */
import { describe, expect, it } from 'vitest';
import { command, FAULTS, processFault } from '../stories/faults.ts';
import { actionsOf, play, secondOf } from '../stories/play.ts';
import { sentAt } from '../stories/transcript.ts';
import { FASTEST_CHECK, SET_UP } from '../world/fleet.ts';
import { NO_QUARANTINES, TWO_HANG } from './common.ts';

const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const WAIT_S = 60;
/** The first failed probe comes a tick after the fault, and the action a tick after the wait. */
const WAIT_END_S = WAIT_S + 5;

describe('members that return in time keep every session', () => {
  it.each([
    ['the defaults', {}],
    ['two backups and prefer: data', { backupCount: 2, policy: { prefer: 'data' } }],
  ] as const)('all pause for 45 s, with %s', async (_, fleet) => {
    const played = await play(
      3,
      { ...fleet, failover: 'rebuild' },
      [1, 2, 3].map((member) => pause(45)(member)),
    );
    expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
    expect(played.messages.at(-2)?.text).toMatch(/sooner\s+only\s+if\s+they\s+cannot\s+return/);
    expect(played.users.lostShare).toBe(0);
  });

  it.each([{}, { restartMajority: true }] as const)(
    'two pause while Quorate stops the third, with %o',
    async (policy) => {
      const fleet = { ...SET_UP, stopsGracefully: true, policy: { restart: true, ...policy } } as const;
      const played = await play(4, fleet, [command('restart')(0, 2), pause(45)(1, 17), pause(45)(3, 17)]);
      expect([actionsOf(played, 'kill', 'scale'), played.users.lostShare]).toEqual([[], 0]);
    },
  );

  it.each([
    ['are still listed', 300_000],
    ['have been dropped', 30_000],
  ])('two pause for 45 s beside a standby group, and %s', async (_, heartbeatMs) => {
    const played = await play(3, { heartbeatMs, healthCheck: FASTEST_CHECK }, [pause(45)(2), pause(45)(3)]);
    expect(actionsOf(played, 'kill', 'scale')).toEqual([]);
    expect(played.users.lostShare).toBe(0);
  });
});

describe.each([
  ['standby', 'scale', 'scale'],
  ['rebuild', 'quarantine', 'replace'],
] as const)('the recovery by %s', (failover, afterHangs, afterCrashes) => {
  it.each([300_000, 30_000])(
    'begins when the wait ends, and pages when sessions are lost, with a heartbeat timeout of %i ms',
    async (heartbeatMs) => {
      const played = await play(6, { failover, heartbeatMs, healthCheck: FASTEST_CHECK }, TWO_HANG);
      expect(secondOf(played, afterHangs)).toBeGreaterThan(WAIT_S);
      expect(secondOf(played, afterHangs)).toBeLessThan(WAIT_END_S);
      const lossPage = played.messages
        .filter(({ kind }) => kind === 'page')
        .findIndex(({ subject }) => /were lost/.test(subject));
      expect(sentAt(played, 'page')[lossPage]).toBeLessThan(WAIT_END_S + 5);
    },
  );

  it('does not wait for members that have crashed', async () => {
    const played = await play(
      4,
      { failover },
      [1, 2, 3].map((member) => FAULTS.crash(member)),
    );
    expect(secondOf(played, afterCrashes)).toBeLessThan(WAIT_S / 2);
  });
});

it('a failover that waits for the heartbeat timeout says so, and how to end the wait', async () => {
  const { messages } = await play(2, { healthCheck: FASTEST_CHECK, policy: NO_QUARANTINES }, TWO_HANG);
  expect(messages.at(-1)?.text).toMatch(/until Hazelcast drops the failed members.*\n.*quorate failover/);
});
