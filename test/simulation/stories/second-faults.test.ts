/** What Quorate does, and leaves undone, when a second event meets a first fault. */
import { describe, expect, it } from 'vitest';
import { judge } from '../search/findings.ts';
import { ordinaryStory, type Settings } from '../search/stories.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, HEALTHY_FLEET } from '../world/fleet.ts';
import { applicationBreaks, FAULTS, processFault, serviceFault } from './faults.ts';
import { actionsOf, secondOf } from './play.ts';

const RESTARTS = { policy: { restart: true } } as const;
const REMEDIES = ['deregister', 'stop', 'kill', 'fence', 'enterStandby', 'replace'] as const;

const play = async (minutes: number, fleet: Settings, ...troubles: readonly Trouble[]) => {
  const { script } = ordinaryStory('', { placesByZone: false, ...fleet }, troubles);
  const { played } = await judge({ ...script, untilMs: at(60 * minutes) });
  expect(played.wrongs).toEqual([]);
  return played;
};
const pagesOf = ({ messages }: Awaited<ReturnType<typeof play>>) => messages.filter(({ kind }) => kind === 'page');

it.each<[string, Settings, Trouble, number]>([
  ['another has failed', {}, applicationBreaks(2), 2],
  ['the load balancer takes another out', { hasElbChecks: true }, applicationBreaks(2), 31.3],
  ['a host reboots', {}, serviceFault('reboot', 45_000)(2), 2],
])('an application that fails half of the requests when %s pages within a minute', async (_, more, first, atS) => {
  const fleet = { ...RESTARTS, ...more, healthCheck: DEFAULT_CHECK, seed: 0 };
  const played = await play(2, fleet, first, applicationBreaks(1, atS));
  expect(pagesOf(played)[0]?.atMs).toBeLessThan(at(atS + 58));
});

it('applications that hang until their accept queues are full page within a minute', async () => {
  const hang = { at: at(), what: 'application', seenBy: 'everyone', endsWithProcess: true, lastsMs: Infinity } as const;
  const full = { at: at(5), what: 'applicationPortBlocked', lastsMs: 600_000 } as const;
  const played = await play(2, { ...RESTARTS, healthCheck: DEFAULT_CHECK }, hang, full);
  expect(pagesOf(played)[0]?.atMs).toBeLessThan(at(60));
});

it('a blocked port blames no new member whose target is not healthy yet', async () => {
  const blocked = { at: at(150), what: 'applicationPortBlocked', lastsMs: 200_000 } as const;
  const played = await play(6, { ...RESTARTS, healthCheck: DEFAULT_CHECK }, FAULTS['host-gone'](2), blocked);
  expect(actionsOf(played, ...REMEDIES).filter((each) => each.endsWith('i-4'))).toEqual([]);
});

it.each([true, false])(
  'a blocked port blames no member whose check failed just before (errors: %s)',
  async (errors) => {
    const blip = { at: at(20), what: 'application', seenBy: 'probers', nodes: [1], lastsMs: 4_000 } as const;
    const blocked = { at: at(23), what: 'applicationPortBlocked', lastsMs: 200_000 } as const;
    const played = await play(4, RESTARTS, { ...blip, ...(errors && { answersErrors: true }) }, blocked);
    expect(actionsOf(played, ...REMEDIES)).toEqual([]);
  },
);

it('a blocked port pages nobody after four of 20 checks have failed briefly', async () => {
  const blip = { at: at(20), what: 'application', seenBy: 'probers', answersErrors: true, lastsMs: 4_000 } as const;
  const blocked = { at: at(23), what: 'applicationPortBlocked', lastsMs: 200_000 } as const;
  expect(pagesOf(await play(2, { ...RESTARTS, nodes: 20 }, { ...blip, nodes: [1, 2, 3, 4] }, blocked))).toEqual([]);
});

it('an instance that somebody starts as it is fenced is kept, and its member rejoins', async () => {
  const stop = { at: at(16), what: 'instanceStop', nodes: [0], lastsMs: 20_000 } as const;
  const played = await play(3, RESTARTS, stop, processFault({ kind: 'pause', lastsMs: 12_000 })(3, 19));
  expect(actionsOf(played, 'fence', 'lift', 'register', 'replace')).toEqual(['fence i-1', 'lift i-1', 'register i-1']);
});

it('with prefer: data, a member is quarantined and left to a person if backups were never confirmed', async () => {
  const fleet = { resyncMs: 90_000, restartsAlways: true, policy: { prefer: 'data' }, startAtMs: at(30) } as const;
  const played = await play(3, fleet, FAULTS.crash(2, 10), processFault({ kind: 'zombie', goodIn10: 0 })(3, 50));
  expect([actionsOf(played, 'kill', 'fence', 'replace'), played.users.lostShare]).toEqual([[], 0]);
  expect(actionsOf(played, 'quarantine', 'enterStandby')).toEqual(['quarantine i-3', 'enterStandby i-3']);
  expect(pagesOf(played).map(({ subject }) => subject)).toEqual([
    expect.stringContaining('last copy'),
    expect.stringContaining('i-3 is in quarantine'),
  ]);
});

describe('a refresh beside an old member that keeps crashing', () => {
  const fleet = {
    ...RESTARTS,
    nodes: 4,
    hasElbChecks: true,
    healthCheck: FASTEST_CHECK,
    restartsAlways: true,
    resyncMs: 45_000,
    drainMs: 30_000,
    bootMs: 30_000,
  };
  const troubles = [
    { at: at(10), what: 'refresh', everyMs: 240_000 },
    processFault({ kind: 'crashLoop', upMs: 5_000 })(4, 110),
  ] as const;

  it('waits five minutes for backups, with a page, and no longer', async () => {
    const played = await play(10, fleet, ...troubles);
    const secondTakenMs = played.truth.find('i-2')!.terminatingSinceMs;
    expect(pagesOf(played)[0]?.atMs).toBeLessThan(at(250));
    expect(secondTakenMs).toBeGreaterThanOrEqual(at(250 + 300));
    expect(secondTakenMs).toBeLessThan(at(250 + 330));
  });
});

describe('a stalled member beside one that AWS is taking away', () => {
  const RESYNC_S = HEALTHY_FLEET.resyncMs / 1_000;
  const spot = (atS: number): Trouble => ({ at: at(atS), what: 'spot', nodes: [0] });
  const drains = (atS: number): Trouble => ({
    at: at(atS),
    what: 'terminating',
    node: 0,
    state: 'Terminating',
    lastsMs: 300_000,
  });

  it.each([
    ['a Spot notice', {}, spot(2)],
    ['a drain of five minutes', { nodes: 5 }, drains(2)],
  ])('is evicted in time for new backups after %s', async (_, fleet, departure) => {
    const played = await play(6, { ...RESTARTS, ...fleet }, FAULTS.stall(2), departure);
    expect([secondOf(played, 'quarantine i-2')! < 15, played.users.lostShare]).toEqual([true, 0]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2']);
  });

  it('is killed only after a quarantine and new backups if the fleet prefers data', async () => {
    const played = await play(6, { policy: { prefer: 'data' } }, FAULTS.stall(2), spot(2));
    expect(secondOf(played, 'kill i-2')).toBeGreaterThan(secondOf(played, 'quarantine i-2')! + RESYNC_S);
    expect(played.users.lostShare).toBe(0);
  });

  it.each<[string, Settings, Trouble[], number]>([
    ['under 90 s are left, and the time for backups is unknown', {}, [spot(0)], 30],
    [
      'the leaving member had nothing to drain',
      { nodes: 5 },
      [{ at: at(), what: 'deregistered', nodes: [0] }, drains(60)],
      62,
    ],
  ])(
    'gets the wait for a last copy, and is killed only after a quarantine and new backups, if %s',
    async (_, fleet, departure, stallS) => {
      const played = await play(6, fleet, ...departure, FAULTS.stall(2, stallS));
      const quarantinedS = secondOf(played, 'quarantine i-2')!;
      expect(quarantinedS).toBeGreaterThanOrEqual(stallS + 60);
      expect(secondOf(played, 'kill i-2')).toBeGreaterThan(quarantinedS + RESYNC_S);
      expect(played.users.lostShare).toBe(0);
    },
  );

  it.each<[string, Settings, readonly Trouble[]]>([
    ['no other member stays', { nodes: 2, bootMs: 400_000 }, [FAULTS.stall(2), spot(2)]],
    [
      'the drain began while the inventory was unreadable',
      { nodes: 5 },
      [{ at: at(), what: 'inventoryError', lastsMs: 270_000 }, drains(2), FAULTS.stall(2, 275)],
    ],
    ['the drain began before Quorate ran', { nodes: 5, startAtMs: at(200) }, [drains(2), FAULTS.stall(2, 240)]],
    [
      'new backups have taken too long before',
      { ...RESTARTS, resyncMs: 90_000 },
      [FAULTS.crash(3), FAULTS.stall(2, 180), spot(182)],
    ],
  ])('is kept if %s', async (_, fleet, troubles) => {
    const played = await play(6, fleet, ...troubles);
    expect(actionsOf(played, 'kill', 'fence', 'stop').filter((each) => each.endsWith('i-2'))).toEqual([]);
  });
});
