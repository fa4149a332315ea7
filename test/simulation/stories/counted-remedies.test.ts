/** The remedies that the default profile takes from its hosts and its counted copies. */
import { describe, expect, it } from 'vitest';
import { PARTITIONS } from '../world/data.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, PRODUCTION } from '../world/fleet.ts';
import { event, FAULTS, once, processFault } from './faults.ts';
import { actionsOf, play, secondOf } from './play.ts';

const { hang, stall, crash } = FAULTS;
const pause = (forS: number, kind: 'pause' | 'offline' = 'pause') => processFault({ kind, lastsMs: forS * 1_000 });

/** The fleets file names a unit, and sets no policy. */
const fleetWith = (
  backupCount: 0 | 1 | 2,
  policy: Script['policy'] = {},
  more: Partial<Script> = {},
): Partial<Script> => ({
  ...PRODUCTION,
  heartbeatMs: 60_000,
  isRestOff: true,
  placesByZone: false,
  healthCheck: DEFAULT_CHECK,
  resyncMs: 3_000,
  failover: 'tell',
  backupCount,
  policy: { restart: true, restartFollowsHosts: true, ...policy },
  ...more,
});

describe('one member', () => {
  it.each<[string, Partial<Script>, number, number]>([
    ['two backups', fleetWith(2), 3, 5],
    ['one backup', fleetWith(1), 7, 8],
    ['two backups, but no owner that could start it', fleetWith(2, {}, { cannotStart: true }), 7, 9],
    ['two backups, but prefer: data', fleetWith(2, { prefer: 'data' }), 7, 9],
    ['two backups, but a longer tolerance', fleetWith(2, { silenceToleranceMs: 15_000 }), 8, 11],
  ])('that hangs fails requests for as long as %s allows', async (_, fleet, leastS, mostS) => {
    const { users } = await play(0.7, fleet, [hang(2)]);
    expect(users.failedMs / 1_000).toBeGreaterThan(leastS);
    expect(users.failedMs / 1_000).toBeLessThan(mostS);
    expect(users.lostShare).toBe(0);
  });

  it('that is stalled is killed sooner with two backups', async () => {
    const [one, two] = [await play(0.4, fleetWith(1), [stall(2)]), await play(0.4, fleetWith(2), [stall(2)])];
    expect(secondOf(two, 'kill')).toBeLessThan(secondOf(one, 'quarantine')! - 1);
  });

  it.each([1, 2] as const)('whose host is offline for 6 s is spared with %i backups', async (backups) => {
    const played = await play(0.6, fleetWith(backups), [pause(6, 'offline')(2)]);
    expect(actionsOf(played, 'kill', 'fence', 'start', 'replace')).toEqual([]);
  });

  it('is not drained sooner than the fleets file says', async () => {
    const played = await play(0.4, fleetWith(2, { isDeregisterAfterSet: true }), [pause(2.5)(2)]);
    expect(actionsOf(played, 'deregister')).toEqual([]);
  });
});

describe('a fleets file that leaves restart open', () => {
  it.each<[string, Partial<Script>, string]>([
    ['a container engine runs the member', { policy: { restartFollowsHosts: true } }, 'start i-2'],
    ['its unit refuses to start', { cannotStart: true }, 'replace i-2'],
  ])('follows the hosts when %s', async (_, more, action) => {
    const played = await play(1, fleetWith(1, {}, more), [hang(2)]);
    expect(actionsOf(played, 'start', 'replace')).toEqual([action]);
  });

  it('says in status what a second backup would add', async () => {
    const { statuses } = await play(0.3, fleetWith(1, {}, { quietFromMs: at(20) }), []);
    expect(statuses.at(-1)!.text.replace(/\s+/g, ' ')).toMatch(
      /remedies eviction, restart in place, replacement\. A second backup.* a kill after 3 s and the restart of a hung/,
    );
  });
});

describe('two of three members that hang, with two backups', () => {
  it('are restarted one after the other', async () => {
    const played = await play(1.5, fleetWith(2), [hang(2), hang(3)]);
    expect(actionsOf(played, 'quarantine', 'kill', 'start')).toEqual([
      'kill i-2',
      'quarantine i-3',
      'start i-2',
      'kill i-3',
      'start i-3',
    ]);
    expect(secondOf(played, 'kill i-3')).toBeGreaterThan(secondOf(played, 'register i-2')!);
    expect(played.users.failedMs).toBeLessThan(20_000);
    expect(played.users.lostShare).toBe(0);
  });

  it.each([13, 18, 26])('keep every entry if the survivor fails after %i s', async (atS) => {
    const { truth, state } = await play(2, fleetWith(2), [pause(900)(2), pause(900)(3), crash(1, atS)]);
    const kept = truth.find('i-3')!;
    expect(kept.quarantine).not.toBeNull();
    expect(state!.quarantines).toMatchObject([{ instanceId: 'i-3', needsDecision: true }]);
    expect(truth.groups.blue.data.apart.get(kept)).toHaveLength(PARTITIONS);
  });

  it('keep one in quarantine although that of an earlier hang still waits for a person', async () => {
    const earlier = [hang(2), hang(3), pause(40)(1, 11)];
    const played = await play(7.5, fleetWith(2), [...earlier, hang(2, 420), hang(4, 420)]);
    expect(actionsOf(played, 'enterStandby')).toEqual(['enterStandby i-3']);
    expect(actionsOf(played, 'quarantine')).toContain('quarantine i-4');
  });

  it('keep one in quarantine for as long as the survivor has no backup', async () => {
    const played = await play(7, fleetWith(2, {}, { resyncMs: 900_000 }), [hang(2), hang(3)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2']);
    expect(played.messages.map(({ subject }) => subject)).toContain('api needs you: i-3 is in quarantine');
  });

  it.each<[string, Partial<Script>, Trouble[]]>([
    ['the survivor pauses briefly', {}, [pause(2.5)(1, 17)]],
    ['SSM reports late', { ssmReportMs: 12_000 }, []],
  ])('are restarted one after the other although %s', async (_, fleet, more) => {
    const played = await play(2.5, fleetWith(2, {}, fleet), [hang(2), hang(3), ...more]);
    expect(actionsOf(played, 'kill', 'start', 'replace', 'enterStandby')).toEqual([
      'kill i-2',
      'start i-2',
      'kill i-3',
      'start i-3',
    ]);
  });

  it('are spared by their hosts if they wake just in time', async () => {
    const played = await play(1, fleetWith(2), [pause(11)(2), pause(11)(3)]);
    expect(actionsOf(played, 'kill', 'quarantine')).toEqual(['kill i-2', 'quarantine i-3']);
    expect(played.truth.nodes.map(({ process, quarantine }) => [process, quarantine])).toEqual(
      [1, 2, 3].map(() => ['up', null]),
    );
    expect(actionsOf(played, 'start')).toEqual([]);
  });

  it('wait for the last copy with restartMajority: false', async () => {
    const played = await play(0.8, fleetWith(2, { restartMajority: false }), [hang(2), hang(3)]);
    expect(actionsOf(played, 'quarantine', 'kill')).toEqual([]);
  });
});

/** Only the master admits members, so a new process runs alone while it hangs. */
const joinsNeedMaster: Trouble = event(0, ({ truth }) => {
  const group = truth.groups.blue;
  const [master, , survivor] = group.all;
  const pass = truth.onPass;
  truth.onPass = () => {
    const isInTheWay = master!.process === 'hung' && group.listOf(survivor!, truth.nowMs).includes(master!);
    group.undiscoveredUntilMs = isInTheWay ? truth.nowMs + 2_000 : -Infinity;
    for (const node of group.all) if (isInTheWay && node.isAlone) node.mergesAtMs = truth.nowMs + 5_000;
    pass?.();
  };
});

it.each([
  [1, 1],
  [1, 6],
  [1, 12],
  [2, 1],
  [2, 6],
  [2, 12],
] as const)(
  'with %i backups, a master that hangs %i s into the restart of its peer is ended',
  async (backups, afterS) => {
    let hungAtMs = 0;
    const isRestarting = ({ acts }: { acts: readonly { act: { kind: string } }[] }) =>
      acts.some(({ act }) => act.kind === 'start');
    const marked = event(afterS, ({ truth }) => {
      hungAtMs = truth.nowMs;
    });
    const played = await play(1.6, fleetWith(backups), [
      stall(2),
      joinsNeedMaster,
      once(isRestarting, hang(1, afterS), marked),
    ]);
    const ended = played.acts.find(
      ({ act }) => ['kill', 'quarantine'].includes(act.kind) && 'target' in act && act.target.instanceId === 'i-1',
    );
    expect(ended!.atMs - hungAtMs).toBeLessThan(25_000);
    expect(played.users.lostShare).toBe(0);
    expect(played.messages.map(({ text }) => text).join()).not.toMatch(/discovery|join settings/);
  },
);
