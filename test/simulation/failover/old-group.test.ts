/** A failover destroys nothing that it has not copied, and moves no traffic away from sessions that it cannot copy. */
import { describe, expect, it } from 'vitest';
import type { MapSize } from '../../../src/core/model/map-sizes.ts';
import { command, FAULTS, inPhase, processFault, threadFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, PRODUCTION } from '../world/fleet.ts';
import { ALL_CRASH, BLUE_KEPT, NO_QUARANTINES, ON_BLUE, ON_GREEN, switchover, TWO_HANG } from './common.ts';

/** What `init` writes, with the defaults of Hazelcast 5 and of AWS. */
const DEFAULTS = { ...PRODUCTION, heartbeatMs: 60_000, healthCheck: DEFAULT_CHECK, policy: { restart: true } } as const;
const UNQUARANTINED = { ...DEFAULTS, policy: { ...DEFAULTS.policy, ...NO_QUARANTINES } };

const pause = (members: readonly number[], seconds: number) =>
  members.map((member) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 })(member));
const endsOf = (played: Played) =>
  actionsOf(played, 'kill', 'replace', 'dismiss', 'scale').filter((name) => !name.startsWith('scale green'));
const closingOf = ({ messages }: Played) => messages.findLast(({ kind }) => kind === 'closing')?.text;

describe('an automatic failover', () => {
  it('quarantines members that pause past the wait, and keeps them', async () => {
    const played = await play(5, DEFAULTS, pause([1, 2], 70));
    expect(played.state?.quarantines).toMatchObject([{ instanceId: 'i-1' }, { instanceId: 'i-2' }]);
    expect([endsOf(played), played.users.destroyedShare, endingOf(played)]).toEqual([[], 0, BLUE_KEPT]);
  });

  it.each([12_000, 180_000])('kills no member that wakes after the wait, with a merge after %i ms', async (mergeMs) => {
    const played = await play(6, { ...UNQUARANTINED, heartbeatMs: 65_000, mergeMs }, pause([1, 2], 70));
    expect([endsOf(played), played.users.destroyedShare, endingOf(played)]).toEqual([[], 0, ON_BLUE]);
  });

  it('is rolled back when a dropped member wakes, although it has not merged yet', async () => {
    const played = await play(7, { ...UNQUARANTINED, mergeMs: 180_000 }, [...pause([2], 100), FAULTS.hang(3)]);
    expect(rollbackReasonsOf(played)).toEqual(['the old members respond again, and may merge']);
    expect(actionsOf(played, 'switch')).toEqual([]);
  });

  it('keeps members that all pause, and says what they hold, what they cost and what ends them', async () => {
    const played = await play(5, DEFAULTS, pause([1, 2, 3], 220));
    expect([endsOf(played), played.users.destroyedShare, endingOf(played)]).toEqual([[], 0, BLUE_KEPT]);
    const page = played.messages.findLast(({ kind }) => kind === 'page')?.text;
    for (const text of [page, closingOf(played)])
      expect(text).toMatch(/entries that exist only on i-1, i-2, i-3.*you pay for its 3 instances.*quorate retire/s);
  });

  it.each(['switch', 'drain'] as const)(
    'keeps paused members that the inventory leaves out at the end of %s',
    async (phase) => {
      const stale = [0, 1, 2].map(
        (node): Trouble => ({ at: at(phase === 'drain' ? 13 : 0), what: 'leftOut', node, lastsMs: 4_000 }),
      );
      const played = await play(3, { heartbeatMs: 60_000 }, [...pause([1, 2, 3], 400), inPhase(phase, ...stale)]);
      expect([endsOf(played), endingOf(played)]).toEqual([[], BLUE_KEPT]);
    },
  );

  it('keeps the group of a host that vanished, because the host may return', async () => {
    const played = await play(5, DEFAULTS, [FAULTS.crash(2), FAULTS['host-gone'](3), FAULTS.crash(1, 70)]);
    expect(played.state?.retained?.holds).toBe('entries that exist only on i-3');
  });

  const outOfMemory = processFault({ kind: 'zombie', goodIn10: 0, isExhausted: true });

  it.each([
    ['have crashed', {}, ALL_CRASH],
    ['are out of memory', {}, [2, 3].map((member) => outOfMemory(member))],
    ['are all out of memory', {}, [1, 2, 3].map((member) => outOfMemory(member))],
    ['hang, and a counted copy remains', { backupCount: 2 }, TWO_HANG],
  ] as const)('retires the group if its failed members %s', async (_, fleet, faults) => {
    expect(endingOf(await play(4, fleet, faults))).toEqual(ON_GREEN);
  });

  it('does not wait for Hazelcast to drop members that respond wrongly, and keeps them', async () => {
    const zombies = [2, 3].map((member) => processFault({ kind: 'zombie', goodIn10: 0 })(member));
    const played = await play(4, {}, zombies);
    expect([endsOf(played), endingOf(played)]).toEqual([[], BLUE_KEPT]);
  });

  it('stops waiting for silent members that Hazelcast never drops', async () => {
    const played = await play(7, { heartbeatMs: Infinity, policy: NO_QUARANTINES }, TWO_HANG);
    expect(secondOf(played, 'switch')).toBeCloseTo(335, -1);
    expect(endingOf(played)).toEqual(BLUE_KEPT);
  });

  it("is taken over by an operator's command, which ends the wait for the drop and accepts the loss", async () => {
    const played = await play(4, { policy: NO_QUARANTINES }, [
      ...TWO_HANG,
      inPhase('isolate', command('failover')(10)),
    ]);
    const waiting = played.statuses.findLast(({ atMs }) => atMs < played.state!.orders[0]!.atMs - 40_000);
    expect(waiting?.briefing.step?.command).toBe('failover --dry-run');
    expect(endsOf(played)).toEqual(['kill i-2', 'kill i-3', 'scale blue to 0']);
    expect([played.state?.orders[0]?.status, endingOf(played)]).toEqual(['done', ON_GREEN]);
  });

  it('leaves the end of the kept group to `retire`', async () => {
    const played = await play(7, DEFAULTS, [...TWO_HANG, command('retire')(260)]);
    expect(secondOf(played, 'scale blue')).toBeGreaterThan(260);
    expect(played.users.destroyedShare).toBeCloseTo(1 / 3, 1);
  });
});

describe('traffic stays with a healthy member', () => {
  const misnamed = [
    { name: 'a', size: 0, isNamed: true },
    { name: 'b', size: 9, isNamed: false },
  ];

  it.each([
    ['the fleet has no `sessions`', { policy: { sessions: false } }],
    ['session replication fails', { replication: { fails: true } }],
    ['the fleets file names the wrong map', { replication: { counts: { moved: 0, maps: misnamed } } }],
    [
      'no copied session can be read back',
      { replication: { counts: { readBack: { equal: 0, different: 0, missing: 9, unanswered: 0 } } } },
    ],
  ] as const)('if %s, and the cluster is repaired in place', async (_, fleet) => {
    const played = await play(10, { heartbeatMs: 60_000, ...fleet }, TWO_HANG);
    expect([actionsOf(played, 'switch'), endingOf(played)]).toEqual([[], ON_BLUE]);
    expect(played.users.loggedOutShare).toBeLessThan(0.35);
  });

  it('unless the others are stalled, and may not be quarantined', async () => {
    const played = await play(7, { policy: { ...NO_QUARANTINES, sessions: false } }, [
      threadFault({})(2),
      threadFault({})(3),
    ]);
    expect([endsOf(played), endingOf(played)]).toEqual([[], BLUE_KEPT]);
  });

  it('unless it holds only discarded entries', async () => {
    const maps = misnamed.map((each) => (each.isNamed ? each : { ...each, isDiscarded: true as const }));
    const played = await play(3, { heartbeatMs: 60_000, replication: { counts: { moved: 0, maps } } }, TWO_HANG);
    expect([endsOf(played), endingOf(played)]).toEqual([[], BLUE_KEPT]);
  });

  it('unless an operator fails over', async () => {
    const played = await play(3, { policy: { sessions: false } }, [...TWO_HANG, command('failover')(30)]);
    expect(endingOf(played)).toEqual(ON_GREEN);
  });
});

describe('data that the fleets file does not name', () => {
  const sessions = { name: 'sessions', size: 27_100, isNamed: true };
  const orders = { name: 'orders', size: 5_000, isNamed: false };
  const holding = (other: MapSize) => ({ replication: { counts: { maps: [sessions, other] } } });

  it.each<[string, MapSize]>([
    ['"orders" (5000 entries)', orders],
    ['"orders" (size unknown)', { ...orders, size: null }],
    ['queue "orders" (5000 entries)', { ...orders, kind: 'queue' }],
  ])('keeps the old group after a switchover: %s', async (words, other) => {
    const played = await play(2, holding(other), [switchover(0)]);
    expect(endingOf(played)).toEqual(BLUE_KEPT);
    expect([closingOf(played), played.state?.orders[0]?.detail]).toEqual(Array(2).fill(expect.stringContaining(words)));
  });

  it("keeps it after an operator's failover too", async () => {
    const played = await play(3, holding(orders), [...TWO_HANG, command('failover')(30)]);
    expect(endingOf(played)).toEqual(BLUE_KEPT);
  });

  it('may exist if the maps could not be listed', async () => {
    const played = await play(2, { replication: { listsNoMaps: true } }, [switchover(0)]);
    expect(played.state?.retained?.holds).toBe('maps and queues that could not be listed');
  });

  it.each<[string, MapSize]>([
    ['is empty', { ...orders, size: 0 }],
    ['is discarded', { ...orders, isDiscarded: true }],
  ])('does not keep it if it %s', async (_, other) => {
    const played = await play(3, holding(other), [switchover(0)]);
    expect([endingOf(played), played.users.destroyedShare]).toEqual([ON_GREEN, 0]);
  });
});
