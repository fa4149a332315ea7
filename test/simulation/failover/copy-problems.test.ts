/** What a failover does and announces when the session copy is empty, differs, or is never reported. */
import { describe, expect, it } from 'vitest';
import { announcements } from '../../../src/aws/telemetry/announcements.ts';
import type { Played, Script } from './drive.ts';
import { FAULT_MS, MINUTE_MS, onceSwitched, ordered, play, rollbackReasons, strike } from './play.ts';

const NAMED = { name: 'sessions', size: 0, isNamed: true };
const WRONG_NAME = {
  moved: 0,
  maps: [NAMED, { name: 'spring:session:sessions', size: 30, isNamed: false }],
};
const DIFFERENT = { readBack: { equal: 0, different: 30, missing: 0, unanswered: 0 } };
const UNCERTAIN = { loggedOut: 'some', isUncertain: true };

const announced = ({ reports }: Played) => reports.flatMap(announcements).at(-1)?.detail;

const pagesAboutSessions = ({ reports }: Played) =>
  reports.filter(({ message }) => message?.topic === 'sessions' && message.moment === 'person');

const actedAtMs = ({ world }: Played, kind: string): number =>
  world.acts.find(({ act }) => act.kind === kind)?.atMs ?? Infinity;

const rescue = async (script: Partial<Script>): Promise<Played> =>
  await play({ happens: strike(2, 'hung'), ...script });

describe('a planned switchover', () => {
  it.each([
    ['a wrong map name', WRONG_NAME, /"spring:session:sessions" \(30 entries\).*--allow-empty-maps/],
    ['an empty copy and unknown maps', { moved: 0 }, /maps could not be listed/],
    ['a read-back that differs', DIFFERENT, /30 of 30 read back are different/],
    [
      'a read-back without answers',
      { readBack: { ...DIFFERENT.readBack, different: 0, unanswered: 30 } },
      /none of 30/,
    ],
    ['conflicts', { conflicts: 20 }, /20 could not be updated/],
  ])('is rolled back for %s', async (_, counts, reason) => {
    const played = await play({ happens: ordered, counts });
    expect(rollbackReasons(played)).toEqual([expect.stringMatching(reason)]);
    expect(actedAtMs(played, 'switch')).toBe(Infinity);
    // The standby is not at fault, so an automatic failover may use it at once.
    expect(played.state).toMatchObject({ active: 'blue', failover: null, standbyAfterMs: 0 });
  });

  it('copies empty maps once an operator has confirmed it, and promises nothing', async () => {
    const played = await play({
      counts: WRONG_NAME,
      happens: (world, store) =>
        world.at(FAULT_MS, () => {
          const order = { id: 'move', kind: 'move', instanceId: null, by: 'ana' } as const;
          const more = { reason: 'a test', atMs: world.nowMs, allowsEmptyMaps: true } as const;
          store.put('api', { orders: [{ ...order, ...more }] });
        }),
    });
    expect([played.state.active, played.state.retained]).toEqual(['green', undefined]);
    expect(announced(played)).toMatchObject(UNCERTAIN);
  });

  it('needs no confirmation when the cluster holds no entry at all', async () => {
    const played = await play({ happens: ordered, counts: { moved: 0, maps: [NAMED] } });
    expect(played.state.active).toBe('green');
    expect(announced(played)).toMatchObject({ loggedOut: 'nobody' });
  });

  it('takes conflicts after the switch for the work of users', async () => {
    const counts = { conflicts: 0 };
    const played = await play({
      counts,
      happens: (world, store) => {
        ordered(world, store);
        onceSwitched(world, () => Object.assign(counts, { conflicts: 3 }));
      },
    });
    expect([played.state.active, played.state.retained]).toEqual(['green', undefined]);
    expect(announced(played)).not.toHaveProperty('isUncertain');
  });
});

describe('a failover after a loss of quorum', () => {
  it.each([
    ['a wrong map name', { counts: WRONG_NAME }],
    ['a copy that differs', { counts: { ...DIFFERENT, conflicts: 20 } }],
    ['replication that cannot reach DynamoDB', { courierColdMs: Infinity }],
    ['replication that only reports failures', { courierFails: true }],
  ] as const)('goes on despite %s, pages, and keeps the old group', async (_, story) => {
    const played = await rescue(story);
    expect(played.state).toMatchObject({ active: 'green', retained: { side: 'blue' } });
    expect(played.world.groups.blue.desired).toBe(3);
    expect(announced(played)).toMatchObject(UNCERTAIN);
    expect(played.state.incident?.loss).toMatchObject({ extent: 'unknown' });
    expect(pagesAboutSessions(played)).toHaveLength(1);
  });

  it.each([
    [30, 'requests fail', true],
    [120, 'the remaining member serves', false],
  ])('waits %i s for a report while %s', async (s, _, isFailing) => {
    const played = await play({
      courierColdMs: Infinity,
      happens: (world) => {
        strike(2, 'hung')(world);
        world.at(FAULT_MS, () => {
          world.isDatabaseDown = isFailing;
        });
      },
    });
    const waitedMs = actedAtMs(played, 'switch') - actedAtMs(played, 'carry');
    expect(waitedMs).toBeGreaterThanOrEqual((s - 1) * 1_000);
    expect(waitedMs).toBeLessThan((s + 5) * 1_000);
  });

  it('waits on with prefer: data', async () => {
    const untilMs = FAULT_MS + 5 * MINUTE_MS;
    const played = await rescue({ courierColdMs: Infinity, policy: { prefer: 'data' }, untilMs });
    expect(played.state).toMatchObject({ active: 'blue', failover: { phase: 'copy' } });
  });
});
